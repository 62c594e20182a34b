// Kafka's basic types: ids, topic names, and the record batch as a view over bytes. All functions work only on what the caller passes in: none opens a file.
//
//   if (batchProduceProblem(buffer, at, end) !== null) …                 // header and checksum, no allocation
//   batchStamp(buffer, at, baseOffset, leaderEpoch);                     // sets the leader's fields, which the checksum does not cover
//   for (const batch of iterateBatches(fetched)) …                       // views over whole batches
//   for (const record of iterateRecords(batch)) …                        // an object per record; RecordCursor creates none
//   const builder = new RecordBatchBuilder();
//   builder.append(timestampMs, "key", value);
//   const bytes = builder.build({ producerId, producerEpoch, baseSequence });
//
// Compressed batches are read and rewritten by core/compression (readBatchRecords, repackBatch).

export * from "./bookkeeping-settings.ts";
export * from "./cluster-role.ts";
export * from "./commit-metadata.ts";
export * from "./control-record.ts";
export * from "./copied-log.ts";
export { crc32c, crc32cIsNative } from "./crc32c.ts";
export * from "./fetched-order.ts";
export * from "./gap-ranges.ts";
export * from "./ids.ts";
export { writeInt32 } from "./int32.ts";
export * from "./int64.ts";
export * from "./log-ancestors.ts";
export * from "./log-identity.ts";
export * from "./log-place.ts";
export {
  continuationOf,
  needsNewDate,
  type OffsetCopy,
  offsetCopiesTopic,
  offsetCopyAgeMsMax,
  offsetsRetentionMs,
} from "./offset-copy.ts";
export { type OffsetCopyClients, OffsetCopyTopic } from "./offset-copy-topic.ts";
export { epochsFrom } from "./offset-epochs.ts";
export * from "./old-message.ts";
export * from "./record.ts";
export * from "./record-batch.ts";
export * from "./record-batch-builder.ts";
export * from "./record-batch-patch.ts";
export * from "./record-batch-validation.ts";
export * from "./record-cursor.ts";
export * from "./record-problem.ts";
export * from "./record-validation.ts";
export { varlongBytes, writeVarint, writeVarlong } from "./record-writer.ts";
export { redeliveryTopic } from "./redelivery-topic.ts";
export { repartitionJournalSuffix } from "./repartition-journal.ts";
export * from "./table-definition.ts";
export { replacedTimesNotice, TimestampLimits, topicAheadMsMax } from "./timestamp-limits.ts";
export * from "./topic-growth.ts";
export * from "./topic-name.ts";
export * from "./topic-partition.ts";
