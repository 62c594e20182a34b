// Checks the offsets and leader epochs in a fetch response, which no checksum covers. A reader cannot know where
// compaction has left gaps, so it judges each batch by its neighbours. Reads only headers.
import { isOldMessage, storedLeaderEpoch, storedNextOffset, storedSizeAt, wholeSizeAt } from "./old-message.ts";
import { batchAt, batchBaseOffset, batchHeaderBytes, batchMagic } from "./record-batch.ts";

export interface FetchedOrder {
  /** The size of the whole batches at the beginning whose offsets can be trusted. */
  readonly sizeBytes: number;
  /**
   * Whether the next batch, or the one after it, has a wrong offset. A broker that is asked for the missing offset may
   * pass over that batch, so another attempt has to begin before it.
   */
  readonly isMisplaced: boolean;
}

export const misplacedReason = "the batch's offset does not fit those of its neighbours";

/** Judges the batches that were fetched from the offset `from`. A `highWatermark` of -1 is unknown. */
export function fetchedOrder(records: Buffer, from: number, highWatermark: number): FetchedOrder {
  let next = from;
  let at = 0;
  /** Where the previous batch begins if offsets are missing before it, so that its own may be too high. */
  let doubtfulAt: number | null = null;
  /** Where the offsets before the previous batch end. */
  let gapStart = from;
  while (hasHeaderAt(records, at)) {
    // For a compressed message of the old formats this is the last offset, so a gap before it means nothing.
    const baseOffset = batchBaseOffset(records, at);
    if (at > 0 && baseOffset < next) return { sizeBytes: doubtfulAt ?? at, isMisplaced: true };
    const size = wholeSizeAt(records, at);
    if (size < 0) return { sizeBytes: at, isMisplaced: false };
    doubtfulAt = baseOffset > next && !isOldMessage(records, at) ? at : null;
    gapStart = Math.max(next, from);
    next = storedNextOffset(records, at);
    at += size;
  }
  if (doubtfulAt === null || highWatermark < 0 || next === highWatermark) return { sizeBytes: at, isMisplaced: false };
  // A high watermark that leaves no room for the batch at any offset is outdated, and proves nothing.
  if (next > highWatermark && highWatermark > gapStart) return { sizeBytes: doubtfulAt, isMisplaced: true };
  // The next fetch brings the last batch again, with its successor. If it is the only new one, nothing can confirm it.
  return { sizeBytes: gapStart === from ? at : doubtfulAt, isMisplaced: false };
}

/** Whether the whole batch at `at` has a later leader epoch than its successor, so that one of the two is wrong. */
export function isEpochAboveNext(records: Buffer, at: number): boolean {
  const nextAt = at + wholeSizeAt(records, at);
  if (nextAt < at || !hasHeaderAt(records, nextAt)) return false;
  const nextEpoch = storedLeaderEpoch(records, nextAt);
  return nextEpoch >= 0 && nextEpoch < storedLeaderEpoch(records, at);
}

/** A response may end within a batch, whose header still tells where the batch before it has to end. */
function hasHeaderAt(records: Buffer, at: number): boolean {
  const size = storedSizeAt(records, at);
  const available = records.length - at;
  if (size < 0) return false;
  return size <= available || (available >= batchHeaderBytes && records[at + batchAt.magic] === batchMagic);
}
