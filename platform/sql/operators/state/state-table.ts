// The state that an operator must not lose in a restart: a list of records, such as groups or waiting rows. The operator itself holds the records in memory, in
// the form that is fastest for its work. The table knows which of them have changed, so that a snapshot writes no others. When memory is short, the job evicts
// the records of a table to disk, and they come back when a row needs them: see evicted-records.ts.
import type { RowKey } from "../base/keys.ts";
import { type EvictedRecord, EvictedRecords, type MemberRange, type StoredRecord } from "./evicted-records.ts";
import type { KeyParts, RecordGroups } from "./record-groups.ts";
import type { ScratchStore } from "./scratch-store.ts";
import { TableHeaps } from "./spilling-heap.ts";
import { type GaugeOptions, StateGauge } from "./state-gauge.ts";

/** The smallest part of an operator's state that is saved: a snapshot writes all of its values or none. */
export abstract class StateRecord {
  /**
   * The record's number in its table, which is part of its key in the state store. Later records have higher numbers. -1: the record is not in a table, or not
   * any more.
   */
  id = -1;
  /** The number of the snapshot that will write the last change of the record, or `staysOnDisk`. */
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
   * added. `isRestored`: whether the record comes from a checkpoint, and not back from the disk.
   */
  load(values: readonly unknown[], id: number, isRestored: boolean): Entry;
  /**
   * Returns the key of the rows that a record was made from, given the values of `save`. With it, a restored job gives each record to the subtask that gets
   * these rows. Default: the record's group.
   */
  keyOf?(values: readonly unknown[]): unknown;
  /** Whether the operator still needs a record although it has expired. `sweep` does not remove such records. */
  isNeeded?(record: Entry): boolean;
  /** Removes an expired record from the operator's memory. Needed only with a time to live. */
  forget?(record: Entry): void;
  /** With this, `isNeeded` and `forget` are called for expired records on disk too. */
  readonly make?: RecordMaker<Entry>;
  /** If this is set, the operator must call `use` with a group before it looks for the group's records. If it is not set, all records are always in memory. */
  readonly groups?: RecordGroups | undefined;
  /** For a table without `groups`: removes all records from the operator's memory when the run has ended. */
  clear?(): void;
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
 * Receives a state record that has changed since the last snapshot. `values` is null if the record was removed, and a
 * buffer if it is encoded already. Returns whether to pause after this record.
 */
export type ChangeTaker = (id: number, values: readonly unknown[] | Buffer | null) => boolean;

/** Makes a record from its saved values, without adding it to the operator's memory. */
export type RecordMaker<Entry> = (values: readonly unknown[]) => Entry;

/** Marks a record that was read from the disk without leaving it. Its changes are written there at once. */
const staysOnDisk = -1;

/** Loading a larger group for one row takes many times longer than the row. */
const largeGroupBytesMin = 32 * 1024;

/** `evict` yields after this many records. */
const evictedPerStep = 256;

/**
 * When the list of changed records reaches this length, removed records are taken out of it. This is repeated whenever the list has doubled its length since.
 */
const changedMin = 1024;

/** The minimum for the number of records on disk that one call of `sweepDisk` looks at. */
const sweptMin = 2000;

export class StateTable<Entry extends StateRecord> {
  readonly gauge: StateGauge<Entry>;
  /** The queues that order the records, and are evicted with them. */
  readonly heaps = new TableHeaps();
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
  /** Null until the first eviction. */
  #evicted: EvictedRecords | null = null;
  #countOnDisk = 0;
  /** How many groups have come back since the last eviction, and how many records they have. */
  #back = { groupCount: 0, recordCount: 0 };
  /** Keys that an earlier release has stored for this table, and that the next snapshot removes from the store. */
  #outdated: Iterable<Buffer> = [];
  /** The key at which `sweepDisk` goes on, and how many records there were when it began. Null: it has looked at all records. */
  #sweep: { readonly from?: Buffer; readonly count: number } | null = null;
  /** When `sweepDisk` was last called. */
  #sweptAt: number | null = null;

