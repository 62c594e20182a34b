// The stored rows of one side of a join, by their join keys. Rows that never change are packed into bytes, until the other side asks for their key so often
// that unpacking them each time would be too slow.
import { keyOfColumns, keyOfRow, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind } from "../base/row.ts";
import { mapEntryBytes } from "../state/scale.ts";
import { recordBytes } from "../state/state-gauge.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { canPack, noPlace, PackedRows, type Place } from "./packed-rows.ts";

export interface JoinSideOptions {
  /** The columns of this side that the join compares with columns of the other side. */
  readonly key: readonly number[];
  /** For each column of `key`: whether null equals null in it, as with IS NOT DISTINCT FROM. If false, null equals nothing. */
  readonly nullsMatch: readonly boolean[];
  /**
   * The columns that identify a row: an update replaces the row that has the same values in them. Null if there are none. Then only all values together
   * identify a row, and equal rows are counted.
   */
  readonly uniqueKey: readonly number[] | null;
  /** Whether the input only inserts rows. Then no row ever has to be found again, so this side needs no index. */
  readonly isInsertOnly: boolean;
  readonly columnCount: number;
  readonly ttlMs: number;
  /** Whether the input sends an update without -U, the old row. The old row is then found by `uniqueKey`. */
  readonly leavesOutBefore?: boolean;
}

/** A stored row of one side of the join. */
export class JoinRow extends StateRecord {
  row: Row;
  /** How many equal rows this entry stands for. 0: the row was deleted, and the entry will soon be removed from the list of its key. */
  count = 1;
  /** How many rows of the other side match this one. Kept up to date only for outer, semi and anti joins. */
  matches: number;

  constructor(row: Row, matches: number) {
    super();
    this.row = row;
    this.matches = matches;
  }
}

/** Stands for a packed row in the state table. It is needed only until a snapshot has written the row. */
class PackedRecord extends StateRecord {
  place = noPlace;
}

/** The rows of a key become objects when they have been unpacked this often, or more often than there are rows. */
const readCountMax = 8;

/** The rows of one side that have the same join key, in the order of their arrival. */
interface Bucket {
  rows: JoinRow[];
  goneCount: number;
  readonly index: Map<RowKey, JoinRow> | null;
}

/** Makes the function that returns a row's join key. The function returns undefined if a null in the key makes any match impossible. */
export function joinKeyOf({
  key,
  nullsMatch,
}: Pick<JoinSideOptions, "key" | "nullsMatch">): RowFunction<RowKey | undefined> {
  const keyOf = keyOfColumns(key);
  const strict = key.filter((_, at) => !nullsMatch[at]);
  if (strict.length === 0) return keyOf;
  return (row) => {
    for (let at = 0; at < strict.length; at++) if (row[strict[at]!] === null) return undefined;
    return keyOf(row);
  };
}

const noRows: readonly JoinRow[] = [];

/** The rows of a key are read from the disk one by one if it has more than this. A join can pause among so many rows. */
const listedRowsMax = 1024;

/** Whether `rowsWith` has returned so few rows that a join handles them without a pause. */
export const areFew = (rows: Iterable<JoinRow>): rows is readonly JoinRow[] =>
  Array.isArray(rows) && rows.length <= listedRowsMax;

function joinRowOf([row, count, matches]: readonly unknown[]): JoinRow {
  const entry = new JoinRow(row as Row, matches as number);
  entry.count = count as number;
  return entry;
}

export class JoinSide {
  readonly keyOf: RowFunction<RowKey | undefined>;
  readonly #buckets = new Map<RowKey, Bucket>();
  /** For each key whose rows are packed, the place of its last row. Such a key has no bucket. */
  readonly #lastPlaces = new Map<RowKey, Place>();
  /** Null: stored rows may change or expire, so none is packed. */
  #packed: PackedRows | null;
  readonly #identityOf: RowFunction<RowKey>;
  readonly #isInsertOnly: boolean;
  readonly #isUnique: boolean;
  /** Whether a join key has at most one row. That row comes back from the disk when it is used, and others stay there. */
  readonly #isOnePerKey: boolean;
  readonly #leavesOutBefore: boolean;
  readonly #state: StateTable<JoinRow | PackedRecord>;

