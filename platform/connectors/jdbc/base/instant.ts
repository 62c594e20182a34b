// Points in time as databases have them: finer than the milliseconds of JavaScript's Date, and often written as the time on a clock in some time zone
// (`db.timezone`). Reads and writes their text, such as `2024-02-29 12:00:00.123456`.
import {
  clockText,
  dateOf,
  dayMs,
  dayOf,
  fractionText,
  isDate,
  offsetText,
  type TimeZone,
  timeZone,
  twoDigits,
  utc,
} from "@blumfeld/core/java";

/** A point in time. `nanos` is the whole fraction of its second in nanoseconds, including the milliseconds, as in the offsets of Confluent's connector. */
export interface Instant {
  readonly ms: number;
  readonly nanos: number;
}

export function instantOf(ms: number): Instant {
  return { ms, nanos: (((ms % 1000) + 1000) % 1000) * 1_000_000 };
}

export function compareInstants(one: Instant, other: Instant): number {
  return Math.floor(one.ms / 1000) - Math.floor(other.ms / 1000) || one.nanos - other.nanos;
}

/** Returns the instant with at most `digits` digits in the fraction of its second. Further digits are cut off, not rounded. */
export function cutInstant(instant: Instant, digits: number): Instant {
  const step = 10 ** (9 - Math.min(Math.max(digits, 0), 9));
  return withNanos(Math.floor(instant.ms / 1000), Math.floor(instant.nanos / step) * step);
}

function withNanos(second: number, nanos: number): Instant {
  return { ms: second * 1000 + Math.floor(nanos / 1_000_000), nanos };
}

/** The zone with this name, such as `Europe/Berlin` or `+02:00`; null if there is none. */
export const zoneOf = (name: string): TimeZone | null => (/^(GMT|Z|Etc\/UTC)$/.test(name) ? utc : timeZone(name));

const timestampText =
  /^(\d{4,6})-(\d\d)-(\d\d)(?:[ T](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9})\d*)?)?)? ?(?:(Z)|([+-])(\d\d):?(\d\d)?(?::(\d\d))?)?( BC)?$/;

/** Parses a point in time as a database writes it. A text without an offset from UTC is the time on a clock in the zone. Returns null for other text. */
export function parseInstant(text: string, zone: TimeZone): Instant | null {
  const match = timestampText.exec(text);
  if (match === null) return null;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map((part) => Number(part ?? 0));
  const [fraction = "", isUtc, sign, hours, minutes = 0, seconds = 0, era] = match.slice(7);
  const isoYear = era === undefined ? year! : 1 - year!;
  const dayStart = dayOf(isoYear, month!, day!) * dayMs;
  if (!isDate(isoYear, month!, day!) || Math.abs(dayStart) > dateMsMax) return null;
  const wall = dayStart + ((hour! * 60 + minute!) * 60 + second!) * 1000;
  const nanos = Number(fraction.padEnd(9, "0"));
  let start = wall;
  if (sign !== undefined) {
    const offset = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
    start = sign === "-" ? wall + offset : wall - offset;
  } else if (isUtc === undefined) start = zone.fromLocal(wall);
  return withNanos(Math.floor(start / 1000), nanos);
}

/** Formats a time in milliseconds since 1970 as a date, such as `2024-02-29`. */
export function dateText(ms: number): string {
  const { day, month, year } = dateOf(Math.floor(ms / dayMs));
  const text = String(year > 0 ? year : 1 - year).padStart(4, "0");
  return `${text}-${twoDigits(month)}-${twoDigits(day)}${year > 0 ? "" : " BC"}`;
}

/** Formats the instant as a clock in the zone shows it, such as `2024-02-29 12:00:00.123456`. `withOffset` adds the zone's offset, such as `+01:00`. */
export function instantText(instant: Instant, zone: TimeZone, withOffset = false): string {
  const offsetMs = zone.offsetAt(instant.ms);
  const wall = Math.floor(instant.ms / 1000) * 1000 + offsetMs;
  const [date, era = ""] = dateText(wall).split(/(?= BC)/);
  const time = clockText(((wall % dayMs) + dayMs) % dayMs) + fractionText(instant.nanos, 3);
  return `${date} ${time}${withOffset ? offsetText(offsetMs, "xxxxx") : ""}${era}`;
}

/** The range of JavaScript's Date in milliseconds. The sources write its two ends for PostgreSQL's infinity. */
export const dateMsMax = 8.64e15;
