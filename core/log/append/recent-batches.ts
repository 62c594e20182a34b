// The positions of the active segment's last batches, so that a fetch at the log's end need not read batch headers from the file. A ring buffer, created by the
// first append and cleared by a roll.

const recentBatchCountMax = 64;

/** The fields of a batch are side by side, so that adding one touches a single cache line. */
const fieldAt = { baseOffset: 0, lastOffset: 1, position: 2, sizeBytes: 3 } as const;
const fieldCount = 4;

export class RecentBatches {
  private readonly fields = new Float64Array(recentBatchCountMax * fieldCount);
  private count = 0;
  private next = 0;

  add(baseOffset: number, lastOffset: number, position: number, sizeBytes: number): void {
    const { fields } = this;
    const at = this.next * fieldCount;
    fields[at + fieldAt.baseOffset] = baseOffset;
    fields[at + fieldAt.lastOffset] = lastOffset;
    fields[at + fieldAt.position] = position;
    fields[at + fieldAt.sizeBytes] = sizeBytes;
    this.next = (this.next + 1) % recentBatchCountMax;
    if (this.count < recentBatchCountMax) this.count++;
  }

  clear(): void {
    this.count = 0;
  }

  /**
   * Returns the place in the ring buffer of the first batch that ends at `offset` or later. Returns -1 if there is none, or if an older batch, which is no
   * longer in the buffer, may hold this offset.
   */
  find(offset: number): number {
    let found = -1;
    for (let back = 1; back <= this.count; back++) {
      const slot = (this.next - back + recentBatchCountMax) % recentBatchCountMax;
      if (this.fields[slot * fieldCount + fieldAt.lastOffset]! < offset) return found;
      if (this.baseOffsetAt(slot) <= offset) return slot;
      found = slot;
    }
    return -1;
  }

  baseOffsetAt(slot: number): number {
    return this.fields[slot * fieldCount + fieldAt.baseOffset]!;
  }
  positionAt(slot: number): number {
    return this.fields[slot * fieldCount + fieldAt.position]!;
  }
  sizeAt(slot: number): number {
    return this.fields[slot * fieldCount + fieldAt.sizeBytes]!;
  }
}
