// The pace of periodic checks, such as the search for expired offsets. Most of them run minutes apart, which no test
// waits for, so the timers of a test shorten the pauses. What a check finds expired stays the same.
import type { Timers } from "./ports.ts";

export type HousekeepingPace = Pick<Timers, "housekeepingMsMax">;

/** The time between two runs of a periodic check. Do not pass an interval that the user has set, or a time of expiry. */
export function housekeepingMs({ housekeepingMsMax }: HousekeepingPace, usualMs: number): number {
  return Math.min(usualMs, housekeepingMsMax ?? usualMs);
}
