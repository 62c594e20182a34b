// Converts the values of a column to those of records. A value comes from the binlog, or as text from a query. Both are first brought into the same form, which
// the column's type then converts.
import { arrayOf, Decimal, schemaOf } from "@blumfeld/connect";
import {
  type BinaryMode,
  binaryType,
  type DecimalMode,
  dateType,
  decimalType,
  enumType,
  geometryType,
  namedType,
  plainType,
  pointType,
  readAs,
  type TimePrecisionMode,
  timeOfDayType,
  timestampType,
  type ValueType,
  zonedTimestampType,
} from "../../cdc/index.ts";
import type { BinlogValue } from "../binlog/column-values.ts";
import { jsonText, readJson } from "../binlog/json-value.ts";
import type { ColumnDefinition } from "../tables/definitions.ts";
import { textDecoding } from "./character-sets.ts";
import { inet4Text, inet6Text, uuidText } from "./network-types.ts";
import type { ServerCharacterSets } from "./server-character-sets.ts";
import { clockFromText, daysFromText, timeFromText, unscaledFromText } from "./text-values.ts";

export interface ValueModes {
  readonly isMariadb: boolean;
  readonly decimals: DecimalMode;
  /**
   * `bigint.unsigned.handling.mode=precise`: whether records have BIGINT UNSIGNED as a Decimal. Else they have an int64, in which values from 2^63 on are
   * negative.
   */
  readonly hasPreciseBigints: boolean;
  readonly times: TimePrecisionMode;
  readonly binary: BinaryMode;
  readonly characterSets?: ServerCharacterSets;
}

export interface ColumnFormat {
  readonly type: ValueType;
  fromLog(value: NonNullable<BinlogValue>): unknown;
  fromText(text: Buffer): unknown;
  /** What records have in place of a zero date if the column allows no null. */
  readonly zero?: unknown;
  readonly isText?: true;
  /** Set if a negative value stands for one from 2^63 on. */
  readonly wraps?: true;
}

const same = (value: unknown): unknown => value;
const numberOf = (text: Buffer): number => Number(text.toString("latin1"));
const bigintOf = (text: Buffer): bigint => BigInt(text.toString("latin1"));
const utf8 = (text: Buffer): string => text.toString("utf8");

export function columnFormat(column: ColumnDefinition, modes: ValueModes): ColumnFormat {
  const [word = ""] = column.typeName.split(" ");
  const isUnsigned = /UNSIGNED|ZEROFILL/.test(column.typeName) || word === "SERIAL";
  return (
    integerFormat(word, isUnsigned, modes) ??
    numberFormat(word, column, modes) ??
    timeFormat(word, column, modes) ??
    shapeFormat(word) ??
    otherFormat(word, column, modes)
  );
}

/** How many bits each type of integer has. */
const integers: Readonly<Record<string, number>> = {
  TINYINT: 8,
  INT1: 8,
  SMALLINT: 16,
  INT2: 16,
  MEDIUMINT: 24,
  MIDDLEINT: 24,
  INT3: 24,
  INT: 32,
  INT4: 32,
  INTEGER: 32,
  BIGINT: 64,
  INT8: 64,
  SERIAL: 64,
};

function integerFormat(word: string, isUnsigned: boolean, { hasPreciseBigints }: ValueModes): ColumnFormat | null {
  const bits = integers[word];
  if (bits === undefined) return null;
  if (bits === 64) {
    if (!isUnsigned) return { type: plainType("int64"), fromLog: same, fromText: bigintOf };
    const wrapped = (text: Buffer): bigint => BigInt.asIntN(64, bigintOf(text));
    if (!hasPreciseBigints) return { type: plainType("int64"), fromLog: same, fromText: wrapped, wraps: true };
    const type = readAs(decimalType("precise", { precision: 20, scale: 0 }), (value: bigint) => new Decimal(value, 0));
    return { type, fromLog: (value) => BigInt.asUintN(64, value as bigint), fromText: bigintOf };
  }
  if (bits === 32 && isUnsigned)
    return { type: plainType("int64"), fromLog: (value) => BigInt((value as number) >>> 0), fromText: bigintOf };
  const type = plainType(bits + (isUnsigned ? 1 : 0) <= 16 ? "int16" : "int32");
  const mask = 2 ** bits - 1;
  return { type, fromLog: isUnsigned ? (value) => (value as number) & mask : same, fromText: numberOf };
}

