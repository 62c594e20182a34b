// OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete for all types of groups, and the expiry of offsets. The caller has already resolved topic ids to
// names, and has answered for topics that are unknown or not allowed.
import { type Uuid, uuidZero } from "../../../base/index.ts";
import { ErrorCode, type OffsetCommitValue } from "../../../protocol/index.ts";
import type { Group, GroupDecision, GroupRecord, OffsetCommitter } from "../base/group.ts";
import type { GroupContext } from "../base/group-context.ts";
import { ClassicGroup } from "../classic/classic-group.ts";
import type { ClassicRebalance } from "../classic/classic-rebalance.ts";
import { offsetCommitRecord, offsetCommitTombstone } from "../classic/group-records.ts";
import type { OffsetStore, StoredOffset } from "./offset-store.ts";

/** The first version of TxnOffsetCommit whose response may have GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH. */
const transactionalEpochErrorsFrom = 6;

export interface OffsetToCommit {
  readonly partitionIndex: number;
  readonly committedOffset: bigint;
  readonly committedLeaderEpoch: number;
  readonly committedMetadata: string | null;
}
export interface TopicToCommit {
  readonly name: string;
  /** The topic's id; the zero UUID if the client sent none. */
  readonly topicId?: Uuid;
  readonly partitions: readonly OffsetToCommit[];
}
export interface OffsetCommitInput {
  readonly groupId: string;
  readonly committer: OffsetCommitter;
  /** How long the offset is kept, in milliseconds; -1 if the broker's offset retention applies. */
  readonly retentionMs: number;
  readonly topics: readonly TopicToCommit[];
}
export interface TopicCommitted {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
}
/** The result of an offset commit. If it has only an error code, that applies to all partitions of the request. */
export type OffsetCommitAnswer =
  { readonly errorCode: number } | { readonly errorCode: 0; readonly topics: TopicCommitted[] };

export interface OffsetFetchInput {
  readonly groupId: string;
  readonly memberId: string | null;
  readonly memberEpoch: number;
  /** The topics whose committed offsets are requested; null for all offsets of the group. */
  readonly topics:
    | readonly { readonly name: string; readonly topicId?: Uuid; readonly partitionIndexes: readonly number[] }[]
    | null;
  readonly isStableRequired: boolean;
}
export interface PartitionFetched {
  readonly partitionIndex: number;
  readonly committedOffset: bigint;
  readonly committedLeaderEpoch: number;
  readonly metadata: string;
  readonly errorCode: number;
}
export interface TopicFetched {
  readonly name: string;
  readonly partitions: readonly PartitionFetched[];
}
export interface OffsetFetchAnswer {
  readonly errorCode: number;
  readonly topics: readonly TopicFetched[];
}

export interface OffsetDeleteInput {
  readonly groupId: string;
  readonly topics: readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[];
}
export interface OffsetDeleteAnswer {
  readonly errorCode: number;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
  }[];
}

/** From this version of OffsetCommit on, there are error codes for a stale member epoch and for a missing group. */
const consumerProtocolCommitFrom = 9;

/** The maximum size in bytes of the tombstones that one call writes: well below the largest batch of the internal topic. */
export const deletionBytesMax = 256 * 1024;
/** The size in bytes of a tombstone without the names in it. */
const tombstoneBytes = 48;

export function tombstoneBytesOf(groupId: string, topic = ""): number {
  return Buffer.byteLength(groupId) + Buffer.byteLength(topic) + tombstoneBytes;
}

export class GroupOffsets {
  private readonly context: GroupContext;
  private readonly store: OffsetStore;
  private readonly rebalance: ClassicRebalance;

  constructor(context: GroupContext, store: OffsetStore, rebalance: ClassicRebalance) {
    this.context = context;
    this.store = store;
    this.rebalance = rebalance;
  }

  commit(ask: OffsetCommitInput, nowMs: number): GroupDecision<OffsetCommitAnswer> {
    const { committer, groupId } = ask;
    const group = this.context.groups.get(groupId);
    const errorCode = this.commitError(group, ask);
    if (errorCode !== ErrorCode.NONE) return { records: [], answer: { errorCode } };
    if (group instanceof ClassicGroup && (group.state === "Stable" || group.state === "PreparingRebalance")) {
      // A commit shows that the consumer is alive, even if its heartbeats are late. So the member's session timeout begins again.
      const member = group.members.get(committer.memberId);
      if (member !== undefined && !committer.isTransactional) this.rebalance.restartSession(group, member);
    }
    const records: GroupRecord[] = [];
    const expireTimestampMs = ask.retentionMs < 0 ? -1 : nowMs + ask.retentionMs;
    const topics = ask.topics.map((topic) => {
      const topicId = topic.topicId ?? uuidZero;
      const partitions = topic.partitions.map((partition) => {
        const refused = this.isTooLong(partition) ? ErrorCode.OFFSET_METADATA_TOO_LARGE : ErrorCode.NONE;
        if (refused === ErrorCode.NONE)
          records.push(
            offsetCommitRecord(groupId, topic.name, partition.partitionIndex, {
              offset: partition.committedOffset,
              leaderEpoch: partition.committedLeaderEpoch,
              metadata: partition.committedMetadata ?? "",
              commitTimestamp: BigInt(nowMs),
              expireTimestamp: BigInt(expireTimestampMs),
              topicId,
            }),
          );
        return { partitionIndex: partition.partitionIndex, errorCode: refused };
      });
      return { name: topic.name, topicId, partitions };
    });
    return { records, answer: { errorCode: ErrorCode.NONE, topics } };
  }

