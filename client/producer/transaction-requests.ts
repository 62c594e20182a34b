// The requests of a transactional producer. Each is sent once and rejects with the broker's error; the transaction manager decides about retries.

import { groupByTopic } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { commitErrorCode } from "../base/commit-errors.ts";
import { errorFromCode, type KafkaError, ofTopic } from "../base/errors.ts";
import type { ClusterClient, NodeRequestOptions } from "../connection/cluster-client.ts";
import type { CommittedOffset, GroupMetadata } from "../consumer/group/group-offsets.ts";
import type { ProducerIdentity } from "./partition-queue.ts";

/** The last version of AddPartitionsToTxn for clients, which send one transaction per request. Later versions are for brokers, which send several. */
const addPartitionsVersionMax = 3;
/** The last versions of Produce, TxnOffsetCommit and EndTxn before transactions v2 (KIP-890). */
export const produceVersionMaxV1 = 11;
const offsetCommitVersionMaxV1 = 4;
const endVersionMaxV1 = 4;
const twoPhaseVersion = 6;
const featureName = "transaction.version";
const epochBumpLevel = 2;

export interface InitInput {
  readonly timeoutMs: number;
  /** The producer id and epoch that this producer already has; null if it has never had any. */
  readonly before: ProducerIdentity | null;
  readonly isTwoPhase: boolean;
  readonly keepsPrepared: boolean;
}

export interface InitAnswer {
  readonly identity: ProducerIdentity;
  /** The producer id and epoch of the prepared transaction that is still open; null if there is none. */
  readonly prepared: ProducerIdentity | null;
}

export class TransactionRequests {
  readonly transactionalId: string;
  readonly #cluster: ClusterClient;
  #featuresEpoch = -1n;
  #featureLevel = 0;

  constructor(cluster: ClusterClient, transactionalId: string) {
    this.#cluster = cluster;
    this.transactionalId = transactionalId;
  }

  forgetCoordinator(groupId: string | null): void {
    if (groupId === null) this.#cluster.forgetCoordinator("transaction", this.transactionalId);
    else this.#cluster.forgetCoordinator("group", groupId);
  }

  /**
   * Whether the cluster has transactions v2, by the latest finalized features that a broker has reported. While no broker is connected, the last known answer
   * applies.
   */
  get isV2(): boolean {
    for (const nodeId of this.#cluster.metadata.brokers.keys()) {
      for (const lane of ["main", "coordinator"] as const) {
        const versions = this.#cluster.readyConnection(nodeId, lane)?.apiVersions;
        if (versions == null || versions.finalizedFeaturesEpoch <= this.#featuresEpoch) continue;
        this.#featuresEpoch = versions.finalizedFeaturesEpoch;
        this.#featureLevel = versions.finalizedFeatures.find(({ name }) => name === featureName)?.maxVersionLevel ?? 0;
      }
    }
    return this.#featureLevel >= epochBumpLevel;
  }

  async init(ask: InitInput): Promise<InitAnswer> {
    const { before, isTwoPhase, keepsPrepared, timeoutMs } = ask;
    const isNew = isTwoPhase || keepsPrepared;
    const body = {
      transactionalId: this.transactionalId,
      transactionTimeoutMs: timeoutMs,
      ...(before === null ? {} : before),
      ...(isNew ? { enable2Pc: isTwoPhase, keepPreparedTxn: keepsPrepared } : {}),
    };
    const options = isNew ? { versionExact: twoPhaseVersion } : {};
    const answer = await this.#ask(ApiKey.InitProducerId, body, options);
    this.#check(answer.errorCode, "InitProducerId");
    const ongoing = Number(answer.ongoingTxnProducerId);
    return {
      identity: { producerId: Number(answer.producerId), producerEpoch: answer.producerEpoch },
      prepared: ongoing < 0 ? null : { producerId: ongoing, producerEpoch: answer.ongoingTxnProducerEpoch },
    };
  }

  async addPartitions(identity: ProducerIdentity, topics: ReadonlyMap<string, ReadonlySet<number>>): Promise<void> {
    const body = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: identity.producerId,
      v3AndBelowProducerEpoch: identity.producerEpoch,
      v3AndBelowTopics: [...topics].map(([name, partitions]) => ({ name, partitions: [...partitions] })),
    };
    const answer = await this.#ask(ApiKey.AddPartitionsToTxn, body, { versionMax: addPartitionsVersionMax });
    let refusal: KafkaError | null = null;
    for (const { name, resultsByPartition } of answer.resultsByTopicV3AndBelow) {
      for (const { partitionErrorCode, partitionIndex } of resultsByPartition) {
        if (partitionErrorCode === ErrorCode.NONE) continue;
        const error = errorFromCode(partitionErrorCode, `${topicPartitionKey(name, partitionIndex)}: ${this.#what}`);
        // If the coordinator refuses some of the partitions, it refuses all, and gives the others OPERATION_NOT_ATTEMPTED. Report the error that caused the
        // refusal.
        if (refusal === null || refusal.code === "OPERATION_NOT_ATTEMPTED") refusal = ofTopic(error, name);
      }
    }
    if (refusal !== null) throw refusal;
  }

