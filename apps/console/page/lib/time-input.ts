// Understands a time that somebody typed: `14:03`, `yesterday 9:00`, `-2h`, `2026-12-23 14:03`, ISO 8601, seconds or milliseconds since 1970.
import { instantsOf, wallTime } from "./time.ts";

export type TimeInput =
  | { readonly at: number }
  /** The clock was put back, so this time came twice on that day. The user chooses which one is meant. */
  | { readonly choices: readonly number[] }
  | { readonly error: string };

const spans: Record<string, number> = { s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const examples = "14:03, yesterday 9:00, -2h, 2026-12-23 14:03";

export function readTime(text: string, zone: string, now: number): TimeInput {
  const input = text.trim().toLowerCase();
  if (input === "") return { error: `Type a time, such as ${examples}` };
  if (input === "now") return { at: now };

  const back = /^-?\s*(\d+(?:\.\d+)?)\s*(s|m|min|h|d|w)(?:\s+ago)?$/.exec(input);
  if (back !== null) return { at: now - Math.round(Number(back[1]) * (spans[back[2] ?? ""] ?? 0)) };

  // A number with 12 digits or more is in milliseconds: in seconds, it would lie beyond the year 5000.
  if (/^\d{9,16}$/.test(input)) return { at: input.length >= 12 ? Number(input) : Number(input) * 1000 };

  if (/^\d{4}-\d\d-\d\dt.*(z|[+-]\d\d:?\d\d)$/.test(input)) {
    const at = Date.parse(input.toUpperCase());
    return Number.isNaN(at) ? { error: `"${text}" is not a valid time` } : { at };
  }
  return readWallTime(input, text, zone, now);
}

function readWallTime(input: string, text: string, zone: string, now: number): TimeInput {
  const parts =
    /^(?:(today|yesterday|\d{4}-\d\d-\d\d)[t\s]*)?(?:(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d{1,3}))?)?)?$/.exec(input);
  if (parts === null) return { error: `"${text}" is not a valid time. Examples: ${examples}` };
  const [, day, hourText, minuteText, secondText, fraction] = parts;
  const hour = Number(hourText ?? 0);
  const minute = Number(minuteText ?? 0);
  const second = Number(secondText ?? 0);
  if (hour > 23 || minute > 59 || second > 59)
    return { error: `"${text}" is not a valid time of day: 00:00 to 23:59:59` };

  const date = dateOf(day, zone, now);
  if (date === null) return { error: `"${day}" is not a valid date` };
  const ms = Number((fraction ?? "0").padEnd(3, "0"));
  const found = instantsOf({ ...date, hour, minute, second, ms }, zone);
  if (found.length > 1) return { choices: found };
  const at = found[0];
  if (at === undefined) return { error: `${text} does not exist on that day: the clock went forward` };
  // If a time without a day has not come yet today, yesterday's is meant.
  if (day === undefined && at > now) return readWallTime(`yesterday ${input}`, text, zone, now);
  return { at };
}

function dateOf(
  day: string | undefined,
  zone: string,
  now: number,
): { year: number; month: number; day: number } | null {
  const today = wallTime(now, zone);
  if (day === undefined || day === "today") return today;
  if (day === "yesterday") {
    const before = new Date(Date.UTC(today.year, today.month - 1, today.day - 1));
    return { year: before.getUTCFullYear(), month: before.getUTCMonth() + 1, day: before.getUTCDate() };
  }
  const [year = 0, month = 0, date = 0] = day.split("-").map(Number);
  const check = new Date(Date.UTC(year, month - 1, date));
  return check.getUTCMonth() + 1 === month && check.getUTCDate() === date ? { year, month, day: date } : null;
}
