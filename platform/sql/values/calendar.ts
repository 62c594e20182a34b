// The range of SQL's dates, and how its timestamps are stored.
import { dayMs } from "@blumfeld/core/java";
import type { Whole } from "./value.ts";
import { floorDivideWhole, floorRemainderWhole, multiplyWhole } from "./whole.ts";

/**
 * How far a computed date or time may be from 1970, in either direction: about 273,000 years, like a JavaScript Date. Not much farther, a number cannot hold
 * every millisecond any more.
 */
export const distanceDaysMax = 100_000_000;
export const distanceMsMax = distanceDaysMax * dayMs;

/**
 * A timestamp is stored as an integer number of milliseconds, microseconds or nanoseconds, depending on its precision.
 * This is how many of them a millisecond has: 1, 1,000 or 1,000,000.
 */
export const unitsPerMs = (precision: number): number => (precision <= 3 ? 1 : precision <= 6 ? 1000 : 1_000_000);

/** A timestamp as whole milliseconds since 1970, and the nanoseconds after them (0 to 999,999). */
export interface Moment {
  readonly ms: number;
  readonly nanos: number;
}

export function momentOf(value: Whole, precision: number): Moment {
  if (precision <= 3) return { ms: Number(value), nanos: 0 };
  const units = unitsPerMs(precision);
  return {
    ms: Number(floorDivideWhole(value, units)),
    nanos: floorRemainderWhole(value, units) * (1_000_000 / units),
  };
}

export const msOf = (value: Whole, precision: number): number =>
  precision <= 3 ? Number(value) : Number(floorDivideWhole(value, unitsPerMs(precision)));

/** Makes the stored value of a timestamp. Digits beyond the precision are cut off. */
export function timestampOf(ms: number, nanos: number, precision: number): Whole {
  if (precision <= 3) return precision === 3 ? ms : cutMs(ms, precision);
  const units = unitsPerMs(precision);
  const digits = precision <= 6 ? 6 - precision : 9 - precision;
  const part = Math.floor(nanos / (1_000_000 / units));
  const kept = digits === 0 ? part : part - (part % 10 ** digits);
  const scaled = multiplyWhole(ms, units);
  return typeof scaled === "number" && Number.isSafeInteger(scaled + kept)
    ? scaled + kept
    : BigInt(scaled) + BigInt(kept);
}

/** Cuts milliseconds to 0, 1 or 2 digits after the second. It rounds down before 1970 too, where Flink rounds up. */
const cutMs = (ms: number, precision: number): number => ms - floorRemainderWhole(ms, 10 ** (3 - precision));

/** The day of a local time, as days since 1970-01-01. */
export const dayOfMs = (ms: number): number => Math.floor(ms / dayMs);

/** Converts the stored value of a timestamp from one precision to another. */
export function withPrecision(value: Whole, from: number, to: number): Whole {
  if (from === to) return value;
  if (from <= 3 && to === 3) return value;
  const { ms, nanos } = momentOf(value, from);
  return timestampOf(ms, nanos, to);
}
