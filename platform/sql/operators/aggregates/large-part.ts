// How an aggregate function lets its operator store the values of a large group, such as those of COUNT(DISTINCT).
import type { RowKey } from "../base/keys.ts";
import type { Detached } from "../state/value-codec.ts";

/** Values that are records of their own. An accumulator that has them is a list with them as its second element. */
export interface LargePart extends Detached {
  /** 0 if it is empty. */
  readonly size: number;
  /** The first value by `isBefore`; null if there is none. */
  readonly first: unknown;
  /** Adds a value `by` times, or removes it if that is negative. A set returns the value's new count. */
  change(value: unknown, by: number): number;
  /** The values of a set. A list returns none. */
  counts(): Iterable<readonly [value: unknown, count: number]>;
}

export interface LargeValues {
  /** A set has each value once, with its count. A list has a value as often as it was added, in that order. */
  readonly kind: "set" | "list" | "reversedList";
  /** Equal values have the same key. */
  keyOf(value: unknown): RowKey;
  /** For a set whose first value is needed. */
  readonly isBefore?: (one: unknown, other: unknown) => boolean;
  /** How many values an accumulator without a large part has. */
  sizeOf(accumulator: unknown): number;
  /** Returns an accumulator with the same result that uses `part`, and the values that the caller must add to `part`. */
  detach(
    accumulator: unknown,
    part: LargePart,
  ): readonly [accumulator: unknown, values: Iterable<readonly [value: unknown, count: number]>];
  /** Merges one value of a set into an accumulator, and returns that. Missing: the result depends on the order, which a set forgets. */
  merge?(accumulator: unknown, value: unknown, count: number): unknown;
}
