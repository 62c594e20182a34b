// The types that a column may get when values no longer fit it, and what becomes of the values that it has.
//
// `have` is a column's present type, and `want` is the type that a new value needs.
import { DataError, Decimal } from "@blumfeld/connect";
import { hyphenated } from "@blumfeld/core/base";
import { dayMs } from "@blumfeld/core/java";
import {
  childrenOf,
  type Field,
  kindOf,
  nestedType,
  parametersOf,
  type Row,
  recordNameOf,
  type Type,
} from "@blumfeld/iceberg/format";
import { rowConverter } from "./row-converter.ts";

/** A type as a string. It is equal for types that differ only in their ids, and in which fields are required. */
export function typeText(type: Type): string {
  if (typeof type === "string") return type.replaceAll(" ", "");
  const inner = childrenOf(type).map((one) => `${recordNameOf(one)}:${typeText(one.type)}`);
  return `${type.type}<${inner.join(",")}>`;
}

export const isNumber = (type: Type): boolean => /^(int|long|float|double|decimal)$/.test(kindOf(type));

/**
 * Rebuilds the nested type `have`, and lets `choose` pick each child's type from its own and from that of the child
 * with the same name in `want`. Both types are of one kind: structs, lists or maps.
 */
function withChildren(have: Exclude<Type, string>, want: Type, choose: (have: Type, want: Type) => Type): Type {
  const wanted = new Map(childrenOf(want).map(({ name, type }) => [name, type]));
  const children = childrenOf(have).map((one) => ({
    ...one,
    type: choose(one.type, wanted.get(recordNameOf(one)) ?? one.type),
  }));
  return nestedType(have.type, children);
}

/** Walks both types, and lets `choose` decide wherever they differ. */
function combined(have: Type, want: Type, choose: (have: Type, want: Type) => Type): Type {
  if (typeof have === "string" || kindOf(want) !== have.type) return have === want ? have : choose(have, want);
  return withChildren(have, want, (one, other) => combined(one, other, choose));
}

/**
 * Widens an integer column to a double, and a date column to a timestamp. A date column may also become a string, since
 * its first values may only have looked like dates. Other types stay.
 */
function wider(have: Type, want: Type): Type {
  if ((have === "int" || have === "long") && (want === "float" || want === "double")) return "double";
  return have === "date" && /^(timestamp|string)/.test(kindOf(want)) ? want : have;
}

/** The type that holds the numbers and times of both. */
export const widerType = (have: Type, want: Type): Type => combined(have, want, wider);

/** Like `widerType`, with a string wherever the two have nothing else in common. */
export const commonType = (have: Type, want: Type): Type =>
  combined(have, want, (one, other) => (isNumber(one) && isNumber(other) ? wider(one, other) : "string"));

/**
 * Replaces each list of strings in `have` by the list that `want` has in its place. A list that was empty when its
 * column was created was taken for one of strings, and this corrects that guess.
 */
export function withWantedElements(have: Type, want: Type): Type {
  if (typeof have === "string" || kindOf(want) !== have.type) return have;
  if (have.type === "list" && have.element === "string") return want;
  return withChildren(have, want, withWantedElements);
}

/**
 * Returns the test of whether a stored value has only nulls wherever the two types differ. Such a value loses nothing
 * when its column changes from the one type to the other.
 */
export function nullsTest(from: Type, to: Type): (stored: unknown) => boolean {
  if (typeText(from) === typeText(to)) return () => true;
  if (typeof from === "string" || kindOf(to) !== from.type) return (stored) => stored === null;
  const others = childrenOf(to);
  const tests = childrenOf(from).map(({ type }, at) => nullsTest(type, others[at]?.type ?? type));
  const testAll = (values: unknown): boolean => tests.every((test, at) => test((values as Row)[at]));
  if (from.type === "struct") return (stored) => stored === null || testAll(stored);
  const testItem = from.type === "list" ? tests[0]! : testAll;
  return (stored) => stored === null || (stored as Row).every(testItem);
}

function isoText(ms: number): string {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) throw new DataError("the time is beyond the years that can be converted");
  return date.toISOString();
}

/**
 * Writes microseconds since 1970 in ISO 8601 without a zone. Date knows only milliseconds, so the `rest` (0 to 999,
 * also before 1970) is appended as three more digits unless it is 0.
 */
function timestampText(micros: bigint): string {
  const rest = ((micros % 1000n) + 1000n) % 1000n;
  const digits = rest === 0n ? "" : String(rest).padStart(3, "0");
  return isoText(Number((micros - rest) / 1000n)).slice(0, -1) + digits;
}

/**
 * Turns a stored value into one that a record without a schema could have, so that the converters for records can take
 * it.
 */
function plainOf(type: Type, stored: unknown): unknown {
  if (stored === null) return null;
  // A list's only child is its element. A map's children are its key and its value.
  const [first, second] = childrenOf(type);
  switch (kindOf(type)) {
    case "int":
      return BigInt(stored as number);
    case "decimal":
      return new Decimal(stored as bigint, parametersOf(type as string)[1]!);
    case "date":
      return isoText((stored as number) * dayMs).split("T")[0];
    case "time":
      return timestampText(stored as bigint).split("T")[1];
    case "timestamp":
      return timestampText(stored as bigint);
    case "timestamptz":
      return `${timestampText(stored as bigint)}Z`;
    case "uuid":
      return hyphenated(Buffer.from(stored as Uint8Array).toString("hex"));
    case "list":
      return (stored as Row).map((item) => plainOf(first!.type, item));
    case "map":
      return new Map((stored as Row[]).map(([key, item]) => [plainOf(first!.type, key), plainOf(second!.type, item)]));
    case "struct":
      return Object.fromEntries(
        childrenOf(type).flatMap((one, at) =>
          (stored as Row)[at] === null ? [] : [[recordNameOf(one), plainOf(one.type, (stored as Row)[at])]],
        ),
      );
    default:
      return stored;
  }
}

/**
 * Returns the function that converts a stored value of the type `from` for another column. Its result is undefined if
 * that would lose anything. The value is wrapped in a record with one field, so that the converter for records can do
 * the work.
 */
export function storedConverter(from: Type, { required, type }: Field): (stored: unknown) => unknown {
  const onUnknown = (path: string): never => {
    throw new DataError(`the field ${path} would be lost`);
  };
  const fields = [{ id: 0, name: "value", required, type }];
  const convert = rowConverter({ type: "struct", fields }, null, { nameKey: String, isEvolving: false, onUnknown });
  return (stored) => {
    try {
      return convert({ value: plainOf(from, stored) })[0];
    } catch (error) {
      if (error instanceof DataError) return undefined;
      throw error;
    }
  };
}
