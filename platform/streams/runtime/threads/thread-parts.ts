// Creates the objects that a stream thread consists of, such as its consumer, its tasks and its membership in the group, and connects them.

import { randomUUID } from "node:crypto";
import { Admin, type ClientOptions, Consumer, type ConsumerOptions } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { TimestampLimits, topicAheadMsMax } from "@blumfeld/core/model";
import { FileDisk } from "@blumfeld/host/disk";
import { systemClock, temporaryDirectory } from "@blumfeld/host/process";
import { cacheBytesDefault } from "../../options.ts";
import { RecordCache } from "../../stores/record-cache.ts";
import { type SentRecord, UnwrittenRecords } from "../../task/unwritten-records.ts";
import type { Topology } from "../../topology/topology.ts";
import { alert } from "../alerts.ts";
import { consumerSettings } from "../client-settings.ts";
import { AtLeastOnce, type Commits, type CommitsOptions, ExactlyOnce } from "../commits.ts";
import { DefaultCommits } from "../default-guarantee.ts";
import { GlobalTables } from "../global-tables.ts";
import { groupTopology, type TaskPart } from "../group-topology.ts";
import { inputGatherMs } from "../input-gathering.ts";
import { InputOffsets } from "../input-offsets.ts";
import { LostInput } from "../lost-input.ts";
import { MissingTopics } from "../missing-topics.ts";
import { OffsetCopies, type OffsetCopiesOptions } from "../offset-copies.ts";
import { clientOptionsOf, type KafkaStreamsOptions, type ResolvedOptions, resolveOptions } from "../options.ts";
import { OutputTables, outputTables } from "../output-tables.ts";
import { ProcessedRecords } from "../processed-records.ts";
import { RecordPreparation } from "../record-preparation.ts";
import { identitiesOf } from "../restore.ts";
import type { ResultTimes } from "../result-times.ts";
import { RunningTask, taskName } from "../running-task.ts";
import { StandbyTasks } from "../standby-tasks.ts";
import { StateDirectory } from "../state-directory.ts";
import type { TellStoreEvent } from "../store-listeners.ts";
import type { TaskGroup } from "../task-group.ts";
import { TaskInputs } from "../task-inputs.ts";
import { TaskManager } from "../task-manager.ts";
import { TaskParts } from "../task-parts.ts";
import { TaskSet } from "../task-set.ts";
import { TaskStates } from "../task-states.ts";
import { TombstoneRetention } from "../tombstone-retention.ts";
import type { TaskClaims } from "./task-claims.ts";
import { threadGroup } from "./thread-group.ts";

/**
 * How many bytes of a partition a consumer fetches at once, unless the program sets `partitionBytesMax`. This is a quarter of a plain consumer's default:
 * fetched bytes that wait long for their task are freed only by a full garbage collection, and would take much of a small application's memory.
 */
const partitionBytesMax = 256 * 1024;
/** A dead letter is as large as its source allows, so it may fill the producer's default buffer. */
const copyBytesMax = 32 * 1024 * 1024;
/** The producer waits for a missing topic for `taskTimeoutMs`, within these bounds. */
const blockMsRange = [2000, 60_000] as const;

/** How a thread differs from the other threads of the application. */
export interface ThreadPlace {
  readonly name: string;
  /**
   * The id by which the group knows the process. The group places the standby copies of a task's state in other processes than the one that runs the task.
   * Undefined: the application has only one thread.
   */
  readonly processId?: string;
  /** Whether this is a worker thread, which shares the folder for the state with other threads. */
  readonly isWorker: boolean;
  readonly claims: TaskClaims;
  readonly logger: Logger;
  /** Reports an event to the program's listeners, such as a `StateRestoreListener`. */
  readonly tell: TellStoreEvent;
}

