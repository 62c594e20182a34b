// What a connector is: the code that reads and writes the tables whose option `connector` names it, such as `kafka` or `filesystem`. The planner asks a
// connector what it can do with a table. A job opens the table with it, to read or write rows.

import type { PositionGap } from "@blumfeld/client";
import type { Config, SinkConnector, SinkWorker, SourceConnector } from "@blumfeld/connect";
import type { Logger, Timers } from "@blumfeld/core/base";
import type { NoticeBoard, NoticeInit } from "@blumfeld/service/notices";
import type { StateStore } from "@blumfeld/state";
import type { CatalogTable, ObjectPath } from "../catalog/table.ts";
import { type RowInput, type RowKind, rowKinds, type Subtask } from "../operators/index.ts";
import type { FieldUse } from "../types/field-use.ts";
import type { SqlType } from "../types/type.ts";
import type { Value } from "../values/value.ts";
import type { ClusterLogin } from "./kafka/cluster-login.ts";
import type { RecordSkips } from "./kafka/failed-record.ts";
import type { KafkaTableOptions } from "./kafka/kafka-options.ts";
import type { ReadProof } from "./read-proof.ts";
import type { ScanFilter } from "./scan-filter.ts";
import type { Alignment } from "./watermark-options.ts";

/** A table as its connector sees it: without computed columns, and with the resolved SQL type of each other column. */
export interface ConnectedTable {
  /** Set if the query reads the `upsertOrigin` of each row, and so finds the last row of a key by itself. */
  readonly readsOrigin?: true;
  readonly path: ObjectPath;
  readonly table: CatalogTable;
  readonly columns: readonly ConnectedColumn[];
  /** The columns of the primary key, as indexes of `columns`. Empty if the table has none. */
  readonly primaryKey: readonly number[];
  /**
   * Set if the job keeps the table's rows by their primary key, and applies the source's changes to them. The source may
   * then repeat changes, and leave out old rows. `ttlMs` is `table.exec.state.ttl`.
   */
  readonly applied?: { readonly readsFromBeginning: boolean; readonly ttlMs: number };
  /** For a table that is read: the job needs no row that does not pass this. */
  readonly filter?: ScanFilter;
  /** For a table that is written: whether the query also updates or deletes rows. */
  readonly getsUpdates?: boolean;
  /** Set for INSERT OVERWRITE: the constants of the statement's PARTITION clause, by column. */
  readonly overwrites?: ReadonlyMap<string, Value> | undefined;
}

export interface ConnectedColumn {
  readonly name: string;
  readonly type: SqlType;
  /** For a column that is declared with METADATA: the key of the metadata, such as `timestamp`. Null for an ordinary column. */
  readonly metadata: string | null;
  /** For a table that is read: set if the job uses only some fields of this column. The others may be left null. */
  readonly use?: FieldUse;
}

/** What a connector can do with a table. The planner needs this for queries that read or write the table. */
export interface Abilities {
  /** The kinds of changes that come when the table is read, such as inserts only. Null: the table cannot be read. */
  readonly sends: readonly RowKind[] | null;
  /** Whether a deleted row that is read has values only in the columns of the primary key. */
  readonly deletesByKey: boolean;
  /**
   * Set if the upserts of one key may be in several splits. These are keys of `metadata`: first a record's timestamp,
   * and then what names its split.
   */
  readonly upsertOrigin?: readonly string[];
  /**
   * Set if the source is change data capture, which sends a stretch of changes again after a crash.
   * `readsFromBeginning`: whether a new job gets all changes that the other system has.
   */
  readonly repeats?: { readonly readsFromBeginning: boolean };
  /** Whether reading the table comes to an end by itself. Otherwise it goes on until the job is stopped. */
  readonly isBounded: boolean;
  /** The kinds of changes that can be written into the table. Null: the table cannot be written. */
  readonly accepts: readonly RowKind[] | null;
  /** If `accepts` is null although the connector can write: what the table lacks for that. */
  readonly whyNotWritten?: string;
  /** Whether INSERT OVERWRITE can replace the table's rows. Default: false. */
  readonly canOverwrite?: boolean;
  /** Whether its sink follows `SinkHost.replacesRows`. Default: false. */
  readonly canReplaceRows?: boolean;
  /** Whether a running query can ask the table for the rows with certain values, as a lookup join does. */
  readonly hasLookUp: boolean;
  /** The metadata that a column can be declared with (METADATA FROM …), by its key. */
  readonly metadata: ReadonlyMap<string, MetadataColumn>;
}

