// OVER with ORDER BY an event time: a row gets its result when the watermark has passed its time. So a result never changes.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

export interface TimeOverOptions {
  readonly partitionBy: readonly number[];
  readonly timeOf: RowFunction<number>;
  readonly aggregates: Aggregates;
  /** With RANGE, rows with the same time get the same result. */
  readonly unit: "ROWS" | "RANGE";
  /** How far back the frame goes from the current row, in rows (ROWS) or milliseconds (RANGE). Infinity: UNBOUNDED PRECEDING. */
  readonly preceding: number;
}

/** A row that waits for its result, or that is still in the frame of later rows. */
class FrameRow extends StateRecord {
  readonly row: Row;
  readonly time: number;
  isAnswered: boolean;

  constructor(row: Row, time: number, isAnswered: boolean) {
    super();
    this.row = row;
    this.time = time;
    this.isAnswered = isAnswered;
  }
}

class Partition extends StateRecord {
  readonly key: RowKey;
  accumulators: Accumulators;
  waiting = new Map<number, FrameRow[]>();
  /** The rows that have their results and are still in the frame of later rows. */
  frame: FrameRow[] = [];
  /** The time up to which all rows have their results. Rows that come later with this time or an earlier one are late. */
  answeredUntil = Number.NEGATIVE_INFINITY;
  /** Only for a RANGE with a bound: the partition is deleted when the watermark reaches this time. New rows of the partition can move the time further. */
  endsAt = Number.POSITIVE_INFINITY;

  constructor(key: RowKey, accumulators: Accumulators) {
    super();
    this.key = key;
    this.accumulators = accumulators;
  }
}

export class TimeOver extends SingleInput {
  readonly #options: TimeOverOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, Partition>();
  readonly #due = new TimeQueue<RowKey>();
  readonly #state: StateTable<Partition>;
  readonly #rows: StateTable<FrameRow>;

