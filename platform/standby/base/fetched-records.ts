// Judges the records of a fetch response before they are copied, because a copy keeps their offsets.
import { CorruptBatchError, type PartitionOffset } from "@blumfeld/client";
import { fetchedOrder, misplacedReason, storedDamage, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

/**
 * Returns the whole batches whose offsets can be trusted. Of the checksums it checks only the first, since the copier
 * stops at a later one and fetches from there. `isFirst`: the broker had room for a whole batch of this partition.
 */
export function trustedRecords(
  { offset: from, partition, topic }: PartitionOffset,
  records: Buffer,
  highWatermark: number,
  isFirst: boolean,
): Buffer | CorruptBatchError {
  const damage = (offset: number, reason: string) =>
    new CorruptBatchError({ topic, partition, offset, nextOffset: offset + 1 }, reason, "CORRUPT_MESSAGE");
  const { isMisplaced, sizeBytes } = fetchedOrder(records, from, highWatermark);
  if (isMisplaced) {
    // The batches before it are not copied either: a fetch from their end might pass over the misplaced one.
    let offset = from;
    for (let at = 0; at < sizeBytes; at += wholeSizeAt(records, at)) offset = storedNextOffset(records, at);
    return damage(offset, misplacedReason);
  }
  const mustBeWhole = sizeBytes > 0 || (isFirst && records.length > 0);
  const reason = mustBeWhole ? storedDamage(records, 0) : null;
  return reason === null ? records.subarray(0, sizeBytes) : damage(from, reason);
}
