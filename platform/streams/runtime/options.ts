// The settings of a running application.
import type { ClientOptions, PartitionOffset } from "@blumfeld/client";
import { housekeepingMs } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { promiseTimeoutOf, type StreamsOptions } from "../options.ts";
import { checkOffsetReset, type OffsetReset } from "../topology/offset-reset.ts";
import type { StreamsClients } from "./client-settings.ts";
import type { StreamsMemory } from "./streams-memory.ts";

/** Kafka's `processing.guarantee`. */
export type ProcessingGuarantee = "at_least_once" | "exactly_once_v2";

/**
 * - "replaceThread": a new thread takes over the tasks, from their last commit. An error that comes again with each attempt then repeats forever.
 * - "shutDownClient": this instance stops, and its state is "error".
 * - "shutDownApplication": all instances of the application stop.
 */
export type UncaughtErrorDecision = "replaceThread" | "shutDownClient" | "shutDownApplication";

export interface KafkaStreamsOptions extends StreamsOptions, ClientOptions {
  /**
   * "exactly_once_v2": results, state and offsets are committed in one transaction, so consumers that read committed records see each result once, whatever
   * fails. "at_least_once" may repeat results after a failure. Default: "exactly_once_v2". But an application that has run at least once
   * stays so, and one that cannot use transactions falls back to it. Both log a warning with the reason.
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
   * Static membership: a name of this instance that stays the same across restarts. If the instance is back within
   * `sessionTimeoutMs`, no task moves. It needs the classic protocol, which is then the default. Kafka's
   * `group.instance.id`.
   */
  readonly groupInstanceId?: string;
  /**
   * A name that only this instance has, and that it keeps across restarts. It is part of the transactional ids, so a
   * restart aborts a killed instance's transaction at once. Default: `groupInstanceId`, or else a random name.
   */
  readonly instanceName?: string;
  /**
   * After this long without a heartbeat, other instances get the tasks of this one. With the streams protocol, the
   * application sets it for its whole group, within the brokers' limits. Default: 45,000. Kafka's `session.timeout.ms`.
   */
  readonly sessionTimeoutMs?: number;
  /** The time between heartbeats. Default: 3,000 with the classic protocol, or the group's. Kafka's `heartbeat.interval.ms`. */
  readonly heartbeatIntervalMs?: number;
  /** How long the group waits for this instance in a rebalance. Default: 300,000. Kafka's `max.poll.interval.ms`. */
  readonly rebalanceTimeoutMs?: number;
  /**
   * The rack or zone of this instance. Its consumers read from replicas there if the brokers offer that. With the classic
   * protocol, standby tasks go to other racks than their active tasks. Kafka's `client.rack`.
   */
  readonly rack?: string;
  /**
   * With the classic protocol, a task moves only to an instance that lacks at most this many records of its changelogs.
   * Until then it warms up there. Default: 10,000. Kafka's `acceptable.recovery.lag`.
   */
  readonly acceptableRecoveryLag?: number;
  /** How many tasks of the application warm up at the same time. Default: 2. Kafka's `max.warmup.replicas`. */
  readonly warmupReplicasMax?: number;
  /**
   * The longest time between two rebalances while tasks warm up. An instance that has caught up does not wait for it.
   * Default: 600,000. Kafka's `probing.rebalance.interval.ms`.
   */
  readonly probingRebalanceIntervalMs?: number;
  /**
   * "read_committed": records of aborted and open transactions are not processed. That is the default, and
   * "exactly_once_v2" needs it. Kafka's `isolation.level`.
   */
  readonly isolationLevel?: "read_committed" | "read_uncommitted";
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
   * Whether `processingErrorHandler` also decides about errors in the processors of global stores. Default: true.
   * Kafka's `processing.exception.handler.global.enabled`.
   */
  readonly handlesGlobalErrors?: boolean;
  /**
   * Where a new application begins to read the topics of sources that have no `offsetReset`. Default: "earliest". Kafka's `auto.offset.reset`.
   */
  readonly autoOffsetReset?: OffsetReset;
  /**
   * Where a new application begins to read these partitions, whatever the offset reset of their topic is. Other
   * partitions of these topics are read from their first record.
   */
  readonly startOffsets?: readonly PartitionOffset[];
  /**
   * When a task whose group has no offset continues at the copy that the application keeps in a topic. With "expired",
   * a user can delete the group in order to begin again. With "never", no copy is kept. Default: "always" if the topology
   * has a `count`, an `aggregate` or a grouped table, and the input would not begin at "latest", otherwise "expired".
   */
  readonly restoreOffsets?: "always" | "expired" | "never";
  /**
   * For a process with many applications: the memory for stores and caches, which all that get this object share. It
   * needs a topology that is given directly. Default: each thread has its own.
   */
  readonly memory?: StreamsMemory;
  /**
   * For a process with many applications: how long a thread whose tasks have nothing to do may sleep. A record or a rebalance
   * wakes it at once, but new partitions may wait this long. Default: 100.
   */
  readonly idleSleepMsMax?: number;
  /** The time between two commits, in milliseconds. Default: 100 with exactly-once, otherwise 30,000. Kafka's `commit.interval.ms`. */
  readonly commitIntervalMs?: number;
  /**
   * Lets a thread that has processed all its input commit before `commitIntervalMs` is over: at once after a quiet
   * time, and once in this many milliseconds under a steady flow. Default: it waits for the interval.
   */
  readonly earlyCommitMs?: number;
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
  /**
   * Whether the topic of `table.toStream().to(topic)` gets the setting `blumfeld.table`, by which SQL and the lake read
   * its current rows. Default: true.
   */
  readonly declaresTables?: boolean;
  /** Options of single clients of the application, in addition to those that are given here for all. */
  readonly clients?: StreamsClients;
  /**
   * The address at which other instances can read this instance's stores, when they call `query`. Without `queryLogin`, only trusted
   * machines may reach it. Kafka's `application.server`.
   */
  readonly applicationServer?: { readonly host: string; readonly port: number };
  /** The login that the `applicationServer` demands, and that this instance sends to the others, as HTTP Basic authentication. */
  readonly queryLogin?: { readonly username: string; readonly password: string };
  /** The folder for the state on disk. Several instances on one machine need one each. Default: `blumfeld-streams` in the folder for temporary files. */
  readonly stateDirectory?: string;
  /**
   * How long the state of a task that this instance no longer has stays on disk. Default: 600,000. Kafka's `state.cleanup.delay.ms`.
   */
  readonly stateCleanupDelayMs?: number;
  /**
   * How long the application tries again after errors that may pass, such as a missing topic, before it stops. Default: 300,000. Kafka's
   * `task.timeout.ms`.
   */
  readonly taskTimeoutMs?: number;
  /**
   * How long the application waits for an unavailable system, such as the brokers or a Schema Registry, before it
   * stops. Default: `taskTimeoutMs` if that is set, and otherwise forever.
   */
  readonly outageMsMax?: number;
  /** How many unprocessed records of a partition a task holds before it stops fetching them. Default: 1,000. */
  readonly bufferedRecordsMax?: number;
}

