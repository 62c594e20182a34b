// Makes functions that read values of SQL types from JSON text, as Flink's format `json` does.
import { decimalParts, integerOfBytes } from "@blumfeld/core/java";
import type { JsonCursor } from "@blumfeld/core/json";
import { type Json, readJson, writeJson } from "@blumfeld/core/json";
import { SqlError } from "../../errors.ts";
import { type Field, isCharacter, type SqlType, typeText } from "../../types/index.ts";
import { parseFloating } from "../../values/parse-number.ts";
import type { Row, Value, Whole } from "../../values/value.ts";
import { parseVariant } from "../../values/variant.ts";
import { int64Max, int64Min, whole } from "../../values/whole.ts";
import { booleanParser, changeCounter, decimalParser } from "../base/changed-values.ts";
import { ownText } from "../base/own-text.ts";
import { readDate, readTime, readTimestamp, type TimestampStyle } from "../base/times.ts";
import type { FormatTable } from "../format.ts";

export interface JsonReadOptions {
  /** The scales of the DECIMAL columns whose strings are the unscaled number in Base64, by their paths. */
  readonly base64Scales?: ReadonlyMap<string, number>;
  readonly timestamps: TimestampStyle;
  readonly failsOnMissingField: boolean;
  /** Whether a value that does not fit the type of its column becomes null. */
  readonly ignoresErrors: boolean;
  /** Counts the values that do not fit their columns, and are read as other ones. */
  readonly table: Pick<FormatTable, "changed">;
}

/** Reads the value that begins at the cursor's position, and moves the cursor behind it. */
export type ReadJson = (cursor: JsonCursor) => Value;

/** Thrown if a record is valid JSON, but one of its values does not fit the type of its column. */
export class BadValue extends Error {
  override readonly name = "BadValue";
}

/** Reads a value from the text of a JSON string, number or boolean. Undefined: the text does not fit the type. */
type ReadText = (text: string) => Value | undefined;

/** The beginning of the value at `from`, for a message. If the cursor has passed the value, the text ends with it. */
const shown = (cursor: JsonCursor, from: number): string => {
  const passed = cursor.text.slice(from, Math.min(cursor.at, from + 60)).trim();
  const text = passed === "" ? cursor.text.slice(from, from + 60).trim() : passed;
  return text.length < 60 ? text : `${text}…`;
};

/** Reads a string without its quotes, or the text of a number or boolean. Null: the next value is an array or an object, which is not read. */
function scalar(cursor: JsonCursor): string | null {
  const code = cursor.peek();
  if (code === 0x22) return cursor.string();
  if (code === 0x7b || code === 0x5b) return null;
  return cursor.raw();
}

function fromScalar(type: SqlType, read: ReadText): ReadJson {
  return (cursor) => {
    const start = cursor.at;
    const text = scalar(cursor);
    const value = text === null ? undefined : read(text);
    if (value === undefined) throw new BadValue(`${shown(cursor, start)} is not a valid ${typeText(type)}`);
    return value;
  };
}

export const integerRanges: Readonly<Record<string, readonly [Whole, Whole]>> = {
  TINYINT: [-128, 127],
  SMALLINT: [-32_768, 32_767],
  INT: [-2_147_483_648, 2_147_483_647],
  BIGINT: [int64Min, int64Max],
  INTERVAL_MONTH: [-2_147_483_648, 2_147_483_647],
  INTERVAL_TIME: [int64Min, int64Max],
};

/** No integer type has more digits. */
const integerDigitsMax = 19;

/**
 * Takes the whole part of a number such as `1.5e18` from its digits, because a double would round it. Null if it is too
 * large for any integer type.
 */
