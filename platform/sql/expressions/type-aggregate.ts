// Checks a call of an aggregate function such as `SUM(DISTINCT price) FILTER (WHERE price > 0)`, and finds its type.
import { type Place, SqlError } from "../errors.ts";
import type { AggregateDefinition } from "../functions/aggregates/definition.ts";
import { distinctOnly } from "../functions/aggregates/distinct.ts";
import { aggregateFunction } from "../functions/aggregates/index.ts";
import type { PlacedCall } from "../syntax/tree.ts";
import type { SqlType } from "../types/index.ts";
import type { Scope } from "./scope.ts";
import { typeExpression } from "./type-expression.ts";
import type { AggregateFunction, CountChanged, TypedExpression } from "./typed.ts";

export interface AggregateCall {
  readonly name: string;
  /** The arguments of the aggregate function, which are computed for each input row of the group. */
  readonly args: readonly TypedExpression[];
  readonly type: SqlType;
  readonly isDistinct: boolean;
  /** Whether Flink has the function in batch mode only. The planner then refuses it in a streaming query. */
  readonly isForBatch: boolean;
  /** Whether the function can merge two accumulators in Flink. */
  readonly canMerge: boolean;
  /** The condition of FILTER. Only rows for which it is true are given to the function. */
  readonly filter: TypedExpression | null;
  readonly at: Place;
  /**
   * Makes the aggregate function; DISTINCT is already applied in it. `retracts` says whether rows will not only be added, but also taken back: after an update
   * or a deletion, or when they leave an OVER window. The result's `retract` is null if the function cannot do that.
   */
  make(retracts: boolean, changed?: CountChanged): AggregateFunction;
}

/** Whether a call names a built-in aggregate function. */
export const isAggregate = (node: PlacedCall): boolean =>
  !node.isOperator && node.path.length === 1 && aggregateFunction(node.path[0]!.toUpperCase()) !== null;

/**
 * Checks a call of an aggregate function and finds its type. `definition` is given for a function that a user defined, and left out for a built-in one. `scope`
 * has the columns of the rows that are aggregated.
 */
export function typeAggregate(node: PlacedCall, scope: Scope, definition?: AggregateDefinition): AggregateCall {
  const name = node.path.at(-1)!.toUpperCase();
  if (node.withinGroup.length > 0)
    throw new SqlError("validate", `${name} takes the rows as they come: ORDER BY cannot stand in its call`, node.at);
  const values = node.args.filter((arg) => arg.kind !== "star" && arg.kind !== "symbol");
  const typed = (definition ?? aggregateFunction(name)!).type({
    name,
    args: values.map((arg) => typeExpression(arg, scope)),
    words: node.args.flatMap((arg) => (arg.kind === "symbol" ? [arg.name] : [])),
    node,
    at: node.at,
  });
  const filter = node.filter === null ? null : typeExpression(node.filter, scope);
  if (filter !== null && filter.type.kind !== "BOOLEAN")
    throw new SqlError("validate", "FILTER takes a condition", node.filter!.at);
  const types = typed.args.map((arg) => arg.type);
  return {
    name,
    args: typed.args,
    type: typed.type,
    isDistinct: node.isDistinct,
    isForBatch: typed.isForBatch === true,
    canMerge: typed.canMerge !== false,
    filter,
    at: node.at,
    make(retracts, changed) {
      const fn = typed.make(retracts, changed);
      return node.isDistinct ? distinctOnly(fn, types) : fn;
    },
  };
}
