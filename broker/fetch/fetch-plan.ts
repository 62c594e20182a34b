// Plans a fetch: finds the byte range that each partition will return, without reading the records. A waiting fetch may be planned again.

import { DiskError } from "@blumfeld/core/base";
import type { MetadataImage, TopicImage } from "@blumfeld/core/controller";
import type { PartitionLog, ReadOptions } from "@blumfeld/core/log";
import { type Offset, offsetOf } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { Pointer } from "@blumfeld/core/replication";
import { awaitsRepair, replicaErrorCode } from "../healing/read-errors.ts";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import type { FetchItem } from "./fetch-item.ts";

export interface FetchBounds {
  readonly bytesMax: number;
  readonly isReadCommitted: boolean;
  /** The broker id of the follower that fetches; -1 if a consumer fetches. */
  readonly replicaId: number;
  /** True for followers, and for consumers too old to read from other replicas. */
  readonly onlyFromLeader: boolean;
}

/**
 * Makes the decisions about a fetch that do not depend on the log: from which replica a consumer should read, and whether a follower gets no records for now
 * because of its replication quota.
 */
export interface FetchGuide {
  /** Returns the id of the replica from which a consumer should read instead of this one (KIP-392); -1 if it should read from this one. */
  readReplicaOf(partition: Partition, fetchOffset: number): number;
  /** Whether a follower of this partition gets no records for now, because its replication quota is used up (KIP-73). */
  isThrottled(partition: Partition): boolean;
  /** Only for a follower that reads from a bucket: its pointers, or the offset up to which it gets records. */
  readonly pointersOf?:
    | ((partition: Partition, fetchOffset: number, bytesMax: number) => readonly Pointer[] | number)
    | undefined;
}

export interface FetchPlanner {
  readonly partitions: PartitionManager;
  readonly image: MetadataImage;
  readonly usesTopicIds: boolean;
  /** A follower's permission does not depend on the topic. */
  readonly isFollower: boolean;
  /** Whether the client may read the topic. For consecutive partitions of the same topic this is called only once. */
  readonly mayRead: (topic: string) => boolean;
}

/**
 * Finds the partitions of a fetch on this broker. Refuses those that are unknown or that the client may not read. Returns true if any partition was refused.
 */
