// Commits and fetches the offsets of a consumer group at its coordinator.
import { groupByTopic } from "@blumfeld/core/base";
import { numberFromInt64 } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { commitErrorCode } from "../../base/commit-errors.ts";
import { errorFromCode } from "../../base/errors.ts";
import type { TopicPartitionInput } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";

/** A committed offset of a group. */
export interface CommittedOffset extends TopicPartitionInput {
  /** The committed offset, which is the next one to read. */
  readonly offset: number;
  readonly metadata?: string;
  readonly leaderEpoch?: number;
}

/**
 * Which member commits offsets, and in which generation. A consumer that is not a member of the group has the generation -1 and the member id "". Offsets
 * committed in a transaction also include these fields (KIP-447), so that the coordinator refuses them if the member's partitions have moved to another member.
 */
export interface GroupMetadata {
  readonly groupId: string;
  readonly generation: number;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

/** The last versions of OffsetFetch and OffsetCommit that identify topics by name instead of id. */
const versionMaxWithNames = 9;

export async function commitOffsets(
  cluster: ClusterClient,
  committer: GroupMetadata,
  offsets: readonly CommittedOffset[],
  options: { readonly signal?: AbortSignal; readonly timeoutMs?: number; readonly lane?: "main" } = {},
): Promise<void> {
  if (offsets.length === 0) return;
  const { lane, signal, timeoutMs } = options;
  const { groupId, generation, memberId, groupInstanceId } = committer;
  const topics = [...groupByTopic(offsets)].map(([name, list]) => ({
    name,
    partitions: list.map(({ partition, offset, metadata, leaderEpoch }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch ?? -1,
      committedMetadata: metadata ?? "",
    })),
  }));
  const body = { groupId, generationIdOrMemberEpoch: generation, memberId, groupInstanceId, topics };
  await cluster.retrying(
    async (_, signal) => {
      const answer = await cluster.requestCoordinator("group", groupId, ApiKey.OffsetCommit, body, {
        signal,
        lane: lane ?? "coordinator",
        versionMax: versionMaxWithNames,
      });
      for (const topic of answer.topics) {
        for (const { partitionIndex, errorCode } of topic.partitions) {
          if (errorCode === ErrorCode.NONE) continue;
          throw errorFromCode(
            commitErrorCode(errorCode, generation),
            `commit of ${topic.name}-${partitionIndex} by group ${groupId}`,
          );
        }
      }
    },
    { signal, timeoutMs, beforeRetry: () => cluster.forgetCoordinator("group", groupId) },
  );
}

/**
 * The committed offsets in the order of `partitions`; null for a partition without one. If an open transaction is about to commit a new offset for one of the
 * partitions, this waits until the transaction has ended, whatever the isolation level. A consumer that started at the old offset would read messages again,
 * and their output would be written twice (KIP-447).
 */
export async function fetchCommitted(
  cluster: ClusterClient,
  groupId: string,
  partitions: readonly TopicPartitionInput[],
  options: { readonly signal?: AbortSignal } = {},
): Promise<(CommittedOffset | null)[]> {
  if (partitions.length === 0) return [];
  const { signal } = options;
  const topics = [...groupByTopic(partitions)].map(([name, list]) => ({
    name,
    partitionIndexes: list.map(({ partition }) => partition),
  }));
  const body = { groups: [{ groupId, topics }], requireStable: true };
  return cluster.retrying(
    async (_, signal) => {
      const answer = await cluster.requestCoordinator("group", groupId, ApiKey.OffsetFetch, body, {
        signal,
        versionMax: versionMaxWithNames,
      });
      const group = answer.groups[0];
      if (group === undefined || group.errorCode !== ErrorCode.NONE) {
        throw errorFromCode(group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, `offsets of group ${groupId}`);
      }
      const found = new Map<string, CommittedOffset>();
      for (const topic of group.topics) {
        for (const one of topic.partitions) {
          const where = `${topic.name}-${one.partitionIndex}`;
          if (one.errorCode !== ErrorCode.NONE) throw errorFromCode(one.errorCode, `${where} of group ${groupId}`);
          const offset = numberFromInt64(one.committedOffset) ?? -1;
          if (offset < 0) continue;
          const { partitionIndex: partition, committedLeaderEpoch: leaderEpoch } = one;
          cluster.metadata.noteLeaderEpoch(topic.name, partition, leaderEpoch);
          found.set(where, { topic: topic.name, partition, offset, leaderEpoch, metadata: one.metadata ?? "" });
        }
      }
      return partitions.map(({ topic, partition }) => found.get(`${topic}-${partition}`) ?? null);
    },
    { signal, beforeRetry: () => cluster.forgetCoordinator("group", groupId) },
  );
}
