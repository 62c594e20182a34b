// The timers of an operator on a data stream, by event time and by the wall clock. A timer belongs to a key, and a timer of a window also to the window.
import { keyOfRow, type RowKey } from "../base/keys.ts";
import { endOfInput } from "../base/row-operator.ts";
import { type StateOwner, StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";

export type TimerKind = "event" | "processing";

export class KeyedTimer extends StateRecord {
  readonly kind: TimerKind;
  readonly key: unknown;
  readonly time: number;
  /** What the timer belongs to in addition to its key, such as the start and the end of a window. */
  readonly owner: unknown;
  /** At the end of the input, a timer may set another one that fires at once, and so on. This is how many timers came before this one in such a chain. */
  depth = 0;
  isDeleted = false;

  constructor(kind: TimerKind, key: unknown, time: number, owner: unknown) {
    super();
    this.kind = kind;
    this.key = key;
    this.time = time;
    this.owner = owner;
  }
}

/**
 * At the end of the input, all timers fire at once. A timer may then set another one, which also fires at once, and so on. This is how many timers may follow
 * one another in this way: one for each second of a day.
 */
const depthMax = 86_400;

const queue = (): TimeQueue<KeyedTimer> => new TimeQueue({ isWaiting: ({ isDeleted }) => !isDeleted });

export class KeyedTimers {
  /**
   * At the end of the input, this is the timer that is firing now; otherwise null. If it sets another timer, that timer's `depth` is one higher than its own. A
   * very high `depth` shows that the chain of timers is endless.
   */
  #firing: KeyedTimer | null = null;
  readonly #timers = new Map<RowKey, KeyedTimer>();
  readonly #due = { event: queue(), processing: queue() };
  readonly #table: StateTable<KeyedTimer>;

  constructor(owner: StateOwner) {
    this.#table = new StateTable<KeyedTimer>(owner, {
      ttlMs: 0,
      all: () => this.#timers.values(),
      save: ({ key, kind, owner, time }) => [kind, key, time, owner],
      load: ([kind, key, time, owner]) => this.#add(new KeyedTimer(kind as TimerKind, key, time as number, owner)),
    });
  }

  /** Sets a timer. Nothing happens if the key has one for this time already. */
  set(kind: TimerKind, key: unknown, time: number, owner: unknown = null): void {
    if (Number.isNaN(time)) throw new TypeError("a timer was set for the time NaN: it must be milliseconds since 1970");
    const timer = new KeyedTimer(kind, key, time, owner);
    if (this.#timers.has(idOf(timer))) return;
    timer.depth = this.#firing === null ? 0 : this.#firing.depth + 1;
    this.#table.add(this.#add(timer));
  }

  delete(kind: TimerKind, key: unknown, time: number, owner: unknown = null): void {
    const id = idOf({ kind, key, time, owner });
    const timer = this.#timers.get(id);
    if (timer === undefined) return;
    this.#timers.delete(id);
    this.#table.remove(timer);
    timer.isDeleted = true;
  }

  isDue(kind: TimerKind, until: number): boolean {
    return this.#due[kind].isDue(until);
  }

  /** Removes and returns the timers of this kind that are due. The caller may set more during the loop. */
  *takeDue(kind: TimerKind, until: number): Iterable<KeyedTimer> {
    for (const { what: timer } of this.#due[kind].takeUntil(until)) {
      if (timer.isDeleted) continue;
      this.#timers.delete(idOf(timer));
      this.#table.remove(timer);
      if (until === endOfInput && timer.depth > depthMax)
        throw new Error(
          "the input has ended, but each timer sets another one: set none in onTimer when the watermark has its highest value",
        );
      this.#firing = until === endOfInput ? timer : null;
      yield timer;
      this.#firing = null;
    }
  }

  #add(timer: KeyedTimer): KeyedTimer {
    this.#timers.set(idOf(timer), timer);
    this.#due[timer.kind].add(timer.time, timer);
    return timer;
  }
}

const idOf = ({ key, kind, owner, time }: Pick<KeyedTimer, "key" | "kind" | "owner" | "time">): RowKey =>
  keyOfRow([kind, key, time, owner]);
