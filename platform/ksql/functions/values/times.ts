// Dates and times as strings, in the forms that CAST reads and writes.
import { clockText, dayMs, dayOf, daysOfMonth, hourMs, isDate, isoDate, minuteMs, timeZone } from "@blumfeld/core/java";
import { distanceMsMax } from "@blumfeld/sql/kernels";
import type { Whole } from "@blumfeld/sql/values";
import { quotedExcerpt } from "./limits.ts";

/** Returns milliseconds since 1970 as a number, or throws if they are too far away for a calendar to show them. */
export function calendarMs(ms: Whole): number {
  if (ms > distanceMsMax || ms < -distanceMsMax)
    throw new Error(`the time ${ms} is more than ${distanceMsMax} milliseconds away from 1970`);
  return ms as number;
}

export const dateText = (days: number): string => isoDate(days);

/** Like Java's LocalTime, it omits seconds that are 0. */
export const timeText = (ms: number): string => clockText(ms).replace(/:00$/, "");

export function timestampText(value: Whole): string {
  const days = Math.floor(calendarMs(value) / dayMs);
  const ms = (value as number) - days * dayMs;
  return `${isoDate(days)}T${clockText(ms)}.${String(ms % 1000).padStart(3, "0")}`;
}

export function parseDate(text: string): number {
  const [, year, month = 1, day = 1] = /^(\d{4})(?:-(\d\d)(?:-(\d\d))?)?$/.exec(text) ?? [];
  if (year === undefined || !isDate(+year, +month, +day))
    throw new Error(`${quotedExcerpt(text)} is not a DATE; write yyyy-MM-dd`);
  return dayOf(+year, +month, +day);
}

/** Returns the milliseconds since midnight of a time's fields, or null if one is out of range. */
function clockMs(hour = "0", minute = "0", second = "0", fraction = ""): number | null {
  if (+hour > 23 || +minute > 59 || +second > 59) return null;
  return +hour * hourMs + +minute * minuteMs + +second * 1000 + +fraction.padEnd(3, "0").slice(0, 3);
}

export function parseTime(text: string): number {
  const found = /^(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{0,9}))?)?$/.exec(text);
  const ms = found && clockMs(...found.slice(1));
  if (ms === null) throw new Error(`${quotedExcerpt(text)} is not a TIME; write HH:mm:ss.SSS`);
  return ms;
}

const timestampForm =
  /^(\d{4})(?:-(\d\d)(?:-(\d\d)(?:T(?:(\d\d)(?::(\d\d)(?::(\d\d)(?:\.(\d{0,3}))?)?)?)?(Z|[+-][\d:]+)?)?)?)?$/;

/**
 * Reads a timestamp in the form of ISO 8601, and returns its milliseconds since 1970. The string may stop after any
 * field. A day that the month lacks, up to 31, is the month's last.
 */
export function parseTimestamp(text: string): number {
  const [, year, month = 1, day = 1, hour, minute, second, fraction, offset = "Z"] = timestampForm.exec(text) ?? [];
  const ms = clockMs(hour, minute, second, fraction);
  const zone = timeZone(offset);
  // The month is checked with its first day, and the day with January, so that any day up to 31 passes.
  if (year === undefined || ms === null || zone === null || !isDate(+year, +month, 1) || !isDate(+year, 1, +day))
    throw new Error(
      `${quotedExcerpt(text)} is not a TIMESTAMP; write yyyy-MM-ddTHH:mm:ss.SSS, with an offset if it is not UTC`,
    );
  return zone.fromLocal(dayOf(+year, +month, Math.min(+day, daysOfMonth(+year, +month))) * dayMs + ms);
}
