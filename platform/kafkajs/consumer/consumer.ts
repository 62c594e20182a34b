// kafkajs's consumer. Keeps subscriptions, pauses and seeks, and starts a ConsumerRun for each `run()`. Restarts after a crash, unless the program's
// restartOnFailure forbids it.
import { Consumer as Client, KafkaError } from "@blumfeld/client";
import { describeGroups } from "../admin/groups.ts";
import { ClusterConnection, type ConnectionParts } from "../base/connection.ts";
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import type { ConsumerConfig } from "../types/config.ts";
import type {
  Consumer,
  ConsumerRunConfig,
  ConsumerSubscribeTopic,
  ConsumerSubscribeTopics,
  GroupDescription,
} from "../types/consumer.ts";
import type { TopicPartitionOffset, TopicPartitionOffsetAndMetadata } from "../types/metadata.ts";
import { assignorsOf, PartitionAssigners } from "./assigners.ts";
import { consumerEvents } from "./events.ts";
import { Pauses } from "./pauses.ts";
import { ConsumerRun } from "./run.ts";
import { earliestOffset, latestOffset, Seeks } from "./seeks.ts";

type PartitionsGiven = ReadonlyArray<{ topic: string; partitions?: number[] }>;

const defaults = {
  sessionTimeout: 30_000,
  rebalanceTimeout: 60_000,
  heartbeatInterval: 3000,
  maxBytesPerPartition: 1_048_576,
  minBytes: 1,
  maxBytes: 10_485_760,
  maxWaitTimeInMs: 5000,
};
/** The most messages that one poll returns, and so the most in one batch. */
const pollRecordsMax = 10_000;

export class ConsumerCore {
  readonly #connection: ClusterConnection;
  readonly #config: ConsumerConfig & typeof defaults;
  readonly #topics = new Map<string, { readonly fromBeginning: boolean }>();
  #pauses = new Pauses();
  #seeks = new Seeks();
  #client: Client | null = null;
  #run: ConsumerRun | null = null;
  #stopping: Promise<void> | null = null;
  #restartTimer: NodeJS.Timeout | null = null;

  constructor(parts: ConnectionParts, config: ConsumerConfig) {
    const given = Object.fromEntries(Object.entries(config).filter(([, value]) => value !== undefined));
    this.#config = { ...defaults, ...(given as unknown as ConsumerConfig) };
    const { groupId, heartbeatInterval, sessionTimeout } = this.#config;
    if (!groupId) throw new KafkaJSNonRetriableError(`groupId=${String(groupId)} is not a valid name of a group`);
    if (heartbeatInterval >= sessionTimeout)
      throw new KafkaJSNonRetriableError(
        `heartbeatInterval=${heartbeatInterval} is not below sessionTimeout=${sessionTimeout}; a third of sessionTimeout is usual`,
      );
    this.#connection = new ClusterConnection(parts);
    parts.events.addRequestListener(({ api, broker, durationMs }) => {
      if (api !== "Fetch") return;
      const nodeId = this.#connection.nodeIdOf(broker);
      parts.events.emit(consumerEvents.FETCH_START, { nodeId });
      parts.events.emit(consumerEvents.FETCH, { numberOfBatches: 0, duration: Math.round(durationMs), nodeId });
    });
  }

  async connect(): Promise<void> {
    await this.#connection.connect();
    this.#emit(consumerEvents.CONNECT);
  }

  async disconnect(): Promise<void> {
    await this.stop();
    await this.#connection.disconnect();
    this.#emit(consumerEvents.DISCONNECT);
  }

