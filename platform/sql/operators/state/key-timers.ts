// One timer for each key, for operators that set the next one when a timer fires. An eviction forgets which timers are
// set, so a key may then get a second one. Operators must therefore accept a timer for which nothing is due.
import type { RowKey } from "../base/keys.ts";
import type { TableHeaps } from "./spilling-heap.ts";
import { TimeQueue } from "./time-queue.ts";

/** The timers of several lanes, such as the sides of a join, fire in one order. */
export class KeyTimers {
  readonly #queue: TimeQueue<readonly [key: RowKey, lane: number]>;
  /** For each lane, the times of the timers that were set since the last eviction. */
  readonly #times: readonly Map<RowKey, number>[];

  constructor(evictedWith: TableHeaps, laneCount = 1) {
    this.#queue = new TimeQueue({ evictedWith });
    this.#times = Array.from({ length: laneCount }, () => new Map());
    evictedWith.hints.push(...this.#times);
  }

  has(key: RowKey, lane = 0): boolean {
    return this.#times[lane]!.has(key);
  }

  /** Does nothing if the key has a timer for this time or an earlier one. */
  set(key: RowKey, time: number, lane = 0): void {
    const times = this.#times[lane]!;
    const known = times.get(key);
    if (known !== undefined && known <= time) return;
    times.set(key, time);
    this.#queue.add(time, [key, lane]);
  }

  isDue(time: number): boolean {
    return this.#queue.isDue(time);
  }

  /** The caller may set timers during the loop. */
  *takeUntil(time: number): Iterable<readonly [key: RowKey, lane: number, time: number]> {
    for (const { time: dueAt, what } of this.#queue.takeUntil(time)) {
      const [key, lane] = what;
      if (this.#times[lane]!.get(key) === dueAt) this.#times[lane]!.delete(key);
      yield [key, lane, dueAt];
    }
  }
}
