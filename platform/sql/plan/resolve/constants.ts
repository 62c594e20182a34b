// Computes arguments that must be constants: sizes of windows, distances, counts.
import { type Place, SqlError } from "../../errors.ts";
import { emptyScope, foldConstants, type TypedExpression, typeExpression } from "../../expressions/index.ts";
import type { ExpressionNode } from "../../syntax/tree.ts";
import { isInteger } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import type { PlanContext } from "../base/context.ts";

export interface Constant {
  readonly type: TypedExpression["type"];
  readonly value: Value;
}

/** Computes a constant expression. */
export function constantOf(node: ExpressionNode, context: PlanContext): Constant {
  const folded = foldConstants(typeExpression(node, emptyScope), context.constants);
  if (folded.kind !== "literal") throw new SqlError("validate", "this must be a constant", node.at);
  return folded;
}

/** Computes a constant time interval, in milliseconds. `what` names the argument in errors. */
export function intervalMsOf(node: ExpressionNode, what: string, context: PlanContext): number {
  const { type, value } = constantOf(node, context);
  if (type.kind === "INTERVAL_MONTH")
    throw new SqlError(
      "plan",
      `${what} cannot be months or years, because they have no fixed length: use DAY`,
      node.at,
    );
  if (type.kind !== "INTERVAL_TIME" || value === null)
    throw new SqlError("validate", `${what} is an interval, such as INTERVAL '5' MINUTE`, node.at);
  return Number(value);
}

/** Computes a constant that must be an integer of at least 0. `what` names the argument in errors. */
export function countOfNode(node: ExpressionNode, what: string, context: PlanContext): number {
  const { type, value } = constantOf(node, context);
  const count = isInteger(type) ? Number(value) : -1;
  if (value === null || !(count >= 0)) throw notCount(what, node.at);
  return count;
}

const notCount = (what: string, at: Place): SqlError =>
  new SqlError("validate", `${what} is an integer of at least 0`, at);