export interface ThreadParts {
  readonly options: ResolvedOptions;
  readonly streams: KafkaStreamsOptions;
  readonly admin: Admin;
  readonly lostInput: LostInput;
  readonly missingTopics: MissingTopics;
  readonly retention: TombstoneRetention;
  /** The topics that the program writes and that the brokers do not create, as far as they are known in advance. */
  readonly outputTopics: readonly string[];
  /** Tells the cluster which of them are keyed tables. */
  declareTables(): Promise<void>;
  readonly group: TaskGroup;
  /** Reads the inputs of all tasks. */
  readonly consumer: Consumer;
  /** Reads the changelogs of the tasks that are opened. */
  readonly restoreConsumer: Consumer;
  readonly commits: Commits;
  readonly inputs: TaskInputs;
  readonly parts: TaskParts;
  readonly running: TaskSet;
  readonly standbys: StandbyTasks;
  readonly tasks: TaskManager;
  readonly processedRecords: ProcessedRecords;
  readonly unwritten: UnwrittenRecords;
  readonly globalTables: GlobalTables;
  readonly directory: StateDirectory;
  /** The parts of the thread that must be closed after the tasks, in this order. */
  readonly closing: readonly { close(): Promise<void> | void }[];
}

export function threadParts(topology: Topology, streams: KafkaStreamsOptions, place: ThreadPlace): ThreadParts {
  const options = resolveOptions(streams, temporaryDirectory());
  const { applicationId, cacheBytesMax = cacheBytesDefault, memory, ports } = streams;
  const { logger } = place;
  const { bufferedRecordsMax, stateCleanupDelayMs, stateDirectory } = options;
  const clock = ports?.clock ?? systemClock;
  const client = clientOptionsOf(streams);
  const { definition } = topology;
  const { clients, topicSettings } = streams;
  const admin = new Admin({ ...client, ...clients?.admin });
  const parts = new TaskParts({
    topology: definition,
    applicationId,
    topicSettings,
    listTopics: (call) => admin.listTopics(call),
    clock,
    onChange: (changed) => group.updateTopology?.(topologyOf(changed)),
  });
  const topologyOf = (list: readonly TaskPart[]) => groupTopology(list, streams.replicationFactor);
  const group = threadGroup({
    definition,
    streams,
    topology: topologyOf(parts.list),
    name: place.name,
    processId: place.processId,
    copiedOffsets: () => standbys.offsetSums(),
    clock,
    logger,
  });
  const newConsumer = (
    kind: Parameters<typeof consumerSettings>[1],
    more: Pick<ConsumerOptions, "gatherMsMax" | "onCopy" | "onGap"> = {},
  ) => {
    const own = { pollRecordsMax: 1000, partitionBytesMax, ...consumerSettings(streams, kind) };
    // The consumer keeps only one fetch response per partition in advance, and not two, because bytes that wait long are freed late.
    own.partitionBufferBytes ??= own.partitionBytesMax;
    // `LostInput` moves the consumer of the inputs, so that no record is skipped unnoticed.
    const autoOffsetReset = kind === "mainConsumer" ? "none" : "earliest";
    return new Consumer({ ...client, ...own, autoOffsetReset, ...more });
  };
  const hasPattern = [...definition.nodes.values()].some(
    (node) => node.kind === "source" && node.topics instanceof RegExp,
  );
  const consumer = newConsumer("mainConsumer", {
    gatherMsMax: inputGatherMs(streams, parts.list, hasPattern),
    onCopy: (copied) => copies.onCopy(copied),
  });
  const reader = newConsumer("restoreConsumer");
  const standbyReader = newConsumer("restoreConsumer", {
    onCopy: (changelog) => void standbys.onChangelogChanged(changelog),
    onGap: (changelog) => void standbys.onChangelogChanged(changelog),
  });
  const ends = new Consumer({ ...client, ...consumerSettings(streams, "restoreConsumer"), isolationLevel: undefined });
  const unwritten = new UnwrittenRecords(streams, logger);
  const onNoPartition = (record: SentRecord) => unwritten.onNoPartition(record);
  const { taskTimeoutMs } = options;
  const missingTopics = new MissingTopics({ admin, clock, logger, taskTimeoutMs });
  const blockMsMax = Math.min(Math.max(taskTimeoutMs, blockMsRange[0]), blockMsRange[1]);
  const copies = offsetCopiesOf(streams, client, parts.list, definition, { admin, ends, clock, logger });
  const repartitionTopics = parts.list.flatMap((part) => (part.group.repartitionSources ?? []).map(({ name }) => name));
  const copiesRecords = (streams.deadLetterTopic ?? streams.droppedRecordsTopic) !== undefined;
  const tables = new OutputTables(admin, outputTables(definition, streams), logger);
  const producing: CommitsOptions = {
    client: { blockMsMax, ...(copiesRecords && { requestBytesMax: copyBytesMax }), ...client, ...clients?.producer },
    copies,
    group,
    missingTopics,
    onNoPartition,
    onFirstRecord: (topic) => void tables.onFirstRecord(topic),
    intervalMs: streams.commitIntervalMs,
    earlyCommitMs: streams.earlyCommitMs,
    clock,
    times: resultTimesOf(streams, repartitionTopics, { admin, clock, logger }),
  };
  const commits = commitsOf(streams, place, producing, { admin, unwritten });
  const processedRecords = new ProcessedRecords(admin, new Set(repartitionTopics), logger);
  const { claims, isWorker, tell } = place;
  const directory = new StateDirectory(
    stateDirectory,
    applicationId,
    new FileDisk(),
    isWorker ? place.name : null,
    memory,
  );
  const ofGlobal = streams.handlesGlobalErrors === false ? { ...streams, processingErrorHandler: undefined } : streams;
  const outages = { clock, logger, outageMsMax: options.outageMsMax };
  const globalTables = new GlobalTables(
    definition,
    ofGlobal,
    newConsumer("globalConsumer"),
    directory,
    clock,
    tell,
    outages,
  );
  const inputs = new TaskInputs(
    consumer,
    clock,
    bufferedRecordsMax,
    new RecordPreparation(definition, streams, outages),
  );
  const running = new TaskSet(clock, inputs, commits, processedRecords, group.lease, streams.beforeCommit);
  const { autoOffsetReset } = options;
  const lostInput = new LostInput({
    consumer,
    ends,
    group,
    running,
    autoOffsetReset,
    logger,
    applicationId,
    onGap: streams.lostInputHandler,
  });
  const retention = new TombstoneRetention(admin);
  const cache = cacheBytesMax === 0 ? null : new RecordCache(cacheBytesMax, memory?.cacheBudget);
  const states = new TaskStates({
    newTask: (id, isRebuilt) =>
      new RunningTask({
        topology: definition,
        part: parts.get(id.subtopology),
        id,
        output: commits.output,
        directory,
        isRebuilt,
        streams,
        cache,
        globalStores: globalTables.stores,
        lagOf: (input) => inputs.lagOf(input),
        onClosed: () => claims.release(taskName(id)),
      }),
    directory,
    identitiesOf: (topics, signal) => identitiesOf(admin, ends, topics, signal),
    retention,
    clock,
    logger,
    claims,
  });
  const standbys = new StandbyTasks({ states, reader: standbyReader, ends, clock, logger, tell });
  const tasks = new TaskManager({
    group,
    parts,
    inputOffsets: new InputOffsets({
      group,
      copies,
      consumer,
      clock,
      autoOffsetReset,
      startOffsets: streams.startOffsets,
    }),
    consumer,
    running,
    standbys,
    states,
    restoring: { reader, ends },
    tell,
    commits,
    directory,
    clock,
    logger,
    stateCleanupDelayMs,
    metadataAgeMsMax: streams.metadataAgeMsMax ?? 300_000,
  });
  const closing = [group, commits, processedRecords, globalTables, consumer, reader, ends, admin];
  return {
    options,
    streams,
    admin,
    lostInput,
    missingTopics,
    retention,
    outputTopics: outputTopics(definition, streams),
    declareTables: () => tables.declare(),
    group,
    consumer,
    restoreConsumer: reader,
    commits,
    inputs,
    parts,
    running,
    standbys,
    tasks,
    processedRecords,
    unwritten,
    globalTables,
    directory,
    closing,
  };
}

