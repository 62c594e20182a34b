// Measures how long a broker takes to start, in a process of its own and inside a running program, and what an idle broker costs.

import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { spawnBlum } from "../../support/started-process.ts";
import { until } from "../../support/waiting.ts";
import { freePort, mustRun } from "../compat/runner/process.ts";
import type { Figure } from "./measure.ts";
import { cpuSeconds, residentMegabytes } from "./process-figures.ts";

const projectDir = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

export const startFigures: readonly Figure[] = [
  { name: "start to ready", unit: "s", better: "lower" },
  { name: "idle RSS", unit: "MB", better: "lower", bound: 80 },
  { name: "idle CPU", unit: "%", better: "lower", bound: 1 },
  { name: "startBroker, warm", unit: "ms", better: "lower", bound: 50 },
];

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
    socket.once("close", () => socket.destroy());
    socket.once("connect", () => socket.destroy());
  });
}

/** Runs the command that a user types, and measures from the spawn to the first accepted connection. Then measures the idle broker for `idleSeconds`. */
async function startOnce(idleSeconds: number): Promise<[seconds: number, rss: number, cpuPercent: number]> {
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-bench-"));
  const port = await freePort();
  // Start the broker without this variable. If it is set, Node.js 20 first reads a file with certificates, which takes 50 ms.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;
  const startedMs = performance.now();
  const child = spawnBlum(["start", "--data", join(directory, "data"), "--listen", `127.0.0.1:${port}`], { env });
  try {
    await until(() => accepts(port), { timeout: 20_000, interval: 2 });
    const seconds = (performance.now() - startedMs) / 1000;
    await new Promise((wake) => setTimeout(wake, 3000));
    const cpuBefore = cpuSeconds(child.pid);
    await new Promise((wake) => setTimeout(wake, idleSeconds * 1000));
    const cpuPercent = ((cpuSeconds(child.pid) - cpuBefore) / idleSeconds) * 100;
    return [seconds, residentMegabytes(child.pid), cpuPercent];
  } finally {
    await child.end();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Starts and closes in-memory brokers in one process. Returns the median time of the starts after the first. */
async function embeddedMs(): Promise<number> {
  const program = `
    const { startBroker } = await import(${JSON.stringify(join(projectDir, "dist", "index.mjs"))});
    const took = [];
    for (let i = 0; i < 8; i++) {
      const startedMs = performance.now();
      const broker = await startBroker({ storage: "memory", port: 0 });
      took.push(performance.now() - startedMs);
      await broker.close();
    }
    took.shift();
    console.log(took.sort((a, b) => a - b)[took.length >> 1]);`;
  const output = await mustRun(process.execPath, ["--input-type=module", "-e", program]);
  return Number(output.trim().split("\n").at(-1));
}

/** Measures how brokers start. Returns a value for each of `startFigures`. */
export async function measureStart(idleSeconds: number): Promise<number[]> {
  const [seconds, rss, cpuPercent] = await startOnce(idleSeconds);
  return [seconds, rss, cpuPercent, await embeddedMs()];
}
