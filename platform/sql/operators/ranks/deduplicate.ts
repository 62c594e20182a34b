// Deduplication, which SQL writes as ROW_NUMBER() … = 1 with ORDER BY a time attribute: keeps the first or the last row of each key.
import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";

class KeptRow extends StateRecord {
  row: Row;
  isSent: boolean;

  constructor(row: Row, isSent: boolean) {
    super();
    this.row = row;
    this.isSent = isSent;
  }
}

abstract class Deduplicate extends SingleInput {
  protected readonly rows = new Map<RowKey, KeptRow>();
  protected readonly state: StateTable<KeptRow>;
  protected readonly keyOf: RowFunction<RowKey>;

  constructor(partitionBy: readonly number[], ttlMs: number) {
    super();
    this.keyOf = keyOfColumns(partitionBy);
    this.state = new StateTable<KeptRow>(this, {
      ttlMs,
      all: () => this.rows.values(),
      save: ({ isSent, row }) => [row, isSent],
      load: ([row, isSent], _id, isRestored) => {
        const kept = new KeptRow(row as Row, isSent as boolean);
        this.rows.set(this.keyOf(kept.row), kept);
        if (isRestored) this.onRestored(kept);
        return kept;
      },
      forget: (kept) => this.rows.delete(this.keyOf(kept.row)),
      groups: onePerKey(this.rows, ([row]) => this.keyOf(row as Row)),
    });
  }

  protected onRestored(_kept: KeptRow): void {}

  protected find(key: RowKey): KeptRow | undefined {
    this.state.use(key);
    const kept = this.rows.get(key);
    if (kept === undefined || !this.state.hasExpired(kept)) return kept;
    this.rows.delete(key);
    this.state.remove(kept);
    return undefined;
  }

  protected keep(key: RowKey, row: Row, isSent: boolean): KeptRow {
    const kept = new KeptRow(row, isSent);
    this.rows.set(key, kept);
    this.state.add(kept);
    return kept;
  }
}

/** For each key, keeps only the row that arrives first. The row is sent at once and never changes. */
export class KeepFirstArrival extends Deduplicate {
  override onRow(_kind: RowKind, row: Row): void {
    const key = this.keyOf(row);
    if (this.find(key) !== undefined) return;
    this.keep(key, row, true);
    this.output.onRow(rowKinds.insert, row);
  }
}

/** Keeps the row of each key with the lowest event time. It is sent when the watermark has passed its time, and never changes. */
export class KeepFirstByTime extends Deduplicate {
  readonly #timeOf: RowFunction<number>;
  readonly #due = new TimeQueue<RowKey>({ evictedWith: this.state.heaps });

  constructor(partitionBy: readonly number[], ttlMs: number, timeOf: RowFunction<number>) {
    super(partitionBy, ttlMs);
    this.#timeOf = timeOf;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const time = this.#timeOf(row);
    if (this.noteLate(time < this.watermark)) return this.drop("late");
    const key = this.keyOf(row);
    const kept = this.find(key);
    if (kept === undefined) this.keep(key, row, false);
    else if (!kept.isSent && time < this.#timeOf(kept.row)) {
      kept.row = row;
      this.state.change(kept);
    } else return;
    this.#due.add(time, key);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#sendUntil(time), time);
    else super.advance(time);
  }

  *#sendUntil(time: number): Work {
    for (const { time: dueAt, what: key } of this.#due.takeUntil(time)) {
      this.state.use(key);
      const kept = this.rows.get(key);
      // A row with a later time has replaced an expired one, and has a timer of its own.
      if (kept !== undefined && !kept.isSent && this.#timeOf(kept.row) <= dueAt) {
        kept.isSent = true;
        this.state.change(kept);
        this.output.onRow(rowKinds.insert, kept.row);
      }
      yield holdsNoRecord;
    }
  }

  protected override onRestored(kept: KeptRow): void {
    if (!kept.isSent) this.#due.add(this.#timeOf(kept.row), this.keyOf(kept.row));
  }
}

/** Keeps the last row of each key. Each later row replaces the one before. */
export class KeepLast extends Deduplicate {
  readonly #timeOf: RowFunction<number> | null;
  readonly #sendsBefore: boolean;

  /** `timeOf` returns the row's event time. Null: the order of arrival decides which row is the last, and not a time. */
  constructor(options: {
    readonly partitionBy: readonly number[];
    readonly ttlMs: number;
    readonly timeOf: RowFunction<number> | null;
    readonly sendsBefore: boolean;
  }) {
    super(options.partitionBy, options.ttlMs);
    this.#timeOf = options.timeOf;
    this.#sendsBefore = options.sendsBefore;
  }

  override onRow(_kind: RowKind, row: Row): void {
    const key = this.keyOf(row);
    const kept = this.find(key);
    if (kept === undefined) {
      this.keep(key, row, true);
      return this.output.onRow(rowKinds.insert, row);
    }
    const old = kept.row;
    if (this.#timeOf !== null && this.#timeOf(row) < this.#timeOf(old)) return;
    if (this.#timeOf === null && !this.state.hasTimeToLive && areRowsEqual(old, row)) return;
    kept.row = row;
    this.state.change(kept);
    if (this.#sendsBefore) this.output.onRow(rowKinds.updateBefore, old);
    this.output.onRow(rowKinds.updateAfter, row);
  }
}
