// Timers as data: each has a key, a deadline and an action that the shard understands. The host (the broker's code around the shard) asks for the next deadline
// and gives due timers back to the shard. Uses a binary heap; cancelled and replaced entries are removed later, so that setting and cancelling are cheap. Most
// timers are sessions, which every heartbeat prolongs: such an entry stays where it is in the heap, and moves when it comes to the front.

import { BinaryHeap } from "../../base/index.ts";

interface Entry<Action> {
  readonly key: string;
  deadlineMs: number;
  /** Timers with the same deadline are due in the order in which they were set. */
  order: number;
  action: Action;
  /**
   * `placedMs` and `placedOrder` are the deadline and the order by which the heap has sorted the entry. When a timer is prolonged, only `deadlineMs` and
   * `order` change. They are copied to `placedMs` and `placedOrder` when the entry comes to the front of the heap.
   */
  placedMs: number;
  placedOrder: number;
}

export class TimerTable<Action> {
  private readonly monotonicMs: () => number;
  private readonly onSet: (deadlineMs: number) => void;
  private readonly heap = new BinaryHeap<Entry<Action>>(isBefore);
  private readonly byKey = new Map<string, Entry<Action>>();
  private orders = 0;

  /**
   * `onSet` is called with the deadline of each new timer. The broker needs these deadlines, because it sets only one real timer, for the earliest deadline of
   * all its coordinators.
   */
  constructor(monotonicMs: () => number, onSet: (deadlineMs: number) => void = () => {}) {
    this.monotonicMs = monotonicMs;
    this.onSet = onSet;
  }

  get size(): number {
    return this.byKey.size;
  }

  /** Sets a timer `delayMs` from now, and replaces the one with the same key. */
  set(key: string, delayMs: number, action: Action): void {
    const deadlineMs = this.monotonicMs() + delayMs;
    const order = this.orders++;
    const known = this.byKey.get(key);
    if (known !== undefined && deadlineMs >= known.placedMs) {
      known.deadlineMs = deadlineMs;
      known.order = order;
      known.action = action;
    } else {
      const entry = { key, deadlineMs, order, action, placedMs: deadlineMs, placedOrder: order };
      this.byKey.set(key, entry);
      this.heap.push(entry);
      if (this.heap.size > 64 && this.heap.size > this.byKey.size * 2) this.compact();
    }
    this.onSet(deadlineMs);
  }

  cancel(key: string): void {
    this.byKey.delete(key);
  }

  has(key: string): boolean {
    return this.byKey.has(key);
  }

  /** The deadline of the earliest timer; null if no timer is set. */
  nextDeadlineMs(): number | null {
    this.settleFirst();
    return this.heap.first?.deadlineMs ?? null;
  }

  /** Removes and returns the earliest due timer; null if none is due. */
  takeDue(): { key: string; action: Action } | null {
    this.settleFirst();
    const { first } = this.heap;
    if (first === undefined || first.deadlineMs > this.monotonicMs()) return null;
    this.heap.pop();
    this.byKey.delete(first.key);
    return { key: first.key, action: first.action };
  }

  clear(): void {
    this.heap.clear();
    this.byKey.clear();
  }

  private compact(): void {
    const live = [...this.byKey.values()];
    this.heap.clear();
    for (const entry of live) this.place(entry);
  }

  private place(entry: Entry<Action>): void {
    entry.placedMs = entry.deadlineMs;
    entry.placedOrder = entry.order;
    this.heap.push(entry);
  }

  /** Removes cancelled entries from the front of the heap and moves prolonged ones, until the first entry is the earliest timer. */
  private settleFirst(): void {
    const { byKey, heap } = this;
    for (let { first } = heap; first !== undefined; first = heap.first) {
      const isLive = byKey.get(first.key) === first;
      if (isLive && first.placedOrder === first.order) return;
      heap.pop();
      if (isLive) this.place(first);
    }
  }
}

function isBefore(one: Entry<unknown>, other: Entry<unknown>): boolean {
  return one.placedMs < other.placedMs || (one.placedMs === other.placedMs && one.placedOrder < other.placedOrder);
}