function commitsOf(
  streams: KafkaStreamsOptions,
  { logger, name }: ThreadPlace,
  producing: CommitsOptions,
  { admin, unwritten }: Pick<ThreadParts, "admin" | "unwritten">,
): Commits {
  const { applicationId, groupInstanceId, instanceName = groupInstanceId ?? randomUUID() } = streams;
  const threadNumber = name.slice(name.lastIndexOf("-") + 1);
  const transactionalId = `${applicationId}-${instanceName}-${threadNumber}`;
  const newExactlyOnce = () => new ExactlyOnce(producing, transactionalId);
  if (streams.processingGuarantee === "exactly_once_v2") return newExactlyOnce();
  const atLeastOnce = new AtLeastOnce(producing, (record, error) => unwritten.onRefused(record, error));
  if (streams.processingGuarantee === "at_least_once") return atLeastOnce;
  const { copies } = producing;
  return new DefaultCommits({ streams, transactionalId, admin, copies, logger, atLeastOnce, newExactlyOnce });
}

function outputTopics({ nodes, repartitionTopics }: Topology["definition"], streams: KafkaStreamsOptions): string[] {
  const sinks = [...nodes.values()].flatMap((node) => (node.kind === "sink" ? [node.topic] : []));
  return [...sinks, streams.deadLetterTopic, streams.droppedRecordsTopic].filter(
    (topic): topic is string => typeof topic === "string" && !repartitionTopics.has(topic),
  );
}