export interface MetadataColumn {
  readonly type: SqlType;
  /** Whether the metadata can only be read, and not be written. */
  readonly isReadOnly: boolean;
}

export interface Connector {
  /** What a table's option `connector` must say to get this connector. */
  readonly name: string;
  /** Whether several subtasks can read a table together, each some of its splits. Its sources must then have `findStarts` and `save`. Default: false. */
  readonly readsInParallel?: boolean;
  /** Checks the table's options, and says what can be done with the table. Throws an `SqlError` that names every wrong option. */
  abilities(table: ConnectedTable): Abilities;
  /**
   * Opens the table to read it. `columns` are the columns that the query wants, as indexes of `table.columns`, in the order that they must have in each row.
   */
  source?(table: ConnectedTable, columns: readonly number[], host: ConnectorHost): Source;
  sink?(table: ConnectedTable, host: SinkHost): Sink;
  /** For a table that can be written in a Kafka transaction: its options, by which its job decides whether it is. */
  kafkaOptions?(table: ConnectedTable): KafkaTableOptions;
  /**
   * Opens the table for a lookup join, which asks for the rows with certain values in the columns `key`. The rows that it finds consist of the columns
   * `columns`. Both are indexes of `table.columns`.
   */
  lookUp?(table: ConnectedTable, key: readonly number[], columns: readonly number[], host: ConnectorHost): LookUp;
  /** If a connector of Kafka Connect stands behind the table: its declared settings, which say where they lead, and their values. */
  plugin?(table: ConnectedTable, operation: "read" | "write"): TablePlugin | Promise<TablePlugin>;
}

export interface TablePlugin {
  readonly connector: SourceConnector | SinkConnector;
  readonly config: Config;
}

/** What a job provides to the connectors of its tables. */
export interface ConnectorHost {
  readonly logger: Logger;
  readonly timers: Timers;
  /** Returns the time of the wall clock, in milliseconds since 1970. */
  now(): number;
  /** The setting `table.local-time-zone`. */
  readonly timeZone: string;
  /** A random number from 0 up to, but not including, 1. */
  random(): number;
  /** Whether the rows go to a client, as for a SELECT. Such a job must leave the positions of other readers alone. */
  readonly isQuery?: boolean | undefined;
  /** Outputs a line of the connector `print`. */
  print(line: string): void;
  /** Counts a row that the connector has left out, for example because it cannot be decoded. `sample` describes the row in the job's status. */
  dropped(reason: string, sample: string): void;
  /** Counts a value that does not fit its column and was read as another one, such as null. `sample` is the value's text. */
  changed(reason: string, sample: string): void;
  /** Tells the user why nothing happens at the moment, for example that a server does not answer. */
  warn?(message: string): void;
  /** Where a connector of Kafka Connect says that data of this table is missing, repeated or doubtful. */
  readonly notices?: NoticeBoard | undefined;
  /** Raises a notice in a thread that has no `notices`. */
  readonly onNotice?: ((notice: NoticeInit) => void) | undefined;
  /** Shows what a task of such a connector reports about itself. Null: it reports nothing any more. */
  readonly onReport?: ((task: number, notice: string | null) => void) | undefined;
  /** Raises the notice for a gap in a topic that the job reads. Resolves when it is stored. */
  readonly onGap?: ((gap: PositionGap) => Promise<void>) | undefined;
  readonly offsetMark?: OffsetMark | undefined;
  /** Set for a job that an earlier release has stored. It reads aborted records, and only records advance its time. */
  readonly hasOldDefaults?: boolean | undefined;
  /** Set for a job of release 0.5. Idle time also closes its windows, unless the table says otherwise. */
  readonly advancesIdleWindows?: boolean | undefined;
  readonly skips?: RecordSkips | undefined;
  /** Raises the notice for a table that has stopped. Rejects if the job has to fail instead. */
  readonly onStop?: ((stop: TableStop) => Promise<void>) | undefined;
  /** The login of the job's user, for tables that name the gateway's cluster and have none of their own. */
  readonly login?: ClusterLogin | undefined;
  /** Rejects if the job's user may not use this file. Missing: the job may use all files. */
  readonly checkFile?: ((path: string, operation: "read" | "write") => Promise<void>) | undefined;
  /** The gateway's catalog, and the check of places that a catalog names. Missing: no gateway runs the job. */
  readonly gateway?: TableGateway | undefined;
}

