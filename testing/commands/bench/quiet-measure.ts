// What an idle `blum start --with all` costs a laptop after one record was written. It needs Linux and strace.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Producer } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { startCommand } from "../../support/service/started-command.ts";
import type { Figure } from "./measure.ts";
import { residentMegabytes } from "./process-figures.ts";

const blum = fileURLToPath(new URL("../../../bin/blum", import.meta.url));
/** The checkpoints that the record causes follow within a minute. */
const settleMs = 75_000;
const idleMs = 60_000;

export const quietFigures: readonly Figure[] = [
  { name: "memory of all processes", unit: "MB", better: "lower", bound: 250 },
  { name: "written in an idle minute", unit: "bytes", better: "lower", bound: 0 },
  { name: "syncs in an idle minute", unit: "calls", better: "lower", bound: 0 },
];

export async function measureQuiet(): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bench-"));
  const command = await startCommand(blum, folder, ["--listen", "0", "--with", "all"]);
  try {
    const producer = new Producer({ bootstrapServers: command.bootstrap });
    await producer.send({ topic: "orders", value: "one" }).finally(() => producer.close());
    await sleep(settleMs);
    const pids = [...new Set(command.processes().values())];
    const before = sum(pids, writtenBytes);
    const syncCount = await countSyncs(pids);
    return [sum(pids, residentMegabytes), sum(pids, writtenBytes) - before, syncCount];
  } finally {
    await command.end("SIGTERM");
    rmSync(folder, { recursive: true });
  }
}

/** What the process has caused the storage to write, in whole pages. */
const writtenBytes = (pid: number): number =>
  Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))![1]);

async function countSyncs(pids: readonly number[]): Promise<number> {
  const strace = spawn("strace", ["-f", "-e", "trace=fsync,fdatasync", "-p", pids.join()], { timeout: idleMs });
  const [output] = await Promise.all([text(strace.stderr), once(strace, "close")]);
  if (!strace.killed) throw new Error(`strace could not watch the processes: ${output}`);
  return output.match(/sync\(/g)?.length ?? 0;
}
