// ListTransactions with the tag `hold`: begins or ends a hold of this broker's commits, and lists nothing.
import { consumerOffsetsTopic, transactionStateTopic } from "@blumfeld/core/model";
import { ErrorCode, type ListTransactionsRequest, type ListTransactionsResponseInit } from "@blumfeld/core/protocol";
import {
  AclOperation,
  clusterResourceName,
  type RequestOrigin,
  ResourceType,
  unnoted,
} from "../base/security-interfaces.ts";
import type { TransactionHandlerParts } from "./transaction-rules.ts";

const nothingHeld = { isKept: false, delayMs: 0, shardCount: 0, shards: [], offsetProducers: [] };

export async function holdCommits(
  { authorizer, coordinators, metadata, partitions }: TransactionHandlerParts,
  { action, id }: NonNullable<ListTransactionsRequest["hold"]>,
  origin: RequestOrigin,
): Promise<Pick<ListTransactionsResponseInit, "errorCode" | "held">> {
  // A hold delays everybody's commits. Copiers find out by trying whether they may, so a refusal is no incident.
  if (!unnoted(authorizer).authorize(origin, AclOperation.Alter, ResourceType.Cluster, clusterResourceName))
    return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
  const { holds, host } = coordinators.transactions;
  if (action === "ask") return { errorCode: ErrorCode.NONE, held: nothingHeld };
  if (action === "begin") return { errorCode: ErrorCode.NONE, held: { ...nothingHeld, isKept: await holds.begin(id) } };
  if (action !== "end") return { errorCode: ErrorCode.INVALID_REQUEST };
  const indexesOf = (topic: string): number[] => [...(metadata.image.topics.get(topic)?.partitions.keys() ?? [])];
  const shards = indexesOf(transactionStateTopic);
  const offsetProducers = indexesOf(consumerOffsetsTopic)
    .flatMap((index) => partitions.get(consumerOffsetsTopic, index)?.log?.activeProducers() ?? [])
    .map(({ producerId }) => BigInt(producerId));
  const isKept = holds.end(id);
  const held = {
    isKept,
    delayMs: holds.delayMs,
    shardCount: shards.length,
    shards: shards.filter((index) => host.shardAt(index) !== null),
    offsetProducers,
  };
  return { errorCode: ErrorCode.NONE, held };
}
