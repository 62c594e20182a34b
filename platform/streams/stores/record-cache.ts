// The cache of a thread. It limits how many bytes the updates that wait in the caches of its stores may take, as Kafka Streams' `statestore.cache.max.bytes`
// does.
import { WaitingUpdates } from "./waiting-updates.ts";

export interface CachedUpdates {
  /** Writes all waiting updates of one store to its changelog, and passes them to the next operators. Then none of them waits any more. */
  flush(): void;
}

/** A bound for several caches together, and how many bytes they have. */
export interface CacheBudget {
  readonly bytesMax: number;
  bytes: number;
}

export class RecordCache {
  readonly #budget: CacheBudget;
  readonly #bytesMax: number;
  #bytes = 0;
  /**
   * A spare empty list. When a store passes on the updates that wait in its list, it uses the spare list for new updates. Its old list is then empty, and
   * becomes the spare one. One spare list is enough for all stores, because two of them rarely need it at the same time.
   */
  #spare: WaitingUpdates | null = null;

  constructor(bytesMax: number, budget: CacheBudget = { bytesMax, bytes: 0 }) {
    this.#budget = budget;
    this.#bytesMax = bytesMax;
  }

  /** How many bytes the updates that wait in the cache take. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Counts bytes that a store has added to the cache. If the cache is then too full, all waiting updates of this store are passed on and removed from the
   * cache.
   */
  added(bytes: number, updates: CachedUpdates): void {
    this.#bytes += bytes;
    this.#budget.bytes += bytes;
    if (this.#bytes > this.#bytesMax || this.#budget.bytes > this.#budget.bytesMax) updates.flush();
  }

  removed(bytes: number): void {
    this.#bytes -= bytes;
    this.#budget.bytes -= bytes;
  }

  /**
   * Returns an empty list for updates that a store has not passed on yet. When the store has passed them on, it empties the list and returns it with
   * `giveBack`, so that the list can be used again.
   */
  takeList(): WaitingUpdates {
    const list = this.#spare ?? new WaitingUpdates();
    this.#spare = null;
    return list;
  }

  giveBack(list: WaitingUpdates): void {
    this.#spare = list;
  }
}
