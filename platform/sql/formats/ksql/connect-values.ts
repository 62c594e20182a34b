// Reads Connect's data as values of ksqlDB's types. The columns need not be those of the writer's schema.
import { isLogical, logicalNames, type Schema } from "@blumfeld/connect/data";
import { protobufParameters } from "@blumfeld/connect/mappings";
import { type Decimal, dayMs, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import type { Field } from "../../types/index.ts";
import type { Value, Whole } from "../../values/value.ts";
import { whole } from "../kernels.ts";
import type { Format } from "./format.ts";
import { storedName } from "./mappings.ts";
import { checkedInRange, readDecimal } from "./scalar-text.ts";
import { TypeMismatch, throwMismatch, unlikeKsqldb, withFieldPath } from "./type-mismatch.ts";
import { type SqlType, typeText } from "./types.ts";

type Read = (value: unknown) => Value;

/** The field of a struct that a column stands for: the one with its name, or else the one with that name in upper case. */
export const fieldFor = ({ fields = [] }: Schema, name: string) =>
  fields.find((field) => field.name === name) ?? fields.findLast((field) => field.name.toUpperCase() === name);

export const isDecimal = (schema: Schema): boolean => isLogical(schema) && schema.name === logicalNames.decimal;

/** Returns the function that reads values of the schema. If the types do not fit, it throws for all but null. */
export function connectReader(format: Format, schema: Schema, type: SqlType): Read {
  const read =
    readerOf(format, schema, type) ??
    (() => {
      const written = isDecimal(schema) ? "decimal" : schema.type;
      throw new TypeMismatch(`the record's schema has the type ${written}, which cannot be read as ${typeText(type)}`);
    });
  return (value) => (value === null || value === undefined ? null : read(value));
}

/**
 * Returns the function that converts Connect's values of this schema, which are not null, to the type. Null if it
 * cannot.
 */
function readerOf(format: Format, schema: Schema, type: SqlType): Read | null {
  if (isUnsignedLong(schema)) return unsignedReader(type);
  switch (type.kind) {
    case "BOOLEAN":
      return schema.type === "boolean" ? (value) => value as boolean : null;
    case "DOUBLE":
      return schema.type.startsWith("float") ? Number : null;
    case "DECIMAL":
      return isDecimal(schema) ? (value) => readDecimal(String(value), type) : null;
    case "VARBINARY":
      if (isDecimal(schema)) return (value) => (value as Decimal).toBytes();
      return schema.type === "bytes" ? (value) => Buffer.from(value as Uint8Array) : null;
    case "VARCHAR":
      return textReader(schema);
    case "ARRAY": {
      if (schema.type !== "array") return null;
      const read = connectReader(format, schema.valueSchema!, type.element);
      return (value) => (value as readonly unknown[]).map(read);
    }
    case "MAP": {
      if (schema.type !== "map") return null;
      const readKey = connectReader(format, schema.keySchema!, type.key);
      const read = connectReader(format, schema.valueSchema!, type.value);
      return (value) => {
        const map = value as ReadonlyMap<unknown, unknown>;
        return { keys: Array.from(map.keys(), readKey), values: Array.from(map.values(), read) };
      };
    }
    case "ROW":
      return schema.type === "struct" ? structReader(format, schema, type.fields) : null;
    default:
      return integerReader(schema, type);
  }
}

const isUnsignedLong = ({ parameters, type }: Schema): boolean =>
  type === "int64" && /^(uint|fixed)64$/.test(parameters?.[protobufParameters.type] ?? "");

/**
 * Returns the reader for Protobuf's `uint64` and `fixed64`, or null if the type cannot hold them. Connect keeps their
 * 64 bits in a signed number, so a value from 2^63 on arrives as a negative one.
 */
function unsignedReader(type: SqlType): Read | null {
  const digitsOf = (value: unknown): string => String(BigInt.asUintN(64, value as bigint));
  if (type.kind === "VARCHAR") return digitsOf;
  if (type.kind === "DECIMAL") return (value) => readDecimal(digitsOf(value), type);
  if (type.kind !== "BIGINT" && type.kind !== "TIMESTAMP") return null;
  const why = "it is above 9223372036854775807; declare the column as DECIMAL(20, 0)";
  return (value) =>
    (value as bigint) < 0n ? unlikeKsqldb(() => throwMismatch(digitsOf(value), type, why)) : whole(value as bigint);
}

/**
 * Reads an integer, or the number that a date or a time is stored as. Connect has its logical dates and times as a
 * `Date`, which is turned back into days or milliseconds.
 */
export function storedInteger(schema: Schema): (value: unknown) => Whole {
  if (!isLogical(schema)) return (value) => (typeof value === "bigint" ? whole(value) : (value as number));
  const unitMs = schema.name === logicalNames.date ? dayMs : 1;
  return (value) => {
    const ms = (value as Date).getTime();
    if (Number.isNaN(ms)) throw new TypeMismatch("the time is more than 100,000,000 days from 1970");
    return Math.floor(ms / unitMs);
  };
}

const microsNames = /^avro\..*-micros$|^io\.debezium\.time\.MicroTime(stamp)?$/;
const nanosNames = /^avro\..*-nanos$|^io\.debezium\.time\.NanoTime(stamp)?$/;

/** How many of a schema's units make a millisecond. The finer times of Avro and Debezium are plain integers for Connect. */
const unitsPerMs = ({ name = "" }: Schema): bigint =>
  microsNames.test(name) ? 1000n : nanosNames.test(name) ? 1_000_000n : 1n;

const isDays = ({ name }: Schema): boolean => name === logicalNames.date || name === "io.debezium.time.Date";

/**
 * Returns the function that reads Connect's values as an INT, a BIGINT, a DATE, a TIME or a TIMESTAMP. Returns null if
 * the schema does not fit the type. Microseconds and nanoseconds are rounded down to milliseconds, and a date that is
 * read as a TIMESTAMP is its midnight.
 */
function integerReader(schema: Schema, type: SqlType): Read | null {
  const { kind } = type;
  if (kind === "TIMESTAMP" && schema.name === "io.debezium.time.ZonedTimestamp") return instantReader(type);
  const unitsInOneMs = kind === "TIMESTAMP" || kind === "TIME" ? unitsPerMs(schema) : 1n;
  // A 64-bit integer fits only the types that have 64 bits, and a TIME that is given in a finer unit.
  const takesLong = kind === "BIGINT" || kind === "TIMESTAMP" || unitsInOneMs > 1n;
  if (!schema.type.startsWith("int") || (schema.type === "int64" && !takesLong)) return null;
  const readStored = storedInteger(schema);
  // Dividing bigints rounds towards zero, so 1 is subtracted for a negative remainder, to round down before 1970 too.
  const readFlooredToMs = (value: unknown) =>
    whole((value as bigint) / unitsInOneMs - ((value as bigint) % unitsInOneMs < 0n ? 1n : 0n));
  const read = unitsInOneMs === 1n ? readStored : readFlooredToMs;
  if (kind === "TIME") return (value) => checkedInRange(read(value), type);
  return kind === "TIMESTAMP" && isDays(schema) ? (value) => whole(BigInt(read(value)) * BigInt(dayMs)) : read;
}

function instantReader(type: SqlType): Read {
  return (value) => {
    const ms = Date.parse(value as string);
    return Number.isNaN(ms) ? throwMismatch(value as string, type, "it is not a time in ISO 8601") : ms;
  };
}

/** Returns the function that reads a number, a boolean or a string as a STRING. Null for other schemas. */
function textReader(schema: Schema): Read | null {
  if (schema.type === "string" || schema.type === "boolean") return String;
  if (schema.type === "float32") return (value) => javaFloatText(value as number, "java17");
  if (schema.type === "float64") return (value) => javaDoubleText(value as number, "java17");
  if (!schema.type.startsWith("int")) return null;
  const read = storedInteger(schema);
  return (value) => String(read(value));
}

/** Returns the function that reads a struct as a row. A column that the schema lacks is null. */
function structReader(format: Format, schema: Schema, fields: readonly Field[]): Read {
  const readers = fields.map(({ name, type }): ((struct: Record<string, unknown>) => Value) => {
    const field = fieldFor(schema, storedName(format, name));
    if (field === undefined) return () => null;
    const read = connectReader(format, field.schema, type);
    return (struct) => {
      try {
        return read(struct[field.name]);
      } catch (error) {
        throw withFieldPath(name, error);
      }
    };
  });
  return (struct) => readers.map((read) => read(struct as Record<string, unknown>));
}
