// Sends a sink only one row for each value of its primary key. This is needed if the sink's primary key is not the unique key of the query: several rows of the
// query may then have the same primary key.
import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

export interface MaterializeOptions {
  /** The sink's primary key. */
  readonly key: readonly number[];
  /** The unique key of the query: an update replaces the row that has the same values in these columns. Null: only all values together identify a row. */
  readonly upsertKey: readonly number[] | null;
  readonly ttlMs: number;
}

/** The rows of the query with the same primary key, in the order of their arrival. */
class Candidates extends StateRecord {
  readonly key: RowKey;
  rows: Row[];
  /** The row that was last written into the sink. Only `KeepFirstOfKey` uses it. */
  sent: Row | null;

  constructor(key: RowKey, rows: Row[], sent: Row | null) {
    super();
    this.key = key;
    this.rows = rows;
    this.sent = sent;
  }
}

abstract class Materialize extends SingleInput {
  protected readonly options: MaterializeOptions;
  protected readonly keyOf: RowFunction<RowKey>;
  protected readonly candidates = new Map<RowKey, Candidates>();
  protected readonly state: StateTable<Candidates>;
  readonly #isSame: (one: Row, other: Row) => boolean;

  /**
   * `mayBeOnDisk`: whether the state may be larger than the memory. This is possible if the operator needs, for each new row, only the stored rows with the
   * same primary key.
   */
  constructor(options: MaterializeOptions, mayBeOnDisk: boolean) {
    super();
    this.options = options;
    this.keyOf = keyOfColumns(options.key);
    const upsertKeyOf = keyOfColumns(options.upsertKey ?? []);
    this.#isSame = options.upsertKey === null ? areRowsEqual : (one, other) => upsertKeyOf(one) === upsertKeyOf(other);
    this.state = new StateTable<Candidates>(this, {
      ttlMs: options.ttlMs,
      all: () => this.candidates.values(),
      save: ({ key, rows, sent }) => [key, rows, sent],
      load: ([key, rows, sent]) => {
        const candidates = new Candidates(key as RowKey, rows as Row[], sent as Row | null);
        this.candidates.set(candidates.key, candidates);
        this.onRestored(candidates);
        return candidates;
      },
      forget: ({ key }) => this.candidates.delete(key),
      ...(mayBeOnDisk ? { groups: onePerKey(this.candidates, ([key]) => key as RowKey) } : {}),
    });
  }

  protected onRestored(_candidates: Candidates): void {}

  protected find(key: RowKey): Candidates | undefined {
    this.state.use(key);
    const known = this.candidates.get(key);
    if (known === undefined || !this.state.hasExpired(known)) return known;
    this.candidates.delete(key);
    this.state.remove(known);
    return undefined;
  }

  /** Applies a change to a list of rows. Returns the index of the changed row, or -1 if the row to delete is not in the list. */
  protected apply(rows: Row[], kind: RowKind, row: Row): number {
    if (!isRemoval(kind) && this.options.upsertKey === null) return rows.push(row) - 1;
    const place = rows.findLastIndex((each) => this.#isSame(each, row));
    if (isRemoval(kind)) {
      if (place >= 0) rows.splice(place, 1);
      return place;
    }
    if (place < 0) return rows.push(row) - 1;
    rows[place] = row;
    return place;
  }
}

/** ON CONFLICT DO DEDUPLICATE: the sink has the last row of each primary key. When this row is deleted, the one before it takes its place. */
export class KeepLastOfKey extends Materialize {
  constructor(options: MaterializeOptions) {
    super(options, true);
  }

  override onRow(kind: RowKind, row: Row): void {
    const key = this.keyOf(row);
    const known = this.find(key);
    if (known === undefined) {
      if (isRemoval(kind)) return;
      const candidates = new Candidates(key, [row], null);
      this.candidates.set(key, candidates);
      this.state.add(candidates);
      return this.output.onRow(rowKinds.insert, row);
    }
    const place = this.apply(known.rows, kind, row);
    if (place < 0) return;
    if (known.rows.length === 0) {
      this.candidates.delete(key);
      this.state.remove(known);
      return this.output.onRow(rowKinds.delete, row);
    }
    this.state.change(known);
    const isLast = isRemoval(kind) ? place === known.rows.length : place === known.rows.length - 1;
    if (isLast) this.output.onRow(rowKinds.updateAfter, known.rows.at(-1)!);
  }
}

/**
 * ON CONFLICT DO NOTHING and DO ERROR: rows are written only when the next watermark comes. So a row that is deleted before the watermark causes no conflict.
 * At the watermark, the first row of each primary key is written. Further rows are left out (DO NOTHING) or are an error (DO ERROR).
 */
export class KeepFirstOfKey extends Materialize {
  readonly #onConflict: ((row: Row) => never) | null;
  readonly #changed = new Set<Candidates>();

  /**
   * `onConflict` is called when several rows have the same primary key, and throws the error of ON CONFLICT DO ERROR. Null for DO NOTHING: only the first of
   * these rows is written.
   */
  constructor(options: MaterializeOptions, onConflict: ((row: Row) => never) | null) {
    super(options, false);
    this.#onConflict = onConflict;
  }

  override onRow(kind: RowKind, row: Row): void {
    const key = this.keyOf(row);
    let known = this.find(key);
    if (known === undefined) {
      if (isRemoval(kind)) return;
      known = new Candidates(key, [row], null);
      this.candidates.set(key, known);
      this.state.add(known);
    } else {
      if (this.apply(known.rows, kind, row) < 0) return;
      this.state.change(known);
    }
    this.#changed.add(known);
  }

  protected override advance(time: number): void {
    for (const candidates of this.#changed) this.#settle(candidates);
    this.#changed.clear();
    super.advance(time);
  }

  protected override onRestored(candidates: Candidates): void {
    this.#changed.add(candidates);
  }

  #settle(candidates: Candidates): void {
    const [first, second] = candidates.rows;
    const { sent } = candidates;
    if (first === undefined) {
      this.candidates.delete(candidates.key);
      this.state.remove(candidates);
      if (sent !== null) this.output.onRow(rowKinds.delete, sent);
      return;
    }
    if (second !== undefined) {
      this.#onConflict?.(second);
      candidates.rows = [first];
    }
    if (sent !== null && areRowsEqual(sent, first)) return;
    candidates.sent = first;
    this.state.change(candidates);
    this.output.onRow(sent === null ? rowKinds.insert : rowKinds.updateAfter, first);
  }
}
