// Creates the objects that a stream thread consists of, such as its consumer, its tasks and its membership in the group, and connects them.
import { randomUUID } from "node:crypto";
import { Admin, ClassicStreamsMember, Consumer, StreamsMember } from "@blumfeld/client";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, temporaryDirectory } from "@blumfeld/host/process";
import { TopologyError } from "../../errors.ts";
import { cacheBytesDefault } from "../../options.ts";
import { RecordCache } from "../../stores/record-cache.ts";
import { type SentRecord, UnwrittenRecords } from "../../task/unwritten-records.ts";
import type { TopologyDefinition } from "../../topology/definition.ts";
import type { Topology } from "../../topology/topology.ts";
import { consumerSettings } from "../client-settings.ts";
import { AtLeastOnce, type Commits, ExactlyOnce } from "../commits.ts";
import { GlobalTables } from "../global-tables.ts";
import { groupTopology, type TaskPart } from "../group-topology.ts";
import { InputOffsets } from "../input-offsets.ts";
import { clientOptionsOf, type KafkaStreamsOptions, type ResolvedOptions, resolveOptions } from "../options.ts";
import { ProcessedRecords } from "../processed-records.ts";
import { RecordPreparation } from "../record-preparation.ts";
import { RunningTask, taskName } from "../running-task.ts";
import { StandbyTasks } from "../standby-tasks.ts";
import { StateDirectory } from "../state-directory.ts";
import type { TellStoreEvent } from "../store-listeners.ts";
import type { TaskGroup } from "../task-group.ts";
import { TaskInputs } from "../task-inputs.ts";
import { TaskManager } from "../task-manager.ts";
import { patternSources, TaskParts } from "../task-parts.ts";
import { TaskSet } from "../task-set.ts";
import { TaskStates } from "../task-states.ts";
import { TombstoneRetention } from "../tombstone-retention.ts";
import type { TaskClaims } from "./task-claims.ts";

/**
 * How many bytes of a partition a consumer fetches at once, unless the program sets `partitionBytesMax`. This is a quarter of a plain consumer's default:
 * fetched bytes that wait long for their task are freed only by a full garbage collection, and would take much of a small application's memory.
 */
const partitionBytesMax = 256 * 1024;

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
  /** Reports an event to the program's listeners, such as a `StateRestoreListener`. */
  readonly tell: TellStoreEvent;
}

export interface ThreadParts {
  readonly options: ResolvedOptions;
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
  const { applicationId, cacheBytesMax = cacheBytesDefault, logger = silentLogger, ports } = streams;
  const { bufferedRecordsMax, commitIntervalMs, isExactlyOnce, stateCleanupDelayMs, stateDirectory } = options;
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
  const membership = {
    ...client,
    endpoint: streams.applicationServer,
    groupId: applicationId,
    processId: place.processId,
    topology: topologyOf(parts.list),
  };
  const copiedOffsets = () => new Map(standbys.tasks.map((task) => [task.name, task.changelogOffsetSum]));
  const isClassic = groupProtocolOf(streams.groupProtocol, definition) === "classic";
  if (!isClassic && streams.standbyReplicas !== undefined)
    logger.warn(
      { standbyReplicas: streams.standbyReplicas },
      `standbyReplicas has no effect with the group protocol "streams": set streams.num.standby.replicas of the group ${applicationId} instead`,
    );
  const group: TaskGroup = isClassic
    ? new ClassicStreamsMember({ ...membership, standbyReplicas: streams.standbyReplicas, copiedOffsets })
    : new StreamsMember(membership);
  const isolationLevel = isExactlyOnce ? "read_committed" : "read_uncommitted";
  const newConsumer = (kind: Parameters<typeof consumerSettings>[1]) => {
    const own = { pollRecordsMax: 1000, partitionBytesMax, ...consumerSettings(clients, kind) };
    // The consumer keeps only one fetch response per partition in advance, and not two, because bytes that wait long are freed late.
    own.partitionBufferBytes ??= own.partitionBytesMax;
    return new Consumer({ ...client, ...own, isolationLevel, autoOffsetReset: "earliest" });
  };
  const consumer = newConsumer("mainConsumer");
  const [reader, standbyReader] = [newConsumer("restoreConsumer"), newConsumer("restoreConsumer")];
  const ends = new Consumer({ ...client, ...consumerSettings(clients, "restoreConsumer") });
  const unwritten = new UnwrittenRecords(streams);
  const onNoPartition = (record: SentRecord) => unwritten.onNoPartition(record);
  const producing = { ...client, ...clients?.producer };
  const commits = isExactlyOnce
    ? new ExactlyOnce(producing, group, `${applicationId}-${randomUUID()}-1`, commitIntervalMs, onNoPartition)
    : new AtLeastOnce(producing, group, onNoPartition, (record, error) => unwritten.onRefused(record, error));
  const repartitionTopics = parts.list.flatMap((part) => (part.group.repartitionSources ?? []).map(({ name }) => name));
  const processedRecords = new ProcessedRecords(admin, new Set(repartitionTopics), logger);
  const { claims, isWorker, tell } = place;
  const directory = new StateDirectory(stateDirectory, applicationId, new FileDisk(), isWorker ? place.name : null);
  const globalTables = new GlobalTables(definition, streams, newConsumer("globalConsumer"), directory, clock, tell);
  const inputs = new TaskInputs(consumer, clock, bufferedRecordsMax, new RecordPreparation(definition, streams));
  const running = new TaskSet(clock, inputs, commits, processedRecords);
  const cache = cacheBytesMax === 0 ? null : new RecordCache(cacheBytesMax);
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
    retention: new TombstoneRetention(admin),
    clock,
    claims,
  });
  const standbys = new StandbyTasks({ states, reader: standbyReader, ends, clock, logger, tell });
  const tasks = new TaskManager({
    group,
    parts,
    inputOffsets: new InputOffsets({ group, consumer, clock, autoOffsetReset: options.autoOffsetReset }),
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
  const closing = [group, commits, processedRecords, globalTables, consumer, reader, ends, admin, directory];
  return {
    options,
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

/**
 * Returns the protocol of the application's group. The brokers cannot yet assign tasks for topics that match a pattern. So an application that reads topics by
 * a pattern uses the classic protocol. Throws a TopologyError if such an application has asked for the protocol `streams`.
 */
function groupProtocolOf(
  chosen: KafkaStreamsOptions["groupProtocol"],
  topology: TopologyDefinition,
): "streams" | "classic" {
  const [source] = patternSources(topology);
  if (source === undefined) return chosen ?? "streams";
  if (chosen !== "streams") return "classic";
  throw new TopologyError(
    `${source.name} reads topics by the pattern ${source.topics}, which the group protocol "streams" does not support: leave out groupProtocol, or set it to "classic"`,
  );
}
