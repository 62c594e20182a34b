// Brokers and `blum` commands in processes of their own. Each ends with the test that has started it.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFailed, onTestFinished } from "vitest";
import { clusterProperties } from "../members/cluster.ts";
import { ourCommand, startTarget } from "../runner/broker.ts";
import { projectDir } from "../runner/cache.ts";
import type { RunningBroker } from "../runner/kafka.ts";
import { type CommandResult, run, type Service, startService } from "../runner/process.ts";

export const patiently = { timeout: 120_000, interval: 500 };
export const slow = { timeout: 900_000 };

const blumPath = join(projectDir, "bin", "blum");
/** SeaweedFS knows these keys. */
const env = { AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret", NO_COLOR: "1" };

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-standby-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export async function startBroker(
  make: "kafka" | "blumfeld",
  properties: Readonly<Record<string, string | number>> = {},
): Promise<RunningBroker> {
  const target = make === "kafka" ? ({ kind: "kafka" } as const) : ({ kind: "command", command: ourCommand } as const);
  const broker = await startTarget(target, newFolder(), { ...clusterProperties, ...properties });
  onTestFinished(async () => void (await broker.stop(0)));
  return broker;
}

export const runBlum = (...words: readonly string[]): Promise<CommandResult> =>
  run(process.execPath, [blumPath, ...words], { env, deadlineMs: patiently.timeout });

/** Returns the output of a command that must succeed. */
export async function blum(...words: readonly string[]): Promise<string> {
  const { code, output } = await runBlum(...words);
  expect(code, `blum ${words.join(" ")}\n${output}`).toBe(0);
  return output;
}

/** Starts a standby or a backup, and waits until it is ready. */
export async function startCopy(...words: readonly string[]): Promise<Service & { log(): string }> {
  const logFile = join(newFolder(), "log");
  const service = startService(process.execPath, [blumPath, ...words], { env, logFile });
  const log = (): string => readFileSync(logFile, "utf8");
  let lastLog = "";
  onTestFinished(() => {
    lastLog = log();
    return service.kill();
  });
  onTestFailed(() => console.error(lastLog));
  await expect.poll(() => service.exitCode() !== undefined || log().includes(" ready: "), patiently).toBe(true);
  expect(log()).toContain(" ready: ");
  return { ...service, log };
}
