// Reads and writes times by the patterns of Java's DateTimeFormatter.
import { dateFormatter, dateTimeFormatter, dateTimeReader, type TimeZone, timeZone } from "@blumfeld/core/java";
import type { Whole } from "@blumfeld/sql/values";
import { quotedExcerpt } from "./limits.ts";
import { calendarMs } from "./times.ts";

/** The names of three letters that Java's ZoneId knows. It refuses the others, such as PST, as ambiguous. */
const shortZones: ReadonlySet<string> = new Set("UTC GMT UCT CET EET MET WET PRC ROK".split(" "));

/** Throws if there is no such zone. */
export function zoneOf(name: string): TimeZone {
  const zone = /^[a-z]{3}$/i.test(name) && !shortZones.has(name) ? null : timeZone(name);
  if (zone === null)
    throw new Error(`the time zone ${quotedExcerpt(name)} is unknown; write one such as Europe/Paris or +01:00`);
  return zone;
}

/** Returns a pattern without its quoted text, such as `'T'`, whose letters do not stand for fields. */
const lettersOf = (pattern: string): string => pattern.replace(/'[^']*'/g, "");

/** For each type, the letters of the fields that it does not have: a DATE has no hours, and a TIME no year. */
const foreignLetters = { DATE: /[ahKkHmsSAnN]/, TIME: /[GuyDMLdQqYwWEecF]/ };

/** Returns the pattern as it is, or throws if it has a field that the type lacks. */
export function patternFor(type: "DATE" | "TIME", pattern: string): string {
  const letter = foreignLetters[type].exec(lettersOf(pattern))?.[0];
  if (letter !== undefined)
    throw new Error(`the pattern ${quotedExcerpt(pattern)} has ${letter}, which is not a field of a ${type}`);
  return pattern;
}

/**
 * Returns the pattern as it is, or throws unless it gives the hour of the day: on a 24-hour clock (H, k), as a count
 * since midnight (A, N), or on a 12-hour clock (h, K) with AM or PM (a).
 */
export function patternWithHour(pattern: string): string {
  const letters = lettersOf(pattern);
  if (/[HkAN]/.test(letters) || (/[hK]/.test(letters) && letters.includes("a"))) return pattern;
  throw new Error(`the pattern ${quotedExcerpt(pattern)} has no hour of the day; write HH, or hh with a`);
}

/**
 * Returns the pattern as it is, or throws unless it gives a whole date: the year (u, y), and either the day of the year
 * (D), or the month (M, L) and its day (d).
 */
export function patternWithDay(pattern: string): string {
  const letters = lettersOf(pattern);
  if (/[uy]/.test(letters) && (letters.includes("D") || (/[ML]/.test(letters) && letters.includes("d"))))
    return pattern;
  throw new Error(`the pattern ${quotedExcerpt(pattern)} lacks the year, the month or the day; use PARSE_DATE`);
}

/** Returns the function that writes a time by a pattern, in this zone. Throws if the pattern is invalid. */
export function timestampWriter(pattern: string, zone: TimeZone): (ms: Whole) => string {
  const write = dateFormatter(pattern, dateTimeFormatter, zone);
  return (ms) => write(calendarMs(ms));
}

/**
 * Returns the function that parses a string by a pattern into milliseconds since 1970, and throws if it does not fit.
 * Missing fields are those of 1970-01-01T00:00. A zone in the string takes precedence over `zone`. If `zone` is null,
 * the time is taken as it is written, without any conversion. Throws at once if the pattern is invalid.
 */
export function timestampReader(pattern: string, zone: TimeZone | null): (text: string) => number {
  const read = dateTimeReader(pattern, { ignoresCase: true, hasRegions: true, isResolved: true });
  return (text) => {
    const local = read(text);
    if (local === null) throw new Error(`${quotedExcerpt(text)} does not fit the pattern ${quotedExcerpt(pattern)}`);
    return zone === null ? calendarMs(local.ms) : (local.zone ?? zone).fromLocal(calendarMs(local.ms));
  };
}
