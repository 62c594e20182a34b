// Reads a segment's batches one after another, up to the first incomplete one, as Kafka's own reader does. Holds one batch in memory at a time.
import {
  batchHeaderBytes,
  batchMagic,
  batchMagicByte,
  isOldMessage,
  messageBytesMin,
  RecordBatchView,
  storedSizeAt,
  writeMessageHeader,
} from "@blumfeld/core/model";
import { CliFailure } from "@blumfeld/terminal/failure";

export interface SegmentFile {
  sizeBytes(): number;
  read(target: Uint8Array, position: number): number;
}

export interface PlacedBatch {
  /** The batch. Messages of formats 0 and 1 are in no batch. For such a message this is a batch header that was made from the message's values. */
  readonly batch: RecordBatchView;
  /** The original message of format 0 or 1. Null for batches, and if only headers are read. */
  readonly message: Buffer | null;
  readonly position: number;
}

/**
 * Yields the segment's batches in order. Throws if a batch has an impossible length, as Kafka's tool does. `withRecords: false` reads only the headers of
 * batches.
 */
export function* segmentBatches(
  file: SegmentFile,
  path: string,
  range: { readonly from?: number; readonly end?: number; readonly withRecords?: boolean } = {},
): Generator<PlacedBatch> {
  const end = Math.min(file.sizeBytes(), range.end ?? Number.POSITIVE_INFINITY);
  const header = Buffer.alloc(batchHeaderBytes);
  for (let position = range.from ?? 0; end - position >= messageBytesMin;) {
    const size = storedSizeAt(header, 0, file.read(header, position));
    const magic = batchMagicByte(header, 0);
    if (size < 0) throw new CliFailure(`${path}: no batch begins at ${position}`, "`blum fsck` looks for what is left");
    if (size > end - position) return;
    if (magic > batchMagic)
      throw new CliFailure(
        `${path}: the batch at ${position} has format ${magic}`,
        "formats 0 to 2 are read; a newer Kafka may know it",
      );
    const bytes = range.withRecords === false ? Buffer.from(header) : Buffer.allocUnsafe(size);
    if (range.withRecords !== false) file.read(bytes, position);
    const isOld = isOldMessage(header, 0);
    if (isOld) writeMessageHeader(header, Buffer.from(header), 0);
    yield {
      batch: new RecordBatchView(isOld ? Buffer.from(header) : bytes),
      message: isOld && range.withRecords !== false ? bytes : null,
      position,
    };
    position += size;
  }
}
