// The interfaces of Kafka Connect's connectors. A worker checks the user's configuration with `settings` and `validate`. One worker then calls `start`, and
// each task configuration that the connector returns goes to `startTask`, maybe on other workers. The calls to one task never overlap: the worker waits for one
// before it makes the next.

import type { ConsumerOptions } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { knownByMark } from "@blumfeld/core/base";
import type { LogIdentity, TableDefinition } from "@blumfeld/core/model";
import type { HomeCatalog, NoticeBoard } from "@blumfeld/service";
import type { InputMarks } from "@blumfeld/service/notices";
import type { CapturedTables, SinkCopies } from "./comparison.ts";
import type { TopicPartition } from "./partition.ts";
import type { Place } from "./place.ts";
import type { Position, SinkRecord, SourceRecord, WrittenPlace } from "./record.ts";
import type { Oversize, SourceDestinations, TableResyncs } from "./resync.ts";
import type { ConfigProblem, PluginSettings, SettingsOf } from "./settings.ts";
import type { SourceTraces, TraceAction } from "./traces.ts";

/** The settings of a connector, task or worker, as the user wrote them, but with placeholders such as `${file:…}` replaced by their values. */
export type Config = Readonly<Record<string, string>>;

/**
 * Takes the settings of a Kafka client, such as `bootstrap.servers`, and returns the client options with which it acts as
 * the connector's owner. Null if the settings name another cluster than the worker's, or a login of their own.
 */
export type OwnerLogin = (settings: ReadonlyMap<string, string>) => object | null;

interface ConnectorBase<S extends PluginSettings> {
  /** The name for `connector.class`, such as `FileStreamSource`. */
  readonly name: string;
  /** Other values of `connector.class` that select this connector: the Java classes whose configurations it can run. */
  readonly otherNames?: readonly string[];
  readonly version: string;
  readonly settings: S;
  /**
   * Checks what the definition of a single setting cannot check, such as two settings that need each other. The worker shows the problems of all settings
   * together.
   */
  validate?(settings: SettingsOf<S>, config: Config): Promise<readonly ConfigProblem[]> | readonly ConfigProblem[];
  /**
   * What the configuration leads to, where `leadsTo` of the settings cannot say it: a default, or a host and a port in
   * two settings. These places replace those of `leadsTo` for the same setting. The configuration may be invalid.
   */
  places?(config: Config): readonly Place[];
  /** Starts the connector, on one worker only. Its tasks may run on other workers. */
  start(context: ConnectorContext<S>): Promise<StartedConnector> | StartedConnector;
}

export interface StartedConnector {
  /** Returns the configurations of the connector's tasks, at most `tasksMax`. Each task gets the connector's own settings too. */
  taskConfigs(tasksMax: number): Promise<readonly Config[]> | readonly Config[];
  close?(): Promise<void> | void;
}

export interface ConnectorContext<S extends PluginSettings> {
  /** The connector's name, which the user gave it. */
  readonly connector: string;
  readonly settings: SettingsOf<S>;
  readonly config: Config;
  readonly logger: Logger;
  /** For Kafka clients that the connector creates itself. Set only if the connector has an owner. */
  readonly ownerLogin?: OwnerLogin | undefined;
  /** Tells the worker to call `taskConfigs` again, for example because the database that the connector reads has a new table. */
  readonly requestTaskReconfiguration: () => void;
  /** Marks the connector as failed. Its status shows the error. */
  readonly fail: (error: unknown) => void;
  /** True if the connector runs only to show a few records (`blum connector create --dry-run`). It must then create and change nothing. */
  readonly isDryRun?: boolean;
}

export interface SourceConnector<S extends PluginSettings = PluginSettings> extends ConnectorBase<S> {
  readonly kind: "source";
  startTask(context: SourceTaskContext<S>): Promise<SourceTask> | SourceTask;
  /**
   * Whether the source can deliver exactly once: a task that starts again at the stored offsets must not read any record a second time. Without this method
   * that is unknown: the source is at least once by default, and the worker refuses `exactly.once.support=required`.
   */
  exactlyOnceSupport?(settings: SettingsOf<S>): boolean;
  /** Whether the tasks can say themselves where a transaction ends (`transaction.boundary=connector`). */
  canDefineTransactionBoundaries?(settings: SettingsOf<S>): boolean;
  /** Settings that replace the user's in a dry run, so that the connector changes nothing and finds records soon. */
  readonly dryRunSettings?: Config;
  /** Says in a sentence what a dry run spends in the other system, if reading there is not free. Null: nothing. */
  dryRunCost?(config: Config): string | null;
  /** Checks offsets that a user wants to store. Throws if they are wrong. */
  checkOffsets?(offsets: readonly SourceOffset[], config: Config): Promise<void> | void;
  /** For a source of change records: lets `blum verify` read its tables. */
  capturedTables?(context: Pick<ConnectorContext<S>, "settings" | "config">): Promise<CapturedTables>;
  /** Lists or removes what the connector has made in its database. It is stopped before a removal. */
  traces?(config: Config, action: TraceAction): Promise<SourceTraces>;
  /** For `blum plan`: rejects if the other system would not let the connector run. `isNew`: the worker lacks it so far. */
  probe?(config: Config, isNew: boolean): Promise<void>;
}

