// What CAST does with a value.
import { dayMs } from "@blumfeld/core/java";
import {
  cutScale,
  decimalToNumber,
  floorDivideWhole,
  floorRemainderWhole,
  multiplyWhole,
  rescale,
  wrapLong,
} from "@blumfeld/sql/kernels";
import type { MapValue, Row, Value, Whole } from "@blumfeld/sql/values";
import { isSameType, type SqlType } from "../../base/types.ts";
import { parseBase64 } from "./bytes.ts";
import { isNumber } from "./families.ts";
import { entriesOf, mapFrom } from "./maps.ts";
import { checkedDecimal, doubleToInt, doubleToLong, parseNumber, wrapInt } from "./numbers.ts";
import { doubleText, valueText } from "./print.ts";
import { parseDate, parseTime, parseTimestamp } from "./times.ts";

/** Throws if the value has no counterpart in the new type. */
export type Caster = (value: Value) => Value;
type NonNullCaster = (value: never) => Value;

export const unchanged: Caster = (value) => value;

/**
 * Returns the function that casts values from one type to another, and leaves null as it is. Null if there is no such
 * cast.
 */
export function casterOf(from: SqlType, to: SqlType): Caster | null {
  if (from.kind === "NULL" || isSameType(from, to)) return unchanged;
  const cast = nonNullCasterOf(from, to) as Caster | null;
  if (cast === null || cast === unchanged) return cast;
  return (value) => (value === null ? null : cast(value));
}

/** Java's `trim`, which removes spaces and control characters. */
export function trimmed(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text.charCodeAt(start) <= 0x20) start++;
  while (end > start && text.charCodeAt(end - 1) <= 0x20) end--;
  return text.slice(start, end);
}

/** Reads a string as a boolean if it is a beginning of true, yes, false or no, such as 't' or 'Ye'. Otherwise null. */
export function parseBoolean(text: string): boolean | null {
  const word =
    text === "" ? undefined : ["true", "yes", "false", "no"].find((each) => each.startsWith(text.toLowerCase()));
  return word === undefined ? null : word === "true" || word === "yes";
}

const parsers: Readonly<Record<string, (text: string) => Value>> = {
  BOOLEAN: (text) => parseBoolean(text) === true,
  DATE: parseDate,
  TIME: parseTime,
  TIMESTAMP: parseTimestamp,
  VARBINARY: parseBase64,
};

const timeCasters: Readonly<Record<string, (value: Whole) => Value>> = {
  "TIMESTAMP DATE": (ms) => fittedDays(floorDivideWhole(ms, dayMs)),
  "TIMESTAMP TIME": (ms) => floorRemainderWhole(ms, dayMs),
  "DATE TIMESTAMP": (days) => multiplyWhole(days, dayMs),
};

/** Throws if a DATE cannot hold the day. */
export function fittedDays(days: Whole): number {
  if (wrapInt(days) !== days) throw new Error(`the day ${days} is beyond the range of DATE, which has 32 bits`);
  return days;
}

/** Returns the function that casts a value, which is not null, between two types. Null if there is no such cast. */
function nonNullCasterOf(from: SqlType, to: SqlType): NonNullCaster | null {
  if (to.kind === "VARCHAR") return from.kind === "VARBINARY" ? null : (value: Value) => valueText(value, from);
  if (from.kind === "VARCHAR") {
    const parse = isNumber(to) ? (text: string) => parseNumber(text, to) : parsers[to.kind];
    return parse === undefined ? null : (text: string) => parse(trimmed(text));
  }
  if (isNumber(from) && isNumber(to)) return numberCasterOf(from, to);
  return timeCasters[`${from.kind} ${to.kind}`] ?? nestedCasterOf(from, to);
}

/**
 * Returns the cast between two types of numbers. To an integer, the fraction is cut off. Out of range, a DOUBLE becomes
 * the nearest integer, and other numbers wrap around.
 */
function numberCasterOf(from: SqlType, to: SqlType): NonNullCaster {
  if (from.kind === "DOUBLE") {
    if (to.kind === "DECIMAL") return (value: number) => parseNumber(doubleText(value), to);
    return to.kind === "INT" ? doubleToInt : doubleToLong;
  }
  if (from.kind === "INT" && (to.kind === "BIGINT" || to.kind === "DOUBLE")) return unchanged;
  const scale = from.kind === "DECIMAL" ? from.scale : 0;
  if (to.kind === "DECIMAL") return (value: Whole) => checkedDecimal(rescale(value, scale, to.scale), to);
  if (to.kind === "DOUBLE") return (value: Whole) => decimalToNumber(value, scale);
  const wrap = to.kind === "INT" ? wrapInt : wrapLong;
  return (value: Whole) => wrap(cutScale(value, scale, 0));
}

/**
 * Returns the cast of an array, a map or a struct, member by member, or null. A struct's fields are matched by name,
 * and one that the value lacks becomes null.
 */
function nestedCasterOf(from: SqlType, to: SqlType): NonNullCaster | null {
  if (from.kind === "ARRAY" && to.kind === "ARRAY") {
    const cast = casterOf(from.element, to.element);
    return cast && ((elements: Row) => elements.map(cast));
  }
  if (from.kind === "MAP" && to.kind === "MAP") {
    const castKey = casterOf(from.key, to.key);
    const castValue = casterOf(from.value, to.value);
    if (castKey === null || castValue === null) return null;
    return (map: MapValue) =>
      mapFrom(
        entriesOf(map).map(([key, value]) => [castKey(key), castValue(value)]),
        to.key,
      );
  }
  if (from.kind !== "ROW" || to.kind !== "ROW") return null;
  const fields = to.fields.map(({ name, type }) => {
    const index = from.fields.findIndex((field) => field.name === name);
    if (index < 0) return () => null;
    const cast = casterOf(from.fields[index]!.type, type);
    return cast && ((struct: Row) => cast(struct[index]!));
  });
  return fields.includes(null) ? null : (struct: Row) => fields.map((field) => field!(struct));
}
