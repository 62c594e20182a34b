// Plans a query that reads a table's state, or a stream up to its present end, and then ends.
import { assert } from "@blumfeld/core/base";
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row } from "@blumfeld/sql/values";
import { type Column, isWindowBound, keyColumns } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import type { Source } from "../../catalog/source.ts";
import { type Expression, nodesOf, type Query } from "../../syntax/tree.ts";
import { type Analysis, analyze } from "../analysis/analyze.ts";
import { Aggregator, groupingOf } from "../analysis/grouping.ts";
import { needExtensions, type PlanEnvironment, type QueryRun } from "../base/environment.ts";
import { columnNode, predicateOf, projector, scopeOf, typeCondition, usedBy } from "../base/layout.ts";
import { RecordQuery } from "../steps/record-query.ts";
import { typeColumns } from "../steps/row-steps.ts";
import { type Collector, comparatorOf, groupCollector, sortCollector } from "./collect.ts";
import { type KeyFilter, keyFilterOf, type LookUp } from "./look-ups.ts";

export interface PullPlan {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly keys: KeyFilter;
  /** Replaces the look-ups of `keys` in a plan of `planPullByKey`. */
  readonly onlyKey: LookUp | null;
  readonly records: RecordQuery;
  /** Turns the batches that `records` gives into those of the response. It stops reading at LIMIT. */
  finish(batches: AsyncIterable<readonly Row[]>, run: QueryRun): AsyncIterable<readonly Row[]>;
}

/** The part of a plan before ORDER BY. Its rows have the selected columns, then the sort keys. */
interface UnsortedPlan {
  readonly records: RecordQuery;
  readonly results: readonly TypedExpression[];
  readonly collector: ((run: QueryRun) => Collector) | null;
}

export function planPull(query: Query, environment: PlanEnvironment): PullPlan {
  checkClauses(query, environment);
  return planOf(query, analyze(query, environment, { isPersistent: false }), { appliesWhere: true }, environment);
}

/**
 * Lets the server cache one plan for all pull queries that differ only in their key. For a query that `planPull`
 * accepts and that ends with `WHERE key = literal`, it returns the function that gives the plan for another literal of
 * the same type. For any other query, it returns null.
 */
export function planPullByKey(query: Query, environment: PlanEnvironment): ((key: string | number) => PullPlan) | null {
  const analysis = analyze(query, environment, { isPersistent: false });
  const { groupBy, names, where } = analysis;
  const [key, ...others] = keyColumns(names.sources[0]!.source.columns);
  const [column, literal] = where?.kind === "comparison" && where.operator === "=" ? where.args : [];
  const endsWithWhere = groupBy === null && query.orderBy.length === 0 && query.limit === null;
  if (!endsWithWhere || others.length > 0 || column?.kind !== "column" || column.name !== key?.name) return null;
  if (literal?.kind !== "literal") return null;
  const keyKind = key.type.kind;
  const isStringKey = literal.type.kind === "VARCHAR" && keyKind === "VARCHAR";
  const isIntegerKey = literal.type.kind === "INT" && (keyKind === "INT" || keyKind === "BIGINT");
  if (!isStringKey && !isIntegerKey) return null;
  // WHERE has this query's literal, so the shared plan must not apply it. The look-up alone selects the rows.
  const plan = planOf(query, analysis, { appliesWhere: false }, environment);
  if (plan.keys.scanReason !== null) return null;
  const { columns, finish, keys, records, source } = plan;
  return (value) => {
    const onlyKey = { key: [value], startMin: 0, startMax: Number.MAX_SAFE_INTEGER };
    return { source, columns, keys, onlyKey, records, finish };
  };
}

/**
 * Puts a pull query's plan together: which keys to read, what to compute for each row (`records`), and how to group,
 * sort and limit the results (`finish`). If `appliesWhere` is false, WHERE only chooses the keys, and does not filter
 * the rows that are read.
 */
