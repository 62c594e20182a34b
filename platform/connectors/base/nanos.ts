// Times in nanoseconds, so that no digit is lost, for all years that databases allow.
import { dayOf, isDate } from "@blumfeld/core/java";
import { dayNanos } from "./meanings.ts";

/** The end of JavaScript's Date. */
const infinityMin = 100_000_000n * dayNanos;

/** What change data capture writes for infinity, in nanoseconds: as a date, in microseconds, and in milliseconds. */
const infinities = new Map<bigint, string>([
  [(2n ** 31n - 1n) * dayNanos, "infinity"],
  [-(2n ** 31n) * dayNanos, "-infinity"],
  ...[1000n, 1_000_000n].flatMap((unit) => [
    [9_223_372_036_825_200_000n * unit, "infinity"] as const,
    [-9_223_372_036_832_400_000n * unit, "-infinity"] as const,
  ]),
  [infinityMin, "infinity"],
  [-infinityMin, "-infinity"],
  // An infinite interval has the largest number of microseconds.
  [(2n ** 63n - 1n) * 1000n, "infinity"],
  [-(2n ** 63n) * 1000n, "-infinity"],
]);

/** `infinity` or `-infinity` if the time stands for that. */
export const infinityOf = (nanos: bigint): string | undefined =>
  nanos >= infinityMin || nanos <= -infinityMin ? infinities.get(nanos) : undefined;

const isoText =
  /^(?:([+-]?\d{4,10})-(\d\d)-(\d\d)[T ]?)?(?:(-?)(\d{2,3}):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?)?(?:Z|([+-])(\d\d):?(\d\d)?(?::(\d\d))?)?$/;

/** Reads a date, a time or both from ISO 8601, as nanoseconds since 1970 or since midnight, in UTC. Null: it is neither. */
export function readIsoNanos(text: string): bigint | null {
  if (/^[+-]?infinity$/.test(text)) return text.startsWith("-") ? -infinityMin : infinityMin;
  const [, year, month, day, minus, hour, minute, second, fraction = "", sign, ...offset] = isoText.exec(text) ?? [];
  const isValid =
    year === undefined ? hour !== undefined : isDate(Number(year), Number(month), Number(day)) && !(Number(hour) > 24);
  if (!isValid) return null;
  const nanosOf = (...[hours = "0", minutes = "0", seconds = "0"]: (string | undefined)[]): bigint =>
    BigInt((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000_000_000n;
  const date = year === undefined ? 0n : BigInt(dayOf(Number(year), Number(month), Number(day))) * dayNanos;
  const clock = nanosOf(hour, minute, second) + BigInt(fraction.padEnd(9, "0"));
  return date + (minus === "-" ? -clock : clock) + (sign === "-" ? nanosOf(...offset) : -nanosOf(...offset));
}
