// Runs the built `blum` as a user does, for tests of commands that start processes of their own.
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { blumPath, spawnBlum } from "@blumfeld/testing/support/started-process.ts";
import { onTestFinished } from "vitest";

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-start-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

/** The id of the process that has locked this data directory. */
export const holderOf = (directory: string): number =>
  Number.parseInt(readFileSync(join(directory, ".lock"), "latin1"), 10);

/** Resolves with standard output and standard error together. */
export function blum(...args: string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile(process.execPath, [blumPath, ...args], (_, out, error) => resolve(out + error)),
  );
}

/** Resolves with the ready line of `blum start`, and rejects with its output if it ends before that. */
export async function blumStart(...args: string[]) {
  const started = spawnBlum(["start", "--json", "--no-console", ...args]);
  const end = (signal?: NodeJS.Signals) => started.end(signal);
  onTestFinished(async () => void (await end()), 60_000);
  const line = await started.line((text) => text.includes('"ready":true'));
  const { errors, lines } = started;
  return { ...(JSON.parse(line) as { bootstrap: string; metricsUrl: string }), errors, lines, end };
}
