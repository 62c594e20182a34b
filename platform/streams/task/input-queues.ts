// All inputs of a task. The record with the lowest time comes next.
import { BinaryHeap } from "@blumfeld/core/base";
import type { InputQueue } from "./input-queue.ts";

export class InputQueues {
  readonly #queues = new Map<string, InputQueue>();
  readonly #filled = new BinaryHeap<InputQueue>((one, other) => one.time < other.time);
  readonly #maxIdleMs: number;
  readonly #isBehind: (topic: string) => boolean;
  /** For each empty input, the time until which the task waits for it. */
  readonly #deadlines = new Map<InputQueue, number>();

  /**
   * `maxIdleMs` is how long the task waits for an empty input while others have records. `isBehind`: whether the broker has records of a topic that did not
   * arrive yet. The task waits for these in any case, unless `maxIdleMs` is negative.
   */
  constructor(maxIdleMs: number, isBehind: (topic: string) => boolean = () => false) {
    this.#maxIdleMs = maxIdleMs;
    this.#isBehind = isBehind;
  }

  get hasRecords(): boolean {
    return this.#filled.size > 0;
  }

  get isCaughtUp(): boolean {
    return !this.hasRecords && ![...this.#queues.keys()].some(this.#isBehind);
  }

  /** How many records of all inputs wait to be processed. */
  get waitingTotal(): number {
    let total = 0;
    for (const { first, waitingCount } of this.#queues.values()) total += waitingCount + (first === null ? 0 : 1);
    return total;
  }

  get(topic: string): InputQueue | undefined {
    return this.#queues.get(topic);
  }

  set(topic: string, queue: InputQueue): void {
    this.#queues.set(topic, queue);
  }

  delete(topic: string): void {
    const queue = this.#queues.get(topic);
    if (queue === undefined) return;
    this.#queues.delete(topic);
    this.#deadlines.delete(queue);
    const others = [...this.#queues.values()].filter(({ first }) => first !== null);
    this.#filled.clear();
    for (const other of others) this.#filled.push(other);
  }

  /**
   * Removes the queue whose first record comes next, and returns it. The caller processes that record, removes it from the queue, and gives the queue back if
   * it has more.
   */
  take(): InputQueue | undefined {
    return this.#filled.pop();
  }

  /** Adds a queue that has records: one that was empty until now, or one that `take` has returned. */
  putBack(queue: InputQueue): void {
    this.#filled.push(queue);
  }

  /** Whether the next record may be processed now: either all inputs have records, or the task has waited long enough for the empty ones. */
  isReady(now: number): boolean {
    if (this.#filled.size === 0) return false;
    if (this.#maxIdleMs < 0 || (this.#maxIdleMs === 0 && this.#filled.size === this.#queues.size)) return true;
    let isReady = true;
    for (const [topic, queue] of this.#queues) {
      if (queue.first !== null) {
        this.#deadlines.delete(queue);
        continue;
      }
      if (this.#isBehind(topic)) {
        this.#deadlines.delete(queue);
        isReady = false;
        continue;
      }
      if (this.#maxIdleMs === 0) continue;
      const deadline = this.#deadlines.get(queue) ?? now + this.#maxIdleMs;
      this.#deadlines.set(queue, deadline);
      if (now < deadline) isReady = false;
    }
    return isReady;
  }

  /** The offsets after the last records that were processed, by topic. */
  nextOffsets(): Map<string, number> {
    const offsets = new Map<string, number>();
    for (const [topic, { nextOffset }] of this.#queues) if (nextOffset >= 0) offsets.set(topic, nextOffset);
    return offsets;
  }
}
