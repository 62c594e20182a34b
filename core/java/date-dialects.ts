// What the letters of a date pattern mean in SimpleDateFormat, DateTimeFormatter and Joda-Time. Names are English.
import { type CalendarDate, dateOf, dayOf, hourMs, minuteMs, weekdayOf } from "./calendar.ts";
import type { DateSyntax } from "./date-pattern.ts";
import { dateOfDay, dayNumber } from "./julian-calendar.ts";
import type { TimeZone } from "./time-zone.ts";
import { zoneFieldText } from "./zone-text.ts";

/** A point in time, and its local date and time in a zone. */
export interface Moment extends CalendarDate {
  /** Milliseconds since 1970 in UTC. */
  readonly instant: number;
  readonly zone: TimeZone;
  readonly days: number;
  /** Whole milliseconds since midnight. */
  readonly ms: number;
  /** The whole fraction of the second, in nanoseconds. */
  readonly nanos: number;
}

/** Writes a field that has `count` letters in the pattern. A number is padded with zeros to this length. */
type Letter = (at: Moment, count: number) => number | string;

export interface DateDialect extends DateSyntax {
  readonly letters: Readonly<Record<string, Letter>>;
  readonly dateOf: (days: number) => CalendarDate;
}

export const monthNames = "January February March April May June July August September October November December".split(
  " ",
);
export const dayNames = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
const quarterNames = ["1st quarter", "2nd quarter", "3rd quarter", "4th quarter"];

const hourOf = ({ ms }: Moment): number => Math.floor(ms / hourMs);
const yearOfEra = ({ year }: Moment): number => (year > 0 ? year : 1 - year);
const shortYear = (year: number, count: number): number => (count === 2 ? ((year % 100) + 100) % 100 : year);
const fraction: Letter = ({ nanos }, count) => String(nanos).padStart(9, "0").slice(0, count).padEnd(count, "0");
const weekOfMonth: Letter = ({ day, days }) => Math.floor((day - 1 + weekdayOf(days - day + 1)) / 7) + 1;
const zoneField =
  (letter: string): Letter =>
  ({ instant, zone }, count) =>
    zoneFieldText(letter.repeat(count), zone, instant);

/** The week and its year, as in the United States: weeks begin on Sunday, and week 1 contains 1 January. */
function weekOf({ days, year }: Moment, toDays: typeof dayOf): { readonly year: number; readonly week: number } {
  const nextYear = toDays(year + 1, 1, 1);
  if (days >= nextYear - weekdayOf(nextYear)) return { year: year + 1, week: 1 };
  const first = toDays(year, 1, 1);
  return { year, week: Math.floor((days - first + weekdayOf(first)) / 7) + 1 };
}

/** The letters that all dialects have. `narrowCount`: so many letters stand for the initial of a name. */
function commonLetters(toDays: typeof dayOf, narrowCount: number | null) {
  const named = (name: string, count: number): string =>
    count === narrowCount ? name[0]! : count > 3 ? name : name.slice(0, 3);
  return {
    M: ({ month }, count) => (count > 2 ? named(monthNames[month - 1]!, count) : month),
    D: ({ days, year }) => days - toDays(year, 1, 1) + 1,
    d: ({ day }) => day,
    E: ({ days }, count) => named(dayNames[weekdayOf(days)]!, count),
    a: (at) => (hourOf(at) < 12 ? "AM" : "PM"),
    H: hourOf,
    k: (at) => hourOf(at) || 24,
    K: (at) => hourOf(at) % 12,
    h: (at) => hourOf(at) % 12 || 12,
    m: ({ ms }) => Math.floor(ms / minuteMs) % 60,
    s: ({ ms }) => Math.floor(ms / 1000) % 60,
  } satisfies Record<string, Letter>;
}

const oldLetters = commonLetters(dayNumber, null);

/** java.text.SimpleDateFormat, whose calendar is Julian before 1582. */
export const simpleDateFormat: DateDialect = {
  dateOf: dateOfDay,
  wrongFields: /^X{4}/,
  letters: {
    ...oldLetters,
    G: ({ year }) => (year > 0 ? "AD" : "BC"),
    y: (at, count) => shortYear(yearOfEra(at), count),
    Y: (at, count) => shortYear(weekOf(at, dayNumber).year, count),
    L: oldLetters.M,
    w: (at) => weekOf(at, dayNumber).week,
    W: weekOfMonth,
    F: ({ day }) => Math.ceil(day / 7),
    u: ({ days }) => weekdayOf(days) || 7,
    S: ({ ms }) => ms % 1000,
    z: zoneField("z"),
    Z: ({ instant, zone }) => zoneFieldText("Z", zone, instant),
    X: ({ instant, zone }, count) => zoneFieldText("X".repeat(count), zone, instant).slice(0, count === 1 ? 3 : 6),
  },
};

/** From four letters on, a year with more digits than letters has a plus before it. */
function signedYear(year: number, count: number): string {
  const digits = String(Math.abs(shortYear(year, count))).padStart(count, "0");
  return (year < 0 && count !== 2 ? "-" : count >= 4 && digits.length > count ? "+" : "") + digits;
}

const newLetters = commonLetters(dayOf, 5);
const weekday: Letter = (at, count) => (count > 2 ? newLetters.E(at, count) : weekdayOf(at.days) + 1);
const quarter: Letter = ({ month }, count) => {
  const number = Math.ceil(month / 3);
  return [`Q${number}`, quarterNames[number - 1], String(number)][count - 3] ?? number;
};

/** java.time.format.DateTimeFormatter. */
export const dateTimeFormatter: DateDialect = {
  dateOf,
  hasOptionalParts: true,
  wrongFields: /^(?:[WFa]{2}|[dwhKkHmsV]{3}|D{4}|[Oz]{5}|[GMLQqEecXxZ]{6}|S{10}|.{20}|(?:V|OO|OOO)$)/,
  letters: {
    ...newLetters,
    ...Object.fromEntries([..."XxZOzV"].map((letter) => [letter, zoneField(letter)])),
    G: ({ year }, count) => eraNames(count)[year > 0 ? 1 : 0]!,
    u: ({ year }, count) => signedYear(year, count),
    y: (at, count) => signedYear(yearOfEra(at), count),
    Y: (at, count) => signedYear(weekOf(at, dayOf).year, count),
    L: newLetters.M,
    Q: quarter,
    q: quarter,
    w: (at) => weekOf(at, dayOf).week,
    W: weekOfMonth,
    F: ({ day }) => ((day - 1) % 7) + 1,
    e: weekday,
    c: weekday,
    S: fraction,
    n: ({ nanos }) => nanos,
    A: ({ ms }) => ms,
    N: ({ ms, nanos }) => Math.floor(ms / 1000) * 1e9 + nanos,
  },
};

export const eraNames = (count: number): readonly string[] =>
  count === 4 ? ["Before Christ", "Anno Domini"] : count === 5 ? ["B", "A"] : ["BC", "AD"];

/** The library Joda-Time, in which `YYYY` is the ordinary year. Confluent's S3 connector uses it. */
export const jodaTime: DateDialect = {
  dateOf,
  allowsOpenQuote: true,
  letters: {
    ...commonLetters(dayOf, null),
    y: ({ year }, count) => shortYear(year, count),
    Y: ({ year }, count) => shortYear(year, count),
    e: ({ days }) => weekdayOf(days) || 7,
    S: fraction,
  },
};
