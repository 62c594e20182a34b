// What a query's WHERE says about the rows that it needs of a table. A source may leave out rows that do not pass, but
// does not have to: the query checks each row again.
import type { SqlType } from "../types/type.ts";
import type { Value } from "../values/value.ts";

/** Columns are indexes of the table's columns. */
export type ScanFilter =
  | { readonly kind: "AND" | "OR"; readonly parts: readonly ScanFilter[] }
  | { readonly kind: "IS NULL" | "IS NOT NULL"; readonly column: number }
  | ScanComparison;

export interface ScanComparison {
  readonly kind: "=" | "<>" | "<" | "<=" | ">" | ">=" | "IN";
  readonly column: number;
  /** The constants, of which only IN has several. None is null. */
  readonly values: readonly Value[];
  /** The type of the constants, which holds each value of the column exactly. */
  readonly type: SqlType;
}

/** Joins conditions, of which null stands for one that every row may pass. So does the result. */
export function joinedParts<Part>(
  kind: "AND" | "OR",
  parts: readonly (Part | null)[],
  join: (known: readonly Part[]) => Part,
): Part | null {
  const known = parts.filter((part) => part !== null);
  if (known.length === 0 || (kind === "OR" && known.length < parts.length)) return null;
  return known.length === 1 ? known[0]! : join(known);
}

export const joinedFilters = (kind: "AND" | "OR", parts: readonly (ScanFilter | null)[]): ScanFilter | null =>
  joinedParts(kind, parts, (known) => ({ kind, parts: known }));
