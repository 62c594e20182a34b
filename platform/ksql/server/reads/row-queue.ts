// Holds the results of a push query between the query, which cannot wait, and a client that may be slow.
import { HttpError } from "@blumfeld/service";

export interface QueueOptions {
  /** Called with true when the query should pause, and with false when it may go on. */
  readonly onFull?: (isFull: boolean) => void;
  /** More waiting items than this end the query. */
  readonly countMax: number;
}

/** With this many waiting items the queue is full. It is also the size of the batches that it yields. */
const fullCount = 1000;

export class RowQueue<Item> implements AsyncIterable<readonly Item[]> {
  readonly #options: QueueOptions;
  #items: Item[] = [];
  #failure: { readonly error: unknown } | null = null;
  #wake: (() => void) | null = null;

  constructor(options: QueueOptions) {
    this.#options = options;
  }

  /** Adds an item. At `fullCount` waiting items the query is told to pause, and beyond `countMax` the queue fails. */
  add(item: Item): void {
    if (this.#failure !== null) return;
    const { countMax, onFull } = this.#options;
    if (this.#items.length === countMax) {
      const message = `The client is more than ${countMax} rows behind. Read faster, or narrow the query.`;
      return this.fail(new HttpError(429, message, { code: 42900 }));
    }
    this.#items.push(item);
    if (this.#items.length === fullCount) onFull?.(true);
    this.#wake?.();
  }

  /** Ends the queue. Its iteration yields the items that are waiting, and then rejects with the first such error. */
  fail(error: unknown): void {
    this.#failure ??= { error };
    this.#wake?.();
  }

  /** Yields the items in batches, and tells the query when it may continue. A failure is thrown after the last item. */
  async *[Symbol.asyncIterator](): AsyncIterator<readonly Item[]> {
    for (;;) {
      if (this.#items.length > 0) {
        yield this.#items.splice(0, fullCount);
        if (this.#items.length < fullCount) this.#options.onFull?.(false);
      } else if (this.#failure !== null) throw this.#failure.error;
      else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        this.#wake = null;
      }
    }
  }
}
