// The Iceberg types for Connect's data: from its schema, or inferred from values. They are those of Apache's sink.

import { DataError, Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { fieldOf, isFields, isLogical } from "@blumfeld/connect/data";
import { type Field, nestedType, type Type } from "@blumfeld/iceberg/format";
import { meaningOf } from "../../base/meanings.ts";
import { readIsoNanos } from "../../base/nanos.ts";
import { isDecimal } from "./primitives.ts";

/** For values without a schema. */
export interface InferenceRules {
  /** Whether a string of ISO 8601 is a date or a time. */
  readonly hasIsoTimes?: boolean | undefined;
  /** Whether a list without elements is one of strings, until its first element shows another type. */
  readonly keepsEmptyLists?: boolean | undefined;
  /** Whether a decimal that may have more digits than Iceberg's begins as a decimal of at most `usualScale`. */
  readonly narrowsDecimals?: boolean;
}

export interface TypeRules extends InferenceRules {
  readonly isAllOptional: boolean;
  readonly hasDatabaseTypes: boolean;
}

const depthMax = 32;

const plainTypes: Readonly<Record<string, string>> = {
  int8: "int",
  int16: "int",
  int32: "int",
  int64: "long",
  float32: "float",
  float64: "double",
  bytes: "binary",
  [logicalNames.date]: "date",
  [logicalNames.time]: "time",
  [logicalNames.timestamp]: "timestamptz",
};

/** A decimal without a fixed scale is exact only as a string. */
const databaseTypes: Readonly<Record<string, string>> = {
  day: "date",
  time: "time",
  timestamp: "timestamp",
  zonedTimestamp: "timestamptz",
  uuid: "uuid",
  variableDecimal: "string",
};

export const decimalDigitsMax = 38;
/** Leaves 20 digits before the point, which hold every integer of 64 bits. */
export const usualScale = 18;

/** Whether the schema of a decimal allows values that no single decimal of Iceberg holds. */
export function isWideDecimal({ name, parameters }: Schema): boolean {
  const precision = Number(parameters?.["connect.decimal.precision"]);
  return name !== logicalNames.decimal || precision === 0 || precision > decimalDigitsMax;
}

/** Iceberg's decimals have at most 38 digits, so a number with a larger scale is stored as a string. */
export const decimalType = (scale: number): string =>
  scale > decimalDigitsMax ? "string" : `decimal(${decimalDigitsMax}, ${Math.max(0, scale)})`;
/** A list with the one field, or an empty list if its type is unknown. */
const fieldIfTyped = (name: string, type: Type | null, required = false): Field[] =>
  type === null ? [] : [{ id: 0, name, required, type }];

/**
 * Returns a struct, a list or a map of these children. Returns null if a struct has no field, which Parquet cannot
 * store, or if a list or a map lacks the type of a part.
 */
const nested = (kind: string, children: readonly Field[]): Type | null =>
  children.length < (kind === "map" ? 2 : 1) ? null : nestedType(kind, children);

function checkDepth(depth: number): void {
  if (depth > depthMax)
    throw new DataError(
      `the value is nested in more than ${depthMax} levels, which no table takes; store that part as a string`,
    );
}

/**
 * The Iceberg type for a schema of Connect. Null for a struct without fields, and for what has only such structs in it.
 */
export function typeOfSchema(schema: Schema, rules: TypeRules, depth = 0): Type | null {
  checkDepth(depth);
  if (rules.narrowsDecimals && isDecimal(schema) && isWideDecimal(schema))
    return decimalType(Math.min(usualScale, Number(schema.parameters?.scale ?? usualScale)));
  // `meaning` says what one of Debezium's logical types stands for, such as a day or a timestamp, and in which unit.
  const meaning = rules.hasDatabaseTypes ? meaningOf(schema) : null;
  // Iceberg's format version 2 has no type for nanoseconds, so such a time stays a plain number.
  if (meaning !== null && meaning.unitNanos !== 1n && meaning.kind in databaseTypes)
    return databaseTypes[meaning.kind]!;
  // A precision of 0 marks a decimal without a fixed size.
  if (schema.parameters?.["connect.decimal.precision"] === "0") return databaseTypes.variableDecimal!;
  if (isLogical(schema)) return plainTypes[schema.name!] ?? decimalType(Number(schema.parameters?.scale ?? 0));
  const child = (name: string, inner: Schema) =>
    fieldIfTyped(name, typeOfSchema(inner, rules, depth + 1), !inner.isOptional && !rules.isAllOptional);
  switch (schema.type) {
    case "struct":
      return nested(
        "struct",
        schema.fields!.flatMap((field) => child(field.name, field.schema)),
      );
    case "array":
      return nested("list", child("element", schema.valueSchema!));
    case "map":
      return nested("map", [...child("key", schema.keySchema!), ...child("value", schema.valueSchema!)]);
  }
  return schema.type === "string" && schema.name === "uuid" ? "uuid" : (plainTypes[schema.type] ?? schema.type);
}

const isoPattern = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(Z|[+-]\d\d(?::?\d\d)?)?)?$/;