/** The metadata of the group offsets that a job with state commits. */
export interface OffsetMark {
  readonly text: string;
  /** Whether a job without that state is refused if it would begin at such an offset. */
  readonly isBinding: boolean;
}

export interface TableGateway extends Pick<SinkWorker, "catalog" | "requirePlace"> {
  /** The values of these stored secrets. Rejects if the job's user may not use one of them. */
  readonly secrets?: (names: readonly string[]) => Promise<ReadonlyMap<string, string>>;
}

export interface SinkHost extends ConnectorHost {
  /** The job's name, rewritten with letters, digits and `-` only. It stays the same when the job is started again. */
  readonly jobName: string;
  /** The job's own id, with 32 hexadecimal digits. No other job ever has it. */
  readonly jobId: string;
  /** The number of this sink among the sinks of the job. */
  readonly number: number;
  /**
   * Takes a checkpoint before its time. The promise does not reject: a failure ends the run. Null: no checkpoint can be
   * taken now. Missing: the job takes no checkpoint before its end.
   */
  readonly checkpointEarly?: (() => Promise<void> | null) | undefined;
  /** Call this when rows have been written that readers see only after the next checkpoint. */
  readonly onUncommitted?: (() => void) | undefined;
  /** Call this for a row that a crash would add a second time, although the table has not asked for at-least-once. */
  readonly onRepeatable?: (() => void) | undefined;
  /** Await this before a transaction is committed without a checkpoint, so that a restart reports the repeated rows. */
  readonly onEarlyCommit?: (() => Promise<void>) | undefined;
  /** Set if a Kafka table that names no guarantee is written in the job's transaction. */
  readonly defaultTransaction?: DefaultTransaction | null | undefined;
  /** Whether the job can take no checkpoint at present, as during a database's snapshot. */
  readonly isIndivisible?: (() => boolean) | undefined;
  /** Set if the job's results replace all rows that the table had before the job's first checkpoint. */
  readonly replacesRows?: boolean | undefined;
  /** Set if the table had another query before. Then even an empty table is a result, which its readers keep meanwhile. */
  readonly isRecomputed?: boolean | undefined;
  /** Returns a store on disk that ends with the run. Throws if it has no room for so many more bytes. */
  readonly scratch?: ((bytes: number) => Pick<StateStore, "get" | "range" | "restore">) | undefined;
  /** Returns the object that the job's sinks share under this name, such as the writer of a Kafka transaction. The first call creates it. */
  shared<Shared>(name: string, create: () => Shared): Shared;
}

