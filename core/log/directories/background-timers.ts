// The timers of a log manager's background work. After `close`, no work starts any more.
import type { Clock, TimerHandle, Timers } from "../../base/index.ts";
import { backoffLookMs } from "./log-manager-options.ts";

export class BackgroundTimers {
  private readonly timers: Timers;
  private readonly handles = new Set<TimerHandle>();
  /** Work with the same interval shares a timer, so that an idle process is woken less often. */
  private readonly repeated = new Map<number, (() => void)[]>();
  private isClosed = false;

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Calls `work` once, after `delayMs`. */
  after(delayMs: number, work: () => void): void {
    const handle = this.timers.after(delayMs, () => {
      this.handles.delete(handle);
      if (!this.isClosed) work();
    });
    this.handles.add(handle);
  }

  /** Calls `work` again and again, with `intervalMs` between the end of one call and the beginning of the next. */
  every(intervalMs: number, work: () => void): void {
    const works = this.repeated.get(intervalMs) ?? [];
    this.repeated.set(intervalMs, works);
    if (works.push(work) > 1) return;
    const run = (): void => {
      for (const each of works) each();
      if (!this.isClosed) this.after(intervalMs, run);
    };
    this.after(intervalMs, run);
  }

  close(): void {
    this.isClosed = true;
    for (const handle of this.handles) handle.cancel();
    this.handles.clear();
  }

  /** Like `every`, but looks at the interval again during the wait, because it may change. */
  everyChanging(clock: Clock, intervalMs: () => number, work: () => void, sinceMs = clock.monotonicMs()): void {
    const nowMs = clock.monotonicMs();
    const leftMs = sinceMs + intervalMs() - nowMs;
    if (leftMs <= 0) work();
    this.after(Math.min(Math.max(leftMs, 0), backoffLookMs), () =>
      this.everyChanging(clock, intervalMs, work, leftMs <= 0 ? nowMs : sinceMs),
    );
  }
}