const decimalWords = new Set(["DECIMAL", "DEC", "FIXED", "NUMERIC", "NUMBER"]);
/** A FLOAT with more bits than this, such as FLOAT(25), is a DOUBLE. */
const floatBitsMax = 24;

function numberFormat(word: string, { length, scale }: ColumnDefinition, modes: ValueModes): ColumnFormat | null {
  if (decimalWords.has(word)) {
    const digits = scale ?? 0;
    const type = decimalType(modes.decimals, { precision: length, scale: digits });
    return {
      type: readAs(type, (unscaled: bigint) => new Decimal(unscaled, digits)),
      fromLog: same,
      fromText: (text) => unscaledFromText(text, digits),
    };
  }
  const isFloat = word === "FLOAT" || word === "FLOAT4";
  // FLOAT(M,D) has four bytes too, but Debezium shows it as a double.
  if (isFloat && (scale !== null || (length ?? 0) <= floatBitsMax))
    return {
      type: plainType(scale === null ? "float32" : "float64"),
      fromLog: same,
      fromText: (text) => Math.fround(numberOf(text)),
    };
  if (isFloat || word === "DOUBLE" || word === "REAL" || word === "FLOAT8")
    return { type: plainType("float64"), fromLog: same, fromText: numberOf };
  if (word === "BOOL" || word === "BOOLEAN")
    return { type: plainType("boolean"), fromLog: (value) => value !== 0, fromText: (text) => numberOf(text) !== 0 };
  return word === "BIT" ? bitFormat(length ?? 1) : null;
}

/** Says how records show a BIT column: BIT(1) as a boolean, a longer one as all its bytes, the lowest byte first. */
function bitFormat(length: number): ColumnFormat {
  if (length === 1) {
    const read = (value: unknown): boolean => (value as Buffer).at(-1) === 1;
    return { type: plainType("boolean"), fromLog: read, fromText: read };
  }
  const read = (value: unknown): Buffer => Buffer.from(value as Buffer).reverse();
  return { type: namedType("bytes", "data.Bits", { length: String(length) }), fromLog: read, fromText: read };
}

function timeFormat(word: string, { length }: ColumnDefinition, { times }: ValueModes): ColumnFormat | null {
  const digits = length ?? 0;
  switch (word) {
    case "DATE":
      return { type: dateType(times), fromLog: same, fromText: daysFromText, zero: 0 };
    case "TIME":
      return { type: timeOfDayType(times, digits), fromLog: same, fromText: timeFromText };
    case "DATETIME":
      return { type: timestampType(times, digits), fromLog: same, fromText: clockFromText, zero: 0n };
    case "TIMESTAMP":
      return { type: zonedTimestampType(digits), fromLog: same, fromText: clockFromText, zero: 0n };
    case "YEAR":
      return { type: namedType("int32", "time.Year"), fromLog: same, fromText: numberOf };
    default:
      return null;
  }
}

const shapes = new Set([
  ...["GEOMETRY", "LINESTRING", "POLYGON", "MULTIPOINT", "MULTILINESTRING", "MULTIPOLYGON"],
  ...["GEOMETRYCOLLECTION", "GEOMCOLLECTION"],
]);

