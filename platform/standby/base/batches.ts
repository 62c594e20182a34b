// Reads and builds batches without decompressing any records.
import {
  batchAt,
  batchOriginalProducerId,
  batchRefreshCrc,
  controlKey,
  crc32c,
  parseControlKey,
  RecordBatchBuilder,
  type RecordBatchView,
  RecordCursor,
} from "@blumfeld/core/model";

/** What recognizes a batch in another log, where its leader epoch and the upper bits of its producer id differ. */
export type Fingerprint = readonly [
  baseOffset: number,
  nextOffset: number,
  producerId: number,
  baseSequence: number,
  recordCount: number,
  /** Of the timestamps and the records. -1 if compaction has rewritten the timestamps. */
  checksum: number,
];

/**
 * Returns the fields by which a batch is recognized in a copy of its log: its offsets, its producer, its sequence
 * number, its record count and a checksum. Returns null for an empty batch that only stands for missing offsets.
 */
export function fingerprintOf(batch: RecordBatchView): Fingerprint | null {
  const { baseOffset, baseSequence, buffer, nextOffset, position, recordCount } = batch;
  const producerId = batchOriginalProducerId(buffer, position);
  if (recordCount === 0 && producerId < 0) return null;
  const timestamps = buffer.subarray(position + batchAt.baseTimestamp, position + batchAt.producerId);
  // Compaction rewrites the timestamps of a batch when it sets a delete horizon, so -1 says not to compare them.
  const checksum = batch.deleteHorizon === null ? crc32c(batch.recordsBytes, crc32c(timestamps)) : -1;
  return [baseOffset, nextOffset, producerId, baseSequence, recordCount, checksum];
}

/**
 * Whether a log has other records than its copy, as after an unclean election. The arguments are fingerprints: `copied`
 * of the copy's last batch, and `found` of the first batch that the log has at or after that batch's last offset.
 * Differences that compaction explains do not count, and neither does a missing fingerprint (null) or checksum (-1).
 */
export function contradicts(copied: Fingerprint, found: Fingerprint | null, mayBeCompacted: boolean): boolean {
  if (found === null) return false;
  const [, copiedEnd, , , copiedCount, copiedChecksum] = copied;
  const [foundBaseOffset, , , , foundCount, foundChecksum] = found;
  // The log has no batch at the copied offsets. Truncating and writing again leaves no such gap, so compaction has
  // removed the batch.
  if (foundBaseOffset >= copiedEnd) return false;
  // Compaction keeps the first four fields of a batch: its offsets, its producer and its sequence number.
  if (copied.slice(0, 4).some((field, index) => field !== found[index])) return true;
  if (copiedCount !== foundCount) return !mayBeCompacted;
  return copiedChecksum !== foundChecksum && copiedChecksum >= 0 && foundChecksum >= 0;
}

/**
 * Returns a batch without records at the offset `endOffset - 1`. Appending it moves a copy's end over offsets that have
 * no records.
 */
export function fillerBatch(endOffset: number): Buffer {
  return new RecordBatchBuilder().build({ baseOffset: endOffset - 1, lastOffsetDelta: 0 });
}

/** Returns the key of a transaction marker's record, as a view of the batch. Returns null for any other batch. */
function markerKey(batch: RecordBatchView): Buffer | null {
  if (!batch.isControl || !batch.isTransactional) return null;
  const cursor = new RecordCursor().openRecords(batch, batch.recordsBytes);
  const hasRecord = cursor.next();
  return hasRecord ? cursor.key : null;
}

/** Returns how a batch ends its transaction, or null if it is not a marker. */
export function markerOf(batch: RecordBatchView): "commit" | "abort" | null {
  const key = markerKey(batch);
  const type = key === null ? null : parseControlKey(key)?.type;
  return type === "commit" || type === "abort" ? type : null;
}

/** Changes a commit marker into an abort marker, in place. */
export function turnIntoAbort(marker: RecordBatchView): void {
  markerKey(marker)?.set(controlKey("abort"));
  batchRefreshCrc(marker.buffer, marker.position);
}
