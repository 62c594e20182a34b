// Converts a value of Connect for a primitive column. It arrives as it was, or the result is undefined.
import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { jsonWriter, plainToJson } from "@blumfeld/connect/data";
import { decimalParts, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { kindOf, parametersOf } from "@blumfeld/iceberg/format";
import { dayNanos, meaningOf } from "../../base/meanings.ts";
import { infinityOf, readIsoNanos } from "../../base/nanos.ts";

type Convert = (value: unknown) => unknown;

const digitsMax = 400;

function decimalOf(value: unknown): Decimal | undefined {
  if (value instanceof Decimal) return value;
  const text = typeof value === "object" ? "" : String(value);
  return text.length <= digitsMax && decimalParts(text, digitsMax) !== null ? Decimal.parse(text) : undefined;
}

/** The digits of a number at this scale. */
function unscaledOf(value: unknown, scale: number): bigint | undefined {
  const decimal = decimalOf(value);
  if (decimal === undefined || decimal.scale === scale) return decimal?.unscaled;
  if (Math.abs(decimal.scale) > digitsMax) return undefined;
  const factor = 10n ** BigInt(Math.abs(scale - decimal.scale));
  if (decimal.scale < scale) return decimal.unscaled * factor;
  return decimal.unscaled % factor === 0n ? decimal.unscaled / factor : undefined;
}

function integerOf(value: unknown, bits: number): bigint | undefined {
  const integer =
    typeof value === "bigint" ? value : Number.isInteger(value) ? BigInt(value as number) : unscaledOf(value, 0);
  return integer !== undefined && BigInt.asIntN(bits, integer) === integer ? integer : undefined;
}

const asNumber = (integer: bigint | undefined): number | undefined =>
  integer === undefined ? undefined : Number(integer);

function doubleOf(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value === "bigint") return BigInt(Number(value)) === value ? Number(value) : undefined;
  if (value === "NaN" || value === "Infinity" || value === "-Infinity") return Number(value);
  const decimal = decimalOf(value);
  return decimal && unscaledOf(decimal.toNumber(), decimal.scale) === decimal.unscaled ? decimal.toNumber() : undefined;
}

/** 0.1 fits into a float, because the float is printed as 0.1 again. */
function floatOf(value: unknown): number | undefined {
  const double = doubleOf(value);
  if (double === undefined) return undefined;
  const float = Math.fround(double);
  return Object.is(float, double) || Number(javaFloatText(float)) === double ? float : undefined;
}

/** A plain number counts days for a date and milliseconds for the others, as in Apache's sink. */
function timeConverter(type: string, schema: Schema | null): Convert {
  const [unit, bits] = type === "date" ? [dayNanos, 32] : [1000n, 64];
  const givenUnit = meaningOf(schema)?.unitNanos ?? (type === "date" ? dayNanos : 1_000_000n);
  const nanosOf = (value: unknown): bigint | null => {
    if (typeof value === "string") return /^-?\d+:/.test(value) === (type === "time") ? readIsoNanos(value) : null;
    const count = integerOf(value instanceof Date ? value.getTime() : value, 64);
    if (count === undefined) return null;
    return value instanceof Date
      ? count * 1_000_000n + BigInt((value as { nanosOfMs?: number }).nanosOfMs ?? 0)
      : count * givenUnit;
  };
  // DuckDB reads the ends of a type's range as infinity.
  const highest = 2n ** BigInt(bits - 1) - 1n;
  return (value) => {
    const nanos = nanosOf(value);
    if (nanos === null || nanos % unit !== 0n || (type === "time" && (nanos < 0n || nanos >= dayNanos)))
      return undefined;
    const count = infinityOf(nanos) === undefined ? integerOf(nanos / unit, bits) : nanos < 0n ? -highest : highest;
    return type === "date" ? asNumber(count) : count;
  };
}

function stringConverter(schema: Schema | null): Convert {
  const json = schema === null ? plainToJson : jsonWriter(schema, { decimalFormat: "NUMERIC", isNullReplaced: false });
  return (value) => {
    // UTF-8 has no half of a surrogate pair.
    if (typeof value === "string") return /[\ud800-\udfff]/.test(value) && /\p{Cs}/u.test(value) ? undefined : value;
    if (typeof value === "number" && schema === null) return javaDoubleText(value);
    if (value instanceof Decimal) return String(value);
    return value instanceof Uint8Array || value instanceof Date ? undefined : json(value);
  };
}

function bytesOf(value: unknown): Uint8Array | undefined {
  // A copy, because the value may be a view of a whole fetch.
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

export function primitiveConverter(type: string, schema: Schema | null): Convert {
  if (meaningOf(schema)?.kind === "variableDecimal") {
    const convert = primitiveConverter(type, null);
    return (value) =>
      convert(Decimal.fromBytes((value as { value: Buffer }).value, (value as { scale: number }).scale));
  }
  const [kind, [size = 0, scale = 0]] = [kindOf(type), parametersOf(type)];
  if (kind === "string") return stringConverter(schema);
  if (/^(date|time)/.test(kind)) return timeConverter(kind, schema);
  if (kind === "fixed") return (value) => [bytesOf(value)].find((bytes) => bytes?.length === size);
  if (kind !== "decimal") return plain[kind] ?? (() => undefined);
  const bound = 10n ** BigInt(size);
  return (value) => {
    const unscaled = unscaledOf(value, scale);
    return unscaled !== undefined && unscaled < bound && unscaled > -bound ? unscaled : undefined;
  };
}

/** Whether a schema has changed a field to a string or from one. The column would then mix two kinds of values. */
export function isOtherKind(type: string, schema: Schema): boolean {
  if (schema.name === logicalNames.decimal || meaningOf(schema)?.kind === "variableDecimal") return false;
  return type === "string"
    ? schema.type !== "string"
    : schema.type === "string" && /^(boolean|int|long|float|double|binary)$/.test(type);
}
