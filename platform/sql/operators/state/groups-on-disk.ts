// Lets an operator have more state than memory. The records of a table are divided into groups, such as the rows with the same join key. An operator works on
// one group at a time, so only the groups that it has used lately are in memory. The others are read from the state store when a row needs them.
import type { RowKey } from "../base/keys.ts";
import type { StateRecord } from "./state-table.ts";

/** How an operator finds the records of a group. An operator can have this only if, for each row, it needs no other records than those of the row's group. */
export interface RecordGroups<Entry extends StateRecord> {
  /** The group of a record, from the values that `save` returns for it. */
  keyOf(values: readonly unknown[]): RowKey;
  /** The records of a group that are in memory. */
  recordsOf(key: RowKey): Iterable<Entry>;
  /** Frees the memory of a group. */
  drop(key: RowKey): void;
}

/** The groups of an operator that has one record for each key. */
export const onePerKey = <Entry extends StateRecord>(
  records: Map<RowKey, Entry>,
  keyOf: (values: readonly unknown[]) => RowKey,
): RecordGroups<Entry> => ({
  keyOf,
  recordsOf(key) {
    const record = records.get(key);
    return record === undefined ? [] : [record];
  },
  drop: (key) => void records.delete(key),
});

/** A record of an operator's state, as the state store has it. */
export interface StoredRecord {
  readonly id: number;
  /** First the time when the record was last changed, then the values that `save` has returned for it. */
  readonly values: readonly unknown[];
}

/** Reads the records of one state table as the last checkpoint has stored them. */
export interface StoredGroups {
  /**
   * How many records the state table had at the last checkpoint, and the id that its next new record gets. Null if the last checkpoint did not store the
   * records in groups. All records must then be loaded first.
   */
  readonly last: TableSize | null;
  /** The records of a group in the order of their ids. */
  read(key: RowKey): Iterable<StoredRecord>;
  /** Returns up to `countMax` records whose ids are `id` or higher, in the order of their ids. */
  from(id: number, countMax: number): readonly StoredRecord[];
}

export interface TableSize {
  readonly count: number;
  readonly nextId: number;
}

/** What a checkpoint stores besides the records: which records each changed group has now. */
export interface GroupChanges {
  readonly size: TableSize;
  readonly groups: Iterable<readonly [key: RowKey, ids: readonly number[]]>;
}

/** Knows which groups are in memory, and which of them have other records than at the last checkpoint. */
export class GroupsOnDisk<Entry extends StateRecord> {
  readonly stored: StoredGroups;
  readonly #groups: RecordGroups<Entry>;
  /** The groups that are in memory. `#recent`: those that were used since the last call of `dropUnused`. `#older`: the others. */
  #recent = new Set<RowKey>();
  #older = new Set<RowKey>();
  readonly #changed = new Set<RowKey>();

  constructor(groups: RecordGroups<Entry>, stored: StoredGroups) {
    this.#groups = groups;
    this.stored = stored;
  }

  /** How many groups are in memory. Groups without records count too. */
  get countInUse(): number {
    return this.#recent.size + this.#older.size;
  }

  /** Notes that a group is used now. Returns its stored records if it is not in memory. */
  use(key: RowKey): Iterable<StoredRecord> | null {
    if (this.#recent.has(key)) return null;
    this.#recent.add(key);
    return this.#older.delete(key) ? null : this.stored.read(key);
  }

  /** Called when a record was added to the state table or removed from it. `values` is what `save` returns for the record. */
  onMember(values: readonly unknown[]): void {
    this.#changed.add(this.#groups.keyOf(values));
  }

  *takeChanges(): Iterable<readonly [key: RowKey, ids: readonly number[]]> {
    for (const key of this.#changed) {
      const ids: number[] = [];
      for (const { id } of this.#groups.recordsOf(key)) if (id >= 0) ids.push(id);
      yield [key, ids.sort((one, other) => one - other)];
    }
    this.#changed.clear();
  }

  /** Drops the groups that were not used since the last call. Call this only when all changes are stored. Returns how many records were dropped. */
  dropUnused(): number {
    let count = 0;
    for (const key of this.#older) {
      for (const { id } of this.#groups.recordsOf(key)) if (id >= 0) count++;
      this.#groups.drop(key);
    }
    this.#older = this.#recent;
    this.#recent = new Set();
    return count;
  }
}
