// The bytes per second into and out of one partition, from samples of its size and offsets.

export interface RateSample {
  readonly atMs: number;
  readonly leader: number;
  /** The size of the leader's log. */
  readonly sizeBytes: number;
  readonly endOffset: number;
  /** The records that groups have consumed since the previous sample. */
  readonly recordsRead: number;
}

export class PartitionRates {
  bytesInPerSecond = 0;
  bytesOutPerSecond = 0;
  last: RateSample;
  private readonly firstMs: number;
  /** The estimated size of a record, which turns counts of records into bytes. */
  private recordBytes: number;

  /** Until the log is seen to grow, a record's size is estimated as the log's size divided by its end offset. */
  constructor(first: RateSample) {
    this.last = first;
    this.firstMs = first.atMs;
    this.recordBytes = first.sizeBytes / Math.max(1, first.endOffset);
  }

  /**
   * Updates the rates with the next sample. They are plain means until `windowMs` has passed, and exponential moving
   * averages afterwards.
   */
  add(sample: RateSample, windowMs: number): void {
    const { last } = this;
    const elapsedMs = sample.atMs - last.atMs;
    if (elapsedMs <= 0) return;
    const records = Math.max(0, sample.endOffset - last.endOffset);
    // The average size of a record is estimated from the log's growth. The last estimate stays if the log has shrunk,
    // by retention or compaction, or if the leader has changed, because replicas differ in size.
    const growth = sample.leader === last.leader ? sample.sizeBytes - last.sizeBytes : 0;
    if (growth > 0 && records > 0) this.recordBytes = growth / records;
    // The new sample weighs as much as its part of the averaged time, which grows until it is `windowMs`.
    const weight = Math.min(1, elapsedMs / Math.min(windowMs, sample.atMs - this.firstMs));
    // This is the rate, in bytes per second, that one record in this sample stands for.
    const perRecord = (this.recordBytes * 1000) / elapsedMs;
    this.bytesInPerSecond += weight * (records * perRecord - this.bytesInPerSecond);
    this.bytesOutPerSecond += weight * (sample.recordsRead * perRecord - this.bytesOutPerSecond);
    this.last = sample;
  }
}