function planOf(
  query: Query,
  analysis: Analysis,
  { appliesWhere }: { readonly appliesWhere: boolean },
  environment: PlanEnvironment,
): PullPlan {
  const { groupBy, names, select, where } = analysis;
  const { source } = names.sources[0]!;
  const { settings } = environment;
  if (groupBy !== null) needExtensions(environment, "An aggregate in a pull query", query.at);
  const sortKeys = query.orderBy.map(({ expression }) => sortKeyOf(expression, analysis));
  const selected = select.map(({ expression }) => expression);
  checkSource(source, [...selected, ...sortKeys, ...(groupBy ?? []), ...(where === null ? [] : [where])], environment);
  const { collector, records, results } =
    groupBy === null
      ? plainRows(appliesWhere ? analysis : { ...analysis, where: null }, [...selected, ...sortKeys], environment)
      : groupedRows(analysis, sortKeys, environment);
  const keys = checkedKeyFilter(source, where, query, environment);
  const compare =
    sortKeys.length === 0
      ? null
      : comparatorOf(
          query.orderBy,
          results.slice(select.length).map(({ type }) => type),
        );
  const isKey = (name: string) =>
    source.type === "TABLE" &&
    groupBy === null &&
    (isWindowBound(name) || keyColumns(source.columns).some((key) => key.name === name));
  return {
    source,
    columns: select.map(({ name }, index) => ({
      name,
      type: results[index]!.type,
      part: isKey(name) ? "key" : "value",
    })),
    keys,
    onlyKey: null,
    records,
    /** Applies GROUP BY, ORDER BY and LIMIT. A collector takes all rows before it gives any. */
    finish(batches, run) {
      const grouped = collector === null ? batches : collectAll(batches, collector(run));
      if (compare === null) return query.limit === null ? grouped : withLimit(grouped, query.limit);
      const sorter = sortCollector(compare, query.limit, settings.get("blumfeld.ksql.pull.rows.max"));
      return collectAll(grouped, {
        add: sorter.add,
        // The sort keys were computed as additional columns after the selected ones, and are cut off here.
        finish: () => sorter.finish().map((row) => row.slice(0, select.length)),
      });
    },
  };
}

/** Returns the keys that a pull query has to read. Refuses a scan of a whole table if the settings forbid it. */
function checkedKeyFilter(
  { columns, formats, type, window }: Source,
  where: Expression | null,
  { at }: Query,
  environment: PlanEnvironment,
): KeyFilter {
  const { settings } = environment;
  const key = keyColumns(columns);
  // A store is sorted by the bytes of its keys. Only for a plain string is that also the order of the values.
  const isOrdered = formats.key.name === "KAFKA" && key[0]?.type.kind === "VARCHAR" && window === null;
  const usesRanges = isOrdered && settings.get("ksql.query.pull.range.scan.enabled");
  const keys = keyFilterOf(type === "TABLE" ? where : null, key, scopeOf([], environment), usesRanges);
  const readsAll = type === "TABLE" && keys.scanReason !== null && keys.range.from === null && keys.range.to === null;
  if (!readsAll || settings.get("ksql.query.pull.table.scan.enabled")) return keys;
  const nextStep = "Set ksql.query.pull.table.scan.enabled to true to allow that.";
  throw refusal(`The query must read the whole table, because ${keys.scanReason}. ${nextStep}`, where?.at ?? at);
}

/** Refuses the clauses that a pull query cannot have, and those that the settings have switched off. */
function checkClauses(query: Query, environment: PlanEnvironment): void {
  const { at, joins, limit, orderBy, partitionBy, window } = query;
  const clause =
    joins.length > 0 ? "JOIN" : window !== null ? "WINDOW" : partitionBy.length > 0 ? "PARTITION BY" : null;
  if (clause !== null)
    throw refusal(
      `A pull query cannot have ${clause}. Add EMIT CHANGES to make it a push query, or create a table with it.`,
      at,
    );
  if (orderBy.length > 0) needExtensions(environment, "ORDER BY", orderBy[0]!.expression.at);
  if (limit !== null && !environment.settings.get("ksql.query.pull.limit.clause.enabled"))
    throw refusal("LIMIT is switched off for pull queries. Set ksql.query.pull.limit.clause.enabled to true.", at);
}

