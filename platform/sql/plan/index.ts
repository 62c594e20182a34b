// Plans queries and INSERT statements, and makes the jobs that compute them.
//
//   const plan = planQuery(parseQuery("SELECT …"), context);
//   const job = plan.createJob(host);
//   job.sinks[0].connect(output);
//   job.start();
//   job.sources[0].openSplit().onRow(rowKinds.insert, row);
import type { ConnectedTable } from "../connectors/connector.ts";
import type { InsertNode } from "../syntax/statements.ts";
import type { QueryNode } from "../syntax/tree.ts";
import type { PlanColumn } from "./base/column.ts";
import { connectedTable } from "./base/connected-table.ts";
import type { PlanContext } from "./base/context.ts";
import { createJob, type Job, type JobHost, type PlannedOutput } from "./build/job.ts";
import { endlessUpserts, refuseEndlessBatch, withBoundedTopics } from "./endless-batch.ts";
import { explainPlan } from "./explain.ts";
import { growingStateWarnings } from "./growing-state.ts";
import type { LogicalNode } from "./logical/node.ts";
import { isInsertOnly } from "./physical/node.ts";
import { planSteps } from "./physical/plan-steps.ts";
import { repeatWarnings } from "./repeated-changes.ts";
import { resolveStatementQuery } from "./resolve/query.ts";
import { findRanks } from "./rules/find-ranks.ts";
import { mergeWindows } from "./rules/merge-windows.ts";
import { pruneColumns } from "./rules/prune-columns.ts";
import { pushFilters } from "./rules/push-filters.ts";
import { checkWatermarks, planSink, resolveInsert } from "./sinks/insert.ts";
import { stateShape } from "./state-shape.ts";

export { columnTypeText, type PlanColumn, plainColumn, type TimeKind } from "./base/column.ts";
export * from "./base/context.ts";
export { type PlanSettings, readPlanSettings } from "./base/settings.ts";
export type { Job, JobHost } from "./build/job.ts";

export interface Plan {
  /** The text of EXPLAIN. */
  explain(): string;
  /** What the user should know before the query starts, as sentences: for example, which steps keep more and more state. */
  readonly warnings: readonly string[];
  /**
   * Describes the state that the query's steps keep. A job can use stored state only if this description has not changed. `ofTable` returns the description for
   * a step that reads a table.
   */
  stateShape(ofTable: (table: ConnectedTable) => string): string;
  createJob(host: JobHost): Job;
}

export interface QueryPlan extends Plan {
  readonly columns: readonly PlanColumn[];
  /** Whether rows are only added to the result, and never changed. */
  readonly isInsertOnly: boolean;
  /** The groups of columns that identify a row of the result. An empty group: there is one row at most. */
  readonly keys: readonly (readonly number[])[];
}

function optimize(query: LogicalNode, { settings }: PlanContext): LogicalNode {
  const pushed = pushFilters(query);
  return pruneColumns(settings.isStreaming ? mergeWindows(findRanks(pushed)) : pushed);
}

interface WatchedContext extends PlanContext {
  readonly constantWarnings: ReadonlySet<string>;
}

/** Constant expressions are computed before there is a job that counts changed values, so the plan warns of theirs. */
function watchingConstants(context: PlanContext): WatchedContext {
  const constantWarnings = new Set<string>();
  const changed = (reason: string): void => void constantWarnings.add(`In a constant expression, ${reason}.`);
  return { ...context, constants: { ...context.constants, changed }, constantWarnings };
}

function streamingWarnings(outputs: readonly PlannedOutput[], { abilities, settings }: PlanContext): string[] {
  if (!settings.isStreaming) return [];
  const steps = outputs.map(({ step }) => step);
  return [
    ...repeatWarnings(steps, (table) => settings.appliesChanges && abilities(table).repeats !== undefined),
    ...growingStateWarnings(steps, (table) => abilities(table).isBounded, settings.stateTtlMs > 0),
  ];
}

const planOf = (outputs: readonly PlannedOutput[], context: WatchedContext, sendsBefore: boolean): Plan => ({
  warnings: [...context.constantWarnings, ...streamingWarnings(outputs, context)],
  explain: () =>
    `== Optimized Physical Plan ==\n${outputs.map(({ step }) => explainPlan(step, context.settings.isStreaming, sendsBefore)).join("\n\n")}\n`,
  stateShape: (ofTable) =>
    stateShape(
      outputs.map(({ step }) => step),
      ofTable,
    ),
  createJob: (host) => createJob(outputs, context.settings.timeZone, host),
});

/** Finds out which columns a query returns, without planning how to compute them. Throws an SqlError for unknown names and types that do not fit. */
export function describeQuery(query: QueryNode, context: PlanContext): readonly PlanColumn[] {
  return resolveStatementQuery(query, context).columns;
}

/** Plans a query. @throws SqlError with the place in the query that is wrong, or that cannot be planned. */
export function planQuery(query: QueryNode, given: PlanContext): QueryPlan {
  const context = watchingConstants(given);
  const logical = resolveStatementQuery(query, withBoundedTopics(context));
  refuseEndlessBatch(logical, context, "query");
  const steps = planSteps(optimize(logical, context), context);
  const { deletes, updates } = steps.changes;
  return {
    ...planOf([{ step: steps, table: null }], context, true),
    columns: logical.columns,
    isInsertOnly: !updates && !deletes,
    keys: [...steps.keys, ...steps.distinct],
  };
}

/** Plans INSERT statements that run as one job. A table that several of them read is read once. */
export function planInserts(nodes: readonly InsertNode[], given: PlanContext): Plan {
  const context = watchingConstants(given);
  return planOf(
    nodes.map((node) => planInsert(node, context)),
    context,
    false,
  );
}

function planInsert(node: InsertNode, context: PlanContext): PlannedOutput {
  const insert = resolveInsert(node, context);
  checkWatermarks(insert);
  refuseEndlessBatch(insert.query, context, "insert");
  // Upserts without an end have no final rows, so the sink gets their changes, or refuses them.
  if (!context.settings.isStreaming && endlessUpserts(insert.query, context) !== null)
    return planInsert(node, { ...context, settings: { ...context.settings, isStreaming: true } });
  const step = planSink(insert, planSteps(optimize(insert.query, context), context), context);
  const getsUpdates = !isInsertOnly(step.inputs[0]!.changes);
  return {
    step,
    table: { ...connectedTable(insert.path, insert.table, "write"), getsUpdates, overwrites: insert.overwrites },
  };
}
