// Turns rows into Connect's data: each column gets the schema that Confluent's connector gives it, and a function that reads its values. Does no IO.

import {
  Decimal,
  date,
  decimal,
  type Field,
  type Schema,
  type SchemaType,
  schemaOf,
  time,
  timestamp,
} from "@blumfeld/connect";
import { dayMs } from "@blumfeld/connect/data";
import { type TimeZone, utc } from "@blumfeld/core/java";
import { dateMsMax, type Instant, instantOf, instantText, parseInstant } from "../base/instant.ts";
import type { Column, SqlValue } from "../dialect/dialect.ts";

export interface RowOptions {
  /** The value of the setting `numeric.mapping`, in lower case. */
  readonly numericMapping: string;
  /** The value of the setting `timestamp.granularity`, in lower case. */
  readonly granularity: string;
  readonly zone: TimeZone;
}

type Read = (value: Exclude<SqlValue, null>) => unknown;

interface MappedColumn {
  column: Column;
  schema: Schema;
  readonly read: Read;
}

/** An integer with up to this many digits always fits into 64 bits; one with more digits may not. */
const digitsOfInt64 = 18;

/** Reads the rows of one query's result. */
export class RowReader {
  readonly #columns: MappedColumn[];
  readonly #name: string | undefined;
  #schema: Schema;

  /** `name`: the name of the table, which the schema of its rows gets too. */
  constructor(columns: readonly Column[], options: RowOptions, name: string | undefined) {
    const known = new Set<string>();
    for (const column of columns) {
      if (known.has(column.name))
        throw new Error(`the query returns two columns named ${column.name}; give one of them another name with AS`);
      known.add(column.name);
    }
    this.#columns = columns.map((column) => mapColumn(column, options));
    this.#name = name;
    this.#schema = this.#makeSchema();
  }

  /** The schema of the row that was read last. */
  get schema(): Schema {
    return this.#schema;
  }

  /** Makes the field for the column with this index optional. */
  allowNull(index: number): void {
    const mapped = this.#columns[index]!;
    if (mapped.column.isNullable) return;
    mapped.column = { ...mapped.column, isNullable: true };
    mapped.schema = { ...mapped.schema, isOptional: true };
    this.#schema = this.#makeSchema();
  }

  #makeSchema(): Schema {
    const fields: Field[] = this.#columns.map(({ column, schema }) => ({ name: column.name, schema }));
    return { type: "struct", isOptional: false, name: this.#name, fields };
  }

  /** Converts a row to an object with a field for each column. Throws a TypeError that names the column if a value does not fit. */
  read(row: readonly SqlValue[]): Record<string, unknown> {
    const struct: Record<string, unknown> = {};
    for (const [index, mapped] of this.#columns.entries()) {
      const value = row[index] ?? null;
      const name = mapped.column.name;
      // A column may be called `__proto__`. An assignment would then change the object's prototype, so the property is defined instead.
      if (name in struct)
        Object.defineProperty(struct, name, { value: null, writable: true, enumerable: true, configurable: true });
      struct[name] = value === null ? null : this.#value(mapped, value);
    }
    return struct;
  }

  #value(mapped: MappedColumn, value: Exclude<SqlValue, null>): unknown {
    const { column } = mapped;
    let read: unknown;
    try {
      read = mapped.read(value);
    } catch (error) {
      throw new TypeError(`column ${column.name} (${column.typeName}): ${(error as Error).message}`, { cause: error });
    }
    return read instanceof Decimal ? this.#scaled(mapped, read) : read;
  }

  /**
   * All values of a schema have the same number of digits after the point. A value may have more digits than the schema says, because the column does not set
   * their number or because SQLite does not enforce it. Such a value changes the schema, as if somebody had altered the table.
   */
  #scaled(mapped: MappedColumn, value: Decimal): Decimal {
    const scale = Number(mapped.schema.parameters?.scale);
    if (value.scale === scale) return value;
    if (value.scale < scale) return new Decimal(value.unscaled * 10n ** BigInt(scale - value.scale), scale);
    const { column } = mapped;
    const added = column.precision > 0 && column.scale !== null ? value.scale - column.scale : 0;
    mapped.schema = decimalSchema({ ...column, precision: column.precision + added }, value.scale);
    this.#schema = this.#makeSchema();
    return value;
  }
}

function decimalSchema({ isNullable, precision }: Column, scale: number): Schema {
  return decimal(scale, { isOptional: isNullable, parameters: { "connect.decimal.precision": String(precision) } });
}

function mapColumn(column: Column, options: RowOptions): MappedColumn {
  const details = { isOptional: column.isNullable };
  const plain = (type: Exclude<SchemaType, "array" | "map" | "struct">, read: Read): MappedColumn => ({
    column,
    schema: schemaOf(type, details),
    read,
  });
  switch (column.kind) {
    case "boolean":
      return plain("boolean", readBoolean);
    case "int8":
    case "int16":
    case "int32":
    case "float64":
      return plain(column.kind, Number);
    case "float32":
      return plain("float32", (value) => Math.fround(Number(value)));
    case "int64":
      return plain("int64", readInt64);
    case "numeric": {
      const type = numericType(column, options.numericMapping);
      if (type !== null) return plain(type, type === "int64" ? readInt64 : Number);
      return { column, schema: decimalSchema(column, column.scale ?? 0), read: readDecimal };
    }
    case "decimal":
      return { column, schema: decimalSchema(column, column.scale ?? 0), read: readDecimal };
    case "bytes":
      return plain("bytes", (value) => (Buffer.isBuffer(value) ? value : Buffer.from(String(value))));
    case "date":
      return { column, schema: date(details), read: (value) => new Date(dayOf(readInstant(value, utc).ms)) };
    case "time":
      return { column, schema: time(details), read: readTime };
    case "timestamp":
      return mapTimestamp(column, options);
    default:
      return plain("string", (value) => (Buffer.isBuffer(value) ? value.toString() : String(value)));
  }
}

