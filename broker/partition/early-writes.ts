// Decides whether appended records are written between two produce requests, or only at the end of the event loop's round.
// Waiting lets several batches of a partition share one write. But where each partition gets one batch anyway, it only
// lets the CPU's cache forget the partitions before they are written (decision 0079).

/** An early write needs so many partitions with records. Fewer stay in the cache anyway. */
export const earlyPartitionsMin = 32;
/** Writes wait if more than this share of the batches are not their partition's first in a round. */
const repeatedShareMax = 1 / 8;
/** The share is that of about so many of the latest batches. */
export const rememberedBatchCount = 4096;

export interface Appended {
  /** The number of the round in which the partition last got a batch. */
  appendRound: number;
}

export class EarlyWrites {
  private round = 0;
  private batchCount = 0;
  private repeatedCount = 0;

  onAppend(partition: Appended): void {
    if (partition.appendRound === this.round) this.repeatedCount++;
    partition.appendRound = this.round;
    if (++this.batchCount < rememberedBatchCount) return;
    this.batchCount >>= 1;
    this.repeatedCount >>= 1;
  }

  onRoundEnd(): void {
    // The number stays a small integer. If an old one comes back, one batch is counted wrongly.
    this.round = (this.round + 1) & 0x3fff_ffff;
  }

  isDue(partitionCount: number): boolean {
    return partitionCount >= earlyPartitionsMin && this.repeatedCount <= this.batchCount * repeatedShareMax;
  }
}
