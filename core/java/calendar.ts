// Converts between days since 1970 and year, month and day. The calendar is Gregorian, also before 1582, as in java.time.

export const dayMs = 86_400_000;
export const hourMs = 3_600_000;
export const minuteMs = 60_000;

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

const isLeapYear = (year: number): boolean => year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);

export function daysOfMonth(year: number, month: number): number {
  if (month === 2) return isLeapYear(year) ? 29 : 28;
  return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
}

export const isDate = (year: number, month: number, day: number): boolean =>
  month >= 1 && month <= 12 && day >= 1 && day <= daysOfMonth(year, month);

/** The day of the week; 0 is Sunday. */
export const weekdayOf = (days: number): number => (((days + 4) % 7) + 7) % 7;

/** Adds months to a date, which is given as days since 1970-01-01. If the new month does not have that day, the result is its last day. */
export function addMonths(days: number, months: number): number {
  const { day, month, year } = dateOf(days);
  const total = year * 12 + month - 1 + months;
  const ownYear = Math.floor(total / 12);
  const ownMonth = total - ownYear * 12 + 1;
  return dayOf(ownYear, ownMonth, Math.min(day, daysOfMonth(ownYear, ownMonth)));
}