  constructor(owner: StateOwner, options: StateTableOptions<Entry>) {
    this.#owner = owner;
    this.#options = options;
    this.gauge = new StateGauge<Entry>({
      count: () => this.#count - this.#countOnDisk,
      weigh: (record, scale) => scale.weigh(options.save(record)),
      isGone: ({ id }) => id < 0,
      otherBytes: () => this.heaps.bytes,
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

  get countInMemory(): number {
    return this.#count - this.#countOnDisk;
  }

  /** Whether the records of this table are divided into groups. Only then can `evict` be called. */
  get isEvictable(): boolean {
    return this.#options.groups !== undefined;
  }

  /** Whether `evict` may be called even while the operator has paused in the middle of a row. */
  get isNeverHeld(): boolean {
    return this.#options.groups?.areNeverHeld === true;
  }

  /** Whether the table has been in a checkpoint or was evicted. */
  get wasEncoded(): boolean {
    return this.#snapshot > 0 || this.#evicted !== null;
  }

  /** Null before the first eviction. */
  get scratch(): ScratchStore | null {
    return this.#evicted?.scratch ?? null;
  }

  /** The id of the next new record. */
  get nextId(): number {
    return this.#nextId;
  }

  /** Whether most records in memory belong to large groups that have come back from the disk, and so would come back again. */
  get hasLargeGroupsInUse(): boolean {
    const { groupCount, recordCount } = this.#back;
    const countInMemory = this.#count - this.#countOnDisk;
    if (this.#options.groups?.mayBeLarge !== true || 2 * recordCount <= countInMemory) return false;
    const recordBytes = (this.gauge.heapBytes - this.heaps.bytes) / countInMemory;
    return recordBytes * (recordCount / groupCount) > largeGroupBytesMin;
  }

  get hasRecordsOnDisk(): boolean {
    return this.#countOnDisk > 0;
  }

  get hasTimeToLive(): boolean {
    return this.#options.ttlMs > 0;
  }

  /** Makes the next snapshot delete these keys from the store. */
  onKeysOutdated(keys: Iterable<Buffer>): void {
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

  /** Loads the records of a group, such as the rows of a Top-N's partition, if they are on disk. */
  use(group: RowKey): void {
    if (this.#countOnDisk === 0) return;
    const groups = this.#options.groups!;
    if (groups.isInMemory?.(group)) return;
    if (groups.memberOf === undefined) this.#takeBack(this.#evicted!.find(group));
    else this.#takeBack([...this.#evicted!.of(group)].sort((one, other) => one.id - other.id));
  }

  /** Loads and returns one record of a group if it is on disk. The group's other records stay where they are. */
  useMember(group: KeyParts, member: KeyParts): Entry | undefined {
    return this.#countOnDisk > 0 ? this.#takeBack(this.#evicted!.find(group, member)) : undefined;
  }

  /** Reads those records of a group that are on disk, and leaves them there. `change` and `remove` work for them too. */
  *onDisk(group: KeyParts, make: RecordMaker<Entry>, range?: MemberRange): Generator<Entry, void> {
    if (this.#countOnDisk > 0) for (const record of this.#evicted!.of(group, range)) yield this.#made(record, make);
  }

  /** Like `onDisk`, for one member. */
  memberOnDisk(group: KeyParts, member: KeyParts, make: RecordMaker<Entry>): Entry | undefined {
    const [record] = this.#countOnDisk > 0 ? this.#evicted!.find(group, member) : [];
    return record && this.#made(record, make);
  }

  /** Like `onDisk`, for several groups. Records with the same member follow each other, in the order of `groups`. */
  *eachOnDisk(groups: readonly number[], make: RecordMaker<Entry>): Generator<Entry, void> {
    if (this.#countOnDisk > 0) for (const record of this.#evicted!.ofEach(groups)) yield this.#made(record, make);
  }

  /** Whether a record was read from the disk without leaving it. */
  isOnDisk({ changedFor }: Entry): boolean {
    return changedFor === staysOnDisk;
  }

  /** Like `change`, for a change that gives the record another group or member. */
  move(record: Entry, change: () => void): void {
    if (this.isOnDisk(record)) this.#evicted!.delete(this.#evicted!.keyOf(this.#options.save(record), record.id));
    change();
    this.change(record);
  }

  /** Returns all records, wherever they are. The operator may remove them in the loop. */
  *everywhere(make: RecordMaker<Entry>): Generator<Entry, void> {
    if (this.#countOnDisk > 0) for (const record of this.#evicted!.all()) yield this.#made(record, make);
    yield* this.#options.all();
  }

  /** Removes all records. Call this at the end of the input: the space on disk is only freed when the run ends. */
  clear(): void {
    if (this.#snapshot > 0) {
      for (const record of this.#options.all()) this.remove(record);
      if (this.#countOnDisk > 0) for (const record of this.#evicted!.all()) this.#removeFromDisk(record);
    } else this.#evicted = null;
    this.#options.groups?.clear();
    this.#count = 0;
    this.#countOnDisk = 0;
    this.gauge.forgetSamples();
  }

  /** Frees the memory of the records when the run has ended. The table must not be used afterwards. */
  discard(): void {
    (this.#options.groups ?? this.#options).clear?.();
    this.heaps.discard();
    this.#changed = [];
    this.gauge.forgetSamples();
  }

  /** Moves all records from the memory to the disk. Yields now and then. The operator must not work until the generator has ended. */
  *evict(scratch: ScratchStore): Generator<void, void> {
    const { all, groups, save } = this.#options;
    this.#evicted ??= new EvictedRecords(scratch, groups!);
    yield* this.heaps.evict(scratch);
    let count = 0;
    for (const record of all()) {
      const { changedFor, id, writtenAt } = record;
      if (id < 0) continue;
      // The first snapshot writes all records anyway.
      const isChanged = this.#snapshot > 0 && (changedFor === this.#snapshot || id >= this.#firstNewId);
      this.#evicted.put(id, writtenAt, save(record), isChanged);
      if (++count % evictedPerStep === 0) yield;
    }
    groups!.clear();
    this.#countOnDisk += count;
    this.#back = { groupCount: 0, recordCount: 0 };
    this.#changed = [];
    this.#changedMax = changedMin;
    this.gauge.forgetSamples();
  }

  add(record: Entry): void {
    record.id = this.#nextId;
    this.#nextId += this.#idStep;
    this.#count++;
    if (this.hasTimeToLive) record.writtenAt = this.#owner.host.now();
    record.changedFor = this.#snapshot;
    if (this.#snapshot > 0) this.#note(record);
    this.gauge.onAdded(record);
  }

  /** Called after the operator has changed a record, so that the next snapshot writes it. */
  change(record: Entry): void {
    if (this.hasTimeToLive) record.writtenAt = this.#owner.host.now();
    if (record.changedFor === staysOnDisk)
      return this.#evicted!.put(record.id, record.writtenAt, this.#options.save(record), this.#snapshot > 0);
    this.gauge.onChanged(record);
    if (record.changedFor === this.#snapshot) return;
    record.changedFor = this.#snapshot;
    this.#note(record);
  }

  remove(record: Entry): void {
    if (record.id < 0) return;
    const { id } = record;
    if (record.changedFor !== staysOnDisk) this.#onRemoved(id);
    else this.#removeFromDisk({ id, key: this.#evicted!.keyOf(this.#options.save(record), id) });
    record.id = -1;
  }

  #removeFromDisk({ id, key }: Pick<EvictedRecord, "id" | "key">): void {
    this.#evicted!.delete(key);
    this.#countOnDisk--;
    this.#onRemoved(id);
  }

  #onRemoved(id: number): void {
    this.#count--;
    if (this.#snapshot === 0) return;
    const isStored = id < this.#firstNewId;
    if (this.#evicted !== null) this.#evicted.onRemoved(id, isStored);
    else if (isStored) this.#removedIds.push(id);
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
    if (this.#countOnDisk === 0 || !this.hasTimeToLive) return;
    const { make, ttlMs } = this.#options;
    const now = this.#owner.host.now();
    const passedMs = now - (this.#sweptAt ?? now);
    this.#sweptAt = now;
    if (isFirst) this.#sweep ??= { count: this.#countOnDisk };
    if (this.#sweep === null) return;
    const { count, from } = this.#sweep;
    let leftCount = Math.max(sweptMin, Math.ceil(count * Math.min(passedMs / ttlMs, 1)));
    this.#sweep = null;
    for (const record of this.#evicted!.all(from)) {
      if (leftCount-- === 0) {
        this.#sweep = { from: record.key, count };
        return;
      }
      if (now - (record.values[0] as number) < ttlMs) continue;
      if (make === undefined) this.#removeFromDisk(record);
      else this.#end(this.#made(record, make));
    }
  }

  /** Returns the keys that `onKeysOutdated` has got, once. */
  takeOutdatedKeys(): Iterable<Buffer> {
    const outdated = this.#outdated;
    this.#outdated = [];
    return outdated;
  }

  /**
   * Calls `take` with each record that was changed since the last call; the first time, with all records. Yields when
   * `take` asks for a pause. The operator must not work until the generator has ended.
   */
  *takeChanges(take: ChangeTaker): Generator<void, void> {
    const changed = this.#snapshot === 0 ? this.#options.all() : this.#changed;
    for (const id of this.#removedIds) if (take(id, null)) yield;
    // A record that has come back from the disk may have a later change in memory, so the disk's come first.
    const isAll = this.#snapshot === 0 && this.#countOnDisk > 0;
    const onDisk = isAll ? this.#evicted!.encoded() : this.#evicted?.takeChanges();
    for (const [id, value] of onDisk ?? []) if (take(id, value)) yield;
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
    this.#load(stored, true);
    this.#snapshot = 1;
    this.#nextId = stored.id + 1;
    this.#firstNewId = this.#nextId;
  }

  /** Returns the last of the loaded records. */
  #takeBack(records: readonly EvictedRecord[]): Entry | undefined {
    if (records.length > 0) this.#back.groupCount++;
    this.#back.recordCount += records.length;
    let loaded: Entry | undefined;
    for (const record of records) {
      this.#evicted!.delete(record.key);
      this.#countOnDisk--;
      loaded = this.#load(record, false);
    }
    return loaded;
  }

  #load({ id, values }: StoredRecord, isRestored: boolean): Entry {
    const record = this.#options.load(values.slice(1), id, isRestored);
    record.id = id;
    record.writtenAt = values[0] as number;
    record.changedFor = 0;
    this.gauge.onAdded(record);
    return record;
  }

  #made({ id, values }: StoredRecord, make: RecordMaker<Entry>): Entry {
    const record = make(values.slice(1));
    record.id = id;
    record.writtenAt = values[0] as number;
    record.changedFor = staysOnDisk;
    return record;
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
