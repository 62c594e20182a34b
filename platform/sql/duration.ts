// Reads durations that are written as text, in the options of tables and the settings of sessions.
import { isoDurationMs } from "@blumfeld/core/java";

const units: Readonly<Record<string, number>> = {
  "": 1,
  ns: 1e-6,
  nano: 1e-6,
  nanosecond: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  micro: 1e-3,
  microsecond: 1e-3,
  ms: 1,
  milli: 1,
  millisecond: 1,
  s: 1000,
  sec: 1000,
  second: 1000,
  m: 60_000,
  min: 60_000,
  minute: 60_000,
  h: 3_600_000,
  hour: 3_600_000,
  d: 86_400_000,
  day: 86_400_000,
};

/** Reads a duration such as `10 min`, `1d` or `PT10S`. Returns null if the text is no duration. */
export function durationMs(text: string): number | null {
  const trimmed = text.trim();
  if (/^p/i.test(trimmed)) return isoDurationMs(trimmed);
  const [, amount, unit] = /^(\d+)\s*([a-zµ]*)$/i.exec(trimmed) ?? [];
  const factor =
    unit === undefined ? undefined : (units[unit.toLowerCase()] ?? units[unit.toLowerCase().replace(/s$/, "")]);
  return amount === undefined || factor === undefined ? null : Math.floor(Number(amount) * factor);
}
