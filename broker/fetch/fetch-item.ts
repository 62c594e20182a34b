// One partition of a fetch: what the client asks for, what was found, and, in a session, what the client was last told.

import type { FileBytes, Uuid } from "@blumfeld/core/base";
import type { LogSlice } from "@blumfeld/core/log";
import {
  ErrorCode,
  type FetchRequestFetchPartition,
  type FetchResponsePartitionDataInit,
} from "@blumfeld/core/protocol";
import type { Pointer } from "@blumfeld/core/replication";
import type { Partition } from "../partition/partition.ts";

export class FetchItem {
  /** The topic's name; empty if this broker does not know the topic's id. */
  topic: string;
  topicId: Uuid;
  readonly index: number;
  /** The offset from which the client wants to read. One that is too large for a number becomes the largest safe integer, which is past every log's end. */
  fetchOffset = 0;
  bytesMax = 0;
  /** The leader epoch that the client knows for this partition; -1 if the client does not send it. */
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  followerLogStartOffset = -1;

  /** The fields from here to `abortedTransactions` describe what was found for the current request. `reset` clears them for the next one. */
  partition: Partition | null = null;
  errorCode: number = ErrorCode.NONE;
  /**
   * True if the partition was refused before its log was read. As in Apache Kafka, the response then has an empty list of aborted transactions, and not null.
   */
  isRefusedEarly = false;
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  slice: LogSlice | null = null;
  /** For a follower, in place of `slice`: where the records are in the bucket. */
  pointers: readonly Pointer[] | null = null;
  /** True while the partition's records are being read from remote storage. The response waits for them. */
  isAwaited = false;
  divergingEpoch: { epoch: number; endOffset: number } | null = null;
  /** For a follower that fetches below removed tombstones or markers. */
  removals: { endOffset: number; isLeaderDamaged: boolean } | null = null;
  /**
   * The id of the replica from which the consumer should fetch instead of this one (KIP-392). The response then has no records. -1: the consumer should fetch
   * from this replica.
   */
  preferredReadReplica = -1;
  /** The partition's records for the response, if they were read into memory; otherwise null. */
  records: Buffer | null = null;
  /** The part of the log's file with the records, if the connection sends them directly from there. */
  lent: FileBytes | null = null;
  abortedTransactions: { producerId: number; firstOffset: number }[] | null = null;

  /** The high watermark and log start offset that the client last received in this session. -1 if it received none, or has to receive them again. */
  sentHighWatermark = -1;
  sentLogStartOffset = -1;

  constructor(topic: string, topicId: Uuid, index: number) {
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
  }

  ask(request: FetchRequestFetchPartition): void {
    const offset = Number(request.fetchOffset);
    this.fetchOffset = Number.isSafeInteger(offset) ? offset : Number.MAX_SAFE_INTEGER;
    this.bytesMax = request.partitionMaxBytes;
    this.currentLeaderEpoch = request.currentLeaderEpoch;
    this.lastFetchedEpoch = request.lastFetchedEpoch;
    this.followerLogStartOffset = Number(request.logStartOffset);
  }

  /** Clears what was found for the previous request. */
  reset(): void {
    this.partition = null;
    this.errorCode = ErrorCode.NONE;
    this.isRefusedEarly = false;
    this.highWatermark = -1;
    this.lastStableOffset = -1;
    this.logStartOffset = -1;
    this.slice = null;
    this.pointers = null;
    this.isAwaited = false;
    this.divergingEpoch = null;
    this.removals = null;
    this.preferredReadReplica = -1;
    this.records = null;
    this.lent = null;
    this.abortedTransactions = null;
  }

  /** Drops the references to the partition, its log and the records, which are not needed after the answer. */
  release(): void {
    this.slice = null;
    this.pointers = null;
    this.records = null;
    this.lent = null;
    this.partition = null;
    this.abortedTransactions = null;
  }

  refuse(errorCode: number): void {
    this.errorCode = errorCode;
    this.highWatermark = -1;
    this.lastStableOffset = -1;
    this.logStartOffset = -1;
    this.slice = null;
    this.pointers = null;
    this.preferredReadReplica = -1;
  }

  /** The bytes of the records that the response has or points to. */
  get recordsBytes(): number {
    return this.slice?.sizeBytes ?? this.pointers?.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? 0;
  }

  /**
   * Whether the answer to an incremental fetch must include this partition (KIP-227), because something differs from what the client last received. If so, the
   * new values count as received.
   */
  takeChanges(): boolean {
    let hasChanges = this.recordsBytes > 0 || this.divergingEpoch !== null || this.preferredReadReplica >= 0;
    if (this.sentHighWatermark !== this.highWatermark) {
      hasChanges = true;
      this.sentHighWatermark = this.highWatermark;
    }
    if (this.sentLogStartOffset !== this.logStartOffset) {
      hasChanges = true;
      this.sentLogStartOffset = this.logStartOffset;
    }
    if (this.errorCode !== ErrorCode.NONE) {
      // The partition has an error in this response. Setting the high watermark to -1 makes it count as changed, so that the next response without an error
      // includes the partition in any case.
      this.sentHighWatermark = -1;
      hasChanges = true;
    }
    return hasChanges;
  }

  toResponse(currentLeader: { leaderId: number; leaderEpoch: number } | undefined): FetchResponsePartitionDataInit {
    return {
      partitionIndex: this.index,
      errorCode: this.errorCode,
      highWatermark: this.highWatermark,
      lastStableOffset: this.lastStableOffset,
      logStartOffset: this.logStartOffset,
      abortedTransactions: this.isRefusedEarly ? [] : this.abortedTransactions,
      preferredReadReplica: this.preferredReadReplica,
      records: this.lent ?? this.records ?? noRecords,
      pointers: this.pointers,
      removals: this.removals,
      soundStartOffset: this.errorCode === ErrorCode.CORRUPT_MESSAGE ? this.lostEndOffset : -1,
      ...(this.divergingEpoch === null ? {} : { divergingEpoch: this.divergingEpoch }),
      ...(currentLeader === undefined ? {} : { currentLeader }),
    };
  }

  /** Where a consumer that has met a lost range can continue; -1 if that is not known. */
  private get lostEndOffset(): number {
    return (
      this.partition?.lostRanges.find(
        ({ startOffset, endOffset }) => startOffset <= this.fetchOffset && this.fetchOffset < endOffset,
      )?.endOffset ?? -1
    );
  }
}

const noRecords = Buffer.alloc(0);
