// Checks what a reader has read from a log, before it acts on it.
import { batchBaseOffset, batchHeaderBytes, type Offset, storedSizeAt } from "../../model/index.ts";
import type { LogSlice } from "../base/outcomes.ts";
import type { PartitionLog } from "../partition-log.ts";
import { soundPrefix } from "../segment/sound-prefix.ts";

/**
 * How many bytes at the start of `bytes`, which were read from `slice`, are whole and sound batches. If damage follows
 * them, the log is asked to check that place. May read one batch header, and throws DiskError if that fails.
 */
export function soundBytes(log: PartitionLog, slice: LogSlice, bytes: Buffer): number {
  const state = log.forCleaner;
  const index = state.segments.findLastIndex((segment) => segment.openedLog === slice.file);
  const rules = { nextOffset: slice.firstBatchOffset, isGapless: state.isGapless };
  const { cause, nextOffset, sizeBytes } = soundPrefix(bytes, rules);
  const segment = state.segments[index];
  if (segment === undefined) return sizeBytes;
  const end = slice.position + sizeBytes;
  const hole = segment.holes.find(({ position }) => position === end);
  let offsetMax = hole?.startOffset ?? state.segmentEnd(index);
  let isDamaged = cause !== null || bytes.length < slice.sizeBytes || (sizeBytes === 0 && slice.isFirstBatchWhole);
  if (hole === undefined && end < segment.writtenBytes) {
    const header = Buffer.alloc(batchHeaderBytes);
    const size = storedSizeAt(header, 0, slice.file.read(header, end));
    if (size < 0 || end + size > segment.writtenBytes) isDamaged = true;
    else offsetMax = Math.min(offsetMax, batchBaseOffset(header, 0));
  }
  const isOverlapped = sizeBytes > 0 && nextOffset > offsetMax;
  if (isDamaged || isOverlapped) void log.suspect(segment.baseOffset as Offset);
  return isOverlapped ? soundPrefix(bytes.subarray(0, sizeBytes - 1), rules).sizeBytes : sizeBytes;
}
