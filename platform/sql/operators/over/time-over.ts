// OVER with ORDER BY an event time: a row gets its result when the watermark has passed its time. So a result never changes.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { LargeParts } from "../aggregates/large-parts.ts";
import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";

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
  /** How many of its rows have their results and are still in the frame of later rows. Null: they must be counted. */
  frameCount: number | null = 0;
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
  readonly #due: TimeQueue<RowKey>;
  readonly #state: StateTable<Partition>;
  /** In each partition, the rows of the frame come before those that wait. */
  readonly #rows: RowsByTime<FrameRow>;
  readonly #large: LargeParts;

  constructor(options: TimeOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#state = new StateTable<Partition>(this, {
      ttlMs: 0,
      all: () => this.#partitions.values(),
      save: (each) => [each.key, each.accumulators, each.answeredUntil, each.endsAt, each.frameCount],
      load: ([key, accumulators, answeredUntil, endsAt, frameCount = null], _id, isRestored) => {
        const partition = new Partition(key as RowKey, accumulators as Accumulators);
        Object.assign(partition, { answeredUntil, endsAt, frameCount });
        this.#large.attach(partition.accumulators, () => partition.key);
        this.#partitions.set(partition.key, partition);
        if (isRestored && partition.endsAt < Number.POSITIVE_INFINITY) this.#endLater(partition, partition.endsAt);
        return partition;
      },
      groups: { ...onePerKey(this.#partitions, ([key]) => key as RowKey), mayBeLarge: true },
    });
    this.#rows = RowsByTime.open<FrameRow>(this, {
      save: ({ isAnswered, row, time }) => [row, time, isAnswered],
      make: ([row, time, isAnswered]) => new FrameRow(row as Row, time as number, isAnswered as boolean),
      keyOf: ({ row }) => this.#keyOf(row),
      onRestored: ({ isAnswered, row, time }) => {
        if (!isAnswered) this.#answerLater(this.#keyOf(row), time);
      },
    });
    this.#due = new TimeQueue({ evictedWith: this.#rows.table.heaps });
    this.#large = new LargeParts(this, options.aggregates, { merges: false });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { aggregates, preceding, timeOf } = this.#options;
    const key = this.#keyOf(row);
    const time = timeOf(row);
    let partition = this.#find(key);
    // As in Flink: if the frame has no bound, a row is late when the watermark has reached its time. With a bound, it is late only when its partition already
    // has results for the same time or a later one.
    const lateUntil = preceding === Number.POSITIVE_INFINITY ? this.watermark : (partition?.answeredUntil ?? -Infinity);
    if (this.noteLate(time <= lateUntil)) return this.drop("late");
    if (partition === undefined) {
      partition = new Partition(key, aggregates.create());
      this.#partitions.set(key, partition);
      this.#state.add(partition);
    }
    this.#answerLater(key, time);
    this.#rows.add(key, new FrameRow(row, time, false));
    if (this.#hasTimeRange) this.#prolong(partition, time);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#answerUntil(time), time);
    else super.advance(time);
  }

  *#answerUntil(time: number): Work {
    for (const { time: dueAt, what: key } of this.#due.takeUntil(time)) {
      const partition = this.#find(key);
      if (partition === undefined) continue;
      yield* partition.endsAt <= dueAt ? this.#end(partition) : this.#answer(partition, dueAt);
      yield holdsNoRecord;
    }
  }

  #find(key: RowKey): Partition | undefined {
    this.#state.use(key);
    return this.#partitions.get(key);
  }

  get #hasTimeRange(): boolean {
    return this.#options.unit === "RANGE" && this.#options.preceding < Number.POSITIVE_INFINITY;
  }

  /** Call this before the row is added. If the other rows with its time are on disk, they get a second timer. */
  #answerLater(key: RowKey, time: number): void {
    if (!this.#rows.hasInMemory(key, time, time)) this.#due.add(time, key);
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
  *#answer(partition: Partition, time: number): Work {
    const { key } = partition;
    const { aggregates, preceding, unit } = this.#options;
    partition.answeredUntil = time;
    this.#state.change(partition);
    const first = this.#rows.first(key, time);
    if (first?.time !== time || first.isAnswered) return;
    if (this.#hasTimeRange)
      for (const old of this.#rows.until(key, time - preceding))
        if (time - old.time > preceding) yield this.#leaveFrame(partition, old);
    if (unit === "RANGE")
      for (const { row } of this.#rows.between(key, time, time)) {
        aggregates.add(partition.accumulators, row);
        yield* this.#large.adjust(partition.accumulators, key) ?? [null];
      }
    for (const row of this.#rows.between(key, time, time)) {
      this.#enterFrame(partition, row);
      if (unit === "ROWS") {
        aggregates.add(partition.accumulators, row.row);
        const work = this.#large.adjust(partition.accumulators, key);
        if (work !== null) yield* work;
      }
      yield this.#send(partition, row);
    }
  }

  #enterFrame(partition: Partition, row: FrameRow): void {
    const { key } = partition;
    const { preceding, unit } = this.#options;
    if (preceding === Number.POSITIVE_INFINITY) return this.#rows.remove(key, row);
    partition.frameCount = (partition.frameCount ?? this.#countFrame(key)) + 1;
    row.isAnswered = true;
    this.#rows.table.change(row);
    // The frame may have one row more than `preceding`: the current one.
    while (unit === "ROWS" && partition.frameCount > preceding + 1) this.#leaveFrame(partition, this.#rows.first(key)!);
  }

  #leaveFrame(partition: Partition, old: FrameRow): void {
    this.#options.aggregates.retract(partition.accumulators, old.row);
    this.#rows.remove(partition.key, old);
    if (partition.frameCount !== null) partition.frameCount--;
  }

  /** Releases up to 0.5 have not stored this count. */
  #countFrame(key: RowKey): number {
    let count = 0;
    for (const { isAnswered } of this.#rows.until(key, Number.POSITIVE_INFINITY)) {
      if (!isAnswered) break;
      count++;
    }
    return count;
  }

  #send({ accumulators }: Partition, { row }: FrameRow): void {
    const { aggregates } = this.#options;
    const result = row.slice();
    for (let call = 0; call < aggregates.calls.length; call++) result.push(aggregates.result(accumulators, call));
    this.output.onRow(rowKinds.insert, result);
  }

  *#end(partition: Partition): Work {
    const { accumulators, key } = partition;
    for (const row of this.#rows.until(key, Number.POSITIVE_INFINITY)) yield this.#rows.remove(key, row);
    yield* this.#large.release(accumulators) ?? [];
    this.#partitions.delete(key);
    this.#state.remove(partition);
  }
}