function resultTimesOf(
  { processingGuarantee, productionErrorHandler, resultAheadMsMax }: KafkaStreamsOptions,
  repartitionTopics: readonly string[],
  { admin, clock, logger }: Pick<OffsetCopiesOptions, "admin" | "clock" | "logger">,
): ResultTimes {
  const limits = new TimestampLimits({
    aheadMsMaxOf: async (topic) => resultAheadMsMax ?? topicAheadMsMax(admin, topic),
    wallMs: () => clock.wallMs(),
    warn: (message) => logger.warn(alert, message),
  });
  // A refusal ends a transaction, so the handler is not asked with exactly-once.
  const isAsked = productionErrorHandler !== undefined && processingGuarantee !== "exactly_once_v2";
  return {
    limits,
    repartitionTopics: new Set(repartitionTopics),
    hasHandler: isAsked && resultAheadMsMax === undefined,
  };
}

function offsetCopiesOf(
  streams: KafkaStreamsOptions,
  client: ClientOptions,
  parts: readonly TaskPart[],
  { stores }: Topology["definition"],
  shared: Pick<OffsetCopiesOptions, "admin" | "ends" | "clock" | "logger">,
): OffsetCopies {
  const changelogs = parts.flatMap(({ group }) => group.changelogTopics ?? []).map(({ name }) => name);
  const reading = { ...client, ...consumerSettings(streams, "restoreConsumer") };
  return new OffsetCopies({
    ...shared,
    applicationId: streams.applicationId,
    lostInputHandler: streams.lostInputHandler,
    restores: streams.restoreOffsets,
    changelogs,
    accumulates: [...stores.values()].some(({ accumulates, logging }) => accumulates === true && logging !== false),
    replicationFactor: streams.replicationFactor,
    topicSettings: streams.topicSettings,
    newReader: (isolationLevel) =>
      new Consumer({ ...reading, isolationLevel: isolationLevel ?? "read_committed", autoOffsetReset: "earliest" }),
  });
}
