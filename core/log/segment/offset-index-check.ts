// Checks a segment's offset index against its batches, and rebuilds it from the batch headers if they disagree. With an index that was damaged on the device, a
// search would begin inside a batch and take its bytes for headers.
import type { DiskFile } from "../../base/index.ts";
import { batchBaseOffset, batchHeaderBytes, batchMagic, batchMagicByte, storedSizeAt } from "../../model/index.ts";
import type { OffsetEntry, SegmentIndexes } from "./segment-indexes.ts";
import { HeaderWalk } from "./segment-reader.ts";

/** The parts of a segment that the check of its offset index needs. */
export interface IndexedBatches {
  readonly log: DiskFile;
  readonly writtenBytes: number;
  readonly baseOffset: number;
  readonly indexes: SegmentIndexes;
}

/** Kafka's default for index.interval.bytes. A rebuilt index need not be as dense as the topic's setting says. */
const rebuildIntervalBytes = 4096;
const checkPiece = Buffer.allocUnsafeSlow(batchHeaderBytes);

/**
 * Whether an entry of the offset index is right. A whole batch must begin at the entry's position, and the batch's first offset must not be higher than the
 * entry's offset.
 */
export function fitsBatches(
  { baseOffset, log, writtenBytes }: IndexedBatches,
  { offset, position }: OffsetEntry,
): boolean {
  if (position < 0) return false;
  const count = log.read(checkPiece, position);
  const size = storedSizeAt(checkPiece, 0, count);
  if (size < 0 || position + size > writtenBytes || batchMagicByte(checkPiece, 0) > batchMagic) return false;
  const base = batchBaseOffset(checkPiece, 0);
  return base >= baseOffset && base <= offset;
}

/**
 * Rebuilds the offset index from the batch headers. The new index stays in memory until the segment's indexes are written. After damaged bytes, only the old
 * index can tell where the next batch begins, so reading continues at the next position that the old index has.
 */
export function rebuildOffsets(segment: IndexedBatches): void {
  const { indexes, log, writtenBytes } = segment;
  const named = indexes.offsetEntries();
  indexes.clearOffsets();
  for (let from: number | undefined = 0; from !== undefined;) {
    let bytesSince = 0;
    const walk: HeaderWalk = new HeaderWalk(log, from, writtenBytes);
    while (walk.next()) {
      if (bytesSince > rebuildIntervalBytes || (from > 0 && walk.position === from)) {
        indexes.addOffset(walk.lastOffset, walk.position);
        bytesSince = 0;
      }
      bytesSince += walk.sizeBytes;
    }
    const { damagedAt } = walk;
    from =
      damagedAt < 0 ? undefined : named.find((one) => one.position > damagedAt && fitsBatches(segment, one))?.position;
  }
}
