// Reads a setting that is the interval of a periodic check.
import { type HousekeepingPace, housekeepingMs } from "../base/index.ts";

interface Intervals<Name> {
  get(name: Name): unknown;
  isGiven(name: string): boolean;
}

/** The interval in the setting's own unit. Only its default follows the pace: a value that is set always applies. */
export function housekeepingInterval<Name extends string>(
  pace: HousekeepingPace,
  settings: Intervals<NoInfer<Name>>,
  name: Name,
): number {
  const interval = Number(settings.get(name));
  if (settings.isGiven(name)) return interval;
  const unitMs = name.endsWith(".seconds") ? 1000 : 1;
  return housekeepingMs(pace, interval * unitMs) / unitMs;
}