/** The default of `commitIntervalMs` with exactly-once. */
export const exactlyOnceIntervalMs = 100;

export interface ResolvedOptions {
  readonly autoOffsetReset: OffsetReset;
  readonly repartitionPurgeIntervalMs: number;
  readonly stateDirectory: string;
  readonly bufferedRecordsMax: number;
  readonly idleSleepMsMax: number;
  readonly stateCleanupDelayMs: number;
  readonly streamThreads: number;
  readonly taskTimeoutMs: number;
  readonly outageMsMax: number;
}

export function resolveOptions(options: KafkaStreamsOptions, temporaryDirectory: string): ResolvedOptions {
  const { applicationId, commitIntervalMs, processingGuarantee, stateDirectory } = options;
  const { bufferedRecordsMax = 1000, repartitionPurgeIntervalMs = housekeepingMs(systemTimers, 30_000) } = options;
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
  if (![undefined, "always", "expired", "never"].includes(options.restoreOffsets))
    throw new TypeError(`restoreOffsets is ${options.restoreOffsets}: it must be always, expired or never`);
  const isExactlyOnce = processingGuarantee === "exactly_once_v2";
  const numbers = {
    bufferedRecordsMax,
    idleSleepMsMax: options.idleSleepMsMax ?? 100,
    repartitionPurgeIntervalMs,
    stateCleanupDelayMs,
    streamThreads,
    taskTimeoutMs,
  };
  const intervals = { commitIntervalMs: commitIntervalMs ?? 1, earlyCommitMs: options.earlyCommitMs ?? 1 };
  for (const [name, value] of Object.entries({ ...numbers, ...intervals }))
    if (!(Number.isSafeInteger(value) && value >= 1))
      throw new RangeError(`${name} is ${value}: it must be an integer of at least 1`);
  const { autoOffsetReset = "earliest", cacheBytesMax, futureMsMax, maxTaskIdleMs, resultAheadMsMax } = options;
  const { outageMsMax = options.taskTimeoutMs ?? Number.POSITIVE_INFINITY } = options;
  for (const [name, value] of Object.entries({ cacheBytesMax, futureMsMax, outageMsMax, resultAheadMsMax }))
    if (value !== undefined && !(typeof value === "number" && value >= 0))
      throw new RangeError(`${name} is ${value}: it must be a number of at least 0`);
  if (maxTaskIdleMs !== undefined && !(typeof maxTaskIdleMs === "number" && !Number.isNaN(maxTaskIdleMs)))
    throw new RangeError(`maxTaskIdleMs is ${maxTaskIdleMs}: it must be a number`);
  const transactionTimeoutMs = options.clients?.producer?.transactionTimeoutMs;
  const transactionMs = commitIntervalMs ?? exactlyOnceIntervalMs;
  if (isExactlyOnce && transactionTimeoutMs !== undefined && transactionTimeoutMs < transactionMs)
    throw new RangeError(
      `transactionTimeoutMs is ${transactionTimeoutMs}: it must be at least commitIntervalMs, ${transactionMs}, because a transaction lasts until the next commit`,
    );
  promiseTimeoutOf(options);
  checkOffsetReset(autoOffsetReset, "autoOffsetReset");
  checkMembership(options);
  checkIsolation(options, isExactlyOnce);
  checkLogin(options);
  return {
    ...numbers,
    outageMsMax,
    autoOffsetReset,
    stateDirectory: stateDirectory ?? `${temporaryDirectory}/blumfeld-streams`,
  };
}

