// Points in time as databases have them: finer than the milliseconds of JavaScript's Date, and often written as the time on a clock in some time zone
// (`db.timezone`). Reads and writes their text, such as `2024-02-29 12:00:00.123456`.
import { dayMs } from "@blumfeld/connect/data";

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

/** A time zone, which tells its offset from UTC. */
export interface Zone {
  readonly name: string;
  /** The zone's offset from UTC in milliseconds at the time `ms`; positive to the east. */
  offsetMs(ms: number): number;
}

const fixedOffset = /^(?:UTC|GMT)?([+-])(\d{1,2})(?::?(\d{2}))?$/;
export const utc: Zone = { name: "UTC", offsetMs: () => 0 };

/** The zone with this name, such as `Europe/Berlin` or `+02:00`; null if there is none. */
export function zoneOf(name: string): Zone | null {
  if (/^(UTC|GMT|Z|Etc\/UTC)$/.test(name)) return utc;
  const fixed = fixedOffset.exec(name);
  if (fixed !== null) {
    const offset = (Number(fixed[2]) * 60 + Number(fixed[3] ?? 0)) * 60_000 * (fixed[1] === "-" ? -1 : 1);
    return { name, offsetMs: () => offset };
  }
  try {
    return namedZone(name);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** A time zone's offset from UTC changes only at quarters of an hour, so it is looked up only once for each quarter. */
const quarterMs = 900_000;
const quartersMax = 10_000;

function namedZone(name: string): Zone {
  const numeric = { year: "numeric", month: "numeric", day: "numeric", hour: "numeric", minute: "numeric" } as const;
  const format = new Intl.DateTimeFormat("en-US", {
    ...numeric,
    second: "numeric",
    era: "short",
    hourCycle: "h23",
    timeZone: name,
  });
  const known = new Map<number, number>();
  return {
    name,
    offsetMs(ms) {
      const quarter = Math.floor(ms / quarterMs);
      let offset = known.get(quarter);
      if (offset === undefined) {
        const parts = Object.fromEntries(
          format.formatToParts(quarter * quarterMs).map(({ type, value }) => [type, value]),
        );
        const year = parts.era === "BC" ? 1 - Number(parts.year) : Number(parts.year);
        const wall = utcMs(year, Number(parts.month), Number(parts.day));
        const ofDay = (Number(parts.hour) * 60 + Number(parts.minute)) * 60 + Number(parts.second);
        offset = wall + ofDay * 1000 - quarter * quarterMs;
        if (known.size >= quartersMax) known.clear();
        known.set(quarter, offset);
      }
      return offset;
    },
  };
}

/** Date.UTC would take the years 0 to 99 for 1900 to 1999. This function takes them as they are. */
function utcMs(year: number, month: number, day: number): number {
  return new Date(0).setUTCFullYear(year, month - 1, day);
}

/**
 * The point in time at which clocks in the zone show `wallMs`. When clocks are set back, they show some times twice: then this is the first of the two points.
 */
export function fromWall(wallMs: number, zone: Zone): number {
  const before = wallMs - zone.offsetMs(wallMs - dayMs);
  if (before + zone.offsetMs(before) === wallMs) return before;
  return wallMs - zone.offsetMs(wallMs + dayMs);
}

const timestampText =
  /^(\d{4,6})-(\d\d)-(\d\d)(?:[ T](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9})\d*)?)?)? ?(?:(Z)|([+-])(\d\d):?(\d\d)?(?::(\d\d))?)?( BC)?$/;

/** Parses a point in time as a database writes it. A text without an offset from UTC is the time on a clock in the zone. Returns null for other text. */
export function parseInstant(text: string, zone: Zone): Instant | null {
  const match = timestampText.exec(text);
  if (match === null) return null;
  const [
    ,
    year,
    month,
    day,
    hour = 0,
    minute = 0,
    second = 0,
    fraction = "",
    isUtc,
    sign,
    hours,
    minutes = 0,
    seconds = 0,
  ] = match;
  const date = utcMs(match[13] === undefined ? Number(year) : 1 - Number(year), Number(month), Number(day));
  if (new Date(date).getUTCDate() !== Number(day) || Number(month) === 0) return null;
  const wall = date + ((Number(hour) * 60 + Number(minute)) * 60 + Number(second)) * 1000;
  const nanos = Number(fraction.padEnd(9, "0"));
  let start = wall;
  if (sign !== undefined) {
    const offset = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
    start = sign === "-" ? wall + offset : wall - offset;
  } else if (isUtc === undefined) start = fromWall(wall, zone);
  return withNanos(Math.floor(start / 1000), nanos);
}

/** Formats a time in milliseconds since 1970 as a date, such as `2024-02-29`. */
export function dateText(ms: number): string {
  const date = new Date(ms);
  const year = date.getUTCFullYear();
  const text = String(year > 0 ? year : 1 - year).padStart(4, "0");
  return `${text}-${two(date.getUTCMonth() + 1)}-${two(date.getUTCDate())}${year > 0 ? "" : " BC"}`;
}

/** Formats the time of a day, given as milliseconds since midnight, such as `12:00:00.123`. */
export function timeText(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const fraction = ms % 1000 === 0 ? "" : `.${String(ms % 1000).padStart(3, "0")}`;
  return `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}${fraction}`;
}

/** Formats the instant as a clock in the zone shows it, such as `2024-02-29 12:00:00.123456`. `withOffset` adds the zone's offset, such as `+01:00`. */
export function instantText(instant: Instant, zone: Zone, withOffset = false): string {
  const offsetMs = zone.offsetMs(instant.ms);
  const wall = new Date(Math.floor(instant.ms / 1000) * 1000 + offsetMs);
  const fraction =
    instant.nanos === 0
      ? ""
      : `.${String(instant.nanos)
          .padStart(9, "0")
          .replace(/0{3,6}$/, "")}`;
  const [date, era = ""] = dateText(wall.getTime()).split(/(?= BC)/);
  const time = timeText(((wall.getTime() % dayMs) + dayMs) % dayMs);
  return `${date} ${time}${fraction}${withOffset ? offsetText(offsetMs) : ""}${era}`;
}

/** The range of JavaScript's Date in milliseconds. The sources write its two ends for PostgreSQL's infinity. */
export const dateMsMax = 8.64e15;

export function offsetText(offsetMs: number): string {
  const seconds = Math.abs(offsetMs) / 1000;
  const rest = seconds % 60 === 0 ? "" : `:${two(seconds % 60)}`;
  return `${offsetMs < 0 ? "-" : "+"}${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}${rest}`;
}

function two(value: number): string {
  return String(value).padStart(2, "0");
}
