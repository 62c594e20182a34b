// The operators for ORDER BY in streaming mode, where the first column is a time.
import type { Work } from "../base/backlog.ts";
import { type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

class WaitingRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;
  readonly time: number;

  constructor(kind: RowKind, row: Row, time: number) {
    super();
    this.kind = kind;
    this.row = row;
    this.time = time;
  }
}

/** The time of the last row that a sort has sent. Null: the sort has had no input, or its stored state has no such time. */
class SentTime extends StateRecord {
  time: number | null = null;
}

/** All rows have the same key. */
const wholeTable = 0;

/**
 * ORDER BY with an event time as the first column: rows wait until the watermark has passed them, and are then sent in order. As in Flink, a row is late only
 * if it is not after the last one that was sent.
 */
export class TimeSort extends SingleInput {
  readonly #order: RowOrder;
  readonly #timeOf: RowFunction<number>;
  readonly #rows: RowsByTime<WaitingRow>;
  readonly #sent = new SentTime();
  readonly #sentState: StateTable<SentTime>;

  constructor(order: RowOrder, timeOf: RowFunction<number>) {
    super();
    this.#order = order;
    this.#timeOf = timeOf;
    this.#rows = RowsByTime.open<WaitingRow>(this, {
      save: ({ kind, row }) => [kind, row],
      make: ([kind, row]) => new WaitingRow(kind as RowKind, row as Row, timeOf(row as Row)),
      keyOf: () => wholeTable,
    });
    this.#sentState = new StateTable<SentTime>(this, {
      ttlMs: 0,
      all: () => [this.#sent],
      save: ({ time }) => [time],
      load: ([time]) => Object.assign(this.#sent, { time: time as number }),
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const time = this.#timeOf(row);
    if (this.noteLate(time <= this.#sentTime())) return this.drop("late");
    this.#rows.add(wholeTable, new WaitingRow(kind, row, time));
  }

  override onWatermark(time: number): void {
    this.#sentTime();
    if (time > this.watermark) super.onWatermark(time);
  }

  protected override advance(time: number): void {
    const first = this.#rows.first(wholeTable);
    if (first !== undefined && first.time <= time) this.release(this.#sendDue(time), time);
    else super.advance(time);
  }

  *#sendDue(time: number): Work {
    const same: WaitingRow[] = [];
    for (const waiting of this.#rows.until(wholeTable, time)) {
      if (same.length > 0 && waiting.time > same[0]!.time) yield* this.#send(same.splice(0));
      same.push(waiting);
    }
    yield* this.#send(same);
    this.#sent.time = same[0]!.time;
    this.#sentState.change(this.#sent);
  }

  /** Sends rows that have the same time. */
  *#send(rows: WaitingRow[]): Work {
    for (const waiting of rows.sort((one, other) => this.#order(one.row, other.row))) {
      this.#rows.remove(wholeTable, waiting);
      yield this.output.onRow(waiting.kind, waiting.row);
    }
  }

  /** If the stored state has no time, all rows up to its watermark may have been sent. */
  #sentTime(): number {
    if (this.#sent.time !== null) return this.#sent.time;
    this.#sent.time = this.watermark;
    this.#sentState.add(this.#sent);
    return this.watermark;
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
