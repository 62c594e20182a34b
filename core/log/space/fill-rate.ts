// How fast a disk has filled in the last quarter of an hour. That spans several runs of retention, so a disk whose use
// only rises and falls between them does not count as filling.

export const fillWindowMs = 15 * 60_000;
export const fillSampleMs = 5_000;
/** If a directory has written less than this share of what its disk has lost, the rest is taken for a passing use by other programs. */
const ownShareMin = 0.01;

export interface FillSample {
  readonly nowMs: number;
  readonly availableBytes: number;
  /** All that the directory's logs have written since the start. */
  readonly writtenBytes: number;
}

export class FillRate {
  private readonly samples: FillSample[] = [];

  add(sample: FillSample): void {
    const { samples } = this;
    const last = samples.at(-1);
    if (last !== undefined && sample.nowMs - last.nowMs < fillSampleMs) return;
    samples.push(sample);
    while (sample.nowMs - samples[0]!.nowMs > fillWindowMs) samples.shift();
  }

  /** Null if the disk is not filling, or has not been watched long enough. */
  bytesPerMs(now: FillSample): number | null {
    const first = this.samples[0];
    if (first === undefined || now.nowMs - first.nowMs < fillSampleMs) return null;
    const lostBytes = first.availableBytes - now.availableBytes;
    if (lostBytes <= 0 || now.writtenBytes - first.writtenBytes < lostBytes * ownShareMin) return null;
    return lostBytes / (now.nowMs - first.nowMs);
  }
}
