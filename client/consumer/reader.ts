// The async iterator behind a consumer's loops. It returns buffered items at once, with as few promises as possible, and waits if there are none.

export interface ReaderSource<Item> {
  isClosed(): boolean;
  /**
   * Does what a `for await` loop needs before its first item, such as looking up the offsets at which the loop ends. Returns null if there is nothing to do.
   */
  begin(): Promise<void> | null;
  /** Called when the program asks for the next item: it has then processed the previous one. */
  asks(): void;
  /** Called when the loop is left before its end, by `break`, `return` or an error. */
  abandons(): void;
  /**
   * Returns a buffered item. Null if there is none, or if something else has to be done first, such as joining the group. If an error is waiting to be reported
   * to the program, throws that error.
   */
  takeAtOnce(): Item | null;
  /** Does the work that is due before messages are handed out, such as joining the group. */
  prepare(signal: AbortSignal | undefined): Promise<void>;
  take(): Item | null;
  isAtEnd(): boolean;
  /** Called when the loop ends because `isAtEnd` is true. */
  reachesEnd?(): void;
  woken(signal: AbortSignal | undefined): Promise<void>;
  wake(): void;
  /** Called when the program begins to wait for an item from this reader. When the wait is over, `rests` is called. */
  waits(): void;
  rests(): void;
}

export interface Reader<Item> extends AsyncIterableIterator<Item> {
  /** Returns a buffered item without creating a promise. Null: call `next` instead. If an error is waiting to be reported to the program, throws that error. */
  nextAtOnce(): Item | null;
}

export function createReader<Item>(source: ReaderSource<Item>, signal: AbortSignal | undefined): Reader<Item> {
  const done = { done: true, value: undefined } as const;
  let isDone = false;
  let beginning = source.begin();
  // The first `next` reports a failure. A loop that never begins has nobody to report it to.
  beginning?.catch(() => {});
  const next = async (): Promise<IteratorResult<Item, undefined>> => {
    if (beginning !== null) {
      await beginning;
      beginning = null;
    }
    for (;;) {
      if (isDone || source.isClosed()) return done;
      signal?.throwIfAborted();
      await source.prepare(signal);
      if (isDone || source.isClosed()) return done;
      const item = source.take();
      if (item !== null) return { done: false, value: item };
      if (source.isAtEnd()) {
        source.reachesEnd?.();
        return done;
      }
      await source.woken(signal);
    }
  };
  const wait = async (): Promise<IteratorResult<Item, undefined>> => {
    source.waits();
    try {
      return await next();
    } finally {
      source.rests();
    }
  };
  const nextAtOnce = (): Item | null => {
    if (isDone) return null;
    source.asks();
    const isOpen = beginning === null && !source.isClosed() && signal?.aborted !== true;
    return isOpen ? source.takeAtOnce() : null;
  };
  const iterator: Reader<Item> = {
    nextAtOnce,
    next() {
      try {
        const item = nextAtOnce();
        return item === null ? wait() : Promise.resolve({ done: false, value: item });
      } catch (error) {
        return Promise.reject(error);
      }
    },
    return() {
      if (!isDone) source.abandons();
      isDone = true;
      source.wake();
      return Promise.resolve(done);
    },
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
}
