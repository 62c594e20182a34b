// Estimates what it costs the event loop to hand a directory's writes to the thread pool, at their present rate. A
// hand-over takes several times as long as the write itself, so with many partitions the pool is worse than most stalls.
import { mebibyte } from "@blumfeld/core/base";

/** Estimates for a Xeon at 2.0 GHz: the hand-over of one write, and the copy that its bytes need. */
const writeMs = 0.03;
const mebibyteMs = 0.5;
const windowMs = 1_000;

export class PoolCost {
  private windowEndMs = Number.NEGATIVE_INFINITY;
  private currentMs = 0;
  private previousMs = 0;

  add(nowMs: number, writeCount: number, bytes: number): void {
    this.advance(nowMs);
    this.currentMs += writeCount * writeMs + (bytes / mebibyte) * mebibyteMs;
  }

  /** The milliseconds of CPU time in a second. The second before counts too, because this one may have just begun. */
  msPerSecond(nowMs: number): number {
    this.advance(nowMs);
    return Math.max(this.currentMs, this.previousMs);
  }

  private advance(nowMs: number): void {
    if (nowMs < this.windowEndMs) return;
    this.previousMs = nowMs < this.windowEndMs + windowMs ? this.currentMs : 0;
    this.currentMs = 0;
    this.windowEndMs = nowMs + windowMs;
  }
}
