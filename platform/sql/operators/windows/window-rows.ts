// Keeps rows until their window closes, by window and key. Window joins and the Top-N of windows use this.
import type { Row } from "../base/row.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";

class WindowRow extends StateRecord {
  readonly row: Row;
  readonly input: number;
  readonly closesAt: number;

  constructor(row: Row, input: number, closesAt: number) {
    super();
    this.row = row;
    this.input = input;
    this.closesAt = closesAt;
  }
}

/** The rows with the same key in a window: a list for each input of the operator. */
type Bucket = WindowRow[][];

export class WindowRows {
  readonly #inputCount: number;
  /** The rows of each window. The key is the watermark that closes the window. */
  readonly #windows = new Map<number, Map<unknown, Bucket>>();
  readonly #due = new TimeQueue<null>();
  readonly #state: StateTable<WindowRow>;

  /**
   * `keyOf` returns the key of a row. Its argument `input` is the number of the input that the row came from. Any value that can be the key of a Map will do.
   */
  constructor(owner: StateOwner, inputCount: number, keyOf: (input: number, row: Row) => unknown) {
    this.#inputCount = inputCount;
    this.#state = new StateTable<WindowRow>(owner, {
      ttlMs: 0,
      all: () => [...this.#windows.values()].flatMap((buckets) => [...buckets.values()].flat(2)),
      save: ({ closesAt, input, row }) => [row, input, closesAt],
      keyOf: ([row, input]) => keyOf(input as number, row as Row),
      load: ([row, input, closesAt]) => {
        const waiting = new WindowRow(row as Row, input as number, closesAt as number);
        this.#put(keyOf(waiting.input, waiting.row), waiting);
        return waiting;
      },
    });
  }

  /** Adds a row. `closesAt` is the watermark that closes the row's window. */
  add(input: number, key: unknown, row: Row, closesAt: number): void {
    const waiting = new WindowRow(row, input, closesAt);
    this.#put(key, waiting);
    this.#state.add(waiting);
  }

  /** Removes the windows that this watermark closes. Calls `onRows` for each window and key, with a list of rows for each input. */
  close(watermark: number, onRows: (rows: readonly (readonly Row[])[]) => void): void {
    for (const { time } of this.#due.takeUntil(watermark)) {
      const buckets = this.#windows.get(time)!;
      this.#windows.delete(time);
      for (const bucket of buckets.values()) {
        for (const rows of bucket) for (const waiting of rows) this.#state.remove(waiting);
        onRows(bucket.map((rows) => rows.map(({ row }) => row)));
      }
    }
  }

  #put(key: unknown, waiting: WindowRow): void {
    let buckets = this.#windows.get(waiting.closesAt);
    if (buckets === undefined) {
      buckets = new Map();
      this.#windows.set(waiting.closesAt, buckets);
      this.#due.add(waiting.closesAt, null);
    }
    let bucket = buckets.get(key);
    if (bucket === undefined) {
      bucket = Array.from({ length: this.#inputCount }, () => []);
      buckets.set(key, bucket);
    }
    bucket[waiting.input]!.push(waiting);
  }
}
