// Plans a query that writes to a topic, or that keeps a SOURCE TABLE.

import type { Row } from "@blumfeld/sql/values";
import type { FixedKeyProcessorContext, FixedKeyRecord, Topology } from "@blumfeld/streams";
import { type Column, keyColumns, schemaText, valueColumns } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import type { KeyWindow, Source } from "../catalog/source.ts";
import type { SourceType } from "../syntax/statements.ts";
import { expressionText } from "../syntax/text.ts";
import type { Query } from "../syntax/tree.ts";
import { type Analysis, analyze, selectedKeys } from "./analysis/analyze.ts";
import { querySource } from "./analysis/names.ts";
import type { PlanEnvironment, QueryRun } from "./base/environment.ts";
import { predicateOf, projector, scopeOf, typeCondition } from "./base/layout.ts";
import { builderFor, checkUnordered, placementsToWatch, type QuerySteps, querySteps } from "./query-steps.ts";
import { type StateSignature, stateSignatureOf } from "./state-signature.ts";
import { aggregateStore } from "./steps/aggregate-step.ts";
import type { PartitionCounts, Placement } from "./steps/join-steps.ts";
import {
  type Build,
  type Description,
  describeStep,
  type Key,
  keyRow,
  mapRows,
  type RowStream,
  type StoredTable,
} from "./steps/relation.ts";
import { typeColumns } from "./steps/row-steps.ts";
import { formatAllowingAppendedColumns, internalSerdes, sinkSerdes } from "./steps/serdes.ts";
import { failOnUnwritable } from "./steps/sink-limits.ts";
import { rowTimeReader } from "./steps/source-rows.ts";
import { sourceStep, sourceStore } from "./steps/source-step.ts";

export interface RunnablePlan {
  readonly description: Description;
  readonly table: StoredTable | null;
  /** The topics that the query does not repartition, although it needs all records of a key in one partition. */
  readonly placements: readonly Placement[];
  topology(run: QueryRun): Topology;
}

export interface PersistentPlan {
  readonly type: SourceType;
  /** The key columns, then the value columns. */
  readonly columns: readonly Column[];
  readonly window: KeyWindow | null;
  readonly sources: readonly Source[];
  readonly stateSignature: StateSignature;
  /** Completes the plan for a sink. `topic` gets the results; it differs from the sink's while a table is rebuilt. */
  into(sink: Source, topic?: string): RunnablePlan;
}

const projectionStore = "Project-Last";

/**
 * Plans the query of CREATE … AS SELECT or INSERT … SELECT, in two stages. The returned plan has the columns of the
 * result, from which the caller defines the sink (the stream or table that is written). The caller then passes that
 * sink to the plan's `into`, which gives the topology. The selected key columns come from the record's key, so only the
 * value columns are computed.
 */
export function planPersistent(
  query: Query,
  partitions: PartitionCounts,
  environment: PlanEnvironment,
): PersistentPlan {
  const analysis = analyze(query, environment, { isPersistent: true });
  checkPersistent(query, analysis);
  const keyIndexes = keyIndexesOf(analysis);
  const valueIndexes = analysis.select.map((_, index) => index).filter((index) => !keyIndexes.includes(index));
  if (valueIndexes.length === 0)
    throw refusal("The query selects only its key. Select a value too: AS_VALUE(k) copies a key column.", query.at);
  const steps = querySteps(analysis, valueIndexes, partitions, environment);
  // `results` are the selected value expressions, and `relation.slots` are the columns that they can read.
  const { relation, results } = steps;
  const typed = typeColumns(results, relation.slots, environment);
  const nameAt = (index: number) => analysis.select[index]!.name;
  const columns: Column[] = [
    ...keyIndexes.map((index, at) => ({
      name: nameAt(index),
      type: relation.key.fields[at]!.type,
      part: "key" as const,
    })),
    ...valueIndexes.map((index, at) => ({ name: nameAt(index), type: typed[at]!.type, part: "value" as const })),
  ];
  const project = (run: QueryRun): ((row: Row) => Row) =>
    projector(typed, run, steps.aggregate === null ? "Project" : "Aggregate.Project");
  const description = describeStep(`[ PROJECT ] ${schemaText(columns)}`, relation);
  /** Adds the query's steps and its SELECT to a topology, and returns the results as a stream. */
  const resultRecords = (build: Build): RowStream => {
    const { run } = build;
    if (relation.type === "STREAM") return mapRows(relation, {}, project).build(build) as RowStream;
    // A table's rows are kept in a store for pull queries, unless the query aggregates and so has a store already.
    // The store's format must keep old rows readable after CREATE OR REPLACE has added columns at the end.
    const storeOptions = () => {
      const format = formatAllowingAppendedColumns(relation.valueFormat);
      return { ...internalSerdes(relation.key, format, valueColumns(columns), run), store: projectionStore };
    };
    const table = relation.build(build).mapValues(project(run), steps.aggregate === null ? storeOptions() : {});
    return table.toStream() as RowStream;
  };
  const into = (sink: Source, topic = sink.topic): RunnablePlan => ({
    description: { text: `[ SINK ] ${sink.name}, to the topic ${sink.topic}`, inputs: [description] },
    table: relation.type === "STREAM" ? null : storedTableOf(steps, project, environment),
    placements: steps.placements,
    /** Builds the topology that computes the results, checks that the topic would accept them, and writes them. */
    topology(run) {
      const build = { builder: builderFor(environment), run };
      const records = withSinkTime(resultRecords(build), sink, run, environment);
      const writable = failOnUnwritable(records, { isStream: relation.type === "STREAM" }, run);
      writable.to(topic, sinkSerdes(sink, run, topic) as never);
      return build.builder.build();
    },
  });
  const sources = analysis.names.sources.map(({ source }) => source);
  return {
    type: relation.type,
    columns,
    window: relation.key.window,
    sources,
    stateSignature: stateSignatureOf(analysis, steps, environment),
    into,
  };
}

