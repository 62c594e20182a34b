// The frame of a function with OVER: the rows around the current one that the function sees.
import type { RowFunction, RowOrder } from "../base/row.ts";
import type { RowList } from "./partition-rows.ts";

export interface Frame {
  /**
   * ROWS counts rows. RANGE measures the distance in the value of ORDER BY, and always includes all rows that are equal by ORDER BY to the first or the last
   * row of the frame.
   */
  readonly unit: "ROWS" | "RANGE";
  /**
   * The distance from the current row to the first row of the frame, and to the last one. Negative numbers mean PRECEDING, positive ones FOLLOWING, and 0 is
   * CURRENT ROW. Infinity stands for UNBOUNDED.
   */
  readonly from: number | bigint;
  readonly to: number | bigint;
}

export interface FrameOptions {
  readonly frame: Frame;
  readonly order: RowOrder;
  /**
   * For RANGE with a distance: returns the row's value of ORDER BY as a number, or null for NULL and NaN, which have no distance to anything. For DESC the
   * number is negated, so that it always rises from row to row. The rows without a number come before or after all others.
   */
  readonly rangeOf: RowFunction<number | bigint | null> | null;
}

/** Where a row is in its ordered partition. */
export interface RowPlace {
  readonly rows: RowList;
  readonly at: number;
  /** The rows that are equal to it by ORDER BY: from `firstEqual` up to, but not including, `afterEqual`. */
  readonly firstEqual: number;
  readonly afterEqual: number;
}

/** Returns the indexes of the first and the last row in a row's frame. If the last index is lower than the first one, the frame is empty. */
export function frameAt(place: RowPlace, options: FrameOptions): [number, number] {
  const { from, to, unit } = options.frame;
  const start = unit === "ROWS" ? place.at + Number(from) : rangeStart(place, from, options);
  const end = unit === "ROWS" ? place.at + Number(to) : rangeEnd(place, to, options);
  return [Math.max(start, 0), Math.min(end, place.rows.length - 1)];
}

function rangeStart({ at, firstEqual, rows }: RowPlace, distance: number | bigint, options: FrameOptions): number {
  if (distance === Number.NEGATIVE_INFINITY) return 0;
  const limit = distance === 0 ? null : limitOf(rows, at, distance, options);
  return limit === null ? firstEqual : firstPlace(rows, at, options, (value) => value >= limit);
}

function rangeEnd({ afterEqual, at, rows }: RowPlace, distance: number | bigint, options: FrameOptions): number {
  if (distance === Number.POSITIVE_INFINITY) return rows.length - 1;
  const limit = distance === 0 ? null : limitOf(rows, at, distance, options);
  return (limit === null ? afterEqual : firstPlace(rows, at, options, (value) => value > limit)) - 1;
}

/**
 * Returns the value of ORDER BY at which the frame of a RANGE begins or ends. Null if the current row has NULL or NaN there: this end of the frame is then
 * at the first or last row that has the same.
 */
function limitOf(
  rows: RowList,
  at: number,
  distance: number | bigint,
  { rangeOf }: FrameOptions,
): number | bigint | null {
  const value = rangeOf!(rows.at(at)!);
  if (value === null) return null;
  return isWhole(value) && isWhole(distance) ? BigInt(value) + BigInt(distance) : Number(value) + Number(distance);
}

const isWhole = (value: number | bigint): boolean => typeof value === "bigint" || Number.isSafeInteger(value);

/**
 * Calls `isInside` with the rows' values of ORDER BY. Returns the index of the first row for which it returns true. It must then return true for all later rows
 * too. The row `at` has a number, so it tells on which side of all numbers a row without one lies.
 */
function firstPlace(
  rows: RowList,
  at: number,
  { rangeOf }: FrameOptions,
  isInside: (value: number | bigint) => boolean,
): number {
  let from = 0;
  let to = rows.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    const value = rangeOf!(rows.at(middle)!);
    if (value === null ? middle > at : isInside(value)) to = middle;
    else from = middle + 1;
  }
  return from;
}
