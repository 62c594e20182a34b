// The calendar of java.util.Date and SimpleDateFormat: Julian before 15 October 1582, Gregorian from then on. All in UTC.
import { type CalendarDate, dateOf, dayOf } from "./calendar.ts";

const cutoverDay = -141_427;

/**
 * The number of days from 1970-01-01 to this date. A month or a day that is out of range runs over into the next or the previous one, as in Java's lenient
 * calendar.
 */
export function dayNumber(year: number, month: number, day: number): number {
  const gregorian = dayOf(year, month, day);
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
  if (days >= cutoverDay) return dateOf(days);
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
