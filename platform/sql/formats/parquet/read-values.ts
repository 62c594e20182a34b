// Converts the values of a Parquet file to those of a table's columns. The library would turn decimals into doubles,
// timestamps into milliseconds and the keys of maps into strings, so it is asked for the stored values instead.

import type { TimeZone } from "@blumfeld/core/java";
import { dayMs, decimalText, integerOfBytes } from "@blumfeld/core/java";
import type { SchemaElement, SchemaTree } from "hyparquet";
import { intType, type SqlType, typeText } from "../../types/index.ts";
import { withPrecision } from "../../values/calendar.ts";
import { fitsDecimal, rescale } from "../../values/decimal.ts";
import type { Row, Value, Whole } from "../../values/value.ts";
import { whole } from "../../values/whole.ts";
import { utf8Text } from "../base/records.ts";
import type { FormatColumn, FormatTable } from "../format.ts";
import { unitDigits } from "./write-values.ts";

type Read = (stored: unknown) => Value;
type Struct = Readonly<Record<string, unknown>>;

interface Context {
  readonly table: FormatTable;
  readonly int96Zone: TimeZone;
}

/** The element without the annotations by which the library converts values. It still assembles lists. */
export function withoutMeanings({ converted_type, logical_type: _, ...element }: SchemaElement): SchemaElement {
  return converted_type === "LIST" ? { ...element, converted_type } : element;
}

/** `columns` are the file's columns that `toRow` needs. Throws if a column of the file does not fit the table's. */
export function parquetRowReader(
  root: SchemaTree,
  table: FormatTable,
  wanted: readonly number[],
  int96Zone: TimeZone,
): { columns: string[]; toRow: (stored: Struct) => Row } {
  if (table.columns.every(({ name }) => childOf(root, name) === undefined))
    throw new Error(
      `it has none of the table's columns, but ${root.children.map(({ element }) => element.name).join(", ")}`,
    );
  const fields = wanted.map((place) => table.columns[place]!);
  return {
    columns: fields.flatMap(({ name }) => childOf(root, name)?.element.name ?? []),
    toRow: structReader(root, fields, "", { table, int96Zone }),
  };
}

const childOf = ({ children }: SchemaTree, name: string): SchemaTree | undefined =>
  children.find(({ element }) => element.name === name) ??
  children.find(({ element }) => element.name.toLowerCase() === name.toLowerCase());

function structReader(
  group: SchemaTree,
  fields: readonly FormatColumn[],
  prefix: string,
  context: Context,
): (stored: Struct) => Row {
  const readers = fields.map(({ name, type }): ((stored: Struct) => Value) => {
    const child = childOf(group, name);
    if (child === undefined && !type.nullable) throw new Error(`it has no column ${prefix}${name}, which is NOT NULL`);
    if (child === undefined) return () => null;
    const read = readerOf(child, type, prefix + name, context, child.element.repetition_type === "REPEATED");
    return (stored) => read(stored[child.element.name]);
  });
  return (stored) => readers.map((read) => read(stored));
}

/** `isList`: the field is repeated, and the values are lists of it. */
function readerOf(field: SchemaTree, type: SqlType, path: string, context: Context, isList = false): Read {
  const isLeaf = field.children.length === 0 && !isList;
  const read = isLeaf
    ? leafReader(field.element, type, path, context)
    : groupReader(field, type, path, context, isList);
  if (read === null)
    throw new Error(`its column ${path} is ${meaningOf(field.element)}, which cannot be read as ${typeText(type)}`);
  return (stored) => {
    if (stored !== null && stored !== undefined) return read(stored);
    if (type.nullable) return null;
    throw new Error(`${path} is NULL in a row, but declared NOT NULL`);
  };
}

function groupReader(field: SchemaTree, type: SqlType, path: string, context: Context, isList: boolean): Read | null {
  const [inner] = field.children;
  const isRepeating = field.children.length === 1 && inner!.element.repetition_type === "REPEATED";
  const listIn = (stored: unknown): unknown[] =>
    Array.isArray(stored) ? stored : (((stored as Struct)[inner!.element.name] as unknown[] | undefined) ?? []);
  if (type.kind === "ARRAY" && (isList || (isRepeating && field.element.converted_type === "LIST"))) {
    // Old writers leave out the middle one of a list's three levels, or the outer two.
    const element = isList ? field : inner!.children.length === 1 ? inner!.children[0]! : inner!;
    const read = readerOf(element, type.element, `${path}[]`, context);
    return (stored) => Array.from(listIn(stored), read);
  }
  if (isList) return null;
  if ((type.kind === "MAP" || type.kind === "MULTISET") && isRepeating && inner!.children.length === 2) {
    const types = type.kind === "MAP" ? [type.key, type.value] : [type.element, intType];
    const [keysOf, valuesOf] = inner!.children.map((part, at) => {
      const read = readerOf(part, types[at]!, `${path}.${part.element.name}`, context);
      return (stored: unknown) => listIn(stored).map((pair) => read((pair as Struct)[part.element.name]));
    });
    return (stored) => ({ keys: keysOf!(stored), values: valuesOf!(stored) });
  }
  const isStruct = field.element.converted_type === undefined && field.element.logical_type === undefined;
  return type.kind === "ROW" && isStruct ? (structReader(field, type.fields, `${path}.`, context) as Read) : null;
}

