// Converts Protobuf messages to rows and back. A column takes its value from the message's field of the same name.
import { type ProtobufMessageType, protobufPropertyNames } from "@blumfeld/schemas";
import { SqlError } from "../../errors.ts";
import { type Field, isCharacter, type SqlType, typeText } from "../../types/index.ts";
import { momentOf, timestampOf } from "../../values/calendar.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import { whole } from "../../values/whole.ts";
import { changeCounter, decimalParser, smallIntegerReader } from "../base/changed-values.ts";
import { stringifyValue } from "../base/stringify-value.ts";
import type { FormatTable } from "../format.ts";

type Message = Readonly<Record<string, unknown>>;
type Table = Pick<FormatTable, "changed">;
type ProtobufField = ProtobufMessageType["fields"][number];
type FromField = (value: unknown) => Value;
type ToField = (value: Value) => unknown;

/** The name that a field has in decoded messages: `orderId` for `order_id`. */
const camel = (name: string): string => name.replace(/_+([a-zA-Z0-9])/g, (_, letter: string) => letter.toUpperCase());

/** The properties of a decoded message that may hold a column, the likeliest first. */
const propertiesFor = (column: string): readonly string[] => [camel(column), column, `${camel(column)}$`];

/** Makes the function that finds a field's value in a decoded message. The fields of a oneof are inside an object: `{ case: "name", value }`. */
function fieldIn(name: string): (message: Message) => unknown {
  const names = propertiesFor(name);
  return (message) => {
    for (const each of names) if (Object.hasOwn(message, each)) return message[each];
    for (const value of Object.values(message)) {
      const chosen = value as { readonly case?: string; readonly value?: unknown } | undefined | null;
      if (typeof chosen?.case === "string" && names.includes(chosen.case)) return chosen.value;
    }
    return undefined;
  };
}

/** The field whose value `fieldIn` finds for a column. */
function fieldOf(messageType: ProtobufMessageType, column: string): ProtobufField | undefined {
  const properties = protobufPropertyNames(messageType);
  return propertiesFor(column)
    .map((property) => messageType.fields.find(({ name }) => properties.get(name) === property))
    .find((field) => field !== undefined);
}

/** As in Flink, an integer column has an enum's number. Decoded messages have its name, or the number if that has no name. */
function withEnumNumbers(field: ProtobufField | undefined, convert: FromField): FromField {
  if (field?.enum === undefined) return convert;
  const numbers = new Map<unknown, number>(field.enum.values.map(({ name, number }) => [name, number]));
  return (value) => convert(numbers.get(value) ?? value);
}

function fromField(type: SqlType, table: Table, column: string, field: ProtobufField | undefined): FromField {
  switch (type.kind) {
    case "TINYINT":
    case "SMALLINT":
      return withEnumNumbers(field, smallIntegerReader(table, column, type));
    case "INT":
      return withEnumNumbers(field, (value) => value as Value);
    case "BIGINT":
      return withEnumNumbers(field, bigintReader(table, column, type));
    case "DECIMAL": {
      const parse = decimalParser(table, column, type);
      return (value) => {
        const read = typeof value === "bigint" || typeof value === "number" ? parse(String(value)) : undefined;
        if (read !== undefined) return read;
        throw new SqlError("run", `the column ${column} is ${typeText(type)}, but its field in Protobuf has no number`);
      };
    }
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return (value) => {
        const { nanos, seconds } = value as { readonly seconds: bigint; readonly nanos: number };
        return timestampOf(Number(seconds) * 1000 + Math.floor(nanos / 1_000_000), nanos % 1_000_000, type.precision);
      };
    case "ARRAY": {
      const element = orNull(fromField(type.element, table, `${column}[]`, field));
      return (value) => (value as readonly unknown[]).map(element);
    }
    case "MAP": {
      const convert = orNull(fromField(type.value, table, `${column}[]`, field));
      const keyOf = fromKey(type.key, table, `a key of ${column}`);
      return (value) => ({
        keys: Object.keys(value as object).map(keyOf),
        values: Object.values(value as object).map(convert),
      });
    }
    case "ROW":
      return rowFromMessage(type.fields, table, field?.message, `${column}.`) as FromField;
    case "CHAR":
    case "VARCHAR":
      return stringifyValue;
    case "BOOLEAN":
    case "FLOAT":
    case "DOUBLE":
    case "BINARY":
    case "VARBINARY":
      return (value) => value as Value;
    default:
      throw new SqlError("validate", `Protobuf has no form for ${typeText(type)}`);
  }
}

