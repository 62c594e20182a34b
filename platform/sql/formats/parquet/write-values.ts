// Converts a table's columns to a Parquet schema, and its values to those that the Parquet library takes.
import type { SchemaElement } from "hyparquet";
import { SqlError } from "../../errors.ts";
import { intType, notNull, type SqlType, typeText } from "../../types/index.ts";
import { unitsPerMs } from "../../values/calendar.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import type { FormatColumn } from "../format.ts";

export type TimeUnit = "MILLIS" | "MICROS" | "NANOS";
export const unitDigits = { MILLIS: 3, MICROS: 6, NANOS: 9 } as const;

interface Stored {
  /** The field's own element, then those inside it. */
  readonly elements: SchemaElement[];
  readonly convert: (value: Value) => unknown;
}

type Leaf = Omit<SchemaElement, "name">;

const plainLeaves: Readonly<Partial<Record<SqlType["kind"], Leaf>>> = {
  BOOLEAN: { type: "BOOLEAN" },
  TINYINT: { type: "INT32", converted_type: "INT_8" },
  SMALLINT: { type: "INT32", converted_type: "INT_16" },
  INT: { type: "INT32" },
  FLOAT: { type: "FLOAT" },
  DOUBLE: { type: "DOUBLE" },
  CHAR: { type: "BYTE_ARRAY", converted_type: "UTF8" },
  VARCHAR: { type: "BYTE_ARRAY", converted_type: "UTF8" },
  BINARY: { type: "BYTE_ARRAY" },
  VARBINARY: { type: "BYTE_ARRAY" },
  DATE: { type: "INT32", converted_type: "DATE" },
  TIME: { type: "INT32", converted_type: "TIME_MILLIS" },
};

/** `unit`: that of all timestamps. Null: microseconds, or nanoseconds where a column needs them. */
export function parquetRowWriter(
  columns: readonly FormatColumn[],
  unit: TimeUnit | null,
): { schema: SchemaElement[]; toValues: (row: Row) => unknown[] } {
  const fields = columns.map(({ name, type }) => storedOf(name, type, unit));
  return {
    schema: [{ name: "schema", num_children: fields.length }, ...fields.flatMap(({ elements }) => elements)],
    toValues: (row) => fields.map(({ convert }, at) => convert(row[at]!)),
  };
}

function storedOf(name: string, type: SqlType, unit: TimeUnit | null): Stored {
  const stored = (own: Leaf, convert: Stored["convert"], ...inner: SchemaElement[]): Stored => ({
    elements: [{ name, repetition_type: type.nullable ? "OPTIONAL" : "REQUIRED", ...own }, ...inner],
    convert(value) {
      if (value !== null) return convert(value);
      if (type.nullable) return null;
      throw new SqlError("run", `${name} is NULL, which Parquet cannot store in a NOT NULL field or a map's key`);
    },
  });
  const plain = plainLeaves[type.kind];
  if (plain !== undefined) return stored(plain, (value) => value);
  const big = (value: Value): bigint => BigInt(value as Whole);
  switch (type.kind) {
    case "BIGINT":
      return stored({ type: "INT64" }, big);
    case "DECIMAL": {
      const { precision, scale } = type;
      const bytes = Math.ceil((precision * Math.log2(10) + 1) / 8);
      return stored(
        { type: "FIXED_LEN_BYTE_ARRAY", type_length: bytes, converted_type: "DECIMAL", precision, scale },
        big,
      );
    }
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return stored(...timestampOf(name, type, unit ?? (type.precision > 6 ? "NANOS" : "MICROS")));
    case "ARRAY": {
      const { convert, elements } = storedOf("element", type.element, unit);
      const list = { name: "list", repetition_type: "REPEATED", num_children: 1 } as const;
      return stored(
        { converted_type: "LIST", num_children: 1 },
        (value) => (value as Row).map(convert),
        list,
        ...elements,
      );
    }
    case "MAP":
    case "MULTISET": {
      const key = storedOf("key", notNull(type.kind === "MAP" ? type.key : type.element), unit);
      const entry = storedOf("value", type.kind === "MAP" ? type.value : notNull(intType), unit);
      const pairs = { name: "key_value", repetition_type: "REPEATED", num_children: 2 } as const;
      const convert = (map: Value): unknown =>
        (map as MapValue).keys.map((each, at) => ({
          key: key.convert(each),
          value: entry.convert((map as MapValue).values[at]!),
        }));
      return stored({ converted_type: "MAP", num_children: 1 }, convert, pairs, ...key.elements, ...entry.elements);
    }
    case "ROW": {
      const fields = type.fields.map((field) => storedOf(field.name, field.type, unit));
      const convert = (row: Value): unknown =>
        Object.fromEntries(fields.map((field, at) => [type.fields[at]!.name, field.convert((row as Row)[at]!)]));
      return stored({ num_children: fields.length }, convert, ...fields.flatMap(({ elements }) => elements));
    }
    default:
      throw new SqlError("validate", `Parquet has no form for ${name} ${typeText(type)}`);
  }
}

function timestampOf(name: string, type: SqlType & { precision: number }, unit: TimeUnit): [Leaf, Stored["convert"]] {
  if (type.precision > unitDigits[unit])
    throw new SqlError(
      "validate",
      `'parquet.timestamp.time.unit' = '${unit.toLowerCase()}' would cut the digits of ${name} ${typeText(type)}`,
    );
  const factor = BigInt(unitsPerMs(unitDigits[unit]) / unitsPerMs(type.precision));
  const convert = (value: Value): bigint => {
    const count = BigInt(value as Whole) * factor;
    if (BigInt.asIntN(64, count) === count) return count;
    throw new SqlError("run", `${name}: Parquet's nanoseconds cover the years 1678 to 2261; declare a precision of 6`);
  };
  return [
    { type: "INT64", logical_type: { type: "TIMESTAMP", isAdjustedToUTC: type.kind === "TIMESTAMP_LTZ", unit } },
    convert,
  ];
}
