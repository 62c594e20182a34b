// Writes a point in time by a date pattern of any of Java's dialects.
import { dayMs } from "./calendar.ts";
import { type DateDialect, type Moment, simpleDateFormat } from "./date-dialects.ts";
import { type PatternPart, parseDatePattern } from "./date-pattern.ts";
import { type TimeZone, utc } from "./time-zone.ts";

/**
 * Returns a function that writes the local time in `zone`. It takes the milliseconds since 1970 and the nanoseconds
 * after them. Throws if the pattern is wrong.
 */
export function dateFormatter(
  pattern: string,
  dialect: DateDialect = simpleDateFormat,
  zone: TimeZone = utc,
): (instant: number, nanos?: number) => string {
  const writersOf = (part: PatternPart): ((at: Moment) => string)[] => {
    if (part.kind === "optional") return part.parts.flatMap(writersOf);
    if (part.kind === "text") return [() => part.text];
    const write = dialect.letters[part.letter]!;
    return [(at) => padded(write(at, part.count), part.count)];
  };
  const writers = parseDatePattern(pattern, dialect).flatMap(writersOf);
  return (instant, nanos = 0) => {
    const local = zone.toLocal(instant);
    const days = Math.floor(local / dayMs);
    const ms = local - days * dayMs;
    const { day, month, year } = dialect.dateOf(days);
    const at = { instant, zone, days, year, month, day, ms, nanos: (ms % 1000) * 1_000_000 + nanos };
    return writers.reduce((text, write) => text + write(at), "");
  };
}

const padded = (value: number | string, count: number): string =>
  typeof value === "string" ? value : String(value).padStart(count, "0");
