// The results of POST /ksql, as far as our tools read them. Older servers leave out the optional members.
import type { Notice } from "@blumfeld/service/notices";

export interface FieldSchema {
  readonly type: string;
  readonly fields?: readonly FieldInfo[] | null;
  /** The elements of an ARRAY, or the values of a MAP. */
  readonly memberSchema?: FieldSchema | null;
  readonly parameters?: { readonly precision?: number; readonly scale?: number } | null;
}

export interface FieldInfo {
  readonly name: string;
  readonly schema: FieldSchema;
  readonly type?: "KEY" | "HEADER" | "SYSTEM" | null;
  readonly headerKey?: string | null;
}

export interface ListedSource {
  readonly type: "STREAM" | "TABLE";
  readonly name: string;
  readonly topic: string;
  readonly keyFormat: string;
  readonly valueFormat: string;
  readonly isWindowed: boolean;
}

/** What a query has skipped or changed for one reason. Only Blumfeld's server reports it. */
export interface Skipped {
  readonly reason: string;
  readonly count: number;
  readonly example: string;
}

/** The record at which a query fails. Only Blumfeld's server reports it, to those who may read the query's sources. */
export interface FailedRecordFacts {
  /** For RESUME … SKIP. */
  readonly id: string;
  readonly place: string;
  readonly key: string | null;
  readonly value: string | null;
  readonly error: string;
}

/** How far a query is that is being rebuilt. */
export interface RebuildFacts {
  /** The id of the query whose place it takes. */
  readonly replaces: string | null;
  /** "publishing": it has taken that place, and its rows are being copied to the table's topic. */
  readonly phase: "building" | "publishing";
  /** Offsets of its sources and of its repartition topics. The total grows while it works. */
  readonly doneCount: number;
  readonly totalCount: number;
}

/** What `blum ksql apply` does with one statement of a script. */
export interface PlanStep {
  readonly action: "unchanged" | "create" | "replace" | "rebuild" | "drop";
  /** Such as `table TOTALS`. */
  readonly subject: string;
  /** The stream or table of CREATE … AS SELECT. */
  readonly sink: string | null;
  /** The query that an unchanged statement has started. */
  readonly queryId?: string | undefined;
  /** The running queries that the statement keeps, replaces or ends. */
  readonly runningIds?: readonly string[];
  /** The columns that the statement's query names, by the topics of its sources. */
  readonly fields?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly isInsert?: boolean;
  /** The QUERY_ID of an INSERT. */
  readonly queryName?: string | undefined;
  /** Why a table is computed again. */
  readonly reason?: string | undefined;
  /** What to send, with these settings. */
  readonly statement: string;
  readonly properties: Readonly<Record<string, string>>;
  readonly warnings: readonly string[];
}

/** What surrounds a script in its project. */
export interface PlanContext {
  /** The topics and schemas that `blum apply` will create first. */
  readonly assumed?: object | undefined;
  /** The scripts that are applied before this one, each in its own session. */
  readonly earlier?: readonly string[] | undefined;
  /** The name with which new queries are marked. */
  readonly project?: string | undefined;
  /** Whether a changed table whose input has expired gets a warning instead of a refusal. The caller must show it. */
  readonly warnsOfLoss?: boolean | undefined;
}

export interface ListedQuery {
  readonly id: string;
  readonly queryString: string;
  readonly sinks: readonly string[];
  readonly sinkKafkaTopics: readonly string[];
  readonly queryType: string;
  readonly state?: string | null;
  readonly statusCount?: Readonly<Record<string, number>>;
  readonly skipped?: readonly Skipped[];
  readonly notices?: readonly Notice[];
  readonly failedRecord?: FailedRecordFacts;
  readonly rebuild?: RebuildFacts;
  /** The project that has started or last changed the query. */
  readonly project?: string;
  /** The columns that it names, by the topics of its sources. */
  readonly readFields?: Readonly<Record<string, readonly string[]>>;
}

export interface OffsetSummary {
  readonly groupId: string;
  readonly topicSummaries: readonly {
    readonly kafkaTopic: string;
    readonly offsets: readonly Readonly<
      Record<"partition" | "logStartOffset" | "logEndOffset" | "consumerOffset", number>
    >[];
  }[];
}

