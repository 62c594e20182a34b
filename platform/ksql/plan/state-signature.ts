// What the state of a persistent query depends on. A query can take over the state of another only if this is equal.
import { type Field, schemaText } from "../base/columns.ts";
import { expressionText } from "../syntax/text.ts";
import { type Expression, rewritten } from "../syntax/tree.ts";
import type { Analysis } from "./analysis/analyze.ts";
import { hasExtensions, type PlanEnvironment, repartitionsAll } from "./base/environment.ts";
import type { QuerySteps } from "./query-steps.ts";
import { findsByName } from "./steps/serdes.ts";

export interface StateSignature {
  /** A description of each thing that must not change, by the name that a refusal gives it. */
  readonly aspects: Readonly<Record<string, string>>;
  /** The source's columns that a query with aggregates uses. Only ksqlDB does not let them change. */
  readonly used: string;
  /** ksqlDB replaces no query with a join or a window. */
  readonly hasJoinOrWindow: boolean;
}

const fieldsText = (fields: readonly Field[]): string =>
  schemaText(fields.map((field) => ({ ...field, part: "value" })));

const unqualified = (expression: Expression): Expression =>
  rewritten(expression, (node) => (node.kind === "column" ? { ...node, source: null } : null));

/** Describes a query's WINDOW clause for comparison, without its place in the statement (`at`). */
function windowText({ emit, window }: Analysis): string {
  if (window === null) return "none";
  const { at: _, ...bounds } = window;
  return `${JSON.stringify(bounds)}${emit === "FINAL" ? " with EMIT FINAL" : ""}`;
}

/**
 * Describes all that a query's stored state depends on, as strings that CREATE OR REPLACE compares. An aspect that does
 * not matter for this query is "none". `hasExtensions` is false if the user has asked for exactly ksqlDB's behaviour,
 * which keeps state in the source's format, and lets HAVING change.
 */
export function stateSignatureOf(analysis: Analysis, steps: QuerySteps, environment: PlanEnvironment): StateSignature {
  const { groupBy, having, joins, names, partitionBy, select, where, window } = analysis;
  const { aggregate, joinLayout } = steps;
  const { source: first } = names.sources[0]!;
  const hasJoin = joins.length > 0;
  const hasJoinOrWindow = hasJoin || window !== null;
  const listed = (expressions: readonly Expression[]) =>
    expressions.map((each) => expressionText(hasJoin ? each : unqualified(each))).join(", ");
  // When a row of a table changes, its old result is taken back. That must be the result which was once added.
  const retractsOldResults = first.type === "TABLE" && (aggregate !== null || hasJoin);
  const isJoinedTable = first.type === "TABLE" && aggregate === null && hasJoin;
  const storesInSourceFormat = !hasExtensions(environment) && aggregate !== null && !findsByName(first.formats.value);
  const aspects = {
    source: names.sources.map(({ source }) => `${source.name} on the topic ${source.topic}`).join(", "),
    "key's expressions": listed(groupBy ?? partitionBy ?? []) || "that of the source",
    aggregates:
      aggregate === null
        ? "none"
        : `${listed(aggregate.grouping.calls)}, stored as ${fieldsText(aggregate.step.stored)}`,
    "format of the state": storesInSourceFormat ? first.formats.value.name : "JSON",
    windows: windowText(analysis),
    joins: joinLayout || "none",
    "WHERE clause over a table": retractsOldResults && where !== null ? listed([where]) : "none",
    // A row that only the old condition has let through would never get its tombstone.
    "HAVING clause": hasExtensions(environment) && having !== null ? listed([having]) : "none",
    "columns of the joined tables": isJoinedTable ? listed(select.map(({ expression }) => expression)) : "none",
    "setting blumfeld.ksql.repartition": String(repartitionsAll(environment)),
    // Without a join or a window this is always "true", so that such a query may change the setting.
    "setting blumfeld.ksql.extensions": String(hasExtensions(environment) || !hasJoinOrWindow),
  };
  return { aspects, used: fieldsText(aggregate?.grouping.used ?? []), hasJoinOrWindow };
}
