// The cluster as one user sees it: topics for statements, the listings, and the offsets at which queries begin.

import {
  type Admin,
  createTableTopic,
  KafkaError,
  type PartitionOffset,
  type TopicPartitionInput,
} from "@blumfeld/client";
import { sleep, sum } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { RegistryClient } from "@blumfeld/registry/client";
import { grantingStep, HttpError, type User } from "@blumfeld/service";
import { unknownOrderWarnings } from "@blumfeld/sql/unknown-order";
import type { GroupOffsets, ListedTopic } from "../../api/index.ts";
import { refusal } from "../../base/errors.ts";
import type { QuerySettings } from "../../base/query-settings.ts";
import type { Source } from "../../catalog/source.ts";
import type { Cluster, NewTopic, TopicFacts } from "../../engine/index.ts";
import { offsetResetOf } from "../../plan/index.ts";

/** Another statement or program has created the topic since it was looked up. */
export class TopicAppeared extends Error {}

const visibleRetryMs = 50;
const visibleRetriesMax = 100;

export class UserCluster implements Cluster {
  readonly registry: RegistryClient | null;
  readonly #user: User;

  constructor(user: User, registry: RegistryClient | null) {
    this.#user = user;
    this.registry = registry;
  }

  /** Returns a topic's partitions, replicas and retention, or null if it does not exist. */
  async topic(name: string): Promise<TopicFacts | null> {
    const admin = await this.#user.admin();
    const [[described], [configs]] = await Promise.all([
      admin.describeTopics([name]),
      admin.describeConfigs([{ type: "topic", name }], { keys: ["retention.ms"] }),
    ]);
    const { error, partitions } = described!;
    if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return null;
    if (error?.code === "TOPIC_AUTHORIZATION_FAILED") throw this.#refusal("describe", name);
    if (error !== null) throw error;
    const retention = configs!.entries.find((entry) => entry.name === "retention.ms")?.value;
    const retentionMs = retention == null ? null : Math.min(Number(retention), Number.MAX_SAFE_INTEGER);
    return { partitions: partitions.length, replicas: partitions[0]!.replicas.length, retentionMs };
  }

  /**
   * Creates a topic as the user. Rejects with TopicAppeared if it exists already. It then waits a few seconds at most
   * for the topic to become visible, and resolves even if it has not, because the topic was created all the same.
   */
  async createTopic({ cleanupPolicy, name, partitions, replicas, retentionMs, table }: NewTopic): Promise<void> {
    const admin = await this.#user.admin();
    const configs = {
      "cleanup.policy": cleanupPolicy,
      ...(retentionMs !== null && { "retention.ms": String(retentionMs) }),
    };
    const topic = { name, partitions, replicationFactor: replicas ?? undefined, configs };
    const error = table ? await createTableTopic(admin, topic, table) : (await admin.createTopics([topic]))[0]!.error;
    if (error?.code === "TOPIC_AUTHORIZATION_FAILED") throw this.#refusal("create", name);
    if (error?.code === "TOPIC_ALREADY_EXISTS")
      throw new TopicAppeared(`The topic ${name} was created meanwhile. Try again.`);
    if (error !== null)
      throw /^(INVALID_|POLICY_)/.test(error.code)
        ? refusal(`The topic ${name} cannot be created: ${error.message}`)
        : error;
    // The next statement may ask a broker that has not heard of the topic yet.
    for (let retries = 0; retries < visibleRetriesMax; retries++) {
      const isKnown = await topicExists(admin, name);
      if (isKnown) return;
      await sleep(systemTimers, visibleRetryMs);
    }
  }

  async firstOffsets(topic: string): Promise<readonly PartitionOffset[]> {
    const admin = await this.#user.admin();
    // An earlier statement of the request may be about to create it.
    return (await topicExists(admin, topic)) ? offsetsOf(admin, topic, "earliest") : [];
  }

