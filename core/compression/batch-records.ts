// Reads the records of compressed batches, and recompresses batches with another codec, as a topic's `compression.type` requires. Offsets,
// timestamps, producer fields and the record bytes stay the same. Never changes its inputs.
import {
  attributeBits,
  batchAt,
  batchHeaderBytes,
  batchLogOverheadBytes,
  batchRefreshCrc,
  type LogRecord,
  type RecordBatchView,
  type RecordProblem,
  readRecords,
  writeInt64,
} from "../model/index.ts";
import { type Codec, type DecompressionOptions, DecompressionProblem } from "./codec.ts";
import { codecById } from "./codecs.ts";

function unknownCodec(id: number): DecompressionProblem {
  return new DecompressionProblem("unsupported", `codec ${id}`, "the codec's id is unknown");
}

/** The decompressed record bytes of `batch`; for an uncompressed batch a view of it. */
export function batchRecordsBytes(
  batch: RecordBatchView,
  options: DecompressionOptions,
): Buffer | DecompressionProblem {
  const codec = codecById(batch.codecId);
  return codec === null ? unknownCodec(batch.codecId) : codec.decompress(batch.recordsBytes, options);
}

/** Like batchRecordsBytes, on the thread pool. The batch must not change until the promise settles. */
export async function batchRecordsBytesAsync(
  batch: RecordBatchView,
  options: DecompressionOptions,
): Promise<Buffer | DecompressionProblem> {
  const codec = codecById(batch.codecId);
  return codec === null ? unknownCodec(batch.codecId) : codec.decompressAsync(batch.recordsBytes, options);
}

/** Returns all records of `batch`, whichever codec compressed them. */
export function readBatchRecords(
  batch: RecordBatchView,
  options: DecompressionOptions,
): LogRecord[] | RecordProblem | DecompressionProblem {
  const records = batchRecordsBytes(batch, options);
  return records instanceof DecompressionProblem ? records : readRecords(batch, records);
}

export interface RecompressOptions {
  readonly codec: Codec;
  /** The codec's compression level. Default: the codec's own default level. */
  readonly level?: number;
  /** If set, the batch gets the timestamp type LogAppendTime with this time. */
  readonly logAppendTimeMs?: number;
  /** If set, replaces the max timestamp in the batch's header. Needed if the records show that the header's value is wrong. */
  readonly maxTimestampMs?: number;
}

/**
 * Compresses `records`, the decompressed record bytes of `batch`, with the codec in `options`. Returns them in a new batch, which has the header of `batch` and
 * belongs to the caller.
 */
export function repackBatch(batch: RecordBatchView, records: Buffer, options: RecompressOptions): Buffer {
  return assemble(batch, options.codec.compress(records, options.level), options);
}

/** Like repackBatch, on the thread pool. The batch and the records must not change until the promise settles. */
export async function repackBatchAsync(
  batch: RecordBatchView,
  records: Buffer,
  options: RecompressOptions,
): Promise<Buffer> {
  return assemble(batch, await options.codec.compressAsync(records, options.level), options);
}

function assemble(batch: RecordBatchView, compressed: Buffer, options: RecompressOptions): Buffer {
  const result = Buffer.allocUnsafeSlow(batchHeaderBytes + compressed.length);
  batch.buffer.copy(result, 0, batch.position, batch.position + batchHeaderBytes);
  compressed.copy(result, batchHeaderBytes);
  result.writeInt32BE(result.length - batchLogOverheadBytes, batchAt.batchLength);
  let attributes = (batch.attributes & ~attributeBits.codecMask) | options.codec.id;
  const { logAppendTimeMs, maxTimestampMs } = options;
  if (maxTimestampMs !== undefined) writeInt64(result, batchAt.maxTimestamp, maxTimestampMs);
  if (logAppendTimeMs !== undefined) {
    attributes |= attributeBits.logAppendTime;
    writeInt64(result, batchAt.maxTimestamp, logAppendTimeMs);
  }
  result.writeInt16BE(attributes, batchAt.attributes);
  batchRefreshCrc(result, 0);
  return result;
}
