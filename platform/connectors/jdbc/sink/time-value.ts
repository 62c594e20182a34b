// Converts dates, times and durations to the form that a column takes. Calculates in nanoseconds, so that no digit is
// lost, and for all years that databases allow. Does no IO.

import { clockText, fractionText, isoDate, offsetText, type TimeZone } from "@blumfeld/core/java";
import { dayNanos, type TimeKind } from "../../base/meanings.ts";
import { infinityOf, readIsoNanos } from "../../base/nanos.ts";
import { dateMsMax } from "../base/instant.ts";
import type { Column, Dialect, SqlParameter } from "../dialect/dialect.ts";
import { RecordRefused } from "./row.ts";

interface TimeRules {
  readonly dialect: Dialect;
  readonly zone: TimeZone;
}

const secondNanos = 1_000_000_000n;
export const milliNanos = 1_000_000n;

/** Like `readIsoNanos`, but refuses the record if the string is not a time. */
export function isoNanos(text: string, column: Column): bigint {
  const nanos = readIsoNanos(text);
  if (nanos !== null) return nanos;
  throw new RecordRefused(
    `the field for column ${column.name} is ${JSON.stringify(text.slice(0, 80))}, but its schema promises a time in ISO 8601`,
  );
}

/** Converts a time for a column that is not one for numbers. Throws RecordRefused if the column cannot hold it. */
export function timeValue(nanos: bigint, kind: TimeKind, column: Column, rules: TimeRules): SqlParameter {
  const infinity = infinityOf(nanos);
  if (infinity !== undefined) {
    if (rules.dialect.yearMax === null || column.kind === "string") return infinity;
    throw misfit(infinity, column, `${rules.dialect.name} has no such time; make the column TEXT`);
  }
  const isClock = kind === "time" || kind === "zonedTime" || kind === "duration";
  return isClock ? clockValue(nanos, kind, column, rules) : momentValue(nanos, kind, column, rules);
}

function clockValue(nanos: bigint, kind: TimeKind, column: Column, { zone }: TimeRules): string {
  if (column.kind !== "time" && column.kind !== "string")
    throw misfit(`the time ${timeText(nanos)}`, column, "make the column TIME or TEXT");
  if (kind !== "zonedTime")
    return timeText(nanos) + (column.hasZone === true ? offsetText(zone.offsetAt(0), "xxxxx") : "");
  // A time without a date cannot know of daylight saving time. As in Java, the zone's offset of 1970 applies.
  const local = column.hasZone === true ? nanos : nanos + BigInt(zone.offsetAt(0)) * milliNanos;
  return timeText(local === dayNanos ? local : remainder(local, dayNanos)) + (column.hasZone === true ? "+00" : "");
}

function momentValue(nanos: bigint, kind: TimeKind, column: Column, { dialect, zone }: TimeRules): SqlParameter {
  const ms = Number((nanos - remainder(nanos, milliNanos)) / milliNanos);
  const isInRange = Math.abs(ms) < dateMsMax - 2 * 86_400_000;
  const isZoned = kind === "zonedTimestamp";
  if (column.kind === "timestamp" && column.hasZone === true && isInRange) {
    const instant = { ms: isZoned ? ms : zone.fromLocal(ms), nanos: Number(remainder(nanos, secondNanos)) };
    return dialect.instantValue(instant, zone, column);
  }
  const wall = isZoned && isInRange ? nanos + BigInt(zone.offsetAt(ms)) * milliNanos : nanos;
  const clock = remainder(wall, dayNanos);
  const date = isoDate(Number((wall - clock) / dayNanos));
  const iso = kind === "day" ? date : `${date}T${timeText(clock)}`;
  if (column.kind === "string" && !isInterval(column)) return iso;
  const year = Number(date.slice(0, -6));
  if (dialect.yearMax !== null && (year < 0 || year > dialect.yearMax))
    throw misfit(iso, column, `${dialect.name} has the years 0 to ${dialect.yearMax}; make the column TEXT`);
  if (column.kind !== "timestamp" && (column.kind !== "date" || clock !== 0n))
    throw misfit(iso, column, `make the column ${kind === "day" ? "DATE" : "TIMESTAMP"} or TEXT`);
  if (isYear(column)) {
    if (date.endsWith("-01-01")) return year;
    throw misfit(iso, column, "make the column DATE");
  }
  const era = year < 1 && dialect.yearMax === null ? " BC" : "";
  const day = `${String(era === "" ? year : 1 - year).padStart(4, "0")}${date.slice(-6)}`;
  return column.kind === "date" ? day + era : `${day} ${timeText(clock)}${column.hasZone === true ? "+00" : ""}${era}`;
}

export const isYear = ({ typeName }: Column): boolean => typeName.startsWith("year");
export const isInterval = ({ typeName }: Column): boolean => typeName.startsWith("interval");

/** Formats a time of day or a duration, such as `-838:59:59.5`. The fraction has 3, 6 or 9 digits. */
function timeText(nanos: bigint): string {
  const length = nanos < 0n ? -nanos : nanos;
  const fraction = fractionText(Number(length % secondNanos), 3);
  return `${nanos < 0n ? "-" : ""}${clockText(Number(length / milliNanos))}${fraction}`;
}

/** The remainder of a division that rounds down, so that it is never negative. */
function remainder(value: bigint, unit: bigint): bigint {
  const rest = value % unit;
  return rest < 0n ? rest + unit : rest;
}

/** The error for a value that its column cannot hold. `next` says what the user can do. */
export function misfit(value: string, { name, typeName }: Column, next: string): RecordRefused {
  return new RecordRefused(`the field for column ${name} is ${value}, and the column is ${typeName}; ${next}`);
}
