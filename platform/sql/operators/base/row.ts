// The rows that SQL's operators pass to each other. Each comes with a kind, which says whether it is inserted, updated or deleted.

/** The values of a row, one for each column. No operator may change a row that it gets, because other operators may keep the same object. */
export type Row = readonly unknown[];

/** What a row does to the table whose changes are sent. The numbers are Flink's. Even kinds add the row and odd ones remove it; `isRemoval` relies on this. */
export const rowKinds = { insert: 0, updateBefore: 1, updateAfter: 2, delete: 3 } as const;
export type RowKind = (typeof rowKinds)[keyof typeof rowKinds];

/** The kinds as Flink prints them. A kind's number is its index here. */
export const rowKindNames = ["+I", "-U", "+U", "-D"] as const;

/** Whether the row is removed from the table: true for -U and -D. */
export function isRemoval(kind: RowKind): boolean {
  return (kind & 1) === 1;
}

/**
 * A function that gets a row. The type is written as that of a method, because TypeScript then also accepts functions for more precise types of rows, such as
 * the compiled expressions of SQL.
 */
export type RowFunction<Result = unknown> = { of(row: Row): Result }["of"];

/** Compares two rows by an ORDER BY: negative if `one` comes first, positive if `other` does, 0 if they are equal in this order. */
export type RowOrder = { of(one: Row, other: Row): number }["of"];
