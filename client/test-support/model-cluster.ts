// A simple model of a Kafka cluster for tests. It keeps the log of each partition as an array of records, checks the sequence numbers of producers, and answers
// the requests of producers and consumers on a ScriptedNetwork. The tests can make requests fail. The model has no logic in common with the client, so that it
// can find the client's mistakes.
import { seededRandom, type Uuid } from "@blumfeld/core/base";
import { codecById } from "@blumfeld/core/compression";
import { type LogRecord, RecordBatchBuilder, RecordBatchView, readRecords } from "@blumfeld/core/model";
import {
  ApiKey,
  apis,
  ErrorCode,
  type FetchRequest,
  type ListOffsetsRequest,
  type MetadataRequest,
  type OffsetForLeaderEpochRequest,
  type ProduceRequest,
  type ResponseInitOf,
} from "@blumfeld/core/protocol";
import { VirtualTime } from "@blumfeld/host/simulated";
import type { ModelTransactions } from "./model-transactions.ts";
import { type Reaction, type Script, ScriptedNetwork, type ScriptedRequest } from "./scripted-network.ts";

export interface ModelBatch {
  readonly baseOffset: number;
  readonly records: readonly LogRecord[];
  /** The bytes of the batch as they are in the log, with the batch's base offset in the header. */
  readonly bytes: Buffer;
}

interface ProducerState {
  epoch: number;
  sequenceNext: number;
  /** The first sequence, last sequence and base offset of each of the producer's last five batches, to recognise repeated ones. */
  recent: { first: number; last: number; baseOffset: number }[];
}

export interface ModelPartition {
  leader: number;
  leaderEpoch: number;
  batches: ModelBatch[];
  endOffset: number;
  startOffset: number;
  readonly producers: Map<number, ProducerState>;
  readonly aborted: { producerId: number; firstOffset: number }[];
}

export interface ModelTopic {
  readonly id: Uuid;
  readonly partitions: ModelPartition[];
}

/**
 * Called before the model serves a request, to decide what happens to it. undefined: the model serves it as usual. "lose-answer": the model serves it, then
 * closes the connection without an answer.
 */
export type Fault = (request: ScriptedRequest) => Reaction | Promise<Reaction> | "lose-answer" | undefined;

export class ModelCluster {
  readonly time = new VirtualTime();
  readonly network: ScriptedNetwork;
  readonly topics = new Map<string, ModelTopic>();
  readonly nodeIds: readonly number[];
  readonly requests: ScriptedRequest[] = [];
  readonly ports;
  /** The model of the transaction coordinator. A test sets it if its clients need transactions. */
  transactions: ModelTransactions | null = null;
  /**
   * The test's handler for GetTelemetrySubscriptions and PushTelemetry. While it is null, ApiVersions does not list these two APIs, as in a Kafka without a
   * metrics receiver.
   */
  telemetry: ((request: ScriptedRequest) => object) | null = null;
  /** The brokers that the metadata no longer lists. */
  readonly fenced = new Set<number>();
  fault: Fault = () => undefined;
  /** How long the broker reads nothing more from the connection after this request (KIP-219). A test returns more than 0 for a request above a quota. */
  throttleTimeMs: (request: ScriptedRequest) => number = () => 0;
  /** Requests that the client sent while the broker read nothing from their connection because of a quota. A client that respects KIP-219 sends none. */
  readonly sentWhileThrottled: ScriptedRequest[] = [];
  readonly #silences: { readonly connectionId: number; readonly fromMs: number; readonly untilMs: number }[] = [];
  /** The size of the largest batch that the broker accepts. It refuses larger ones. */
  batchBytesMax = Number.MAX_SAFE_INTEGER;
  /**
   * The id of the node with the nearest replica, by the consumer's rack (KIP-392). The leader refers consumers to that node, which then answers their fetches.
   */
  readonly readReplicas = new Map<string, number>();
  /** Whether a response with NOT_LEADER_OR_FOLLOWER also names the new leader (KIP-951), so that the client need not ask for it. */
  givesLeaderHints = true;
  #producerIdNext = 100;

