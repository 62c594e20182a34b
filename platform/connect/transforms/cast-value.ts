// Converts single values to other types, with Java's rules: numbers that are too large lose their upper bits, fractions are cut, and any text but `true` is
// false.

import { Decimal, dayMs } from "@blumfeld/core/java";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { javaText } from "../data/java-text.ts";
import { logicalNames, type Schema } from "../data/schema.ts";
import { temporalToText } from "../data/text/temporal.ts";

export const castTypes = ["int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string"] as const;
export type CastType = (typeof castTypes)[number];

export function castValue(schema: Schema | null, value: unknown, target: CastType): unknown {
  if (value === null || value === undefined) return null;
  const isUnknown = schema === null && (value instanceof Date || value instanceof Decimal);
  if (isUnknown || (typeof value === "object" && !isSingle(value)))
    throw new DataError(`Cast cannot change ${typeOfValue(value)} into a ${target}`);
  if (target === "string") {
    if (value instanceof Date) return temporalToText(value);
    return javaText(schema, value);
  }
  if (value instanceof Uint8Array) throw new DataError(`Cast cannot change bytes into a ${target}, only into a string`);
  const plain = value instanceof Date ? storedNumber(schema!, value) : value;
  if (target === "boolean") return typeof plain === "string" ? plain.toLowerCase() === "true" : wholeOf(plain) !== 0n;
  if (target === "float32") return Math.fround(floatOf(plain, target));
  if (target === "float64") return floatOf(plain, target);
  const whole = wholeAs(plain, target);
  // Without a schema, integers are bigints, so that 3 and 3.0 stay different values.
  return schema === null ? BigInt(whole) : whole;
}

const isSingle = (value: object): boolean =>
  value instanceof Date || value instanceof Decimal || value instanceof Uint8Array;

/** Connect stores a Date as a number of days, and a Time or a Timestamp as milliseconds. */
function storedNumber({ name }: Schema, value: Date): bigint {
  return BigInt(name === logicalNames.date ? Math.floor(value.getTime() / dayMs) : value.getTime());
}

const bits = { int8: 8, int16: 16, int32: 32, int64: 64 } as const;

function wholeAs(value: unknown, target: keyof typeof bits): number | bigint {
  const size = bits[target];
  if (typeof value === "string") {
    const whole = /^[+-]?\d{1,20}$/.test(value) ? BigInt(value.replace("+", "")) : null;
    if (whole === null || BigInt.asIntN(size, whole) !== whole)
      throw new DataError(`Cast cannot change the string ${JSON.stringify(value.slice(0, 80))} into an ${target}`);
    return size === 64 ? whole : Number(whole);
  }
  // Java converts a floating-point number to an int32, and from that to an int16 or int8. A number outside the range of int32 becomes the nearest end of that
  // range.
  const exact = typeof value === "number" && size < 64 ? wholeOf(clamped(value, 32)) : wholeOf(value);
  const whole = BigInt.asIntN(size, exact);
  return size === 64 ? whole : Number(whole);
}

function clamped(value: number, size: 32 | 64): number {
  const limit = 2 ** (size - 1);
  return Number.isNaN(value) ? 0 : Math.min(Math.max(value, -limit), limit - 1);
}

function wholeOf(value: unknown): bigint {
  if (typeof value === "bigint") return value;
  if (typeof value === "boolean") return value ? 1n : 0n;
  if (value instanceof Decimal) return value.toInt64();
  const number = clamped(value as number, 64);
  return number >= 2 ** 63 ? 2n ** 63n - 1n : BigInt(Math.trunc(number));
}

function floatOf(value: unknown, target: string): number {
  if (value instanceof Decimal) return value.toNumber();
  if (typeof value !== "string") return Number(value);
  const text = value.trim();
  if (/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?[fFdD]?$/.test(text)) return Number(text.replace(/[fFdD]$/, ""));
  if (/^[+-]?(NaN|Infinity)$/.test(text)) return text.endsWith("NaN") ? Number.NaN : Number(text);
  throw new DataError(`Cast cannot change the string ${JSON.stringify(value.slice(0, 80))} into a ${target}`);
}