  async orderWarnings(topics: readonly string[]): Promise<string[]> {
    return unknownOrderWarnings(await this.#user.admin(), await this.#user.clientOptions(), topics);
  }

  async hasRecords(topic: string): Promise<boolean> {
    const firsts = await this.firstOffsets(topic);
    if (firsts.length === 0) return false;
    const ends = await offsetsOf(await this.#user.admin(), topic, "latest");
    return sum(ends, ({ offset }) => offset) > sum(firsts, ({ offset }) => offset);
  }

  async deleteTopic(name: string): Promise<void> {
    const { error } = (await (await this.#user.admin()).deleteTopics([name]))[0]!;
    if (error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
  }

  #refusal(operation: "describe" | "create", name: string): HttpError {
    const user = this.#user.name;
    const problem = `${user === null ? "The server's user" : `User:${user}`} has no ${operation} permission on topic ${name}`;
    const nextStep = grantingStep(user ?? "NAME", { operation, type: "topic", name });
    return new HttpError(403, `${problem}; ${nextStep}`, { code: 40301 });
  }
}

export async function topicExists(admin: Admin, topic: string): Promise<boolean> {
  const { error } = (await admin.describeTopics([topic]))[0]!;
  if (error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
  return error === null;
}

/** Lists the partitions of a topic. Throws an SqlError if the topic is missing. */
export async function partitionsOf(admin: Admin, topic: string): Promise<TopicPartitionInput[]> {
  const { error, partitions } = (await admin.describeTopics([topic]))[0]!;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION" || error?.code === "INVALID_TOPIC_EXCEPTION")
    throw refusal(`The topic ${topic} does not exist. SHOW TOPICS lists the topics; their names are case-sensitive.`);
  if (error !== null) throw error;
  return partitions.map(({ partition }) => ({ topic, partition }));
}

export async function offsetsOf(admin: Admin, topic: string, spec: "earliest" | "latest"): Promise<PartitionOffset[]> {
  const found = await admin.listOffsets((await partitionsOf(admin, topic)).map((each) => ({ ...each, spec })));
  return found.map(({ offset, partition }) => ({ topic, partition, offset }));
}

/**
 * Returns the present end offsets of the sources that a query reads from their end. Starting the query at these offsets
 * keeps it from missing the records that arrive before its consumer has joined.
 */
export async function startOffsetsOf(
  admin: Admin,
  sources: readonly Source[],
  settings: QuerySettings,
): Promise<PartitionOffset[]> {
  const fromEnd = sources.filter((source) => offsetResetOf({ source }, settings) === "latest");
  return (await Promise.all(fromEnd.map(({ topic }) => offsetsOf(admin, topic, "latest")))).flat();
}

/**
 * Returns the start, the end and the committed offset of each partition of the topics, for DESCRIBE EXTENDED.
 * `committed` are the offsets of the query's group.
 */
export async function groupOffsetsOf(
  admin: Admin,
  groupId: string,
  topics: readonly string[],
  committed: readonly PartitionOffset[],
): Promise<GroupOffsets> {
  const summaryOf = async (topic: string) => {
    if (!(await topicExists(admin, topic))) return [];
    const [starts, ends] = await Promise.all([offsetsOf(admin, topic, "earliest"), offsetsOf(admin, topic, "latest")]);
    const at = (list: readonly PartitionOffset[], partition: number) =>
      Math.max(0, list.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0);
    const offsets = ends.map(({ offset, partition }) => ({
      partition,
      logStartOffset: at(starts, partition),
      logEndOffset: offset,
      consumerOffset: at(committed, partition),
    }));
    return [{ kafkaTopic: topic, offsets }];
  };
  return { groupId, topicSummaries: (await Promise.all([...new Set(topics)].map(summaryOf))).flat() };
}

/**
 * Lists the topics for SHOW TOPICS. With `isExtended`, it also counts the consumers and groups that are assigned each.
 */
export async function listedTopics(admin: Admin, isExtended: boolean): Promise<ListedTopic[]> {
  const topics = (await admin.listTopics()).map(({ name, partitions, replicationFactor }) => ({
    name,
    replicaInfo: new Array<number>(partitions).fill(replicationFactor),
  }));
  if (!isExtended) return topics;
  const groups = await admin.describeGroups((await admin.listGroups()).map(({ groupId }) => groupId));
  return topics.map((topic) => {
    const counts = groups
      .map(
        ({ members }) =>
          members.filter(({ assignment }) => assignment.some((each) => each.topic === topic.name)).length,
      )
      .filter((count) => count > 0);
    return {
      ...topic,
      consumerCount: sum(counts),
      consumerGroupCount: counts.length,
    };
  });
}

export const hasCode = (error: unknown, code: string): boolean => error instanceof KafkaError && error.code === code;
