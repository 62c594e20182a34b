// What the planner tells the expressions: what their names mean, and where their errors are reported.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { QuerySettings } from "../base/query-settings.ts";
import type { SqlType } from "../base/types.ts";
import type { Functions } from "../functions/index.ts";
import type { ExpressionOf, TypeNode } from "../syntax/tree.ts";

export type { RowContext } from "../functions/index.ts";

export interface Scope {
  /** Finds a column. Throws an SqlError if it is unknown or ambiguous. */
  column(node: ExpressionOf<"column">): TypedExpression;
  /** Replaces the names that CREATE TYPE has defined. Throws an SqlError for an unknown one. */
  type(node: TypeNode): SqlType;
  readonly settings: QuerySettings;
  readonly functions: Functions;
}
