// Reads a date as Java's SimpleDateFormat does, in UTC and English. It is lenient: the 30th of February is the 1st or 2nd of March, and text after the date is
// ignored.

import { dayMs, weekdayOf } from "./calendar.ts";
import { dayNames, monthNames, simpleDateFormat } from "./date-dialects.ts";
import { type Field, type PatternPart, parseDatePattern } from "./date-pattern.ts";
import { dayNumber } from "./julian-calendar.ts";
import { readZone } from "./zone-text.ts";

/**
 * Returns a function that converts a text to milliseconds since 1970, or to null if the text does not fit the pattern. `yearNow` decides to which century a
 * year of two digits belongs.
 */
export function dateParser(pattern: string, yearNow: number): (text: string) => number | null {
  const parts = parseDatePattern(pattern, simpleDateFormat);
  return (text) => {
    const reader = new DateReader(text, yearNow);
    for (const [index, part] of parts.entries()) {
      const isRead =
        part.kind === "text" ? reader.passText(part.text) : reader.readField(part as Field, parts[index + 1]);
      if (!isRead) return null;
    }
    return reader.ms();
  };
}

class DateReader {
  readonly #text: string;
  readonly #yearNow: number;
  #at = 0;
  readonly #values = new Map<string, number>();
  /** The letter of the pattern field that gave the day: d, D, w, W or F. If there were several, the last one. */
  #dayBy = "d";

  constructor(text: string, yearNow: number) {
    this.#text = text;
    this.#yearNow = yearNow;
  }

  passText(expected: string): boolean {
    if (!this.#text.startsWith(expected, this.#at)) return false;
    this.#at += expected.length;
    return true;
  }

  readField(field: Field, next: PatternPart | undefined): boolean {
    while (/[ \t]/.test(this.#text[this.#at] ?? "")) this.#at++;
    const { count, letter } = field;
    if (letter === "G") return this.#readName(["BC", "AD"], "G");
    if (letter === "a") return this.#readName(["AM", "PM"], "a");
    if (letter === "E") return this.#readName(dayNames, "E") || this.#readName(shortened(dayNames), "E");
    if ((letter === "M" || letter === "L") && count > 2)
      return this.#readName(monthNames, "M", 1) || this.#readName(shortened(monthNames), "M", 1);
    if (letter === "z" || letter === "Z" || letter === "X") return this.#readZone(letter);
    return this.#readNumber(field, next);
  }

  #readName(names: readonly string[], letter: string, first = 0): boolean {
    const rest = this.#text.slice(this.#at, this.#at + 20).toLowerCase();
    const found = names.findIndex((name) => rest.startsWith(name.toLowerCase()));
    if (found < 0) return false;
    this.#at += names[found]!.length;
    this.#values.set(letter, found + first);
    return true;
  }

  #readZone(letter: string): boolean {
    const zone = readZone(this.#text.slice(this.#at), letter === "X");
    if (zone === null) return false;
    this.#at += zone.length;
    this.#values.set("Z", zone.offsetMs);
    return true;
  }

  /** Reads a number in the date. If another field follows without a separator, the number has only as many digits as the pattern has letters. */
  #readNumber({ count, letter }: Field, next: PatternPart | undefined): boolean {
    const isBounded = next?.kind === "field";
    const match = /^-?\d+/.exec(this.#text.slice(this.#at, isBounded ? this.#at + count : this.#at + 20));
    if (match === null) return false;
    const [digits] = match;
    this.#at += digits.length;
    let value = Number(digits);
    if (letter === "y" && count <= 2 && /^\d\d$/.test(digits)) value = this.#fullYear(value);
    if (letter === "k" && value === 24) value = 0;
    if (letter === "h" && value === 12) value = 0;
    if ("dDwWF".includes(letter)) this.#dayBy = letter;
    if (letter === "M" || letter === "L") this.#values.set("M", value);
    else if (letter === "u") this.#values.set("E", value % 7);
    else this.#values.set({ Y: "y", k: "H", h: "K" }[letter] ?? letter, value);
    return true;
  }

  /** Completes a year of two digits as Java does: takes the year with these last two digits that is at most 80 years ago or at most 20 years ahead. */
  #fullYear(twoDigits: number): number {
    const first = this.#yearNow - 80;
    return first + ((((twoDigits - first) % 100) + 100) % 100);
  }

  ms(): number {
    // AM and PM belong to the 12-hour clock only: `23:30 PM` is 23:30.
    const hours = this.#values.get("H") ?? this.#valueOf("K", 0) + this.#valueOf("a", 0) * 12;
    const minutes = hours * 60 + this.#valueOf("m", 0);
    const seconds = minutes * 60 + this.#valueOf("s", 0);
    return this.#days() * dayMs + seconds * 1000 + this.#valueOf("S", 0) - this.#valueOf("Z", 0);
  }

  #days(): number {
    const given = this.#valueOf("y", 1970);
    const year = this.#values.get("G") === 0 ? 1 - given : given;
    const month = this.#valueOf("M", 1);
    switch (this.#dayBy) {
      case "D":
        return dayNumber(year, 1, 1) + this.#valueOf("D", 1) - 1;
      case "w":
        return this.#weekStart(dayNumber(year, 1, 1), "w");
      case "W":
        return this.#weekStart(dayNumber(year, month, 1), "W");
      case "F": {
        const first = dayNumber(year, month, 1);
        const toWeekday = (this.#valueOf("E", 0) - weekdayOf(first) + 7) % 7;
        return first + toWeekday + (this.#valueOf("F", 1) - 1) * 7;
      }
      default:
        return dayNumber(year, month, this.#valueOf("d", 1));
    }
  }

  /**
   * Returns the day that has the parsed weekday (`E`) in the parsed week, as a number of days since 1970-01-01. `letter` is the pattern's letter for the week:
   * `w` for a week of the year, `W` for one of the month. Week 1 is the week that contains the day `first`.
   */
  #weekStart(first: number, letter: string): number {
    return first - weekdayOf(first) + (this.#valueOf(letter, 1) - 1) * 7 + this.#valueOf("E", 0);
  }

  #valueOf(letter: string, fallback: number): number {
    return this.#values.get(letter) ?? fallback;
  }
}

const shortened = (names: readonly string[]): readonly string[] => names.map((name) => name.slice(0, 3));
