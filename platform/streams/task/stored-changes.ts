// Lets the stream engine's operators use the store of the operation `suppress` in two ways: as the buffer of the changes that are held back, and as a view of
// the table that does not show these changes yet.
import type { ChangeBuffer, Headers, TableView } from "../operators/index.ts";
import type { TaskBufferStore } from "../stores/buffer-store.ts";
import type { TaskContext } from "./context.ts";

export class StoredChanges implements ChangeBuffer {
  readonly #store: TaskBufferStore<unknown, unknown>;
  readonly #context: TaskContext;
  readonly #replacesSent: boolean;

  /**
   * Each change is sent with the old value that it replaces. If several changes of a key have waited, only the last of them is sent, and `replacesSent` decides
   * which old value it gets. True: the value that was sent last for this key. False: the value just before the last change, as in Kafka Streams.
   */
  constructor(storeName: string, context: TaskContext, replacesSent: boolean) {
    this.#store = context.stores.get(storeName) as TaskBufferStore<unknown, unknown>;
    this.#context = context;
    this.#replacesSent = replacesSent;
  }

  get firstTime(): number {
    return this.#store.firstTime;
  }

  get count(): number {
    return this.#store.count;
  }

  get bytes(): number {
    return this.#store.bytes;
  }

  put(
    bufferTime: number,
    key: unknown,
    newValue: unknown,
    oldValue: unknown,
    timestamp: number,
    headers: Headers,
  ): void {
    const record = { ...this.#context.record(), timestamp, headers };
    this.#store.put(bufferTime, { key, newValue, oldValue, record });
  }

  release(listener: Parameters<ChangeBuffer["release"]>[0]): void {
    const { key, newValue, oldValue, priorValue, record } = this.#store.take()!;
    const old = this.#replacesSent ? priorValue : oldValue;
    this.#context.during(record, () => listener(key, newValue, old, record.timestamp, record.headers));
  }
}

/** The table that `suppress` returns. Its changes wait before they are sent. Until then, the table shows the value that the row had before the change. */
export class SuppressedView implements TableView {
  time = 0;
  readonly #store: TaskBufferStore<unknown, unknown>;
  readonly #table: TableView;

  constructor(storeName: string, context: TaskContext, table: TableView) {
    this.#store = context.stores.get(storeName) as TaskBufferStore<unknown, unknown>;
    this.#table = table;
  }

  get(key: unknown): unknown {
    const value = this.#store.valueBefore(key);
    if (value === undefined) {
      const current = this.#table.get(key);
      this.time = this.#table.time;
      return current;
    }
    this.time = -1;
    return value;
  }

  getAsOf(key: unknown): unknown {
    return this.get(key);
  }
}
