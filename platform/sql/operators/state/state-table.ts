// The state that an operator must not lose in a restart: a list of records, such as groups or waiting rows. The operator itself holds the records in memory, in
// the form that is fastest for its work. The table only knows which of them have changed, so that a snapshot writes no others. If the state is larger than the
// memory, some operators have only a part of their records in memory: see groups-on-disk.ts.
import type { RowKey } from "../base/keys.ts";
import {
  type GroupChanges,
  GroupsOnDisk,
  type RecordGroups,
  type StoredGroups,
  type StoredRecord,
} from "./groups-on-disk.ts";
import { type GaugeOptions, StateGauge } from "./state-gauge.ts";

/** The smallest part of an operator's state that is saved: a snapshot writes all of its values or none. */
export abstract class StateRecord {
  /**
   * The record's number in its table, which is part of its key in the state store. Later records have higher numbers. -1: the record is not in a table, or not
   * any more.
   */
  id = -1;
  /** The number of the snapshot that will write the last change of the record. */
  changedFor = 0;
  /** When the record was last changed, by the wall clock. Set only if the table has a time to live. */
  writtenAt = 0;
}

export interface StateTableOptions<Entry extends StateRecord> {
  /** A record expires when it was not changed for this long, as `table.exec.state.ttl` asks for. 0: records never expire. */
  readonly ttlMs: number;
  /** Returns all records that the operator holds, in any order. */
  all(): Iterable<Entry>;
  /** Returns the values of a record to be saved, from which `load` can make the record again. */
  save(record: Entry): readonly unknown[];
  /**
   * Makes a record from its saved values, and adds it to the operator's memory. Called for one record after the other, in the order in which they were first
   * added.
   */
  load(values: readonly unknown[]): Entry;
  /**
   * Returns the key of the rows that a record was made from, given the values of `save`. With it, a restored job gives each record to the subtask that gets
   * these rows. Default: the record's group.
   */
  keyOf?(values: readonly unknown[]): unknown;
  /** Whether the operator still needs a record although it has expired. `sweep` does not remove such records. */
  isNeeded?(record: Entry): boolean;
  /** Removes an expired record from the operator's memory. Needed only with a time to live. */
  forget?(record: Entry): void;
  /** If this is set, the operator must call `use` with a group before it looks for the group's records. If it is not set, all records are always in memory. */
  readonly groups?: RecordGroups<Entry>;
  /** How the records' memory is estimated. Default: by the values of `save`, which must then be fast and never throw. */
  readonly memory?: Partial<GaugeOptions<Entry>>;
}

/** An operator with state. */
export interface StateOwner {
  readonly host: { now(): number };
  /** The tables with the operator's state, always in the same order. */
  readonly tables: StateTable<StateRecord>[];
}

/**
 * Receives a state record that has changed since the last snapshot. `values` is null if the record was removed. Returns
 * whether to pause after this record.
 */
export type ChangeTaker = (id: number, values: readonly unknown[] | null) => boolean;

/**
 * When the list of changed records reaches this length, removed records are taken out of it. This is repeated whenever the list has doubled its length since.
 */
const changedMin = 1024;

/** The minimum for the number of records on disk that one call of `sweepDisk` looks at. */
const sweptMin = 2000;

export class StateTable<Entry extends StateRecord> {
  readonly gauge: StateGauge<Entry>;
  readonly #owner: StateOwner;
  readonly #options: StateTableOptions<Entry>;
  /** How many records the state table has. */
  #count = 0;
  #nextId = 0;
  #idStep = 1;
  /** Records with this id or a higher one were added after the last snapshot of the state. */
  #firstNewId = 0;
  /** The number of snapshots so far. Changes are noted only after the first snapshot, because that one writes all records anyway. */
  #snapshot = 0;
  #changed: Entry[] = [];
  #changedMax = changedMin;
  #removedIds: number[] = [];
  /** Knows which groups of records are in memory, and reads the others from the state store. Null: all records are in memory. */
  #disk: GroupsOnDisk<Entry> | null = null;
  #countOnDisk = 0;
  /**
   * Keys that the next snapshot removes from the store. An earlier run of the job has stored groups of records under them. This run has all records in memory,
   * and does not need them.
   */
  #outdated: readonly Buffer[] = [];
  /** The id at which `sweepDisk` goes on, and how many records there were when it began. Null: it has looked at all records. */
  #sweep: { readonly from: number; readonly count: number } | null = null;
  /** When `sweepDisk` was last called. */
  #sweptAt: number | null = null;

