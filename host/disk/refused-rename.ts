// Repeats a rename that the system has refused. Windows neither replaces an open file nor renames a folder with one,
// whether this process has it open or, for a moment, a virus scanner.
import { statSync } from "node:fs";
import { isRenameRefused, sleep } from "@blumfeld/core/base";
import { systemTimers } from "../process/system-timers.ts";
import type { Descriptors } from "./descriptors.ts";

/** The pause before each further attempt. They are short, because a synchronous rename blocks the event loop. */
const pausesMs = [0, 10, 30, 100];

interface Rename {
  readonly from: string;
  readonly to: string;
  readonly descriptors: Pick<Descriptors, "closeIdle">;
}

export function renamePatiently(rename: Rename, run: (from: string, to: string) => void): void {
  for (let attempt = 0; ; attempt++) {
    try {
      return run(rename.from, rename.to);
    } catch (error) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, prepareRetry(rename, error, attempt));
    }
  }
}

export async function renamePatientlyAsync(
  rename: Rename,
  run: (from: string, to: string) => Promise<void>,
): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await run(rename.from, rename.to);
    } catch (error) {
      await sleep(systemTimers, prepareRetry(rename, error, attempt));
    }
  }
}

/** Closes this process's files that are in the way, and returns the pause. Throws the error if there is no further attempt. */
function prepareRetry({ descriptors, from, to }: Rename, error: unknown, attempt: number): number {
  const pauseMs = pausesMs[attempt];
  if (!isRenameRefused(error) || pauseMs === undefined) throw error;
  // A deleted topic can have thousands of folders, whose pauses would add up. Their owner tries again later.
  if (pauseMs > 0 && statSync(from).isDirectory()) throw error;
  descriptors.closeIdle((path) => path === from || path === to || path.startsWith(`${from}/`));
  return pauseMs;
}
