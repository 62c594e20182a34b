// The operators for ORDER BY and LIMIT. If later rows can still change which rows LIMIT selects, the operator in top-n.ts is used instead.
import { type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

class WaitingRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;

  constructor(kind: RowKind, row: Row) {
    super();
    this.kind = kind;
    this.row = row;
  }
}

/** The time of the last row that a sort has sent. Null: the sort has had no input, or its stored state has no such time. */
class SentTime extends StateRecord {
  time: number | null = null;
}

/** A sort of which only the first rows are needed removes the others when it has twice as many rows as needed, and this many more. */
const surplusRowsMin = 64;

/**
 * ORDER BY with an event time as the first column: rows wait until the watermark has passed them, and are then sent in order. In batch mode, where `timeOf` is
 * null, they wait for the end of the input. As in Flink, a row is late only if it is not after the last one that was sent.
 */
export class Sort extends SingleInput {
  readonly #order: RowOrder;
  readonly #timeOf: RowFunction<number> | null;
  readonly #rows = new Set<WaitingRow>();
  readonly #due = new TimeQueue<WaitingRow>();
  readonly #state: StateTable<WaitingRow>;
  readonly #sent = new SentTime();
  readonly #sentState: StateTable<SentTime> | null = null;
  readonly #countMax: number;
  /** The last of the first `#countMax` rows, when they were last sorted. A row that is not before it will not be needed. Null: no rows were removed yet. */
  #lastNeeded: Row | null = null;

