// Converts rows to the JavaScript values that the Avro codec takes, and back. The codec runs without logical types: times are numbers, and decimals are bytes.
import { Decimal, decimalText } from "@blumfeld/core/java";
import type { Field, SqlType } from "../../types/index.ts";
import { fitsDecimal } from "../../values/decimal.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import { whole } from "../../values/whole.ts";
import { changeCounter, smallIntegerReader } from "../base/changed-values.ts";
import { stringifyValue } from "../base/stringify-value.ts";
import type { FormatTable } from "../format.ts";

type Stored = unknown;
type Table = Pick<FormatTable, "changed">;
export type FromStored = (stored: Stored) => Value;
export type ToStored = (value: Value) => Stored;

const same = ((value: unknown) => value) as FromStored & ToStored;

/** Longer decimals are not shown as digits when they are counted, because finding the digits of a huge number takes long. */
const shownBytesMax = 64;

/** As in Flink, a number with more digits than the column's precision becomes null. It is counted. */
function decimalFrom(type: Extract<SqlType, { kind: "DECIMAL" }>, table: Table, column: string): FromStored {
  const count = changeCounter(table, column, type, "null");
  return (stored) => {
    const bytes = stored as Uint8Array;
    const value = whole(Decimal.fromBytes(bytes, type.scale).unscaled);
    if (fitsDecimal(value, type.precision)) return value;
    count(bytes.length > shownBytesMax ? `a number of ${bytes.length} bytes` : decimalText(value, type.scale));
    return null;
  };
}

function plainFrom(type: SqlType, table: Table, column: string): FromStored {
  switch (type.kind) {
    case "TINYINT":
    case "SMALLINT":
      return smallIntegerReader(table, column, type);
    case "CHAR":
    case "VARCHAR":
      return stringifyValue;
    case "DECIMAL":
      return decimalFrom(type, table, column);
    case "ARRAY": {
      const element = fromStored(type.element, table, `${column}[]`);
      return element === same ? same : (stored) => (stored as readonly Stored[]).map(element);
    }
    case "MAP":
    case "MULTISET": {
      const value = fromStored(
        type.kind === "MAP" ? type.value : { kind: "INT", nullable: true },
        table,
        `${column}[]`,
      );
      return (stored) => ({ keys: Object.keys(stored as object), values: Object.values(stored as object).map(value) });
    }
    case "ROW":
    case "STRUCTURED":
      return rowFromStored(type.fields, table, `${column}.`) as FromStored;
    default:
      return same;
  }
}

function fromStored(type: SqlType, table: Table, column: string): FromStored {
  const convert = plainFrom(type, table, column);
  return convert === same ? convert : (stored) => (stored === null ? null : convert(stored));
}

/** `table` counts the values that do not fit their columns. `prefix` is the path of a nested row, such as `buyer.`. */
export function rowFromStored(fields: readonly Field[], table: Table, prefix = ""): (stored: Stored) => Row {
  const names = fields.map(({ name }) => name);
  const converters = fields.map(({ name, type }) => fromStored(type, table, prefix + name));
  return (stored) => {
    const record = stored as Readonly<Record<string, Stored>>;
    const row = new Array<Value>(names.length);
    for (let index = 0; index < names.length; index++) row[index] = converters[index]!(record[names[index]!]);
    return row;
  };
}

function plainTo(type: SqlType): ToStored {
  switch (type.kind) {
    case "DECIMAL":
      return (value) => new Decimal(BigInt(value as Whole), type.scale).toBytes();
    case "ARRAY": {
      const element = toStored(type.element);
      return (value) => (value as readonly Value[]).map(element);
    }
    case "MAP":
    case "MULTISET": {
      const convert = toStored(type.kind === "MAP" ? type.value : { kind: "INT", nullable: true });
      return (value) => {
        const { keys, values } = value as MapValue;
        return Object.fromEntries(keys.map((key, index) => [key as string, convert(values[index]!)]));
      };
    }
    case "ROW":
    case "STRUCTURED":
      return rowToStored(type.fields) as ToStored;
    default:
      return same;
  }
}

function toStored(type: SqlType): ToStored {
  const convert = plainTo(type);
  return convert === same ? convert : (value) => (value === null ? null : convert(value));
}

export function rowToStored(fields: readonly Field[]): (row: Row) => Stored {
  const converters = fields.map(({ type }) => toStored(type));
  return (row) => Object.fromEntries(fields.map(({ name }, index) => [name, converters[index]!(row[index]!)]));
}
