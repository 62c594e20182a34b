// Starts a process that continues after this one has ended.
import { spawn } from "node:child_process";
import { appendFileSync, closeSync, mkdirSync, openSync } from "node:fs";
import { dirname } from "node:path";

/** Starts the command. Its output replaces the content of `outputFile`, whose directory is created if needed. */
export function startInBackground(command: string, args: readonly string[], outputFile: string): void {
  mkdirSync(dirname(outputFile), { recursive: true });
  const output = openSync(outputFile, "w");
  const child = spawn(command, args, { detached: true, windowsHide: true, stdio: ["ignore", output, output] });
  // The process could not be started; the reason goes to the output file.
  child.on("error", (error) => appendFileSync(outputFile, `${error.message}\n`));
  child.unref();
  closeSync(output);
}
