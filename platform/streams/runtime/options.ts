// The settings of a running application.
import type { ClientOptions } from "@blumfeld/client";
import { promiseTimeoutOf, type StreamsOptions } from "../options.ts";
import { checkOffsetReset, type OffsetReset } from "../topology/offset-reset.ts";
import type { StreamsClients } from "./client-settings.ts";

/** Kafka's `processing.guarantee`. */
export type ProcessingGuarantee = "at_least_once" | "exactly_once_v2";

/**
 * - "replaceThread": a new thread takes over the tasks, from their last commit. An error that comes again with each attempt then comes again for ever.
 * - "shutDownClient": this instance stops, and its state is "error".
 * - "shutDownApplication": all instances of the application stop.
 */
export type UncaughtErrorDecision = "replaceThread" | "shutDownClient" | "shutDownApplication";

export interface KafkaStreamsOptions extends StreamsOptions, ClientOptions {
  /**
   * "exactly_once_v2": results, state and offsets are committed in one transaction, so consumers that read committed records see each result once, whatever
   * fails. Default: "at_least_once", which may repeat results after a failure.
   */
  readonly processingGuarantee?: ProcessingGuarantee;
  /**
   * Kafka's `group.protocol`. "streams": the brokers divide the tasks, which needs Blumfeld or Apache Kafka from 4.2 on. "classic": the instances divide the
   * tasks, with any cluster, and together with instances in Java that use this protocol. Default: "streams", or "classic" if a source reads topics by a
   * pattern.
   */
  readonly groupProtocol?: "streams" | "classic";
  /**
   * How many other instances keep a copy of each task's state, with the classic protocol. For the streams protocol this is a setting of the group. Default: 0.
   * Kafka's `num.standby.replicas`.
   */
  readonly standbyReplicas?: number;
  /**
   * How many threads process records, so that the application uses several cores. For more than one, `KafkaStreams` needs the address of the module that
   * exports the topology. Default: 1. Kafka's `num.stream.threads`.
   */
  readonly streamThreads?: number;
  /**
   * Decides what happens after an error has ended a thread, for example because a function of the program threw. Default: "shutDownClient". Java's
   * `setUncaughtExceptionHandler`.
   */
  readonly uncaughtErrorHandler?: (error: unknown) => UncaughtErrorDecision;
  /**
   * Where a new application begins to read the topics of sources that have no `offsetReset`. Default: "earliest". Kafka's `auto.offset.reset`.
   */
  readonly autoOffsetReset?: OffsetReset;
  /** The time between two commits, in milliseconds. Default: 30,000, or 100 with "exactly_once_v2". Kafka's `commit.interval.ms`. */
  readonly commitIntervalMs?: number;
  /**
   * How often processed records of the application's repartition topics are deleted. Default: 30,000. Kafka's `repartition.purge.interval.ms`.
   */
  readonly repartitionPurgeIntervalMs?: number;
  /**
   * The number of replicas of the application's own topics. All instances need the same. Default: -1, the brokers' default. Kafka's `replication.factor`.
   */
  readonly replicationFactor?: number;
  /**
   * Settings of the application's own topics, such as `{ "segment.bytes": "1000000" }`. The option `logging` of a store takes precedence. All instances need
   * the same. Kafka's prefix `topic.`
   */
  readonly topicSettings?: Readonly<Record<string, string>>;
  /** Options of single clients of the application, in addition to those that are given here for all. */
  readonly clients?: StreamsClients;
  /**
   * The address at which other instances can read this instance's stores, when they call `query`. The instance listens there without a login, so only trusted
   * machines may reach it. Kafka's `application.server`.
   */
  readonly applicationServer?: { readonly host: string; readonly port: number };
  /** The folder for the state on disk. Several instances on one machine need one each. Default: `blumfeld-streams` in the folder for temporary files. */
  readonly stateDirectory?: string;
  /**
   * How long the state of a task that this instance no longer has stays on disk. Default: 600,000. Kafka's `state.cleanup.delay.ms`.
   */
  readonly stateCleanupDelayMs?: number;
  /**
   * How long the application tries again after errors that may pass, such as a topic without a leader, before it stops. Default: 300,000. Kafka's
   * `task.timeout.ms`.
   */
  readonly taskTimeoutMs?: number;
  /** How many unprocessed records of a partition a task holds before it stops fetching them. Default: 1,000. */
  readonly bufferedRecordsMax?: number;
}

export interface ResolvedOptions {
  readonly isExactlyOnce: boolean;
  readonly autoOffsetReset: OffsetReset;
  readonly commitIntervalMs: number;
  readonly repartitionPurgeIntervalMs: number;
  readonly stateDirectory: string;
  readonly bufferedRecordsMax: number;
  readonly stateCleanupDelayMs: number;
  readonly streamThreads: number;
  readonly taskTimeoutMs: number;
}

