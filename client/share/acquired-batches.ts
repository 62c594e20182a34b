// Decodes the records that a share fetch has acquired in one partition.
import { batchRecordsBytes, DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import {
  batchBaseOffset,
  fetchedOrder,
  misplacedReason,
  type RecordBatchView,
  storedDamage,
  wholeSizeAt,
} from "@blumfeld/core/model";
import { decompressionError } from "../base/compression.ts";
import { CorruptBatchError } from "../log/corrupt-batch.ts";
import type { ResolvedShareOptions } from "./options.ts";
import type { SharePartition } from "./share-node.ts";

/** Throws a KafkaError at a batch that is damaged or cannot be decompressed. */
export function* acquiredBatches(
  where: SharePartition,
  buffer: Buffer,
  from: number,
  { checkCrcs, decompressedBytesMax }: ResolvedShareOptions,
): Iterable<{ view: RecordBatchView; records: Buffer }> {
  const { isMisplaced, sizeBytes } = fetchedOrder(buffer, from, -1);
  const misplacedAt = isMisplaced && checkCrcs ? sizeBytes : -1;
  const { partition, topic } = where;
  let offset = from;
  for (let at = 0; ;) {
    const size = wholeSizeAt(buffer, at);
    if (size < 0) return;
    const damage = at === misplacedAt ? misplacedReason : storedDamage(buffer, at);
    const place = `${where.topic}-${where.partition}`;
    if (damage !== null && (damage !== "crc-mismatch" || checkCrcs))
      throw new CorruptBatchError({ topic, partition, offset, nextOffset: offset + 1 }, damage, "CLIENT_CORRUPT_BATCH");
    const bounds = { outputBytesMax: decompressedBytesMax };
    const view = storedBatch(buffer, at, bounds);
    const records = view instanceof DecompressionProblem ? view : batchRecordsBytes(view, bounds);
    if (view instanceof DecompressionProblem || records instanceof DecompressionProblem)
      throw decompressionError(`${place} at offset ${batchBaseOffset(buffer, at)}`, records as DecompressionProblem);
    yield { view, records };
    offset = view.nextOffset;
    at += size;
  }
}
