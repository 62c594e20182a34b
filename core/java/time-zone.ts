// Finds time zones by the names that Java takes: `Europe/Berlin`, `UTC`, `GMT+08:00`, `+08:00`. A zone's offsets from UTC come from the JavaScript engine,
// which is asked once for each year.
import { dayMs, dayOf, minuteMs } from "./calendar.ts";

const secondMs = 1000;
const weekMs = 7 * dayMs;
/**
 * A zone's offset is looked up for times up to this number of milliseconds before and after 1970. JavaScript's dates end there, so times further away get the
 * offset of the last date.
 */
const lookUpMsMax = 8.6e15;

/** A time zone caches its offsets from UTC for at most this many years. When one more year is needed, the whole cache is emptied. */
const yearsMax = 1000;
const zonesMax = 1000;

interface Year {
  /** When each of the zone's offsets from UTC begins to apply in this year, in milliseconds since 1970. */
  readonly starts: readonly number[];
  readonly offsets: readonly number[];
}

export class TimeZone {
  readonly name: string;
  readonly #fixed: number | null;
  readonly #format: Intl.DateTimeFormat | null;
  readonly #years = new Map<number, Year>();

  constructor(name: string, fixed: number | null, format: Intl.DateTimeFormat | null) {
    this.name = name;
    this.#fixed = fixed;
    this.#format = format;
  }

  /** How many milliseconds the zone's local time is ahead of UTC at a moment. */
  offsetAt(ms: number): number {
    if (this.#fixed !== null) return this.#fixed;
    const { offsets, starts } = this.#year(
      new Date(Math.max(-lookUpMsMax, Math.min(ms, lookUpMsMax))).getUTCFullYear(),
    );
    let at = starts.length - 1;
    while (at > 0 && ms < starts[at]!) at--;
    return offsets[at]!;
  }

  /** The zone's local date and time at a moment, as the milliseconds since 1970 that this date and time would have in UTC. */
  toLocal(ms: number): number {
    return ms + this.offsetAt(ms);
  }

  /**
   * The moment of a local date and time. If the clock skips that time, the result is as much later as the clock is set forward. If the clock is set back and
   * the time occurs twice, the result is the first one, or the second with `isLater`.
   */
  fromLocal(local: number, isLater = false): number {
    if (this.#fixed !== null) return local - this.#fixed;
    const before = this.offsetAt(local - dayMs);
    const after = this.offsetAt(local + dayMs);
    if (before === after && this.offsetAt(local - before) === before) return local - before;
    const candidates = [local - Math.max(before, after), local - Math.min(before, after)];
    const valid = candidates.filter((ms) => this.toLocal(ms) === local);
    if (valid.length === 0) return local - before;
    return isLater ? valid.at(-1)! : valid[0]!;
  }

  #year(year: number): Year {
    const known = this.#years.get(year);
    if (known !== undefined) return known;
    if (this.#years.size >= yearsMax) this.#years.clear();
    const found = this.#look(year);
    this.#years.set(year, found);
    return found;
  }

  #look(year: number): Year {
    const first = dayOf(year, 1, 1) * dayMs;
    const end = dayOf(year + 1, 1, 1) * dayMs;
    const starts = [first];
    const offsets = [this.#ask(first)];
    for (let from = first; from < end; from += weekMs) {
      const to = Math.min(from + weekMs, end);
      const offset = this.#ask(to);
      if (offset === offsets.at(-1)) continue;
      starts.push(this.#change(from, to, offset));
      offsets.push(offset);
    }
    return { starts, offsets };
  }

  /** Searches for the moment between `from` and `to` at which the zone's offset changes to `offset`. */
  #change(from: number, to: number, offset: number): number {
    let low = from;
    let high = to;
    while (high - low > secondMs) {
      const middle = low + Math.floor((high - low) / 2 / secondMs) * secondMs;
      if (this.#ask(middle) === offset) high = middle;
      else low = middle;
    }
    return high;
  }

  #ask(ms: number): number {
    const parts: Record<string, number> = {};
    let isBeforeChrist = false;
    for (const { type, value } of this.#format!.formatToParts(ms))
      if (type === "era") isBeforeChrist = value.startsWith("B");
      else parts[type] = Number(value);
    const year = parts.year ?? 1970;
    // The year before 1 is 1 BC, which JavaScript's dates count as 0.
    const local = dayOf(isBeforeChrist ? 1 - year : year, parts.month ?? 1, parts.day ?? 1) * dayMs;
    const clock = ((parts.hour ?? 0) % 24) * 3600 + (parts.minute ?? 0) * 60 + (parts.second ?? 0);
    return local + clock * secondMs - Math.floor(ms / secondMs) * secondMs;
  }
}

export const utc = new TimeZone("UTC", 0, null);

const zones = new Map<string, TimeZone | null>([["UTC", utc]]);

/** Java's old short names of time zones. The JavaScript engine does not know them, or knows another zone by that name. */
const shortNames: Readonly<Record<string, string>> = {
  ACT: "Australia/Darwin",
  AET: "Australia/Sydney",
  AGT: "America/Argentina/Buenos_Aires",
  ART: "Africa/Cairo",
  AST: "America/Anchorage",
  BET: "America/Sao_Paulo",
  BST: "Asia/Dhaka",
  CAT: "Africa/Harare",
  CNT: "America/St_Johns",
  CST: "America/Chicago",
  CTT: "Asia/Shanghai",
  EAT: "Africa/Addis_Ababa",
  ECT: "Europe/Paris",
  IET: "America/Indiana/Indianapolis",
  IST: "Asia/Kolkata",
  JST: "Asia/Tokyo",
  MIT: "Pacific/Apia",
  NET: "Asia/Yerevan",
  NST: "Pacific/Auckland",
  PLT: "Asia/Karachi",
  PNT: "America/Phoenix",
  PRT: "America/Puerto_Rico",
  PST: "America/Los_Angeles",
  SST: "Pacific/Guadalcanal",
  VST: "Asia/Ho_Chi_Minh",
};

/** The time zone of this name, or null if there is none. */
export function timeZone(name: string): TimeZone | null {
  const known = zones.get(name);
  if (known !== undefined) return known;
  const found = makeZone(name);
  if (zones.size >= zonesMax) zones.clear();
  zones.set(name, found);
  return found;
}

function makeZone(name: string): TimeZone | null {
  const fixed = fixedOffset(name);
  if (fixed !== null) return new TimeZone(name, fixed, null);
  if (!/^[A-Za-z][\w/+-]*$/.test(name)) return null;
  try {
    const format = new Intl.DateTimeFormat("en-US", {
      timeZone: Object.hasOwn(shortNames, name) ? shortNames[name]! : name,
      calendar: "gregory",
      hourCycle: "h23",
      era: "short",
      year: "numeric",
      month: "numeric",
      day: "numeric",
      hour: "numeric",
      minute: "numeric",
      second: "numeric",
    });
    return new TimeZone(name, null, format);
  } catch {
    // The JavaScript engine does not know the zone, so the result is null.
    return null;
  }
}

function fixedOffset(name: string): number | null {
  if (name === "Z" || name === "GMT" || name === "UT") return 0;
  const found = /^(?:GMT|UTC|UT)?([+-])(\d{1,2})(?::?(\d{2}))?(?::?(\d{2}))?$/.exec(name);
  if (found === null) return null;
  const [, sign, hours, minutes = "0", seconds = "0"] = found;
  const size = Number(hours) * 60 * minuteMs + Number(minutes) * minuteMs + Number(seconds) * secondMs;
  return size > 18 * 60 * minuteMs ? null : sign === "-" ? -size : size;
}