export interface SourceDescription extends Omit<ListedSource, "isWindowed"> {
  readonly windowType?: string | null;
  readonly fields: readonly FieldInfo[];
  /** The column of the records' time. Empty: ROWTIME. */
  readonly timestamp?: string;
  readonly partitions: number;
  readonly replication: number;
  readonly statement: string;
  readonly readQueries: readonly ListedQuery[];
  readonly writeQueries: readonly ListedQuery[];
  readonly extended: boolean;
  readonly statistics?: string;
  readonly errorStats?: string;
  readonly queryOffsetSummaries?: readonly OffsetSummary[];
  readonly sourceConstraints?: readonly string[];
}

export interface QueryDescription {
  readonly id: string;
  readonly statementText: string;
  readonly windowType?: string | null;
  readonly fields: readonly FieldInfo[];
  readonly sources: readonly string[];
  readonly sinks: readonly string[];
  readonly topology?: string;
  readonly executionPlan?: string;
  readonly overriddenProperties?: Readonly<Record<string, unknown>>;
  readonly ksqlHostQueryStatus?: Readonly<Record<string, string>>;
  readonly queryType: string;
  readonly queryErrors?: readonly {
    readonly timestamp: number;
    readonly errorMessage: string;
    readonly type: string;
  }[];
  readonly consumerGroupId?: string | null;
  readonly state?: string | null;
  readonly skipped?: readonly Skipped[];
  readonly notices?: readonly Notice[];
  readonly failedRecord?: FailedRecordFacts;
  readonly rebuild?: RebuildFacts;
}

export interface ListedTopic {
  readonly name: string;
  /** The number of replicas of each partition. */
  readonly replicaInfo: readonly number[];
  readonly consumerCount?: number;
  readonly consumerGroupCount?: number;
}

export interface FunctionVariant {
  readonly arguments: readonly { readonly name: string; readonly type: string; readonly isVariadic?: boolean }[];
  readonly returnType: string;
  readonly description?: string;
}

export interface ConnectorState {
  readonly state: string;
  readonly worker_id: string;
  readonly trace?: string | null;
}

interface Bodies {
  currentStatus: {
    commandId: string;
    commandStatus: { readonly status: string; readonly message: string; readonly queryId?: string | null };
    commandSequenceNumber: number;
  };
  streams: { streams: readonly ListedSource[] };
  tables: { tables: readonly ListedSource[] };
  queries: { queries: readonly ListedQuery[] };
  kafka_topics: { topics: readonly ListedTopic[] };
  kafka_topics_extended: { topics: readonly ListedTopic[] };
  sourceDescription: { sourceDescription: SourceDescription };
  source_descriptions: { sourceDescriptions: readonly SourceDescription[] };
  queryDescription: { queryDescription: QueryDescription };
  query_descriptions: { queryDescriptions: readonly QueryDescription[] };
  properties: {
    properties: readonly { readonly name: string; readonly scope: string; readonly value: string | null }[];
    overwrittenProperties: readonly string[];
    defaultProperties: readonly string[];
  };
  variables: { variables: readonly { readonly name: string; readonly value: string }[] };
  type_list: { types: Readonly<Record<string, FieldSchema>> };
  function_names: { functions: readonly { readonly name: string; readonly type: string; readonly category: string }[] };
  describe_function: { name: string; description: string; type: string; functions: readonly FunctionVariant[] };
  connector_info: { info: { readonly name: string } };
  drop_connector: { connectorName: string };
  connector_list: { connectors: readonly Readonly<Record<"name" | "type" | "className" | "state", string | null>>[] };
  connector_description: {
    connectorClass: string;
    status: {
      readonly name: string;
      readonly type: string;
      readonly connector: ConnectorState;
      readonly tasks: readonly (ConnectorState & { readonly id: number })[];
    };
    sources: readonly SourceDescription[];
    topics: readonly string[];
  };
  connector_plugins_list: { connectorsPlugins: readonly Readonly<Record<"className" | "type" | "version", string>>[] };
  assert_topic: { topicName: string; exists: boolean };
  assert_schema: { subject?: string | null; id?: number | null; exists: boolean };
  terminate_query: { queryId: string; wasTerminated: boolean };
  warning_entity: { message: string };
}

export type EntityType = keyof Bodies;

export type EntityOf<Type extends EntityType> = Readonly<Bodies[Type]> & {
  readonly "@type": Type;
  readonly statementText: string;
  readonly warnings?: readonly { readonly message: string }[];
};

/** A newer server may send other types too. */
export type Entity = { [Type in EntityType]: EntityOf<Type> }[EntityType];

export interface ServerInfo {
  readonly version: string;
  readonly kafkaClusterId: string;
  readonly ksqlServiceId: string;
  readonly serverStatus?: string;
}