/** As in Flink, a `uint64` or `fixed64` from 2^63 on is negative in a BIGINT. It is counted. */
function bigintReader(table: Table, column: string, type: SqlType): FromField {
  const count = changeCounter(table, column, type, "a negative number");
  return (value) => {
    if (typeof value !== "bigint") return value as number;
    const signed = BigInt.asIntN(64, value);
    if (signed !== value) count(String(value));
    return whole(signed);
  };
}

/** Makes the function that converts a key of a map. The decoded message has every key as text. */
function fromKey(type: SqlType, table: Table, column: string): (key: string) => Value {
  if (isCharacter(type)) return (key) => key;
  if (type.kind === "BOOLEAN") return (key) => key === "true";
  const read = bigintReader(table, column, type);
  return (key) => read(BigInt(key));
}

const orNull =
  (convert: FromField): FromField =>
  (value) =>
    value === undefined || value === null ? null : convert(value);

/**
 * `table` counts the values that do not fit their columns. `messageType` is undefined where it is not known, as when only the columns are checked.
 * `prefix` is the path of a nested row, such as `buyer.`.
 */
export function rowFromMessage(
  fields: readonly Field[],
  table: Table,
  messageType?: ProtobufMessageType,
  prefix = "",
): (message: unknown) => Row {
  const readers = fields.map(({ name, type }) => ({
    of: fieldIn(name),
    convert: orNull(fromField(type, table, prefix + name, messageType && fieldOf(messageType, name))),
  }));
  return (message) => readers.map(({ convert, of }) => convert(of(message as Message)));
}

function toField(type: SqlType): ToField {
  switch (type.kind) {
    case "BIGINT":
      return (value) => BigInt(value as Whole);
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return (value) => {
        const { ms, nanos } = momentOf(value as Whole, type.precision);
        const seconds = Math.floor(ms / 1000);
        return { seconds: BigInt(seconds), nanos: (ms - seconds * 1000) * 1_000_000 + nanos };
      };
    case "ARRAY": {
      const element = toField(type.element);
      return (value) => (value as readonly Value[]).map((each) => element(noNull(each, "an array")));
    }
    case "MAP": {
      const convert = toField(type.value);
      return (value) => {
        const { keys, values } = value as MapValue;
        return Object.fromEntries(
          keys.map((key, index) => [String(noNull(key, "a map")), convert(noNull(values[index]!, "a map"))]),
        );
      };
    }
    case "ROW":
      return messageOfRow(type.fields) as ToField;
    case "DECIMAL":
      throw new SqlError("validate", `Protobuf has no form for ${typeText(type)}; convert the column to another type`);
    default:
      return (value) => value;
  }
}

function noNull(value: Value, inside: string): Value {
  if (value === null) throw new SqlError("run", `Protobuf has no null in ${inside}`);
  return value;
}

/** Makes the function that turns a row into a Protobuf message. Columns that are null are left out of the message. */
export function messageOfRow(fields: readonly Field[]): (row: Row) => unknown {
  const writers = fields.map(({ name, type }) => ({ name, convert: toField(type) }));
  return (row) => {
    const message: Record<string, unknown> = {};
    for (const [index, { convert, name }] of writers.entries()) {
      const value = row[index]!;
      if (value !== null) message[name] = convert(value);
    }
    return message;
  };
}
