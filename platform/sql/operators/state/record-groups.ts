// How an operator finds the records of a state table, so that the table can find them on disk in the same way.
import type { RowKey } from "../base/keys.ts";
import type { StateRecord } from "./state-table.ts";

/** One key, or several that together are one. On disk, parts that are numbers are in ascending order. */
export type KeyParts = RowKey | readonly RowKey[];

/** An operator can have this only if, for each row, it needs no other records than those of the row's group. */
export interface RecordGroups {
  /** The group of a record, from the values that `save` returns for it. */
  keyOf(values: readonly unknown[]): KeyParts;
  /** Tells a record from the others of its group. Missing: a group has at most one record. */
  memberOf?(values: readonly unknown[], id: number): KeyParts;
  /** Whether the records can be evicted even while the operator has paused in the middle of a row. Default: false. */
  readonly areNeverHeld?: boolean;
  /** Whether what one row loads may be much larger than a row, as the values of COUNT(DISTINCT) are. Default: false. */
  readonly mayBeLarge?: boolean;
  /** Whether the group is in memory, so that `use` need not look for it on disk. Missing: `use` always looks there. */
  isInMemory?(key: RowKey): boolean;
  /** Removes all records from the operator's memory. */
  clear(): void;
}

/** The groups of an operator that has one record for each key. */
export const onePerKey = <Entry extends StateRecord>(
  records: Map<RowKey, Entry>,
  keyOf: (values: readonly unknown[]) => RowKey,
): RecordGroups => ({
  keyOf,
  isInMemory: (key) => records.has(key),
  clear: () => records.clear(),
});
