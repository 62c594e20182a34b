// The methods of kafkajs's admin client for topics, partitions and their offsets.
import type { NewTopic } from "@blumfeld/client";
import { errorFromAnswer, finalError, singleError } from "../base/client-errors.ts";
import type { ClusterConnection } from "../base/connection.ts";
import {
  KafkaJSAggregateError,
  KafkaJSAlterPartitionReassignmentsError,
  KafkaJSCreateTopicError,
  KafkaJSDeleteTopicRecordsError,
  type KafkaJSError,
  KafkaJSNonRetriableError,
} from "../base/errors.ts";
import { integerOf, numberOf } from "../base/numbers.ts";
import type { Admin, ITopicConfig } from "../types/admin.ts";
import type { SeekEntry } from "../types/metadata.ts";
import { checkList, checkText, checkTopic, checkTopicList } from "./checks.ts";

type Options<Method extends keyof Admin> = Admin[Method] extends (options: infer Given) => unknown ? Given : never;

export async function createTopics(
  connection: ClusterConnection,
  { timeout, topics, validateOnly = false, waitForLeaders = true }: Options<"createTopics">,
): Promise<boolean> {
  checkTopicList(topics, "topics");
  const results = await connection.call((admin) =>
    admin.createTopics(topics.map(newTopicOf), {
      validateOnly: Boolean(validateOnly),
      timeoutMs: integerOf("timeout", timeout),
    }),
  );
  const failed = results.flatMap(({ error, name }) =>
    error === null ? [] : [new KafkaJSCreateTopicError(singleError(error), name)],
  );
  if (failed.length > 0) {
    if (failed.every(({ type }) => type === "TOPIC_ALREADY_EXISTS")) return false;
    throw new KafkaJSAggregateError("Topics were not created", failed);
  }
  if (waitForLeaders && !validateOnly) {
    const names = topics.map(({ topic }) => topic);
    await connection.waitForTopics(names, false, integerOf("timeout", timeout));
  }
  return true;
}

function newTopicOf({
  configEntries,
  numPartitions,
  replicaAssignment,
  replicationFactor,
  topic,
}: ITopicConfig): NewTopic {
  if (configEntries != null) checkList(configEntries, `configEntries of ${topic}`);
  const configs = Object.fromEntries(
    (configEntries ?? []).map((entry) => {
      checkText(entry?.name, `name in configEntries of ${topic}`);
      checkText(entry.value, `value of ${entry.name} in configEntries of ${topic}`);
      return [entry.name, entry.value];
    }),
  );
  if (replicaAssignment != null && replicaAssignment.length > 0) {
    const inOrder = [...replicaAssignment].sort((one, other) => one.partition - other.partition);
    return { name: topic, configs, assignments: inOrder.map(({ replicas }) => replicas.map(Number)) };
  }
  // In kafkajs, a count of -1 means the broker's default. This project's client expects undefined for that.
  const given = (name: string, setting: unknown): number | undefined => {
    const count = numberOf(name, setting);
    return count === undefined || count === -1 ? undefined : Math.trunc(count);
  };
  return {
    name: topic,
    configs,
    partitions: given("numPartitions", numPartitions),
    replicationFactor: given("replicationFactor", replicationFactor),
  };
}

export async function deleteTopics(
  connection: ClusterConnection,
  { timeout, topics }: Options<"deleteTopics">,
): Promise<void> {
  checkList(topics, "topics");
  for (const topic of topics) checkText(topic, "topic");
  const results = await connection.call((admin) =>
    admin.deleteTopics(topics, { timeoutMs: integerOf("timeout", timeout) }),
  );
  throwFirst(connection, results);
}

export async function createPartitions(
  connection: ClusterConnection,
  { timeout, topicPartitions, validateOnly = false }: Options<"createPartitions">,
): Promise<boolean> {
  checkTopicList(topicPartitions, "topicPartitions");
  if (topicPartitions.length === 0) throw new KafkaJSNonRetriableError("Invalid topicPartitions: the array is empty");
  const wanted = topicPartitions.map(({ assignments, count, topic }) => ({
    name: topic,
    count: Math.trunc(Number(count)),
    assignments: assignments?.length ? assignments.map((replicas) => replicas.map(Number)) : undefined,
  }));
  const results = await connection.call((admin) =>
    admin.createPartitions(wanted, { validateOnly: Boolean(validateOnly), timeoutMs: integerOf("timeout", timeout) }),
  );
  const failure = results.find(({ error }) => error !== null)?.error;
  if (failure != null) throw singleError(failure);
  return true;
}

function throwFirst(connection: ClusterConnection, results: readonly { readonly error: Error | null }[]): void {
  const failure = results.find(({ error }) => error !== null)?.error;
  if (failure != null) throw finalError(failure, connection.parts.retry);
}

export async function fetchTopicMetadata(
  connection: ClusterConnection,
  { topics: given }: Partial<Options<"fetchTopicMetadata">> = {},
): ReturnType<Admin["fetchTopicMetadata"]> {
  const topics = given ?? [];
  for (const topic of topics) checkTopic(topic);
  const { topicMetadata } = await connection.metadata(topics.length === 0 ? null : topics);
  for (const { topicErrorCode } of topicMetadata) {
    const failure = errorFromAnswer(topicErrorCode);
    if (failure !== null) throw failure;
  }
  return {
    topics: topicMetadata.map(({ partitionMetadata, topic }) => ({ name: topic, partitions: partitionMetadata })),
  };
}

