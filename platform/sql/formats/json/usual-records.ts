// Reads the usual JSON record with one regular expression, which V8 runs much faster than a cursor in JavaScript. A record is usual if it has only fields of
// the table, in the table's order, with plain values that fit their columns. Every other record is left to the cursor, so nothing is refused or counted here.
import type { Field, SqlType } from "../../types/index.ts";
import { parseFloating } from "../../values/parse-number.ts";
import type { Row, Value } from "../../values/value.ts";
import { decimalParser } from "../base/changed-values.ts";
import { ownText } from "../base/own-text.ts";
import { readDate, readTime, readTimestamp } from "../base/times.ts";
import type { JsonReadOptions } from "./read-values.ts";

/** How a value is written, as a pattern with one group, and how the text of the group is read. Undefined: the text does not fit the type. */
interface Form {
  readonly pattern: string;
  readonly read: (text: string) => Value | undefined;
}

/** A field that the query reads: the number of its group in the expression, and either its form or the fields of its row. */
interface Place {
  readonly group: number;
  readonly read: Form["read"] | null;
  readonly fields: readonly Place[];
}

const characters = String.raw`[^"\\\0-\x1f]*`;
const number = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?`;
const anyScalar = `"${characters}"|${number}|true|false`;
/** A wider table is left to the cursor: the time to compile an expression, and to find that a record does not match it, grows faster than its length. */
const patternLengthMax = 20_000;
/** After this many unusual records in a row, the expression is only tried on one record of this many. */
const missesMax = 32;

const quoted = (read: Form["read"]): Form => ({ pattern: `"(${characters})"`, read });
const wholePart = (digitsMax: number): string => (digitsMax === 0 ? "-?0" : `-?(?:0|[1-9]\\d{0,${digitsMax - 1}})`);

/** Integers from `-limit` up to `limit`, without `limit` itself. */
const integer = (limit: number): Form => ({
  pattern: `(${wholePart(15)})`,
  read(text) {
    const isNegative = text.charCodeAt(0) === 0x2d;
    let size = 0;
    for (let at = isNegative ? 1 : 0; at < text.length; at++) size = size * 10 + text.charCodeAt(at) - 0x30;
    const value = isNegative ? 0 - size : size;
    return value >= -limit && value < limit ? value : undefined;
  },
});

function formOf(type: SqlType, options: JsonReadOptions): Form {
  switch (type.kind) {
    case "BOOLEAN":
      return { pattern: "(true|false)", read: (text) => text === "true" };
    case "TINYINT":
      return integer(2 ** 7);
    case "SMALLINT":
      return integer(2 ** 15);
    case "INT":
      return integer(2 ** 31);
    case "BIGINT":
      return integer(2 ** 63);
    case "DOUBLE":
      return { pattern: `(${number})`, read: parseFloating };
    case "DECIMAL": {
      const fraction = type.scale === 0 ? "" : `(?:\\.\\d{1,${type.scale}})?`;
      return { pattern: `(${wholePart(type.precision - type.scale)}${fraction})`, read: decimalParser({}, "", type) };
    }
    case "CHAR":
    case "VARCHAR":
      return quoted(ownText);
    case "DATE":
      return quoted(readDate);
    case "TIME":
      return quoted((text) => readTime(text, type.precision));
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return quoted((text) => readTimestamp(text, type, options.timestamps));
    default:
      // Only null is usual for other types. The pattern matches nothing.
      return { pattern: "([])", read: () => undefined };
  }
}

/** The pattern for an object after its opening brace. Each field may be null or missing. `values` has the pattern of each field's value. */
function objectPattern(fields: readonly Field[], values: readonly string[]): string {
  const names = fields.map(({ name }) => JSON.stringify(name).replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return `${names.map((name, at) => `(?:${name}: ?(?:${values[at]}|null)(?:, ?(?=")|(?=\\})))?`).join("")}\\}`;
}

const unreadPattern = ({ type }: Field): string =>
  "fields" in type ? `\\{${objectPattern(type.fields, type.fields.map(unreadPattern))}` : anyScalar;

/** Returns the pattern of a record, and the places of the `wanted` columns in its match. */
function layoutOf(
  columns: readonly Field[],
  wanted: readonly number[],
  options: JsonReadOptions,
): { readonly pattern: string; readonly places: readonly Place[] } {
  let groupCount = 0;
  const placeOf = ({ type }: Field): Place & { readonly pattern: string } => {
    const group = ++groupCount;
    if (!("fields" in type)) {
      const { pattern, read } = formOf(type, options);
      return { group, read, fields: [], pattern };
    }
    const fields = type.fields.map(placeOf);
    return {
      group,
      read: null,
      fields,
      pattern: `(\\{)${objectPattern(
        type.fields,
        fields.map(({ pattern }) => pattern),
      )}`,
    };
  };
  const found = columns.map((column, at) => (wanted.includes(at) ? placeOf(column) : null));
  const values = columns.map((column, at) => found[at]?.pattern ?? unreadPattern(column));
  return { pattern: `^\\{${objectPattern(columns, values)}\\s*$`, places: wanted.map((at) => found[at]!) };
}

function rowOf(places: readonly Place[], match: RegExpExecArray): Row | undefined {
  const row = new Array<Value>(places.length);
  for (let at = 0; at < places.length; at++) {
    const { fields, group, read } = places[at]!;
    const text = match[group];
    const value = text === undefined ? null : read === null ? rowOf(fields, match) : read(text);
    if (value === undefined) return undefined;
    row[at] = value;
  }
  return row;
}

/** Makes the function that reads the `wanted` columns from the text of a record. Undefined: the cursor has to read the record. */
export function usualRecordReader(
  columns: readonly Field[],
  wanted: readonly number[],
  options: JsonReadOptions,
): (text: string) => Row | undefined {
  const { pattern, places } = layoutOf(columns, wanted, options);
  if (options.failsOnMissingField || pattern.length > patternLengthMax) return () => undefined;
  const expression = new RegExp(pattern);
  let misses = 0;
  return (text) => {
    const match = misses < missesMax || misses % missesMax === 0 ? expression.exec(text) : null;
    const row = match === null ? undefined : rowOf(places, match);
    misses = row === undefined ? misses + 1 : 0;
    return row;
  };
}
