// What a partition needs from tiered storage: records that are no longer in its local log, and the state with which a follower starts its log at a later
// offset.
import type { EarlierLog, LogSlice, ReadOptions, TimestampedOffset } from "@blumfeld/core/log";
import type { Offset } from "@blumfeld/core/model";
import type { Partition } from "./partition.ts";

/**
 * "later": the records are being read from remote storage, and the partition wakes the waiting fetches when the records have arrived. A number: the error code
 * for the response.
 */
export type RemoteReadOutcome = LogSlice | "later" | number;

export interface RemoteEarlierLog {
  readonly earlier: EarlierLog;
  /** The offset at which the follower's local log starts: remote storage has everything before it. */
  readonly endOffset: Offset;
}

export interface PartitionRemote {
  /** Reads records that are only in remote storage. `isReadCommitted`: the response must list the aborted transactions. */
  read(partition: Partition, from: Offset, options: ReadOptions, isReadCommitted: boolean): RemoteReadOutcome;
  /**
   * Returns the leader epochs and the producers' state with which a follower starts its log after the records in remote storage. Rejects if neither remote
   * storage nor the leader can tell them.
   */
  earlierLog(partition: Partition, leaderLocalStart: Offset): Promise<RemoteEarlierLog>;
  /** The first record with this timestamp or a later one; null if remote storage has none. Rejects if remote storage cannot be read. */
  offsetForTimestamp(partition: Partition, timestamp: number): Promise<TimestampedOffset | null>;
  /**
   * Whole verified batches from the offset `from` on, at least up to `upTo`. Ends early where remote storage has no sound
   * copy. Rejects with RemoteStorageError if that cannot be told now.
   */
  copiedBatches(partition: Partition, from: number, upTo: number): AsyncIterable<Buffer>;
  /** The offset after the last record in remote storage; null if remote storage has nothing, or if that is not known yet. */
  tieredEnd(partition: Partition): Offset | null;
  /** For a new replica: has all that the log holds now copied to remote storage. Returns whether that is still going on. */
  hurries(partition: Partition): boolean;
  /** Called when this broker no longer leads the partition, leads it in a new epoch, or no longer has a replica of it. */
  onLeadership(partition: Partition): void;
}