async function partitionsOf(connection: ClusterConnection, topic: string): Promise<number[]> {
  try {
    const { topics } = await fetchTopicMetadata(connection, { topics: [topic] });
    return topics[0]!.partitions.map(({ partitionId }) => partitionId);
  } catch (error) {
    throw finalError(error, connection.parts.retry);
  }
}

async function offsetsAt(
  connection: ClusterConnection,
  topic: string,
  specs: readonly ("earliest" | "latest" | { readonly timestamp: number })[],
): Promise<{ readonly partition: number; readonly offsets: readonly number[] }[]> {
  checkTopic(topic);
  const partitions = await partitionsOf(connection, topic);
  const lists = await connection.call((admin) =>
    Promise.all(specs.map((spec) => admin.listOffsets(partitions.map((partition) => ({ topic, partition, spec }))))),
  );
  return partitions.map((partition, index) => ({ partition, offsets: lists.map((list) => list[index]!.offset) }));
}

export async function topicOffsets(
  connection: ClusterConnection,
  topic: string,
): Promise<(SeekEntry & { high: string; low: string })[]> {
  const found = await offsetsAt(connection, topic, ["earliest", "latest"]);
  return found.map(({ offsets, partition }) => {
    const [low, high] = offsets.map(String) as [string, string];
    return { partition, offset: high, high, low };
  });
}

/** For each partition, the first offset at or after the timestamp. If there is none, or if no timestamp is given, the partition's end. */
export async function topicOffsetsByTimestamp(
  connection: ClusterConnection,
  topic: string,
  timestamp?: number,
): Promise<SeekEntry[]> {
  const timeMs = numberOf("timestamp", timestamp);
  const spec = timeMs === undefined ? "latest" : { timestamp: Math.trunc(timeMs) };
  const found = await offsetsAt(connection, topic, [spec, "latest"]);
  return found.map(({ offsets, partition }) => {
    const [wanted, end] = offsets as [number, number];
    return { partition, offset: String(wanted >= 0 ? wanted : end) };
  });
}

export async function deleteTopicRecords(
  connection: ClusterConnection,
  { partitions, topic }: Options<"deleteTopicRecords">,
): Promise<void> {
  checkTopic(topic);
  if (!Array.isArray(partitions) || partitions.length === 0)
    throw new KafkaJSNonRetriableError(`Invalid partitions ${String(partitions)}: name at least one partition`);
  await partitionsOf(connection, topic);
  const deletions = partitions.map(({ offset, partition }) => ({
    topic,
    partition: Number(partition),
    beforeOffset: Number(offset),
  }));
  const results = await connection.call((admin) => admin.deleteRecords(deletions));
  const failed = results.flatMap(({ error, partition }, index) =>
    error === null ? [] : [{ partition, offset: partitions[index]!.offset, error: singleError(error) as KafkaJSError }],
  );
  if (failed.length === 0) return;
  const failure = new KafkaJSDeleteTopicRecordsError({ topic, partitions: failed });
  throw failure.retriable ? failure : new KafkaJSNonRetriableError(failure, { cause: failure });
}

export async function alterPartitionReassignments(
  connection: ClusterConnection,
  { timeout, topics }: Options<"alterPartitionReassignments">,
): Promise<void> {
  checkTopicList(topics, "topics");
  const wanted = topics.flatMap(({ partitionAssignment, topic }) => {
    checkList(partitionAssignment, `partitionAssignment of ${topic}`);
    return partitionAssignment.map(({ partition, replicas }) => {
      checkList(replicas, `replicas of ${topic}-${partition}`);
      return { topic, partition: Number(partition), replicas: replicas.map(Number) };
    });
  });
  const results = await connection.call((admin) =>
    admin.alterReassignments(wanted, { timeoutMs: integerOf("timeout", timeout) }),
  );
  const failed = results.flatMap(({ error, partition, topic }) =>
    error === null ? [] : [new KafkaJSAlterPartitionReassignmentsError(singleError(error), topic, partition)],
  );
  if (failed.length > 0) throw new KafkaJSAggregateError("Partitions were not reassigned", failed);
}

export async function listPartitionReassignments(
  connection: ClusterConnection,
  { timeout, topics }: Options<"listPartitionReassignments"> = {},
): ReturnType<Admin["listPartitionReassignments"]> {
  const ongoing = await connection.call((admin) =>
    admin.listReassignments({ timeoutMs: integerOf("timeout", timeout) }),
  );
  const isWanted = (topic: string, partition: number): boolean =>
    topics == null || topics.some((one) => one.topic === topic && one.partitions.map(Number).includes(partition));
  const byTopic = new Map<string, Awaited<ReturnType<Admin["listPartitionReassignments"]>>["topics"][number]>();
  for (const { addingReplicas, partition, removingReplicas, replicas, topic } of ongoing) {
    if (!isWanted(topic, partition)) continue;
    const entry = byTopic.get(topic) ?? { topic, partitions: [] };
    entry.partitions.push({
      partitionIndex: partition,
      replicas: [...replicas],
      addingReplicas: [...addingReplicas],
      removingReplicas: [...removingReplicas],
    });
    byTopic.set(topic, entry);
  }
  return { topics: [...byTopic.values()] };
}
