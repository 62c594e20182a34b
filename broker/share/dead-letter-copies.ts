// Reads records from the log of the source partition, so that dead letters can contain copies of them. Does one bounded read at a time, and decompresses
// compressed batches. A record that is no longer in the log, or cannot be decompressed, is not copied.
import { mebibyte } from "@blumfeld/core/base";
import { batchRecordsBytesAsync, DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import { decompressedRecordsBytesMax, type PartitionLog } from "@blumfeld/core/log";
import { offsetOf, type RecordBatchView, RecordCursor, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";
import { readSoundSlice } from "../base/sound-slice.ts";

const copyReadBytesMax = mebibyte;
/** How many bytes one call may decompress to copy records for dead letters. The batch that reaches this limit is still copied, and the call ends after it. */
const copyDecompressedBytesMax = 16 * mebibyte;

export interface RecordCopy {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

export interface FoundCopies {
  readonly records: ReadonlyMap<number, RecordCopy>;
  /**
   * The offset up to which this call has searched the log. If a wanted record with this offset or a lower one is not in `records`, it cannot be copied. The
   * next call searches from the following offset on.
   */
  readonly through: number;
}

const nothing: ReadonlyMap<number, RecordCopy> = new Map();

/**
 * Reads the records with these offsets from the log. One call makes one read of limited size, and returns the records that it has reached. `offsets` is in
 * ascending order. Throws DiskError if the log cannot be read.
 */
export async function recordCopies(log: PartitionLog, offsets: readonly number[]): Promise<FoundCopies> {
  const [from = 0] = offsets;
  const last = offsets[offsets.length - 1] ?? 0;
  // The first of these records were already deleted from the log, so they cannot be copied. This call returns only how far the deleted records reach. The next
  // call reads the records after them.
  if (from < log.logStartOffset) return { records: nothing, through: Math.min(last, log.logStartOffset - 1) };
  // The read below leaves out a batch that contains `upTo`. So `upTo` must be the end of a batch, which the high watermark always is.
  const upTo = offsetOf(log.highWatermark);
  const slice = log.read(offsetOf(from), { bytesMax: copyReadBytesMax, upTo, minOneBatch: true });
  if (slice.kind !== "slice" || slice.sizeBytes === 0) return { records: nothing, through: last };
  const bytes = await readSoundSlice(log, slice);
  const wanted = new Set(offsets);
  const records = new Map<number, RecordCopy>();
  let through = from - 1;
  let decompressedBytes = 0;
  const outputBytesMax = decompressedRecordsBytesMax(log.config);
  for (let at = 0, size = 0; decompressedBytes < copyDecompressedBytesMax; at += size) {
    size = wholeSizeAt(bytes, at);
    if (size < 0) break;
    const batch = storedBatch(bytes, at, { outputBytesMax });
    if (!(batch instanceof DecompressionProblem)) {
      if (batch.baseOffset > last) break;
      if (!batch.isControl) decompressedBytes += await takeFrom(batch, wanted, records, outputBytesMax);
    }
    through = storedNextOffset(bytes, at) - 1;
  }
  return { records, through: through < from ? last : Math.min(through, last) };
}

/** Copies the records of one batch whose offsets are in `wanted`, and adds them to `records`. Returns the number of bytes that were decompressed. */
async function takeFrom(
  batch: RecordBatchView,
  wanted: ReadonlySet<number>,
  records: Map<number, RecordCopy>,
  outputBytesMax: number,
): Promise<number> {
  let decompressedBytes = 0;
  const cursor = new RecordCursor();
  if (batch.codecId === 0) cursor.openBatch(batch.buffer, batch.position);
  else {
    const decompressed = await batchRecordsBytesAsync(batch, { outputBytesMax });
    if (decompressed instanceof DecompressionProblem) return 0;
    decompressedBytes = decompressed.length;
    cursor.openRecords(batch, decompressed);
  }
  while (cursor.next())
    if (wanted.has(cursor.offset)) records.set(cursor.offset, { key: cursor.key, value: cursor.value });
  return decompressedBytes;
}
