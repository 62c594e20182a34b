// Reads a local date and time with a pattern, as Java's DateTimeFormatter does, in English. Fields that the pattern does not have are taken from 1970-01-01
// 00:00.

import { dayMs, dayOf, daysOfMonth, hourMs, minuteMs, weekdayOf } from "./calendar.ts";
import { dateTimeFormatter, dayNames, eraNames, monthNames } from "./date-dialects.ts";
import { type Field, type PatternPart, parseDatePattern } from "./date-pattern.ts";
import type { TimeZone } from "./time-zone.ts";
import { isZoneLetter, type ReadingRules, readZoneField } from "./zone-text.ts";

export interface LocalTime {
  readonly ms: number;
  readonly nanos: number;
  /** The time zone that the text names. It is not applied to `ms`. */
  readonly zone?: TimeZone | undefined;
}

/** What was read so far: the numbers by their letters, and the time zone. */
interface Fields {
  values: Map<string, number>;
  zone: TimeZone | undefined;
  readonly rules: ReadingRules;
}

function standsAt(expected: string, text: string, at: number, { ignoresCase }: ReadingRules): boolean {
  if (text.startsWith(expected, at)) return true;
  return ignoresCase === true && text.slice(at, at + expected.length).toLowerCase() === expected.toLowerCase();
}

/** Makes the function that reads texts by this pattern. It returns null for a text that does not fit. Throws if the pattern is wrong. */
export function dateTimeReader(pattern: string, rules: ReadingRules = {}): (text: string) => LocalTime | null {
  const elements = parseDatePattern(pattern, dateTimeFormatter);
  return (text) => {
    const fields: Fields = { values: new Map(), zone: undefined, rules };
    return readAll(elements, text, 0, fields) === text.length ? resolved(fields) : null;
  };
}

/**
 * Reads the elements of a pattern from position `from` of the text on, and puts what it finds into `fields`. Returns the position after the last element,
 * or −1 if the text does not fit.
 */
function readAll(elements: readonly PatternPart[], text: string, from: number, fields: Fields): number {
  let at = from;
  for (const [index, element] of elements.entries()) {
    if (element.kind === "text") {
      if (!standsAt(element.text, text, at, fields.rules)) return -1;
      at += element.text.length;
    } else if (element.kind === "optional") {
      const own = { values: new Map(fields.values), zone: fields.zone, rules: fields.rules };
      const end = readAll(element.parts, text, at, own);
      if (end < 0) continue;
      Object.assign(fields, own);
      at = end;
    } else if (isZoneLetter(element.letter)) {
      const found = readZoneField(element.letter, text, at, fields.rules);
      if (found === null) return -1;
      // In `+01:00[Europe/Paris]`, the offset is the more exact of the two.
      fields.zone ??= found.zone;
      at = found.end;
    } else {
      at = readField(element.letter, element.count, text, at, fields, widthBehind(elements, index));
      if (at < 0) return -1;
    }
  }
  return at;
}

const numeric = (element: PatternPart | undefined): element is Field =>
  element?.kind === "field" &&
  !"GEa".includes(element.letter) &&
  !isZoneLetter(element.letter) &&
  !("MLQqec".includes(element.letter) && element.count > 2);

const isFixed = ({ count, letter }: Field): boolean =>
  letter === "S" || (count === 2 && !"AnN".includes(letter)) || (letter === "D" && count === 3);

/** How many digits must be left for the number fields that follow directly. In `yyyyMMdd`, the year must leave four digits for month and day. */
function widthBehind(elements: readonly PatternPart[], index: number): number {
  let width = 0;
  for (let at = index + 1; ; at++) {
    const element = elements[at];
    if (!numeric(element) || !isFixed(element)) return width;
    width += element.count;
  }
}

const namesOf = (letter: string, count: number): readonly string[] | null => {
  if (letter === "a") return ["AM", "PM"];
  if (letter === "G") return eraNames(count);
  if ("ML".includes(letter) && count > 2) return named(monthNames, count);
  if ("Eec".includes(letter) && (count > 2 || letter === "E")) return named(dayNames, count);
  return null;
};

