// Reads a log: turns an offset into a byte range of one segment. Reads batch headers from the file only if RecentBatches does not know the position. Copies no
// record.
import { DiskError, mebibyte } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import type { RecentBatches } from "../append/recent-batches.ts";
import type { AbortedTransaction, LogSlice, ReadOptions, ReadOutcome } from "../base/outcomes.ts";
import type { LogState } from "../log-state.ts";
import { DamagedSegment } from "../segment/damaged-segment.ts";
import type { Segment } from "../segment/segment.ts";
import type { AbortedEntry } from "../segment/segment-indexes.ts";
import { HeaderWalk } from "../segment/segment-reader.ts";

/**
 * How many of the last bytes that this process has written to a segment are assumed to be in the page cache. Fetches read these bytes synchronously, without
 * the thread pool.
 */
export const recentBytesMax = 16 * mebibyte;

const empty: ReadOutcome = { kind: "empty" };
const outOfRange: ReadOutcome = { kind: "out-of-range" };
const tiered: ReadOutcome = { kind: "tiered" };

/**
 * Finds the records from `from` on. Throws DamagedSegment if the batch with this offset is missing because of damage, and DiskError if the file cannot be read.
 */
export function readLog(
  state: LogState,
  recent: RecentBatches | null,
  from: Offset,
  options: ReadOptions,
): ReadOutcome {
  if (from < state.logStartOffset || from > state.logEndOffset) return outOfRange;
  if (from < state.localLogStartOffset) return tiered;
  const upTo = Math.min(options.upTo, state.writtenEndOffset);
  if (from >= upTo) return empty;
  for (let index = Math.max(state.segmentIndexFor(from), 0); index < state.segments.length; index++) {
    const segment = state.segments[index]!;
    if (segment.baseOffset >= upTo) return empty;
    const isActive = index === state.segments.length - 1;
    const ends = { upTo, segmentEnd: state.segmentEnd(index) };
    let outcome: ReadOutcome | null;
    try {
      outcome = readSegment(segment, isActive ? recent : null, Math.max(from, segment.baseOffset), ends, options);
    } catch (error) {
      throw readFailure(state, segment, Math.max(from, segment.baseOffset), error);
    }
    // If `outcome` is null, the segment has no batch at `from` or later, because compaction may leave a gap at a segment's end. Then the next segment is
    // searched.
    if (outcome !== null) return outcome;
  }
  return empty;
}

/** Has the segment checked if a read has met damage that is not known yet. A removed file is damage, not a failed device. */
export function readFailure(state: LogState, segment: Segment, offset: number, error: unknown): unknown {
  const isRemoved = error instanceof DiskError && error.code === "ENOENT";
  const failure = isRemoved ? new DamagedSegment(error.path, 0, offset) : error;
  if (failure instanceof DamagedSegment && segment.holeAt(offset) === undefined) state.damage.suspect(segment);
  return failure;
}

/** Throws if the position of `offset` cannot be found. A truncation asks before it changes anything, and succeeds once the hole is known. */
export function checkTruncation(state: LogState, offset: number): void {
  const segment = state.segments[state.segmentIndexFor(offset)]!;
  try {
    segment.truncatedPosition(offset);
  } catch (error) {
    throw readFailure(state, segment, offset, error);
  }
}

function readSegment(
  segment: Segment,
  recent: RecentBatches | null,
  from: number,
  { segmentEnd, upTo }: { upTo: number; segmentEnd: number },
  options: ReadOptions,
): ReadOutcome | null {
  let position: number;
  let batchBytes: number;
  let firstBatchOffset: number;
  segment.refuseHole(from);
  const slot = recent === null ? -1 : recent.find(from);
  if (slot >= 0) {
    position = recent!.positionAt(slot);
    batchBytes = recent!.sizeAt(slot);
    firstBatchOffset = recent!.baseOffsetAt(slot);
  } else {
    const place = segment.find(from);
    if (place === null) return null;
    // No successor contradicts the offset of a segment's last batch.
    if (place.lastOffset >= segmentEnd) throw new DamagedSegment(segment.log.path, place.position, from);
    position = place.position;
    batchBytes = place.sizeBytes;
    firstBatchOffset = place.baseOffset;
  }
  if (firstBatchOffset >= upTo) return empty;
  const end = upTo >= segmentEnd ? segment.writtenBytes : endPosition(segment, recent, upTo);
  const wanted = options.minOneBatch ? Math.max(options.bytesMax, batchBytes) : options.bytesMax;
  const sizeBytes = Math.min(wanted, Math.min(end, segment.soundEnd(from)) - position);
  if (sizeBytes <= 0) return empty;
  const isRecent = position >= Math.max(segment.recentFrom, segment.writtenBytes - recentBytesMax);
  return {
    kind: "slice",
    file: segment.log,
    position,
    sizeBytes,
    firstBatchOffset: firstBatchOffset as Offset,
    isFirstBatchWhole: sizeBytes >= batchBytes,
    isRecent,
  };
}