function splitAtPoint(text: string): { readonly integer: bigint; readonly hasFraction: boolean } | null {
  const parts = decimalParts(text);
  if (parts === null) return null;
  const digits = parts.digits.replace(/^0+/, "");
  const pointAt = digits === "" ? 0 : Math.max(0, digits.length - parts.fractionLength + parts.exponent);
  if (pointAt > integerDigitsMax) return null;
  const magnitude = BigInt(digits.slice(0, pointAt).padEnd(pointAt, "0"));
  return { integer: parts.isNegative ? -magnitude : magnitude, hasFraction: /[1-9]/.test(digits.slice(pointAt)) };
}

/** Reads integers. For INT and BIGINT, the fraction of a JSON number is cut off as in Flink, and counted. A JSON string must have an integer. */
function integerReader(type: SqlType, options: JsonReadOptions, column: string): ReadJson {
  const [min, max] = integerRanges[type.kind]!;
  const isCut = type.kind !== "TINYINT" && type.kind !== "SMALLINT";
  const inRange = (value: Whole): Whole | undefined => (value >= min && value <= max ? value : undefined);
  const slow: ReadText = (text) => (/^\s*[+-]?\d+\s*$/.test(text) ? inRange(whole(BigInt(text.trim()))) : undefined);
  const readText = fromScalar(type, slow);
  const countCut = changeCounter(options.table, column, type, "its whole part");
  const cut: ReadText = (text) => {
    const parts = splitAtPoint(text);
    if (parts === null) return undefined;
    const value = inRange(whole(parts.integer));
    if (value !== undefined && parts.hasFraction) countCut(text);
    return value;
  };
  const readNumber = fromScalar(type, (text) => slow(text) ?? cut(text));
  return (cursor) => {
    const start = cursor.at;
    const value = cursor.smallInteger();
    if (value >= min && value <= max) return value;
    cursor.at = start;
    const code = cursor.peek();
    return isCut && (code === 0x2d || (code >= 0x30 && code <= 0x39)) ? readNumber(cursor) : readText(cursor);
  };
}

const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Reads the value of a text column. An array or object becomes its JSON text. */
const readString: ReadJson = (cursor) => {
  const text = scalar(cursor);
  return text !== null ? ownText(text) : writeJson(readJson(cursor) as Json);
};

function readerOf(type: SqlType, options: JsonReadOptions, column: string): ReadJson {
  switch (type.kind) {
    case "BOOLEAN": {
      const parse = booleanParser(options.table, column, type);
      return (cursor) => parse(scalar(cursor) ?? cursor.raw());
    }
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT":
    case "INTERVAL_MONTH":
    case "INTERVAL_TIME":
      return integerReader(type, options, column);
    case "FLOAT":
      return fromScalar(type, (text) => {
        const number = parseFloating(text);
        return number === undefined ? undefined : Math.fround(number);
      });
    case "DOUBLE":
      return fromScalar(type, parseFloating);
    case "DECIMAL": {
      const parse = decimalParser(options.table, column, type);
      const readNumber = fromScalar(type, (text) => parse(text.trim()));
      const scale = options.base64Scales?.get(column);
      if (scale === undefined) return readNumber;
      const readBytes = fromScalar(type, (text) => {
        const digits = integerOfBytes(Buffer.from(text, "base64"));
        return base64.test(text) ? parse(`${digits}E${-scale}`) : undefined;
      });
      return (cursor) => (cursor.peek() === 0x22 ? readBytes : readNumber)(cursor);
    }
    case "CHAR":
    case "VARCHAR":
      return readString;
    case "BINARY":
    case "VARBINARY":
      return typed(
        type,
        0x22,
        fromScalar(type, (text) => (base64.test(text) ? Buffer.from(text, "base64") : undefined)),
      );
    case "DATE":
      return fromScalar(type, readDate);
    case "TIME":
      return fromScalar(type, (text) => readTime(text, type.precision));
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return fromScalar(type, (text) => readTimestamp(text, type, options.timestamps));
    case "VARIANT":
      return (cursor) => parseVariant(cursor.raw(), true);
    default:
      return constructedReader(type, options, column);
  }
}

