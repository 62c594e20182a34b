// Limits how long compaction blocks the event loop, and how many bytes a second it reads and writes (log.cleaner.io.max.bytes.per.second).
import type { Clock, Timers } from "../../base/index.ts";

/** How long compaction may block the event loop at a time. A produce request may have to wait this much longer than on an idle node. */
export const cleanerSliceMsMax = 0.2;
/** The log cleaner measures how many bytes compaction reads and writes, and compares them with the rate limit, over periods of at least this length. */
const throttlePeriodMs = 300;
/** While compaction waits because of the rate limit, it checks at this interval whether the limit has changed. */
export const throttleLookMs = 100;

export class CleanerPace {
  private readonly clock: Clock;
  private readonly timers: Timers;
  private readonly bytesPerSecond: () => number;
  private sliceStartMs: number;
  private periodStartMs: number;
  private periodBytes = 0;
  private isStopped = false;
  private endWait: (() => void) | null = null;

  constructor(clock: Clock, timers: Timers, bytesPerSecond: () => number) {
    this.clock = clock;
    this.timers = timers;
    this.bytesPerSecond = bytesPerSecond;
    this.sliceStartMs = this.periodStartMs = clock.monotonicMs();
  }

  /** Measures from now on how long compaction blocks the event loop. Call this after an await that let the event loop run, such as a read. */
  beginSlice(): void {
    this.sliceStartMs = this.clock.monotonicMs();
  }

  get isSliceOver(): boolean {
    return this.clock.monotonicMs() - this.sliceStartMs >= cleanerSliceMsMax;
  }

  /** Ends the current slice of work, so that other work can run, and continues as soon as that is done. (A timer would wait longer.) */
  async turn(): Promise<void> {
    await new Promise<void>((resolve) => this.timers.atTurnEnd(resolve));
    this.beginSlice();
  }

  /**
   * Counts bytes that were read or written, and waits as long as they exceed the allowed rate. The rate may change during the wait. `look` is called now and
   * then while waiting, and may throw to end the wait.
   */
  async spend(bytes: number, look: () => void = () => {}): Promise<void> {
    this.periodBytes += bytes;
    for (;;) {
      const elapsedMs = this.clock.monotonicMs() - this.periodStartMs;
      // How long the bytes of this period must take at the allowed rate. 0 if there is no limit, because the rate is then infinite.
      const dueMs = (this.periodBytes / this.bytesPerSecond()) * 1000;
      const leftMs = dueMs - elapsedMs;
      if (this.isStopped || leftMs < 1) {
        if (Math.max(dueMs, elapsedMs) >= throttlePeriodMs) this.beginPeriod();
        return;
      }
      await this.wait(Math.min(leftMs, throttleLookMs));
      look();
    }
  }

  /** Ends the log cleaner's current wait and prevents all later ones. */
  stop(): void {
    this.isStopped = true;
    this.endWait?.();
  }

  private beginPeriod(): void {
    this.periodStartMs = this.clock.monotonicMs();
    this.periodBytes = 0;
    this.beginSlice();
  }

  private wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.timers.after(delayMs, resolve);
      this.endWait = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}
