// Java's calendar: Julian before 15 October 1582, Gregorian from then on. All in UTC.
import { dayMs } from "./calendar.ts";

const cutoverDay = -141_427;

export interface CalendarDate {
  /** The year, counted without a gap: 0 is the year before the year 1. */
  readonly year: number;
  /** The month, from 1 to 12. */
  readonly month: number;
  readonly day: number;
}

/**
 * The number of days from 1970-01-01 to this date. A month or a day that is out of range runs over into the next or the previous one, as in Java's lenient
 * calendar.
 */
export function dayNumber(year: number, month: number, day: number): number {
  const gregorian = Math.floor(new Date(0).setUTCFullYear(year, month - 1, day) / dayMs);
  return gregorian >= cutoverDay ? gregorian : julianDayNumber(year, month, day);
}

function julianDayNumber(year: number, month: number, day: number): number {
  const months = year * 12 + month - 1;
  const ownYear = Math.floor(months / 12);
  const ownMonth = months - ownYear * 12 + 1;
  // Here the year begins in March, so that the leap day is its last day.
  const shifted = ownMonth <= 2 ? ownYear - 1 : ownYear;
  const monthFromMarch = (ownMonth + 9) % 12;
  const dayOfYear = Math.floor((153 * monthFromMarch + 2) / 5) + day - 1;
  return 365 * shifted + Math.floor(shifted / 4) + dayOfYear - 719_470;
}

export function dateOfDay(days: number): CalendarDate {
  if (days >= cutoverDay) {
    const date = new Date(days * dayMs);
    return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() };
  }
  const fromMarchOfYear0 = days + 719_470;
  const cycle = Math.floor(fromMarchOfYear0 / 1461);
  const dayOfCycle = fromMarchOfYear0 - cycle * 1461;
  const yearOfCycle = Math.min(Math.floor(dayOfCycle / 365), 3);
  const dayOfYear = dayOfCycle - yearOfCycle * 365;
  const monthFromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
  const year = cycle * 4 + yearOfCycle + (month <= 2 ? 1 : 0);
  return { year, month, day: dayOfYear - Math.floor((153 * monthFromMarch + 2) / 5) + 1 };
}

/** The day of the week for a number of days since 1970-01-01; 0 is Sunday. */
export const weekdayOf = (days: number): number => (((days + 4) % 7) + 7) % 7;
