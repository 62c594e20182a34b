// The rows that a possible match has taken so far, and the functions FIRST and LAST of DEFINE and MEASURES. Possible matches with the same first rows share
// these objects.
import type { Row } from "../base/row.ts";

/** One row of a match, as an entry of a linked list. `before` is the row that the match took before this one. */
export interface TakenRow {
  readonly variable: number;
  readonly row: Row;
  /** The number of the row in its partition. */
  readonly number: number;
  readonly before: TakenRow | null;
}

/** The pattern variables that an expression refers to: one, or several if the name stands for a SUBSET. Null: all variables. */
export type Variables = readonly number[] | null;

const isMeant = (taken: TakenRow, variables: Variables): boolean =>
  variables === null || variables.includes(taken.variable);

/**
 * LAST(A.x, offset): looks only at the rows that these variables have taken. Returns the last of them, or the one that is `offset` rows before the last. Null
 * if there is none.
 */
export function lastOf(taken: TakenRow | null, variables: Variables, offset: number): TakenRow | null {
  let left = offset;
  for (let each = taken; each !== null; each = each.before) if (isMeant(each, variables) && left-- === 0) return each;
  return null;
}

/** All rows that these pattern variables have taken, in the order in which they were taken. */
export function rowsOf(taken: TakenRow | null, variables: Variables): TakenRow[] {
  const rows: TakenRow[] = [];
  for (let each = taken; each !== null; each = each.before) if (isMeant(each, variables)) rows.push(each);
  return rows.reverse();
}

/**
 * FIRST(A.x, offset): looks only at the rows that were matched to one of these pattern variables. Returns the first of them, or the one that is `offset` rows
 * after the first. Null if there is none.
 */
export function firstOf(taken: TakenRow | null, variables: Variables, offset: number): TakenRow | null {
  return rowsOf(taken, variables)[offset] ?? null;
}