type NumericType = "int8" | "int16" | "int32" | "int64" | "float64";

/** Returns the type that a NUMERIC column gets by the setting `numeric.mapping`. Null: its values stay Decimals. */
function numericType({ precision, scale }: Column, mapping: string): NumericType | null {
  if (scale === null || mapping === "none") return null;
  const isWhole = mapping === "precision_only" ? scale === 0 : scale < 1;
  if (isWhole && precision <= digitsOfInt64)
    return precision > 9 ? "int64" : precision > 4 ? "int32" : precision > 2 ? "int16" : "int8";
  const isFloat = mapping === "best_fit_eager_double" || (mapping === "best_fit" && precision <= digitsOfInt64);
  return !isWhole && isFloat ? "float64" : null;
}

function mapTimestamp(column: Column, { granularity, zone }: RowOptions): MappedColumn {
  const details = { isOptional: column.isNullable };
  const [unit, ...form] = granularity.split("_");
  if (unit === "connect")
    return { column, schema: timestamp(details), read: (value) => new Date(readInstant(value, zone).ms) };
  const count = (instant: Instant): bigint => {
    const nanos = BigInt(Math.floor(instant.ms / 1000)) * 1_000_000_000n + BigInt(instant.nanos);
    return unit === "micros" ? nanos / 1000n : nanos;
  };
  if (form[0] === "long")
    return { column, schema: schemaOf("int64", details), read: (value) => count(readInstant(value, zone)) };
  const digits = unit === "micros" ? 6 : 9;
  const text = (instant: Instant): string => {
    if (form[0] === "string") return String(count(instant));
    if (Math.abs(instant.ms) >= dateMsMax - dayMs) return instant.ms > 0 ? "infinity" : "-infinity";
    const [date, clock, era] = instantText({ ms: instant.ms, nanos: 0 }, zone).split(" ");
    return `${date}T${clock}.${String(instant.nanos).padStart(9, "0").slice(0, digits)}${era === undefined ? "" : " BC"}`;
  };
  return { column, schema: schemaOf("string", details), read: (value) => text(readInstant(value, zone)) };
}

function readBoolean(value: Exclude<SqlValue, null>): boolean {
  return typeof value === "string" ? /^(t|true|1)$/i.test(value) : Number(value) !== 0;
}

const int64Max = 2n ** 63n - 1n;

function readInt64(value: Exclude<SqlValue, null>): bigint {
  const number = BigInt(value as string | number | bigint);
  if (number > int64Max || number < -int64Max - 1n)
    throw new TypeError(
      `${number} does not fit into 64 bits; read the column as a decimal, with a query that casts it`,
    );
  return number;
}

function readDecimal(value: Exclude<SqlValue, null>): Decimal {
  if (value === "NaN" || /Infinity/.test(String(value)))
    throw new TypeError(`${value} is not a valid decimal; read the column as text, with a query that casts it`);
  return Decimal.parse(String(value));
}

/** Reads a point in time. It is a text or, as in some SQLite tables, the number of milliseconds since 1970. */
export function readInstant(value: Exclude<SqlValue, null>, zone: TimeZone): Instant {
  if (typeof value === "number" || typeof value === "bigint") return instantOf(Number(value));
  const instant = parseInstant(String(value), zone);
  if (instant === null)
    throw new TypeError(
      `${JSON.stringify(value)} is not a valid date; read the column as text, with a query that casts it`,
    );
  return instant;
}

function dayOf(ms: number): number {
  return Math.floor(ms / dayMs) * dayMs;
}

function readTime(value: Exclude<SqlValue, null>): Date {
  if (typeof value !== "string") return new Date(Number(value));
  const [, hours, minutes, seconds = 0, fraction = ""] = /^(\d+):(\d\d)(?::(\d\d)(?:\.(\d+))?)?/.exec(value) ?? [];
  const ms = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  if (Number.isNaN(ms) || ms >= dayMs)
    throw new TypeError(
      `${JSON.stringify(value)} is not a valid time of day; read the column as text, with a query that casts it`,
    );
  // A time with an offset is converted to UTC.
  const [, sign, ...parts] = /([+-])(\d\d)(?::(\d\d))?(?::(\d\d))?$/.exec(value) ?? [];
  const [east = 0, eastMinutes = 0, eastSeconds = 0] = parts.map((part) => Number(part ?? 0));
  const offsetMs = ((east * 60 + eastMinutes) * 60 + eastSeconds) * (sign === "-" ? -1000 : 1000);
  return new Date(((ms - offsetMs + dayMs) % dayMs) + Number(fraction.slice(0, 3).padEnd(3, "0")));
}
