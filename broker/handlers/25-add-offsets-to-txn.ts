// AddOffsetsToTxn v0–4: adds the partition that stores a group's offsets to the transaction. If no group was ever used, the offsets topic does not exist yet.
// This handler then creates the topic, and waits until it exists.
import { sleep } from "@blumfeld/core/base";
import { consumerOffsetsTopic } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import type { Handler, RequestContext } from "../base/request-context.ts";
import { AclOperation, ResourceType } from "../base/security-interfaces.ts";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import { TopicCreator } from "../metadata/internal-topics.ts";
import type { BrokerParts } from "../parts.ts";
import {
  fencedFor,
  fencedKnownFrom,
  mayWriteTransactionalId,
  type TransactionHandlerParts,
} from "./transaction-rules.ts";

type Parts = TransactionHandlerParts & BrokerParts;
type Context = RequestContext<typeof ApiKey.AddOffsetsToTxn>;

/** How long to wait until the new offsets topic exists; after that the client has to retry. */
const topicWaitMsMax = 5_000;
const topicPollMs = 20;

export function createAddOffsetsToTxnHandler(parts: Parts): Handler<typeof ApiKey.AddOffsetsToTxn> {
  const { authorizer, coordinators } = parts;
  const creator = new TopicCreator(parts.cluster.settings, parts.controllerChannel, parts.logger);
  return async (request, context) => {
    const { groupId, producerEpoch, producerId, transactionalId } = request;
    const answer = (errorCode: number) => ({ throttleTimeMs: 0, errorCode });
    if (!mayWriteTransactionalId(parts, context, transactionalId))
      return answer(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    if (!authorizer.authorize(context, AclOperation.Read, ResourceType.Group, groupId))
      return answer(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const { host } = coordinators.groups;
    const partition = host.partitionOf(groupId) ?? (await newPartitionOf(parts, creator, context, groupId));
    if (partition === null) return answer(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const partitions = new Map([[consumerOffsetsTopic, [partition]]]);
    const ask = { transactionalId, producerId, producerEpoch, partitions, clientVersion: 0 };
    const errorCode = await coordinators.transactions.addPartitions(ask);
    return answer(fencedFor(errorCode, context.apiVersion, fencedKnownFrom.addOffsets));
  };
}

/**
 * Creates the offsets topic and waits for it. Resolves with the partition that will store the group's offsets, or with null if the topic does not exist in
 * time.
 */
async function newPartitionOf(
  { clock, coordinators, timers }: Parts,
  creator: TopicCreator,
  context: Context,
  groupId: string,
): Promise<number | null> {
  const untilMs = clock.monotonicMs() + topicWaitMsMax;
  while (clock.monotonicMs() < untilMs && context.connection.isOpen) {
    creator.create([consumerOffsetsTopic], ownOrigin(topicWaitMsMax));
    await sleep(timers, topicPollMs);
    const partition = coordinators.groups.host.partitionOf(groupId);
    if (partition !== null) return partition;
  }
  return null;
}
