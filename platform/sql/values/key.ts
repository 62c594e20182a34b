// Makes keys from SQL values, for groups, joins and DISTINCT. Equal values have equal keys, and a key can be compared with `===` and used in a JavaScript Map.
// Null has a key like any other value.
import { isNumeric, type SqlType } from "../types/index.ts";
import type { MapValue, OpaqueValue, Row, Value } from "./value.ts";

export type Key = null | boolean | number | bigint | string;

/** Returns the function that turns a value of this type into a key for groups, joins and DISTINCT. */
export function keyOf(type: SqlType): (value: Value) => Key {
  switch (type.kind) {
    case "BINARY":
    case "VARBINARY":
      return (value) => (value === null ? null : Buffer.from(value as Uint8Array).toString("latin1"));
    case "ARRAY":
    case "ROW":
    case "STRUCTURED":
    case "MAP":
    case "MULTISET": {
      const write = createKeyFormatter(type);
      return (value) => (value === null ? null : write(value));
    }
    case "VARIANT":
    case "BITMAP":
      return (value) => (value === null ? null : (value as OpaqueValue).opaque);
    default:
      return (value) => value as Key;
  }
}

/** Makes the function that returns one key for several values, such as the columns of GROUP BY. */
export function rowKeyOf(types: readonly SqlType[]): (values: Row) => Key {
  if (types.length === 1) {
    const key = keyOf(types[0]!);
    return (values) => key(values[0]!);
  }
  const parts = types.map(createKeyFormatter);
  return (values) => {
    let text = "";
    for (let index = 0; index < parts.length; index++) text += parts[index]!(values[index]!);
    return text;
  };
}

/**
 * Makes the function that writes a value as a part of a longer key. The text shows where the value ends, so that ('a', 'bc') and ('ab', 'c') have different
 * keys.
 */
function createKeyFormatter(type: SqlType): (value: Value) => string {
  if (isNumeric(type)) return (value) => `${value};`;
  switch (type.kind) {
    case "CHAR":
    case "VARCHAR":
      return lengthFirst((value) => value as string);
    case "ARRAY":
    case "ROW":
    case "STRUCTURED": {
      const parts = "fields" in type ? type.fields.map((field) => createKeyFormatter(field.type)) : null;
      const element = "element" in type ? createKeyFormatter(type.element) : null;
      return lengthFirst((value) =>
        (value as readonly Value[]).map((each, index) => (element ?? parts![index]!)(each)).join(""),
      );
    }
    case "MAP":
      return mapText(createKeyFormatter(type.key), createKeyFormatter(type.value));
    case "MULTISET":
      return mapText(createKeyFormatter(type.element), String);
    case "BINARY":
    case "VARBINARY":
    case "VARIANT":
    case "BITMAP": {
      const key = keyOf(type);
      return lengthFirst((value) => key(value) as string);
    }
    default:
      return (value) => `${value};`;
  }
}

function lengthFirst(text: (value: Value) => string): (value: Value) => string {
  return (value) => {
    if (value === null) return "null;";
    const own = text(value);
    return `${own.length}:${own}`;
  };
}

/** Writes the entries of a map in sorted order, because maps with the same entries in another order are equal. */
function mapText(key: (value: Value) => string, value: (value: Value) => string): (value: Value) => string {
  return lengthFirst((map) => {
    const { keys, values } = map as MapValue;
    return keys
      .map((each, index) => `${key(each)}${value(values[index]!)}`)
      .sort()
      .join("");
  });
}