/** What a source calls to deliver its rows to the query. */
export interface SourceOutput {
  /**
   * Opens a split: a part of the source that has an order of its own, such as a Kafka partition. Its name must be the same after a restart. Each split has its
   * own watermark. The query uses the lowest of them, but ignores splits that have ended or are idle. Returns the position at which the source must go on in
   * this split, from the last checkpoint; null if the split is new.
   */
  open(split: string): number | null;
  /**
   * Delivers the rows of a split that come before `position`. Calls `push` at once or, if a checkpoint is being taken, after the checkpoint. `push` must send
   * all these rows before it returns. So a checkpoint has either both the rows and the new position, or neither. Resolves when the source may deliver more: if
   * a sink is full, when that sink has room again.
   */
  deliver(split: string, position: number, push: (input: RowInput) => void): Promise<void>;
  /** Call this within `push` if it has sent only the rows before `position`. A restart continues the split there. */
  stopAt?(split: string, position: number): void;
  /** Says that all records were delivered that a split had at this time. Only for `Source.reportCatchUps`. */
  onCaughtUp?(split: string, timeMs: number): Promise<void>;
  /** Ends a split, such as a Kafka partition: no more rows will come from it. Resolves when the query has been told. */
  end(split: string): Promise<void>;
  /** Numbers that each checkpoint stores beside the positions. Only a split's own subtask sets those about it. */
  readonly notes?: { get(name: string): number | null; set(name: string, value: number): void };
  /** Missing: the source reads all splits. Otherwise it reads only those that belong to this subtask. */
  readonly share?: SourceShare | undefined;
  /** Updates what the job knows about how far the source has read. Missing: the job does not prove its freshness. */
  readonly report?: ((news: Partial<ReadProof>) => void) | undefined;
}

/** Says that a table of changes takes no more of them, because it cannot follow one. The job's other tables continue. */
export interface TableStop {
  readonly path: ObjectPath;
  /** Tells the parts of one table apart, such as its partitions. */
  readonly split: string;
  /** What has happened, and the next step. */
  readonly cause: string;
}

export interface SourceShare extends Subtask {
  /** Says that the subtask has opened the splits with which it begins. If it has none, the watermark does not wait for it. */
  onOpened(): Promise<void>;
}

export interface Source {
  /**
   * Reads rows until the source ends, or until `signal` aborts because the job stops. `saved` is what `save` has returned for the last checkpoint; null if
   * there is nothing.
   */
  run(output: SourceOutput, signal: AbortSignal, saved: Uint8Array | null): Promise<void>;
  /**
   * Called once, before several subtasks read the table together. Decides for all of them where the splits begin and end. Returns the first position of each
   * split for which `positionOf` has none. Each subtask's `run` then gets what `save` returns after this call.
   */
  findStarts?(
    positionOf: (split: string) => number | null,
    saved: Uint8Array | null,
  ): Promise<ReadonlyMap<string, number>>;
  /** Called in each subtask when a checkpoint begins. */
  beforeCheckpoint?(): void;
  /** Called at each checkpoint. Returns what the source has to remember, besides the positions of its splits, to go on after a restart. */
  save?(): Uint8Array;
  /** Called when the checkpoint of the last `save` is stored. From then on the job never needs rows from before that checkpoint again. */
  saved?(): Promise<void> | void;
  /**
   * False: after a restart, the source could not continue from its present position. The job then takes no checkpoint until this is true again. Default: true.
   */
  readonly isDivisible?: boolean;
  /** The table's own value of `table.exec.source.idle-timeout`. Null or missing: that setting counts. */
  readonly idleTimeoutMs?: number | null;
  /** Whether the table's watermark advances while all its splits are idle. Default: false. */
  readonly advancesWhenIdle?: boolean | "unless-windowed";
  /** Asks the source, before it runs, to call `onCaughtUp` several times in each `idleMs`. Returns whether it will. */
  reportCatchUps?(idleMs: number): boolean;
  /** Whether the split has records that were not delivered yet. Such a split does not become idle. Default: false. */
  hasBacklog?(split: string): boolean;
  /** Null or missing: the source's splits are read without regard to their watermarks. */
  readonly alignment?: Alignment | null;
  /** For a source with `alignment`: stops fetching from exactly these splits, until the next call. */
  holdBack?(splits: ReadonlySet<string>): void;
  /** The source's lag: how many records the other system has that were not read yet. Getting it sends no request. Null or missing: it is not known. */
  readonly pendingRecords?: number | null;
}

/**
 * Writes rows into another system. For each checkpoint, the job calls `prepare`, stores the result together with the query's state, and then calls `commit`.
 * After a failure the job goes on from its last checkpoint. So `open` finishes the commit that `prepare` has begun for that checkpoint, and removes rows that
 * were written after it.
 */