  /** `countsMatches`: whether the join calls `changeMatches` for the rows of this side. */
  constructor(owner: StateOwner, options: JoinSideOptions, countsMatches = true) {
    this.#packed = options.isInsertOnly && options.ttlMs === 0 && !countsMatches ? new PackedRows() : null;
    this.keyOf = joinKeyOf(options);
    this.#isUnique = options.uniqueKey !== null;
    this.#leavesOutBefore = options.leavesOutBefore ?? false;
    this.#identityOf = options.uniqueKey === null ? keyOfRow : keyOfColumns(options.uniqueKey);
    this.#isInsertOnly = options.isInsertOnly;
    this.#isOnePerKey = !options.isInsertOnly && options.uniqueKey?.every((at) => options.key.includes(at)) === true;
    const memberOf = ([row]: readonly unknown[], id: number): RowKey =>
      options.isInsertOnly ? id : this.#identityOf(row as Row);
    this.#state = new StateTable<JoinRow | PackedRecord>(owner, {
      ttlMs: options.ttlMs,
      all: () => this.#all(),
      save: (record) => this.#save(record),
      load: (values, id) => this.#load(joinRowOf(values), id),
      forget: (entry) => this.#forget(entry as JoinRow),
      memory: {
        weigh: (record, scale) =>
          record instanceof JoinRow ? scale.weigh(record.row) + this.#bucketBytes : this.#packedRowBytes - recordBytes,
        keyCount: () => Math.max(this.#buckets.size, this.#lastPlaces.size),
        packedBytes: () => this.#packed?.bytes ?? 0,
      },
      groups: {
        keyOf: ([row]) => this.keyOf(row as Row)!,
        ...(this.#isOnePerKey ? {} : { memberOf }),
        isInMemory: (key) => this.#buckets.has(key),
        clear: () => {
          this.#buckets.clear();
          this.#lastPlaces.clear();
          if (this.#packed !== null) this.#packed = new PackedRows();
        },
      },
    });
  }

  /** The entries of the rows with this join key. Skip those whose `count` is 0: their rows were deleted. */
  rowsWith(key: RowKey): Iterable<JoinRow> {
    if (this.#isOnePerKey) this.#state.use(key);
    const inMemory = this.#rowsInMemory(key);
    if (this.#isOnePerKey || !this.#state.hasRecordsOnDisk) return inMemory;
    const onDisk = this.#rowsOnDisk(key);
    const first: JoinRow[] = [];
    while (first.length <= listedRowsMax) {
      const next = onDisk.next();
      if (next.done === true)
        return first.length === 0 ? inMemory : first.concat(inMemory).sort((one, other) => one.id - other.id);
      first.push(next.value);
    }
    return chained(first, onDisk, inMemory);
  }

  #rowsInMemory(key: RowKey): readonly JoinRow[] {
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) return this.#packedRowsWith(key);
    if (this.#state.hasTimeToLive)
      for (const entry of bucket.rows) if (entry.count > 0 && this.#state.hasExpired(entry)) this.#end(bucket, entry);
    if (bucket.rows.length === 0) this.#buckets.delete(key);
    return bucket.rows;
  }

  *#rowsOnDisk(key: RowKey): Generator<JoinRow, void> {
    for (const entry of this.#state.onDisk(key, joinRowOf))
      if (this.#state.hasExpired(entry)) this.#state.remove(entry);
      else yield entry as JoinRow;
  }

  /** The entry that stands for this row. Brings it back from the disk if it is there. */
  #find(key: RowKey, row: Row): JoinRow | undefined {
    if (this.#isInsertOnly) return undefined;
    const identity = this.#identityOf(row);
    const known = this.#buckets.get(key)?.index?.get(identity);
    if (known !== undefined || !this.#state.hasRecordsOnDisk) return known;
    if (this.#isOnePerKey) this.#state.use(key);
    else this.#state.useMember(key, identity);
    return this.#buckets.get(key)?.index?.get(identity);
  }

  /**
   * If the input sends only the new rows of updates: returns the stored row that `row` replaces. Undefined if there is none, or if the input also sends the old
   * rows.
   */
  replaced(key: RowKey | undefined, kind: RowKind, row: Row): JoinRow | undefined {
    if (!this.#leavesOutBefore || key === undefined || isRemoval(kind)) return undefined;
    const entry = this.#find(key, row);
    return entry === undefined || entry.count === 0 || this.#state.hasExpired(entry) ? undefined : entry;
  }

  add(key: RowKey, row: Row, matches: number): void {
    if (this.#packs(key, row)) {
      const record = new PackedRecord();
      this.#state.add(record);
      return this.#pack(key, record, row, matches);
    }
    const known = this.#find(key, row);
    if (known === undefined) {
      const entry = new JoinRow(row, matches);
      this.#put(this.#bucket(key), entry);
      return this.#state.add(entry);
    }
    if (this.#isUnique) known.row = row;
    else known.count++;
    known.matches = matches;
    this.#state.change(known);
  }

  remove(key: RowKey, row: Row): void {
    const entry = this.#find(key, row);
    if (entry === undefined) return;
    const bucket = this.#buckets.get(key)!;
    if (entry.count > 1) {
      entry.count--;
      this.#state.change(entry);
    } else this.#end(bucket, entry);
    if (bucket.rows.length === 0) this.#buckets.delete(key);
  }

  /** Notes that one more row of the other side matches this row, or one less. */
  changeMatches(entry: JoinRow, difference: 1 | -1): void {
    entry.matches += difference;
    this.#state.change(entry);
  }

  /** A row's share of the heap that the buckets take. */
  get #bucketBytes(): number {
    return ((this.#isInsertOnly ? 100 : 300) * this.#buckets.size) / Math.max(this.#state.countInMemory, 1);
  }

  /** A packed row's share of the heap that the keys take. */
  get #packedRowBytes(): number {
    return (2 * mapEntryBytes * this.#lastPlaces.size) / Math.max(this.#state.countInMemory, 1);
  }

  #save(record: JoinRow | PackedRecord): readonly unknown[] {
    if (record instanceof JoinRow) return [record.row, record.count, record.matches];
    const { matches, row } = this.#packed!.get(record.place);
    return [row, 1, matches];
  }

  #load(entry: JoinRow, id: number): JoinRow | PackedRecord {
    const { count, matches, row } = entry;
    const key = this.keyOf(row)!;
    if (count === 1 && this.#packs(key, row)) {
      const record = new PackedRecord();
      record.id = id;
      this.#pack(key, record, row, matches);
      return record;
    }
    this.#put(this.#bucket(key), entry);
    return entry;
  }

  #packs(key: RowKey, row: Row): boolean {
    return this.#packed !== null && !this.#buckets.has(key) && canPack(row);
  }

  #pack(key: RowKey, record: PackedRecord, row: Row, matches: number): void {
    const previous = this.#lastPlaces.get(key) ?? noPlace;
    record.place = this.#packed!.add({ previous, id: record.id, matches, row });
    this.#lastPlaces.set(key, record.place);
  }

  #packedRowsWith(key: RowKey): readonly JoinRow[] {
    const rows: JoinRow[] = [];
    const first = this.#unpack(key, rows);
    if (first === noPlace) return noRows;
    if (this.#packed!.countRead(first) > Math.min(rows.length, readCountMax)) this.#newBucket(key, rows.slice());
    return rows;
  }

  /** Fills `rows` with the packed rows of a key, in the order of their arrival. Returns the place of the first one; `noPlace` if there is none. */
  #unpack(key: RowKey, rows: JoinRow[]): Place {
    let first = noPlace;
    for (let place = this.#lastPlaces.get(key) ?? noPlace; place !== noPlace;) {
      const { id, matches, previous, row } = this.#packed!.get(place);
      const entry = new JoinRow(row, matches);
      entry.id = id;
      rows.push(entry);
      first = place;
      place = previous;
    }
    rows.reverse();
    return first;
  }

  /** Returns the bucket of a key. A new bucket takes over the key's packed rows. */
  #bucket(key: RowKey): Bucket {
    const known = this.#buckets.get(key);
    if (known !== undefined) return known;
    const rows: JoinRow[] = [];
    this.#unpack(key, rows);
    return this.#newBucket(key, rows);
  }

  #newBucket(key: RowKey, rows: JoinRow[]): Bucket {
    const bucket: Bucket = { rows, goneCount: 0, index: this.#isInsertOnly ? null : new Map() };
    this.#buckets.set(key, bucket);
    this.#lastPlaces.delete(key);
    return bucket;
  }

  #put(bucket: Bucket, entry: JoinRow): void {
    // Many keys have just one row, and `push` would give an empty list room for 17.
    if (bucket.rows.length === 0) bucket.rows = [entry];
    else bucket.rows.push(entry);
    bucket.index?.set(this.#identityOf(entry.row), entry);
  }

  #end(bucket: Bucket, entry: JoinRow): void {
    entry.count = 0;
    bucket.index?.delete(this.#identityOf(entry.row));
    this.#state.remove(entry);
    bucket.goneCount++;
    // The list is replaced and not changed, because the caller of `rowsWith` may still be in a loop over the old one.
    if (bucket.goneCount * 2 < bucket.rows.length) return;
    bucket.rows = bucket.rows.filter(({ count }) => count > 0);
    bucket.goneCount = 0;
  }

  #forget(entry: JoinRow): void {
    const key = this.keyOf(entry.row)!;
    const bucket = this.#buckets.get(key);
    if (bucket === undefined || entry.count === 0) return;
    this.#end(bucket, entry);
    if (bucket.rows.length === 0) this.#buckets.delete(key);
  }

  *#all(): Iterable<JoinRow> {
    for (const { rows } of this.#buckets.values()) for (const entry of rows) if (entry.count > 0) yield entry;
    for (const key of this.#lastPlaces.keys()) {
      const rows: JoinRow[] = [];
      this.#unpack(key, rows);
      yield* rows;
    }
  }
}

function* chained(...parts: readonly Iterable<JoinRow>[]): Generator<JoinRow, void> {
  for (const part of parts) yield* part;
}
