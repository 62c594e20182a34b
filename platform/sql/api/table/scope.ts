// The session of SQL as the Table API uses it: it finds the columns of queries, registers the functions that they call, and starts jobs.
import type { ObjectPath } from "../../catalog/table.ts";
import { SqlError } from "../../errors.ts";
import type { RunningJob } from "../../jobs/jobs.ts";
import type { PlanColumn } from "../../plan/index.ts";
import type { Execution } from "../../session/execution.ts";
import type { LocalRunner } from "../../session/local-runner.ts";
import type { InsertNode, StatementBody } from "../../syntax/statements.ts";
import type { QueryNode } from "../../syntax/tree.ts";
import { type CalledNode, calledFunction } from "./expression.ts";
import { at } from "./nodes.ts";
import { insertText, queryText } from "./query-text.ts";

export interface TableScope {
  readonly runner: LocalRunner;
  readonly job: (id: string) => RunningJob;
  /** Returns the full path of a table or view: its catalog, its database and its name. */
  readonly pathOf: (name: string) => ObjectPath;
}

/** Searches this part of a query for functions that the program has passed to `call` without registering them, and registers them. */
export function registerCalls({ runner }: TableScope, part: unknown): void {
  if (typeof part !== "object" || part === null || part instanceof Uint8Array) return;
  const { [calledFunction]: made, path } = part as CalledNode;
  if (made !== undefined) runner.session.state.catalogs.registerFunction(path[0]!, made);
  for (const child of Object.values(part)) registerCalls({ runner } as TableScope, child);
}

/** Calls the planner. Removes the place in the text from its errors, because a query that a program has made has no text. */
export function planned<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    throw new SqlError(error.stage, error.message, null, { cause: error });
  }
}

export const columnsOf = ({ runner }: TableScope, query: QueryNode): readonly PlanColumn[] =>
  planned(() => runner.session.columns(query) as readonly PlanColumn[]);

const runBody = ({ runner }: TableScope, body: StatementBody, text: string): Execution =>
  planned(() => runner.run({ ...body, at, text }));

export const runQuery = (scope: TableScope, query: QueryNode): Execution =>
  runBody(scope, { kind: "query", query }, queryText(query));

/** Starts one job that writes the results of all these queries into their tables. */
export function runInserts(scope: TableScope, inserts: readonly InsertNode[]): RunningJob {
  const text =
    inserts.length === 1
      ? insertText(inserts[0]!)
      : `EXECUTE STATEMENT SET BEGIN\n${inserts.map((each) => `${insertText(each)};\n`).join("")}END`;
  const body: StatementBody = inserts.length === 1 ? inserts[0]! : { kind: "statementSet", inserts };
  return scope.job(runBody(scope, body, text).jobId!);
}

/** The text that EXPLAIN returns for a statement. */
export function explained({ runner }: TableScope, body: StatementBody): string {
  const statement = { ...body, at, text: "" };
  const result = planned(() => runner.session.execute({ kind: "explain", details: [], statement, at, text: "" }));
  return result.kind === "rows" ? String(result.rows[0]![0]) : "";
}