  constructor(nodeCount = 3) {
    this.nodeIds = Array.from({ length: nodeCount }, (_, index) => index + 1);
    const script: Script = (request) => this.#serve(request);
    this.network = new ScriptedNetwork(this.time, script);
    this.ports = { network: this.network, clock: this.time, timers: this.time, random: seededRandom(7) };
  }

  get bootstrapServers(): string {
    return this.nodeIds.map((id) => `node${id}:9092`).join(",");
  }

  nextProducerId(): number {
    return this.#producerIdNext++;
  }

  createTopic(name: string, partitionCount: number): ModelTopic {
    const id = `topic${String(this.topics.size).padStart(16, "0")}A` as Uuid;
    const topic: ModelTopic = {
      id,
      partitions: Array.from({ length: partitionCount }, (_, index) => ({
        leader: this.nodeIds[index % this.nodeIds.length]!,
        leaderEpoch: 0,
        batches: [],
        endOffset: 0,
        startOffset: 0,
        producers: new Map(),
        aborted: [],
      })),
    };
    this.topics.set(name, topic);
    return topic;
  }

  /** Appends a batch that a test has built. */
  append(partition: ModelPartition, fill: (builder: RecordBatchBuilder) => Buffer): ModelBatch {
    const bytes = fill(new RecordBatchBuilder());
    return this.#store(partition, bytes);
  }

  moveLeader(topic: string, partition: number, leader: number): void {
    const state = this.topics.get(topic)!.partitions[partition]!;
    state.leader = leader;
    state.leaderEpoch++;
  }

  valuesOf(topic: string, partition: number): string[] {
    return this.topics
      .get(topic)!
      .partitions[partition]!.batches.flatMap(({ records }) => records.map(({ value }) => String(value)));
  }

  requestsOf(key: ApiKey): ScriptedRequest[] {
    return this.requests.filter((request) => request.key === key);
  }

