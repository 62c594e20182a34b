// Runs calls to a distant peer side by side, so that their round trips overlap. The bytes under way bound the memory.

export interface CallBounds<Item> {
  /** How many bytes the call for this item holds until its result is taken. Default: a negligible number. */
  readonly bytesOf?: (item: Item) => number;
  /** A single call may exceed this. Default: 32 MiB. */
  readonly bytesMax?: number;
  /** Bounds the connections and requests that small items take. Default: 48. */
  readonly countMax?: number;
}

/** For small requests of Kafka's protocol, which share one connection to each broker instead of taking one each. */
export const pipelinedCalls = { countMax: 500 } as const;

type Items<Item> = Iterable<Item> | AsyncIterable<Item>;

/** The calls that hold memory, in the order of their starts. */
class OpenCalls<Item, Result> {
  readonly bytesByCall = new Map<Promise<Result>, number>();
  readonly #bounds: CallBounds<Item>;
  #bytes = 0;

  constructor(bounds: CallBounds<Item>) {
    this.#bounds = bounds;
  }

  hasRoomFor(item: Item): boolean {
    const { bytesMax = 32 * 2 ** 20, bytesOf, countMax = 48 } = this.#bounds;
    const { size } = this.bytesByCall;
    return size === 0 || (size < countMax && this.#bytes + (bytesOf?.(item) ?? 0) <= bytesMax);
  }

  start(item: Item, call: (item: Item) => Promise<Result>): Promise<Result> {
    const bytes = this.#bounds.bytesOf?.(item) ?? 0;
    const started = (async () => call(item))();
    // Its failure is thrown when its turn comes.
    started.catch(() => {});
    this.bytesByCall.set(started, bytes);
    this.#bytes += bytes;
    return started;
  }

  release(call: Promise<Result>): void {
    this.#bytes -= this.bytesByCall.get(call)!;
    this.bytesByCall.delete(call);
  }

  takeOldest(): Promise<Result> {
    const [oldest] = this.bytesByCall.keys();
    this.release(oldest!);
    return oldest!;
  }
}

/** Yields the results in the order of the items, while the next calls are under way. A loop that ends leaves those running. */
export async function* readAhead<Item, Result>(
  items: Items<Item>,
  call: (item: Item) => Promise<Result>,
  bounds: CallBounds<Item> = {},
): AsyncGenerator<Result> {
  const open = new OpenCalls<Item, Result>(bounds);
  for await (const item of items) {
    while (!open.hasRoomFor(item)) yield await open.takeOldest();
    void open.start(item, call);
  }
  while (open.bytesByCall.size > 0) yield await open.takeOldest();
}

/**
 * Returns the results in the order of the items. After a failure it starts no further call, waits for those that run,
 * and rejects with the error of the earliest item. So no call outlives it.
 */
export async function sideBySide<Item, Result>(
  items: Items<Item>,
  call: (item: Item) => Promise<Result>,
  bounds: CallBounds<Item> = {},
): Promise<Result[]> {
  const open = new OpenCalls<Item, Result>(bounds);
  const all: Promise<Result>[] = [];
  let hasFailed = false;
  let wake = (): void => {};
  try {
    for await (const item of items) {
      while (!hasFailed && !open.hasRoomFor(item))
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      if (hasFailed) break;
      const started = open.start(item, call);
      all.push(started);
      const onEnd = (isFailure: boolean) => () => {
        hasFailed ||= isFailure;
        open.release(started);
        wake();
      };
      started.then(onEnd(false), onEnd(true));
    }
  } finally {
    await Promise.allSettled(open.bytesByCall.keys());
  }
  return Promise.all(all);
}
