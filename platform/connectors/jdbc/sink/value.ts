// Converts a record's value to the form that its column takes. The column's own type decides, so data without a schema can be converted too. Does no IO.
import { Decimal, type Schema } from "@blumfeld/connect";
import { jsonText } from "../../base/json.ts";
import { dateText, instantOf, instantText, parseInstant, timeText, type Zone } from "../base/instant.ts";
import type { Column, ColumnKind, Dialect, SqlValue } from "../dialect/dialect.ts";
import { logicalName } from "../dialect/shared.ts";
import { RecordRefused } from "./row.ts";

export interface ValueRules {
  readonly dialect: Dialect;
  readonly zone: Zone;
  /** Whether null is replaced by the default value from the field's schema. */
  readonly hasDefaults: boolean;
}

const numbers: ReadonlySet<ColumnKind> = new Set<ColumnKind>([
  ...(["int8", "int16", "int32", "int64", "float32", "float64"] as const),
  ...(["numeric", "decimal"] as const),
]);

/** Converts a record's value for a column of the table. Throws RecordRefused if the value does not fit. */
export function sqlValue(given: unknown, schema: Schema | null, column: Column, rules: ValueRules): SqlValue {
  const value = given ?? (rules.hasDefaults ? schema?.defaultValue : null) ?? null;
  const { kind } = column;
  if (value === null) return null;
  if (value instanceof Date) return dateValue(value, schema, column, rules);
  if (value instanceof Decimal) return decimalValue(value, column, rules.dialect);
  if (value instanceof Uint8Array) return kind === "bytes" ? Buffer.from(value) : Buffer.from(value).toString("base64");
  switch (typeof value) {
    case "boolean":
      return numbers.has(kind) || column.typeName.startsWith("bit") ? Number(value) : value;
    case "number":
    case "bigint":
      // A number for a text column is sent as text. If it were sent as a number, MySQL would compare numbers: a DELETE for the key 5 would also find the rows
      // "05" and "5 apples".
      // SQLite's columns without a type keep numbers as they are, so for them the number stays a number.
      if (kind === "string" && column.typeName !== "") return String(value);
      // In a record without a schema, a time is a number: milliseconds since 1970.
      return kind === "timestamp" ? rules.dialect.instantValue(instantOf(Number(value)), rules.zone, column) : value;
    case "string":
      return textValue(value, schema, column, rules);
    case "object":
      if (kind === "array" && Array.isArray(value)) return arrayText(value, schema?.valueSchema ?? null, column, rules);
      if (kind === "json" || kind === "string") return jsonText(value, schema);
  }
  throw new RecordRefused(
    `the field for column ${column.name} is ${Array.isArray(value) ? "an array" : `an ${typeof value}`}, and the column is ${column.typeName}; flatten the record, or make the column JSON`,
  );
}

function textValue(value: string, schema: Schema | null, column: Column, { dialect, zone }: ValueRules): SqlValue {
  if (column.kind === "timestamp") {
    const instant = parseInstant(value, zone);
    return instant === null ? value : dialect.instantValue(instant, zone, column);
  }
  if (column.kind !== "bytes") return value;
  if (schema !== null) return Buffer.from(value);
  // Without a schema, the value comes from JSON, which has no bytes: Connect writes them there as base64.
  const bytes = Buffer.from(value, "base64");
  if (bytes.toString("base64") === value) return bytes;
  throw new RecordRefused(
    `the field for column ${column.name} is text, and the column is ${column.typeName}; write its bytes as base64`,
  );
}

function dateValue(value: Date, schema: Schema | null, column: Column, { dialect, zone }: ValueRules): SqlValue {
  const ms = value.getTime();
  if (numbers.has(column.kind)) return BigInt(ms);
  const logical =
    (schema === null ? null : logicalName(schema)) ?? (column.kind === "string" ? "timestamp" : column.kind);
  if (logical === "date") return dateText(ms);
  if (logical === "time") return timeText(ms);
  // SQL adds `nanosOfMs` to the Date of a timestamp that is finer than milliseconds.
  const { nanosOfMs = 0 } = value as { readonly nanosOfMs?: number };
  const finer = nanosOfMs === 0 ? "" : String(nanosOfMs).padStart(6, "0").replace(/000$/, "");
  if (column.kind === "string") return value.toISOString().replace("Z", `${finer}Z`);
  if (column.kind === "date") return instantText(instantOf(ms), zone).split(" ")[0]!;
  return dialect.instantValue({ ms, nanos: instantOf(ms).nanos + nanosOfMs }, zone, column);
}

function decimalValue(value: Decimal, column: Column, { decimalDigitsMax, name }: Dialect): string {
  const text = value.toString();
  const digits = String(value.unscaled).replace(/^-?0*/, "").replace(/0+$/, "").length;
  if (decimalDigitsMax !== null && digits > decimalDigitsMax && numbers.has(column.kind))
    throw new RecordRefused(
      `${name} keeps ${decimalDigitsMax} digits of a number, and ${text} for column ${column.name} has ${digits}; make the column TEXT`,
    );
  return text;
}

/** PostgreSQL's text for an array, such as `{1,NULL,"a \"b\""}`. */
function arrayText(items: readonly unknown[], schema: Schema | null, column: Column, rules: ValueRules): string {
  const element = { ...column, kind: "string", typeName: column.typeName.replace(/(\[\])+$/, "") } as const;
  const texts = items.map((item) => {
    if (Array.isArray(item)) return arrayText(item, schema?.valueSchema ?? null, column, rules);
    if (item instanceof Uint8Array) return `"\\\\x${Buffer.from(item).toString("hex")}"`;
    const value = sqlValue(item, schema, element, rules);
    return value === null ? "NULL" : `"${String(value).replace(/["\\]/g, "\\$&")}"`;
  });
  return `{${texts.join(",")}}`;
}