  #serve(request: ScriptedRequest): Reaction | Promise<Reaction> {
    this.requests.push(request);
    const fault = this.fault(request);
    if (fault !== undefined && fault !== "lose-answer") return fault;
    const answer = this.answer(request);
    if (fault === "lose-answer") return "close";
    return this.#throttled(request, answer);
  }

  #throttled(request: ScriptedRequest, reaction: Reaction): Reaction {
    if (typeof reaction === "string" || !("answer" in reaction)) return reaction;
    const now = this.time.monotonicMs();
    const silences = this.#silences.filter(({ connectionId }) => connectionId === request.connectionId);
    if (silences.some(({ fromMs, untilMs }) => fromMs < request.sentMs && request.sentMs < untilMs))
      this.sentWhileThrottled.push(request);
    const silentMs = Math.max(0, ...silences.map(({ untilMs }) => untilMs - now));
    const throttleTimeMs = this.throttleTimeMs(request);
    const afterMs = silentMs + (reaction.afterMs ?? 1);
    if (throttleTimeMs === 0) return { ...reaction, afterMs };
    const fromMs = now + afterMs;
    this.#silences.push({ connectionId: request.connectionId, fromMs, untilMs: fromMs + throttleTimeMs });
    return { ...reaction, afterMs, answer: { ...(reaction.answer as object), throttleTimeMs } };
  }

  /** Serves a request without asking `fault`. */
  answer(request: ScriptedRequest): Reaction {
    const nodeId = Number(/^node(\d+):/.exec(request.address)?.[1]);
    const transactional = this.transactions?.answer(request, nodeId);
    if (transactional !== undefined) return { answer: transactional };
    if (this.telemetry !== null && isTelemetry(request.key)) return { answer: this.telemetry(request) };
    switch (request.key) {
      case ApiKey.ApiVersions:
        return { answer: this.apiVersions() };
      case ApiKey.Metadata:
        return { answer: this.#metadata(request.body as MetadataRequest) };
      case ApiKey.DescribeTopicPartitions:
        return { answer: { topics: this.#metadata(request.body as MetadataRequest).topics, nextCursor: null } };
      case ApiKey.DescribeConfigs: {
        const { resources } = request.body as { readonly resources: readonly object[] };
        return {
          answer: { results: resources.map((each) => ({ ...each, errorCode: 0, errorMessage: null, configs: [] })) },
        };
      }
      case ApiKey.DescribeCluster:
        return {
          answer: { ...this.#metadata({ topics: [] } as unknown as MetadataRequest), errorCode: 0, errorMessage: null },
        };
      case ApiKey.CreateTopics: {
        const { topics } = request.body as { readonly topics: readonly { name: string; numPartitions: number }[] };
        for (const { name, numPartitions } of topics) if (!this.topics.has(name)) this.createTopic(name, numPartitions);
        return { answer: { topics: topics.map(({ name }) => ({ name, errorCode: 0, errorMessage: null })) } };
      }
      case ApiKey.InitProducerId:
        return {
          answer: { errorCode: 0, producerId: this.#producerIdNext++, producerEpoch: 0 } satisfies ResponseInitOf<22>,
        };
      case ApiKey.Produce:
        return this.#produce(request.body as ProduceRequest, request.version, nodeId);
      case ApiKey.ListOffsets:
        return { answer: this.#listOffsets(request.body as ListOffsetsRequest, nodeId) };
      case ApiKey.OffsetForLeaderEpoch:
        return { answer: this.#epochEnds(request.body as OffsetForLeaderEpochRequest, nodeId) };
      case ApiKey.Fetch:
        return this.#fetch(request.body as FetchRequest, nodeId);
      case ApiKey.DescribeLogDirs:
        return { answer: { results: [] } };
      default:
        throw new Error(`the model serves no ${apis.get(request.key)?.name}`);
    }
  }

  apiVersions(): ResponseInitOf<typeof ApiKey.ApiVersions> {
    return {
      errorCode: 0,
      apiKeys: [...apis.values()]
        .filter(({ key }) => this.telemetry !== null || !isTelemetry(key))
        .map((api) => ({
          apiKey: api.key,
          minVersion: api.minVersion,
          // The model supports InitProducerId v6 (KIP-939), although Kafka still marks that version as unstable.
          maxVersion: api.key === ApiKey.InitProducerId ? api.maxVersion : api.latestStableVersion,
        })),
      ...(this.transactions?.isV2 === true
        ? {
            finalizedFeaturesEpoch: 1,
            finalizedFeatures: [{ name: "transaction.version", maxVersionLevel: 2, minVersionLevel: 2 }],
          }
        : {}),
    };
  }

  #metadata(body: MetadataRequest): ResponseInitOf<typeof ApiKey.Metadata> {
    const asked = body.topics?.map(({ name, topicId }) => name ?? this.#byId(topicId, "")?.[0] ?? "");
    const names = asked ?? [...this.topics.keys()];
    return {
      clusterId: "model",
      controllerId: this.nodeIds[0],
      brokers: this.nodeIds
        .filter((nodeId) => !this.fenced.has(nodeId))
        .map((nodeId) => ({ nodeId, host: `node${nodeId}`, port: 9092 })),
      topics: names.map((name) => {
        const topic = this.topics.get(name);
        if (topic === undefined) return { name, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, partitions: [] };
        return {
          name,
          topicId: topic.id,
          errorCode: 0,
          partitions: topic.partitions.map(({ leader, leaderEpoch }, partitionIndex) => ({
            errorCode: leader < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : 0,
            partitionIndex,
            leaderId: leader,
            leaderEpoch,
            replicaNodes: this.nodeIds,
            isrNodes: this.nodeIds,
          })),
        };
      }),
    };
  }

  #byId(id: Uuid, name: string): [string, ModelTopic] | undefined {
    return [...this.topics].find(([topicName, topic]) => topic.id === id || topicName === name);
  }

  #produce(body: ProduceRequest, version: number, nodeId: number): Reaction {
    const responses = body.topicData.map(({ topicId, name, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index, records }) => {
        const [topicName, topic] = this.#byId(topicId, name) ?? [name, null];
        const partition = topic?.partitions[index];
        if (partition === undefined) {
          return { index, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, baseOffset: -1 };
        }
        if (partition.leader !== nodeId) {
          const hint = { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
          const currentLeader = this.givesLeaderHints && partition.leader >= 0 ? hint : undefined;
          return { index, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, baseOffset: -1, currentLeader };
        }
        const bytes = Buffer.from(records!);
        const refusal = this.transactions?.check(body.transactionalId, version, `${topicName}-${index}`, bytes) ?? 0;
        if (refusal !== 0) return { index, errorCode: refusal, baseOffset: -1 };
        return { index, ...this.#appendProduced(partition, bytes) };
      }),
    }));
    const nodeEndpoints = this.givesLeaderHints
      ? this.nodeIds.map((id) => ({ nodeId: id, host: `node${id}`, port: 9092 }))
      : [];
    const answer: ResponseInitOf<typeof ApiKey.Produce> = { responses, nodeEndpoints };
    return body.acks === 0 ? "silence" : { answer };
  }

  #appendProduced(partition: ModelPartition, bytes: Buffer): { errorCode: number; baseOffset: number } {
    const refuse = (errorCode: number): { errorCode: number; baseOffset: number } => ({ errorCode, baseOffset: -1 });
    if (bytes.length > this.batchBytesMax) return refuse(ErrorCode.MESSAGE_TOO_LARGE);
    const view = new RecordBatchView(bytes);
    const { producerId, producerEpoch, baseSequence, lastSequence } = view;
    if (producerId < 0) return { errorCode: 0, baseOffset: this.#store(partition, bytes).baseOffset };
    const known = partition.producers.get(producerId);
    const repeat = known?.recent.find(({ first, last }) => first === baseSequence && last === lastSequence);
    if (known !== undefined && known.epoch === producerEpoch && repeat !== undefined) {
      return { errorCode: 0, baseOffset: repeat.baseOffset };
    }
    if (known !== undefined && producerEpoch < known.epoch) return refuse(ErrorCode.INVALID_PRODUCER_EPOCH);
    const isNewEpoch = known === undefined || producerEpoch > known.epoch;
    if (baseSequence !== (isNewEpoch ? 0 : known.sequenceNext)) return refuse(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    const { baseOffset } = this.#store(partition, bytes);
    const recent = isNewEpoch ? [] : known.recent;
    recent.push({ first: baseSequence, last: lastSequence, baseOffset });
    if (recent.length > 5) recent.shift();
    partition.producers.set(producerId, { epoch: producerEpoch, sequenceNext: lastSequence + 1, recent });
    return { errorCode: 0, baseOffset };
  }

  #store(partition: ModelPartition, bytes: Buffer): ModelBatch {
    const copy = Buffer.from(bytes);
    copy.writeBigInt64BE(BigInt(partition.endOffset), 0);
    copy.writeInt32BE(partition.leaderEpoch, 12);
    const view = new RecordBatchView(copy);
    const decompressed = codecById(view.codecId)!.decompress(view.recordsBytes, { outputBytesMax: 1 << 30 });
    const records = readRecords(view, decompressed as Buffer);
    if (!Array.isArray(records)) throw new Error(`a batch that is none: ${String(records)}`);
    const batch = { baseOffset: partition.endOffset, records, bytes: copy };
    partition.batches.push(batch);
    partition.endOffset += view.lastOffsetDelta + 1;
    return batch;
  }

  #listOffsets(body: ListOffsetsRequest, nodeId: number): ResponseInitOf<typeof ApiKey.ListOffsets> {
    return {
      topics: body.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          const partition = this.topics.get(name)!.partitions[partitionIndex]!;
          if (partition.leader !== nodeId) {
            return { partitionIndex, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, offset: -1, timestamp: -1 };
          }
          const { endOffset, leaderEpoch, startOffset } = partition;
          if (timestamp === -1n) return { partitionIndex, errorCode: 0, offset: endOffset, timestamp: -1, leaderEpoch };
          if (timestamp === -2n) return { partitionIndex, errorCode: 0, offset: startOffset, timestamp: -1 };
          const found = partition.batches
            .flatMap(({ records }) => records)
            .find((record) => record.timestamp >= Number(timestamp) && record.offset >= partition.startOffset);
          return { partitionIndex, errorCode: 0, offset: found?.offset ?? -1, timestamp: found?.timestamp ?? -1 };
        }),
      })),
    };
  }

  /**
   * Answers OffsetForLeaderEpoch with the end offset of the latest epoch that is not above the requested one: where the next epoch begins, or the end of the
   * log.
   */
  #epochEnds(body: OffsetForLeaderEpochRequest, nodeId: number): ResponseInitOf<typeof ApiKey.OffsetForLeaderEpoch> {
    return {
      topics: body.topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition: index, currentLeaderEpoch, leaderEpoch: asked }) => {
          const partition = this.topics.get(topic)!.partitions[index]!;
          const refuse = (errorCode: number) => ({ partition: index, errorCode, leaderEpoch: -1, endOffset: -1 });
          if (partition.leader !== nodeId) return refuse(ErrorCode.NOT_LEADER_OR_FOLLOWER);
          if (isFenced(currentLeaderEpoch, partition)) return refuse(ErrorCode.FENCED_LEADER_EPOCH);
          const epochs = [...partition.batches.map(epochOf), partition.leaderEpoch];
          const later = partition.batches.find((batch) => epochOf(batch) > asked);
          const leaderEpoch = Math.max(-1, ...epochs.filter((epoch) => epoch <= asked));
          const endOffset = later?.baseOffset ?? partition.endOffset;
          return { partition: index, errorCode: 0, leaderEpoch, endOffset: leaderEpoch < 0 ? -1 : endOffset };
        }),
      })),
    };
  }

  /**
   * Answers a Fetch request. The answer has session id 0, which means that the broker keeps no session, so each request names every partition. Waits up to
   * `maxWaitMs` if there are no records.
   */
  #fetch(body: FetchRequest, nodeId: number): Reaction {
    let bytesLeft = body.maxBytes;
    let hasAny = false;
    const responses = body.topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(
        ({ partition: partitionIndex, currentLeaderEpoch, fetchOffset, partitionMaxBytes }) => {
          const partition = this.#byId(topicId, topic)![1].partitions[partitionIndex]!;
          const offset = Number(fetchOffset);
          const facts = { partitionIndex, highWatermark: partition.endOffset, logStartOffset: partition.startOffset };
          const refuse = (errorCode: number) => {
            hasAny = true;
            return { ...facts, errorCode, highWatermark: -1, records: null };
          };
          const replica = this.readReplicas.get(body.rackId) ?? partition.leader;
          if (partition.leader !== nodeId && replica !== nodeId) return refuse(ErrorCode.NOT_LEADER_OR_FOLLOWER);
          if (replica !== nodeId) {
            hasAny = true;
            return { ...facts, errorCode: 0, preferredReadReplica: replica, records: null };
          }
          if (isFenced(currentLeaderEpoch, partition)) return refuse(ErrorCode.FENCED_LEADER_EPOCH);
          if (offset < partition.startOffset || offset > partition.endOffset) {
            return refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
          }
          const chosen: Buffer[] = [];
          let size = 0;
          for (const batch of partition.batches) {
            if (new RecordBatchView(batch.bytes).nextOffset <= offset) continue;
            if (chosen.length > 0 && (size + batch.bytes.length > partitionMaxBytes || size > bytesLeft)) break;
            chosen.push(batch.bytes);
            size += batch.bytes.length;
          }
          bytesLeft -= size;
          hasAny ||= size > 0;
          const aborted = body.isolationLevel === 1 ? partition.aborted.filter((one) => one.firstOffset >= 0) : null;
          return {
            ...facts,
            lastStableOffset: partition.endOffset,
            errorCode: 0,
            abortedTransactions: aborted,
            records: chosen,
          };
        },
      ),
    }));
    const answer: ResponseInitOf<typeof ApiKey.Fetch> = { responses };
    return { answer, afterMs: hasAny ? 1 : Math.max(1, body.maxWaitMs) };
  }
}

/** Whether the request has an outdated leader epoch. The client then has to refresh its metadata. */
function isFenced(currentLeaderEpoch: number, { leaderEpoch }: ModelPartition): boolean {
  return currentLeaderEpoch >= 0 && currentLeaderEpoch < leaderEpoch;
}

function epochOf({ bytes }: ModelBatch): number {
  return new RecordBatchView(bytes).leaderEpoch;
}

function isTelemetry(key: ApiKey): boolean {
  return key === ApiKey.GetTelemetrySubscriptions || key === ApiKey.PushTelemetry;
}