/**
 * The type for a string: a date or a timestamp if it is one in ISO 8601. A column has microseconds, so a finer time
 * stays a string.
 */
function typeOfString(text: string): string {
  const [whole, time, zone] = isoPattern.exec(text) ?? [];
  const nanos = whole === undefined ? null : readIsoNanos(text);
  if (nanos === null || nanos % 1000n !== 0n) return "string";
  if (time === undefined) return "date";
  return zone === undefined ? "timestamp" : "timestamptz";
}

/**
 * Returns the narrowest type that holds all strings among the values. Dates and timestamps together need a timestamp,
 * and one string that is not a time makes the type a string.
 */
function typeOfStrings(values: readonly unknown[]): string {
  const types = new Set(values.flatMap((value) => (typeof value === "string" ? typeOfString(value) : [])));
  return ["string", "timestamptz", "timestamp"].find((type) => types.has(type)) ?? "date";
}

/**
 * Infers the Iceberg type of a value without a schema. Null if the value does not show its type, as null and an empty
 * object do. `samples` are the values in the same place of other records: JSON writes the price 3.0 as 3, so an integer
 * gets a double if one of them has a fraction.
 */
export function typeOfValue(
  value: unknown,
  samples: readonly unknown[] = [],
  rules: InferenceRules = {},
  depth = 0,
): Type | null {
  checkDepth(depth);
  if (typeof value === "bigint") return samples.some((other) => typeof other === "number") ? "double" : "long";
  if (typeof value === "number") return "double";
  if (typeof value === "string" && rules.hasIsoTimes && typeOfString(value) !== "string")
    return typeOfStrings([value, ...samples]);
  if (typeof value === "string" || typeof value === "boolean") return typeof value;
  if (value instanceof Uint8Array) return "binary";
  if (value instanceof Date) return "timestamptz";
  if (value instanceof Decimal) return decimalType(rules.narrowsDecimals ? usualScale : value.scale);
  if (Array.isArray(value)) {
    const elements = [value, ...samples.filter(Array.isArray)].flat();
    const typeOfElement = (element: unknown) => typeOfValue(element, elements, rules, depth + 1);
    const ownElementType = typeOfElement(mergedValue(value));
    // An empty list shows no element type. With `keepsEmptyLists`, the samples decide, or else it is taken for strings.
    const element =
      ownElementType ?? (rules.keepsEmptyLists ? (typeOfElement(mergedValue(elements)) ?? "string") : null);
    return nested("list", fieldIfTyped("element", element));
  }
  if (value instanceof Map) return typeOfValue(Object.fromEntries(value), [], rules, depth);
  if (!isFields(value)) return null;
  const structs = samples.filter(isFields);
  const field = (name: string): Field[] => {
    const samplesOfField = structs.map((other) => fieldOf(other, name));
    return fieldIfTyped(name, typeOfValue(value[name], samplesOfField, rules, depth + 1));
  };
  return nested("struct", Object.keys(value).flatMap(field));
}

/**
 * Merges values into one example from which their common type can be inferred. Objects are merged field by field, so
 * `{a: 1}` and `{b: 2}` give `{a: 1, b: 2}`. Lists are joined, and of other values the first that is not null stands
 * for all.
 */
function mergedValue(values: readonly unknown[]): unknown {
  const first = values.find((value) => value !== null);
  if (Array.isArray(first)) return values.filter(Array.isArray).flat();
  if (!isFields(first)) return first;
  const byName = new Map<string, unknown[]>();
  for (const [name, value] of values.filter(isFields).flatMap(Object.entries)) {
    const valuesSoFar = byName.get(name);
    if (valuesSoFar === undefined) byName.set(name, [value]);
    else valuesSoFar.push(value);
  }
  return Object.fromEntries([...byName].map(([name, valuesOfField]) => [name, mergedValue(valuesOfField)]));
}
