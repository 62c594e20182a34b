// DescribeShareGroupOffsets v0–1 (KIP-932): the start offsets of share groups. v1: the lag, without completed records (KIP-1226). A missing group has no
// offsets, which is not an error.
import { uuidZero } from "@blumfeld/core/base";
import { type ShareKey, wireBatchOf } from "@blumfeld/core/coordinator";
import { int64FromNumber } from "@blumfeld/core/model";
import {
  type ApiKey,
  type DescribeShareGroupOffsetsRequestGroup,
  type DescribeShareGroupOffsetsResponseGroupInit,
  ErrorCode,
} from "@blumfeld/core/protocol";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { logOffsets } from "../share/log-offsets.ts";
import type { ShareGroupStates } from "../share/share-group-states.ts";
import { type GroupHandlerParts, mayOnGroup } from "./group-rules.ts";

type Parts = BrokerParts & GroupHandlerParts & { readonly shareStates: ShareGroupStates };
type Described = DescribeShareGroupOffsetsResponseGroupInit;
type DescribedTopic = NonNullable<Described["topics"]>[number];
type DescribedPartition = NonNullable<DescribedTopic["partitions"]>[number];

const unknown = { startOffset: -1n, leaderEpoch: 0, lag: -1n };

export function createDescribeShareGroupOffsetsHandler(parts: Parts): Handler<typeof ApiKey.DescribeShareGroupOffsets> {
  return async (request, context) => ({
    throttleTimeMs: 0,
    groups: await Promise.all(request.groups.map((group) => describeGroup(parts, context as RequestContext, group))),
  });
}

async function describeGroup(
  parts: Parts,
  context: RequestContext,
  { groupId, topics, withDeliveries }: DescribeShareGroupOffsetsRequestGroup,
): Promise<Described> {
  const failed = (errorCode: number, errorMessage: string | null = null): Described => ({
    groupId,
    topics: [],
    errorCode,
    errorMessage,
  });
  if (!parts.coordinators.groups.config.isShareProtocolEnabled) return failed(ErrorCode.UNSUPPORTED_VERSION);
  if (!mayOnGroup(parts, context, AclOperation.Describe, groupId)) return failed(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  if (groupId === "") return failed(ErrorCode.INVALID_GROUP_ID);
  const { errorCode, group } = await parts.shareStates.known(groupId);
  if (errorCode !== ErrorCode.NONE) return failed(errorCode);
  const mayDescribe = (topic: string): boolean =>
    parts.authorizer.authorize(context, AclOperation.Describe, ResourceType.Topic, topic);
  // The group also lists deleted topics, whose names other topics may have by now.
  const asked =
    topics ??
    [...(group?.initialized ?? [])]
      .filter(([id, { name }]) => parts.metadata.image.topics.get(name)?.id === id && mayDescribe(name))
      .map(([, { name, partitions }]) => ({ topicName: name, partitions: [...partitions].sort((a, b) => a - b) }));
  const described = asked.map(async ({ partitions, topicName }): Promise<DescribedTopic> => {
    const topicId = parts.metadata.image.topics.get(topicName)?.id ?? uuidZero;
    const isAllowed = mayDescribe(topicName);
    if (!isAllowed || topicId === uuidZero) {
      // As in Kafka, the response for a missing topic has no offsets, which is not an error.
      const errorCode = isAllowed ? ErrorCode.NONE : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      const rows = partitions.map((partitionIndex) => ({ partitionIndex, ...unknown, errorCode }));
      return { topicName, topicId, partitions: rows };
    }
    if (withDeliveries) {
      const states = partitions.map((partition) => describeDeliveries(parts, { groupId, topicId, partition }));
      return { topicName, topicId, partitions: await Promise.all(states) };
    }
    const ends = logOffsets(parts, topicName, partitions, "highWatermark");
    const starts = logOffsets(parts, topicName, partitions, "logStartOffset");
    const rows = partitions.map((partition) => describePartition(parts, { groupId, topicId, partition }, starts, ends));
    return { topicName, topicId, partitions: await Promise.all(rows) };
  });
  return { groupId, topics: await Promise.all(described), errorCode: ErrorCode.NONE };
}

async function describePartition(
  parts: Parts,
  key: ShareKey,
  starts: Promise<ReadonlyMap<number, number>>,
  ends: Promise<ReadonlyMap<number, number>>,
): Promise<DescribedPartition> {
  const partitionIndex = key.partition;
  const { errorCode, errorMessage, state } = await parts.coordinators.shares.anywhere.summary(key);
  if (errorCode !== ErrorCode.NONE) return { partitionIndex, ...unknown, errorCode, errorMessage };
  if (state == null) return { partitionIndex, ...unknown, errorCode: ErrorCode.NONE };
  const { deliveryCompleteCount, leaderEpoch, startOffset } = state;
  const end = (await ends).get(partitionIndex);
  const isKnown = end !== undefined && startOffset >= 0 && deliveryCompleteCount >= 0;
  // The stored start stays behind when retention deletes records, which then wait no longer.
  const passed = Math.max(startOffset + deliveryCompleteCount, (await starts).get(partitionIndex) ?? 0);
  const lag = isKnown ? Math.max(0, end - passed) : -1;
  const lostCount = BigInt(isKnown ? passed - startOffset - deliveryCompleteCount : 0);
  const offsets = { startOffset: int64FromNumber(startOffset), leaderEpoch, lag: BigInt(lag), lostCount };
  return { partitionIndex, ...offsets, errorCode: ErrorCode.NONE };
}

/** The whole stored state, for a standby or a backup. They need no lag. */
async function describeDeliveries(parts: Parts, key: ShareKey): Promise<DescribedPartition> {
  const row = { partitionIndex: key.partition, ...unknown };
  // Without a leader epoch, the reading fences nobody.
  const { errorCode, errorMessage, state } = await parts.coordinators.shares.anywhere.read(key, -1);
  // The coordinator responds so if the partition has no state.
  if (errorCode === ErrorCode.INVALID_REQUEST) return { ...row, errorCode: ErrorCode.NONE };
  if (state == null) return { ...row, errorCode, errorMessage };
  return { ...row, errorCode, startOffset: state.startOffset, deliveries: state.batches.map(wireBatchOf) };
}