function constructedReader(type: SqlType, options: JsonReadOptions, column: string): ReadJson {
  if (type.kind === "ARRAY") {
    const read = jsonReader(type.element, options, `${column}[]`);
    return typed(type, 0x5b, (cursor) => {
      const values: Value[] = [];
      cursor.items(() => values.push(read(cursor)));
      return values;
    });
  }
  if (type.kind === "MAP" && isCharacter(type.key)) return mapReader(type, type.value, options, column);
  if (type.kind === "MULTISET" && isCharacter(type.element))
    return mapReader(type, { kind: "INT", nullable: true }, options, column);
  if ("fields" in type) return typed(type, 0x7b, rowReader(type.fields, options, null, `${column}.`));
  throw new SqlError("validate", `JSON has no form for ${typeText(type)}`);
}

/** Makes a reader that refuses a value if its first character is not `first`: `[` for an array, `{` for an object, `"` for a string. */
function typed(type: SqlType, first: number, read: ReadJson): ReadJson {
  return (cursor) => {
    if (cursor.peek() === first) return read(cursor);
    throw new BadValue(`${shown(cursor, cursor.at)} is not a valid ${typeText(type)}`);
  };
}

function mapReader(type: SqlType, valueType: SqlType, options: JsonReadOptions, column: string): ReadJson {
  const read = jsonReader(valueType, options, `${column}[]`);
  return typed(type, 0x7b, (cursor) => {
    const entries = new Map<string, Value>();
    cursor.members((name) => entries.set(ownText(name), read(cursor)));
    return { keys: [...entries.keys()], values: [...entries.values()] };
  });
}

/** Makes the function that reads values of this type. It also reads null. `column` is the name under which values that do not fit are counted. */
export function jsonReader(type: SqlType, options: JsonReadOptions, column: string): ReadJson {
  const read = readerOf(type, options, column);
  if (!options.ignoresErrors) return (cursor) => (cursor.takeNull() ? null : read(cursor));
  const countNull = changeCounter(options.table, column, type, "null");
  return (cursor) => {
    if (cursor.takeNull()) return null;
    const start = cursor.at;
    try {
      return read(cursor);
    } catch (error) {
      if (!(error instanceof BadValue)) throw error;
      cursor.at = start;
      countNull(cursor.raw());
      return null;
    }
  };
}

/**
 * Makes the function that reads a JSON object as a row with these fields, and skips the object's other fields. Most records have their fields in the same
 * order, so after each field the next one is tried first. Fields that the object does not have get the value `absent`. `prefix` is the path of a nested
 * row, such as `buyer.`.
 */
export function rowReader(
  fields: readonly Field[],
  options: JsonReadOptions,
  absent: Value | undefined,
  prefix = "",
): (cursor: JsonCursor) => Row {
  const readers = fields.map(({ name, type }) => jsonReader(type, options, prefix + name));
  const quoted = fields.map(({ name }) => JSON.stringify(name));
  const places = new Map(fields.map(({ name }, index) => [name, index]));
  const count = fields.length;
  const blank = fields.map(() => absent as Value);
  return (cursor) => {
    const row = blank.slice();
    let seen = 0;
    let next = 0;
    for (let hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember()) {
      const place = next < count && cursor.takesKey(quoted[next]!) ? next : places.get(cursor.key());
      if (place === undefined) cursor.skip();
      else {
        row[place] = valueAt(fields[place]!, readers[place]!, cursor);
        next = place + 1;
        seen++;
      }
    }
    if (options.failsOnMissingField && seen < count)
      throw new BadValue(`one of the fields ${quoted.join(", ")} is missing`);
    return row;
  };
}

function valueAt(field: Field, read: ReadJson, cursor: JsonCursor): Value {
  try {
    return read(cursor);
  } catch (error) {
    if (error instanceof BadValue) error.message = `${field.name}: ${error.message}`;
    throw error;
  }
}
