// A queue of things that are due at certain times. The earliest comes first; those with equal times keep the order in which they were added.
import { SpillingHeap, type TableHeaps } from "./spilling-heap.ts";

type Due<What> = readonly [time: number, number: number, what: What];

/** When the queue reaches this length, it removes the entries that are not needed any more. It does so again whenever it has doubled its length since. */
const sizeMin = 1024;

export interface TimeQueueOptions<What> {
  /**
   * Whether an entry of the queue is still needed. From time to time the queue removes those that are not, because they would take memory until they are due.
   * Missing: all entries are needed.
   */
  readonly isWaiting?: (what: What, time: number) => boolean;
  /** Missing: the entries stay in memory. Otherwise they must be plain values, such as keys, and not records. */
  readonly evictedWith?: TableHeaps;
}

const isBefore = (one: Due<unknown>, other: Due<unknown>): boolean =>
  one[0] === other[0] ? one[1] < other[1] : one[0] < other[0];

export class TimeQueue<What> {
  readonly #heap: SpillingHeap<Due<What>>;
  readonly #isWaiting: TimeQueueOptions<What>["isWaiting"];
  #nextNumber = 0;
  #sizeMax = sizeMin;

  constructor({ evictedWith, isWaiting }: TimeQueueOptions<What> = {}) {
    this.#heap = new SpillingHeap<Due<What>>({ isBefore, evictedWith });
    this.#isWaiting = isWaiting;
  }

  /** How many entries are in memory. */
  get size(): number {
    return this.#heap.sizeInMemory;
  }

  add(time: number, what: What): void {
    this.#heap.push([time, this.#nextNumber++, what]);
    const isWaiting = this.#isWaiting;
    if (isWaiting === undefined || this.size < this.#sizeMax) return;
    this.#heap.retain((due) => isWaiting(due[2], due[0]));
    this.#sizeMax = Math.max(sizeMin, this.size * 2);
  }

  isDue(time: number): boolean {
    const { first } = this.#heap;
    return first !== undefined && first[0] <= time;
  }

  /** Removes and returns everything that is due at this time or earlier. The caller may add more during the loop. */
  *takeUntil(time: number): Iterable<{ readonly time: number; readonly what: What }> {
    while (this.isDue(time)) {
      const due = this.#heap.pop()!;
      yield { time: due[0], what: due[2] };
    }
  }
}
