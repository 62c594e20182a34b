// Compares a partition's replicas batch by batch, by last offset and checksum, up to the lowest high watermark.
import { batchAt, crc32c, isOldMessage, messageAt, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

/** What was read from one replica for the next step of the comparison. */
export interface ReplicaRead {
  readonly brokerId: number;
  readonly highWatermark: number;
  readonly records: Buffer | null;
}

export interface Comparison {
  /** The offset up to which the replicas have been compared. */
  readonly nextOffset: number;
  /** One sentence for each difference between the replicas. */
  readonly differences: readonly string[];
}

interface Batch {
  readonly lastOffset: number;
  readonly checksum: number;
}

export function compareReplicas(reads: readonly ReplicaRead[], position: number): Comparison {
  const committed = Math.min(...reads.map(({ highWatermark }) => highWatermark));
  const replicas = reads.map(({ brokerId, records }) => ({ brokerId, batches: committedBatches(records, committed) }));
  const count = Math.min(...replicas.map(({ batches }) => batches.length));
  const differences: string[] = [];
  let nextOffset = position;
  for (let at = 0; at < count; at++) {
    const first = replicas[0]!;
    const { checksum, lastOffset } = first.batches[at]!;
    nextOffset = lastOffset + 1;
    for (const { batches, brokerId } of replicas.slice(1)) {
      const other = batches[at]!;
      // Stop here. Once the last offsets of two batches differ, the batches after them do not match either.
      if (other.lastOffset !== lastOffset) {
        const parted = `replica ${first.brokerId}'s offset ${lastOffset} doesn't match replica ${brokerId}'s offset ${other.lastOffset}`;
        return { nextOffset: Math.max(nextOffset, other.lastOffset + 1), differences: [...differences, parted] };
      }
      if (other.checksum !== checksum)
        differences.push(
          `has unmatched checksum at offset ${lastOffset}; replica ${first.brokerId}'s checksum ${checksum}; replica ${brokerId}'s checksum ${other.checksum}`,
        );
    }
  }
  return { nextOffset, differences };
}

function committedBatches(records: Buffer | null, end: number): Batch[] {
  const batches: Batch[] = [];
  const buffer = records ?? Buffer.alloc(0);
  for (let at = 0; ;) {
    const sizeBytes = wholeSizeAt(buffer, at);
    const lastOffset = sizeBytes < 0 ? end : storedNextOffset(buffer, at) - 1;
    if (lastOffset >= end) return batches;
    // Compute the checksum from the bytes. The checksum in the batch header stays the same when other bytes change on disk, so it would hide the damage.
    const from = isOldMessage(buffer, at) ? messageAt.magic : batchAt.attributes;
    batches.push({ lastOffset, checksum: crc32c(buffer.subarray(at + from, at + sizeBytes)) });
    at += sizeBytes;
  }
}