  constructor(options: TimeOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#state = new StateTable<Partition>(this, {
      ttlMs: 0,
      all: () => this.#partitions.values(),
      save: ({ accumulators, answeredUntil, endsAt, key }) => [key, accumulators, answeredUntil, endsAt],
      keyOf: ([key]) => key,
      load: ([key, accumulators, answeredUntil, endsAt]) => {
        const partition = new Partition(key as RowKey, accumulators as Accumulators);
        partition.answeredUntil = answeredUntil as number;
        this.#partitions.set(partition.key, partition);
        if ((endsAt as number) < Number.POSITIVE_INFINITY) this.#endLater(partition, endsAt as number);
        return partition;
      },
    });
    this.#rows = new StateTable<FrameRow>(this, {
      ttlMs: 0,
      all: () =>
        [...this.#partitions.values()].flatMap(({ frame, waiting }) => [...frame, ...[...waiting.values()].flat()]),
      save: ({ isAnswered, row, time }) => [row, time, isAnswered],
      keyOf: ([row]) => this.#keyOf(row as Row),
      load: ([row, time, isAnswered]) => {
        const kept = new FrameRow(row as Row, time as number, isAnswered as boolean);
        const partition = this.#partitions.get(this.#keyOf(kept.row))!;
        if (kept.isAnswered) {
          // Stored rows are loaded in the order of their arrival, but the frame must have them in the order of their times.
          const behind = partition.frame.findLastIndex((each) => each.time <= kept.time);
          partition.frame.splice(behind + 1, 0, kept);
        } else this.#wait(partition, kept);
        return kept;
      },
    });
  }

  override onRow(_kind: RowKind, row: Row): void {
    const { aggregates, preceding, timeOf } = this.#options;
    const key = this.#keyOf(row);
    const time = timeOf(row);
    let partition = this.#partitions.get(key);
    // As in Flink: if the frame has no bound, a row is late when the watermark has reached its time. With a bound, it is late only when its partition already
    // has results for the same time or a later one.
    const lateUntil = preceding === Number.POSITIVE_INFINITY ? this.watermark : (partition?.answeredUntil ?? -Infinity);
    if (this.noteLate(time <= lateUntil)) return this.drop("late");
    if (partition === undefined) {
      partition = new Partition(key, aggregates.create());
      this.#partitions.set(key, partition);
      this.#state.add(partition);
    }
    const waiting = new FrameRow(row, time, false);
    this.#wait(partition, waiting);
    this.#rows.add(waiting);
    if (this.#hasTimeRange) this.#prolong(partition, time);
  }

  protected override advance(time: number): void {
    for (const { time: dueAt, what: key } of this.#due.takeUntil(time)) {
      const partition = this.#partitions.get(key);
      if (partition !== undefined) this.#answer(partition, dueAt);
    }
    super.advance(time);
  }

  get #hasTimeRange(): boolean {
    return this.#options.unit === "RANGE" && this.#options.preceding < Number.POSITIVE_INFINITY;
  }

  #wait(partition: Partition, row: FrameRow): void {
    const same = partition.waiting.get(row.time);
    if (same !== undefined) {
      same.push(row);
      return;
    }
    partition.waiting.set(row.time, [row]);
    this.#due.add(row.time, partition.key);
  }

  /**
   * Sets `endsAt` so that the partition is kept at least until its last row has left every frame. Adds half the length of the frame, so that `endsAt` need not
   * be changed for each row.
   */
  #prolong(partition: Partition, time: number): void {
    const { preceding } = this.#options;
    if (partition.endsAt < Number.POSITIVE_INFINITY && partition.endsAt >= time + preceding + 1) return;
    this.#endLater(partition, time + Math.floor(preceding * 1.5) + 1);
    this.#state.change(partition);
  }

  #endLater(partition: Partition, endsAt: number): void {
    partition.endsAt = endsAt;
    this.#due.add(endsAt, partition.key);
  }

  /** Computes and sends the results for all rows with this time. */
  #answer(partition: Partition, time: number): void {
    if (partition.endsAt <= time) return this.#end(partition);
    const rows = partition.waiting.get(time) ?? [];
    partition.waiting.delete(time);
    partition.answeredUntil = time;
    this.#state.change(partition);
    if (rows.length === 0) return;
    const { unit } = this.#options;
    if (unit === "ROWS") {
      for (const row of rows) {
        this.#addToFrame(partition, row);
        this.#send(partition, row);
      }
      return;
    }
    if (this.#hasTimeRange) this.#shorten(partition, ({ time: old }) => time - old > this.#options.preceding);
    for (const row of rows) this.#addToFrame(partition, row);
    for (const row of rows) this.#send(partition, row);
  }

  #addToFrame(partition: Partition, row: FrameRow): void {
    const { aggregates, preceding, unit } = this.#options;
    if (preceding === Number.POSITIVE_INFINITY) this.#rows.remove(row);
    else {
      row.isAnswered = true;
      this.#rows.change(row);
      partition.frame.push(row);
      // The frame may have one row more than `preceding`: the current one.
      const tooMany = partition.frame.length - preceding - 1;
      let left = tooMany;
      if (unit === "ROWS" && tooMany > 0) this.#shorten(partition, () => left-- > 0);
    }
    aggregates.add(partition.accumulators, row.row);
  }

  /** Removes rows from the beginning of the frame, as long as `isOld` returns true. */
  #shorten(partition: Partition, isOld: (row: FrameRow) => boolean): void {
    const { aggregates } = this.#options;
    let count = 0;
    while (count < partition.frame.length && isOld(partition.frame[count]!)) count++;
    for (const old of partition.frame.splice(0, count)) {
      aggregates.retract(partition.accumulators, old.row);
      this.#rows.remove(old);
    }
  }

  #send({ accumulators }: Partition, { row }: FrameRow): void {
    const { aggregates } = this.#options;
    const result = row.slice();
    for (let call = 0; call < aggregates.calls.length; call++) result.push(aggregates.result(accumulators, call));
    this.output.onRow(rowKinds.insert, result);
  }

  #end(partition: Partition): void {
    for (const row of [...partition.frame, ...[...partition.waiting.values()].flat()]) this.#rows.remove(row);
    this.#partitions.delete(partition.key);
    this.#state.remove(partition);
  }
}
