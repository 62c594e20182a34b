// kafkajs's consumer. Keeps subscriptions, pauses and seeks, and starts a ConsumerRun for each `run()`. Restarts after a crash, unless the program's
// restartOnFailure forbids it.
import { Consumer as Client, KafkaError } from "@blumfeld/client";
import { OneAtATimeUntilFailure, sleep, timedOut, unlessAborted, within } from "@blumfeld/core/base";
import { describeGroups } from "../admin/groups.ts";
import { singleError } from "../base/client-errors.ts";
import { ClusterConnection, type ConnectionParts } from "../base/connection.ts";
import { KafkaJSNonRetriableError } from "../base/errors.ts";
import { timers } from "../base/timers.ts";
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
import { checkedPlace, checkPartitions, notRunning, type PartitionsGiven, topicsOf } from "./checks.ts";
import { consumerEvents } from "./events.ts";
import type { LocalMembers } from "./local-members.ts";
import { Pauses } from "./pauses.ts";
import { ConsumerRun } from "./run.ts";
import { earliestOffset, latestOffset, Seeks } from "./seeks.ts";
import { type ConsumerSettings, consumerSettingsOf, runSettingsOf } from "./settings.ts";

/** The most messages that one poll returns, and so the most in one batch. */
const pollRecordsMax = 10_000;
/** How often a wait for the end of a run looks whether one of its handlers is waiting for that wait. */
const handlerCheckMs = 20;

/** What one call of `run` has asked for. It outlives crashes and restarts, until the program stops the consumer. */
interface Plan {
  readonly config: ConsumerRunConfig;
  readonly pauses: Pauses;
  readonly seeks: Seeks;
  /** Aborts when the plan is over. After that, no run is started for it. */
  readonly over: AbortController;
  started: Promise<void>;
  /** True from a crash until the restart. */
  isCrashed: boolean;
}

export class ConsumerCore {
  readonly #connection: ClusterConnection;
  readonly #config: ConsumerSettings;
  readonly #members: LocalMembers;
  readonly #topics = new Map<string, { readonly fromBeginning: boolean }>();
  #startOffsets = new Map<string, number>();
  #plan: Plan | null = null;
  #client: Client | null = null;
  #run: ConsumerRun | null = null;
  /** The calls of `stop` and `disconnect`. */
  readonly #endings = new OneAtATimeUntilFailure();
  #endingCount = 0;

  constructor(parts: ConnectionParts, config: ConsumerConfig, members: LocalMembers) {
    this.#config = consumerSettingsOf(config);
    this.#members = members;
    this.#connection = new ClusterConnection(parts);
    parts.events.addRequestListener(({ api, broker, durationMs }) => {
      if (api !== "Fetch") return;
      const nodeId = this.#connection.nodeIdOf(broker);
      parts.events.emit(consumerEvents.FETCH_START, { nodeId });
      parts.events.emit(consumerEvents.FETCH, { numberOfBatches: 0, duration: Math.round(durationMs), nodeId });
    });
  }

  connect(): Promise<void> {
    const connect = async (): Promise<void> => {
      await this.#connection.connect();
      this.#emit(consumerEvents.CONNECT);
    };
    return this.#endingCount === 0 ? connect() : this.#unlessInHandler(this.#endings.succeeded().then(connect));
  }

  disconnect(): Promise<void> {
    this.#endPlan();
    return this.#unlessInHandler(this.#end(true));
  }

  stop(): Promise<void> {
    this.#endPlan();
    return this.#unlessInHandler(this.#end(false));
  }

