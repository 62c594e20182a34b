// How the holder of a lock file shows that it is alive to a process that can check neither its process id nor the
// system's lock. A holder without the system's lock touches the file every second. One with it writes nothing until it
// is asked: the other process appends a question mark to the file, and the holder removes that.

import { appendFileSync, readFileSync, statSync } from "node:fs";
import { block } from "./refused-rename.ts";

export const question = "?";
/** How often a holder touches its file, or looks for a question. */
export const signEveryMs = 1_000;
const silentMsMax = 4_000;
const lookMs = 100;

/** `silentMs`: see `Disk.lock`. */
export function isTouched(path: string, silentMs?: number): boolean {
  const before = modifiedMsOf(path);
  return silentMs === undefined ? happensSoon(() => modifiedMsOf(path) !== before) : Date.now() - before < silentMs;
}

/** With `silentMs`, the question stays in the file, and a later call finds out how long it has been open. */
export function respondsToQuestion(path: string, silentMs?: number): boolean {
  const isAsked = (): boolean => readText(path)?.endsWith(question) === true;
  if (!isAsked()) appendFileSync(path, question);
  if (silentMs !== undefined) return isTouched(path, silentMs);
  // A third process may have asked again just after the response.
  const askedMs = modifiedMsOf(path);
  return happensSoon(() => !isAsked() || modifiedMsOf(path) !== askedMs);
}

/** Null if the file is missing or cannot be read. */
export function readText(file: string | number): string | null {
  try {
    return readFileSync(file, "latin1");
  } catch {
    return null;
  }
}

const modifiedMsOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Blocks the event loop: without its log directory a node has nothing else to do. */
function happensSoon(hasHappened: () => boolean): boolean {
  for (let waitedMs = 0; waitedMs < silentMsMax; waitedMs += lookMs) {
    block(lookMs);
    if (hasHappened()) return true;
  }
  return false;
}
