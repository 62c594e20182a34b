// Runs `blum start --brokers 3` with the bundled command: kills one node, stops all with one signal, and checks that no process is left.

import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, Producer } from "@blumfeld/client";
import { type StartedProcess, spawnBlum } from "@blumfeld/testing/support/started-process.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { afterEach, beforeEach, expect, test } from "vitest";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");
const isBuilt = existsSync(join(root, "dist", "blum.mjs"));
const patiently = { timeout: 60_000, interval: 200 };
let folder: string;
let supervisor: StartedProcess | null = null;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-brokers-"));
});
afterEach(() => {
  supervisor?.signal("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

async function start() {
  supervisor = spawnBlum(["start", "--brokers", "3", "--data", folder, "--listen", "127.0.0.1:0", "--json"]);
  const { bootstrap } = JSON.parse(await supervisor.line()) as { bootstrap: string };
  return { bootstrap, errors: supervisor.errors, lines: supervisor.lines, ended: supervisor.exited };
}

/** Finds a node's processes by their command lines. */
async function pidsOf(nodeId: number): Promise<number[]> {
  const { readdirSync } = await import("node:fs");
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(`${folder}/node-${nodeId}/`);
      } catch {
        return false; // The process has ended meanwhile.
      }
    });
}

test.skipIf(!isBuilt || process.platform !== "linux")(
  "three brokers, one killed and started again, all stopped by one signal, found again by the next start",
  { timeout: 180_000 },
  async () => {
    const first = await start();
    expect(first.bootstrap.split(",")).toHaveLength(3);
    const admin = new Admin({ bootstrapServers: first.bootstrap, apiTimeoutMs: 30_000 });
    const producer = new Producer({ bootstrapServers: first.bootstrap, acks: "all" });
    try {
      await admin.createTopic({ name: "orders", partitions: 3 });
      for (let index = 0; index < 30; index++) await producer.send({ topic: "orders", value: `${index}` });
      const [pid] = await pidsOf(2);
      process.kill(pid!, "SIGKILL");
      for (let index = 30; index < 60; index++) await producer.send({ topic: "orders", value: `${index}` });
      await until(() => first.errors.some((line) => line.includes("node-2 | ready again")));
      await until(async () => {
        const [described] = await admin.describeTopics(["orders"]);
        return described!.partitions.every(({ isr }) => isr.length === 3);
      }, patiently);
    } finally {
      await producer.close();
      await admin.close();
    }
    first.errors.length = 0;
    supervisor!.signal("SIGTERM");
    expect(await first.ended).toBe(0);
    expect(first.errors).toEqual([]);
    for (const line of first.lines) expect(() => JSON.parse(line)).not.toThrow();
    for (const nodeId of [1, 2, 3]) expect(await pidsOf(nodeId)).toEqual([]);

    const again = await start();
    expect(again.bootstrap).toBe(first.bootstrap);
    const reader = new Admin({ bootstrapServers: again.bootstrap });
    const offsets = await reader.listOffsets(
      [0, 1, 2].map((partition) => ({ topic: "orders", partition, spec: "latest" as const })),
    );
    await reader.close();
    expect(offsets.reduce((sum, { offset }) => sum + Number(offset), 0)).toBe(60);
    // Kill the supervisor, which is the process that has started the nodes. Without it, they must stop by themselves.
    supervisor!.signal("SIGKILL");
    for (const nodeId of [1, 2, 3]) await until(async () => (await pidsOf(nodeId)).length === 0, patiently);
  },
);

test.skipIf(!isBuilt || process.platform !== "linux")(
  "a broker that gets SIGTERM stays down, and the cluster still stops cleanly",
  { timeout: 180_000 },
  async () => {
    const { ended, errors } = await start();
    const pidFile = join(folder, "node-3", "pid");
    const pid = Number(readFileSync(pidFile, "utf8"));
    expect(await pidsOf(3)).toEqual([pid]);
    process.kill(pid, "SIGTERM");
    await until(() => errors.some((line) => line.startsWith("node-3 | was stopped, and stays down")), patiently);
    expect(existsSync(pidFile)).toBe(false);
    supervisor!.signal("SIGTERM");
    expect(await ended).toBe(0);
    expect(errors.filter((line) => /starts again|node-[12] \| was stopped/.test(line))).toEqual([]);
  },
);
