// Makes keys for a Map from rows: rows with equal values in the key's columns get the same key.
import type { Row, RowFunction } from "./row.ts";

/** A key that `===` compares by its value, so that it can be the key of a Map. */
export type RowKey = null | boolean | number | bigint | string;

/** Appends a text for a value. Two values of one type have the same text only if they are equal. */
function appendValue(text: string, value: unknown): string {
  switch (typeof value) {
    case "string":
      return `${text}${value.length}:${value}`;
    case "number":
    case "bigint":
    case "boolean":
      return `${text}${value};`;
  }
  if (value === null || value === undefined) return `${text}~`;
  if (value instanceof Uint8Array) return `${text}${value.length}'${Buffer.from(value).toString("latin1")}`;
  if (Array.isArray(value)) {
    let whole = `${text}[`;
    for (const element of value) whole = appendValue(whole, element);
    return `${whole}]`;
  }
  // Dates, Maps and Sets occur only in programs with data streams.
  if (value instanceof Date) return `${text}@${value.getTime()};`;
  if (value instanceof Map) return appendMap(text, [...value.keys()], [...value.values()]);
  if (value instanceof Set) return appendMap(text, [...value], [...value]);
  const { keys, values } = value as { readonly keys?: unknown; readonly values?: unknown };
  return Array.isArray(keys) && Array.isArray(values) ? appendMap(text, keys, values) : appendObject(text, value);
}

/** Sorts the properties by name. Two objects with the same properties then get the same text, whatever order the properties have. */
function appendObject(text: string, value: object): string {
  let whole = `${text}{`;
  const properties = Object.entries(value);
  if (properties.length > 1) properties.sort(([one], [other]) => (one < other ? -1 : 1));
  for (const [name, part] of properties) whole = appendValue(appendValue(whole, name), part);
  return `${whole}}`;
}

/** The entries are sorted, because two SQL maps are equal if they have the same entries in any order. */
function appendMap(text: string, keys: readonly unknown[], values: readonly unknown[]): string {
  const entries = keys.map((key, at) => appendValue(appendValue("", key), values[at]));
  return `${text}(${entries.sort().join("")})`;
}

/** The key for a single value. Numbers, strings and other primitive values are used as they are. */
export function keyOfValue(value: unknown): RowKey {
  if (typeof value !== "object" || value === null) return value as RowKey;
  return appendValue("", value);
}

/** The key for a whole row, in which the values of all columns count. */
export function keyOfRow(row: Row): RowKey {
  let text = "";
  for (let at = 0; at < row.length; at++) text = appendValue(text, row[at]);
  return text;
}

/** Makes the function that returns a row's key from the values of some columns. Without columns, all rows have the same key. */
export function keyOfColumns(columns: readonly number[]): RowFunction<RowKey> {
  const [first, second] = columns;
  if (first === undefined) return () => 0;
  if (second === undefined) return (row) => keyOfValue(row[first]);
  if (columns.length === 2) return (row) => appendValue(appendValue("", row[first]), row[second]);
  return (row) => {
    let text = "";
    for (let at = 0; at < columns.length; at++) text = appendValue(text, row[columns[at]!]);
    return text;
  };
}

/** Whether a Map takes two keys for the same one. */
export const areKeysEqual = (one: unknown, other: unknown): boolean => one === other || Object.is(one, other);

/** Some order in which the same keys follow each other. */
export function compareKeys(one: RowKey, other: RowKey): number {
  if (areKeysEqual(one, other)) return 0;
  if (typeof one !== typeof other) return typeof one < typeof other ? -1 : 1;
  return one! < other! || Number.isNaN(other) ? -1 : 1;
}

/** Whether two values of one type are equal. */
export function areEqual(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return false;
  return appendValue("", one) === appendValue("", other);
}

export function areRowsEqual(one: Row, other: Row): boolean {
  if (one === other) return true;
  for (let at = 0; at < one.length; at++) if (!areEqual(one[at], other[at])) return false;
  return true;
}
