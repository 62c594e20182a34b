// Partition leaders and replicas: elections (KIP-183, KIP-460) and reassignments (KIP-455).
import { groupByTopic } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import type { TopicPartitionInput } from "../base/records.ts";
import { type AdminCalls, type CallOptions, type ItemResult, itemError, throwCode } from "./calls.ts";

/** "preferred": elects the preferred replica. "unclean": elects any replica, even one that lacks committed records. */
export type ElectionKind = "preferred" | "unclean";

/** A partition, and whether the requested leader was elected. */
export interface ElectedLeader extends TopicPartitionInput, ItemResult {}

/** The new brokers for a partition's replicas. */
export interface Reassignment extends TopicPartitionInput {
  /** Broker ids, with the preferred leader first; null: cancels the reassignment in progress. */
  readonly replicas: readonly number[] | null;
}

/** Options of `alterReassignments`. */
export interface ReassignmentOptions extends CallOptions {
  /** Refuses a reassignment that would change the number of replicas (KIP-860). Needs Kafka 4.1. Default: false. */
  readonly keepsReplicationFactor?: boolean;
}

/** A partition, and whether its reassignment was started or cancelled. */
export interface AlteredReassignment extends TopicPartitionInput, ItemResult {}

/** A reassignment in progress. */
export interface OngoingReassignment extends TopicPartitionInput {
  readonly replicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
}

const electionTypes: Readonly<Record<ElectionKind, number>> = { preferred: 0, unclean: 1 };

/**
 * Elects leaders for these partitions; null: for every partition. If a partition already has the leader that would be elected, its error is
 * ELECTION_NOT_NEEDED.
 */
export async function electLeaders(
  calls: AdminCalls,
  kind: ElectionKind,
  partitions: readonly TopicPartitionInput[] | null,
  options: CallOptions,
): Promise<ElectedLeader[]> {
  const topicPartitions =
    partitions === null
      ? null
      : [...groupByTopic(partitions)].map(([topic, list]) => ({
          topic,
          partitions: list.map(({ partition }) => partition),
        }));
  const answer = await calls.controller(
    ApiKey.ElectLeaders,
    { electionType: electionTypes[kind], topicPartitions },
    options,
    (whole) => throwCode(whole.errorCode, "elect leaders"),
  );
  return answer.replicaElectionResults.flatMap(({ partitionResult, topic }) =>
    partitionResult.map(({ errorCode, errorMessage, partitionId }) => ({
      topic,
      partition: partitionId,
      error: itemError(errorCode, `elect a leader of ${topic}-${partitionId}`, errorMessage),
    })),
  );
}

export async function alterReassignments(
  calls: AdminCalls,
  list: readonly Reassignment[],
  options: ReassignmentOptions,
): Promise<AlteredReassignment[]> {
  const topics = [...groupByTopic(list)].map(([name, partitions]) => ({
    name,
    partitions: partitions.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }));
  const body = { topics, allowReplicationFactorChange: options.keepsReplicationFactor !== true };
  const answer = await calls.controller(ApiKey.AlterPartitionReassignments, body, options, (whole) =>
    throwCode(whole.errorCode, "move replicas", whole.errorMessage),
  );
  return answer.responses.flatMap(({ name, partitions }) =>
    partitions.map(({ errorCode, errorMessage, partitionIndex }) => ({
      topic: name,
      partition: partitionIndex,
      error: itemError(errorCode, `move the replicas of ${name}-${partitionIndex}`, errorMessage),
    })),
  );
}

export async function listReassignments(calls: AdminCalls, options: CallOptions): Promise<OngoingReassignment[]> {
  const answer = await calls.controller(ApiKey.ListPartitionReassignments, { topics: null }, options, (whole) =>
    throwCode(whole.errorCode, "list moves", whole.errorMessage),
  );
  return answer.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ addingReplicas, partitionIndex, removingReplicas, replicas }) => ({
      topic: name,
      partition: partitionIndex,
      replicas,
      addingReplicas,
      removingReplicas,
    })),
  );
}

/** A replica to move to another log directory of its broker. */
export interface DirectoryMove extends TopicPartitionInput {
  readonly brokerId: number;
  /** The log directory to which the replica is moved. */
  readonly path: string;
}

/** Moves replicas between log directories of their broker (KIP-113). Resolves when the moves have begun. */
export async function moveReplicas(
  calls: AdminCalls,
  moves: readonly DirectoryMove[],
  options: CallOptions,
): Promise<(DirectoryMove & ItemResult)[]> {
  await calls.learnBrokers(options);
  const results: (DirectoryMove & ItemResult)[] = [];
  for (const brokerId of new Set(moves.map((move) => move.brokerId))) {
    const own = moves.filter((move) => move.brokerId === brokerId);
    const dirs = [...new Set(own.map(({ path }) => path))].map((path) => ({
      path,
      topics: [...groupByTopic(own.filter((move) => move.path === path))].map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partition }) => partition),
      })),
    }));
    const answer = await calls.broker(brokerId, ApiKey.AlterReplicaLogDirs, { dirs }, options);
    const codes = new Map<string, number>(
      answer.results.flatMap(({ partitions, topicName }) =>
        partitions.map(({ errorCode, partitionIndex }) => [`${topicName}-${partitionIndex}`, errorCode] as const),
      ),
    );
    for (const move of own) {
      const name = `${move.topic}-${move.partition}`;
      results.push({
        ...move,
        error: itemError(codes.get(name) ?? -1, `move ${name} to ${move.path} of broker ${brokerId}`),
      });
    }
  }
  return results;
}
