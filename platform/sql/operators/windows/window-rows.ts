// Keeps rows until their window closes, by window and key. Window joins and the Top-N of windows use this.
import type { Work } from "../base/backlog.ts";
import { areKeysEqual, type RowKey } from "../base/keys.ts";
import type { Row } from "../base/row.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";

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

const windowRowOf = ([row, input, closesAt]: readonly unknown[]): WindowRow =>
  new WindowRow(row as Row, input as number, closesAt as number);

/** The rows with the same key in a window: a list for each input of the operator. */
type Bucket = WindowRow[][];

/** Handles the rows of one window and key. It may go through those of each input several times. */
type OnRows = (rows: readonly Iterable<Row>[]) => Work;

/** If a key has more rows on disk, they are read again whenever they are needed. */
const listedRowsMax = 1024;

export class WindowRows {
  readonly #inputCount: number;
  readonly #keyOf: (input: number, row: Row) => RowKey | undefined;
  /** The rows of each window. The key is the watermark that closes the window. A row without a key is its own key. */
  readonly #windows = new Map<number, Map<unknown, Bucket>>();
  readonly #due = new TimeQueue<null>();
  readonly #state: StateTable<WindowRow>;

  /** `keyOf` returns the key of a row of the input with this number. Undefined: the row belongs to no other. */
  constructor(owner: StateOwner, inputCount: number, keyOf: (input: number, row: Row) => RowKey | undefined) {
    this.#inputCount = inputCount;
    this.#keyOf = keyOf;
    const windows = this.#windows;
    this.#state = new StateTable<WindowRow>(owner, {
      ttlMs: 0,
      *all() {
        for (const buckets of windows.values()) for (const bucket of buckets.values()) yield* bucket.flat();
      },
      save: ({ closesAt, input, row }) => [row, input, closesAt],
      keyOf: ([row, input]) => keyOf(input as number, row as Row),
      load: (values) => this.#put(windowRowOf(values)),
      groups: {
        keyOf: ([, , closesAt]) => closesAt as number,
        memberOf([row, input], id) {
          const key = keyOf(input as number, row as Row);
          return key === undefined ? [false, id] : [true, key, input as number, id];
        },
        clear() {
          for (const buckets of windows.values()) buckets.clear();
        },
      },
    });
  }

  /** Adds a row. `closesAt` is the watermark that closes the row's window. */
  add(input: number, row: Row, closesAt: number): void {
    this.#state.add(this.#put(new WindowRow(row, input, closesAt)));
  }

  isDue(watermark: number): boolean {
    return this.#due.isDue(watermark);
  }

  /** Removes the windows that this watermark closes, and calls `onRows` for each window and key. */
  *close(watermark: number, onRows: OnRows): Work {
    for (const { time } of this.#due.takeUntil(watermark)) {
      const buckets = this.#windows.get(time)!;
      this.#windows.delete(time);
      for (const [key, onDisk] of this.#bucketsOnDisk(time)) {
        const inMemory = buckets.get(key);
        buckets.delete(key);
        const lists = onDisk.map((rows, input) => chained(rows, inMemory?.[input] ?? []));
        yield* this.#closeBucket(lists, onRows);
      }
      for (const bucket of buckets.values()) yield* this.#closeBucket(bucket, onRows);
    }
  }

  *#closeBucket(lists: readonly Iterable<WindowRow>[], onRows: OnRows): Work {
    yield* onRows(lists.map(rowsOf));
    for (const rows of lists) for (const waiting of rows) yield this.#state.remove(waiting);
  }

  /** The caller must remove the rows of each key before it asks for the next one. */
  *#bucketsOnDisk(closesAt: number): Iterable<readonly [key: unknown, rows: readonly Iterable<WindowRow>[]]> {
    let rows = this.#state.onDisk(closesAt, windowRowOf);
    for (let next = rows.next(); next.done !== true;) {
      const key = this.#bucketKeyOf(next.value);
      const bucket = this.#newBucket();
      let count = 0;
      for (; next.done !== true && areKeysEqual(this.#bucketKeyOf(next.value), key); next = rows.next()) {
        if (++count > listedRowsMax) break;
        bucket[next.value.input]!.push(next.value);
      }
      if (count <= listedRowsMax) {
        yield [key, bucket];
        continue;
      }
      const read = (input: number) => {
        const member = [true, key as RowKey, input];
        return this.#state.onDisk(closesAt, windowRowOf, { from: member, to: member });
      };
      yield [key, bucket.map((_, input) => ({ [Symbol.iterator]: () => read(input) }))];
      rows.return();
      rows = this.#state.onDisk(closesAt, windowRowOf, { from: [true, key as RowKey] });
      next = rows.next();
    }
  }

  #bucketKeyOf(waiting: WindowRow): unknown {
    const key = this.#keyOf(waiting.input, waiting.row);
    return key === undefined ? waiting : key;
  }

  #newBucket(): Bucket {
    return Array.from({ length: this.#inputCount }, () => []);
  }

  #put(waiting: WindowRow): WindowRow {
    let buckets = this.#windows.get(waiting.closesAt);
    if (buckets === undefined) {
      buckets = new Map();
      this.#windows.set(waiting.closesAt, buckets);
      this.#due.add(waiting.closesAt, null);
    }
    const key = this.#bucketKeyOf(waiting);
    let bucket = buckets.get(key);
    if (bucket === undefined) {
      bucket = this.#newBucket();
      buckets.set(key, bucket);
    }
    bucket[waiting.input]!.push(waiting);
    return waiting;
  }
}

const chained = (first: Iterable<WindowRow>, second: readonly WindowRow[]): Iterable<WindowRow> => ({
  *[Symbol.iterator]() {
    yield* first;
    yield* second;
  },
});

function rowsOf(waiting: Iterable<WindowRow>): Iterable<Row> {
  if (Array.isArray(waiting)) return waiting.map(({ row }) => row);
  return {
    *[Symbol.iterator]() {
      for (const { row } of waiting) yield row;
    },
  };
}
