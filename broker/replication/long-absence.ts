// Recognises a replica that may have missed tombstones, for leaders that do not say how far they have removed them.
import type { PartitionLog } from "@blumfeld/core/log";
import { batchRecordCount, isOldMessage, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

/** Whether a tombstone that was written after this log's last record may have expired. Throws DiskError. */
export function isOlderThanTombstones({ config, forCleaner }: PartitionLog, nowMs: number): boolean {
  if (!config.cleanupPolicy.compact) return false;
  const last = forCleaner.segments.findLast(({ sizeBytes }) => sizeBytes > 0);
  return last !== undefined && nowMs - last.largestTimestamp > config.deleteRetentionMs;
}

/** Whether these batches lack a record for some offset from `startOffset` on. */
export function isThinned(batches: Buffer, startOffset: number): boolean {
  let nextOffset = startOffset;
  for (let at = 0; wholeSizeAt(batches, at) > 0; at += wholeSizeAt(batches, at)) {
    nextOffset += isOldMessage(batches, at) ? 1 : batchRecordCount(batches, at);
    if (nextOffset < storedNextOffset(batches, at)) return true;
  }
  return false;
}