export function resolveItems(items: readonly FetchItem[], planner: FetchPlanner): boolean {
  let topic: string | null = null;
  let mayRead = false;
  let image: TopicImage | undefined;
  let isRefused = false;
  for (const item of items) {
    item.reset();
    // The topic's id may have been unknown when the client added the topic to its session.
    if (planner.usesTopicIds && item.topic === "") item.topic = planner.image.topics.byId.get(item.topicId)?.name ?? "";
    if (planner.usesTopicIds && item.topic === "") {
      const isForbidden = planner.isFollower && !planner.mayRead("");
      refuseEarly(item, isForbidden ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.UNKNOWN_TOPIC_ID);
      isRefused = true;
      continue;
    }
    if (item.topic !== topic) {
      topic = item.topic;
      mayRead = planner.mayRead(topic);
      image = planner.image.topics.get(topic);
    }
    if (!mayRead) refuseEarly(item, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    else if (image?.partitions[item.index] === undefined) refuseEarly(item, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    // A session remembers the name of a topic that may have been deleted and created again.
    else if (planner.usesTopicIds && image.id !== item.topicId) refuseEarly(item, ErrorCode.INCONSISTENT_TOPIC_ID);
    else {
      item.partition = planner.partitions.get(item.topic, item.index);
      continue;
    }
    isRefused = true;
  }
  return isRefused;
}

function refuseEarly(item: FetchItem, errorCode: number): void {
  item.refuse(errorCode);
  item.isRefusedEarly = true;
}

export interface FetchPlan {
  readonly bytes: number;
  /**
   * True if the response must be sent at once, without waiting for more records: a partition has an error, a follower's log has diverged, or a consumer should
   * read from another replica.
   */
  readonly isUrgent: boolean;
  /** True if some records are being read from remote storage, or repaired. */
  readonly isAwaited: boolean;
}

/** For a broker without replication: consumers always read from this replica, and no follower is throttled. */
export const noGuide: FetchGuide = { readReplicaOf: () => -1, isThrottled: () => false };

/** Finds the byte range for each partition in turn, within the limits of the request and of the partition. */
export function planFetch(items: readonly FetchItem[], bounds: FetchBounds, guide: FetchGuide = noGuide): FetchPlan {
  let left = bounds.bytesMax;
  // The first batch is returned whole whatever the limits are, so that a consumer never gets stuck at a large batch.
  let minOneBatch = true;
  let bytes = 0;
  let isUrgent = false;
  let isAwaited = false;
  for (const item of items) {
    if (item.isRefusedEarly) continue;
    planItem(item, bounds, guide, left, minOneBatch);
    if (item.isAwaited) isAwaited = true;
    else if (item.errorCode !== ErrorCode.NONE || item.divergingEpoch !== null || item.preferredReadReplica >= 0)
      isUrgent = true;
    const size = item.recordsBytes;
    if (size > 0) minOneBatch = false;
    bytes += size;
    left = Math.max(0, left - size);
  }
  return { bytes, isUrgent, isAwaited };
}

/**
 * For a fetch that returns no records because its wait is over: looks up each partition's high watermark, last stable offset and log start offset again.
 * Nothing else can have changed, because any other change would have ended the wait earlier.
 */
export function refreshPlan(items: readonly FetchItem[]): void {
  for (const item of items) {
    const log = item.partition?.log ?? null;
    if (log === null || item.errorCode !== ErrorCode.NONE) continue;
    item.highWatermark = log.highWatermark;
    item.lastStableOffset = log.lastStableOffset;
    item.logStartOffset = log.logStartOffset;
  }
}

/** The offset up to which this fetch may read the log. */
export function readableEndOffset(log: PartitionLog, { isReadCommitted, replicaId }: FetchBounds): Offset {
  if (replicaId >= 0) return log.writtenEndOffset;
  return isReadCommitted ? log.lastStableOffset : log.highWatermark;
}

function planItem(
  item: FetchItem,
  bounds: FetchBounds,
  guide: FetchGuide,
  bytesLeft: number,
  minOneBatch: boolean,
): void {
  const { partition } = item;
  item.slice = null;
  item.pointers = null;
  item.divergingEpoch = null;
  item.preferredReadReplica = -1;
  item.isAwaited = false;
  item.errorCode = ErrorCode.NONE;
  if (partition === null) {
    item.refuse(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return;
  }
  const { currentLeaderEpoch } = item;
  const problem = partition.fetchProblem(currentLeaderEpoch, bounds.onlyFromLeader);
  if (problem !== ErrorCode.NONE) {
    item.refuse(problem);
    return;
  }
  if (bounds.replicaId >= 0 && !partition.replicas.includes(bounds.replicaId)) {
    // The fetcher knows the right leader epoch, but this broker has not yet received the metadata that makes the fetcher a replica of the partition. After this
    // error the fetcher retries.
    item.refuse(currentLeaderEpoch >= 0 ? ErrorCode.UNKNOWN_LEADER_EPOCH : ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return;
  }
  try {
    readItem(item, partition, bounds, guide, bytesLeft, minOneBatch);
  } catch (error) {
    // A DiskError means that a batch header could not be read or is corrupt. Only this partition gets an error in the response.
    if (!(error instanceof DiskError)) throw error;
    item.refuse(replicaErrorCode(partition, error));
    // Most repairs end within the wait. If not, the wait keeps the consumer from retrying in a tight loop.
    item.isAwaited = bounds.replicaId < 0 && awaitsRepair(partition, error);
  }
}

function readItem(
  item: FetchItem,
  partition: Partition,
  bounds: FetchBounds,
  guide: FetchGuide,
  bytesLeft: number,
  minOneBatch: boolean,
): void {
  const log = partition.log!;
  item.highWatermark = log.highWatermark;
  item.lastStableOffset = log.lastStableOffset;
  item.logStartOffset = log.logStartOffset;
  item.abortedTransactions = bounds.isReadCommitted ? [] : null;
  if (bounds.replicaId < 0 && partition.isLeader) {
    item.preferredReadReplica = guide.readReplicaOf(partition, item.fetchOffset);
    if (item.preferredReadReplica >= 0) return;
  }
  if (item.lastFetchedEpoch >= 0 && hasDiverged(item, partition)) return;
  let upTo = readableEndOffset(log, bounds);
  if (item.fetchOffset < log.logStartOffset || item.fetchOffset > log.logEndOffset) {
    item.refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
    item.abortedTransactions = null;
    return;
  }
  if (bounds.replicaId >= 0) item.removals = removalsBehind(item.fetchOffset, log);
  if (guide.pointersOf !== undefined) {
    // The limit for one partition does not apply: each further fetch would cost another read of the bucket.
    const offered = guide.pointersOf(
      partition,
      item.fetchOffset,
      guide.isThrottled(partition) ? 0 : Math.max(bytesLeft, Number(minOneBatch)),
    );
    if (typeof offered !== "number") item.pointers = offered;
    upTo = offsetOf(typeof offered === "number" ? offered : item.fetchOffset);
  }
  const bytesMax = Math.min(item.bytesMax, bytesLeft);
  if (item.fetchOffset >= upTo || (bytesMax <= 0 && !minOneBatch)) return;
  if (bounds.replicaId >= 0 && guide.isThrottled(partition)) return;
  const options = { bytesMax: Math.max(0, bytesMax), upTo, minOneBatch };
  const outcome = log.read(offsetOf(item.fetchOffset), options);
  if (outcome.kind === "slice") {
    // If the response has no room left for a whole batch, the batch is left out, because clients cannot use a part of it.
    if (outcome.isFirstBatchWhole) item.slice = outcome;
  } else if (outcome.kind === "out-of-range") {
    item.refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
    item.abortedTransactions = null;
  } else if (outcome.kind === "tiered") readTieredItem(item, partition, bounds, options);
}

/**
 * Reads records that are only in remote storage (KIP-405), for consumers. A follower gets an error, because it does not copy these records: its log starts
 * after them.
 */
function readTieredItem(item: FetchItem, partition: Partition, bounds: FetchBounds, options: ReadOptions): void {
  if (bounds.replicaId >= 0) {
    // The offsets stay in the response, which `refuse` would prevent. A follower of Apache Kafka needs the log start offset to start its own log.
    item.errorCode = ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE;
    return;
  }
  const found = partition.readRemote(offsetOf(item.fetchOffset), options, bounds.isReadCommitted);
  if (found === "later") item.isAwaited = true;
  else if (typeof found === "number") {
    item.refuse(found);
    item.abortedTransactions = null;
  } else if (found.isFirstBatchWhole) item.slice = found;
}

/**
 * Whether the follower must truncate its log because it differs from this leader's log (KIP-595). That is so if the last leader epoch of the follower's log
 * ends earlier in the leader's log, or does not exist there.
 */
function hasDiverged(item: FetchItem, partition: Partition): boolean {
  const log = partition.log!;
  const { fetchOffset, lastFetchedEpoch } = item;
  // Usually no search is needed: both logs have the same last leader epoch, and the follower's log is not longer than the leader's. Then the leader's log has
  // everything that the follower's has.
  if (
    lastFetchedEpoch === log.latestLeaderEpoch &&
    fetchOffset >= log.logStartOffset &&
    fetchOffset <= log.logEndOffset
  )
    return false;
  const known = log.endOffsetForEpoch(item.lastFetchedEpoch);
  if (known.epoch < 0 || known.endOffset < 0 || item.fetchOffset < log.logStartOffset) {
    item.refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
    return true;
  }
  if (known.epoch >= item.lastFetchedEpoch && known.endOffset >= item.fetchOffset) return false;
  item.divergingEpoch = { epoch: known.epoch, endOffset: known.endOffset };
  return true;
}

function removalsBehind(fetchOffset: number, log: PartitionLog): FetchItem["removals"] {
  const { endOffset } = log.forCleaner.removals;
  // An offset above what is committed is left from before an unclean election, and must not empty a replica in sync.
  if (endOffset <= fetchOffset || endOffset > Math.max(log.highWatermark, log.cleanedOffset ?? 0)) return null;
  return { endOffset, isLeaderDamaged: log.damage.length > 0 };
}
