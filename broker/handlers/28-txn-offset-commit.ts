// TxnOffsetCommit v0–6: commits offsets as part of a transaction. v3: the member and its generation. From v5 on (transactions v2, KIP-890) this adds the
// group's partition to the transaction; before, the producer must have added it. v6: topic ids (KIP-1319).
import type { Uuid } from "@blumfeld/core/base";
import { memberErrorOfAppend, type TopicToCommit } from "@blumfeld/core/coordinator";
import { consumerOffsetsTopic } from "@blumfeld/core/model";
import {
  type ApiKey,
  ErrorCode,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitResponseInit,
} from "@blumfeld/core/protocol";
import { answerLater, type Handler, type RequestContext } from "../base/request-context.ts";
import { AclOperation } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { answeredTogether, knownPartitions, mayReadGroup, topicForGroups } from "./group-rules.ts";
import { mayWriteTransactionalId, type TransactionHandlerParts } from "./transaction-rules.ts";

type Topic = TxnOffsetCommitRequest["topics"][number];
type TopicResult = TxnOffsetCommitResponseInit["topics"][number];
type Parts = TransactionHandlerParts & Pick<BrokerParts, "partitions">;
type Context = RequestContext<typeof ApiKey.TxnOffsetCommit>;

const topicIdsFrom = 6;

export function createTxnOffsetCommitHandler(parts: Parts): Handler<typeof ApiKey.TxnOffsetCommit> {
  return (request, context) => {
    const all = (errorCode: number): TxnOffsetCommitResponseInit => ({
      throttleTimeMs: 0,
      topics: request.topics.map((topic) => withError(topic, errorCode)),
    });
    if (!mayWriteTransactionalId(parts, context, request.transactionalId))
      return all(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    if (!mayReadGroup(parts, context, request.groupId)) return all(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const topics: TopicToCommit[] = [];
    const refusals: TopicResult[] = [];
    for (const topic of request.topics) {
      const found = topicForGroups(parts, context, AclOperation.Read, topic, context.apiVersion >= topicIdsFrom);
      if ("errorCode" in found) {
        refusals.push(withError(topic, found.errorCode));
        continue;
      }
      const { known, refused } = knownPartitions(parts, found.name, topic.partitions);
      if (known.length > 0) topics.push({ ...found, partitions: known });
      if (refused.length > 0) refusals.push({ ...found, partitions: refused });
    }
    if (topics.length === 0) return { throttleTimeMs: 0, topics: answeredTogether(refusals) };
    void verified(parts, request, context).then((errorCode) => {
      if (errorCode !== ErrorCode.NONE) {
        const failed = topics.map((topic) => withError(topic, errorCode));
        context.answer({ throttleTimeMs: 0, topics: answeredTogether([...refusals, ...failed]) });
      } else commit(parts, request, context, topics, refusals);
    });
    return answerLater;
  };
}

/** Returns 0 once the partition of `__consumer_offsets` that stores the group's offsets belongs to the transaction, otherwise an error code. */
async function verified(parts: Parts, request: TxnOffsetCommitRequest, context: Context): Promise<number> {
  const { groups, transactions } = parts.coordinators;
  const partition = groups.host.partitionOf(request.groupId);
  if (partition === null) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const { producerEpoch } = request;
  const producerId = Number(request.producerId);
  if (!Number.isSafeInteger(producerId) || producerId < 0) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const offsets = parts.partitions.get(consumerOffsetsTopic, partition);
  if (offsets?.log?.hasOngoingTransaction(producerId, producerEpoch) === true) return ErrorCode.NONE;
  const write = { topic: consumerOffsetsTopic, partition, producerId, producerEpoch };
  return transactions.verifier.verifyOffsets(request.transactionalId, write, context.apiVersion);
}

function commit(
  parts: Parts,
  request: TxnOffsetCommitRequest,
  context: Context,
  topics: readonly TopicToCommit[],
  refusals: readonly TopicResult[],
): void {
  const { groupId, producerEpoch } = request;
  const answer = (committed: readonly TopicResult[]): void =>
    context.answer({ throttleTimeMs: 0, topics: answeredTogether([...refusals, ...committed]) });
  const shard = parts.coordinators.groups.host.shardOf(groupId);
  if (shard === null) {
    answer(topics.map((topic) => withError(topic, ErrorCode.NOT_COORDINATOR)));
    return;
  }
  const committer = {
    memberId: request.memberId,
    groupInstanceId: request.groupInstanceId,
    generationOrEpoch: request.generationId,
    isTransactional: true,
    apiVersion: context.apiVersion,
  };
  shard.writeTransactional(
    "TxnOffsetCommit",
    { producerId: Number(request.producerId), producerEpoch },
    (state, nowMs) => state.offsets.commit({ groupId, committer, retentionMs: -1, topics }, nowMs),
    (outcome) => {
      if (!("answer" in outcome)) {
        const errorCode = memberErrorOfAppend(outcome.errorCode);
        answer(topics.map((topic) => withError(topic, errorCode)));
      } else if ("topics" in outcome.answer) answer(outcome.answer.topics);
      else {
        const { errorCode } = outcome.answer;
        answer(topics.map((topic) => withError(topic, errorCode)));
      }
    },
  );
}

function withError(
  topic: {
    readonly name: string;
    readonly topicId?: Uuid;
    readonly partitions: readonly Pick<Topic["partitions"][number], "partitionIndex">[];
  },
  errorCode: number,
): TopicResult {
  return {
    name: topic.name,
    topicId: topic.topicId,
    partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  };
}