/** Whether all of this part of the log is below the high watermark. */
export function isSliceCommitted(
  state: LogState,
  recent: RecentBatches | null,
  { firstBatchOffset, position, sizeBytes }: LogSlice,
): boolean {
  const { highWatermark } = state;
  const index = state.segmentIndexFor(firstBatchOffset);
  if (highWatermark >= state.segmentEnd(index)) return true;
  if (highWatermark <= firstBatchOffset) return false;
  const isActive = index === state.segments.length - 1;
  return endPosition(state.segments[index]!, isActive ? recent : null, highWatermark) >= position + sizeBytes;
}

/**
 * Returns the offset up to which the slice, a byte range of a segment, has whole batches. Reads only batch headers, within about one index interval of the
 * slice's end.
 */
export function sliceEndOffset(state: LogState, { firstBatchOffset, position, sizeBytes }: LogSlice): number {
  const segment = state.segments[state.segmentIndexFor(firstBatchOffset)]!;
  const end = position + sizeBytes;
  // Begin at a batch before `end`. The index may already have an entry for the batch at `end`. If that batch is not written yet, no batch header could be read
  // there. So search the index from `end - 1`.
  const start = Math.max(position, segment.batchStartBefore(end - 1));
  const walk = new HeaderWalk(segment.log, start, segment.soundEnd(firstBatchOffset));
  let next: number = firstBatchOffset;
  while (walk.next()) {
    if (walk.position + walk.sizeBytes > end) return walk.baseOffset;
    next = walk.lastOffset + 1;
  }
  return next;
}

/**
 * Returns the position where a read of the records before the offset `upTo` must end: the beginning of the batch that holds `upTo` or, if there is none, the
 * end of the written bytes.
 */
function endPosition(segment: Segment, recent: RecentBatches | null, upTo: number): number {
  const slot = recent === null ? -1 : recent.find(upTo);
  if (slot >= 0) return recent!.positionAt(slot);
  try {
    return segment.find(upTo)?.position ?? segment.writtenBytes;
  } catch (error) {
    // Everything before the damaged bytes can still be read, so the read ends there.
    if (error instanceof DamagedSegment) return error.position;
    throw error;
  }
}

/**
 * The aborted transactions that have records between `from` and `upTo`. A consumer with isolation.level=read_committed skips the records of their producers
 * from `firstOffset` on, up to the abort marker.
 */
export function abortedTransactions(state: LogState, from: number, upTo: number): AbortedTransaction[] {
  return abortedEntries(state, from, upTo).map(
    ({ producerId, firstOffset }) => ({ producerId, firstOffset }) as AbortedTransaction,
  );
}

/** Like `abortedTransactions`, with all fields of the transaction index. */
export function abortedEntries(state: LogState, from: number, upTo: number): AbortedEntry[] {
  const found: AbortedEntry[] = [];
  for (let index = Math.max(state.segmentIndexFor(from), 0); index < state.segments.length; index++) {
    const { indexes } = state.segments[index]!;
    if (!indexes.mayHaveAborted) continue;
    const count = abortedCountOf(state, state.segments[index]!);
    for (let entryIndex = 0; entryIndex < count; entryIndex++) {
      const entry = indexes.abortedEntry(entryIndex);
      if (entry.lastOffset >= from && entry.firstOffset < upTo) found.push(entry);
      // The search can end here. When this entry's transaction ended, every transaction that was still open had begun at `entry.lastStableOffset` or later. So
      // all later entries are for transactions that began after the requested range.
      if (entry.lastStableOffset >= upTo) return found;
    }
  }
  return found;
}

function abortedCountOf(state: LogState, segment: Segment): number {
  try {
    return segment.indexes.abortedCount;
  } catch (error) {
    throw readFailure(state, segment, segment.baseOffset, error);
  }
}
