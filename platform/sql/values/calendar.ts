// Converts dates, times and timestamps between numbers and their parts: year, month, day and so on. The calendar is always Gregorian, also before 1582.
import type { Whole } from "./value.ts";
import { floorDivideWhole, floorRemainderWhole, multiplyWhole } from "./whole.ts";

export const dayMs = 86_400_000;
export const hourMs = 3_600_000;
export const minuteMs = 60_000;

/**
 * How far a computed date or time may be from 1970, in either direction: about 273,000 years, like a JavaScript Date. Not much farther, a number cannot hold
 * every millisecond any more.
 */
export const distanceDaysMax = 100_000_000;
export const distanceMsMax = distanceDaysMax * dayMs;

export interface CalendarDate {
  /** The year. The year before year 1 is 0. */
  readonly year: number;
  /** The month, from 1 to 12. */
  readonly month: number;
  readonly day: number;
}

/** The number of days from 1970-01-01 to a date. A month or day may be out of range: month 13 is January of the next year. */
export function dayOf(year: number, month: number, day: number): number {
  const months = year * 12 + month - 1;
  const ownYear = Math.floor(months / 12);
  const ownMonth = months - ownYear * 12 + 1;
  // In this computation a year begins in March, so that 29 February is its last day.
  const shifted = ownMonth <= 2 ? ownYear - 1 : ownYear;
  const era = Math.floor(shifted / 400);
  const yearOfEra = shifted - era * 400;
  const dayOfYear = Math.floor((153 * ((ownMonth + 9) % 12) + 2) / 5) + day - 1;
  return (
    era * 146_097 + yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear - 719_468
  );
}

export function dateOf(days: number): CalendarDate {
  const shifted = days + 719_468;
  const era = Math.floor(shifted / 146_097);
  const dayOfEra = shifted - era * 146_097;
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  );
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const monthFromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
  return {
    year: era * 400 + yearOfEra + (month <= 2 ? 1 : 0),
    month,
    day: dayOfYear - Math.floor((153 * monthFromMarch + 2) / 5) + 1,
  };
}

export const isLeapYear = (year: number): boolean => year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);

export function daysOfMonth(year: number, month: number): number {
  if (month === 2) return isLeapYear(year) ? 29 : 28;
  return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
}

export const isDate = (year: number, month: number, day: number): boolean =>
  month >= 1 && month <= 12 && day >= 1 && day <= daysOfMonth(year, month);

/** The day of the week; 0 is Sunday. */
export const weekdayOf = (days: number): number => (((days + 4) % 7) + 7) % 7;

/**
 * A timestamp is stored as an integer number of milliseconds, microseconds or nanoseconds, depending on its precision. This is how many of them a millisecond has:
 * 1, 1,000 or 1,000,000.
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

/** Cuts milliseconds to 0, 1 or 2 digits after the second. Like Flink, it rounds towards 1970. */
function cutMs(ms: number, precision: number): number {
  const step = 10 ** (3 - precision);
  return ms - (ms % step) + 0;
}

/** Converts the stored value of a timestamp from one precision to another. */
export function withPrecision(value: Whole, from: number, to: number): Whole {
  if (from === to) return value;
  if (from <= 3 && to === 3) return value;
  const { ms, nanos } = momentOf(value, from);
  return timestampOf(ms, nanos, to);
}

/** Adds months to a date, which is given as days since 1970-01-01. If the new month does not have that day, the result is its last day. */
export function addMonths(days: number, months: number): number {
  const { day, month, year } = dateOf(days);
  const total = year * 12 + month - 1 + months;
  const ownYear = Math.floor(total / 12);
  const ownMonth = total - ownYear * 12 + 1;
  return dayOf(ownYear, ownMonth, Math.min(day, daysOfMonth(ownYear, ownMonth)));
}