export interface Sink extends RowInput {
  /** Must not write to the other system, because it is called even while the gateway's lease has lapsed. */
  onWatermark(time: number): void;
  /** Makes the table known to the other system. Called before the transaction and the sink are opened. */
  declare?(): Promise<void>;
  /** `prepared`: what `prepare` returned for the checkpoint from which the job goes on. Null at the first start. */
  open(prepared: Uint8Array | null): Promise<void>;
  /** Returns null if the sink takes more rows now, otherwise a promise that resolves when it has room again. */
  room(): Promise<void> | null;
  /** Resolves when the rows that came before this call can no longer be lost. Returns what `open` needs to finish their commit after a failure. */
  prepare(): Promise<Uint8Array | null>;
  /** Makes the prepared rows visible to readers. */
  commit(): Promise<void>;
  /**
   * Whether the sink holds rows that will replace all of the table's at the next checkpoint. The job takes none until it
   * has caught up with its input. Default: false.
   */
  readonly isStaging?: boolean;
  /** The files with rows that readers cannot see even after `commit`, because they are still growing. */
  readonly hiddenFiles?: readonly string[];
  /** How long a file stays hidden. */
  readonly hiddenMsMax?: number;
  /** The transaction of the other system in which the sink writes its rows. Null if the sink needs none, or if rows may be written twice after a failure. */
  readonly transaction: SinkTransaction | null;
  /** Closes the sink. Rows that came after the last call of `prepare` are lost. */
  close(): Promise<void>;
  /** Frees the rows that would outlast `close`. It is called when the job has failed because the heap is full. */
  discard?(): void;
}

/**
 * A transaction in another system, such as Kafka. Each commit also stores the number of the job's checkpoint in that system. So after a failure in the middle
 * of a commit, the job can ask the system which checkpoint was committed last. All sinks of a job that write to one system share one transaction.
 */
export interface SinkTransaction {
  /** True if it has no rows, so that a checkpoint needs no commit. Default: false. */
  readonly isEmpty?: boolean;
  /**
   * Ends the transaction that an earlier run of the job may have left open. Returns the number of the last checkpoint that was committed; null if there is
   * none.
   */
  open(): Promise<number | null>;
  /** Commits all rows that the job's sinks have prepared, together with the number of the checkpoint. */
  commit(checkpoint: number): Promise<void>;
  /** True if `commit` has failed before it asked the system to commit, so that the rows can never count. Default: false. */
  readonly isAbandoned?: boolean;
  /** For a system that may forget the number: describes the prepared rows, for `wasCommitted`. */
  receipt?(): string;
  /** Asked about an interrupted commit if `open` has found no number. Null: the checkpoint was stored without a receipt. */
  wasCommitted?(receipt: string | null): Promise<boolean>;
}

export interface DefaultTransaction {
  /** The end of its transactional id. */
  readonly key: string;
  /** Whether another table of the transaction has asked for exactly once. */
  readonly isAskedFor: boolean;
}

export interface LookUp {
  /** Finds the rows that have these values in the key columns. */
  find(key: readonly unknown[]): Promise<readonly (readonly unknown[])[]>;
  /** Returns the rows if they are in a cache, and otherwise undefined. It is called before `find`, which takes much longer even for a cached key. */
  findAtOnce?(key: readonly unknown[]): readonly (readonly unknown[])[] | undefined;
  close(): Promise<void>;
}

/** The abilities of a connector that can only write. */
export function sinkOnly(accepts: readonly RowKind[]): Abilities {
  return { sends: null, deletesByKey: false, isBounded: false, accepts, hasLookUp: false, metadata: new Map() };
}

/** The abilities of a connector that can only read, and whose source sends nothing but inserts. */
export function insertsOnly(isBounded: boolean): Abilities {
  return {
    sends: [rowKinds.insert],
    deletesByKey: false,
    isBounded,
    accepts: null,
    hasLookUp: false,
    metadata: new Map(),
  };
}

/** A source delivers about this many rows at once, at most. Other work waits meanwhile, and a row may have to read state from the disk. */
export const stepRowsMax = 1000;