export interface SinkConnector<S extends PluginSettings = PluginSettings> extends ConnectorBase<S> {
  readonly kind: "sink";
  startTask(context: SinkTaskContext<S>): Promise<SinkTask> | SinkTask;
  /**
   * Whether the task can take an UnparsedJson (from `@blumfeld/connect/data`) as a record's value: JSON text that the task can copy. For a sink that writes
   * JSON this is much faster. The task must also take ordinary values, because the worker cannot pass every value as an UnparsedJson.
   */
  readonly takesUnparsedJson?: boolean;
  /**
   * Whether the sink keeps copies of tables. Its change records then have `untransformed`, and it gets the truncates
   * that ExtractNewRecordState would drop, as records without a value.
   */
  readonly followsChanges?: boolean;
  /** Whether a record that comes again after a crash leaves the other system as it was, as with an upsert. Default: false. */
  ignoresRepeats?(config: Config): boolean;
  /** Defaults for the tasks' consumers. The user's settings override them. */
  consumerDefaults?(settings: SettingsOf<S>): Pick<ConsumerOptions, "isolationLevel" | "assignors">;
  /**
   * Called before the offsets of the connector's consumer group are changed. A sink that also keeps offsets in the system that it writes to changes them there
   * too.
   */
  alterOffsets?(offsets: ReadonlyMap<TopicPartition, number | null>, config: Config): Promise<void> | void;
  /** For a sink that keeps copies of tables: lets `blum verify` read them. */
  copies?(context: CopiesContext<S>): Promise<SinkCopies>;
}

export type CopiesContext<S extends PluginSettings> = Pick<SinkWorker, "catalog" | "requirePlace"> &
  Pick<ConnectorContext<S>, "connector" | "settings" | "config" | "logger">;

export interface SourceOffset {
  readonly partition: Position;
  /** Where to continue in this source partition. Null: no offset is stored, or the stored one is to be removed. */
  readonly offset: Position | null;
}

interface TaskContext<S extends PluginSettings> {
  readonly connector: string;
  /** The task's number. The tasks of a connector are numbered from 0. */
  readonly task: number;
  readonly settings: SettingsOf<S>;
  readonly config: Config;
  readonly logger: Logger;
  /** For Kafka clients that the connector creates itself. Set only if the connector has an owner. */
  readonly ownerLogin?: OwnerLogin | undefined;
  /** Aborts when the task has to end. Calls that are still waiting then, such as `poll`, must return. */
  readonly signal: AbortSignal;
  /** Where the task says that data is missing, repeated or doubtful. All tasks of the connector share it. Missing in a dry run. */
  readonly notices?: NoticeBoard;
}

export interface SourceTaskContext<S extends PluginSettings = PluginSettings> extends TaskContext<S> {
  /** The stored offsets of these source partitions, in the same order; null where there is none. */
  offsets(partitions: readonly Position[]): Promise<(Position | null)[]>;
  /** For change data capture, after `offsets`: what the previous task has sent beyond the stored offset, if anything. */
  readonly sentMark?: () => SentMark | null;
  /** For a source that reads Kafka topics, as the mirror does: what it remembers of them to find gaps. */
  readonly inputMarks?: InputMarks;
  /** Lets the task decide where its producer's transactions end. Set only if the user chose `transaction.boundary=connector`. */
  readonly transaction?: { commit(): void; abort(): void };
  /** Missing if the records go to no topics, as in a SQL job. */
  readonly destinations?: SourceDestinations;
  /** For a task that waits by itself: the user's limit for an outage, from the connector or the worker. -1: none. */
  readonly outageMsMax?: number | undefined;
  /** True if the task runs only to show a few records. It must then create and change nothing. It finds no stored offsets, and `commit` is never called. */
  readonly isDryRun?: boolean;
}