const named = (names: readonly string[], count: number): readonly string[] =>
  count === 4 ? names : names.map((name) => name.slice(0, 3));

function readField(
  letter: string,
  count: number,
  text: string,
  at: number,
  { rules, values }: Fields,
  reserved: number,
): number {
  const names = namesOf(letter, count);
  if (names !== null) {
    const found = names.findIndex((name) => standsAt(name, text, at, rules));
    if (found < 0) return -1;
    values.set(letter === "L" ? "M" : letter, "ML".includes(letter) ? found + 1 : found);
    return at + names[found]!.length;
  }
  const [sign = "", all = ""] = /^([+-]?)(\d*)/.exec(text.slice(at, at + 20))?.slice(1) ?? [];
  const isYear = "uyY".includes(letter);
  const isExact = isFixed({ kind: "field", letter, count });
  const max = isExact ? count : isYear || "AnN".includes(letter) ? 19 : letter === "D" ? 3 : 2;
  const width = isExact ? count : Math.min(max, Math.max(count, all.length - reserved));
  const digits = all.slice(0, width);
  const min = isYear && count >= 3 ? count : isExact ? count : 1;
  if (digits.length < min || (sign !== "" && !isYear)) return -1;
  if (isYear && count >= 4 && (sign === "+") !== digits.length > count && sign !== "-") return -1;
  values.set(letter, valueAt(letter, count, digits) * (sign === "-" ? -1 : 1));
  return at + sign.length + digits.length;
}

function valueAt(letter: string, count: number, digits: string): number {
  if (letter === "S") return Number(digits.padEnd(9, "0"));
  // A year of two digits is one from 2000 to 2099.
  return Number(digits) + ("uyY".includes(letter) && count === 2 ? 2000 : 0);
}

/** The lowest and the highest number that a text may have for each letter of a date pattern, such as `M` for the month. */
const ranges: Readonly<Record<string, readonly [min: number, max: number]>> = {
  M: [1, 12],
  d: [1, 31],
  D: [1, 366],
  H: [0, 23],
  k: [1, 24],
  K: [0, 11],
  h: [1, 12],
  m: [0, 59],
  s: [0, 59],
};

function resolved({ rules, values, zone }: Fields): LocalTime | null {
  const isDayEnd = rules.isResolved && values.get("H") === 24 && [..."msSn"].every((letter) => !values.get(letter));
  for (const [letter, value] of values) {
    const range = isDayEnd && letter === "H" ? undefined : ranges[letter];
    if (range !== undefined && (value < range[0] || value > range[1])) return null;
  }
  const get = (letter: string, otherwise: number): number => values.get(letter) ?? otherwise;
  const era = get("y", 1970);
  const year = values.get("u") ?? (values.get("G") === 0 ? 1 - era : era);
  const month = get("M", get("L", 1));
  // A day that the month does not have, such as 31 February, becomes the month's last day.
  const day = values.has("D")
    ? dayOf(year, 1, get("D", 1))
    : dayOf(year, month, Math.min(get("d", 1), daysOfMonth(year, month)));
  if (rules.isResolved && (day >= dayOf(year + 1, 1, 1) || get("E", weekdayOf(day)) !== weekdayOf(day))) return null;
  const half = values.get("K") ?? (values.has("h") ? get("h", 12) % 12 : undefined);
  const hour = get("H", values.has("k") ? get("k", 24) % 24 : (half ?? 0) + get("a", 0) * 12);
  if (values.has("a") && get("a", 0) !== Math.floor(hour / 12)) return null;
  const nanos = get("S", get("n", 0));
  const ms = get("A", hour * hourMs + get("m", 0) * minuteMs + get("s", 0) * 1000 + Math.floor(nanos / 1_000_000));
  return { ms: day * dayMs + ms, nanos: nanos % 1_000_000, zone };
}