  /** Stops the consumer. If it is being stopped already, returns the promise of that stop. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = null;
    });
    return this.#stopping;
  }

  /** Subscribes to topics. A pattern is looked up once, as kafkajs does: the subscription does not include topics that are created later. */
  async subscribe(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): Promise<void> {
    if (this.#run !== null)
      throw new KafkaJSNonRetriableError(
        "Cannot subscribe while the consumer is running: stop it first, or subscribe before run()",
      );
    const { fromBeginning = false } = subscription;
    const wanted = topicsOf(subscription);
    const names = wanted.filter((topic) => typeof topic === "string");
    const patterns = wanted.filter((topic) => topic instanceof RegExp);
    if (patterns.length > 0) {
      const known = await this.#connection.call((admin) => admin.listTopics());
      for (const { isInternal, name } of known)
        if (!isInternal && patterns.some((pattern) => new RegExp(pattern).test(name))) names.push(name);
    }
    for (const name of names) this.#topics.set(name, { fromBeginning });
    if (names.length > 0) await this.#connection.waitForTopics(names, this.#config.allowAutoTopicCreation ?? true);
  }

  async run(config: ConsumerRunConfig = {}): Promise<void> {
    const { logger } = this.#connection.parts;
    if (this.#run !== null) {
      logger.warn("run() was called, but the consumer is already running", { groupId: this.#config.groupId });
      return;
    }
    await this.#start(config);
  }

  async commitOffsets(given: readonly TopicPartitionOffsetAndMetadata[] = []): Promise<void> {
    const topics = given.map(({ metadata, ...where }) => {
      const { offset, partition, topic } = checkedPlace(where, 0);
      if (metadata != null && typeof metadata !== "string")
        throw new KafkaJSNonRetriableError(`metadata=${String(metadata)} of ${topic}-${partition} is not a string`);
      return { topic, partitions: [{ partition, offset: String(offset), metadata }] };
    });
    await this.#running("commitOffsets").commit({ topics });
  }

  seek(where: TopicPartitionOffset): void {
    const place = checkedPlace(where, Math.min(earliestOffset, latestOffset));
    const run = this.#running("seek");
    this.#seeks.set(place);
    run.applySeeks();
  }

  pause(given: PartitionsGiven = []): void {
    checkPartitions(given);
    const run = this.#running("pause");
    this.#pauses.pause(given);
    run.hold();
  }

  resume(given: PartitionsGiven = []): void {
    checkPartitions(given);
    const run = this.#running("resume");
    this.#pauses.resume(given, this.#client!.assignment());
    run.hold();
  }

  paused() {
    return this.#run === null ? [] : this.#pauses.among(this.#client!.assignment());
  }

  async describeGroup(): Promise<GroupDescription> {
    const [group] = await describeGroups(this.#connection, [this.#config.groupId]);
    return group!;
  }

  /** Starts a run. Resolves when the member has its partitions, and also if the run crashed, because the consumer then restarts by itself. */
  async #start(config: ConsumerRunConfig): Promise<void> {
    const { events, logger, retry } = this.#connection.parts;
    const { groupId, heartbeatInterval } = this.#config;
    const isFromBeginning = this.#topics.size > 0 && [...this.#topics.values()].every((topic) => topic.fromBeginning);
    const client = new Client(this.#connection.clientOptions(this.#clientOptions(isFromBeginning)));
    this.#client = client;
    const run = new ConsumerRun({
      client,
      config,
      groupId,
      heartbeatInterval,
      isFromBeginning,
      events,
      logger,
      retry,
      topics: new Map(this.#topics),
      pauses: this.#pauses,
      seeks: this.#seeks,
      onCrash: (error) => void this.#crashed(error, config),
    });
    this.#run = run;
    this.#emit(consumerEvents.CONNECT);
    await run.start();
  }

  #clientOptions(isFromBeginning: boolean) {
    const config = this.#config;
    const { groupId } = config;
    const { logger } = this.#connection.parts;
    const assigners = config.partitionAssigners ?? [PartitionAssigners.roundRobin];
    return {
      groupId,
      autoCommit: false,
      pollRecordsMax,
      assignors: assignorsOf(assigners, { connection: this.#connection, groupId, logger }),
      sessionTimeoutMs: config.sessionTimeout,
      heartbeatIntervalMs: config.heartbeatInterval,
      pollIntervalMsMax: config.rebalanceTimeout,
      partitionBytesMax: config.maxBytesPerPartition,
      fetchBytesMin: config.minBytes,
      fetchBytesMax: config.maxBytes,
      fetchWaitMsMax: config.maxWaitTimeInMs,
      isolationLevel: config.readUncommitted === true ? "read_uncommitted" : "read_committed",
      autoOffsetReset: isFromBeginning ? "earliest" : "latest",
      allowAutoTopicCreation: config.allowAutoTopicCreation ?? true,
      ...(config.rackId ? { rack: config.rackId } : {}),
    } as const;
  }

  async #stop(): Promise<void> {
    if (this.#restartTimer !== null) clearTimeout(this.#restartTimer);
    this.#restartTimer = null;
    const run = this.#run;
    if (run === null) return;
    await run.stop();
    this.#run = null;
    this.#client = null;
    this.#seeks = new Seeks();
    this.#pauses = new Pauses();
    this.#emit(consumerEvents.STOP);
  }

  async #crashed(error: Error, config: ConsumerRunConfig): Promise<void> {
    const { events, logger, retry } = this.#connection.parts;
    const { groupId } = this.#config;
    logger.error(`Crash: ${error.name}: ${error.message}`, { groupId, stack: error.stack });
    await this.disconnect();
    const restart = isWorthARestart(error) && (await this.#mayRestart(error));
    events.emit(consumerEvents.CRASH, { error, groupId, restart });
    if (!restart) return;
    const retryTime = (error as { retryTime?: number }).retryTime ?? retry.initialRetryTime;
    logger.error(`The consumer restarts in ${Math.round(retryTime)} ms`, { groupId });
    this.#restartTimer = setTimeout(() => {
      this.#restartTimer = null;
      this.#connection
        .connect()
        .then(() => this.#start(config))
        .catch((failure: Error) => this.#crashed(failure, config));
    }, retryTime);
  }

  async #mayRestart(error: Error): Promise<boolean> {
    const { logger, retry } = this.#connection.parts;
    if (retry.restartOnFailure === undefined) return true;
    try {
      return await retry.restartOnFailure(error);
    } catch (failure) {
      logger.error(`restartOnFailure failed, so the consumer restarts: ${String(failure)}`);
      return true;
    }
  }

  #running(what: string): ConsumerRun {
    if (this.#run === null) throw new KafkaJSNonRetriableError(`${what}() needs a running consumer: call run() first`);
    return this.#run;
  }

  #emit(name: string): void {
    this.#connection.parts.events.emit(name);
  }
}

/** Whether to restart the consumer after this error. kafkajs's rule is: yes, if the retries were exhausted or the original error is retriable. */
function isWorthARestart(error: Error): boolean {
  if (error.name === "KafkaJSNumberOfRetriesExceeded") return true;
  let first: Error = error;
  while (first.cause instanceof Error && !(first.cause instanceof KafkaError)) first = first.cause;
  return (first as { retriable?: boolean }).retriable === true;
}

function topicsOf(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): (string | RegExp)[] {
  const { topic, topics } = subscription as Partial<ConsumerSubscribeTopics & ConsumerSubscribeTopic>;
  if (topics == null && !topic) throw new KafkaJSNonRetriableError("subscribe() needs topics");
  if (topics != null && !Array.isArray(topics)) throw new KafkaJSNonRetriableError("topics is not an array");
  const wanted = topics ?? [topic!];
  const wrong = wanted.find((one) => typeof one !== "string" && !(one instanceof RegExp));
  if (wrong !== undefined || wanted.includes(""))
    throw new KafkaJSNonRetriableError(`Invalid topic ${String(wrong ?? '""')}: it is neither a name nor a RegExp`);
  return wanted;
}

function checkedPlace({ offset, partition, topic }: TopicPartitionOffset, offsetMin: number) {
  if (!topic) throw new KafkaJSNonRetriableError(`Invalid topic ${String(topic)}`);
  if (partition === null || Number.isNaN(Number(partition)))
    throw new KafkaJSNonRetriableError(`Invalid partition ${String(partition)} of ${topic}: it is not a number`);
  const next = offset === "" || offset === null ? Number.NaN : Number(offset);
  if (!Number.isSafeInteger(next))
    throw new KafkaJSNonRetriableError(
      `Invalid offset ${String(offset)} of ${topic}-${partition}: it is not an integer`,
    );
  if (next < offsetMin)
    throw new KafkaJSNonRetriableError(`Invalid offset ${offset} of ${topic}-${partition}: it is negative`);
  return { topic, partition: Number(partition), offset: next };
}

function checkPartitions(given: PartitionsGiven): void {
  for (const one of given) {
    if (!one?.topic) throw new KafkaJSNonRetriableError(`Invalid topic ${String(one?.topic ?? one)}`);
    const { partitions, topic } = one;
    if (partitions !== undefined && (!Array.isArray(partitions) || partitions.some((id) => Number.isNaN(Number(id)))))
      throw new KafkaJSNonRetriableError(
        `Invalid partitions ${String(partitions)} of ${topic}: it must be a list of numbers`,
      );
  }
}

/** Creates the consumer that programs get from `kafka.consumer()`. */
export function createConsumer(parts: ConnectionParts, config: ConsumerConfig): Consumer {
  const core = new ConsumerCore(parts, config);
  return {
    connect: () => core.connect(),
    disconnect: () => core.disconnect(),
    subscribe: (subscription) => core.subscribe(subscription),
    stop: () => core.stop(),
    run: (runConfig) => core.run(runConfig),
    commitOffsets: (topicPartitions) => core.commitOffsets(topicPartitions),
    seek: (place) => core.seek(place),
    describeGroup: () => core.describeGroup(),
    pause: (topics) => core.pause(topics),
    paused: () => core.paused(),
    resume: (topics) => core.resume(topics),
    on: parts.events.on as Consumer["on"],
    logger: () => parts.logger,
    events: consumerEvents,
  };
}
