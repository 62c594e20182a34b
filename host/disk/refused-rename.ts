// Repeats a rename or a removal that the system has refused. Windows neither replaces an open file nor renames a folder
// with one, whether this process has it open or, for a moment, a virus scanner.

import { renameSync, statSync } from "node:fs";
import { rename as renameOnPool } from "node:fs/promises";
import { normalize, sep } from "node:path";
import { isRenameRefused, sleep } from "@blumfeld/core/base";
import { systemTimers } from "../process/system-timers.ts";
import { fileRulesOf } from "../system/file-rules.ts";
import type { Descriptors } from "./descriptors.ts";

/** The pause before each further attempt. They are short, because a synchronous rename blocks the event loop. */
export const pausesMs = [0, 10, 30, 100];

interface Rename {
  readonly from: string;
  readonly to: string;
  readonly descriptors?: Pick<Descriptors, "closeIdle">;
}

/** Node's `renameSync` with repetitions, for code that has no Disk. Throws the system's error. */
export function renameFile(from: string, to: string): void {
  renamePatiently({ from, to }, renameSync);
}

/** Like `renameFile`, but runs on the thread pool. */
export function renameFileAsync(from: string, to: string): Promise<void> {
  return renamePatientlyAsync({ from, to }, renameOnPool);
}

export function renamePatiently(rename: Rename, run: (from: string, to: string) => void): void {
  for (let attempt = 0; ; attempt++) {
    try {
      return run(rename.from, rename.to);
    } catch (error) {
      block(prepareRetry(rename, error, attempt));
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
  descriptors?.closeIdle((path) => isAtOrBelow(path, from) || isAtOrBelow(path, to));
  return pauseMs;
}

interface Removal extends Pick<Rename, "descriptors"> {
  readonly path: string;
  readonly platform?: string;
}

export function removePatiently(removal: Removal, run: (path: string) => void): void {
  for (let attempt = 0; ; attempt++) {
    try {
      return run(removal.path);
    } catch (error) {
      block(prepareRemovalRetry(removal, error, attempt));
    }
  }
}

export async function removePatientlyAsync(removal: Removal, run: (path: string) => Promise<void>): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await run(removal.path);
    } catch (error) {
      await sleep(systemTimers, prepareRemovalRetry(removal, error, attempt));
    }
  }
}

function prepareRemovalRetry({ descriptors, path, platform }: Removal, error: unknown, attempt: number): number {
  const pauseMs = pausesMs[attempt];
  // A folder is not empty as long as a deleted file in it is open.
  const isRefused = isRenameRefused(error) || (error as NodeJS.ErrnoException).code === "ENOTEMPTY";
  if (!fileRulesOf(platform).pinsOpenFiles || !isRefused || pauseMs === undefined) throw error;
  descriptors?.closeIdle((open) => isAtOrBelow(open, path));
  return pauseMs;
}

/** On Windows, two paths of one file may have different separators. */
function isAtOrBelow(path: string, place: string): boolean {
  return normalize(path + sep).startsWith(normalize(place + sep));
}

/** Blocks the event loop for this time. */
export function block(pauseMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
}
