// Decides whether a log directory is written on the event loop or on the thread pool. A write to the page cache takes
// microseconds, less than handing it to the thread pool. But while the disk cannot keep up, the system makes writers
// sleep, and on the event loop that would block every connection.
//
// A directory is slow, and is written on the thread pool, for one of two reasons:
//   evidence: its writes have waited for longer than the pool would cost, or the system is about to throttle writers
//   caution: the devices are busy, or have stalled repeatedly. This counts only while the pool is cheap.
import { assertRising, type Clock, type Disk } from "@blumfeld/core/base";
import { PoolCost } from "./pool-cost.ts";

/** Shorter waits are ignored, because the system reports a thread's CPU time only in steps of a few milliseconds. */
const blockedWriteMs = 5;
/**
 * A directory is slow if its writes waited for longer than this within `paceWindowMs`, all together. A healthy disk has
 * several waits of 10 ms in a row.
 */
export const slowWriteMs = 50;
/**
 * With many writes the limit rises to what the thread pool would cost in that time, but not beyond this. Longer waits
 * would endanger the node's heartbeats.
 */
const toleratedWaitMsMax = 500;
/** The thread pool is cheap while it takes at most this much of each second. That is about 8,000 small writes. */
const cheapPoolMs = 250;
const paceWindowMs = 1_000;
/** A slow directory is written on the event loop again when it has not been slow for this long. */
export const calmMs = 5_000;
/**
 * Writes on the thread pool often look fast between two stalls of a saturated disk, and each return to the event loop
 * would cost another stall. So caution lasts for this long if the event loop stalls within `relapseMs` of an
 * earlier stall. One stall is not enough: a healthy disk has them too, and the thread pool needs much more CPU time.
 */
const longCalmMs = 180_000;
/** A longer wait is a stall. */
const stalledWriteMs = 100;
const relapseMs = 30_000;
/**
 * How old the reading of the thread's CPU time may be at the beginning of a write: for `calmMs` after a long write, and
 * otherwise. A reading costs a system call, and an old one makes a wait look shorter than it was.
 */
const readingAgeMsMax = { watchful: 2, calm: 100 };
/** How often the disk is asked whether it is congested, while there are writes. */
export const congestionCheckMs = 250;
/** Node's default. */
const poolThreadCount = 4;
assertRising({ blockedWriteMs, slowWriteMs, stalledWriteMs, congestionCheckMs, paceWindowMs, calmMs, longCalmMs });
assertRising({ slowWriteMs, cheapPoolMs, toleratedWaitMsMax, paceWindowMs });

/** The beginning of a write, by both clocks. */
export interface WriteStart {
  readonly atMs: number;
  readonly runnableMs: number;
}

export interface WritePaceParts {
  readonly clock: Clock;
  readonly disk: Pick<Disk, "isBusy" | "isCongested">;
  /** Called when writes on the event loop have waited too long, and when the directory is fast again after that. */
  readonly onChange: (isSlow: boolean, waitedMs: number) => void;
}

export class WritePace {
  /** Whether the directory's disk is slow. It is then written through the thread pool, with a copy of the bytes. */
  isSlow = false;
  private readonly clock: Clock;
  private readonly parts: WritePaceParts;
  /** Whether `onChange` has last been told that the directory is slow. Congestion alone is normal, and not told. */
  private isReported = false;
  private checkAtMs = Number.NEGATIVE_INFINITY;
  private windowEndMs = Number.NEGATIVE_INFINITY;
  private windowWaitedMs = 0;
  private readonly poolCost = new PoolCost();
  private calmAtMs = 0;
  private busyUntilMs = 0;
  private stalledAtMs = Number.NEGATIVE_INFINITY;
  private longCalmAtMs = 0;
  private readAtMs = Number.NEGATIVE_INFINITY;
  private runnableMs = 0;
  private watchfulUntilMs = 0;
  private laterCount = 0;

  constructor(parts: WritePaceParts) {
    this.parts = parts;
    this.clock = parts.clock;
  }

