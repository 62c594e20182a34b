// Formats a point in time as Java's SimpleDateFormat does, in UTC and English.
import { type CalendarDate, dayMs, weekdayOf } from "./calendar.ts";
import { dayNames, monthNames, type PatternPart, parseDatePattern } from "./date-pattern.ts";
import { dateOfDay, dayNumber } from "./julian-calendar.ts";

/** Returns a function that formats a time in milliseconds since 1970 by a pattern of Java's SimpleDateFormat. Throws if the pattern is wrong. */
export function dateFormatter(pattern: string): (ms: number) => string {
  const parts = parseDatePattern(pattern);
  return (ms) => {
    const days = Math.floor(ms / dayMs);
    const moment = { days, ms: ms - days * dayMs, ...dateOfDay(days) };
    return parts.map((part) => (part.kind === "text" ? part.text : fieldText(part, moment))).join("");
  };
}

interface Moment extends CalendarDate {
  readonly days: number;
  readonly ms: number;
}

const padded = (value: number, count: number): string => String(value).padStart(count, "0");
const named = (name: string, count: number): string => (count > 3 ? name : name.slice(0, 3));

function fieldText({ count, letter }: PatternPart & { readonly kind: "field" }, moment: Moment): string {
  const { day, days, month, ms, year } = moment;
  const hour = Math.floor(ms / 3_600_000);
  const yearStart = dayNumber(year, 1, 1);
  switch (letter) {
    case "G":
      return year > 0 ? "AD" : "BC";
    case "y":
      return yearText(year > 0 ? year : 1 - year, count);
    case "Y":
      return yearText(weekOf(moment).year, count);
    case "M":
    case "L":
      return count > 2 ? named(monthNames[month - 1]!, count) : padded(month, count);
    case "w":
      return padded(weekOf(moment).week, count);
    case "W":
      return padded(Math.floor((day - 1 + weekdayOf(days - day + 1)) / 7) + 1, count);
    case "D":
      return padded(days - yearStart + 1, count);
    case "d":
      return padded(day, count);
    case "F":
      return padded(Math.ceil(day / 7), count);
    case "E":
      return named(dayNames[weekdayOf(days)]!, count);
    case "u":
      return padded(weekdayOf(days) || 7, count);
    case "a":
      return hour < 12 ? "AM" : "PM";
    case "H":
      return padded(hour, count);
    case "k":
      return padded(hour || 24, count);
    case "K":
      return padded(hour % 12, count);
    case "h":
      return padded(hour % 12 || 12, count);
    case "m":
      return padded(Math.floor(ms / 60_000) % 60, count);
    case "s":
      return padded(Math.floor(ms / 1000) % 60, count);
    case "S":
      return padded(ms % 1000, count);
    case "z":
      return count > 3 ? "Coordinated Universal Time" : "UTC";
    case "Z":
      return "+0000";
    default:
      return "Z";
  }
}

const yearText = (year: number, count: number): string => (count === 2 ? padded(year % 100, 2) : padded(year, count));

/** Returns the week of the year. Weeks begin on Sunday, and week 1 is the one that contains 1 January. */
function weekOf({ days, year }: Moment): { readonly year: number; readonly week: number } {
  const nextYear = dayNumber(year + 1, 1, 1);
  if (days >= nextYear - weekdayOf(nextYear)) return { year: year + 1, week: 1 };
  const start = dayNumber(year, 1, 1);
  return { year, week: Math.floor((days - start + weekdayOf(start)) / 7) + 1 };
}