/** What a field holds, such as `DATE`, `UINT_32` or `BYTE_ARRAY`. */
function meaningOf({ converted_type, logical_type, type }: SchemaElement): string {
  if (logical_type?.type === "INTEGER") return `${logical_type.isSigned ? "INT" : "UINT"}_${logical_type.bitWidth}`;
  if (logical_type?.type === "TIMESTAMP" || logical_type?.type === "TIME")
    return `${logical_type.type}_${logical_type.unit}`;
  return logical_type?.type ?? converted_type ?? type ?? "a struct";
}

const asBuffer = (stored: unknown): Buffer => {
  const { buffer, byteLength, byteOffset } = stored as Uint8Array;
  return Buffer.from(buffer, byteOffset, byteLength);
};

/** Reads integers and decimals, as their digits and scale. Null: the field has neither. */
function exactOf(element: SchemaElement, meaning: string): { read: (stored: unknown) => Whole; scale: number } | null {
  if (meaning !== "DECIMAL" && !/^U?INT(?:_\d+|32|64)$/.test(meaning)) return null;
  const scale = element.logical_type?.type === "DECIMAL" ? element.logical_type.scale : (element.scale ?? 0);
  const isUnsigned = meaning.startsWith("U");
  const read = (stored: unknown): Whole => {
    if (typeof stored === "number") return isUnsigned ? stored >>> 0 : stored;
    if (typeof stored === "bigint") return whole(isUnsigned ? BigInt.asUintN(64, stored) : stored);
    return whole(integerOfBytes(asBuffer(stored)));
  };
  return { read, scale };
}

const integerBits: Readonly<Partial<Record<SqlType["kind"], number>>> = {
  TINYINT: 8,
  SMALLINT: 16,
  INT: 32,
  BIGINT: 64,
};

function exactReader(element: SchemaElement, meaning: string, type: SqlType, path: string): Read | null {
  const exact = exactOf(element, meaning);
  const scale = type.kind === "DECIMAL" ? type.scale : 0;
  if (exact === null || exact.scale > scale) return null;
  const limit = 2 ** ((integerBits[type.kind] ?? 0) - 1);
  return (stored) => {
    const digits = exact.read(stored);
    const value = rescale(digits, exact.scale, scale);
    if (type.kind === "DECIMAL" ? fitsDecimal(value, type.precision) : value >= -limit && value < limit) return value;
    throw new Error(`${path} is ${decimalText(digits, exact.scale)} in a row, which does not fit ${typeText(type)}`);
  };
}

function leafReader(element: SchemaElement, type: SqlType, path: string, { int96Zone, table }: Context): Read | null {
  const meaning = meaningOf(element);
  // A column in which a writer has seen only nulls.
  if (meaning === "NULL") return () => null;
  if (type.kind === "DECIMAL" || type.kind in integerBits) return exactReader(element, meaning, type, path);
  const digits = unitDigits[meaning.split("_")[1] as keyof typeof unitDigits];
  switch (type.kind) {
    case "BOOLEAN":
    case "DATE":
    case "FLOAT":
      return meaning === type.kind ? (stored) => stored as Value : null;
    case "DOUBLE":
      return /^(?:DOUBLE|FLOAT|INT32|INT_(?:8|16|32))$/.test(meaning) ? Number : null;
    case "CHAR":
    case "VARCHAR":
      if (meaning === "UUID")
        return (stored) =>
          asBuffer(stored)
            .toString("hex")
            .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
      return /^(?:STRING|UTF8|ENUM|JSON|BYTE_ARRAY)$/.test(meaning)
        ? (stored) => utf8Text(asBuffer(stored), table)
        : null;
    case "BINARY":
    case "VARBINARY":
      return element.type?.endsWith("BYTE_ARRAY") ? (stored) => Buffer.from(stored as Uint8Array) : null;
    case "TIME":
      return meaning.startsWith("TIME_") ? (stored) => Math.floor(Number(stored) / 10 ** (digits - 3)) % dayMs : null;
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ": {
      if (meaning.startsWith("TIMESTAMP_"))
        return (stored) => withPrecision(whole(stored as bigint), digits, type.precision);
      const shiftOf = (nanos: bigint): bigint =>
        type.kind === "TIMESTAMP" ? BigInt(int96Zone.offsetAt(Number(nanos / 1_000_000n))) * 1_000_000n : 0n;
      return meaning === "INT96"
        ? (stored) => withPrecision(whole((stored as bigint) + shiftOf(stored as bigint)), 9, type.precision)
        : null;
    }
    default:
      return null;
  }
}
