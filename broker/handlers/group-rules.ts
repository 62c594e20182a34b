// Functions that the group handlers share: they check a client's rights on groups, and look up topics by name or id.

import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { configResourceType } from "@blumfeld/core/controller";
import { followsSetting } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { AclOperation, type RequestOrigin, ResourceType } from "../base/security-interfaces.ts";
import type { Coordinators } from "../coordinators/coordinators.ts";
import type { BrokerParts } from "../parts.ts";

export type GroupHandlerParts = Pick<BrokerParts, "authorizer" | "metadata"> & { readonly coordinators: Coordinators };

export function mayOnGroup(
  parts: Pick<GroupHandlerParts, "authorizer">,
  origin: RequestOrigin,
  operation: AclOperation,
  groupId: string,
): boolean {
  return parts.authorizer.authorize(origin, operation, ResourceType.Group, groupId);
}

export function mayReadGroup(parts: GroupHandlerParts, origin: RequestOrigin, groupId: string): boolean {
  return mayOnGroup(parts, origin, AclOperation.Read, groupId);
}

export type TopicFound = { readonly name: string; readonly topicId: Uuid } | { readonly errorCode: number };

/**
 * Finds a topic that a request names, by id if the request's version has topic ids. If the topic is missing or forbidden, returns an error code for its
 * partitions.
 */
export function topicForGroups(
  parts: GroupHandlerParts,
  origin: RequestOrigin,
  operation: AclOperation,
  asked: { readonly name: string; readonly topicId: Uuid },
  isById: boolean,
): TopicFound {
  const { topics } = parts.metadata.image;
  if (isById) {
    const topic = asked.topicId === uuidZero ? undefined : topics.byId.get(asked.topicId);
    if (topic === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
    return parts.authorizer.authorize(origin, operation, ResourceType.Topic, topic.name)
      ? { name: topic.name, topicId: topic.id }
      : { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
  }
  if (!parts.authorizer.authorize(origin, operation, ResourceType.Topic, asked.name))
    return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
  const topic = topics.get(asked.name);
  if (topic === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
  return { name: topic.name, topicId: topic.id };
}

interface AnsweredPartitions {
  readonly name?: string;
  readonly topicId?: Uuid;
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

/**
 * Separates the partitions that exist from those that do not. The latter get an error, because an offset that is committed for a missing partition would never
 * expire.
 */
export function knownPartitions<Partition extends { readonly partitionIndex: number }>(
  { metadata }: Pick<GroupHandlerParts, "metadata">,
  topic: string,
  asked: readonly Partition[],
): {
  readonly known: Partition[];
  readonly refused: { readonly partitionIndex: number; readonly errorCode: number }[];
} {
  const known: Partition[] = [];
  const refused: { partitionIndex: number; errorCode: number }[] = [];
  for (const partition of asked) {
    const { partitionIndex } = partition;
    if (metadata.image.topics.partition(topic, partitionIndex) !== undefined) known.push(partition);
    else refused.push({ partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION });
  }
  return { known, refused };
}

/**
 * Merges the results for the same topic. A topic has two results if the broker refused some of its partitions without asking the group, and passed the others
 * to the group.
 */
export function answeredTogether<Topic extends AnsweredPartitions>(topics: readonly Topic[]): Topic[] {
  const byTopic = new Map<string, Topic>();
  for (const topic of topics) {
    // A topic with an unknown id has no name, so its id is used instead.
    const key = topic.name || `${topic.topicId}`;
    const before = byTopic.get(key);
    byTopic.set(
      key,
      before === undefined ? topic : { ...before, partitions: [...before.partitions, ...topic.partitions] },
    );
  }
  return [...byTopic.values()];
}

/**
 * Whether copied offsets are for another value of `blumfeld.follows` than the topic has. Without this check, a standby
 * that is slow to notice a promotion could set a group back. `follows` is null for offsets that are no copies.
 */
export const isCopyFenced = ({ metadata }: GroupHandlerParts, topic: string, follows: string | null): boolean =>
  follows !== null && follows !== metadata.image.configs.of(configResourceType.topic, topic).get(followsSetting);
