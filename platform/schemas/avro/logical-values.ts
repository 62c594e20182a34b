// JavaScript's values for logical types. An instant in milliseconds is a Date. Everything else that JavaScript has no exact type for is text: dates, times and
// finer instants in ISO 8601, decimals as their digits. Nothing is rounded: a value that does not fit is refused.

import { hyphenated } from "@blumfeld/core/base";
import { bytesOfInteger, decimalText, integerOfBytes } from "@blumfeld/core/java";
import { avroLimits } from "./limits.ts";
import type { DecimalType, LogicalType } from "./logical-types.ts";

/** A value of a logical type as Avro stores it: an int or a long, text, or bytes. */
export type Stored = number | bigint | string | Uint8Array;

/** Converts a stored value to the one that programs get. Null if there is none, for example because the stored time has the hour 25. */
export function fromStored(logical: LogicalType, value: Stored): unknown {
  switch (logical.name) {
    case "decimal": {
      const unscaled = unscaledOf(value as Uint8Array);
      return unscaled === null ? null : decimalText(unscaled, logical.scale);
    }
    case "uuid":
      return typeof value === "string" ? value : uuidText(value as Uint8Array);
    case "duration":
      return durationOf(value as Uint8Array);
    case "timestamp-millis": {
      const date = new Date(Number(value));
      return Number.isNaN(date.getTime()) ? null : date;
    }
    case "date":
      return dayText(BigInt(value as number));
    case "time-millis":
    case "time-micros":
      return timeOfDay(BigInt(value as number), clocks[logical.name]);
    case "big-decimal":
      return value;
    default: {
      const clock: Clock = clocks[logical.name];
      const text = instantText(BigInt(value as number), clock);
      return clock.isLocal ? text : `${text}Z`;
    }
  }
}

/**
 * Converts a program's value to the one that Avro stores. Null if it does not fit. A value that already has the form that Avro stores is accepted, unless that
 * form is text.
 */
export function toStored(logical: LogicalType, value: unknown, size: number): Stored | null {
  switch (logical.name) {
    case "decimal":
      return value instanceof Uint8Array ? value : decimalBytes(value, logical, size);
    case "uuid":
      return uuidToStored(value, size > 0);
    case "duration":
      return value instanceof Uint8Array ? value : durationBytes(value);
    case "big-decimal":
      return value as Stored;
    default:
      if (typeof value === "number" || typeof value === "bigint") return value;
      return timeToStored(logical.name, value instanceof Date ? isoOf(value, logical.name) : value);
  }
}

type TimeName = keyof typeof clocks | "date";

interface Clock {
  /**
   * `perSecond`: how many of the clock's units a second has. `digits`: how many decimal digits a fraction of a second has. For milliseconds, these are 1000 and
   * 3.
   */
  readonly perSecond: bigint;
  readonly digits: number;
  readonly isLocal?: true;
}

const clocks = {
  "time-millis": { perSecond: 1_000n, digits: 3, isLocal: true },
  "time-micros": { perSecond: 1_000_000n, digits: 6, isLocal: true },
  "timestamp-millis": { perSecond: 1_000n, digits: 3 },
  "timestamp-micros": { perSecond: 1_000_000n, digits: 6 },
  "timestamp-nanos": { perSecond: 1_000_000_000n, digits: 9 },
  "local-timestamp-millis": { perSecond: 1_000n, digits: 3, isLocal: true },
  "local-timestamp-micros": { perSecond: 1_000_000n, digits: 6, isLocal: true },
  "local-timestamp-nanos": { perSecond: 1_000_000_000n, digits: 9, isLocal: true },
} as const satisfies Readonly<Record<string, Clock>>;

const secondsOfDay = 86_400n;
const floor = (value: bigint, divisor: bigint): bigint => (value - (((value % divisor) + divisor) % divisor)) / divisor;

function instantText(value: bigint, clock: Clock): string {
  const perDay = clock.perSecond * secondsOfDay;
  const day = floor(value, perDay);
  return `${dayText(day)}T${timeOfDay(value - day * perDay, clock)}`;
}

/** The time of day as text, or null if the value is not within a day. At the end of the fraction, groups of three zeros are left out. */
function timeOfDay(value: bigint, { perSecond, digits }: Clock): string | null {
  const seconds = Number(value / perSecond);
  if (value < 0n || seconds >= Number(secondsOfDay)) return null;
  const two = (part: number): string => String(Math.floor(part)).padStart(2, "0");
  const fraction = String(value % perSecond)
    .padStart(digits, "0")
    .replace(/(000)+$/, "");
  const time = `${two(seconds / 3600)}:${two((seconds / 60) % 60)}:${two(seconds % 60)}`;
  return fraction === "" ? time : `${time}.${fraction}`;
}

/** The calendar repeats every 400 years. So days outside the range of Date are moved near 1970 by a multiple of 400 years, and back after the conversion. */
const cycleDays = 146_097n;

function dayText(day: bigint): string {
  const cycle = floor(day, cycleDays);
  const near = new Date(Number(day - cycle * cycleDays) * 86_400_000);
  const year = near.getUTCFullYear() + Number(cycle) * 400;
  const digits = String(Math.abs(year)).padStart(4, "0");
  const text = year < 0 ? `-${digits.padStart(6, "0")}` : year > 9999 ? `+${digits.padStart(6, "0")}` : digits;
  return `${text}-${near.toISOString().slice(5, 10)}`;
}

