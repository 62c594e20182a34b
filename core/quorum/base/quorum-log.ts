// The methods and properties of PartitionLog (core/log) that the quorum uses for the metadata log.
import type { PartitionLog } from "../../log/index.ts";

export type QuorumLog = Pick<
  PartitionLog,
  | "append"
  | "assignLeaderEpoch"
  | "close"
  | "deleteOldSegments"
  | "deleteRecordsBefore"
  | "endOffsetForEpoch"
  | "epochForOffset"
  | "flush"
  | "flushAsync"
  | "hasPending"
  | "highWatermark"
  | "isTruncationUnsynced"
  | "latestLeaderEpoch"
  | "leaderEpochs"
  | "logEndOffset"
  | "logStartOffset"
  | "path"
  | "read"
  | "roll"
  | "segmentBaseOffsets"
  | "setHighWatermark"
  | "sizeBytes"
  | "truncateFullyAndStartAt"
  | "truncateTo"
  | "writePending"
  | "writePendingAsyncOrKeep"
  | "writtenEndOffset"
>;