function checkMembership(options: KafkaStreamsOptions): void {
  const { acceptableRecoveryLag, groupInstanceId, heartbeatIntervalMs, sessionTimeoutMs, warmupReplicasMax } = options;
  const { probingRebalanceIntervalMs, rebalanceTimeoutMs } = options;
  const times = { heartbeatIntervalMs, probingRebalanceIntervalMs, rebalanceTimeoutMs, sessionTimeoutMs };
  for (const [name, value] of Object.entries({ ...times, warmupReplicasMax }))
    if (value !== undefined && !(Number.isInteger(value) && value >= 1 && value < 2 ** 31))
      throw new RangeError(`${name} is ${value}: it must be an integer from 1 to ${2 ** 31 - 1}`);
  if (acceptableRecoveryLag !== undefined && !(Number.isInteger(acceptableRecoveryLag) && acceptableRecoveryLag >= 0))
    throw new RangeError(`acceptableRecoveryLag is ${acceptableRecoveryLag}: it must be an integer of at least 0`);
  if (groupInstanceId === undefined) return;
  if (typeof groupInstanceId !== "string" || !/^[\w.-]{1,240}$/.test(groupInstanceId))
    throw new TypeError(
      `groupInstanceId is "${groupInstanceId}": it must have 1 to 240 letters, digits, ".", "_" or "-"`,
    );
  if (options.groupProtocol === "streams")
    throw new TypeError(
      'groupInstanceId is set, but with the group protocol "streams" this library has no static members: omit groupProtocol, or set it to "classic"',
    );
}

function checkIsolation({ clients = {}, isolationLevel }: KafkaStreamsOptions, isExactlyOnce: boolean): void {
  if (isolationLevel === "read_uncommitted" && isExactlyOnce)
    throw new TypeError(
      "isolationLevel is read_uncommitted, but exactly_once_v2 reads committed records only: omit it",
    );
  const { consumer, globalConsumer, mainConsumer, restoreConsumer } = clients;
  const levels: readonly unknown[] = [undefined, "read_committed", "read_uncommitted"];
  for (const each of [{ isolationLevel }, consumer, globalConsumer, mainConsumer, restoreConsumer])
    if (!levels.includes(each?.isolationLevel))
      throw new TypeError(`isolationLevel is ${each?.isolationLevel}: it must be read_committed or read_uncommitted`);
}

function checkLogin({ queryLogin }: KafkaStreamsOptions): void {
  if (queryLogin === undefined) return;
  for (const part of ["username", "password"] as const)
    if (typeof queryLogin?.[part] !== "string" || queryLogin[part] === "")
      throw new TypeError(`queryLogin has no ${part}: give it a string that is not empty`);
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
    resultAheadMsMax: true,
    cacheBytesMax: true,
    promiseTimeoutMs: true,
    deserializationErrorHandler: true,
    lostInputHandler: true,
    beforeCommit: true,
    processingErrorHandler: true,
    processorWrapper: true,
    productionErrorHandler: true,
    deadLetterTopic: true,
    droppedRecordsTopic: true,
    processingGuarantee: true,
    applicationServer: true,
    clients: true,
    topicSettings: true,
    declaresTables: true,
    autoOffsetReset: true,
    startOffsets: true,
    restoreOffsets: true,
    memory: true,
    idleSleepMsMax: true,
    earlyCommitMs: true,
    groupProtocol: true,
    standbyReplicas: true,
    groupInstanceId: true,
    instanceName: true,
    sessionTimeoutMs: true,
    heartbeatIntervalMs: true,
    rebalanceTimeoutMs: true,
    rack: true,
    acceptableRecoveryLag: true,
    warmupReplicasMax: true,
    probingRebalanceIntervalMs: true,
    isolationLevel: true,
    queryLogin: true,
    handlesGlobalErrors: true,
    streamThreads: true,
    uncaughtErrorHandler: true,
    commitIntervalMs: true,
    repartitionPurgeIntervalMs: true,
    replicationFactor: true,
    stateDirectory: true,
    stateCleanupDelayMs: true,
    taskTimeoutMs: true,
    outageMsMax: true,
    bufferedRecordsMax: true,
  };
  return Object.fromEntries(Object.entries(options).filter(([name]) => !(name in own))) as unknown as ClientOptions;
}
