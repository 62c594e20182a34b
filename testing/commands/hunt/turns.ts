// Decides what the hunt runs next. Half of its time is for fresh seeds, and half for the checks of CI's lists that have
// waited longest.
import { type Job, nextJob, sumOf, type Times } from "../ci/schedule.ts";
import type { Check } from "../ci/steps.ts";

export interface Share {
  readonly checks: readonly Check[];
  /** How long its turns have taken so far. */
  readonly usedSeconds: number;
}

/** Returns the checks of the next turn, or none if no check fits into the time that is left. */
export function nextTurn(
  shares: readonly Share[],
  endedMsOf: (name: string) => number,
  times: Times,
  leftSeconds: number,
): Job {
  for (const { checks } of shares.toSorted((one, other) => one.usedSeconds - other.usedSeconds)) {
    const waiting = checks
      .map((check) => ({ check, endedMs: endedMsOf(check.name) }))
      .sort((one, other) => one.endedMs - other.endedMs)
      .map(({ check }) => check);
    const job = nextJob(waiting, times, (each) => sumOf(each, times) <= leftSeconds);
    if (job.length > 0) return job;
  }
  return [];
}
