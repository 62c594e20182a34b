// Dates, times and durations in the form that `time.precision.mode` asks for.
import { DataError, date, schemaOf, time, timestamp } from "@blumfeld/connect";
import { dayMs } from "@blumfeld/connect/data";
import { isoDate } from "@blumfeld/core/java";
import type { ValueType } from "../table.ts";
import { namedType } from "./plain-types.ts";
import { isoTimestamp, timeText } from "./time-text.ts";

export const timePrecisionModes = [
  "adaptive",
  "adaptive_time_microseconds",
  "connect",
  "isostring",
  "microseconds",
  "nanoseconds",
] as const;
export type TimePrecisionMode = (typeof timePrecisionModes)[number];

/** The latest date that JavaScript's Date, and so Connect's own types, can hold, in milliseconds since 1970. The earliest is as far before 1970. */
const dateMsMax = 8_640_000_000_000_000;
const dayMicros = dayMs * 1000;

const dateOf = (ms: number): Date => new Date(Math.max(-dateMsMax, Math.min(dateMsMax, ms)));

function nanosOf(micros: bigint): bigint {
  if (BigInt.asIntN(64, micros * 1000n) === micros * 1000n) return micros * 1000n;
  throw new DataError(
    `${isoTimestamp(micros, null)} is outside the years 1677 to 2262, which nanoseconds can count; set time.precision.mode=microseconds`,
  );
}

/** The type of DATE columns. The value counts days since 1970. */
export function dateType(mode: TimePrecisionMode): ValueType<number> {
  if (mode === "connect") return { schema: date(), convert: (days) => dateOf(days * dayMs) };
  if (mode === "isostring")
    return { schema: namedType("string", "time.IsoDate").schema, convert: (days) => `${isoDate(days)}Z` };
  return { schema: namedType("int32", "time.Date").schema, convert: (days) => days };
}

/**
 * The type of a time of day in a column with `digits` digits after the second. The value is in microseconds. In MySQL, it may be negative or longer than a day.
 * Kafka Connect's own type cannot hold such a value, so with the mode "connect" the record has null instead.
 */
export function timeOfDayType(mode: TimePrecisionMode, digits: number): ValueType<number> {
  if (mode === "connect")
    return {
      schema: time(),
      convert: (micros) => (micros < 0 || micros > dayMicros ? null : new Date(Math.floor(micros / 1000))),
    };
  if (mode === "isostring")
    return { schema: namedType("string", "time.IsoTime").schema, convert: (micros) => `${timeText(micros)}Z` };
  if (mode === "nanoseconds")
    return { schema: namedType("int64", "time.NanoTime").schema, convert: (micros) => BigInt(micros) * 1000n };
  if (mode === "adaptive" && digits <= 3)
    return { schema: namedType("int32", "time.Time").schema, convert: (micros) => Math.floor(micros / 1000) };
  return { schema: namedType("int64", "time.MicroTime").schema, convert: (micros) => BigInt(micros) };
}

/**
 * The type of a date with a time and without a time zone, in a column with `digits` digits after the second. The value counts microseconds since 1970 as if the
 * time were in UTC.
 */
export function timestampType(mode: TimePrecisionMode, digits: number): ValueType<bigint> {
  if (mode === "connect") return { schema: timestamp(), convert: (micros) => dateOf(Number(millisOf(micros))) };
  if (mode === "isostring")
    return { schema: namedType("string", "time.IsoTimestamp").schema, convert: (micros) => isoTimestamp(micros, null) };
  if (mode === "nanoseconds") return { schema: namedType("int64", "time.NanoTimestamp").schema, convert: nanosOf };
  if (mode !== "microseconds" && digits <= 3)
    return { schema: namedType("int64", "time.Timestamp").schema, convert: millisOf };
  return { schema: namedType("int64", "time.MicroTimestamp").schema, convert: (micros) => micros };
}

/** Microseconds in whole milliseconds, rounded down, also before 1970. */
function millisOf(micros: bigint): bigint {
  return (micros - (((micros % 1000n) + 1000n) % 1000n)) / 1000n;
}

/** A point in time, as a text in UTC with as many digits after the second as the column has. The value counts microseconds since 1970. */
export function zonedTimestampType(digits: number): ValueType<bigint> {
  return {
    schema: namedType("string", "time.ZonedTimestamp").schema,
    convert: (micros) => isoTimestamp(micros, digits),
  };
}

export interface Duration {
  readonly months: number;
  readonly days: number;
  readonly micros: bigint;
}

const dayInMicros = 86_400_000_000n;

/** A duration: in microseconds, with a month of 30.4375 days, or as a text such as `P1Y2M3DT4H5M6.789S`. */
export function durationType(mode: "numeric" | "string"): ValueType<Duration> {
  if (mode === "string")
    return { schema: schemaOf("string", { name: "io.debezium.time.Interval", version: 1 }), convert: durationText };
  return {
    schema: namedType("int64", "time.MicroDuration").schema,
    // A month counts as 30.4375 days, which are 487/16 days.
    convert(duration) {
      const { days, micros, months } = duration;
      const total = (BigInt(months) * dayInMicros * 487n) / 16n + BigInt(days) * dayInMicros + micros;
      if (BigInt.asIntN(64, total) === total) return total;
      throw new DataError(
        `${durationText(duration)} has too many microseconds for 64 bits; set interval.handling.mode=string`,
      );
    },
  };
}

function durationText({ days, micros, months }: Duration): string {
  const seconds = micros / 1_000_000n;
  const rest = micros % 1_000_000n;
  const sign = micros < 0n && seconds % 60n === 0n && rest !== 0n ? "-" : "";
  const fraction =
    rest === 0n
      ? ""
      : `.${String(rest < 0n ? -rest : rest)
          .padStart(6, "0")
          .replace(/0+$/, "")}`;
  return `P${Math.trunc(months / 12)}Y${months % 12}M${days}DT${seconds / 3600n}H${(seconds / 60n) % 60n}M${sign}${seconds % 60n}${fraction}S`;
}
