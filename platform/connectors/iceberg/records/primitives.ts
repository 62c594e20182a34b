// Converts a value of Kafka Connect for a primitive column of an Iceberg table. The conversion is exact: if the column
// cannot hold the value without loss, the result is undefined.
import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { jsonWriter, plainToJson } from "@blumfeld/connect/data";
import { decimalParts, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { kindOf, parametersOf } from "@blumfeld/iceberg/format";
import { dayNanos, decimalTextName, meaningOf } from "../../base/meanings.ts";
import { infinityOf, readIsoNanos } from "../../base/nanos.ts";

type Convert = (value: unknown) => unknown;

const digitsMax = 400;

export const isDecimal = (schema: Schema): boolean =>
  schema.name === logicalNames.decimal ||
  schema.name === decimalTextName ||
  meaningOf(schema)?.kind === "variableDecimal";

/** Writes a time as databases do, also a negative one and one beyond a day: `24:00:00`, `-838:59:59.5`. */
export function clockText(micros: bigint): string {
  if (micros < 0n) return `-${clockText(-micros)}`;
  const seconds = micros / 1_000_000n;
  const parts = [seconds / 3600n, (seconds / 60n) % 60n, seconds % 60n];
  const fraction = `.${String(micros % 1_000_000n).padStart(6, "0")}`.replace(/\.?0*$/, "");
  return parts.map((part) => String(part).padStart(2, "0")).join(":") + fraction;
}

/** Returns the converter of a database's time for a column of strings. Null unless the schema has a time as a number. */
export function clockConverter(schema: Schema | null): Convert | null {
  const { kind, unitNanos } = meaningOf(schema) ?? {};
  if (kind !== "time" || !unitNanos || unitNanos < 1000n) return null;
  return (value) => clockText((BigInt(value as number | bigint) * unitNanos) / 1000n);
}

/** A number, a bigint or a string of digits as a Decimal. Undefined for other values. */
export function decimalOf(value: unknown): Decimal | undefined {
  if (value instanceof Decimal) return value;
  const text = typeof value === "object" ? "" : String(value);
  return text.length <= digitsMax && decimalParts(text, digitsMax) !== null ? Decimal.parse(text) : undefined;
}

/**
 * Returns a number's digits at this scale, such as 150 for 1.5 at scale 2. Returns undefined if that would round it.
 */
function unscaledOf(value: unknown, scale: number): bigint | undefined {
  const decimal = decimalOf(value);
  if (decimal === undefined || decimal.scale === scale) return decimal?.unscaled;
  if (Math.abs(decimal.scale) > digitsMax) return undefined;
  const factor = 10n ** BigInt(Math.abs(scale - decimal.scale));
  if (decimal.scale < scale) return decimal.unscaled * factor;
  return decimal.unscaled % factor === 0n ? decimal.unscaled / factor : undefined;
}

/** The value as a signed integer of so many bits. Undefined if it has a fraction, or is too large. */
function integerOf(value: unknown, bits: number): bigint | undefined {
  let integer: bigint | undefined;
  if (typeof value === "bigint") integer = value;
  else integer = Number.isInteger(value) ? BigInt(value as number) : unscaledOf(value, 0);
  return integer !== undefined && BigInt.asIntN(bits, integer) === integer ? integer : undefined;
}

/**
 * A value without a schema as a long. The double 1.2345678901234568e18 is really 1234567890123456768, which is not what
 * its JSON says, so it does not fit.
 */
function plainLongOf(value: unknown): bigint | undefined {
  const integer = integerOf(value, 64);
  const isLargeDouble = typeof value === "number" && !Number.isSafeInteger(value);
  return isLargeDouble && integer !== unscaledOf(value, 0) ? undefined : integer;
}

const asNumber = (integer: bigint | undefined): number | undefined =>
  integer === undefined ? undefined : Number(integer);

/** The value as a double. Undefined if that would lose digits. */
function doubleOf(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value === "bigint") return BigInt(Number(value)) === value ? Number(value) : undefined;
  if (value === "NaN" || value === "Infinity" || value === "-Infinity") return Number(value);
  const decimal = decimalOf(value);
  if (decimal === undefined) return undefined;
  const double = decimal.toNumber();
  const hasSameDigits = unscaledOf(double, decimal.scale) === decimal.unscaled;
  return hasSameDigits ? double : undefined;
}

/** The value as a float. Undefined if that would lose digits; 0.1 fits, because the float is printed as 0.1 again. */
function floatOf(value: unknown): number | undefined {
  const double = doubleOf(value);
  if (double === undefined) return undefined;
  const float = Math.fround(double);
  return Object.is(float, double) || Number(javaFloatText(float)) === double ? float : undefined;
}

/**
 * Returns the converter for a column of dates, times or timestamps. A plain number counts days for a date and
 * milliseconds for the others, as in Apache's sink. The value is turned into nanoseconds first, and then into the
 * column's unit, which is days or microseconds.
 */
