// What the planner tells the expressions: what their names mean, and where their errors are reported.
import type { RunContext, TypedExpression } from "@blumfeld/sql/expressions";
import type { QuerySettings } from "../base/query-settings.ts";
import type { SqlType } from "../base/types.ts";
import type { ExpressionOf, TypeNode } from "../syntax/tree.ts";

export interface Scope {
  /** Finds a column. Throws an SqlError if it is unknown or ambiguous. */
  column(node: ExpressionOf<"column">): TypedExpression;
  /** Replaces the names that CREATE TYPE has defined. Throws an SqlError for an unknown one. */
  type(node: TypeNode): SqlType;
  readonly settings: QuerySettings;
}

/** What expressions get from outside while a query runs. */
export interface RowContext extends Pick<RunContext, "now" | "random"> {
  /**
   * Reports a failure that does not fail the whole expression, or a value that was not kept: an element that became
   * null, or a value beyond the limit of COLLECT_LIST.
   */
  report(error: unknown): void;
}
