// JavaScript's values for logical types. An instant in milliseconds is a Date. Everything else that JavaScript has no exact type for is text: dates, times and
// finer instants in ISO 8601, decimals as their digits. Nothing is rounded: a value that does not fit is refused.

import { hyphenated } from "@blumfeld/core/base";
import {
  bytesOfInteger,
  clockText,
  dayOf,
  decimalText,
  fractionText,
  integerOfBytes,
  isDate,
  isoDate,
} from "@blumfeld/core/java";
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
      return dayText(Number(value));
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
  return `${dayText(Number(day))}T${timeOfDay(value - day * perDay, clock)}`;
}

/** The time of day as text, or null if the value is not within a day. At the end of the fraction, groups of three zeros are left out. */
function timeOfDay(value: bigint, { perSecond, digits }: Clock): string | null {
  const seconds = Number(value / perSecond);
  if (value < 0n || seconds >= Number(secondsOfDay)) return null;
  return clockText(seconds * 1000) + fractionText(Number(value % perSecond) * 10 ** (9 - digits), 3);
}

/** A year with a sign has six digits, as in JavaScript. */
const dayText = (days: number): string => isoDate(days, 6);

const dateForm = /^([+-]\d{4,12}|\d{4})-(\d\d)-(\d\d)$/;
const timeForm = /^(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?$/;

function timeToStored(name: TimeName, value: unknown): bigint | null {
  if (typeof value !== "string") return null;
  if (name === "date") return dayFrom(value);
  const clock: Clock = clocks[name];
  if (name === "time-millis" || name === "time-micros") return timeOf(value, clock);
  const [, date = "", time = "", zone = ""] = /^([^T]*)T([^Z+-]*)(Z|[+-]\d\d:\d\d)?$/.exec(value) ?? [];
  const day = dayFrom(date);
  const ofDay = timeOf(time, clock);
  if (day === null || ofDay === null || (zone === "") !== (clock.isLocal === true)) return null;
  return (day * secondsOfDay - zoneSeconds(zone)) * clock.perSecond + ofDay;
}

function zoneSeconds(zone: string): bigint {
  if (zone === "Z" || zone === "") return 0n;
  const seconds = BigInt(zone.slice(1, 3)) * 3600n + BigInt(zone.slice(4)) * 60n;
  return zone.startsWith("-") ? -seconds : seconds;
}

function dayFrom(text: string): bigint | null {
  const [, year = 0, month = 0, day = 0] = dateForm.exec(text)?.map(Number) ?? [];
  return isDate(year, month, day) ? BigInt(dayOf(year, month, day)) : null;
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