  /** `countMax`: in batch mode, how many of the first rows a LIMIT after this sort needs. The sort then does not keep all rows, and may send fewer. */
  constructor(order: RowOrder, timeOf: RowFunction<number> | null, countMax = Number.POSITIVE_INFINITY) {
    super();
    this.#countMax = countMax;
    this.#order = order;
    this.#timeOf = timeOf;
    this.#state = new StateTable<WaitingRow>(this, {
      ttlMs: 0,
      all: () => this.#rows,
      save: ({ kind, row }) => [kind, row],
      load: ([kind, row]) => {
        const waiting = new WaitingRow(kind as RowKind, row as Row);
        this.#wait(waiting);
        return waiting;
      },
    });
    if (timeOf === null) return;
    this.#sentState = new StateTable<SentTime>(this, {
      ttlMs: 0,
      all: () => [this.#sent],
      save: ({ time }) => [time],
      load: ([time]) => Object.assign(this.#sent, { time: time as number }),
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.noteLate(this.#timeOf !== null && this.#timeOf(row) <= this.#sentTime())) return this.drop("late");
    if (this.#lastNeeded !== null && this.#order(row, this.#lastNeeded) >= 0) return;
    const waiting = new WaitingRow(kind, row);
    this.#wait(waiting);
    this.#state.add(waiting);
    if (this.#rows.size >= 2 * this.#countMax + surplusRowsMin) this.#removeSurplus();
  }

  override onWatermark(time: number): void {
    if (this.#timeOf !== null) this.#sentTime();
    if (time > this.watermark) super.onWatermark(time);
  }

  protected override advance(time: number): void {
    const due = this.#takeSorted(time);
    for (const waiting of due) {
      this.#remove(waiting);
      this.output.onRow(waiting.kind, waiting.row);
    }
    if (this.#timeOf !== null && due.length > 0) {
      this.#sent.time = this.#timeOf(due.at(-1)!.row);
      this.#sentState!.change(this.#sent);
    }
    super.advance(time);
  }

  /** If the stored state has no time, all rows up to its watermark may have been sent. */
  #sentTime(): number {
    if (this.#sent.time !== null) return this.#sent.time;
    this.#sent.time = this.watermark;
    this.#sentState!.add(this.#sent);
    return this.watermark;
  }

  #removeSurplus(): void {
    const sorted = this.#takeSorted(endOfInput);
    for (const waiting of sorted.splice(this.#countMax)) this.#remove(waiting);
    for (const waiting of sorted) this.#wait(waiting);
    this.#lastNeeded = sorted.at(-1)?.row ?? null;
  }

  /** Takes the rows that are due at this time out of the queue, and sorts them. Equal rows keep the order in which they came. */
  #takeSorted(time: number): WaitingRow[] {
    const due = Array.from(this.#due.takeUntil(time), ({ what }) => what);
    return due.sort((one, other) => this.#order(one.row, other.row));
  }

  #remove(waiting: WaitingRow): void {
    this.#rows.delete(waiting);
    this.#state.remove(waiting);
  }

  #wait(waiting: WaitingRow): void {
    this.#rows.add(waiting);
    this.#due.add(this.#timeOf === null ? endOfInput : this.#timeOf(waiting.row), waiting);
  }
}

/**
 * ORDER BY with a processing time as the first column: sorts the rows that come in the same millisecond. Watermarks pass as they are, because later steps may
 * need them for event times.
 */
export class ArrivalSort extends SingleInput {
  readonly #order: RowOrder;
  #rows: Row[] = [];
  #now = 0;

  constructor(order: RowOrder) {
    super();
    this.#order = order;
  }

  override onRow(_kind: RowKind, row: Row): void {
    this.onClock(this.host.now());
    this.#rows.push(row);
  }

  override onClock(now: number): void {
    if (now !== this.#now) this.sendHeldBack();
    this.#now = now;
  }

  override sendHeldBack(): boolean {
    const rows = this.#rows.sort(this.#order);
    this.#rows = [];
    for (const row of rows) this.output.onRow(rowKinds.insert, row);
    return rows.length > 0;
  }

  protected override advance(time: number): void {
    this.sendHeldBack();
    super.advance(time);
  }
}

/** LIMIT without ORDER BY, over a table to which rows are only added: passes on the first rows to arrive. */
export class Limit extends SingleInput {
  readonly #offset: number;
  readonly #end: number;
  readonly #progress = new Passed();
  readonly #state: StateTable<Passed>;

  /** `count` is infinite if the query has OFFSET without LIMIT. */
  constructor(offset: number, count: number) {
    super();
    this.#offset = offset;
    this.#end = offset + count;
    this.#state = new StateTable<Passed>(this, {
      ttlMs: 0,
      all: () => [this.#progress],
      save: ({ count: passed }) => [passed],
      load: ([passed]) => {
        this.#progress.count = passed as number;
        return this.#progress;
      },
    });
    this.#state.add(this.#progress);
  }

  /** Whether the limit is reached, so that no further row is passed on. */
  get isReached(): boolean {
    return this.#progress.count >= this.#end;
  }

  override onRow(_kind: RowKind, row: Row): void {
    if (this.isReached) return;
    this.#progress.count++;
    this.#state.change(this.#progress);
    if (this.#progress.count > this.#offset) this.output.onRow(rowKinds.insert, row);
  }
}

/** How many rows have come so far, those that OFFSET skips included. */
class Passed extends StateRecord {
  count = 0;
}

/**
 * In batch mode only the final table counts, and not the changes that lead to it. So this sends the rows that are left at the end of the input, each as an
 * insert.
 */
export class KeepFinalRows extends SingleInput {
  readonly #keyOf: RowFunction<unknown>;
  readonly #rows = new Map<unknown, { readonly row: Row; count: number }>();
  readonly #gauge = this.gaugeOfRows(() => this.#rows.size);

  constructor(keyOf: RowFunction<unknown>) {
    super();
    this.#keyOf = keyOf;
  }

  override onRow(kind: RowKind, row: Row): void {
    const key = this.#keyOf(row);
    const known = this.#rows.get(key);
    const difference = kind === rowKinds.insert || kind === rowKinds.updateAfter ? 1 : -1;
    if (known === undefined) this.#rows.set(key, { row, count: difference });
    else if (known.count + difference === 0) this.#rows.delete(key);
    else known.count += difference;
    if (known === undefined) this.#gauge.onAdded([key, row]);
  }

  protected override advance(time: number): void {
    if (time === endOfInput)
      for (const { count, row } of this.#rows.values())
        for (let left = count; left > 0; left--) this.output.onRow(rowKinds.insert, row);
    super.advance(time);
  }
}