  private commitError(group: Group | undefined, ask: OffsetCommitInput): number {
    const { committer } = ask;
    const { isTransactional, apiVersion, generationOrEpoch } = committer;
    const knowsEpochErrors =
      apiVersion >= (isTransactional ? transactionalEpochErrorsFrom : consumerProtocolCommitFrom);
    if (group === undefined) {
      // The group does not exist. A commit without a generation creates it, as a group that only keeps offsets.
      if (generationOrEpoch < 0) return ErrorCode.NONE;
      return knowsEpochErrors ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
    }
    const error = group.offsetCommitError(committer) || this.firstPartitionError(group, ask);
    if (error !== ErrorCode.STALE_MEMBER_EPOCH || knowsEpochErrors) return error;
    return isTransactional ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.UNSUPPORTED_VERSION;
  }

  /**
   * Checks whether the member may commit an offset for each of these partitions. Returns the first error, for which the whole commit is refused; 0 if there is
   * none.
   */
  private firstPartitionError(group: Group, { committer, topics }: OffsetCommitInput): number {
    if (group.offsetCommitErrorOf === undefined) return ErrorCode.NONE;
    for (const { name, topicId, partitions } of topics) {
      const id = topicId === undefined || topicId === uuidZero ? this.context.topics.byName(name)?.id : topicId;
      for (const { partitionIndex } of partitions) {
        const error = group.offsetCommitErrorOf(committer, id ?? uuidZero, partitionIndex);
        if (error !== ErrorCode.NONE) return error;
      }
    }
    return ErrorCode.NONE;
  }

  private isTooLong({ committedMetadata }: OffsetToCommit): boolean {
    return (committedMetadata?.length ?? 0) > this.context.config.offsetMetadataLengthMax;
  }

  fetch(ask: OffsetFetchInput): OffsetFetchAnswer {
    const { groupId, topics } = ask;
    const group = this.context.groups.get(groupId);
    const error =
      group === undefined ? ErrorCode.GROUP_ID_NOT_FOUND : group.offsetFetchError(ask.memberId, ask.memberEpoch);
    // A group that does not exist has committed nothing, which is not an error.
    const isMissing = error === ErrorCode.GROUP_ID_NOT_FOUND;
    if (error !== ErrorCode.NONE && !isMissing) return { errorCode: error, topics: [] };
    const offsets = isMissing ? undefined : this.store.ofGroup(groupId);
    const isUnstable = ask.isStableRequired && this.store.hasPendingOfGroup(groupId);
    const one = (topic: string, partitionIndex: number, stored: StoredOffset | undefined): PartitionFetched =>
      isUnstable && this.store.hasPending(groupId, topic, partitionIndex)
        ? fetched(partitionIndex, undefined, ErrorCode.UNSTABLE_OFFSET_COMMIT)
        : fetched(partitionIndex, stored, ErrorCode.NONE);
    if (topics === null) {
      const all: TopicFetched[] = [];
      for (const [name, partitions] of offsets ?? [])
        all.push({ name, partitions: [...partitions].map(([index, stored]) => one(name, index, stored)) });
      return { errorCode: ErrorCode.NONE, topics: all };
    }
    return {
      errorCode: ErrorCode.NONE,
      topics: topics.map(({ name, topicId, partitionIndexes }) => {
        const stored = offsets?.get(name);
        const partitions = partitionIndexes.map((index) => one(name, index, ofTopic(stored?.get(index), topicId)));
        return { name, partitions };
      }),
    };
  }

  delete(ask: OffsetDeleteInput): GroupDecision<OffsetDeleteAnswer> {
    const { groupId } = ask;
    const group = this.context.groups.get(groupId);
    const errorCode = group === undefined ? ErrorCode.GROUP_ID_NOT_FOUND : group.offsetDeleteError();
    if (group === undefined || errorCode !== ErrorCode.NONE) return { records: [], answer: { errorCode, topics: [] } };
    const records: GroupRecord[] = [];
    const topics = ask.topics.map(({ name, partitionIndexes }) => {
      const isSubscribed = group.isSubscribedTo(name);
      const partitions = partitionIndexes.map((partitionIndex) => {
        if (isSubscribed) return { partitionIndex, errorCode: ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC as number };
        const isThere =
          this.store.get(groupId, name, partitionIndex) !== undefined ||
          this.store.hasPending(groupId, name, partitionIndex);
        if (isThere) records.push(offsetCommitTombstone(groupId, name, partitionIndex));
        return { partitionIndex, errorCode: ErrorCode.NONE as number };
      });
      return { name, partitions };
    });
    return { records, answer: { errorCode: ErrorCode.NONE, topics } };
  }

