// Runs the built `blum` as a user does, for tests of commands that start processes of their own.
import { execFile, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";

const program = fileURLToPath(new URL("../../../bin/blum", import.meta.url));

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
    execFile(process.execPath, [program, ...args], (_, out, error) => resolve(out + error)),
  );
}

/** Resolves with the ready line of `blum start`, and rejects with its standard error if it ends before that. */
export async function blumStart(...args: string[]) {
  const child = spawn(process.execPath, [program, "start", "--json", "--no-console", ...args]);
  const errors: string[] = [];
  createInterface({ input: child.stderr }).on("line", (line) => errors.push(line));
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  const end = (signal: NodeJS.Signals = "SIGTERM") => {
    child.kill(signal);
    return ended;
  };
  onTestFinished(async () => void (await end()), 60_000);
  const lines: string[] = [];
  const line = await new Promise<string>((resolve, reject) => {
    createInterface({ input: child.stdout }).on("line", (text) => {
      lines.push(text);
      if (text.includes('"ready":true')) resolve(text);
    });
    void ended.then(() => reject(new Error(errors.join("\n"))));
  });
  return { ...(JSON.parse(line) as { bootstrap: string; metricsUrl: string }), errors, lines, end };
}