  async addOffsets(identity: ProducerIdentity, groupId: string): Promise<void> {
    const body = { transactionalId: this.transactionalId, groupId, ...identity };
    const answer = await this.#ask(ApiKey.AddOffsetsToTxn, body, {});
    this.#check(answer.errorCode, `AddOffsetsToTxn of group ${groupId}`);
  }

  async commitOffsets(
    identity: ProducerIdentity,
    isV2: boolean,
    group: GroupMetadata,
    offsets: readonly CommittedOffset[],
  ): Promise<void> {
    const { generation, groupId, groupInstanceId, memberId } = group;
    const topics = [...groupByTopic(offsets)].map(([name, list]) => ({
      name,
      partitions: list.map(({ leaderEpoch, metadata, offset, partition }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: leaderEpoch ?? -1,
        committedMetadata: metadata ?? "",
      })),
    }));
    const { transactionalId } = this;
    const member = { generationId: generation, memberId, groupInstanceId };
    const body = { transactionalId, groupId, ...identity, ...member, topics };
    const answer = await this.#cluster.requestCoordinator("group", groupId, ApiKey.TxnOffsetCommit, body, {
      versionMax: isV2 ? undefined : offsetCommitVersionMaxV1,
    });
    for (const { name, partitions } of answer.topics) {
      for (const { errorCode, partitionIndex } of partitions) {
        this.#check(
          commitErrorCode(errorCode, generation),
          `offset of ${topicPartitionKey(name, partitionIndex)} of group ${groupId}`,
        );
      }
    }
  }

  /** Commits or aborts the transaction. Returns the producer's id and epoch for the next one. */
  async end(identity: ProducerIdentity, isV2: boolean, isCommit: boolean): Promise<ProducerIdentity> {
    const body = { transactionalId: this.transactionalId, ...identity, committed: isCommit };
    const answer = await this.#ask(ApiKey.EndTxn, body, { versionMax: isV2 ? undefined : endVersionMaxV1 });
    this.#check(answer.errorCode, isCommit ? "commit" : "abort");
    const producerId = Number(answer.producerId);
    return producerId < 0 ? identity : { producerId, producerEpoch: answer.producerEpoch };
  }

  get #what(): string {
    return `transactional id ${this.transactionalId}`;
  }

  #ask<Key extends ApiKey>(key: Key, body: RequestInitOf<Key>, options: NodeRequestOptions): Promise<ResponseOf<Key>> {
    return this.#cluster.requestCoordinator("transaction", this.transactionalId, key, body, options);
  }

  #check(errorCode: number, what: string): void {
    if (errorCode !== ErrorCode.NONE) throw errorFromCode(errorCode, `${what}: ${this.#what}`);
  }
}
