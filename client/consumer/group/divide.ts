// The task of a classic group's leader: divides the partitions among the members with the assignor that they agreed on.
import { groupByTopic } from "@blumfeld/core/base";
import {
  type ApiKey,
  type ResponseOf,
  readConsumerSubscription,
  writeConsumerAssignment,
} from "@blumfeld/core/protocol";
import type { TopicPartitionInput } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AnyAssignor, MemberSubscription } from "./assignors.ts";

type JoinAnswer = ResponseOf<typeof ApiKey.JoinGroup>;

/** Computes the assignment of each member, which the group's leader sends with SyncGroup. */
export async function divide(
  cluster: ClusterClient,
  assignors: readonly AnyAssignor[],
  joined: JoinAnswer,
): Promise<{ memberId: string; assignment: Buffer }[]> {
  const assignor = assignors.find(({ name }) => name === joined.protocolName)!;
  const members = joined.members.map(({ memberId, groupInstanceId, metadata }): MemberSubscription => {
    const { topics, ownedPartitions, generationId, userData } = readConsumerSubscription(metadata);
    const owned = ownedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    );
    return { memberId, instanceId: groupInstanceId, topics, owned, generation: generationId, userData };
  });
  const { metadata } = cluster;
  const topics = new Set(members.flatMap((member) => member.topics));
  for (const topic of topics) metadata.touch(topic);
  if ([...topics].some((topic) => metadata.topic(topic) === undefined)) await metadata.refresh();
  const counts = new Map([...topics].map((topic) => [topic, metadata.topic(topic)?.partitions.length ?? 0]));
  return [...(await assignor.assign(members, counts))].map(([memberId, partitions]) => ({
    memberId,
    assignment: writeConsumerAssignment({ assignedPartitions: partitionsByTopic(partitions) }),
  }));
}

/** Partitions grouped by topic, as the group protocol encodes them. */
export function partitionsByTopic(
  partitions: readonly TopicPartitionInput[],
): { topic: string; partitions: number[] }[] {
  return [...groupByTopic(partitions)].map(([topic, list]) => ({
    topic,
    partitions: list.map(({ partition }) => partition),
  }));
}
