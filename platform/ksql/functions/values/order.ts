// The order and the equality of values, as Java's `compareTo` and `equals` have them.
import { keyOf, type Value } from "@blumfeld/sql/values";
import type { SqlType } from "../../base/types.ts";
import { isNested } from "./families.ts";

export type Order = (one: Value, other: Value) => number;

const plainOrder: Order = (one, other) => (one! < other! ? -1 : one! > other! ? 1 : 0);

/** Compares two DOUBLEs as Java does: NaN is the greatest, and −0 is less than 0. */
function doubleOrder(one: number, other: number): number {
  if (one < other) return -1;
  if (one > other) return 1;
  // Dividing 1 by a zero gives an infinity with its sign, which tells −0 from 0.
  if (one === other) return one === 0 ? plainOrder(1 / one, 1 / other) : 0;
  return Number(Number.isNaN(one)) - Number(Number.isNaN(other));
}

/** Compares BYTES as Java does, whose bytes have a sign. Flipping the top bit makes 0x80 (-128) the least. */
function bytesOrder(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length);
  for (let at = 0; at < length; at++) if (one[at] !== other[at]) return (one[at]! ^ 0x80) - (other[at]! ^ 0x80);
  return one.length - other.length;
}

/** Compares values that are not null. Null: the type has no order. */
export function orderOf(type: SqlType): Order | null {
  if (isNested(type)) return null;
  return (type.kind === "DOUBLE" ? doubleOrder : type.kind === "VARBINARY" ? bytesOrder : plainOrder) as Order;
}

/** Returns the test for equal values of a type. Unlike with `=`, null equals null, and NaN equals NaN. */
export function sameOf(type: SqlType): (one: Value, other: Value) => boolean {
  if (!isNested(type) && type.kind !== "VARBINARY") return Object.is;
  const key = keyOf(type);
  return (one, other) => key(one) === key(other);
}

/** Returns the function that keeps the first of equal values. */
export function distinctOf(type: SqlType): (values: readonly Value[]) => Value[] {
  const key = keyOf(type);
  return (values) => {
    const seen = new Set<unknown>();
    const distinct: Value[] = [];
    for (const value of values) {
      const identity = key(value);
      if (seen.has(identity)) continue;
      seen.add(identity);
      distinct.push(value);
    }
    return distinct;
  };
}
