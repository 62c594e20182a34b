// Dates and times in the formats `json` and `csv`. These read only the form that they write, unlike CAST: `2020-01-31`, `12:30:00.5` or
// `2020-01-31 12:30:00.5`. TIMESTAMP_LTZ is in UTC and has a `Z` at the end.

import { clockText, dayMs, dayOf, fractionText, isDate, isoDate } from "@blumfeld/core/java";
import type { SqlType } from "../../types/index.ts";
import { momentOf, timestampOf } from "../../values/calendar.ts";
import { oncePerSecond } from "../../values/second-texts.ts";
import type { Value, Whole } from "../../values/value.ts";

/** `SQL` has a space between the date and the time, `ISO-8601` a `T`. */
export type TimestampStyle = "SQL" | "ISO-8601";

const two = (text: string, at: number): number => {
  const tens = text.charCodeAt(at) - 48;
  const ones = text.charCodeAt(at + 1) - 48;
  return tens >= 0 && tens <= 9 && ones >= 0 && ones <= 9 ? tens * 10 + ones : Number.NaN;
};

/** Reads the date in the first ten characters of a text, as days since 1970-01-01. NaN: there is none. */
function daysIn(text: string): number {
  if (text.charCodeAt(4) !== 0x2d || text.charCodeAt(7) !== 0x2d) return Number.NaN;
  const year = two(text, 0) * 100 + two(text, 2);
  const month = two(text, 5);
  const day = two(text, 8);
  return isDate(year, month, day) ? dayOf(year, month, day) : Number.NaN;
}

/** Reads the one to nine digits after the point of a second, as nanoseconds. −1: the text between the two positions is something else. */
function nanosIn(text: string, from: number, end: number): number {
  if (end <= from || end > from + 9) return -1;
  let nanos = 0;
  for (let at = from; at < from + 9; at++) {
    const digit = at < end ? text.charCodeAt(at) - 48 : 0;
    if (digit < 0 || digit > 9) return -1;
    nanos = nanos * 10 + digit;
  }
  return nanos;
}

/** Reads the time of day between two positions of a text: whole milliseconds since midnight, and the nanoseconds after them. Undefined: there is none. */
function timeIn(text: string, from: number, end: number): { readonly ms: number; readonly nanos: number } | undefined {
  if (end < from + 8 || text.charCodeAt(from + 2) !== 0x3a || text.charCodeAt(from + 5) !== 0x3a) return undefined;
  const hour = two(text, from);
  const minute = two(text, from + 3);
  const second = two(text, from + 6);
  if (!(hour < 24 && minute < 60 && second < 60)) return undefined;
  const ms = ((hour * 60 + minute) * 60 + second) * 1000;
  if (end === from + 8) return { ms, nanos: 0 };
  const fraction = text.charCodeAt(from + 8) === 0x2e ? nanosIn(text, from + 9, end) : -1;
  if (fraction < 0) return undefined;
  return { ms: ms + Math.floor(fraction / 1_000_000), nanos: fraction % 1_000_000 };
}

export function readDate(text: string): Value | undefined {
  const days = text.length === 10 ? daysIn(text) : Number.NaN;
  return Number.isNaN(days) ? undefined : days;
}

export function readTime(text: string, precision: number): Value | undefined {
  const time = timeIn(text, 0, text.length);
  return time === undefined ? undefined : time.ms - (time.ms % 10 ** (3 - Math.min(precision, 3)));
}

export function readTimestamp(text: string, type: SqlType, style: TimestampStyle): Value | undefined {
  const precision = "precision" in type ? type.precision : 3;
  const isLocal = type.kind === "TIMESTAMP_LTZ";
  const end = isLocal ? text.length - 1 : text.length;
  if (isLocal && text.charCodeAt(end) !== 0x5a) return style === "SQL" ? undefined : readWithOffset(text, precision);
  if (text.charCodeAt(10) !== (style === "SQL" ? 0x20 : 0x54)) return undefined;
  const days = daysIn(text);
  const time = timeIn(text, 11, end);
  if (time === undefined || Number.isNaN(days)) return undefined;
  return timestampOf(days * dayMs + time.ms, time.nanos, precision);
}

/** Reads an ISO 8601 timestamp that ends with an offset from UTC, such as `+02:00`, `+0200` or `-05`. */
function readWithOffset(text: string, precision: number): Value | undefined {
  const found = /([+-])([01]\d)(?::?([0-5]\d))?$/.exec(text);
  const time = found === null || text[10] !== "T" ? undefined : timeIn(text, 11, found.index);
  const days = daysIn(text);
  if (time === undefined || Number.isNaN(days)) return undefined;
  const offsetMs = (Number(found![2]) * 60 + Number(found![3] ?? 0)) * (found![1] === "-" ? -60_000 : 60_000);
  return timestampOf(days * dayMs + time.ms - offsetMs, time.nanos, precision);
}

/** Writes a time of day, with as many digits after the second as it needs: `12:30:00.5`. */
export function writeTime(ms: number, nanos = 0): string {
  return clockText(ms) + fractionText((ms % 1000) * 1_000_000 + nanos, 1);
}

/** Makes the function that writes timestamps of this type, with as many digits after the second as they need. */
export function timestampWriter(type: SqlType, style: TimestampStyle): (value: Whole) => string {
  const precision = "precision" in type ? type.precision : 3;
  const separator = style === "SQL" ? " " : "T";
  const zone = type.kind === "TIMESTAMP_LTZ" ? "Z" : "";
  const secondText = oncePerSecond((ms) => {
    const days = Math.floor(ms / dayMs);
    // `join` makes a flat string. Each row would otherwise copy this text from its many pieces again.
    return [isoDate(days), clockText(ms - days * dayMs)].join(separator);
  });
  return (value) => {
    const { ms, nanos } = momentOf(value, precision);
    const msOfSecond = ms - Math.floor(ms / 1000) * 1000;
    return secondText(ms) + fractionText(msOfSecond * 1_000_000 + nanos, 1) + zone;
  };
}

/** For a single value. Use `timestampWriter` for a column. */
export const writeTimestamp = (value: Whole, type: SqlType, style: TimestampStyle): string =>
  timestampWriter(type, style)(value);
