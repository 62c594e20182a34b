// Decides when the offsets of a partition are written to the topic of offset syncs. Does no IO.
//
// An offset sync says which offset at the target belongs to an offset at the source. A consumer group that moves to the target continues at the last sync
// before its own offset, and reads the records after that sync again. With more syncs, groups read fewer records twice. But a sync for every record would
// double the number of writes.

export class SyncTrail {
  readonly #lagMax: number;
  /** The offset at the target that was written in the last offset sync. Null before the first sync. */
  #synced: number | null = null;
  #upstream = -1;
  #downstream = -1;

  /** `lagMax`: how many records a group may have to read again because no newer sync is known (`offset.lag.max`). */
  constructor(lagMax: number) {
    this.#lagMax = lagMax;
  }

  /**
   * Takes the next mirrored record's offset at the source and its offset at the target. Returns whether the two must be written as an offset sync now. That is
   * so for the first record, and after `lagMax` records. It is also so if the distance between the two offsets may have changed: after a gap in the source's
   * offsets, as transactions leave it, or after the target's topic was created again.
   */
  mirrored(upstream: number, downstream: number): boolean {
    const isDue =
      this.#synced === null ||
      // After a consumer group has moved to the target, it continues with the record after the last offset sync. So it reads all records from `#synced + 1` on
      // again. `#lagMax` limits the number of these records.
      downstream - (this.#synced + 1) >= this.#lagMax ||
      upstream !== this.#upstream + 1 ||
      downstream !== this.#downstream + 1;
    this.#upstream = upstream;
    this.#downstream = downstream;
    if (isDue) this.#synced = downstream;
    return isDue;
  }
}
