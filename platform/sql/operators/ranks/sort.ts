// The operators for ORDER BY and LIMIT. If later rows can still change which rows LIMIT selects, the operator in top-n.ts is used instead.
import { type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import type { RecordGroups } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { mergeSorted } from "./merge-sorted.ts";

class WaitingRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;

  constructor(kind: RowKind, row: Row) {
    super();
    this.kind = kind;
    this.row = row;
  }
}

const waitingRowOf = ([kind, row]: readonly unknown[]): WaitingRow => new WaitingRow(kind as RowKind, row as Row);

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
  /** In the order of their arrival. */
  readonly #rows = new Set<WaitingRow>();
  /** Not used in batch mode. */
  readonly #due = new TimeQueue<WaitingRow>();
  /** In batch mode, each eviction writes one sorted run of rows, which is a group of the table. */
  #runCount = 0;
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
      all: () => (timeOf === null ? this.#sorted(this.#rows) : this.#rows),
      save: ({ kind, row }) => [kind, row],
      load: (values) => {
        const waiting = waitingRowOf(values);
        this.#wait(waiting);
        return waiting;
      },
      groups: timeOf === null ? this.#runs() : undefined,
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
    if (this.backlog.isPaused) return this.holdRow(kind, row);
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
    if (this.#timeOf === null && time === endOfInput) this.release(this.#sendAll(), time);
    else if (this.#due.isDue(time)) this.release(this.#sendDue(time), time);
    else super.advance(time);
  }

  *#sendDue(time: number): Generator<void, void> {
    const due = this.#sorted(Array.from(this.#due.takeUntil(time), ({ what }) => what));
    for (const waiting of due) {
      this.#remove(waiting);
      this.output.onRow(waiting.kind, waiting.row);
      yield;
    }
    this.#sent.time = this.#timeOf!(due.at(-1)!.row);
    this.#sentState!.change(this.#sent);
  }

  *#sendAll(): Generator<void, void> {
    const runs = Array.from({ length: this.#runCount }, (_, run) => this.#state.onDisk(run, waitingRowOf));
    const order = (one: WaitingRow, other: WaitingRow): number => this.#order(one.row, other.row);
    for (const { kind, row } of mergeSorted([...runs, this.#sorted(this.#rows)], order)) {
      this.output.onRow(kind, row);
      yield;
    }
    this.#state.clear();
  }

  /** The table writes the rows in the order of `all`, so counting them gives each its place in the run. No row is looked up. */
  #runs(): RecordGroups {
    let place = 0;
    return {
      keyOf: () => this.#runCount,
      memberOf: () => place++,
      isInMemory: () => true,
      clear: () => {
        this.#rows.clear();
        this.#runCount++;
      },
    };
  }

  /** If the stored state has no time, all rows up to its watermark may have been sent. */
  #sentTime(): number {
    if (this.#sent.time !== null) return this.#sent.time;
    this.#sent.time = this.watermark;
    this.#sentState!.add(this.#sent);
    return this.watermark;
  }

  #removeSurplus(): void {
    const sorted = this.#sorted(this.#rows);
    for (const waiting of sorted.splice(this.#countMax)) this.#remove(waiting);
    this.#lastNeeded = sorted.at(-1)?.row ?? null;
  }

  /** Equal rows keep their order. */
  #sorted(rows: Iterable<WaitingRow>): WaitingRow[] {
    return [...rows].sort((one, other) => this.#order(one.row, other.row));
  }

  #remove(waiting: WaitingRow): void {
    this.#rows.delete(waiting);
    this.#state.remove(waiting);
  }

  #wait(waiting: WaitingRow): void {
    this.#rows.add(waiting);
    if (this.#timeOf !== null) this.#due.add(this.#timeOf(waiting.row), waiting);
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