  /** Subscribes to topics. A pattern is looked up once, as kafkajs does: the subscription does not include topics that are created later. */
  async subscribe(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): Promise<void> {
    if (this.#isRunning)
      throw new KafkaJSNonRetriableError(
        "Cannot subscribe while the consumer is running: stop it first, or subscribe before run()",
      );
    const fromBeginning = Boolean(subscription.fromBeginning);
    const wanted = topicsOf(subscription);
    // A disconnect in progress would close the connection that the look-ups below use.
    if (this.#endingCount > 0) await this.#unlessInHandler(this.#endings.succeeded());
    const names = wanted.filter((topic) => typeof topic === "string");
    const patterns = wanted.filter((topic) => topic instanceof RegExp);
    if (patterns.length > 0) {
      const known = await this.#connection.call((admin) => admin.listTopics());
      for (const { isInternal, name } of known)
        if (!isInternal && patterns.some((pattern) => new RegExp(pattern).test(name))) names.push(name);
    }
    for (const name of names) this.#topics.set(name, { fromBeginning });
    if (names.length > 0) await this.#connection.waitForTopics(names, this.#config.allowAutoTopicCreation);
  }

  async run(config: ConsumerRunConfig = {}): Promise<void> {
    const { logger } = this.#connection.parts;
    if (this.#isRunning) {
      logger.warn("run() was called, but the consumer is already running", { groupId: this.#config.groupId });
      return;
    }
    const plan: Plan = {
      config: runSettingsOf(config),
      pauses: new Pauses(),
      seeks: new Seeks(),
      over: new AbortController(),
      started: Promise.resolve(),
      isCrashed: false,
    };
    this.#plan?.over.abort();
    this.#plan = plan;
    plan.started = this.#start(plan).catch((error: unknown) => {
      plan.over.abort();
      throw error;
    });
    await this.#unlessInHandler(plan.started);
  }

  async commitOffsets(given: readonly TopicPartitionOffsetAndMetadata[] = []): Promise<void> {
    const topics = given.map(({ metadata, ...where }) => {
      const { offset, partition, topic } = checkedPlace(where, 0);
      if (metadata != null && typeof metadata !== "string")
        throw new KafkaJSNonRetriableError(`metadata=${String(metadata)} of ${topic}-${partition} is not a string`);
      return { topic, partitions: [{ partition, offset: String(offset), metadata }] };
    });
    const { started } = this.#planFor("commitOffsets");
    if (this.#run === null) await started;
    if (this.#run === null) throw notRunning("commitOffsets");
    await this.#run.commit({ topics });
  }

  seek(where: TopicPartitionOffset): void {
    const place = checkedPlace(where, Math.min(earliestOffset, latestOffset));
    this.#planFor("seek").seeks.set(place);
    this.#run?.applySeeks();
  }

  pause(given: PartitionsGiven = []): void {
    checkPartitions(given);
    this.#planFor("pause").pauses.pause(given);
    this.#run?.hold();
  }

  resume(given: PartitionsGiven = []): void {
    checkPartitions(given);
    this.#planFor("resume").pauses.resume(given, this.#client?.assignment() ?? []);
    this.#run?.hold();
  }

  paused() {
    return this.#plan?.pauses.among(this.#client?.assignment() ?? []) ?? [];
  }

  async describeGroup(): Promise<GroupDescription> {
    const [group] = await describeGroups(this.#connection, [this.#config.groupId]);
    return group!;
  }

  get #isRunning(): boolean {
    return this.#plan !== null && !this.#plan.over.signal.aborted && !this.#plan.isCrashed;
  }

  /** Starts a run. Resolves when the member has its partitions, and also if the run crashed, because the consumer then restarts by itself. */
  async #start(plan: Plan): Promise<void> {
    const { signal } = plan.over;
    if (this.#endingCount > 0) await this.#endings.succeeded();
    if (!signal.aborted && !this.#connection.isConnected) await this.#connection.connect();
    if (signal.aborted) return;
    const { events, logger, retry } = this.#connection.parts;
    const { groupId, heartbeatInterval, rebalanceTimeout } = this.#config;
    const client = new Client(this.#connection.clientOptions(this.#clientOptions()));
    this.#client = client;
    const run = new ConsumerRun({
      client,
      groupId,
      heartbeatInterval,
      rebalanceTimeout,
      events,
      logger,
      retry,
      config: plan.config,
      pauses: plan.pauses,
      seeks: plan.seeks,
      topics: new Map(this.#topics),
      startOffsets: this.#startOffsets,
      members: this.#members,
      onCrash: (error) => void this.#crashed(error, plan),
    });
    this.#run = run;
    const joined = run.start();
    this.#emit(consumerEvents.CONNECT);
    await joined;
  }

  #clientOptions() {
    const config = this.#config;
    const { groupId } = config;
    const { logger } = this.#connection.parts;
    const assigners = config.partitionAssigners ?? [PartitionAssigners.roundRobin];
    const fromBeginning = [...this.#topics].filter(([, topic]) => topic.fromBeginning);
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
      isolationLevel: config.readUncommitted ? "read_uncommitted" : "read_committed",
      autoOffsetResetByTopic: Object.fromEntries(fromBeginning.map(([name]) => [name, "earliest"] as const)),
      allowAutoTopicCreation: config.allowAutoTopicCreation,
      rack: config.rackId,
    } as const;
  }

  #endPlan(): void {
    // After a crash, programs restart the consumer themselves, and the message that has failed must come again.
    if (this.#isRunning) this.#startOffsets = new Map();
    this.#plan?.over.abort();
  }

  /** Ends the current run, if there is one. No handler begins after this call. */
  #end(isDisconnect: boolean): Promise<void> {
    const run = this.#run;
    const stopped = run?.stop();
    this.#endingCount++;
    return this.#endings.run(async () => {
      await stopped;
      const wasRunning = run !== null && this.#run === run;
      if (wasRunning) {
        this.#run = null;
        this.#client = null;
        this.#emit(consumerEvents.STOP);
      }
      if (isDisconnect) await this.#connection.disconnect();
      this.#endingCount--;
      if (isDisconnect) this.#emit(consumerEvents.DISCONNECT);
    });
  }

  /**
   * Waits for something that needs the running handlers to return. If one of them awaits the result, that would never
   * happen, so the wait ends and `work` continues by itself. After an `await`, `isInHandler` sees only those who wait for
   * this function, so a handler that calls `stop().then(…)` still learns of the real end.
   */
  async #unlessInHandler(work: Promise<void>): Promise<void> {
    while (this.#endingCount > 0) {
      const outcome = await within(timers, handlerCheckMs, work);
      if (outcome !== timedOut || this.#run?.isInHandler === true) return;
    }
    await work;
  }

  async #crashed(error: Error, plan: Plan): Promise<void> {
    const { events, logger, retry } = this.#connection.parts;
    const { groupId } = this.#config;
    const { signal } = plan.over;
    // The program has stopped the consumer. Many programs would answer the event CRASH by starting it again.
    if (signal.aborted) return;
    plan.isCrashed = true;
    logger.error(`Crash: ${error.name}: ${error.message}`, { groupId, stack: error.stack });
    await this.#end(true);
    const restart = isWorthARestart(error) && (await this.#mayRestart(error, signal)) && !signal.aborted;
    if (!restart) plan.over.abort();
    events.emit(consumerEvents.CRASH, { error, groupId, restart });
    if (signal.aborted) return;
    const retryTime = (error as { retryTime?: number }).retryTime ?? retry.initialRetryTime;
    logger.error(`The consumer restarts in ${Math.round(retryTime)} ms`, { groupId });
    await sleep(timers, retryTime, signal);
    if (signal.aborted) return;
    plan.isCrashed = false;
    plan.started = this.#start(plan).catch((failure: unknown) => void this.#crashed(singleError(failure), plan));
  }

  async #mayRestart(error: Error, signal: AbortSignal): Promise<boolean> {
    const { logger, retry } = this.#connection.parts;
    const { rebalanceTimeout } = this.#config;
    if (retry.restartOnFailure === undefined) return true;
    try {
      const asked = unlessAborted(Promise.resolve(retry.restartOnFailure(error)), signal);
      const answer = await within(timers, rebalanceTimeout, asked);
      if (answer !== timedOut) return Boolean(answer);
      logger.error(`restartOnFailure has not returned within ${rebalanceTimeout} ms, so the consumer restarts`);
    } catch (failure) {
      if (!signal.aborted) logger.error(`restartOnFailure failed, so the consumer restarts: ${String(failure)}`);
    }
    return true;
  }

  /** The handlers of a run that is being stopped may still commit, seek and pause. */
  #planFor(what: string): Plan {
    if (this.#plan === null || (this.#plan.over.signal.aborted && this.#run === null)) throw notRunning(what);
    return this.#plan;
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

/** Creates the consumer that programs get from `kafka.consumer()`. */
export function createConsumer(parts: ConnectionParts, config: ConsumerConfig, members: LocalMembers): Consumer {
  const core = new ConsumerCore(parts, config, members);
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