export function resolveOptions(options: KafkaStreamsOptions, temporaryDirectory: string): ResolvedOptions {
  const { applicationId, commitIntervalMs, processingGuarantee, stateDirectory } = options;
  const { bufferedRecordsMax = 1000, repartitionPurgeIntervalMs = 30_000 } = options;
  const { stateCleanupDelayMs = 600_000, streamThreads = 1, taskTimeoutMs = 300_000 } = options;
  if (!/^[\w.-]+$/.test(applicationId ?? ""))
    throw new TypeError(
      `applicationId is "${applicationId}": it must have letters, digits, ".", "_" and "-" only, because topics and folders are named after it`,
    );
  if (applicationId === "." || applicationId === "..")
    throw new TypeError(`applicationId is "${applicationId}": choose a name that a folder can have`);
  const javas = Object.keys(options).find((name) => name.includes("."));
  if (javas !== undefined)
    throw new TypeError(`${javas} is a setting of Java: convert such settings with streamsOptionsFromProperties`);
  const guarantees: readonly unknown[] = [undefined, "at_least_once", "exactly_once_v2"];
  if (!guarantees.includes(processingGuarantee))
    throw new TypeError(`processingGuarantee is ${processingGuarantee}: it must be at_least_once or exactly_once_v2`);
  const protocols: readonly unknown[] = [undefined, "streams", "classic"];
  if (!protocols.includes(options.groupProtocol))
    throw new TypeError(`groupProtocol is ${options.groupProtocol}: it must be streams or classic`);
  const isExactlyOnce = processingGuarantee === "exactly_once_v2";
  const numbers = {
    bufferedRecordsMax,
    commitIntervalMs: commitIntervalMs ?? (isExactlyOnce ? 100 : 30_000),
    repartitionPurgeIntervalMs,
    stateCleanupDelayMs,
    streamThreads,
    taskTimeoutMs,
  };
  for (const [name, value] of Object.entries(numbers))
    if (!(Number.isSafeInteger(value) && value >= 1))
      throw new RangeError(`${name} is ${value}: it must be a whole number of at least 1`);
  const { autoOffsetReset = "earliest", cacheBytesMax, futureMsMax, maxTaskIdleMs } = options;
  for (const [name, value] of Object.entries({ cacheBytesMax, futureMsMax }))
    if (value !== undefined && !(typeof value === "number" && value >= 0))
      throw new RangeError(`${name} is ${value}: it must be a number of at least 0`);
  if (maxTaskIdleMs !== undefined && !(typeof maxTaskIdleMs === "number" && !Number.isNaN(maxTaskIdleMs)))
    throw new RangeError(`maxTaskIdleMs is ${maxTaskIdleMs}: it must be a number`);
  const transactionTimeoutMs = options.clients?.producer?.transactionTimeoutMs;
  if (isExactlyOnce && transactionTimeoutMs !== undefined && transactionTimeoutMs < numbers.commitIntervalMs)
    throw new RangeError(
      `transactionTimeoutMs is ${transactionTimeoutMs}: it must be at least commitIntervalMs, ${numbers.commitIntervalMs}, because a transaction lasts until the next commit`,
    );
  promiseTimeoutOf(options);
  checkOffsetReset(autoOffsetReset, "autoOffsetReset");
  return {
    ...numbers,
    isExactlyOnce,
    autoOffsetReset,
    stateDirectory: stateDirectory ?? `${temporaryDirectory}/blumfeld-streams`,
  };
}

/** The settings of the application's clients: everything that is not a setting of Kafka Streams. */
export function clientOptionsOf(options: KafkaStreamsOptions): ClientOptions {
  const own: Readonly<Record<Exclude<keyof KafkaStreamsOptions, keyof ClientOptions>, true>> = {
    applicationId: true,
    defaultKeySerde: true,
    defaultValueSerde: true,
    defaultStoreType: true,
    defaultStoreFormat: true,
    maxTaskIdleMs: true,
    futureMsMax: true,
    cacheBytesMax: true,
    promiseTimeoutMs: true,
    deserializationErrorHandler: true,
    processingErrorHandler: true,
    processorWrapper: true,
    productionErrorHandler: true,
    deadLetterTopic: true,
    droppedRecordsTopic: true,
    processingGuarantee: true,
    applicationServer: true,
    clients: true,
    topicSettings: true,
    autoOffsetReset: true,
    groupProtocol: true,
    standbyReplicas: true,
    streamThreads: true,
    uncaughtErrorHandler: true,
    commitIntervalMs: true,
    repartitionPurgeIntervalMs: true,
    replicationFactor: true,
    stateDirectory: true,
    stateCleanupDelayMs: true,
    taskTimeoutMs: true,
    bufferedRecordsMax: true,
  };
  return Object.fromEntries(Object.entries(options).filter(([name]) => !(name in own))) as unknown as ClientOptions;
}