/**
 * Refuses what only a pull or a push query may have: ORDER BY, LIMIT, aggregates without GROUP BY (an empty `groupBy`),
 * and a windowed table as a source.
 */
function checkPersistent(query: Query, { groupBy, names }: Analysis): void {
  checkUnordered(query);
  if (query.limit !== null) throw refusal("A persistent query never ends, so it has no LIMIT. Remove it.", query.at);
  if (groupBy?.length === 0)
    throw refusal(
      "A table needs a key, so a persistent query with aggregates needs GROUP BY. For one group, group by a constant.",
      query.at,
    );
  const windowed = names.sources.find(({ source }) => source.type === "TABLE" && source.window !== null);
  if (windowed !== undefined)
    throw refusal(
      `A persistent query cannot read the windowed table ${windowed.source.name}. Declare its topic as a stream with WINDOW_TYPE.`,
      windowed.at,
    );
}

/** Returns where each key column is in SELECT. Refuses a query that does not select each of them exactly once. */
function keyIndexesOf(analysis: Analysis): number[] {
  return selectedKeys(analysis).map((indexes, position) => {
    if (indexes.length === 1) return indexes[0]!;
    const key = analysis.key[position]!.map(expressionText).join(" or ");
    if (indexes.length === 0) throw refusal(`${key} is a part of the result's key. Add it to SELECT.`, analysis.at);
    const names = indexes.map((index) => analysis.select[index]!.name).join(" and ");
    const { at } = analysis.select[indexes[1]!]!.expression;
    throw refusal(
      `The query selects a key column as ${names}. Select it once, and copy it into the value with AS_VALUE.`,
      at,
    );
  });
}

/**
 * Says which store has a table's rows for pull queries, and how to read them (`valuesOf`). An aggregate's store has
 * only the states of its groups, so HAVING and SELECT are applied when it is read.
 */
function storedTableOf(
  { aggregate }: QuerySteps,
  project: (run: QueryRun) => (row: Row) => Row,
  environment: PlanEnvironment,
): StoredTable {
  if (aggregate === null)
    return { store: projectionStore, isPartitionedByHash: false, valuesOf: () => (stored) => stored };
  const { having, step } = aggregate;
  const condition = having && typeCondition("HAVING", having, scopeOf(step.slots, environment));
  return {
    store: aggregateStore,
    isPartitionedByHash: step.isRekeyed,
    /** Returns the function that computes a table's row from a stored group. It gives null if HAVING excludes it. */
    valuesOf(run) {
      const resultOf = step.resultOf(run);
      const applySelect = project(run);
      const passes = condition && predicateOf(condition, run, "Aggregate.HavingFilter");
      return (stored, key) => {
        const row = resultOf(stored, key);
        return passes === null || passes(row) ? applySelect(row) : null;
      };
    },
  };
}

/** Gives the records the time of the sink's TIMESTAMP column, and drops the rows that have no valid time. */
function withSinkTime(
  records: RowStream,
  { columns, timestamp }: Source,
  run: QueryRun,
  environment: PlanEnvironment,
): RowStream {
  if (timestamp === null) return records;
  const slots = [...valueColumns(columns), ...keyColumns(columns)].map((column) => ({ ...column, source: null }));
  const timeOf = rowTimeReader(timestamp, slots, environment, run, "Sink.ApplyTimestampTransform");
  const noKey = keyColumns(columns).map(() => null);
  return records.processValues(() => {
    let context: FixedKeyProcessorContext<Key | null, Row | null>;
    return {
      init(own: typeof context) {
        context = own;
      },
      process(record: FixedKeyRecord<Key | null, Row | null>) {
        const { key, value } = record;
        // A tombstone keeps its own time. For a row without a valid one, `timeOf` logs the cause and returns -1.
        const time = value === null ? record.timestamp : timeOf([...value, ...(key === null ? noKey : keyRow(key))]);
        if (time >= 0) context.forward(record.withTimestamp(time));
      },
    };
  });
}

/**
 * Plans the query of a CREATE SOURCE TABLE, which only keeps the topic's rows in a store for pull queries, and writes
 * to no topic. A stored row has the value and header columns first, and `valuesOf` cuts off the system and key columns
 * after them. `placements` tells the server to watch that all records of a key are in one partition.
 */
export function planSourceTable(source: Source, environment: PlanEnvironment): RunnablePlan {
  // There is no SELECT, so the place in the statement is a dummy, and every column counts as used.
  const relation = sourceStep(
    querySource(source, source.name, { line: 1, column: 1, endLine: 1, endColumn: 1 }),
    () => true,
    environment,
  );
  const nonKeyCount = source.columns.length - keyColumns(source.columns).length;
  return {
    description: relation.description,
    table: { store: sourceStore, isPartitionedByHash: false, valuesOf: () => (stored) => stored.slice(0, nonKeyCount) },
    placements: placementsToWatch(
      [{ topics: [source.topic], needsHash: false }],
      { source },
      { keepsByKey: true },
      environment,
    ),
    topology(run) {
      const builder = builderFor(environment);
      relation.build({ builder, run });
      return builder.build();
    },
  };
}