  /** Call this for all writes, on the event loop and on the thread pool. */
  count(writeCount: number, bytes: number): void {
    this.poolCost.add(this.clock.monotonicMs(), writeCount, bytes);
  }

  begin(): WriteStart {
    const atMs = this.clock.monotonicMs();
    if (atMs - this.readAtMs > (atMs < this.watchfulUntilMs ? readingAgeMsMax.watchful : readingAgeMsMax.calm)) {
      this.readAtMs = atMs;
      this.runnableMs = this.clock.runnableMs?.() ?? 0;
    }
    return { atMs, runnableMs: this.runnableMs };
  }

  /** Times a write on the thread pool, unless it has to queue for a thread: its time would not be the disk's. */
  async timeAsync(write: () => Promise<void>): Promise<void> {
    const start = this.begin();
    const isQueued = this.laterCount++ >= poolThreadCount;
    try {
      await write();
    } finally {
      this.laterCount--;
    }
    if (isQueued) this.note(0);
    else this.end(start);
  }

  /** Makes the directory slow before the first write has had to wait, if the disk can tell. */
  checkCongestion(): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs < this.checkAtMs) return;
    this.checkAtMs = nowMs + congestionCheckMs;
    const { disk } = this.parts;
    if (disk.isCongested?.() === true) this.calmAtMs = nowMs + calmMs;
    else if (disk.isBusy?.() === true) this.busyUntilMs = nowMs + calmMs;
    // Only a write that has ended quickly makes a directory fast again.
    this.isSlow ||= this.needsPool(nowMs);
  }

  /** Time in which the event loop ran, or waited for a CPU, is not the disk's fault, and does not count. */
  end({ atMs, runnableMs }: WriteStart): void {
    const tookMs = this.clock.monotonicMs() - atMs;
    if (tookMs > blockedWriteMs) {
      this.watchfulUntilMs = atMs + tookMs + calmMs;
      this.note(tookMs - ((this.clock.runnableMs?.() ?? 0) - runnableMs));
    } else if (this.isSlow) this.note(0);
  }

  /** Records that a write has waited for the disk for this long. */
  note(waitedMs: number): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs >= this.windowEndMs) {
      this.windowEndMs = nowMs + paceWindowMs;
      this.windowWaitedMs = 0;
    }
    // Writes on the thread pool overlap, so their times are not added up.
    if (this.isSlow) this.windowWaitedMs = 0;
    if (waitedMs > blockedWriteMs) this.windowWaitedMs += waitedMs;
    const hasWaitedTooLong = this.windowWaitedMs > this.toleratedWaitMs(nowMs);
    if (hasWaitedTooLong) this.staySlow(nowMs);
    const wasSlow = this.isSlow;
    this.isSlow = this.needsPool(nowMs);
    const isNews = this.isReported ? !this.isSlow : hasWaitedTooLong && !wasSlow;
    if (!isNews) return;
    this.isReported = this.isSlow;
    this.parts.onChange(this.isSlow, this.windowWaitedMs);
  }

  private toleratedWaitMs(nowMs: number): number {
    return Math.min(Math.max(this.poolCost.msPerSecond(nowMs), slowWriteMs), toleratedWaitMsMax);
  }

  private needsPool(nowMs: number): boolean {
    if (nowMs < this.calmAtMs) return true;
    const isCautious = nowMs < this.busyUntilMs || nowMs < this.longCalmAtMs;
    return isCautious && this.poolCost.msPerSecond(nowMs) <= cheapPoolMs;
  }

  private staySlow(nowMs: number): void {
    if (this.windowWaitedMs > stalledWriteMs) {
      const isRelapse = !this.isSlow && nowMs - this.stalledAtMs < relapseMs;
      if (isRelapse || nowMs < this.longCalmAtMs) this.longCalmAtMs = nowMs + longCalmMs;
      this.stalledAtMs = nowMs;
    }
    this.calmAtMs = nowMs + calmMs;
  }
}
