// A connection to any Kafka cluster, with its latest metadata. It sends each request about partitions once, to their
// leaders, and returns an error for each partition that fails. So one dead broker does not hold up the others.
import { Admin, aclOperations, type ClientOptions, CorruptBatchError, KafkaError } from "@blumfeld/client";
import {
  type Clock,
  groupBy,
  groupByTopic,
  mebibyte,
  sleep,
  type Timers,
  type Uuid,
  uuidZero,
} from "@blumfeld/core/base";
import { ancestorsProperty, type LogIdentity, topicPartitionKey } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { asKafkaError, CopyFailure } from "./failure.ts";
import { trustedRecords } from "./fetched-records.ts";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface ClusterTopic extends LogIdentity {
  readonly name: string;
  readonly id: Uuid;
  readonly replicationFactor: number;
  readonly partitions: readonly Leader[];
}

interface Leader {
  /** -1 if the partition has no leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly isrNodes?: readonly number[];
}

export interface FetchPosition extends TopicPartition {
  /** The topic is read only if it still has this id. */
  readonly topicId: Uuid;
  readonly offset: number;
  readonly bytesMax: number;
}

export interface Fetched {
  /** Whole batches, or none if the response had no room. */
  readonly records: Buffer;
  readonly leaderEpoch: number;
}

export const keyOf = ({ partition, topic }: TopicPartition): string => topicPartitionKey(topic, partition);

export const partitionsOf = ({ name, partitions }: ClusterTopic): TopicPartition[] =>
  partitions.map((_, partition) => ({ topic: name, partition }));

/**
 * Returns the error for one of Kafka's codes. `what` names the thing that has failed, and `detail` replaces the code's
 * usual message.
 */
export function errorWithCode(code: number, what: string, detail?: string | null): KafkaError {
  const { message, name, retriable } = errorOf(code);
  return new KafkaError({ code: name, message: `${what}: ${detail || message} (${name})`, retriable });
}

/**
 * The special timestamps of ListOffsets. -1 gives the high watermark, or with `read_committed` the last stable offset.
 */
const offsetSpecs = { start: -2, end: -1, stable: -1 } as const;
const fetchBytesMax = 4 * mebibyte;
/** The last version of Fetch that names topics. It is used for a cluster whose topics have no ids. */
const fetchVersionWithNames = 12;
const lookUpMsMax = 5_000;
const retryMs = 100;

export class Cluster {
  readonly admin: Admin;
  readonly options: ClientOptions;
  readonly clock: Clock;
  readonly timers: Timers;
  /** How long a call may wait for the cluster. */
  readonly timeoutMs: number;
  /** Empty until the first `refresh`. */
  id = "";
  nodeIds: readonly number[] = [];
  topics: ReadonlyMap<string, ClusterTopic> = new Map();
  /** Whether a request has failed since the last `refresh`, so that leaders may have changed. */
  isStale = true;

  constructor(options: ClientOptions) {
    this.admin = new Admin(options);
    this.options = options;
    this.clock = options.ports?.clock ?? systemClock;
    this.timers = options.ports?.timers ?? systemTimers;
    this.timeoutMs = options.apiTimeoutMs ?? 30_000;
  }

  get address(): string {
    return String(this.options.bootstrapServers);
  }

  /**
   * Reads the topics that this user may see, and their leaders. Throws if another cluster now responds at the address.
   */
  async refresh(timeoutMs = this.timeoutMs): Promise<void> {
    const request = { topics: null, allowAutoTopicCreation: false };
    const response = await this.admin.request("any", ApiKey.Metadata, request, { timeoutMs });
    const id = response.clusterId ?? "";
    if (this.id !== "" && id !== this.id)
      throw errorWithCode(
        ErrorCode.INCONSISTENT_CLUSTER_ID,
        this.address,
        `it is now the cluster ${id}, not ${this.id}`,
      );
    const topics = new Map<string, ClusterTopic>();
    for (const { ancestors, name, partitions, topicId } of response.topics) {
      if (name === null || partitions.length === 0) continue;
      const sorted = partitions.toSorted((one, other) => one.partitionIndex - other.partitionIndex);
      topics.set(name, {
        name,
        id: topicId,
        ...ancestorsProperty(ancestors),
        replicationFactor: sorted[0]?.replicaNodes.length ?? 1,
        partitions: sorted.map(({ isrNodes, leaderEpoch, leaderId }) => ({ leaderId, leaderEpoch, isrNodes })),
      });
    }
    this.id = id;
    this.nodeIds = response.brokers.map(({ nodeId }) => nodeId);
    this.topics = topics;
    this.isStale = false;
  }