/** How far a task has sent its records. */
export interface SentMark {
  readonly offset: Position;
  /** False if the task was busy, and may have sent a little more. */
  readonly isExact: boolean;
}

export interface SourceTask {
  /** The other system's address, without secrets. The task's status names it while a call takes long. */
  readonly peer?: string;
  /**
   * Returns the next records, or an empty list if there are none now. The call may wait for records, but for no more than a second, and it must return when
   * `signal` is aborted. An error fails the task, except a RetriableError, after which the worker calls `poll` again.
   */
  poll(): Promise<readonly SourceRecord[]> | readonly SourceRecord[];
  /**
   * Called when the worker is done with a record that this task has returned. `place` says where Kafka has stored the record. It is null if a transform has
   * dropped the record, or if the record was skipped as faulty.
   */
  committed?(record: SourceRecord, place: WrittenPlace | null): void;
  /**
   * Called when Kafka has stored these source offsets and those of all earlier records. The system that the records come from may then delete what is before
   * them.
   */
  commit?(offsets: readonly SourceOffset[]): Promise<void> | void;
  /**
   * Returns the task's report about the system that it reads from: a notice for the user, if there is a problem, and figures for the metrics. Called often, so
   * it must return immediately.
   */
  report?(): TaskReport;
  /**
   * Returns a time of this machine's clock such that `poll` has returned everything that the other system had then, or
   * null if there is none yet. It is called after each poll. Without it, the connector is never shown as current.
   */
  completeUpToMs?(): number | null;
  /** True while the other system works, but does not tell where its data ends. A lack of proofs is no fault then. */
  readonly isEndHidden?: boolean;
  /** How long the task waits between two looks at its system, if that is more than a few seconds. */
  readonly pollIntervalMs?: number;
  /** Set if the task can read single tables again (`blum resync`). */
  readonly resyncs?: TableResyncs;
  /**
   * For a source of change records: called before a record is sent that is too large for Kafka. Resolves with true once
   * the task has stored a notice of the loss, and the worker then goes on without the record.
   */
  skipOversized?(record: SourceRecord, oversize: Oversize): Promise<boolean>;
  /** For change data capture: whether `offset` lies before the offset of a `SentMark`, in the same history. */
  isBefore?(offset: Position, sent: Position): boolean;
  close?(): Promise<void> | void;
}

/** What a task reports to the worker besides its records. */
export interface TaskReport {
  /**
   * A sentence for the task's status, about something that needs attention although the task runs. Null if there is
   * nothing. It is shown only while the task reports it, so a loss of data belongs in the context's `notices`.
   */
  readonly notice: string | null;
  /** For each line of `notice`: the tables that it concerns, or none if it concerns all. */
  readonly tablesByLine?: readonly (readonly string[])[];
  /** Figures for the worker's metrics. The names of the connector and the task are added to the labels. */
  readonly measures: readonly TaskMeasure[];
}

