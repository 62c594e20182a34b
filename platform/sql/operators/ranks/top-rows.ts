// Keeps the rows of one partition in the order of ORDER BY. Rows that are equal by ORDER BY stay in the order of their arrival.

import type { Row, RowOrder } from "../base/row.ts";
import type { KeyedRow } from "../state/rows-by-key.ts";

/** Returns the index at which a new row belongs: after all rows that come before it or are equal to it by ORDER BY. */
export function placeFor(rows: readonly KeyedRow[], row: Row, order: RowOrder): number {
  let from = 0;
  let to = rows.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    if (order(row, rows[middle]!.row) < 0) to = middle;
    else from = middle + 1;
  }
  return from;
}

/** Returns the index of the first row that is equal to `row` by ORDER BY, or comes after it. */
export function firstPlaceOf(rows: readonly KeyedRow[], row: Row, order: RowOrder): number {
  let from = 0;
  let to = rows.length;
  while (from < to) {
    const middle = (from + to) >> 1;
    if (order(rows[middle]!.row, row) < 0) from = middle + 1;
    else to = middle;
  }
  return from;
}
