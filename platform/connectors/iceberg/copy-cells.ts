// Makes the cells of `blum verify` from the values of a table's data file. Does no I/O. That command compares a table
// with its source, and a cell is a value in the common form in which both sides are compared. The "plain path" makes a
// JavaScript value first, and a shortcut writes the cell straight from the file's bytes.
import { type CellWriter, Decimal, type Schema } from "@blumfeld/connect";
import { childrenOf, type FileColumn, parametersOf, type Row, recordNameOf, type Type } from "@blumfeld/iceberg";
import { kindOf as kindOfType } from "@blumfeld/iceberg/format";
import { dayNanos } from "../base/meanings.ts";
import {
  arrayCellOf,
  type CellOf,
  daysFinite,
  isTime,
  kindOf,
  mapCellOf,
  plainCellOf,
  structCellOf,
  unitOf,
} from "../compare/cells.ts";

type Stored = NonNullable<FileColumn["stored"]>;

/** Writes the cell of the value that begins at `start`. Returns false if it leaves this value to the plain path. */
export type Shortcut = (start: number, writer: CellWriter) => boolean;

/**
 * Returns the function that turns a stored value of this Iceberg type into a cell, or null if the type cannot hold the
 * source's values. `exact` is the schema that represents the source's column without loss. `sent` is the schema that
 * the records had, which gives the unit of a time that the table stores as a plain number.
 */
export function storedCellOf(type: Type, exact: Schema, sent: Schema): CellOf | null {
  const kind = kindOf(exact);
  const storedKind = kindOfType(type);
  if (kind === "document") {
    const cellOf = plainCellOf(kind, {});
    return (value) => cellOf(documentOf(type, value));
  }
  if (typeof type === "string") {
    if (/^(array|map|struct)$/.test(kind)) return null;
    const isTimeType = /^(date|time)/.test(storedKind);
    if (isTimeType && !isTime(kind)) return null;
    const storedUnitNanos = storedKind === "date" ? dayNanos : 1000n;
    const unitNanos = isTimeType ? storedUnitNanos : unitOf(sent);
    return plainCellOf(kind, { unitNanos, scale: storedKind === "decimal" ? parametersOf(type)[1]! : 0 });
  }
  const children = childrenOf(type);
  if (storedKind === "struct" && kind === "number") {
    // Debezium sends a decimal without a fixed scale as a struct of `scale` and `value`, and the table has stored that
    // struct.
    const scaleAt = children.findIndex(({ name }) => name === "scale");
    const valueAt = children.findIndex(({ name }) => name === "value");
    const cellOf = plainCellOf(kind, {});
    return (value) => cellOf({ scale: (value as unknown[])[scaleAt], value: (value as unknown[])[valueAt] });
  }
  if (kind !== (storedKind === "list" ? "array" : storedKind)) return null;
  if (kind === "struct") {
    const members = exact.fields!.flatMap(({ name, schema }) => {
      const at = children.findIndex((child) => child.name === name);
      const cellOf = at < 0 ? null : storedCellOf(children[at]!.type, schema, schema);
      return cellOf === null ? [] : [[at, cellOf] as const];
    });
    return members.length === exact.fields!.length ? structCellOf(members) : null;
  }
  // What remains is a list or a map. Its last child is the element or the value.
  const item = storedCellOf(children.at(-1)!.type, exact.valueSchema!, sent.valueSchema!);
  if (item === null || kind === "array") return item && arrayCellOf(item);
  const key = storedCellOf(children[0]!.type, exact.keySchema!, sent.keySchema!);
  return key && mapCellOf(key, item);
}

/**
 * Converts a stored value for comparison with a schemaless document, such as one of MongoDB. Structs and maps become
 * Maps by name, and decimals become Decimals. A timestamp, which is stored in microseconds, becomes a Decimal that
 * counts milliseconds.
 */
function documentOf(type: Type, value: unknown): unknown {
  if (value === null) return null;
  const children = childrenOf(type);
  const itemType = children.at(-1)?.type;
  switch (kindOfType(type)) {
    case "struct":
      return new Map(children.map((child, at) => [recordNameOf(child), documentOf(child.type, (value as Row)[at])]));
    case "map":
      return new Map((value as Row[]).map(([name, item]) => [String(name), documentOf(itemType!, item)]));
    case "list":
      return (value as Row).map((item) => documentOf(itemType!, item));
    case "decimal":
      return new Decimal(value as bigint, parametersOf(type as string)[1]!);
    case "timestamp":
    case "timestamptz":
      return new Decimal(value as bigint, 3);
    default:
      return value;
  }
}

/**
 * Returns a function that writes cells straight from the stored bytes, without making JavaScript values. Null if the
 * type has none.
 */
export function shortcutOf(type: Type, exact: Schema, stored: Stored): Shortcut | null {
  const scale = kindOfType(type) === "decimal" ? parametersOf(type as string)[1]! : 0;
  switch (`${kindOf(exact)} as ${kindOfType(type)}`) {
    case "string as string":
      return stored.isText ? textShortcut(stored) : null;
    case "number as int":
    case "number as long":
    case "number as decimal":
    case "time as time":
    case "timestamp as timestamp":
    case "timestamp as timestamptz":
    case "instant as timestamptz":
      return numberShortcut(stored, scale, Number.MAX_SAFE_INTEGER);
    // A larger count of days may stand for infinity, which only the plain path recognizes.
    case "date as date":
      return numberShortcut(stored, 0, daysFinite - 1);
    default:
      return null;
  }
}

/** The shortcut for strings, which copies their UTF-8 bytes. It handles every value, and so always returns true. */
function textShortcut(stored: Stored): Shortcut {
  return (start, writer) => {
    writer.utf8(stored.view, start, stored.endOf(start));
    return true;
  };
}

/**
 * The shortcut for integers, decimals and times. It leaves values above `sizeMax` to the plain path. Null if the
 * column's Parquet type is not an integer that it can read.
 */
function numberShortcut(stored: Stored, scale: number, sizeMax: number): Shortcut | null {
  const { physical, width } = stored;
  const isFixed = physical === "FIXED_LEN_BYTE_ARRAY";
  if (isFixed ? width < 8 : physical !== "INT32" && physical !== "INT64") return null;
  return (start, writer) => {
    const { view } = stored;
    let number: number;
    if (isFixed) number = bigEndianAt(view, start, start + width);
    else if (width === 4) number = view.getInt32(start, true);
    else number = view.getInt32(start + 4, true) * 2 ** 32 + view.getUint32(start, true);
    if (Math.abs(number) > sizeMax) return false;
    writer.number(number, scale);
    return true;
  };
}

/**
 * Reads a signed big-endian integer of eight bytes or more. The result is exact if it is a safe integer. The bytes
 * before the last eight may only repeat the sign (`upper >> 31` is 0 or -1); otherwise the result is infinity.
 */
function bigEndianAt(view: DataView, start: number, end: number): number {
  const upper = view.getInt32(end - 8);
  for (let at = start; at < end - 8; at++) if (view.getInt8(at) !== upper >> 31) return Number.POSITIVE_INFINITY;
  return upper * 2 ** 32 + view.getUint32(end - 4);
}
