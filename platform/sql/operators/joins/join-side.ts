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

export class JoinSide {
  readonly keyOf: RowFunction<RowKey | undefined>;
  readonly #buckets = new Map<RowKey, Bucket>();
  /** For each key whose rows are packed, the place of its last row. Such a key has no bucket. */
  readonly #lastPlaces = new Map<RowKey, Place>();
  /** Null: stored rows may change or expire, so none is packed. */
  readonly #packed: PackedRows | null;
  readonly #identityOf: RowFunction<RowKey>;
  readonly #isInsertOnly: boolean;
  readonly #isUnique: boolean;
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
    this.#state = new StateTable<JoinRow | PackedRecord>(owner, {
      ttlMs: options.ttlMs,
      all: () => this.#all(),
      save: (record) => this.#save(record),
      load: ([row, count, matches]) => this.#load(row as Row, count as number, matches as number),
      forget: (entry) => this.#forget(entry as JoinRow),
      memory: {
        weigh: (record, scale) =>
          record instanceof JoinRow ? scale.weigh(record.row) + this.#bucketBytes : this.#packedRowBytes - recordBytes,
        keyCount: () => Math.max(this.#buckets.size, this.#lastPlaces.size),
        packedBytes: () => this.#packed?.bytes ?? 0,
      },
      groups: {
        keyOf: ([row]) => this.keyOf(row as Row)!,
        recordsOf: (key) => this.#buckets.get(key)?.rows ?? noRows,
        drop: (key) => this.#buckets.delete(key),
      },
    });
  }

  /** The entries of the rows with this join key. Skip those whose `count` is 0: their rows were deleted. */
  rowsWith(key: RowKey): readonly JoinRow[] {
    this.#state.use(key);
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) return this.#packedRowsWith(key);
    if (this.#state.hasTimeToLive)
      for (const entry of bucket.rows) if (entry.count > 0 && this.#state.hasExpired(entry)) this.#end(bucket, entry);
    if (bucket.rows.length === 0) this.#buckets.delete(key);
    return bucket.rows;
  }

  /**
   * If the input sends only the new rows of updates: returns the stored row that `row` replaces. Undefined if there is none, or if the input also sends the old
   * rows.
   */
  replaced(key: RowKey | undefined, kind: RowKind, row: Row): JoinRow | undefined {
    if (!this.#leavesOutBefore || key === undefined || isRemoval(kind)) return undefined;
    this.#state.use(key);
    const entry = this.#buckets.get(key)?.index?.get(this.#identityOf(row));
    return entry === undefined || entry.count === 0 || this.#state.hasExpired(entry) ? undefined : entry;
  }

  add(key: RowKey, row: Row, matches: number): void {
    this.#state.use(key);
    if (this.#packs(key, row)) {
      const record = new PackedRecord();
      this.#state.add(record);
      return this.#pack(key, record, row, matches);
    }
    const bucket = this.#bucket(key);
    const known = bucket.index?.get(this.#identityOf(row));
    if (known === undefined) {
      const entry = new JoinRow(row, matches);
      this.#put(bucket, entry);
      return this.#state.add(entry);
    }
    if (this.#isUnique) known.row = row;
    else known.count++;
    known.matches = matches;
    this.#state.change(known);
  }

  remove(key: RowKey, row: Row): void {
    this.#state.use(key);
    const bucket = this.#buckets.get(key);
    const entry = bucket?.index?.get(this.#identityOf(row));
    if (bucket === undefined || entry === undefined) return;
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

  #load(row: Row, count: number, matches: number): JoinRow | PackedRecord {
    const key = this.keyOf(row)!;
    if (count === 1 && this.#packs(key, row)) {
      // The row is packed without its id, which the table sets only later. The id is not needed, because the store has the row already, and it never changes.
      const record = new PackedRecord();
      this.#pack(key, record, row, matches);
      return record;
    }
    const entry = new JoinRow(row, matches);
    entry.count = count;
    this.#put(this.#bucket(key), entry);
    return entry;
  }

  /** Whether a new row is packed. With the state on disk it is not, because the memory of packed rows cannot be freed. */
  #packs(key: RowKey, row: Row): boolean {
    return this.#packed !== null && !this.#state.isOnDisk && !this.#buckets.has(key) && canPack(row);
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
    for (let place = this.#lastPlaces.get(key) ?? noPlace; place !== noPlace; ) {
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
