// Divides logs into ranges of whole batches, and uploads the ranges of several logs one after another as one object.
//
// A leader does this so that its followers can read the records from a bucket. If it fails, they fetch from the leader
// as usual, which is called a direct fetch.
import { DiskError, mebibyte, sum } from "@blumfeld/core/base";
import { type LogSlice, type PartitionLog, soundBytes } from "@blumfeld/core/log";
import { crc32c, offsetOf } from "@blumfeld/core/model";
import type { Pointer } from "@blumfeld/core/replication";
import type { ObjectUploader } from "./object-uploader.ts";
import type { BucketParts } from "./parts.ts";

export interface LogRange {
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly slice: LogSlice;
  /** Checks the bytes that were read from the slice. */
  isSound(bytes: Buffer): boolean;
}

/** A follower checks and writes a range in one turn of its event loop. */
const rangeBytesMax = mebibyte / 2;
/** Smaller ranges are read from the page cache at once, which costs less than the thread pool. */
const pooledReadBytesMin = 64 * 1024;

/**
 * Divides the records between the offsets `from` and `to` into ranges of whole batches, until the ranges together have
 * `bytesMax`. Stops where the log cannot be read. A range only locates its bytes in a segment file, as a slice.
 */
export function logRangesOf(log: PartitionLog, from: number, to: number, bytesMax: number): LogRange[] {
  const logRanges: LogRange[] = [];
  try {
    let firstOffset = from;
    let bytes = 0;
    while (firstOffset < to && bytes < bytesMax) {
      const read = (upTo: number) =>
        log.read(offsetOf(firstOffset), { bytesMax: rangeBytesMax, upTo: offsetOf(upTo), minOneBatch: true });
      const longest = read(to);
      if (longest.kind !== "slice") break;
      const endOffset: number = log.endOffsetOf(longest);
      // A slice that was cut short by `rangeBytesMax` may end within a batch, so it is read again up to its last whole
      // one.
      const slice = endOffset < to ? read(endOffset) : longest;
      if (slice.kind !== "slice") break;
      const nextOffset = endOfBatches(log, firstOffset, endOffset);
      const isSound = (read: Buffer): boolean => soundBytes(log, slice, read) === slice.sizeBytes;
      logRanges.push({ firstOffset, nextOffset, slice, isSound });
      bytes += slice.sizeBytes;
      firstOffset = nextOffset;
    }
  } catch (error) {
    // The direct fetch of these offsets meets the same error, and reports it.
    if (!(error instanceof DiskError)) throw error;
  }
  return logRanges;
}

/** Whether compaction has removed every batch between two offsets. */
export function isGap(log: PartitionLog, from: number, to: number): boolean {
  return log.read(offsetOf(from), { bytesMax: 1, upTo: offsetOf(to), minOneBatch: true }).kind === "empty";
}

/**
 * Returns the offset after the last batch between `from` and `to`. That is less than `to` if compaction has removed the
 * last offsets. Such a gap must belong to the next range, because a follower takes only a range that begins exactly at
 * its log's end.
 */
function endOfBatches(log: PartitionLog, from: number, to: number): number {
  let inBatch = from;
  let end = to;
  // This is a binary search for the first offset from which no batch follows before `to`. It tries the last offset
  // first, so a log without gaps needs only one probe.
  for (let probe = end - 1; probe > inBatch; probe = Math.floor((inBatch + end) / 2)) {
    if (isGap(log, probe, to)) end = probe;
    else inBatch = probe;
  }
  return end;
}

export const bytesOf = (logRanges: readonly LogRange[]): number => sum(logRanges, ({ slice }) => slice.sizeBytes);

/**
 * Reads the ranges from their logs, and uploads them as one object. Resolves with their places in it, in the same
 * order, or with null if they were not stored.
 */
export async function uploadRanges(
  { buffers }: BucketParts,
  uploader: ObjectUploader,
  logRanges: readonly LogRange[],
  deadlineMs: number,
): Promise<Omit<Pointer, "leaderEpoch">[] | null> {
  const buffer = buffers.take(bytesOf(logRanges));
  const places: Omit<Pointer, "leaderEpoch" | "object">[] = [];
  let position = 0;
  try {
    for (const { firstOffset, isSound, nextOffset, slice } of logRanges) {
      const { file, isRecent, sizeBytes } = slice;
      const target = buffer.subarray(position, position + sizeBytes);
      // Recently written bytes are probably in the page cache, so a small range of them is read synchronously.
      const count =
        isRecent && sizeBytes < pooledReadBytesMin
          ? file.read(target, slice.position)
          : await file.readAsync(target, slice.position);
      if (count < sizeBytes || !isSound(target)) return null;
      places.push({ firstOffset, nextOffset, position, sizeBytes, crc: crc32c(target) });
      position += sizeBytes;
    }
    const object = await uploader.put(buffer.subarray(0, position), deadlineMs);
    return object === null ? null : places.map((place) => ({ ...place, object }));
  } catch (error) {
    // A segment was deleted meanwhile, or the disk fails, which the direct fetch reports.
    if (error instanceof DiskError) return null;
    throw error;
  } finally {
    buffers.give(buffer);
  }
}
