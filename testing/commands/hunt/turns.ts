// Decides what the hunt runs next. Half of its time is for fresh seeds, and half for the checks of CI's queue that have
// waited longest.
import type { Check } from "../ci/checks.ts";
import { type Batch, partWithin } from "../ci/queue.ts";

export interface Share {
  readonly checks: readonly Check[];
  /** How long its turns have taken so far. */
  readonly usedSeconds: number;
}

/** So many seconds of system tests run together, because each start of Vitest transforms the modules again. */
const batchSeconds = 120;

/** Returns the checks of the next turn, or none if no check fits into the time that is left. */
export function nextTurn(shares: readonly Share[], endedMsOf: (name: string) => number, leftSeconds: number): Batch {
  for (const { checks } of shares.toSorted((one, other) => one.usedSeconds - other.usedSeconds)) {
    const waiting = checks
      .filter(({ seconds }) => seconds <= leftSeconds)
      .map((check) => ({ check, endedMs: endedMsOf(check.name) }))
      .sort((one, other) => one.endedMs - other.endedMs)
      .map(({ check }) => check);
    const [first] = waiting;
    if (first === undefined) continue;
    if (first.stage !== "system") return [first];
    const files = waiting.filter(({ stage }) => stage === "system");
    return partWithin(files, Math.min(leftSeconds, Math.max(batchSeconds, first.seconds)));
  }
  return [];
}
