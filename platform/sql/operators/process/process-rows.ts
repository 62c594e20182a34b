// Runs process table functions, as Flink calls them: functions of the user that process all changes of a table. Such a function gets the rows of a partition
// one after the other. It can keep state for each partition, and can set timers by event time.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import { rowKinds } from "../base/row.ts";
import { SeveralInputs } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { storable } from "../state/storable.ts";
import { TimeQueue } from "../state/time-queue.ts";

/**
 * What a program's process table function can do while it handles a row or a timer. Such a function gets the rows of a table one by one, and can keep state and
 * set timers.
 */
export interface ProcessCall {
  /** The event time of the row or of the timer. Null: the table has no event time. */
  readonly time: number | null;
  /** The current watermark. Null before the first one. */
  readonly watermark: number | null;
  /** The function's state for this partition. The function may change the elements of the list. */
  readonly state: unknown[];
  /**
   * Sends a result row. `kind` is the kind of its change. Default: an insert. Other kinds are allowed only if the query's plan expects them from this function.
   */
  send(row: Row, kind?: RowKind): void;
  /** Makes the operator call `onTimer` when the watermark reaches `time`. If the partition already has a timer with this name, the new one replaces it. */
  setTimer(time: number, name?: string): void;
  /** Removes a timer. `timer` is its name, or its time if it has no name. */
  clearTimer(timer: string | number): void;
  clearTimers(): void;
}

export interface ProcessFunction {
  createState(): unknown[];
  /** Called for each row. `input` says which of the function's table arguments the row is from: 0 for the first. */
  onRow(call: ProcessCall, input: number, kind: RowKind, row: Row): void;
  onTimer?(call: ProcessCall, name: string | null): void;
}

export interface ProcessRowsOptions {
  readonly function: ProcessFunction;
  readonly inputs: readonly {
    readonly partitionBy: readonly number[];
    readonly timeOf: RowFunction<number | null> | null;
  }[];
  /**
   * Makes a row of the result. It consists of the columns by which the input is partitioned, the row that the function has sent, and `time`: the event time of
   * the row or the timer that the function was handling.
   */
  readonly resultOf: (partition: Row, row: Row, time: number | null) => Row;
  readonly ttlMs: number;
}

class Partition extends StateRecord {
  readonly key: Row;
  state: unknown[];
  readonly timers: Map<string | number, number>;

  constructor(key: Row, state: unknown[], timers: readonly (readonly [string | number, number])[]) {
    super();
    this.key = key;
    this.state = state;
    this.timers = new Map(timers);
  }
}

export class ProcessRows extends SeveralInputs {
  readonly #options: ProcessRowsOptions;
  readonly #keys: readonly RowFunction<RowKey>[];
  readonly #keyOfPartition: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, Partition>();
  readonly #due: TimeQueue<readonly [key: RowKey, name: string | number]>;
  readonly #table: StateTable<Partition>;

  constructor(options: ProcessRowsOptions) {
    super(options.inputs.length);
    this.#options = options;
    this.#keys = options.inputs.map(({ partitionBy }) => keyOfColumns(partitionBy));
    this.#keyOfPartition = keyOfColumns([...options.inputs[0]!.partitionBy.keys()]);
    const make = ([key, state, timers]: readonly unknown[]): Partition =>
      new Partition(key as Row, state as unknown[], timers as [string | number, number][]);
    this.#table = new StateTable<Partition>(this, {
      ttlMs: options.ttlMs,
      all: () => this.#partitions.values(),
      save: ({ key, state, timers }) => [key, storable(state), [...timers]],
      memory: { weigh: ({ key, state, timers }, scale) => scale.weigh([key, state, timers]) },
      make,
      load: (values, _id, isRestored) => {
        const partition = make(values);
        const key = this.#keyOfPartition(partition.key);
        this.#partitions.set(key, partition);
        if (isRestored) for (const [name, time] of partition.timers) this.#due.add(time, [key, name]);
        return partition;
      },
      groups: { ...onePerKey(this.#partitions, ([key]) => this.#keyOfPartition(key as Row)), mayBeLarge: true },
      // As in Flink, only the function's state expires, and not the timers.
      isNeeded: ({ timers }) => timers.size > 0,
      forget: ({ key }) => this.#partitions.delete(this.#keyOfPartition(key)),
    });
    this.#due = new TimeQueue({
      evictedWith: this.#table.heaps,
      isWaiting: ([key, name], time) => {
        const partition = this.#partitions.get(key);
        return partition === undefined ? this.#table.hasRecordsOnDisk : partition.timers.get(name) === time;
      },
    });
  }

  override onRow(input: number, kind: RowKind, row: Row): void {
    const { function: called, inputs } = this.#options;
    const { partitionBy, timeOf } = inputs[input]!;
    const partition = this.#partitionOf(this.#keys[input]!(row), partitionBy, row);
    called.onRow(this.#callOf(partition, timeOf === null ? null : timeOf(row)), input, kind, row);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time)) this.release(this.#fireUntil(time), time);
    else super.advance(time);
  }

  *#fireUntil(time: number): Work {
    for (const { time: at, what } of this.#due.takeUntil(time)) {
      const [key, name] = what;
      const partition = this.#find(key);
      if (partition?.timers.get(name) === at) {
        partition.timers.delete(name);
        this.#change(partition);
        this.#options.function.onTimer?.(this.#callOf(partition, at), typeof name === "string" ? name : null);
      }
      yield holdsNoRecord;
    }
  }

  #find(key: RowKey): Partition | undefined {
    this.#table.use(key);
    return this.#partitions.get(key);
  }

  #partitionOf(key: RowKey, columns: readonly number[], row: Row): Partition {
    let partition = this.#find(key);
    if (partition !== undefined) {
      this.#change(partition);
      return partition;
    }
    partition = new Partition(
      columns.map((column) => row[column]),
      this.#options.function.createState(),
      [],
    );
    this.#partitions.set(key, partition);
    this.#table.add(partition);
    return partition;
  }

  /**
   * Notes that the partition's state may change. Must be called before the user's function, which can change the state. If the state has expired, the function
   * gets a new one.
   */
  #change(partition: Partition): void {
    if (this.#table.hasExpired(partition)) partition.state = this.#options.function.createState();
    this.#table.change(partition);
  }

  #callOf(partition: Partition, time: number | null): ProcessCall {
    const { key, state, timers } = partition;
    return {
      time,
      watermark: this.watermark === Number.NEGATIVE_INFINITY ? null : this.watermark,
      state,
      send: (row, kind = rowKinds.insert) => this.output.onRow(kind, this.#options.resultOf(key, row, time)),
      setTimer: (at, name) => {
        timers.set(name ?? at, at);
        this.#due.add(at, [this.#keyOfPartition(key), name ?? at]);
      },
      clearTimer: (timer) => timers.delete(timer),
      clearTimers: () => timers.clear(),
    };
  }
}