/** MySQL stores a geometry as its SRID (the number of its coordinate system) in four bytes, followed by its WKB (well-known binary). */
function shapeFormat(word: string): ColumnFormat | null {
  const systemOf = (bytes: Buffer): number | null => bytes.readUInt32LE(0) || null;
  if (word === "POINT") {
    const read = (bytes: Buffer) => ({ x: bytes.readDoubleLE(9), y: bytes.readDoubleLE(17), srid: systemOf(bytes) });
    return { type: readAs(pointType, read), fromLog: same, fromText: same };
  }
  if (!shapes.has(word)) return null;
  const read = (bytes: Buffer) => ({ wkb: bytes.subarray(4), srid: systemOf(bytes) });
  return { type: readAs(geometryType(), read), fromLog: same, fromText: same };
}

const binaryWords = new Set(["BINARY", "VARBINARY", "RAW", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB"]);
/** MariaDB's types for UUIDs and addresses, with their sizes: the binlog leaves out zero bytes at the end of a value, which have to be added again. */
const networkTypes: Readonly<Record<string, readonly [bytes: number, text: (bytes: Buffer) => string]>> = {
  UUID: [16, uuidText],
  INET4: [4, inet4Text],
  INET6: [16, inet6Text],
};

function padded(value: unknown, length: number): Buffer {
  const bytes = value as Buffer;
  return bytes.length >= length ? bytes : Buffer.concat([bytes], length);
}

function otherFormat(word: string, column: ColumnDefinition, modes: ValueModes): ColumnFormat {
  const isBinary = binaryWords.has(word) || column.typeName === "LONG VARBINARY" || column.charsetName === "binary";
  if (isBinary && column.values.length === 0) {
    const length = /^(BINARY|CHAR|CHARACTER)$/.test(column.typeName) ? (column.length ?? 1) : 0;
    const pad = (value: unknown): Buffer => padded(value, length);
    return { type: binaryType(modes.binary) as ValueType, fromLog: pad, fromText: pad };
  }
  const network = modes.isMariadb ? networkTypes[word] : undefined;
  if (network !== undefined)
    return { type: plainType("string"), fromLog: (value) => network[1](padded(value, network[0])), fromText: utf8 };
  if (word === "ENUM") {
    const { values } = column;
    // MySQL stores 0 for a text that the ENUM does not have, and shows it as an empty text.
    return { type: enumType(values), fromLog: (value) => values[(value as number) - 1] ?? "", fromText: utf8 };
  }
  if (word === "SET") return setFormat(column.values);
  if (word === "JSON" && !modes.isMariadb) return jsonFormat;
  if (word === "VECTOR") return vectorFormat;
  const decode = textDecoding(column.charsetName);
  const { characterSets } = modes;
  const isUtf8 = decode === textDecoding(null);
  const fromLog = (value: unknown): string =>
    ((isUtf8 ? null : characterSets?.get(column.charsetName)) ?? decode)(value as Buffer);
  return { type: plainType("string"), fromLog, fromText: utf8, isText: true };
}

function setFormat(values: readonly string[]): ColumnFormat {
  const formatSet = (bits: bigint): string =>
    values.filter((_, index) => ((bits >> BigInt(index)) & 1n) === 1n).join(",");
  return { type: enumType(values, "EnumSet"), fromLog: (value) => formatSet(value as bigint), fromText: utf8 };
}

/**
 * The spaces outside of texts in JSON. The server prints some after commas and colons. Without them, a value from a query equals the same value from the
 * binlog.
 */
const jsonSpaces = /("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g;

const jsonFormat: ColumnFormat = {
  type: {
    schema: namedType("string", "data.Json").schema,
    convert: (value) => (typeof value === "string" ? value : jsonText(readJson(value as Buffer))),
  },
  fromLog: same,
  fromText: (text) => utf8(text).replace(jsonSpaces, "$1"),
};

const vectorFormat: ColumnFormat = {
  type: {
    schema: arrayOf(schemaOf("float32"), { name: "io.debezium.data.FloatVector", version: 1 }),
    convert(value) {
      const bytes = value as Buffer;
      return Array.from({ length: bytes.length >> 2 }, (_, index) => bytes.readFloatLE(index * 4));
    },
  },
  fromLog: same,
  fromText: same,
};
