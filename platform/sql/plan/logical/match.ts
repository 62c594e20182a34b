// What MATCH_RECOGNIZE looks for, when all names in it are resolved.

import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import type { AfterMatch, Pattern, Variables } from "../../operators/index.ts";

/** A value that is computed from several rows of a match. The expressions in it refer to the columns of a single row. */
export type MatchedValue =
  /** FIRST(A.x, offset) and LAST(A.x, offset). Null if there is no such row. */
  | {
      readonly kind: "first" | "last";
      readonly variables: Variables;
      readonly offset: number;
      readonly value: TypedExpression;
    }
  | { readonly kind: "aggregate"; readonly variables: Variables; readonly call: AggregateCall };

/**
 * An expression of DEFINE or MEASURES. First `values` are computed from the rows of the match, and then `result` is computed from `values`. Where `result`
 * refers to a column, the column's index is an index in `values`.
 */
export interface MatchExpression {
  readonly values: readonly MatchedValue[];
  readonly result: TypedExpression;
}

export interface MatchPlan {
  /** The names of the pattern's variables. Everything else refers to a variable by its index in this list. */
  readonly variables: readonly string[];
  readonly pattern: Pattern;
  readonly startsAnchored: boolean;
  /** The condition that DEFINE has for each variable. Null: there is none, so each row fits. */
  readonly defines: readonly (MatchExpression | null)[];
  readonly measures: readonly MatchExpression[];
  readonly withinMs: number | null;
  readonly after: AfterMatch;
}
