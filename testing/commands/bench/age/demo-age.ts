// The demo's memory and disk after two and after four hours of a wall clock that runs 30 times as fast.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sum } from "@blumfeld/core/base";
import type { Figure } from "../measure.ts";
import { startBlum } from "./broker-process.ts";

const speed = 30;
const stageMs = (2 * 3_600_000) / speed;
const processes = ["start", "registry", "connect", "sql", "console"];

export const demoFigures = ["two", "four"].flatMap((hours) =>
  [...processes.map((name) => `memory of blum ${name}`), "disk of the broker"].map(
    (what): Figure => ({ name: `${what} after ${hours} hours`, unit: "MB", better: "lower" }),
  ),
);

export async function measureDemo(): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bench-"));
  // Snapshots follow the monotonic clock, which keeps its speed.
  const settings = ["blumfeld.clock.leap.delay.ms=0", `metadata.log.max.snapshot.interval.ms=${600_000 / speed}`];
  const words = ["start", "--demo", "--listen", "0", "--data", "data", ...settings.flatMap((one) => ["--set", one])];
  try {
    await using _demo = await startBlum(words, folder, {
      BENCH_DEMO: JSON.stringify({ beganMs: Date.now(), folder, speed }),
      BLUMFELD_HOUSEKEEPING_MS: "5000",
      NODE_OPTIONS: `--import ${new URL("demo-preload.mjs", import.meta.url).href}`,
    });
    return [...(await afterStage(folder)), ...(await afterStage(folder))];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function afterStage(folder: string): Promise<number[]> {
  await sleep(stageMs);
  const memories = processes.map((name) => Number(readFileSync(join(folder, `${name}.memory`), "utf8")));
  const data = join(folder, "data");
  const files = readdirSync(data, { recursive: true, encoding: "utf8" });
  const diskBytes = sum(files, (file) => 512 * (statSync(join(data, file), { throwIfNoEntry: false })?.blocks ?? 0));
  return [...memories, diskBytes].map((bytes) => bytes / 1e6);
}