  leaderOf({ partition, topic }: TopicPartition): Leader {
    return this.topics.get(topic)?.partitions[partition] ?? { leaderId: -1, leaderEpoch: -1 };
  }

  /** Whether the user has Alter on the cluster, which every append of copies needs. */
  async mayAlter(): Promise<boolean> {
    const { authorizedOperations } = await this.admin.describeCluster({ includeAuthorizedOperations: true });
    return ((authorizedOperations ?? 0) & (1 << aclOperations.alter)) !== 0;
  }

  /** Asks each leader once for the log start offsets, the high watermarks or the last stable offsets. */
  offsets<Item extends TopicPartition>(
    items: readonly Item[],
    spec: keyof typeof offsetSpecs,
  ): Promise<Map<Item, number | KafkaError>> {
    return this.askLeaders<Item, number>(items, async (nodeId, asked, onResult) => {
      const topics = [...groupByTopic(asked)].map(([name, list]) => ({
        name,
        partitions: list.map((item) => ({
          partitionIndex: item.partition,
          currentLeaderEpoch: this.leaderOf(item).leaderEpoch,
          timestamp: offsetSpecs[spec],
        })),
      }));
      // With the isolation level 1 (read_committed), the latest offset is the last stable offset.
      const request = { replicaId: -1, isolationLevel: spec === "stable" ? 1 : 0, topics, timeoutMs: lookUpMsMax };
      const options = { isSentOnce: true, timeoutMs: lookUpMsMax };
      const response = await this.admin.request({ nodeId }, ApiKey.ListOffsets, request, options);
      for (const { name, partitions } of response.topics)
        for (const { errorCode, offset, partitionIndex } of partitions)
          onResult(name, partitionIndex, errorCode, Number(offset));
    });
  }

  /** Like `offsets`, but asks again until every partition has responded. */
  async allOffsets<Item extends TopicPartition>(
    items: readonly Item[],
    spec: keyof typeof offsetSpecs,
  ): Promise<Map<Item, number>> {
    return await this.retryUntilDone(items, (left) => this.offsets(left, spec));
  }

  /**
   * Reads batches below the high watermark. Only the first partition of each leader is certain to get a whole batch.
   * What is damaged on the leader is read from another replica.
   */
  async fetch<Item extends FetchPosition>(items: readonly Item[]): Promise<Map<Item, Fetched | KafkaError>> {
    const results = await this.#fetchOnce(items);
    for (const [item, result] of results)
      if (result instanceof KafkaError && result.code === "CORRUPT_MESSAGE")
        results.set(item, await this.#fetchElsewhere(item, result));
    return results;
  }

  async #fetchElsewhere(item: FetchPosition, damage: KafkaError): Promise<Fetched | KafkaError> {
    const { isrNodes = [], leaderId } = this.leaderOf(item);
    const place = damage instanceof CorruptBatchError ? damage.place : item;
    await this.admin.checkOffset(leaderId, place, { timeoutMs: lookUpMsMax }).catch((err: unknown) => {
      this.options.logger?.debug({ leaderId, err }, "the broker could not be told of the damaged batch");
    });
    for (const nodeId of isrNodes.filter((id) => id !== leaderId)) {
      const result = (await this.#fetchOnce([item], nodeId)).get(item)!;
      if (!(result instanceof KafkaError) && result.records.length > 0) return result;
    }
    // The other partitions do not wait for one with such an error. Each round still tries it again.
    const message = `${keyOf(item)} has a damaged batch at offset ${place.offset} in ${this.address}: ${damage.message}`;
    return new KafkaError({ code: "CORRUPT_MESSAGE", message, retriable: false });
  }

  #fetchOnce<Item extends FetchPosition>(
    items: readonly Item[],
    replicaId?: number,
  ): Promise<Map<Item, Fetched | KafkaError>> {
    return this.askLeaders<Item, Fetched | KafkaError>(items, async (leaderId, asked, onResult) => {
      const nodeId = replicaId ?? leaderId;
      const byKey = new Map(asked.map((item) => [keyOf(item), item]));
      const epochs = new Map(asked.map((item) => [keyOf(item), this.leaderOf(item).leaderEpoch]));
      const names = new Map(asked.map(({ topic, topicId }) => [topicId, topic]));
      const topics = [...groupByTopic(asked)].map(([topic, list]) => ({
        topic,
        topicId: list[0]?.topicId ?? uuidZero,
        partitions: list.map((item) => ({
          partition: item.partition,
          currentLeaderEpoch: this.leaderOf(item).leaderEpoch,
          fetchOffset: item.offset,
          partitionMaxBytes: item.bytesMax,
        })),
      }));
      const request = { maxWaitMs: 0, minBytes: 0, maxBytes: fetchBytesMax, topics };
      // A cluster whose topics have no ids needs a version of Fetch that still names them.
      const versions = names.has(uuidZero) ? { versionMax: fetchVersionWithNames } : {};
      const response = await this.admin.request({ nodeId }, ApiKey.Fetch, request, { isSentOnce: true, ...versions });
      if (response.errorCode !== ErrorCode.NONE) throw errorWithCode(response.errorCode, "Fetch");
      for (const { partitions, topic, topicId } of response.responses) {
        const name = topic || (names.get(topicId) ?? "");
        for (const { errorCode, highWatermark, partitionIndex, records } of partitions) {
          const key = topicPartitionKey(name, partitionIndex);
          const item = byKey.get(key);
          if (item === undefined) continue;
          const found = trustedRecords(item, records ?? Buffer.alloc(0), Number(highWatermark), item === asked[0]);
          const result = found instanceof KafkaError ? found : { records: found, leaderEpoch: epochs.get(key)! };
          onResult(name, partitionIndex, errorCode, result);
        }
      }
    });
  }

