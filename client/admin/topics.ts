// Lists, describes, creates and deletes topics, and adds partitions to them.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { ancestorsProperty, type LogAncestor } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import {
  type AdminCalls,
  type CallOptions,
  type ItemResult,
  itemError,
  orOlder,
  throwCode,
  throwRetriable,
} from "./calls.ts";

/** A topic by its name, or by its id, which is never reused. */
export type TopicRef = string | { readonly id: Uuid };

/** A topic to create. */
export interface NewTopic {
  readonly name: string;
  /** The number of partitions. Default: the broker's num.partitions. */
  readonly partitions?: number;
  /** The number of replicas of each partition. Default: the broker's default.replication.factor. */
  readonly replicationFactor?: number;
  /** Broker ids for each partition, with the preferred leader first. Use it instead of `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[];
  readonly configs?: Readonly<Record<string, string>>;
}

/** A topic of `createTopics`, and whether it was created. */
export interface CreatedTopic extends ItemResult {
  readonly name: string;
  readonly id: Uuid;
  /** The number of partitions that the topic got; -1 if the broker does not report it. */
  readonly partitions: number;
  readonly replicationFactor: number;
}

/** The result of `deleteTopics` or `createPartitions` for one topic. */
export interface DeletedTopic extends ItemResult {
  /** The topic's name. If `deleteTopics` was given an id that does not exist, this is the id. */
  readonly name: string;
}

/** A topic in the result of `listTopics`. */
export interface ListedTopic {
  readonly name: string;
  readonly id: Uuid;
  readonly isInternal: boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
}

/** A partition, its leader and its replicas. */
export interface PartitionDescription {
  readonly partition: number;
  /** The leader's broker id; -1 if there is none. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /**
   * The ids of brokers that are not in sync but have all committed records, so that they may become the leader (KIP-966). Null if the broker does not report
   * them (before Kafka 3.8).
   */
  readonly eligibleLeaderReplicas: readonly number[] | null;
  readonly lastKnownEligibleLeaderReplicas: readonly number[] | null;
}

/** A topic with its partitions. */
export interface TopicDescription extends ItemResult {
  readonly name: string;
  readonly id: Uuid;
  /** If a standby or a restore has made the topic: the topics whose offsets it continues. */
  readonly ancestors?: readonly LogAncestor[];
  readonly isInternal: boolean;
  readonly partitions: readonly PartitionDescription[];
  /** The operations that this user may do on the topic, as a bit mask (KIP-430); null if not reported. */
  readonly authorizedOperations: number | null;
}

/** The new number of partitions for a topic. */
export interface NewPartitions {
  readonly name: string;
  /** The new total number of partitions, not the number to add. */
  readonly count: number;
  /** Broker ids for each added partition, with the preferred leader first. */
  readonly assignments?: readonly (readonly number[])[];
}

const authorizedOperationsNone = -2147483648;
/** How many partitions one answer to DescribeTopicPartitions may contain. The answer's cursor says where the next request continues. */
const partitionsPerAnswer = 2000;

export async function listTopics(calls: AdminCalls, options: CallOptions): Promise<ListedTopic[]> {
  const answer = await calls.any(ApiKey.Metadata, { topics: null, allowAutoTopicCreation: false }, options);
  const topics = answer.topics.filter((topic) => topic.errorCode === ErrorCode.NONE && topic.name !== null);
  return topics
    .map((topic) => ({
      name: topic.name!,
      id: topic.topicId,
      isInternal: topic.isInternal,
      partitions: topic.partitions.length,
      replicationFactor: topic.partitions[0]?.replicaNodes.length ?? 0,
    }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Describes these topics with their partitions. Resolves with the results in the order of `topics`. */
export async function describeTopics(
  calls: AdminCalls,
  topics: readonly TopicRef[],
  options: CallOptions,
): Promise<TopicDescription[]> {
  const names = topics.filter((topic) => typeof topic === "string");
  const ids = topics.flatMap((topic) => (typeof topic === "string" ? [] : [{ topicId: topic.id, name: null }]));
  const [named, identified] = await Promise.all([
    names.length === 0 && ids.length > 0 ? [] : describeByName(calls, names, options),
    ids.length === 0 ? [] : describeByMetadata(calls, ids, options),
  ]);
  const byName = new Map(named.map((topic) => [topic.name, topic]));
  const byId = new Map(identified.map((topic) => [topic.id, topic]));
  return topics.map((topic) =>
    typeof topic === "string"
      ? (byName.get(topic) ?? missing(topic))
      : (byId.get(topic.id) ?? { ...missing(""), id: topic.id }),
  );
}

function describeByName(
  calls: AdminCalls,
  names: readonly string[],
  options: CallOptions,
): Promise<TopicDescription[]> {
  const byMetadata = names.map((name) => ({ name }));
  return orOlder(
    () => describeByPages(calls, names, options),
    () => describeByMetadata(calls, byMetadata, options),
  );
}

export async function createTopics(
  calls: AdminCalls,
  topics: readonly NewTopic[],
  options: CallOptions & { readonly validateOnly?: boolean },
): Promise<CreatedTopic[]> {
  const body = {
    topics: topics.map((topic) => ({
      name: topic.name,
      numPartitions: topic.assignments === undefined ? (topic.partitions ?? -1) : -1,
      replicationFactor: topic.assignments === undefined ? (topic.replicationFactor ?? -1) : -1,
      assignments: (topic.assignments ?? []).map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries(topic.configs ?? {}).map(([name, value]) => ({ name, value })),
    })),
    timeoutMs: serverTimeoutMs(calls, options),
    validateOnly: options.validateOnly ?? false,
  };
  const answer = await calls.controller(ApiKey.CreateTopics, body, options, (all) => {
    throwRetriable(
      all.topics.map((topic) => topic.errorCode),
      "CreateTopics",
    );
  });
  return answer.topics.map((topic) => ({
    name: topic.name,
    id: topic.topicId,
    partitions: topic.numPartitions,
    replicationFactor: topic.replicationFactor,
    error: itemError(topic.errorCode, `topic ${topic.name}`, topic.errorMessage),
  }));
}

/** Deletes these topics. Resolves with the results in the order of `list`. */
export async function deleteTopics(
  calls: AdminCalls,
  list: readonly TopicRef[],
  options: CallOptions,
): Promise<DeletedTopic[]> {
  const timeoutMs = serverTimeoutMs(calls, options);
  const check = (all: ResponseOf<typeof ApiKey.DeleteTopics>): void => {
    throwRetriable(
      all.responses.map((topic) => topic.errorCode),
      "DeleteTopics",
    );
  };
  const body = {
    topics: list.map((topic) =>
      typeof topic === "string" ? { name: topic, topicId: uuidZero } : { name: null, topicId: topic.id },
    ),
    timeoutMs,
  };
  const answer = await calls.controller(ApiKey.DeleteTopics, body, options, check);
  const keys = list.map((topic) => (typeof topic === "string" ? topic : topic.id));
  const places = new Map(keys.map((key, at) => [key, at]));
  const placeOf = (topic: (typeof answer.responses)[number]): number =>
    places.get(topic.name ?? "") ?? places.get(topic.topicId) ?? keys.length;
  // Kafka's controller returns the results in random order, so they are put into the order of `list`.
  return [...answer.responses]
    .sort((one, other) => placeOf(one) - placeOf(other))
    .map((topic) => {
      const name = topic.name ?? topic.topicId;
      return { name, error: itemError(topic.errorCode, `topic ${name}`, topic.errorMessage) };
    });
}

export async function createPartitions(
  calls: AdminCalls,
  topics: readonly NewPartitions[],
  options: CallOptions & { readonly validateOnly?: boolean },
): Promise<DeletedTopic[]> {
  const body = {
    topics: topics.map(({ name, count, assignments }) => ({
      name,
      count,
      assignments: assignments?.map((brokerIds) => ({ brokerIds })) ?? null,
    })),
    timeoutMs: serverTimeoutMs(calls, options),
    validateOnly: options.validateOnly ?? false,
  };
  const answer = await calls.controller(ApiKey.CreatePartitions, body, options, (all) => {
    throwRetriable(
      all.results.map((topic) => topic.errorCode),
      "CreatePartitions",
    );
  });
  return answer.results.map((topic) => ({
    name: topic.name,
    error: itemError(topic.errorCode, `topic ${topic.name}`, topic.errorMessage),
  }));
}

/** The timeout to send to the broker. It is never above requestTimeoutMs, after which the client would no longer wait for the broker's error. */
export function serverTimeoutMs(calls: AdminCalls, options: CallOptions): number {
  const { requestTimeoutMs } = calls.cluster.context.options;
  return Math.min(options.timeoutMs ?? requestTimeoutMs, requestTimeoutMs);
}

async function describeByPages(
  calls: AdminCalls,
  names: readonly string[],
  options: CallOptions,
): Promise<TopicDescription[]> {
  const topics: TopicDescription[] = [];
  for await (const page of pagesOf(calls, [...new Set(names)].sort(), options)) topics.push(...page);
  return topics;
}

/** Describes every topic, some thousand partitions at a time, so that a large cluster takes little memory. Older brokers describe all at once. */
export async function* describeAllTopics(
  calls: AdminCalls,
  options: CallOptions,
): AsyncGenerator<readonly TopicDescription[]> {
  let count = 0;
  try {
    for await (const page of pagesOf(calls, [], options)) {
      count++;
      yield page;
    }
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== "UNSUPPORTED_VERSION" || count > 0) throw error;
    yield await describeByMetadata(calls, null, options);
  }
}

/** `sorted`: the names of the topics to describe, in order; empty: every topic. Yields a topic once the brokers have described all of its partitions. */
async function* pagesOf(
  calls: AdminCalls,
  sorted: readonly string[],
  options: CallOptions,
): AsyncGenerator<readonly TopicDescription[]> {
  type Page = ResponseOf<typeof ApiKey.DescribeTopicPartitions>;
  const topics = new Map<string, TopicDescription & { partitions: PartitionDescription[] }>();
  let cursor: Page["nextCursor"] = null;
  do {
    const from: Page["nextCursor"] = cursor;
    const body = {
      topics: sorted.filter((name) => from === null || name >= from.topicName).map((name) => ({ name })),
      responsePartitionLimit: partitionsPerAnswer,
      cursor: from,
    };
    const page: Page = await calls.any(ApiKey.DescribeTopicPartitions, body, options);
    for (const topic of page.topics) {
      const name = topic.name ?? "";
      let known = topics.get(name);
      if (known === undefined) {
        known = {
          name,
          id: topic.topicId,
          ...ancestorsProperty(topic.ancestors),
          isInternal: topic.isInternal,
          partitions: [],
          authorizedOperations: operationBits(topic.topicAuthorizedOperations),
          error: itemError(topic.errorCode, `topic ${name}`),
        };
        topics.set(name, known);
      }
      for (const partition of topic.partitions) {
        known.partitions.push({
          partition: partition.partitionIndex,
          leader: partition.leaderId,
          leaderEpoch: partition.leaderEpoch,
          replicas: partition.replicaNodes,
          isr: partition.isrNodes,
          offlineReplicas: partition.offlineReplicas,
          eligibleLeaderReplicas: partition.eligibleLeaderReplicas,
          lastKnownEligibleLeaderReplicas: partition.lastKnownElr,
        });
      }
    }
    cursor = page.nextCursor;
    if (from !== null && cursor !== null && !isBehind(cursor, from))
      throw clientError(
        "UNKNOWN_SERVER_ERROR",
        `the broker returns the topics from ${from.topicName} on again and again`,
      );
    const continued = cursor === null ? undefined : topics.get(cursor.topicName);
    const complete = [...topics.values()].filter((topic) => topic !== continued);
    topics.clear();
    if (continued !== undefined) topics.set(continued.name, continued);
    for (const topic of complete) topic.partitions.sort((one, other) => one.partition - other.partition);
    if (complete.length > 0) yield complete;
  } while (cursor !== null);
}

type Cursor = NonNullable<ResponseOf<typeof ApiKey.DescribeTopicPartitions>["nextCursor"]>;

function isBehind(cursor: Cursor, from: Cursor): boolean {
  if (cursor.topicName !== from.topicName) return cursor.topicName > from.topicName;
  return cursor.partitionIndex > from.partitionIndex;
}

async function describeByMetadata(
  calls: AdminCalls,
  topics: RequestInitOf<typeof ApiKey.Metadata>["topics"],
  options: CallOptions,
): Promise<TopicDescription[]> {
  const ask = (includeTopicAuthorizedOperations: boolean) => {
    const body = { topics, allowAutoTopicCreation: false, includeTopicAuthorizedOperations };
    return calls.any(ApiKey.Metadata, body, options, (all) => throwCode(all.errorCode, "Metadata"));
  };
  // Brokers before Kafka 2.3 cannot report which operations the user may do, so the request to them leaves out that question.
  const answer = await orOlder(
    () => ask(true),
    () => ask(false),
  );
  return answer.topics.map((topic) => ({
    name: topic.name ?? "",
    id: topic.topicId,
    ...ancestorsProperty(topic.ancestors),
    isInternal: topic.isInternal,
    authorizedOperations: operationBits(topic.topicAuthorizedOperations),
    error: itemError(topic.errorCode, `topic ${topic.name}`),
    partitions: topic.partitions
      .map((partition) => ({
        partition: partition.partitionIndex,
        leader: partition.leaderId,
        leaderEpoch: partition.leaderEpoch,
        replicas: partition.replicaNodes,
        isr: partition.isrNodes,
        offlineReplicas: partition.offlineReplicas,
        eligibleLeaderReplicas: null,
        lastKnownEligibleLeaderReplicas: null,
      }))
      .sort((one, other) => one.partition - other.partition),
  }));
}

/** The operations that the user may do, as a bit mask: bit N stands for the operation with the number N. Null if the broker was not asked for them. */
export function operationBits(bits: number): number | null {
  return bits === authorizedOperationsNone ? null : bits;
}

function missing(name: string): TopicDescription {
  return {
    name,
    id: uuidZero,
    isInternal: false,
    partitions: [],
    authorizedOperations: null,
    error: errorFromCode(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${name}`),
  };
}
