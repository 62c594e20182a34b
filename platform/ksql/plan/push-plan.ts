// Plans a query that sends its results to a client for as long as the client listens.
import type { Row } from "@blumfeld/sql/values";
import type { OffsetReset, Topology, Windowed } from "@blumfeld/streams";
import type { Column } from "../base/columns.ts";
import type { QuerySettings } from "../base/query-settings.ts";
import type { Catalog } from "../catalog/catalog.ts";
import type { KeyWindow, Source } from "../catalog/source.ts";
import { expressionText } from "../syntax/text.ts";
import type { Query } from "../syntax/tree.ts";
import { type Analysis, analyze } from "./analysis/analyze.ts";
import type { PlanEnvironment, QueryRun } from "./base/environment.ts";
import { projector } from "./base/layout.ts";
import { builderFor, checkUnordered, querySteps } from "./query-steps.ts";
import type { PartitionCounts } from "./steps/join-steps.ts";
import { RecordQuery } from "./steps/record-query.ts";
import { type Description, describeStep, type Key, keyRow, type RowStream } from "./steps/relation.ts";
import { typeColumns } from "./steps/row-steps.ts";
import type { SourceRecord } from "./steps/source-rows.ts";
import { offsetResetOf } from "./steps/source-step.ts";

/** Gets a row of the result. A tombstone has the key columns of a deleted row, and null in the others. */
export type Emit = (row: Row, isTombstone: boolean) => void;

export interface PushPlan {
  readonly columns: readonly Column[];
  readonly window: KeyWindow | null;
  readonly sources: readonly Source[];
  /** Where the query begins to read its first source. */
  readonly offsetReset: OffsetReset;
  readonly limit: number | null;
  readonly description: Description;
  topology(run: QueryRun, emit: Emit): Topology;
  /**
   * For a query that only filters and projects: runs it without a topology, on records that `sourceSerdes` has decoded.
   * Null for other queries.
   */
  readonly onRecords: ((run: QueryRun, emit: Emit) => (record: SourceRecord) => void) | null;
}

/**
 * Plans a query with EMIT. Throws an SqlError if it is refused. The plan can run as a Streams `topology` and, if it
 * only filters and projects, also directly on a consumer's records (`onRecords`). If the result is a table, a deleted
 * row is emitted as a tombstone that has only its key columns.
 */
export function planPush(query: Query, partitions: PartitionCounts, environment: PlanEnvironment): PushPlan {
  checkUnordered(query);
  const analysis = analyze(query, environment, { isPersistent: false });
  const { groupBy, joins, names, partitionBy, select } = analysis;
  const { relation, results } = querySteps(
    analysis,
    select.map((_, index) => index),
    partitions,
    environment,
  );
  const typed = typeColumns(results, relation.slots, environment);
  const tombstoneOf = relation.type === "TABLE" ? tombstoneMaker(analysis) : null;
  const onRecords = (run: QueryRun, emit: Emit) => {
    const rowsOf = new RecordQuery(
      analysis,
      select.map(({ expression }) => expression),
      environment,
    ).onRecords(run);
    return (record: SourceRecord) => {
      if (tombstoneOf !== null && record.key === null) return;
      if (record.value !== null) for (const row of rowsOf(record)) emit(row, false);
      else if (tombstoneOf !== null) emit(tombstoneOf(record.key!), true);
    };
  };
  return {
    columns: select.map(({ name }, index) => ({ name, type: typed[index]!.type, part: "value" })),
    window: relation.key.window,
    sources: names.sources.map(({ source }) => source),
    offsetReset: offsetResetOf(names.sources[0]!, environment.settings),
    limit: query.limit,
    description: describeStep(`[ PROJECT ] ${select.map(({ name }) => name).join(", ")}`, relation),
    onRecords: joins.length === 0 && groupBy === null && partitionBy === null ? onRecords : null,
    topology(run, emit) {
      const build = { builder: builderFor(environment), run };
      const project = projector(typed, run, "Project");
      const records = (
        relation.type === "STREAM" ? relation.build(build) : relation.build(build).toStream()
      ) as RowStream;
      records.foreach((key, row) => {
        if (row !== null) emit(project(row), false);
        else if (tombstoneOf !== null) emit(tombstoneOf(key!), true);
      });
      return build.builder.build();
    },
  };
}

/**
 * Whether a push query may share a consumer with others, which ksqlDB calls a scalable push query. The setting must
 * allow it, the query must only filter and project (`onRecords`) the records that arrive from now on, and exactly one
 * persistent query must write its source.
 */
export function isScalable(
  { offsetReset, onRecords, sources }: PushPlan,
  catalog: Catalog,
  settings: QuerySettings,
): boolean {
  const isSimple = onRecords !== null && offsetReset === "latest";
  return settings.get("ksql.query.push.v2.enabled") && isSimple && catalog.writersOf(sources[0]!.name).length === 1;
}

/**
 * Returns the function that makes the row for a deleted key: the selected key columns and window bounds have their
 * values, and all other columns are null.
 */
function tombstoneMaker({ key: aliases, select }: Analysis): (key: Key) => Row {
  const selected = select.map(({ expression }) => expressionText(expression));
  // After `ON A.ID = B.ID`, several expressions have the value of a key column. The first that is selected counts.
  const chosen = aliases.map((each) => each.map(expressionText).find((alias) => selected.includes(alias)));
  const getters = select.map(({ expression }, index) => {
    const name = expression.kind === "column" ? expression.name : null;
    if (name === "WINDOWSTART") return (key: Key) => (key as Windowed<Row>).window?.start ?? null;
    if (name === "WINDOWEND") return (key: Key) => (key as Windowed<Row>).window?.end ?? null;
    // The position is -1 for a column that is not a part of the key, which therefore gets null.
    const position = chosen.indexOf(selected[index]);
    return (key: Key) => keyRow(key)[position] ?? null;
  });
  return (key) => getters.map((get) => get(key));
}