const dateForm = /^([+-]\d{4,12}|\d{4})-(\d\d)-(\d\d)$/;
const timeForm = /^(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?$/;

function timeToStored(name: TimeName, value: unknown): bigint | null {
  if (typeof value !== "string") return null;
  if (name === "date") return dayOf(value);
  const clock: Clock = clocks[name];
  if (name === "time-millis" || name === "time-micros") return timeOf(value, clock);
  const [, date = "", time = "", zone = ""] = /^([^T]*)T([^Z+-]*)(Z|[+-]\d\d:\d\d)?$/.exec(value) ?? [];
  const day = dayOf(date);
  const ofDay = timeOf(time, clock);
  if (day === null || ofDay === null || (zone === "") !== (clock.isLocal === true)) return null;
  return (day * secondsOfDay - zoneSeconds(zone)) * clock.perSecond + ofDay;
}

function zoneSeconds(zone: string): bigint {
  if (zone === "Z" || zone === "") return 0n;
  const seconds = BigInt(zone.slice(1, 3)) * 3600n + BigInt(zone.slice(4)) * 60n;
  return zone.startsWith("-") ? -seconds : seconds;
}

function dayOf(text: string): bigint | null {
  const [, year, month, day] = dateForm.exec(text) ?? [];
  if (year === undefined) return null;
  const cycle = floor(BigInt(year), 400n);
  const near = new Date(Date.UTC(2000, 0, 1));
  near.setUTCFullYear(2000 + Number(BigInt(year) - cycle * 400n), Number(month) - 1, Number(day));
  // JavaScript's Date turns a day that does not exist, such as 30 February, into another one. So if the result has another day or month than the text, the text
  // is refused.
  if (near.getUTCDate() !== Number(day) || near.getUTCMonth() !== Number(month) - 1) return null;
  return BigInt(near.getTime() / 86_400_000) + (cycle - 5n) * cycleDays;
}

function timeOf(text: string, { perSecond, digits }: Clock): bigint | null {
  const [, hour, minute, second = "0", fraction = ""] = timeForm.exec(text) ?? [];
  if (hour === undefined || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return null;
  if (/[1-9]/.test(fraction.slice(digits))) return null;
  const seconds = BigInt(Number(hour) * 3600 + Number(minute) * 60 + Number(second));
  return seconds * perSecond + BigInt(fraction.slice(0, digits).padEnd(digits, "0"));
}

/**
 * Returns a Date as text, or null if it cannot be a value of this logical type. A Date is a moment, not a day, so it is accepted as a day only if it is
 * midnight UTC. At any other time, it may be another day in the time zone where it was created.
 */
function isoOf(date: Date, name: string): string | null {
  if (Number.isNaN(date.getTime()) || (name !== "date" && !name.startsWith("timestamp"))) return null;
  const iso = date.toISOString();
  if (name !== "date") return iso;
  return iso.endsWith("T00:00:00.000Z") ? iso.slice(0, -14) : null;
}

/** The integer in a decimal's bytes. Null if they are too many to convert. */
export function unscaledOf(bytes: Uint8Array): bigint | null {
  return bytes.length > avroLimits.decimalBytesMax ? null : integerOfBytes(bytes);
}

/**
 * The bytes of a decimal number, or null if it does not fit. `size`: the size of a fixed type, which is filled up with copies of the sign bit, or 0 for as few
 * bytes as possible.
 */
function decimalBytes(value: unknown, { precision, scale }: DecimalType, size: number): Uint8Array | null {
  const text = typeof value === "number" || typeof value === "bigint" ? String(value) : value;
  const [, sign, whole = "", fraction = ""] =
    typeof text === "string" && text.length <= avroLimits.decimalBytesMax
      ? (/^([+-]?)(\d+)(?:\.(\d+))?$/.exec(text) ?? [])
      : [];
  if (whole === "" || scale > avroLimits.decimalScaleMax || /[1-9]/.test(fraction.slice(scale))) return null;
  const digits = `${whole}${fraction.slice(0, scale).padEnd(scale, "0")}`.replace(/^0+(?=\d)/, "");
  if (digits.length > precision) return null;
  return bytesOfInteger(BigInt(digits) * (sign === "-" ? -1n : 1n), size);
}

function uuidText(bytes: Uint8Array): string {
  return hyphenated(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex"));
}

function uuidToStored(value: unknown, isFixed: boolean): Stored | null {
  if (isFixed && value instanceof Uint8Array) return value;
  if (typeof value !== "string" || !/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)) return null;
  return isFixed ? Buffer.from(value.replaceAll("-", ""), "hex") : value;
}

const durationParts = ["months", "days", "milliseconds"] as const;

function durationOf(bytes: Uint8Array): Readonly<Record<(typeof durationParts)[number], number>> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return { months: view.getUint32(0, true), days: view.getUint32(4, true), milliseconds: view.getUint32(8, true) };
}

function durationBytes(value: unknown): Uint8Array | null {
  if (typeof value !== "object" || value === null) return null;
  const bytes = Buffer.alloc(12);
  for (const [index, part] of durationParts.entries()) {
    const count = (value as Readonly<Record<string, unknown>>)[part];
    if (typeof count !== "number" || count >>> 0 !== count) return null;
    bytes.writeUInt32LE(count, index * 4);
  }
  return bytes;
}