export interface TaskMeasure {
  /** The metric's name, such as `shop_queue_length`. */
  readonly name: string;
  readonly help: string;
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface SinkTaskContext<S extends PluginSettings = PluginSettings> extends TaskContext<S> {
  /** The partitions that the task has now. */
  assignment(): readonly TopicPartition[];
  /** Makes the task go on at another offset of a partition, for example because the system that it writes to knows which records it already has. */
  seek(partition: TopicPartition, offset: number): void;
  pause(partitions: readonly TopicPartition[]): void;
  resume(partitions: readonly TopicPartition[]): void;
  /** Asks the worker to commit offsets soon. */
  requestCommit(): void;
  /**
   * Reports a record that was refused by the system to which the task writes. The record goes to the dead letter queue, or the task fails, as the user has
   * configured. Resolves when the dead letter is written. Null if the worker cannot take such reports, because there is neither a dead letter queue nor a log
   * for them.
   */
  readonly report: ((record: SinkRecord, error: unknown) => Promise<void>) | null;
  /** Missing if no worker runs the task, as in a test. */
  readonly worker?: SinkWorker;
}

/** For sinks that keep offsets in the other system, and learn from that system where they write. */
export interface SinkWorker {
  /** A topic that was deleted and created again has another id. A topic that does not exist is missing. */
  describeTopics(names: readonly string[]): Promise<ReadonlyMap<string, LogIdentity & { partitionCount: number }>>;
  /**
   * Says that the sink has the records before `offset`, but the topic is a copy that has them only up to `nextOffset`,
   * or has aborted transactions from `abortedFrom` on.
   * The worker raises a notice, and passes no more records on until it is dismissed. The task itself seeks.
   */
  onDiverged?(
    gap: TopicPartition & {
      readonly offset: number;
      readonly nextOffset: number;
      readonly abortedFrom?: number | undefined;
      /** Set if it is unknown where the histories of the two topics part. */
      readonly isUncertain?: boolean | undefined;
    },
  ): void;
  /** Null unless the cluster knows the topic as a keyed table. */
  tableDefinition?(topic: string): Promise<TableDefinition | null>;
  /** The offsets of the connector's consumer group, in the order of the partitions; null where it has none. */
  committed(partitions: readonly TopicPartition[]): Promise<readonly (number | null)[]>;
  /** For each partition, whether it has records that `put` has not got. A sink that merges them waits for these. */
  hasUnread?(partitions: readonly TopicPartition[]): Promise<readonly boolean[]>;
  /** Rejects unless the connector may use a place that its configuration does not name. */
  requirePlace(place: Place): Promise<void>;
  /** The worker's catalog of Iceberg tables, with the login of the connector's owner. */
  catalog(): HomeCatalog | null;
}

export interface SinkTask {
  /** The other system's address, without secrets. The task's status names it while a call takes long. */
  readonly peer?: string;
  /**
   * True if the task has dropped records after a RetriableError, and has not stored any since. The worker then shows it
   * as waiting, although its `put` succeeds.
   */
  readonly isRecovering?: boolean;
  /**
   * For a task that stores its offsets itself: the partition has lost its records from this offset on, as in a power cut,
   * and others will come there. Called between `close` and `open`.
   */
  onTruncated?(partition: TopicPartition, offset: number): void;
  /** Called when the task gets partitions, before their first records. */
  open?(partitions: readonly TopicPartition[]): Promise<void> | void;
  /**
   * Takes records in the order of their offsets. It may keep them and write them later. After a RetriableError the worker calls it again with the same
   * records; any other error fails the task.
   */
  put(records: readonly SinkRecord[]): Promise<void> | void;
  /**
   * Offered each value of JSON without a schema before the converter, unless there are transforms. What it returns is
   * the record's value in a later `put`, if one comes. With null, the converter reads the value. It must return null for
   * bytes that `plainFromJson` would refuse, so that they fail as the converter's.
   */
  decodeJson?(bytes: Buffer): object | null;
  /**
   * Called before `put` for each record of that batch which a converter or a transform has refused, and which
   * `errors.tolerance` skips. A sink that keeps a copy learns here that it misses a change.
   */
  skipped?(place: SinkRecord["original"], reason: string): void;
  /**
   * Called before a commit. `offsets` has, for each partition, the offset after the last record that `put` has taken. Returns the offsets up to which
   * everything is safely written, and the worker commits these. Without this method, the worker calls `flush` and then commits `offsets`.
   */
  preCommit?(offsets: ReadonlyMap<TopicPartition, number>): Promise<ReadonlyMap<TopicPartition, number>>;
  /** Writes to the other system all records that `put` has taken. */
  flush?(): Promise<void> | void;
  /** For how long the task keeps records before it writes them, if its settings say so and `preCommit` does not end that. */
  readonly writeIntervalMs?: number;
  /** Called when the task loses partitions. Records that it has taken but not written are read again by the next task that gets the partition. */
  close?(partitions: readonly TopicPartition[]): Promise<void> | void;
  /** Called when the task ends. */
  stop?(): Promise<void> | void;
}

/** An error whose cause may go away by itself, such as a lost connection. The worker then makes the same call again. */
export class RetriableError extends Error {
  static {
    knownByMark(RetriableError, "RetriableError");
  }

  override name = "RetriableError";
}

/** The error of a task that has failed because of one record. Another attempt would meet the same record, so the task does not start again by itself. */
export class RecordFailure extends Error {
  static {
    knownByMark(RecordFailure, "RecordFailure");
  }

  override name = "RecordFailure";
}

/** Returns the connector unchanged, with the exact types of its settings. */
export function defineSource<const S extends PluginSettings>(connector: SourceConnector<S>): SourceConnector<S> {
  return connector;
}

/** Returns the connector unchanged, with the exact types of its settings. */
export function defineSink<const S extends PluginSettings>(connector: SinkConnector<S>): SinkConnector<S> {
  return connector;
}
