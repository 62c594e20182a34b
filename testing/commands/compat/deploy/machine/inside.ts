// What a test does on the machine. The test itself runs in the machine's network, but has the files of its host.
import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vi } from "vitest";
import { type CommandResult, mustRun, run } from "../../runner/process.ts";
import { machineDir, machineScript } from "./machine.ts";

if (process.env.MACHINE !== machineDir)
  throw new Error("these tests need a machine of their own: run npm run check -- compat deploy");
vi.setConfig({ testTimeout: 1_200_000, hookTimeout: 1_200_000 });

const entering = [machineScript, "run"];
const commandMsMax = 600_000;

/** Runs a command on the machine, in the folder of the sources. */
export const onMachine = (...words: readonly string[]): Promise<CommandResult> =>
  run("bash", [...entering, ...words], { deadlineMs: commandMsMax });

/** Like `onMachine`, but the command must succeed. Returns its output. */
export const mustOnMachine = (...words: readonly string[]): Promise<string> =>
  mustRun("bash", [...entering, ...words], { deadlineMs: commandMsMax });

export const machineShell = (script: string): Promise<string> => mustOnMachine("bash", "-eo", "pipefail", "-c", script);

/** Returns only the standard output. */
export const onMachineNow = (...words: readonly string[]): string =>
  execFileSync("bash", [...entering, ...words], { encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 28 });

/** A new folder with these files, which has the same path on the machine, and belongs to the image's user. */
export function volumeWith(files: Readonly<Record<string, string | Buffer>> = {}): string {
  const folder = mkdtempSync(join(machineDir, "work", "volume-"));
  chownSync(folder, 10_001, 0);
  chmodSync(folder, 0o775);
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

/** Waits until `check` does not throw. The limit only ends a test that hangs. */
export const until = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: Number(process.env.DEPLOY_WAIT_MS ?? 300_000), interval: 500 });

/** Prints a figure also for a test that passes, whose console Vitest does not show. */
export const note = (text: string): void => void process.stdout.write(`${text}\n`);