function timeConverter(type: string, schema: Schema | null): Convert {
  const columnUnitNanos = type === "date" ? dayNanos : 1000n;
  const bits = type === "date" ? 32 : 64;
  const valueUnitNanos = meaningOf(schema)?.unitNanos ?? (type === "date" ? dayNanos : 1_000_000n);
  const nanosOf = (value: unknown): bigint | null => {
    if (typeof value === "string") {
      const isTimeOfDay = /^-?\d+:/.test(value);
      return isTimeOfDay === (type === "time") ? readIsoNanos(value) : null;
    }
    const count = integerOf(value instanceof Date ? value.getTime() : value, 64);
    if (count === undefined) return null;
    return value instanceof Date
      ? count * 1_000_000n + BigInt((value as { nanosOfMs?: number }).nanosOfMs ?? 0)
      : count * valueUnitNanos;
  };
  // Iceberg has no infinite dates or times. They are stored as the ends of the type's range, which DuckDB reads as
  // infinity.
  const highest = 2n ** BigInt(bits - 1) - 1n;
  return (value) => {
    const nanos = nanosOf(value);
    if (nanos === null || nanos % columnUnitNanos !== 0n) return undefined;
    if (type === "time" && (nanos < 0n || nanos >= dayNanos)) return undefined;
    let count: bigint | undefined;
    if (infinityOf(nanos) === undefined) count = integerOf(nanos / columnUnitNanos, bits);
    else count = nanos < 0n ? -highest : highest;
    return type === "date" ? asNumber(count) : count;
  };
}

/** Returns the converter for a column of strings. Numbers, booleans and nested values become their JSON. */
function stringConverter(schema: Schema | null): Convert {
  const json = schema === null ? plainToJson : jsonWriter(schema, { decimalFormat: "NUMERIC", isNullReplaced: false });
  return (value) => {
    // A string with half of a surrogate pair is refused, because UTF-8 cannot store that. The first pattern is only a
    // quick test for any surrogate.
    if (typeof value === "string") return /[\ud800-\udfff]/.test(value) && /\p{Cs}/u.test(value) ? undefined : value;
    if (typeof value === "number" && schema === null) return javaDoubleText(value);
    if (value instanceof Decimal) return String(value);
    return value instanceof Uint8Array || value instanceof Date ? undefined : json(value);
  };
}

/** Takes bytes, or a string of valid Base64. */
function bytesOf(value: unknown): Uint8Array | undefined {
  // The bytes are copied, because they may be a view that would keep a whole fetch response in memory.
  if (value instanceof Uint8Array) return Buffer.from(value);
  const bytes = typeof value === "string" ? Buffer.from(value, "base64") : undefined;
  return bytes?.toString("base64") === value ? bytes : undefined;
}

const booleans = new Map<unknown, boolean>([
  [true, true],
  [false, false],
  ["true", true],
  ["false", false],
]);

const plain: Readonly<Record<string, Convert>> = {
  boolean: (value) => booleans.get(value),
  int: (value) => (typeof value === "number" && (value | 0) === value ? value | 0 : asNumber(integerOf(value, 32))),
  long: (value) => integerOf(value, 64),
  float: floatOf,
  double: doubleOf,
  binary: bytesOf,
  uuid: (value) =>
    typeof value === "string" && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value)
      ? Buffer.from(value.replaceAll("-", ""), "hex")
      : undefined,
};

/** Returns the converter for a column of this type. `schema` is that of the record's field, if it has one. */
export function primitiveConverter(type: string, schema: Schema | null): Convert {
  if (meaningOf(schema)?.kind === "variableDecimal") {
    const convert = primitiveConverter(type, null);
    return (value) =>
      convert(Decimal.fromBytes((value as { value: Buffer }).value, (value as { scale: number }).scale));
  }
  const kind = kindOf(type);
  const [size = 0, scale = 0] = parametersOf(type);
  if (kind === "string") return stringConverter(schema);
  if (/^(date|time)/.test(kind)) return timeConverter(kind, schema);
  if (kind === "fixed")
    return (value) => {
      const bytes = bytesOf(value);
      return bytes?.length === size ? bytes : undefined;
    };
  if (kind === "long" && schema === null) return plainLongOf;
  if (kind !== "decimal") return plain[kind] ?? (() => undefined);
  const bound = 10n ** BigInt(size);
  return (value) => {
    const unscaled = unscaledOf(value, scale);
    return unscaled !== undefined && unscaled < bound && unscaled > -bound ? unscaled : undefined;
  };
}

/**
 * Whether a field is a string while its column holds numbers, booleans or bytes, or the field is anything else while
 * its column holds strings. Converting it would mix two kinds of values in the column. Decimals never count, because a
 * string column may be the only one that holds them exactly.
 */
export function isOtherKind(type: string, schema: Schema): boolean {
  if (isDecimal(schema)) return false;
  return type === "string"
    ? schema.type !== "string"
    : schema.type === "string" && /^(boolean|int|long|float|double|binary)$/.test(type);
}