  /**
   * Groups the items by their leaders, and calls `ask` for all leaders at once. `ask` sends the request, and calls
   * `onResult` for each partition in the response. Returns a result or an error for every item.
   */
  async askLeaders<Item extends TopicPartition, Result>(
    items: readonly Item[],
    ask: (
      nodeId: number,
      asked: readonly Item[],
      onResult: (topic: string, partition: number, errorCode: number, result: Result, detail?: string | null) => void,
    ) => Promise<void>,
  ): Promise<Map<Item, Result | KafkaError>> {
    const results = new Map<Item, Result | KafkaError>();
    const askOne = async ([nodeId, asked]: [number, Item[]]): Promise<void> => {
      const byKey = new Map(asked.map((item) => [keyOf(item), item]));
      let failure: KafkaError | null = null;
      try {
        if (nodeId < 0) throw errorWithCode(ErrorCode.LEADER_NOT_AVAILABLE, this.address);
        await ask(nodeId, asked, (topic, partition, errorCode, result, detail) => {
          const item = byKey.get(topicPartitionKey(topic, partition));
          if (item === undefined) return;
          results.set(item, errorCode === ErrorCode.NONE ? result : errorWithCode(errorCode, keyOf(item), detail));
          // The leader may have changed, so this tells the callers to refresh the metadata.
          this.isStale ||= errorOf(errorCode).retriable;
        });
      } catch (error) {
        failure = asKafkaError(error);
        // The client refuses a broker that has left the cluster since our metadata was read.
        if (failure.code === "CLIENT_INVALID_ARGUMENT")
          failure = errorWithCode(ErrorCode.LEADER_NOT_AVAILABLE, this.address);
        this.isStale = true;
      }
      // Without a failure, a partition is missing in the response because a quota holds the client back.
      for (const item of asked.filter((one) => !results.has(one)))
        results.set(item, failure ?? errorWithCode(ErrorCode.THROTTLING_QUOTA_EXCEEDED, keyOf(item)));
    };
    await Promise.all([...groupBy(items, (item) => this.leaderOf(item).leaderId)].map(askOne));
    return results;
  }

  /**
   * Repeats a request for the partitions with transient errors, with fresh metadata each time, until all have a result.
   * Throws any other error at once, and a CopyFailure at the timeout.
   */
  async retryUntilDone<Item extends TopicPartition, Result>(
    items: readonly Item[],
    ask: (left: readonly Item[]) => Promise<Map<Item, Result | KafkaError>>,
    isTransient = (error: KafkaError): boolean => error.retriable,
  ): Promise<Map<Item, Result>> {
    const results = new Map<Item, Result>();
    const untilMs = this.clock.monotonicMs() + this.timeoutMs;
    let left = items;
    for (;;) {
      let failure: KafkaError | null = null;
      for (const [item, result] of await ask(left)) {
        if (!(result instanceof KafkaError)) results.set(item, result);
        else if (isTransient(result)) failure = result;
        else throw result;
      }
      if (failure === null) return results;
      if (this.clock.monotonicMs() >= untilMs)
        throw new CopyFailure(
          `the cluster at ${this.address} is not ready: ${failure.message}`,
          "check it with `blum doctor`, and run the command again",
        );
      left = left.filter((item) => !results.has(item));
      await sleep(this.timers, retryMs);
      await this.refresh();
    }
  }

  close(): Promise<void> {
    return this.admin.close();
  }
}