/** Refuses a source that pull queries cannot read, and the system columns that they do not have. */
function checkSource(source: Source, expressions: readonly Expression[], { settings }: PlanEnvironment): void {
  if (source.type === "STREAM" && !settings.get("ksql.query.pull.stream.enabled"))
    throw refusal(
      "Pull queries on streams are switched off. Add EMIT CHANGES, or set ksql.query.pull.stream.enabled to true.",
    );
  if (source.type === "TABLE" && !source.isDerived && !source.isSource)
    throw refusal(
      `No query keeps the rows of the table ${source.name}. Declare it with CREATE SOURCE TABLE, copy it with CREATE TABLE … AS SELECT, or add EMIT CHANGES.`,
    );
  for (const node of expressions.flatMap((expression) => nodesOf(expression)))
    if (node.kind === "column" && (node.name === "ROWPARTITION" || node.name === "ROWOFFSET"))
      throw refusal(`A pull query has no column ${node.name}. Add EMIT CHANGES to make it a push query.`, node.at);
}

/** Resolves an expression of ORDER BY, which may also name a selected column by its alias or by its position. */
function sortKeyOf(key: Expression, { names, select }: Analysis): Expression {
  if (key.kind === "literal" && key.type.kind === "INT") {
    const selected = select[(key.value as number) - 1];
    if (selected !== undefined) return selected.expression;
    throw refusal(`ORDER BY ${key.value} is out of range: the result has the columns 1 to ${select.length}.`, key.at);
  }
  const named = key.kind === "column" && key.source === null ? select.find(({ name }) => name === key.name) : undefined;
  return named?.expression ?? names.qualified(key, "ORDER BY");
}

function plainRows(analysis: Analysis, expressions: readonly Expression[], environment: PlanEnvironment): UnsortedPlan {
  const records = new RecordQuery(analysis, expressions, environment);
  return { records, results: records.results, collector: null };
}

/**
 * Plans a pull query with aggregates. Each record gives its group's key and the columns that the aggregates need. The
 * collector then computes the groups, and applies HAVING and SELECT to them.
 */
function groupedRows(analysis: Analysis, sortKeys: readonly Expression[], environment: PlanEnvironment): UnsortedPlan {
  const { at, groupBy, having, names } = analysis;
  const grouping = groupingOf(analysis, having === null ? sortKeys : [...sortKeys, having], environment);
  const { calls, resultSlots } = grouping;
  assert(groupBy !== null, "the query aggregates");
  const needed = names.slots.filter(usedBy(calls));
  const records = new RecordQuery(analysis, [...groupBy, ...needed.map((slot) => columnNode(slot, at))], environment);
  const keys = records.results.slice(0, groupBy.length);
  const aggregates = grouping.aggregates(scopeOf(needed, environment));
  // HAVING, if there is one, is the last of the rewritten expressions. It is a filter, and not a column of the result.
  const results = typeColumns(grouping.results.slice(0, having === null ? undefined : -1), resultSlots, environment);
  const condition = having && typeCondition("HAVING", grouping.results.at(-1)!, scopeOf(resultSlots, environment));
  const rowsMax = environment.settings.get("blumfeld.ksql.pull.rows.max");
  const collector = (run: QueryRun): Collector => {
    const inputOf = projector(
      aggregates.flatMap(({ args }) => args),
      run,
      "Aggregate.Prepare",
    );
    const groups = groupCollector(keys, new Aggregator(aggregates, run), inputOf, rowsMax);
    const passes = condition === null ? () => true : predicateOf(condition, run, "Aggregate.HavingFilter");
    const project = projector(results, run, "Aggregate.Project");
    return { add: groups.add, finish: () => groups.finish().filter(passes).map(project) };
  };
  return { records, results, collector };
}

const batchRows = 1000;

/** Gives all rows to a collector, and then yields its results in batches. */
async function* collectAll(
  batches: AsyncIterable<readonly Row[]>,
  collector: Collector,
): AsyncIterable<readonly Row[]> {
  for await (const batch of batches) for (const row of batch) collector.add(row);
  const rows = collector.finish();
  for (let start = 0; start < rows.length; start += batchRows) yield rows.slice(start, start + batchRows);
}

async function* withLimit(batches: AsyncIterable<readonly Row[]>, limit: number): AsyncIterable<readonly Row[]> {
  let left = limit;
  if (left === 0) return;
  for await (const batch of batches) {
    yield batch.length > left ? batch.slice(0, left) : batch;
    left -= batch.length;
    if (left <= 0) return;
  }
}
