// Reads and writes the time zone fields of Java's DateTimeFormatter: the letters X, x, Z, O, z and V.
import { offsetText, readZone, type TimeZone, timeZone } from "@blumfeld/core/java";

export const isZoneLetter = (letter: string): boolean => "XxZOzV".includes(letter);

/** Reads the zone that begins at `at`. Every usual spelling of an offset is accepted, whatever the letter is. */
export function readZoneField(letter: string, text: string, at: number): { zone: TimeZone; end: number } | null {
  const rest = text.slice(at, at + 64);
  const isNamed = letter === "z" || letter === "V";
  const offset = /^(?:(?:GMT|UTC|UT)?[+-]\d\d?(?::?\d\d){0,2}|GMT|UTC|Z(?![a-z]))/.exec(rest)?.[0];
  const name = offset ?? (isNamed ? /^[A-Za-z]+(?:\/[\w+-]+)*/.exec(rest)?.[0] : undefined);
  if (name === undefined) return null;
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
  if (zone.name !== "UTC" && !zone.name.includes("/")) return zone.name;
  const timeZoneName = letters.length > 3 ? "long" : "short";
  const key = `${timeZoneName} ${zone.name}`;
  if (!nameFormats.has(key))
    nameFormats.set(key, new Intl.DateTimeFormat("en-US", { timeZone: zone.name, timeZoneName }));
  const parts = nameFormats.get(key)!.formatToParts(ms);
  return parts.find(({ type }) => type === "timeZoneName")!.value;
}
