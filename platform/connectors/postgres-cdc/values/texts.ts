// Reads values from the texts that PostgreSQL sends with DateStyle=ISO, TimeZone=UTC and IntervalStyle=iso_8601.

import { Decimal } from "@blumfeld/connect";
import { dayOf, twoDigits } from "@blumfeld/core/java";
import type { Duration } from "../../cdc/index.ts";

/** What Debezium writes for `infinity`, in microseconds since 1970. The next constant is for `-infinity`. */
const infinityUs = 9_223_372_036_825_200_000n;
const minusInfinityUs = -9_223_372_036_832_400_000n;
const int32Max = 2_147_483_647;

const digit = (text: string, at: number): number => text.charCodeAt(at) - 48;
const two = (text: string, at: number): number => digit(text, at) * 10 + digit(text, at + 1);

/** A finite `numeric`, such as `-12.50`. It may have 147,455 digits, far more than `Decimal.parse` accepts. */
export function decimalFrom(text: string): Decimal {
  const point = text.indexOf(".");
  if (point < 0) return new Decimal(BigInt(text), 0);
  return new Decimal(BigInt(text.slice(0, point) + text.slice(point + 1)), text.length - point - 1);
}

/** Days since 1970, from `2024-02-29` or `0044-03-15 BC`. */
export function daysFrom(text: string): number {
  if (text.length === 10) return dayOf(two(text, 0) * 100 + two(text, 2), two(text, 5), two(text, 8));
  if (text === "infinity") return int32Max;
  if (text === "-infinity") return -int32Max - 1;
  const match = /^(\d+)-(\d\d)-(\d\d)( BC)?/.exec(text);
  if (match === null) throw new TypeError(`${JSON.stringify(text)} is not a valid date`);
  const year = match[4] === undefined ? Number(match[1]) : 1 - Number(match[1]);
  return dayOf(year, Number(match[2]), Number(match[3]));
}

/** Microseconds since midnight, from a time such as `23:59:59.999999` that begins at `at` in the text. */
export function microsOfDay(text: string, at = 0): number {
  const seconds = (two(text, at) * 60 + two(text, at + 3)) * 60 + two(text, at + 6);
  if (text.charCodeAt(at + 8) !== 46) return seconds * 1_000_000;
  let fraction = 0;
  let scale = 100_000;
  for (let place = at + 9; place < text.length && scale >= 1; place++, scale /= 10) {
    const value = digit(text, place);
    if (value < 0 || value > 9) break;
    fraction += value * scale;
  }
  return seconds * 1_000_000 + fraction;
}

const dayUs = 86_400_000_000n;

/** Microseconds since 1970, from `2024-02-29 12:34:56.123456`. If the text ends with a time zone, it is always +00. */
export function timestampUsFrom(text: string): bigint {
  const space = text.indexOf(" ");
  if (space < 0) {
    if (text === "infinity") return infinityUs;
    if (text === "-infinity") return minusInfinityUs;
    throw new TypeError(`${JSON.stringify(text)} is not a valid timestamp`);
  }
  const date = text.slice(0, space);
  const days = daysFrom(text.endsWith(" BC") ? `${date} BC` : date);
  return BigInt(days) * dayUs + BigInt(microsOfDay(text, space + 1));
}

/** A time with a time zone, such as `12:34:56.789+02`, in UTC and with the same digits after the point: `10:34:56.789Z`. */
export function utcTimeFrom(text: string): string {
  const match = /^(\d\d):(\d\d)(:\d\d(?:\.\d+)?)([+-])(\d\d)(?::?(\d\d))?/.exec(text);
  if (match === null) throw new TypeError(`${JSON.stringify(text)} is not a valid time with a time zone`);
  const [, hour, minute, rest, sign, hours, minutes = "0"] = match;
  const offset = (Number(hours) * 60 + Number(minutes)) * (sign === "-" ? -1 : 1);
  const minuteOfDay = (Number(hour) * 60 + Number(minute) - offset + 2880) % 1440;
  return `${twoDigits(Math.floor(minuteOfDay / 60))}:${twoDigits(minuteOfDay % 60)}${rest}Z`;
}

/** A duration, from `P1Y2M3DT4H5M6.789S`. Any part may be negative. */
export function durationFrom(text: string): Duration {
  const match =
    /^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d+))?S)?)?$/.exec(text);
  if (match === null) {
    if (/^-?infinity$/.test(text))
      return { months: 0, days: 0, micros: text.startsWith("-") ? -(2n ** 63n) : 2n ** 63n - 1n };
    throw new TypeError(`${JSON.stringify(text)} is not a valid interval`);
  }
  const [years, months, days, hours, minutes] = match.slice(1, 6).map((part) => Number(part ?? 0));
  const seconds = BigInt(match[7] ?? 0) * 1_000_000n + BigInt((match[8] ?? "").padEnd(6, "0").slice(0, 6));
  const clock = BigInt(hours! * 3600 + minutes! * 60) * 1_000_000n;
  return { months: years! * 12 + months!, days: days!, micros: clock + (match[6] === "-" ? -seconds : seconds) };
}

export { arrayFrom, type TextArray } from "../../base/array-text.ts";

/** Reads `"a"=>"1", "b c"=>NULL`, the text of the type hstore. */
export function hstoreFrom(text: string): Map<string, string | null> {
  const plain = (part: string): string => part.replace(/\\([\s\S])/g, "$1");
  // The repetitions are lazy, because greedy ones overflow V8's stack on a large value.
  const pairs = text.matchAll(/"(.*?(?<!\\)(?:\\\\)*)"=>(?:NULL|"(.*?(?<!\\)(?:\\\\)*)")/gs);
  return new Map([...pairs].map(([, key, value]) => [plain(key!), value === undefined ? null : plain(value)]));
}

/** Reads the text of a point, such as `(1.5,-2)`. */
export function pointFrom(text: string): { readonly x: number; readonly y: number } {
  const [x, y] = text.slice(1, -1).split(",").map(Number);
  return { x: x!, y: y! };
}

/**
 * Reads PostGIS's text for a shape: the extended well-known binary form, in hexadecimal digits. The number of the coordinate system (SRID) is taken out of it,
 * because records have it in a field of its own.
 */
export function shapeFrom(text: string): { readonly wkb: Buffer; readonly srid: number | null } {
  const wkb = Buffer.from(text, "hex");
  if (wkb.length < 9) return { wkb, srid: null };
  const isLittle = wkb[0] === 1;
  const type = isLittle ? wkb.readUInt32LE(1) : wkb.readUInt32BE(1);
  const hasSrid = (type & 0x20000000) !== 0;
  return { wkb, srid: hasSrid ? (isLittle ? wkb.readInt32LE(5) : wkb.readInt32BE(5)) : null };
}
