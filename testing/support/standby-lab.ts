// Runs commands in this process, against brokers that end with their test.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@blumfeld/host/logging";
import { Standby } from "@blumfeld/standby/standby";
import { startBroker } from "blumfeld";
import { expect, onTestFinished } from "vitest";
import { type BlumRun, runBlumWith } from "./run-blum.ts";

export const slow = { timeout: 120_000 };
export const patient = { timeout: 60_000, interval: 500 };

/** A command leaves its exit code in the process, where the next one would find it. */
export function run(...words: readonly string[]): Promise<BlumRun> {
  return runBlumWith({}, ...words).finally(() => {
    process.exitCode = 0;
  });
}

export async function blum(...words: readonly string[]): Promise<string> {
  const { code, error, out } = await run(...words);
  expect(code, out + error).toBe(0);
  return out;
}

export async function newCluster(): Promise<string> {
  const cluster = await startBroker({ storage: "memory", port: 0 });
  onTestFinished(() => cluster.close());
  return cluster.bootstrap;
}

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "backup-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

export async function startStandby(source: string, target: string): Promise<Standby> {
  const standby = await Standby.start({
    source: { bootstrapServers: source },
    target: { bootstrapServers: target },
    logger: silentLogger,
  });
  onTestFinished(() => standby.close());
  return standby;
}
