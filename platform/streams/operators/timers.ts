// Timers by stream time and by the wall clock. Kafka Streams' word for a call by such a timer is punctuation. The timers do not read a clock: the code that
// runs the operators tells them the time.
import { BinaryHeap } from "@blumfeld/core/base";

/** Called with the time as it is now, not with the time at which the timer was due. */
export type TimerCallback = (time: number) => void;

export interface Timer {
  cancel(): void;
}

interface ScheduledTimer extends Timer {
  dueAt: number;
  readonly intervalMs: number;
  readonly callback: TimerCallback;
  isCancelled: boolean;
}

/** The timers of one clock: of stream time, or of the wall clock. */
export class Timers {
  readonly #timers = new BinaryHeap<ScheduledTimer>((one, other) => one.dueAt < other.dueAt);

  /** Calls back at `firstAt`, and then every `intervalMs`. */
  schedule(firstAt: number, intervalMs: number, callback: TimerCallback): Timer {
    if (!(intervalMs >= 1)) throw new RangeError(`a timer with an interval of ${intervalMs} ms: it must be at least 1`);
    const timer: ScheduledTimer = {
      dueAt: firstAt,
      intervalMs,
      callback,
      isCancelled: false,
      cancel() {
        this.isCancelled = true;
      },
    };
    this.#timers.push(timer);
    return timer;
  }

  /** When the next timer is due; Infinity if no timer is set. */
  get nextAt(): number {
    return this.#timers.first?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** Calls the timers that are due. If several intervals of a timer have passed, it is called once. Returns whether any was called. */
  advance(now: number): boolean {
    let isAnyCalled = false;
    while (this.nextAt <= now) {
      const timer = this.#timers.pop()!;
      if (timer.isCancelled) continue;
      timer.callback(now);
      isAnyCalled = true;
      // The callback may have cancelled its own timer.
      if (timer.isCancelled) continue;
      timer.dueAt += (Math.floor((now - timer.dueAt) / timer.intervalMs) + 1) * timer.intervalMs;
      this.#timers.push(timer);
    }
    return isAnyCalled;
  }
}
