// Searches a collection for a value of another type than its elements or keys, such as an INT among DECIMALs.
import { timeZone, utc } from "@blumfeld/core/java";
import type { RunContext, TypedExpression } from "../../expressions/typed.ts";
import { isSameType, type SqlType } from "../../types/index.ts";
import { type Key, keyOf } from "../../values/key.ts";
import type { Value } from "../../values/value.ts";
import { casterOf } from "../cast/caster.ts";
import { converted } from "../cast/convert.ts";
import { changeTestOf } from "../cast/losses.ts";

/** The type of an array's elements or of a map's keys. */
export function searchedTypeOf(collection: SqlType): SqlType {
  if (collection.kind === "MAP") return collection.key;
  return collection.kind === "ARRAY" ? collection.element : collection;
}

/**
 * Makes the function that returns the key of the elements that are equal to a value. It returns undefined if their type
 * cannot hold the value: rounded or truncated, it would match an element that it differs from.
 */
export function wantedKeyOf(from: SqlType, to: SqlType, context: RunContext): (value: Value) => Key | undefined {
  const key = keyOf(to);
  if (from.kind === "NULL" || isSameType(from, to, false)) return key;
  const zone = timeZone(context.timeZone) ?? utc;
  const cast = casterOf(from, to, zone);
  const isChanged = changeTestOf(from, to, zone);
  return (value) => {
    if (value === null) return null;
    const result = cast?.(value);
    return result === undefined || isChanged?.(value, result) ? undefined : key(result);
  };
}

/** Shows the searched value with the type of the elements, as Flink's plans do. */
export const shownSearch = ([collection, value]: readonly TypedExpression[]): readonly TypedExpression[] => [
  collection!,
  converted(value!, searchedTypeOf(collection!.type)),
];