  constructor(owner: StateOwner, options: StateTableOptions<Entry>) {
    this.#owner = owner;
    this.#options = options;
    this.gauge = new StateGauge<Entry>({
      count: () => this.#count - this.#countOnDisk,
      weigh: (record, scale) => scale.weigh(options.save(record)),
      isGone: ({ id }) => id < 0,
      ...options.memory,
    });
    owner.tables.push(this as unknown as StateTable<StateRecord>);
  }

  get ttlMs(): number {
    return this.#options.ttlMs;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * How many records are in memory. The records are divided into groups, such as the rows with the same join key, and a group takes memory even if it is empty.
   * So if more groups than records are in memory, this is the number of groups.
   */
  get countInMemory(): number {
    return Math.max(this.#count - this.#countOnDisk, this.#disk?.countInUse ?? 0);
  }

  /** Whether the records of this table are divided into groups. Only then can `keepOnDisk` be called. */
  get hasGroups(): boolean {
    return this.#options.groups !== undefined;
  }

  /** Whether the groups of rows are kept on disk, and are in memory only while they are in use. */
  get isOnDisk(): boolean {
    return this.#disk !== null;
  }

  /** Whether this state table needs no `restore`, because it reads its records from the store when it needs them. */
  get isRestored(): boolean {
    return this.#disk !== null && this.#disk.stored.last !== null;
  }

  get hasTimeToLive(): boolean {
    return this.#options.ttlMs > 0;
  }

  /**
   * Keeps the records on disk from now on. They are divided into groups, such as the rows with the same join key, and only the groups that were used lately are
   * also in memory. Call this before the first row.
   */
  keepOnDisk(stored: StoredGroups): void {
    this.#disk = new GroupsOnDisk(this.#options.groups!, stored);
    if (stored.last === null) return;
    const { count, nextId } = stored.last;
    this.#count = count;
    this.#countOnDisk = count;
    this.#nextId = nextId;
    this.#firstNewId = nextId;
    this.#snapshot = 1;
  }

  /**
   * Call this if the job kept this table's records on disk, divided into groups, before it was restarted, and keeps all of them in memory now. `keys`: the keys
   * of the store's entries about these groups. The next snapshot deletes these entries, because nothing needs them any more.
   */
  onGroupsOutdated(keys: readonly Buffer[]): void {
    this.#outdated = keys;
  }

  /** Gives new records the ids `first`, `first + step` and so on, so that several subtasks can store their records in one table. */
  useIds(first: number, step: number): void {
    this.#nextId = first;
    this.#idStep = step;
  }

  /** Returns the key of the rows that a stored record was made from. */
  keyOfStored([, ...own]: readonly unknown[]): unknown {
    const { groups, keyOf } = this.#options;
    return keyOf === undefined ? groups!.keyOf(own) : keyOf(own);
  }

  /** Loads the records of a group, such as the rows with the same join key, if they are on disk and not in memory. */
  use(group: RowKey): void {
    if (this.#disk === null) return;
    const records = this.#disk.use(group);
    if (records !== null) for (const record of records) this.#load(record);
  }

  /** The groups of the records that the last checkpoint has stored on disk. A group may be named several times. */
  *storedGroups(): Generator<RowKey> {
    for (let from = 0; this.#disk !== null; ) {
      const records = this.#disk.stored.from(from, sweptMin);
      for (const { values } of records) yield this.#options.groups!.keyOf(values.slice(1));
      if (records.length < sweptMin) return;
      from = records.at(-1)!.id + 1;
    }
  }

  /** Frees the memory of groups that were not used lately. All changes must have been stored before. */
  dropUnused(): void {
    if (this.#disk === null) return;
    this.#countOnDisk += this.#disk.dropUnused();
    this.gauge.forgetSamples();
  }

  add(record: Entry): void {
    record.id = this.#nextId;
    this.#nextId += this.#idStep;
    this.#count++;
    if (this.hasTimeToLive) record.writtenAt = this.#owner.host.now();
    record.changedFor = this.#snapshot;
    if (this.#snapshot > 0) this.#note(record);
    this.#disk?.onMember(this.#options.save(record));
    this.gauge.onAdded(record);
  }

  /** Called after the operator has changed a record, so that the next snapshot writes it. */
  change(record: Entry): void {
    if (this.hasTimeToLive) record.writtenAt = this.#owner.host.now();
    this.gauge.onChanged(record);
    if (record.changedFor === this.#snapshot) return;
    record.changedFor = this.#snapshot;
    this.#note(record);
  }

  remove(record: Entry): void {
    if (record.id < 0) return;
    this.#count--;
    this.#disk?.onMember(this.#options.save(record));
    if (this.#snapshot > 0 && record.id < this.#firstNewId) this.#removedIds.push(record.id);
    record.id = -1;
  }

  /** Whether the record's time to live is over. The operator must then ignore the record. */
  hasExpired(record: Entry): boolean {
    const { ttlMs } = this.#options;
    return ttlMs > 0 && this.#owner.host.now() - record.writtenAt >= ttlMs;
  }

  /** Removes all expired records that the operator does not need any more, to free their memory. */
  sweep(): void {
    if (!this.hasTimeToLive) return;
    for (const record of [...this.#options.all()]) this.#end(record);
  }

  /** Removes a record if it has expired and the operator does not need it any more. */
  #end(record: Entry): void {
    if (record.id < 0 || !this.hasExpired(record) || this.#options.isNeeded?.(record)) return;
    this.#options.forget?.(record);
    this.remove(record);
  }

  /**
   * Removes expired records that are on disk. Each call looks at only some of the records, and the next call continues after them. All records are looked at
   * within one time to live. When the last record has been reached, only a call with `isFirst` begins again with the first one.
   */
  sweepDisk(isFirst: boolean): void {
    if (this.#disk === null || !this.hasTimeToLive) return;
    const { groups, ttlMs } = this.#options;
    const now = this.#owner.host.now();
    const passedMs = now - (this.#sweptAt ?? now);
    this.#sweptAt = now;
    if (isFirst) this.#sweep ??= { from: 0, count: this.#count };
    if (this.#sweep === null) return;
    const { count, from } = this.#sweep;
    const countMax = Math.max(sweptMin, Math.ceil(count * Math.min(passedMs / ttlMs, 1)));
    const records = this.#disk.stored.from(from, countMax);
    this.#sweep = records.length < countMax ? null : { from: records.at(-1)!.id + 1, count };
    for (const { values } of records) {
      const [writtenAt, ...own] = values;
      if (now - (writtenAt as number) < ttlMs) continue;
      const group = groups!.keyOf(own);
      this.use(group);
      for (const record of [...groups!.recordsOf(group)]) this.#end(record);
    }
  }

  /**
   * Returns the keys of entries that the next snapshot must remove from the state store. They are from an earlier run of the job, which kept its records on
   * disk, in groups such as the rows with the same join key. The present run keeps all records in memory and does not need these entries.
   */
  takeOutdatedGroups(): readonly Buffer[] {
    const outdated = this.#outdated;
    this.#outdated = [];
    return outdated;
  }

  /** For a table on disk: each group that has changed, with its present records. Null: the table is in memory, and `takeChanges` returns its changes. */
  takeGroupChanges(): GroupChanges | null {
    if (this.#disk === null) return null;
    return { size: { count: this.#count, nextId: this.#nextId }, groups: this.#disk.takeChanges() };
  }

  /**
   * Calls `take` with each record that was changed since the last call; the first time, with all records. Yields when
   * `take` asks for a pause. The operator must not work until the generator has ended.
   */
  *takeChanges(take: ChangeTaker): Generator<void, void> {
    const changed = this.#snapshot === 0 ? this.#options.all() : this.#changed;
    for (const id of this.#removedIds) if (take(id, null)) yield;
    for (const record of changed)
      if (record.id >= 0 && take(record.id, [record.writtenAt, ...this.#options.save(record)])) yield;
    this.#changed = [];
    this.#changedMax = changedMin;
    this.#removedIds = [];
    this.#firstNewId = this.#nextId;
    this.#snapshot++;
  }

  /** Loads a saved record. Must be called in the order of the ids. */
  restore(stored: StoredRecord): void {
    this.#count++;
    this.#countOnDisk++;
    this.#load(stored);
    this.#snapshot = 1;
    this.#nextId = stored.id + 1;
    this.#firstNewId = this.#nextId;
    if (this.#disk === null) return;
    const [, ...own] = stored.values;
    this.#disk.use(this.#options.groups!.keyOf(own));
    this.#disk.onMember(own);
  }

  #load({ id, values }: StoredRecord): void {
    const [writtenAt, ...own] = values;
    const record = this.#options.load(own);
    this.#countOnDisk--;
    record.id = id;
    record.writtenAt = writtenAt as number;
    record.changedFor = 0;
    this.gauge.onAdded(record);
  }

  /**
   * Notes a changed record for the next snapshot. When the list of changed records has grown long, it drops those that the table no longer has, so that their
   * memory can be freed.
   */
  #note(record: Entry): void {
    if (this.#changed.push(record) < this.#changedMax) return;
    this.#changed = this.#changed.filter(({ id }) => id >= 0);
    this.#changedMax = Math.max(changedMin, this.#changed.length * 2);
  }
}
