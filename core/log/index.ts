// The log of a partition, stored in Apache Kafka's own file formats, and the manager of all logs of a broker. Files are accessed through the interface `Disk`.
//
// const manager = await LogManager.open({ disk, clock, timers, random, logger, directories, configOf });
// const log = manager.getOrCreate({ topic, partition }, { topicId });
// const outcome = log.append(batch, { origin: "client", leaderEpoch, nowMs });   // assigns offsets and queues; the log owns the bytes now
// log.writePending();                                                          // once per round of the event loop; acknowledge the append after this
// log.setHighWatermark(log.writtenEndOffset);
// const slice = log.read(offset, { bytesMax, upTo: log.highWatermark, minOneBatch: true });   // a byte range of a file
export { decompressedRecordsBytesMax, decompressionRefusal, refusal } from "./append/append-validation.ts";
export {
  isFull,
  type LogEnvironment,
  producerIdExpirationMsDefault,
  standaloneEnvironment,
} from "./base/environment.ts";
export * from "./base/log-config.ts";
export * from "./base/log-space.ts";
export * from "./base/outcomes.ts";
export {
  type CleanerFigures,
  type CleanerSettings,
  cleanerSettingsDefault,
  LogCleaner,
} from "./cleaner/log-cleaner.ts";
export { LogDirectoryProblem } from "./directories/log-directory.ts";
export { FolderTaken } from "./directories/log-folders.ts";
export * from "./directories/log-manager.ts";
export * from "./directories/log-manager-options.ts";
export type { LogTrouble, StorageHealth } from "./directories/storage-health.ts";
export * from "./files/checkpoint-files.ts";
export * from "./files/file-names.ts";
export { createFileAsync, ReplacedFile } from "./files/replaced-file.ts";
export { encodeSealed, readSealed } from "./files/sealed-file.ts";
export { emptyForNewCopy, truncateToLastBatch } from "./follower-truncation.ts";
export type { BatchStream, RepairOptions } from "./health/range-copy.ts";
export { giveUpRange, type RepairOutcome, repairRange } from "./health/range-repair.ts";
export { checkSegment, type SegmentCheckReport } from "./health/segment-check.ts";
export { soundBytes } from "./health/sound-bytes.ts";
export { createLog, type LoadOptions, type LoadReport, loadLog } from "./log-loader.ts";
export { PartitionLog } from "./partition-log.ts";
export { wholeRetention } from "./retention/log-retention.ts";
export { DamagedSegment, readErrorCode } from "./segment/damaged-segment.ts";
export type { DamageCause, DamagedRange, OffsetRange } from "./segment/holes.ts";
export { type SoundPrefix, soundPrefix } from "./segment/sound-prefix.ts";
export { DirectorySpace } from "./space/directory-space.ts";
export { ReservingDisk } from "./space/reserving-disk.ts";
export * from "./tiered-log.ts";
