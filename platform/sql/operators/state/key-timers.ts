// One timer for each key, for operators that set the next one when a timer fires. An eviction forgets which timers are
// set, so a key may then get a second one. Operators must therefore accept a timer for which nothing is due.
import type { RowKey } from "../base/keys.ts";
import { TimeQueue } from "../base/time-queue.ts";
import type { TableHeaps } from "./spilling-heap.ts";

/** The timers of several lanes, such as the sides of a join, fire in one order. */
export class KeyTimers {
  readonly #heaps: TableHeaps;
  readonly #queue: TimeQueue<readonly [key: RowKey, lane: number]>;
  /** For each lane, the times of the timers that were set since the last eviction. */
  readonly #times: readonly Map<RowKey, number>[];

  constructor(evictedWith: TableHeaps, laneCount = 1) {
    this.#heaps = evictedWith;
    this.#queue = new TimeQueue({ evictedWith });
    this.#times = Array.from({ length: laneCount }, () => new Map());
  }

  has(key: RowKey, lane = 0): boolean {
    return this.#times[lane]!.has(key);
  }

  /** Does nothing if the key has a timer for this time or an earlier one. */
  set(key: RowKey, time: number, lane = 0): void {
    const times = this.#times[lane]!;
    const known = times.get(key);
    if (known !== undefined && known <= time) return;
    if (times.size === 0) this.#heaps.filled.add(this);
    times.set(key, time);
    this.#queue.add(time, [key, lane]);
  }

  isDue(time: number): boolean {
    return this.#queue.isDue(time);
  }

  /** The caller may set timers during the loop. */
  *takeUntil(time: number): Iterable<readonly [key: RowKey, lane: number]> {
    for (const { time: dueAt, what } of this.#queue.takeUntil(time)) {
      const times = this.#times[what[1]]!;
      if (times.get(what[0]) === dueAt) times.delete(what[0]);
      yield what;
    }
  }

  evict(): Iterable<void> {
    for (const times of this.#times) times.clear();
    this.#heaps.filled.delete(this);
    return [];
  }
}