  /** Deletes the offsets of deleted topics in all groups, up to a limit for each call. The answer says whether more offsets are left. */
  deleteTopics(names: ReadonlySet<string>): GroupDecision<boolean> {
    const records: GroupRecord[] = [];
    let bytes = 0;
    for (const groupId of this.context.groups.keys()) {
      const add = (topic: string, partition: number): void => {
        records.push(offsetCommitTombstone(groupId, topic, partition));
        bytes += tombstoneBytesOf(groupId, topic);
      };
      for (const [topic, partitions] of this.store.ofGroup(groupId) ?? []) {
        if (!names.has(topic)) continue;
        for (const partition of partitions.keys()) {
          add(topic, partition);
          if (bytes >= deletionBytesMax) return { records, answer: true };
        }
      }
      for (const { topic, partition } of this.store.pendingOfGroup(groupId)) {
        if (!names.has(topic) || this.store.get(groupId, topic, partition) !== undefined) continue;
        add(topic, partition);
        if (bytes >= deletionBytesMax) return { records, answer: true };
      }
    }
    return { records, answer: false };
  }

  /** Tombstones for all offsets of the group, including those in open transactions. */
  tombstones(groupId: string): GroupRecord[] {
    const records: GroupRecord[] = [];
    for (const [topic, partitions] of this.store.ofGroup(groupId) ?? [])
      for (const partition of partitions.keys()) records.push(offsetCommitTombstone(groupId, topic, partition));
    for (const { topic, partition } of this.store.pendingOfGroup(groupId))
      if (this.store.get(groupId, topic, partition) === undefined)
        records.push(offsetCommitTombstone(groupId, topic, partition));
    return records;
  }

  /** How much work it is to look for expired offsets of the group: the number of offsets and open transactions that must be looked at. */
  expiryWorkOf(groupId: string): number {
    let count = 1 + this.store.pendingProducerCount;
    for (const partitions of this.store.ofGroup(groupId)?.values() ?? []) count += partitions.size;
    return count;
  }

  /**
   * Adds a tombstone to `records` for each expired offset of the group, and leaves those beyond `deletionBytesMax` to
   * the next check. Returns their size, and whether the group then has no offsets, not even in an open transaction.
   */
  expire(group: Group, nowMs: number, records: GroupRecord[]): { bytes: number; isAllGone: boolean } {
    const { groupId } = group;
    let bytes = 0;
    const offsets = this.store.ofGroup(groupId);
    let isAllGone = !this.store.hasPendingOfGroup(groupId);
    if (offsets === undefined) return { bytes, isAllGone };
    const from = group.offsetsExpireFrom();
    if (from.kind === "never") return { bytes, isAllGone: false };
    for (const [topic, partitions] of offsets) {
      if (group.isSubscribedTo(topic)) {
        isAllGone = false;
        continue;
      }
      for (const [partition, stored] of partitions) {
        if (bytes >= deletionBytesMax) return { bytes, isAllGone: false };
        // A commit may be dated after the group became empty, if the clock was ahead. The offset's copy has that date too,
        // so an earlier expiry would look like a deletion.
        const sinceMs = Math.max(stored.commitTimestampMs, from.kind === "commit" ? 0 : from.sinceMs);
        if (this.isExpired(stored, sinceMs, nowMs) && !this.store.hasPending(groupId, topic, partition)) {
          records.push(offsetCommitTombstone(groupId, topic, partition));
          bytes += tombstoneBytesOf(groupId, topic);
        } else isAllGone = false;
      }
    }
    return { bytes, isAllGone };
  }

  private isExpired(stored: StoredOffset, sinceMs: number, nowMs: number): boolean {
    if (stored.expireTimestampMs >= 0) return nowMs >= stored.expireTimestampMs;
    return nowMs - sinceMs >= this.context.config.offsetsRetentionMs;
  }
}

/**
 * Returns the stored offset if it was committed for the topic with this id. Returns undefined if it was committed for a deleted topic that had the same name.
 */
function ofTopic(stored: StoredOffset | undefined, topicId: Uuid | undefined): StoredOffset | undefined {
  if (stored === undefined || topicId === undefined || topicId === uuidZero) return stored;
  return stored.topicId === uuidZero || stored.topicId === topicId ? stored : undefined;
}

function fetched(partitionIndex: number, stored: StoredOffset | undefined, errorCode: number): PartitionFetched {
  if (stored === undefined)
    return { partitionIndex, committedOffset: -1n, committedLeaderEpoch: -1, metadata: "", errorCode };
  const { offset, leaderEpoch, metadata } = stored;
  return { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata, errorCode };
}

/** Converts an offset commit from before Kafka 0.9 to the current form of its record. */
export function offsetCommitOfLegacy(value: {
  readonly offset: bigint;
  readonly metadata: string;
  readonly commitTimestamp: bigint;
}): OffsetCommitValue {
  return { ...value, leaderEpoch: -1, expireTimestamp: -1n, topicId: uuidZero };
}
