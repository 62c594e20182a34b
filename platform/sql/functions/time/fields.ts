// Takes parts such as the year, week or hour from dates and times, and finds where such a unit begins.
import { addMonths, dateOf, dayMs, dayOf, hourMs, minuteMs, weekdayOf } from "@blumfeld/core/java";

/** The number of a weekday: Monday is 1 and Sunday 7. */
const isoWeekday = (days: number): number => weekdayOf(days) || 7;

/** The Thursday of the week that a day is in. The year of the Thursday is the year that the week belongs to (ISO 8601). */
const thursdayOf = (days: number): number => days - isoWeekday(days) + 4;

function weekOf(days: number): number {
  const thursday = thursdayOf(days);
  return Math.floor((thursday - dayOf(dateOf(thursday).year, 1, 1)) / 7) + 1;
}

/** The number of the century or millennium that a year is in: years 1901 to 2000 are the 20th century. `length` is 100 or 1,000. */
const counted = (year: number, length: number): number =>
  year > 0 ? Math.floor((year + length - 1) / length) : Math.trunc((year - length + 1) / length);

export const dateFields: Readonly<Record<string, (days: number) => number>> = {
  YEAR: (days) => dateOf(days).year,
  QUARTER: (days) => Math.floor((dateOf(days).month + 2) / 3),
  MONTH: (days) => dateOf(days).month,
  WEEK: weekOf,
  DAY: (days) => dateOf(days).day,
  DOW: (days) => weekdayOf(days) + 1,
  ISODOW: isoWeekday,
  DOY: (days) => days - dayOf(dateOf(days).year, 1, 1) + 1,
  ISOYEAR: (days) => dateOf(thursdayOf(days)).year,
  DECADE: (days) => Math.trunc(dateOf(days).year / 10),
  CENTURY: (days) => counted(dateOf(days).year, 100),
  MILLENNIUM: (days) => counted(dateOf(days).year, 1000),
};

/** For each unit: its length in milliseconds, and the length of the next larger unit. For minutes, for example, that is the length of an hour. */
export const clockFields: Readonly<Record<string, readonly [size: number, within: number]>> = {
  HOUR: [hourMs, dayMs],
  MINUTE: [minuteMs, hourMs],
  SECOND: [1000, minuteMs],
  MILLISECOND: [1, 1000],
};

/** Rounds a day down to the first day of a unit such as a month, for FLOOR, or up with `isUp`, for CEIL. */
export function edgeOfDay(unit: string, days: number, isUp: boolean): number {
  const { day, month, year } = dateOf(days);
  const step = isUp ? 1 : 0;
  const isFirst = month === 1 && day === 1;
  switch (unit) {
    case "MILLENNIUM":
      return dayOf(1000 * Math.trunc((year + 999) / 1000) + (isUp ? 1 : -999), 1, 1);
    case "CENTURY":
      return dayOf(100 * Math.trunc((year + 99) / 100) + (isUp ? 1 : -99), 1, 1);
    case "DECADE":
      return dayOf(10 * (Math.trunc(year / 10) + step), 1, 1);
    case "YEAR":
      return dayOf(year + (isFirst ? 0 : step), 1, 1);
    case "QUARTER":
      return dayOf(year, (Math.floor((month + 2) / 3) + (isFirst ? 0 : step)) * 3 - 2, 1);
    case "MONTH":
      return dayOf(year, month + (day > 1 ? step : 0), 1);
    case "WEEK": {
      const sinceSunday = weekdayOf(days);
      return days - (isUp && sinceSunday > 0 ? sinceSunday - 7 : sinceSunday);
    }
    default:
      return days + step;
  }
}

/** The number of whole months from one day to another. Days are counted since 1970-01-01. */
function monthsOfDays(from: number, to: number): number {
  if (to < from) return -monthsOfDays(to, from) + 0;
  const start = dateOf(from);
  const end = dateOf(to);
  const months = (end.year - start.year) * 12 + end.month - start.month;
  return addMonths(from, months) > to ? months - 1 : months;
}

/**
 * The number of whole months from one moment to another, both in milliseconds since 1970. Computed as in Flink: from 15 January 12:00 there are two months to
 * 15 March 12:00, but only one to 15 March 11:00.
 */
export function monthsBetween(from: number, to: number): number {
  const fromDay = Math.floor(from / dayMs);
  const toDay = Math.floor(to / dayMs);
  const months = monthsOfDays(fromDay, toDay);
  const isEarlier = to - toDay * dayMs < from - fromDay * dayMs;
  return isEarlier && addMonths(fromDay, months) === toDay ? months - 1 : months;
}
