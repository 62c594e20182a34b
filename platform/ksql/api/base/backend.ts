// What the REST API needs from the rest of a server. A server implements this on a cluster (server/), and tests do it
// in memory (tester/). Refusals are an SqlError (status 400) or an HttpError.

import type { Notice, User } from "@blumfeld/service";
import type { Row } from "@blumfeld/sql/values";
import type { Properties, QuerySettings } from "../../base/query-settings.ts";
import type { Catalog, PersistentQuery } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import type { FailedRecordFacts, RebuildFacts } from "../../client/entities.ts";
import type { Change, Cluster, EncodedRecord } from "../../engine/index.ts";
import type { Functions } from "../../functions/index.ts";
import type { PulledRows, PullPlan, PushPlan, QueryRun } from "../../plan/index.ts";

export interface Backend {
  readonly serviceId: string;
  readonly clusterId: string;
  readonly functions: Functions;
  /** The server's own values of the settings that a request may change. */
  readonly defaults: Properties;
  /** The catalog after the commands that this server has read. */
  readonly catalog: Catalog;
  /** Resolves when this server has applied the command with this sequence number. Rejects if that takes too long. */
  reached(sequenceNumber: number, signal: AbortSignal): Promise<void>;
  /** Throws if a request may not set this setting, or not to this value. */
  checkProperty(name: string, value?: string): void;
  health(): Promise<Readonly<Record<"metastore" | "kafka" | "commandRunner", boolean>>>;
  /** For expressions outside of running queries, such as those of INSERT … VALUES. */
  runOf(logger: string): QueryRun;
  /** Acts as a user. Each call checks the user's permissions. */
  as(user: User): Access;
}

export interface Access {
  readonly cluster: Cluster;
  /** The names of the catalog's sources that the user may see. The user sees a query if all its sources and its sink are. */
  visibleSources(catalog: Catalog): Promise<ReadonlySet<string>>;
  /** Whether the user owns a source and its query. Default: yes. */
  owns?(source: string): boolean;
  /** Rejects if the user may not make this change to this catalog, or if a limit forbids it. Nothing is changed. */
  check(change: Change, catalog: Catalog): Promise<void>;
  /**
   * Calls `prepare` with the catalog after all stored commands, and again if another server stores one meanwhile.
   * Checks the change, creates what it needs, stores its command, and deletes what it drops. Resolves when this server
   * has applied the command.
   */
  change(prepare: (catalog: Catalog, queryNumber: number) => Promise<Change>): Promise<StoredChange>;
  /** The last command of each id that the user may see. */
  commandStatuses(): Promise<ReadonlyMap<string, { readonly statement: string; readonly queryId: string | null }>>;
  produce(records: readonly EncodedRecord[]): Promise<void>;
  /** Resolves when the query is accepted. */
  pull(plan: PullPlan, request: QueryRequest): Promise<PulledRows>;
  /**
   * Resolves when the query runs: it will not miss a record that is written afterwards. The query ends when the
   * iteration ends or the signal aborts. The caller applies LIMIT.
   */
  push(plan: PushPlan, request: QueryRequest): Promise<PushQuery>;
  /** Ends a push query of any server. Resolves with false if the user has none with this id. */
  closePush(id: string): Promise<boolean>;
  /** The push queries that the user may see, on all servers. */
  pushQueries(): Promise<readonly PushFacts[]>;
  /** What the servers say about these queries, by their ids. */
  queryFacts(queries: readonly PersistentQuery[]): Promise<ReadonlyMap<string, QueryFacts>>;
  /** How far a query has read. */
  offsets(query: PersistentQuery): Promise<GroupOffsets>;
  /** The topics that the user may see. The consumers are counted only with `isExtended`. */
  topics(isExtended: boolean): Promise<readonly ListedTopic[]>;
  /** A topic's records, until the signal aborts. Resolves when the reading has begun. */
  records(topic: string, isFromBeginning: boolean, signal: AbortSignal): Promise<AsyncIterable<readonly RawRecord[]>>;
  /** Calls Kafka Connect's REST API as the user. `path` is escaped already. */
  connect(method: "GET" | "POST" | "DELETE", path: string, body?: unknown): Promise<{ status: number; body: unknown }>;
  /** The server's settings for SHOW PROPERTIES, without secrets. */
  properties(): Promise<readonly ListedProperty[]>;
  /** ALTER SYSTEM: changes a default for all servers. Resolves with the command's sequence number. */
  alterSystem(name: string, value: string, statement: string): Promise<number>;
  /** The member `clusterStatus` of GET /clusterStatus. */
  clusterStatus(): Promise<object>;
  /** POST /ksql/terminate: ends all queries, and deletes the command topic and the sinks whose topics match a pattern. */
  terminateCluster(topicPatterns: readonly string[]): Promise<void>;
}

export interface StoredChange extends Change {
  /** The offset in the command topic. -1 if the change has no command. */
  readonly sequenceNumber: number;
}

export interface QueryRequest {
  readonly statement: string;
  readonly settings: QuerySettings;
  readonly signal: AbortSignal;
}

export interface PushedRow {
  readonly row: Row;
  readonly isTombstone: boolean;
}

export interface PushQuery {
  readonly id: string;
  readonly rows: AsyncIterable<readonly PushedRow[]>;
}

export interface PushFacts {
  readonly id: string;
  readonly statement: string;
  readonly sources: readonly Source["name"][];
  /** `host:port` of its server. */
  readonly host: string;
}

export type QueryState = "RUNNING" | "ERROR" | "PAUSED" | "UNRESPONSIVE";

export interface QueryFacts {
  readonly groupId: string;
  /** By `host:port`. */
  readonly states: Readonly<Record<string, QueryState>>;
  readonly errors: readonly {
    readonly timestamp: number;
    readonly errorMessage: string;
    readonly type: "USER" | "SYSTEM" | "UNKNOWN";
  }[];
  /** The records that the query has read since its servers started. */
  readonly processedCount: number;
  /** What it has skipped or changed in that time, by reason, each with its latest example. */
  readonly skipped: readonly { readonly reason: string; readonly count: number; readonly example: string }[];
  /** The gaps in its input that nobody has dismissed. */
  readonly notices: readonly Notice[];
  readonly failedRecord?: FailedRecordFacts | undefined;
  readonly rebuild?: RebuildFacts | undefined;
}

export interface GroupOffsets {
  readonly groupId: string;
  readonly topicSummaries: readonly {
    readonly kafkaTopic: string;
    readonly offsets: readonly Readonly<
      Record<"partition" | "logStartOffset" | "logEndOffset" | "consumerOffset", number>
    >[];
  }[];
}

export interface ListedTopic {
  readonly name: string;
  /** The number of replicas of each partition. */
  readonly replicaInfo: readonly number[];
  readonly consumerCount?: number;
  readonly consumerGroupCount?: number;
}

export interface RawRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

export interface ListedProperty {
  readonly name: string;
  readonly value: string | null;
  /** Whether a request may set it. */
  readonly isPerQuery: boolean;
  readonly isDefault: boolean;
}
