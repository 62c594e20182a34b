// Finds the next record that a group will read, starting at its committed offset. Its batch is read and checked, and decompressed only if the header is not
// enough. Small pieces that were written recently are read synchronously, everything else on the thread pool.
import { mebibyte } from "@blumfeld/core/base";
import { batchRecordsBytesAsync, DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import { DamagedSegment, type LogSlice, type PartitionLog, soundBytes } from "@blumfeld/core/log";
import {
  batchHeaderBytes,
  isOldMessage,
  offsetOf,
  RecordBatchView,
  RecordCursor,
  storedMaxTimestamp,
  storedNextOffset,
  storedSizeAt,
} from "@blumfeld/core/model";

export interface NextRecord {
  readonly offset: number;
  /** The record's timestamp; -1 if it has none. */
  readonly timestampMs: number;
}

/** How many bytes of the log are read at a time to find batch headers. */
const headerReadBytes = 4096;
/**
 * If the committed offset is followed by more transaction markers than this, with no record between them, the search stops. The lag in seconds is then taken
 * from the last marker's timestamp.
 */
const markersInARowMax = 1000;
/** A batch that is larger than this when decompressed is not read. The lag in seconds is then taken from the batch's largest timestamp. */
const decompressedBatchBytesMax = 64 * mebibyte;

/**
 * Finds the first record that a consumer would get if it started at offset `from`. Searches only below offset `end`. Null if there are only transaction
 * markers, or nothing. Throws DiskError if the log cannot be read, or the batch is damaged.
 */
export async function nextRecord(log: PartitionLog, from: number, end: number): Promise<NextRecord | null> {
  const found = await uncheckedNextRecord(log, from, end);
  const offset = offsetOf(found?.offset ?? from);
  const slice = log.read(offset, { bytesMax: 1, upTo: offsetOf(end), minOneBatch: true });
  if (slice.kind === "slice" && soundBytes(log, slice, await readSlice(slice, slice.sizeBytes)) === 0)
    throw new DamagedSegment(slice.file.path, slice.position, offset);
  return found;
}

async function uncheckedNextRecord(log: PartitionLog, from: number, end: number): Promise<NextRecord | null> {
  let offset = Math.max(from, log.logStartOffset);
  let markerCount = 0;
  while (offset < end) {
    const slice = log.read(offsetOf(offset), { bytesMax: headerReadBytes, upTo: offsetOf(end), minOneBatch: false });
    if (slice.kind !== "slice") return null;
    const bytes = await readSlice(slice, Math.max(slice.sizeBytes, batchHeaderBytes));
    let position = 0;
    for (;;) {
      const size = storedSizeAt(bytes, position);
      if (size === -2) return null;
      const isOld = size > 0 && isOldMessage(bytes, position);
      if (size < 0 || (!isOld && position + batchHeaderBytes > bytes.length)) break;
      const batch = new RecordBatchView(bytes, position);
      const nextOffset = storedNextOffset(bytes, position);
      if (isOld && nextOffset > offset) {
        const found = await byRecords(slice, slice.position + position, size, offset);
        if (found !== null) return found;
        offset = nextOffset;
      } else if (nextOffset > offset) {
        if (batch.baseOffset >= end) return null;
        if (!batch.isControl) {
          const found = byHeader(batch, offset) ?? (await byRecords(slice, slice.position + position, size, offset));
          // `found` is null if compaction has removed the batch's remaining records. The search then continues with the next batch.
          if (found !== null) return found;
        } else if (++markerCount >= markersInARowMax) return { offset, timestampMs: batch.maxTimestamp };
        offset = nextOffset;
      }
      position += size;
    }
    // The bytes that were read do not even have one whole header, so the log ends at this point.
    if (position === 0) return null;
  }
  return null;
}

async function readSlice(slice: LogSlice, sizeBytes: number, position: number = slice.position): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(sizeBytes);
  const isQuick = slice.isRecent && sizeBytes <= headerReadBytes;
  const count = isQuick ? slice.file.read(bytes, position) : await slice.file.readAsync(bytes, position);
  return bytes.subarray(0, count);
}

/**
 * Finds the next record and its timestamp in the batch's header alone; null if that is not enough. It is enough if the batch still has all its records, and
 * either they all have the same timestamp or the next record is the first one.
 */
function byHeader(batch: RecordBatchView, offset: number): NextRecord | null {
  const { baseOffset, lastOffsetDelta, maxTimestamp, recordCount } = batch;
  if (recordCount !== lastOffsetDelta + 1) return null;
  const next = Math.max(offset, baseOffset);
  if (batch.timestampType === "LogAppendTime") return { offset: next, timestampMs: maxTimestamp };
  return next === baseOffset && batch.deleteHorizon === null
    ? { offset: next, timestampMs: batch.baseTimestamp }
    : null;
}

async function byRecords(slice: LogSlice, position: number, size: number, offset: number): Promise<NextRecord | null> {
  const bytes = await readSlice(slice, size, position);
  if (bytes.length < size) return null;
  const batch = storedBatch(bytes, 0, { outputBytesMax: decompressedBatchBytesMax });
  if (batch instanceof DecompressionProblem) return { offset, timestampMs: storedMaxTimestamp(bytes, 0) };
  const cursor = new RecordCursor();
  if (batch.codecId === 0) cursor.openBatch(batch.buffer, 0);
  else {
    const records = await batchRecordsBytesAsync(batch, { outputBytesMax: decompressedBatchBytesMax });
    if (records instanceof DecompressionProblem) return { offset, timestampMs: batch.maxTimestamp };
    cursor.openRecords(batch, records);
  }
  while (cursor.next()) if (cursor.offset >= offset) return { offset: cursor.offset, timestampMs: cursor.timestamp };
  return cursor.problem === null ? null : { offset, timestampMs: batch.maxTimestamp };
}
