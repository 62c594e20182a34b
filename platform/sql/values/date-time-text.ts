// Converts times, timestamps and intervals to text, and texts to dates, times and timestamps, as Flink's CAST does.
import {
  clockText,
  dayMs,
  dayOf,
  daysOfMonth,
  hourMs,
  isDate,
  isoDate,
  minuteMs,
  twoDigits,
} from "@blumfeld/core/java";
import { momentOf } from "./calendar.ts";
import type { Whole } from "./value.ts";

/**
 * Writes a time of day, such as `13:14:15.5`. Unless the precision is 0, the fraction has at least one digit, but no further zeros at the end: `13:14:15.0`,
 * not `13:14:15.000`.
 */
export function timeText(value: number, precision: number): string {
  const ms = ((value % dayMs) + dayMs) % dayMs;
  if (precision === 0) return clockText(ms);
  const digits = String((ms % 1000) + 1000).slice(1, 1 + precision);
  return `${clockText(ms)}.${digits.replace(/(?!^)0+$/, "")}`;
}

/** Writes a timestamp with all digits of its precision: `2020-02-29 13:14:15.120`. */
export function timestampText(value: Whole, precision: number): string {
  const { ms, nanos } = momentOf(value, precision);
  const days = Math.floor(ms / dayMs);
  const rest = ms - days * dayMs;
  const text = `${isoDate(days)} ${clockText(rest)}`;
  if (precision === 0) return text;
  const digits = String((rest % 1000) + 1000).slice(1) + String(nanos + 1_000_000).slice(1);
  return `${text}.${digits.slice(0, precision)}`;
}

/** `+1-02` */
export function monthIntervalText(months: number): string {
  const size = Math.abs(months);
  return `${months < 0 ? "-" : "+"}${Math.floor(size / 12)}-${twoDigits(size % 12)}`;
}

/** Writes an interval of milliseconds as days and a time: `+1 02:03:04.005`. */
export function timeIntervalText(value: Whole): string {
  const size = Math.abs(Number(value));
  const days = Math.floor(size / dayMs);
  const rest = size - days * dayMs;
  return `${value < 0 ? "-" : "+"}${days} ${clockText(rest)}.${String((rest % 1000) + 1000).slice(1)}`;
}

const numberOf = (text: string | undefined): number | null => {
  const trimmed = text?.trim() ?? "";
  return /^\d{1,9}$/.test(trimmed) ? Number(trimmed) : null;
};

/** Reads a date as CAST does: `2020-2-9`, `2020-02` or `2020`. What follows a space, such as the time of a timestamp, is ignored. Null: it is no date. */
export function parseDate(text: string): number | null {
  const space = text.indexOf(" ");
  const date = space > 0 ? text.slice(0, space) : text;
  const [first, second = "1", ...rest] = date.split("-");
  const year = numberOf(first);
  const month = numberOf(second);
  const day = rest.length === 0 ? 1 : numberOf(rest.join("-"));
  if (year === null || month === null || day === null || year > 9999 || !isDate(year, month, day)) return null;
  return dayOf(year, month, day);
}

/** Reads a time of day as CAST does: `13`, `13:14` or `13:14:15.123`, each with or without a time zone offset after it. Null: it is no time. */
export function parseTime(text: string): number | null {
  const [, clock = "", sign = "+", offset = "0"] = /^([^+-]*)(?:([+-])(.*))?$/.exec(text) ?? [];
  const [hourPart, minutePart = "0", secondPart = "0", ...more] = clock.split(":");
  const [wholeSecond, fraction = ""] = splitOnce(secondPart, ".");
  const [offsetHour, offsetMinute = "0"] = splitOnce(offset, ":");
  const parts = [hourPart, minutePart, wholeSecond, offsetHour, offsetMinute].map(numberOf);
  if (more.length > 0 || parts.includes(null)) return null;
  const [hour, minute, second, zoneHour, zoneMinute] = parts as number[];
  if (hour! > 23 || minute! > 59 || second! > 59) return null;
  const shift = (sign === "-" ? -1 : 1) * (zoneHour! * hourMs + zoneMinute! * minuteMs);
  return hour! * hourMs + minute! * minuteMs + second! * 1000 + fractionMs(fraction.trim()) + shift;
}

function splitOnce(text: string, separator: string): readonly [string, string?] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + separator.length)];
}

/** The milliseconds that the digits after the decimal point of a second stand for, rounded. */
function fractionMs(digits: string): number {
  if (digits === "") return 0;
  const three = Number(digits.slice(0, 3).padEnd(3, "0").replace(/\D/g, "0"));
  return digits.charAt(3) >= "5" ? three + 1 : three;
}

const timestampForm = /^(\d{4}|\+\d{5,6})-(\d{1,2})-(\d{1,2})(?: (\d{1,2}):(\d{1,2}):(\d{1,2})(?:\.(\d{0,9}))?)?$/;

/**
 * Reads `2020-02-29 13:14:15.123456789`, or a date alone. A day up to 31 that the month does not have becomes the month's last day. Null: it is no timestamp.
 */
export function parseTimestamp(text: string): { readonly ms: number; readonly nanos: number } | null {
  const found = timestampForm.exec(text);
  if (found === null) return null;
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = found.slice(1, 7).map(Number).map(orZero);
  if (month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 59) return null;
  const fraction = Number((found[7] ?? "").padEnd(9, "0"));
  const ms =
    dayOf(year, month, Math.min(day, daysOfMonth(year, month))) * dayMs +
    hour * hourMs +
    minute * minuteMs +
    second * 1000;
  return { ms: ms + Math.floor(fraction / 1_000_000), nanos: fraction % 1_000_000 };
}

const orZero = (value: number): number => (Number.isNaN(value) ? 0 : value);
