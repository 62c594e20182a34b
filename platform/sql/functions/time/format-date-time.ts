// Writes a local date and time with a pattern, as Java's DateTimeFormatter does, in English. Weeks begin on Sunday, and week 1 is the one with 1 January in it.

import type { TimeZone } from "@blumfeld/core/java";
import { dateOf, dayMs, dayOf, weekdayOf } from "@blumfeld/core/java";
import { dayNames, type Element, monthNames, parsePattern } from "./format-pattern.ts";
import { isZoneLetter, zoneFieldText } from "./zone-fields.ts";

interface Moment {
  readonly days: number;
  readonly year: number;
  readonly month: number;
  readonly day: number;
  /** Whole milliseconds since midnight. `nanos` are the nanoseconds after them. */
  readonly ms: number;
  readonly nanos: number;
  readonly zone: TimeZone;
  /** Milliseconds since 1970 in UTC. */
  readonly instant: number;
}

/**
 * Makes the function that writes an instant in `zone` by this pattern. It takes the milliseconds since 1970 and the
 * nanoseconds after them. Throws an SqlError if the pattern is wrong.
 */
export function dateTimeWriter(pattern: string, zone: TimeZone): (instant: number, nanos: number) => string {
  const elements = parsePattern(pattern);
  return (instant, nanos) => {
    const ms = zone.toLocal(instant);
    const days = Math.floor(ms / dayMs);
    const moment = { days, ...dateOf(days), ms: ms - days * dayMs, nanos, zone, instant };
    return written(elements, moment);
  };
}

const written = (elements: readonly Element[], moment: Moment): string =>
  elements
    .map((element) => {
      if (element.kind === "text") return element.text;
      return element.kind === "optional"
        ? written(element.elements, moment)
        : fieldText(element.letter, element.count, moment);
    })
    .join("");

const digits = (value: number, count: number): string => String(value).padStart(count, "0");

/** The year for `count` letters `y` in the pattern. From four letters on, a year with more digits than letters has a plus before it. */
function yearText(year: number, count: number): string {
  if (count === 2) return digits(((year % 100) + 100) % 100, 2);
  const size = digits(Math.abs(year), count);
  if (year < 0) return `-${size}`;
  return count >= 4 && size.length > count ? `+${size}` : size;
}

const nameText = (name: string, count: number): string =>
  count === 4 ? name : count === 5 ? name[0]! : name.slice(0, 3);

/** The number of the week that a day is in, and the year that the week belongs to. */
export function weekOfYear(days: number): { readonly year: number; readonly week: number } {
  const { year } = dateOf(days);
  const nextYear = dayOf(year + 1, 1, 1);
  if (days >= nextYear - weekdayOf(nextYear)) return { year: year + 1, week: 1 };
  const first = dayOf(year, 1, 1);
  return { year, week: Math.floor((days - first + weekdayOf(first)) / 7) + 1 };
}

const quarterNames = ["1st quarter", "2nd quarter", "3rd quarter", "4th quarter"];

function fieldText(letter: string, count: number, moment: Moment): string {
  const { day, days, month, year } = moment;
  switch (letter) {
    case "G":
      if (count === 4) return year > 0 ? "Anno Domini" : "Before Christ";
      return count === 5 ? (year > 0 ? "A" : "B") : year > 0 ? "AD" : "BC";
    case "u":
      return yearText(year, count);
    case "y":
      return yearText(year > 0 ? year : 1 - year, count);
    case "Y":
      return yearText(weekOfYear(days).year, count);
    case "M":
    case "L":
      return count > 2 ? nameText(monthNames[month - 1]!, count) : digits(month, count);
    case "Q":
    case "q": {
      const quarter = Math.floor((month + 2) / 3);
      if (count <= 2) return digits(quarter, count);
      return count === 3 ? `Q${quarter}` : count === 4 ? quarterNames[quarter - 1]! : String(quarter);
    }
    case "w":
      return digits(weekOfYear(days).week, count);
    case "W":
      return String(Math.floor((day - 1 + weekdayOf(days - day + 1)) / 7) + 1);
    case "D":
      return digits(days - dayOf(year, 1, 1) + 1, count);
    case "d":
      return digits(day, count);
    case "F":
      return String(((day - 1) % 7) + 1);
    case "E":
      return nameText(dayNames[weekdayOf(days)]!, count);
    case "e":
    case "c":
      return count > 2 ? nameText(dayNames[weekdayOf(days)]!, count) : digits(weekdayOf(days) + 1, count);
    default:
      return isZoneLetter(letter)
        ? zoneFieldText(letter.repeat(count), moment.zone, moment.instant)
        : clockText(letter, count, moment);
  }
}

function clockText(letter: string, count: number, { ms, nanos }: Moment): string {
  const hour = Math.floor(ms / 3_600_000);
  const nanosOfSecond = (ms % 1000) * 1_000_000 + nanos;
  switch (letter) {
    case "a":
      return hour < 12 ? "AM" : "PM";
    case "H":
      return digits(hour, count);
    case "k":
      return digits(hour || 24, count);
    case "K":
      return digits(hour % 12, count);
    case "h":
      return digits(hour % 12 || 12, count);
    case "m":
      return digits(Math.floor(ms / 60_000) % 60, count);
    case "s":
      return digits(Math.floor(ms / 1000) % 60, count);
    case "S":
      return digits(nanosOfSecond, 9).slice(0, count);
    case "n":
      return digits(nanosOfSecond, count);
    case "A":
      return digits(ms, count);
    default:
      return String(BigInt(ms) * 1_000_000n + BigInt(nanos)).padStart(count, "0");
  }
}
