// Reads and writes the time zones in Java's dates: `+0100`, `+01:00`, `Z`, `GMT+1:00`, and names such as `PST`.

import { hourMs } from "./calendar.ts";
import { type TimeZone, timeZone } from "./time-zone.ts";

/** The offsets of time zones from UTC, in hours. The table has only names that mean the same to everybody who uses them in English. */
const hours: Readonly<Record<string, number>> = {
  UTC: 0,
  GMT: 0,
  UT: 0,
  WET: 0,
  WEST: 1,
  BST: 1,
  CET: 1,
  CEST: 2,
  EET: 2,
  EEST: 3,
  MSK: 3,
  JST: 9,
  EST: -5,
  EDT: -4,
  CST: -6,
  CDT: -5,
  MST: -7,
  MDT: -6,
  PST: -8,
  PDT: -7,
  AKST: -9,
  AKDT: -8,
  HST: -10,
};

/** Reads the time zone at the beginning of the text. Returns null if there is none. With `isIso`, only `Z` and numbers such as `+01:00` count as time zones. */
export function readZone(text: string, isIso: boolean): { readonly offsetMs: number; readonly length: number } | null {
  if (isIso && text.startsWith("Z")) return { offsetMs: 0, length: 1 };
  const number = /^(GMT)?([+-])(\d\d?):?(\d\d)?/i.exec(text);
  if (number !== null && !(isIso && number[1] !== undefined)) {
    const [whole, , sign, hour, minute] = number;
    const minutes = Number(hour) * 60 + Number(minute ?? 0);
    return { offsetMs: (sign === "-" ? -1 : 1) * minutes * 60_000, length: whole.length };
  }
  const name = isIso ? undefined : /^[a-z]+/i.exec(text)?.[0];
  if (name === undefined || !Object.hasOwn(hours, name.toUpperCase())) return null;
  return { offsetMs: hours[name.toUpperCase()]! * hourMs, length: name.length };
}

/** Writes an offset from UTC as the letters of a DateTimeFormatter pattern do: `X` to `XXXXX`, and likewise x, Z and O. */
export function offsetText(offsetMs: number, letters: string): string {
  const sign = offsetMs < 0 ? "-" : "+";
  const size = Math.abs(offsetMs);
  const [hour, minute, second] = [size / hourMs, (size / 60_000) % 60, (size / 1000) % 60].map((part) =>
    String(Math.floor(part)).padStart(2, "0"),
  );
  if (letters === "O") return size === 0 ? "GMT" : `GMT${sign}${Number(hour)}${minute === "00" ? "" : `:${minute}`}`;
  if (letters === "OOOO" || letters === "ZZZZ") return size === 0 ? "GMT" : `GMT${sign}${hour}:${minute}`;
  if (size === 0 && (letters.startsWith("X") || letters === "ZZZZZ")) return "Z";
  const count = letters.startsWith("Z") && letters.length < 4 ? 2 : letters.length;
  if (count === 1 && minute === "00") return `${sign}${hour}`;
  const colon = count === 3 || count === 5 ? ":" : "";
  return `${sign}${hour}${colon}${minute}${count > 3 && second !== "00" ? `${colon}${second}` : ""}`;
}

export const isZoneLetter = (letter: string): boolean => "XxZOzV".includes(letter);

export interface ReadingRules {
  /** Whether letters match in any case, as after Java's `parseCaseInsensitive`. */
  readonly ignoresCase?: boolean;
  /** Whether an abbreviation such as PST stands for its region, with daylight saving time, and not for one offset. */
  readonly hasRegions?: boolean;
  /** Whether the day of the week and of the year must fit the date, and 24:00 is the next midnight. */
  readonly isResolved?: boolean;
}

const regions: readonly (readonly [abbreviations: RegExp, zone: string])[] = [
  [/^P[SD]T$/i, "America/Los_Angeles"],
  [/^M[SD]T$/i, "America/Denver"],
  [/^C[SD]T$/i, "America/Chicago"],
  [/^E[SD]T$/i, "America/New_York"],
  [/^AK[SD]T$/i, "America/Anchorage"],
  [/^BST$/i, "Europe/London"],
  [/^WES?T$/i, "Europe/Lisbon"],
  [/^CES?T$/i, "Europe/Paris"],
  [/^EES?T$/i, "Europe/Bucharest"],
];

/** Reads the zone that begins at `at`. Every usual spelling of an offset is accepted, whatever the letter is. */
export function readZoneField(
  letter: string,
  text: string,
  at: number,
  rules: ReadingRules = {},
): { zone: TimeZone; end: number } | null {
  const rest = text.slice(at, at + 64);
  const isNamed = letter === "z" || letter === "V";
  const offset = /^(?:(?:GMT|UTC|UT)?[+-]\d\d?(?::?\d\d){0,2}|GMT|UTC|Z(?![a-z]))/.exec(
    rules.ignoresCase ? rest.replace(/^(?:z|gmt|utc)/i, (word) => word.toUpperCase()) : rest,
  )?.[0];
  const name = offset ?? (isNamed ? /^[A-Za-z]+(?:\/[\w+-]+)*/.exec(rest)?.[0] : undefined);
  if (name === undefined) return null;
  const region = rules.hasRegions ? regions.find(([abbreviations]) => abbreviations.test(name)) : undefined;
  if (region !== undefined) return { zone: timeZone(region[1])!, end: at + name.length };
  // An abbreviation stands for one offset: PST is 8 hours behind UTC in summer too.
  const abbreviation = offset === undefined ? readZone(name, false) : null;
  const zone = timeZone(abbreviation?.length === name.length ? offsetText(abbreviation.offsetMs, "xxx") : name);
  return zone === null ? null : { zone, end: at + name.length };
}

const nameFormats = new Map<string, Intl.DateTimeFormat>();

/** Writes the zone field `letters`, such as `xx`, for the instant `ms`. */
export function zoneFieldText(letters: string, zone: TimeZone, ms: number): string {
  if (letters === "VV") return zone.name;
  if (!letters.startsWith("z")) return offsetText(zone.offsetAt(ms), letters);
  if (zone.name === "UTC" && letters.length > 3) return "Coordinated Universal Time";
  if (!/\/|^[CEW]ET$/.test(zone.name)) return zone.name;
  if (letters.length > 3) return zoneName(zone, ms, "long", "en-US");
  for (const locale of abbreviatingLocales) {
    const name = zoneName(zone, ms, "short", locale);
    if (!/^(?:GMT|UTC)[^A-Z]/.test(name)) return name;
  }
  return zoneName(zone, ms, "short", "en-US");
}

/** Java has abbreviations for the whole world. Each locale of Intl has only those that its readers know. */
const abbreviatingLocales = ["en-US", "en-GB", "en-AU", "en-IN", "en-ZA", "en-SG", "ja-JP"];

function zoneName(zone: TimeZone, ms: number, timeZoneName: "long" | "short", locale: string): string {
  const key = `${timeZoneName} ${locale} ${zone.name}`;
  if (!nameFormats.has(key))
    nameFormats.set(key, new Intl.DateTimeFormat(locale, { timeZone: zone.name, timeZoneName }));
  const parts = nameFormats.get(key)!.formatToParts(ms);
  return parts.find(({ type }) => type === "timeZoneName")!.value;
}
