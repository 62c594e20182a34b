// Checks that a value fits its schema, as Java's Struct and ConnectSchema do. Plug-ins and their tests use this. Converters do not need it, because they check
// what they write.

import { Decimal } from "@blumfeld/core/java";
import { DataError, typeOfValue } from "./data-error.ts";
import { fieldOf, isFields } from "./fields.ts";
import { logicalNames, type Schema, type SchemaType } from "./schema.ts";

/** What the values of each type look like, for error messages. */
const forms: Readonly<Record<SchemaType, string>> = {
  int8: "an integer from -128 to 127",
  int16: "an integer from -32768 to 32767",
  int32: "an integer from -2147483648 to 2147483647",
  int64: "a bigint of 64 bits, such as 5n",
  float32: "a number",
  float64: "a number",
  boolean: "a boolean",
  string: "a string",
  bytes: "a Buffer",
  array: "an array",
  map: "a Map",
  struct: "a plain object",
};

const fits: Readonly<Record<SchemaType, (value: unknown) => boolean>> = {
  int8: (value) => typeof value === "number" && (value << 24) >> 24 === value,
  int16: (value) => typeof value === "number" && (value << 16) >> 16 === value,
  int32: (value) => typeof value === "number" && (value | 0) === value,
  int64: (value) => typeof value === "bigint" && BigInt.asIntN(64, value) === value,
  float32: (value) => typeof value === "number",
  float64: (value) => typeof value === "number",
  boolean: (value) => typeof value === "boolean",
  string: (value) => typeof value === "string",
  bytes: (value) => value instanceof Uint8Array,
  array: Array.isArray,
  map: (value) => value instanceof Map,
  struct: isFields,
};

const storedTypes = new Map<string | undefined, SchemaType>([
  [logicalNames.decimal, "bytes"],
  [logicalNames.date, "int32"],
  [logicalNames.time, "int32"],
  [logicalNames.timestamp, "int64"],
]);

/**
 * Whether the schema is that of a logical type: Decimal, Date, Time or Timestamp. The schema's name tells that, together with the type in which such values are
 * stored.
 */
export function isLogical({ name, type }: Schema): boolean {
  return name !== undefined && storedTypes.get(name) === type;
}

/** Describes in words what values of this schema must be, such as `a Date`. */
export function formOf(schema: Schema): string {
  if (!isLogical(schema)) return forms[schema.type];
  return schema.name === logicalNames.decimal ? "a Decimal" : "a Date";
}

/** Whether the value itself fits its schema. Does not look at the elements of arrays and maps, nor at the fields of structs. */
export function isOfType(schema: Schema, value: unknown): boolean {
  if (!isLogical(schema)) return fits[schema.type](value);
  return schema.name === logicalNames.decimal ? value instanceof Decimal : value instanceof Date;
}

/**
 * Checks a value and everything that it contains against the schema. Throws a DataError that names the first wrong place. A value that contains itself is an
 * error too.
 */
export function checkValue(schema: Schema, value: unknown, path = "the value"): void {
  check(schema, value, path, 0);
}

/**
 * Values may be nested this deeply, which is more than any useful schema needs. The check of a cyclic value with a recursive schema ends here, and would
 * otherwise never end.
 */
const depthMax = 1000;

function check(schema: Schema, value: unknown, path: string, depth: number): void {
  if (value === null || value === undefined) {
    if (schema.isOptional || schema.defaultValue !== undefined) return;
    throw new DataError(`${path} is null, but its schema is neither optional nor has it a default`);
  }
  if (!isOfType(schema, value))
    throw new DataError(`${path} is ${typeOfValue(value)}; a ${schema.type} must be ${formOf(schema)}`);
  if (depth > depthMax) throw new DataError(`${path.slice(0, 200)}… is nested in more than ${depthMax} levels`);
  if (schema.type === "array") {
    for (const [index, element] of (value as readonly unknown[]).entries())
      check(schema.valueSchema!, element, `${path}[${index}]`, depth + 1);
  } else if (schema.type === "map") {
    for (const [key, element] of value as ReadonlyMap<unknown, unknown>) {
      check(schema.keySchema!, key, `a key of ${path}`, depth + 1);
      check(schema.valueSchema!, element, `${path}[${String(key).slice(0, 80)}]`, depth + 1);
    }
  } else if (schema.type === "struct")
    for (const field of schema.fields ?? [])
      check(field.schema, fieldOf(value as Record<string, unknown>, field.name), `${path}.${field.name}`, depth + 1);
}
