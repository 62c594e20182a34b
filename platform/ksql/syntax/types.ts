// Reads types.
import type { Reader } from "@blumfeld/sql/reading";
import {
  bigintType,
  booleanType,
  bytesType,
  dateType,
  decimalDigitsMax,
  decimalType,
  doubleType,
  intType,
  type SqlType,
  stringType,
  timestampType,
  timeType,
} from "../base/types.ts";
import { list, name } from "./parts.ts";
import type { TypeNode } from "./tree.ts";

export const plainTypes: ReadonlyMap<string, SqlType> = new Map([
  ["BOOLEAN", booleanType],
  ["INT", intType],
  ["INTEGER", intType],
  ["BIGINT", bigintType],
  ["DOUBLE", doubleType],
  ["STRING", stringType],
  ["VARCHAR", stringType],
  ["BYTES", bytesType],
  ["DATE", dateType],
  ["TIME", timeType],
  ["TIMESTAMP", timestampType],
]);

export const type = (reader: Reader): TypeNode => reader.nested(() => withArraySuffix(reader));

/** Reads a type, and the word ARRAY if it follows: `INT ARRAY` is an older way to write `ARRAY<INT>`. */
function withArraySuffix(reader: Reader): TypeNode {
  const element = reader.as("a type", () => baseType(reader));
  return reader.token.key === "ARRAY" && reader.take("ARRAY") ? { kind: "array", element, at: element.at } : element;
}

function baseType(reader: Reader): TypeNode {
  const at = reader.token;
  const closed = (node: TypeNode) => {
    reader.expect(">");
    return node;
  };
  if (reader.take("ARRAY", "<")) return closed({ kind: "array", element: type(reader), at });
  if (reader.take("MAP", "<")) {
    const key = type(reader);
    reader.expect(",");
    return closed({ kind: "map", key, value: type(reader), at });
  }
  // The lexer reads `<>` as one symbol, the operator for "not equal".
  if (reader.take("STRUCT", "<>")) return { kind: "struct", fields: [], at };
  if (reader.take("STRUCT", "<")) {
    const fields = reader.is(">") ? [] : list(reader, () => ({ name: name(reader), type: type(reader) }));
    return closed({ kind: "struct", fields, at });
  }
  if (reader.take("DECIMAL")) return { kind: "known", type: decimal(reader), at };
  const word = name(reader);
  const plain = plainTypes.get(word.toUpperCase());
  // A parameter, as in VARCHAR(20) or VARCHAR(STRING), means nothing in ksqlDB.
  if (reader.take("(")) {
    if (!reader.take("STRING")) reader.wholeNumber();
    reader.expect(")");
  }
  return plain === undefined ? { kind: "named", name: word, at } : { kind: "known", type: plain, at };
}

/** Reads the `(precision, scale)` after DECIMAL. */
function decimal(reader: Reader): SqlType {
  const start = reader.expect("(");
  const precision = reader.wholeNumber();
  reader.expect(",");
  const scale = reader.wholeNumber();
  reader.expect(")");
  if (precision < 1 || precision > decimalDigitsMax || scale > precision) {
    const bounds = `the precision must be from 1 to ${decimalDigitsMax}, and the scale at most the precision`;
    reader.refuse(`DECIMAL(${precision}, ${scale}) is invalid: ${bounds}.`, start);
  }
  return decimalType(precision, scale);
}
