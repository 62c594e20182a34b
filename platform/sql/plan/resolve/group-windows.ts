// Resolves the old way to group by windows: GROUP BY TUMBLE(ts, INTERVAL '5' MINUTE), where TUMBLE_START(…) and TUMBLE_END(…) return the window.
import { isDeepStrictEqual } from "node:util";
import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import type { ExpressionNode } from "../../syntax/tree.ts";
import { isTimestamp } from "../../types/index.ts";
import type { PlanColumn } from "../base/column.ts";
import type { PlanContext } from "../base/context.ts";
import { columnAt } from "../base/expression.ts";
import type { WindowAggregateNode, WindowSpec } from "../logical/node.ts";
import { intervalMsOf } from "./constants.ts";
import type { QueryScope } from "./query-scope.ts";

const names = new Set(["TUMBLE", "HOP", "SESSION"]);

/** As in Flink, an event time that has passed through GROUP BY or DISTINCT still counts. Late rows are dropped. */
const isWindowTime = ({ shownTime, time }: PlanColumn): boolean => time !== null || shownTime === "event";

/** The window that an expression of GROUP BY stands for; null if it is an ordinary expression. */
export function groupWindowOf(node: ExpressionNode, scope: QueryScope, context: PlanContext): WindowSpec | null {
  if (node.kind !== "call" || node.isOperator || node.path.length !== 1) return null;
  const name = node.path[0]!.toUpperCase();
  if (!names.has(name)) return null;
  const kind = name as "TUMBLE" | "HOP" | "SESSION";
  const [time, first, second] = node.args;
  if (time === undefined || first === undefined || (kind === "HOP") !== (second !== undefined))
    throw new SqlError(
      "validate",
      kind === "HOP" ? "write HOP(time, slide, size)" : `write ${kind}(time, ${kind === "SESSION" ? "gap" : "size"})`,
      node.at,
    );
  const typed = scope.type(time);
  // In batch mode there are no time attributes, so windows can use any timestamp.
  const isTime = context.settings.isStreaming
    ? typed.kind === "column" && isWindowTime(scope.node.columns[typed.index]!)
    : isTimestamp(typed.type);
  if (typed.kind !== "column" || !isTime)
    throw new SqlError("validate", `${kind} needs a time attribute: a column with a WATERMARK, or PROCTIME()`, time.at);
  const stepMs = intervalMsOf(first, `the ${kind === "HOP" ? "slide" : "size"} of a window`, context);
  return {
    kind,
    timeColumn: typed.index,
    sizeMs: second === undefined ? stepMs : intervalMsOf(second, "the size of a window", context),
    stepMs,
    offsetMs: 0,
    partitionBy: [],
  };
}

/**
 * Returns the column of the aggregate to which a call such as TUMBLE_START(…) or TUMBLE_END(…) refers. Null for all other expressions. Throws an SqlError if
 * the call describes another window than GROUP BY does.
 */
export function windowPropertyOf(
  node: ExpressionNode,
  aggregate: WindowAggregateNode,
  scope: QueryScope,
  context: PlanContext,
): TypedExpression | null {
  if (node.kind !== "call" || node.isOperator) return null;
  const [name, kind, property] =
    /^(TUMBLE|HOP|SESSION)_(START|END|ROWTIME|PROCTIME)$/.exec(node.path[0]!.toUpperCase()) ?? [];
  if (property === undefined) return null;
  if (!isDeepStrictEqual(groupWindowOf({ ...node, path: [kind!] }, scope, context), aggregate.window))
    throw new SqlError("validate", `${name}(…) needs ${kind}(…) with the same arguments in GROUP BY`, node.at);
  const behind = property === "START" ? 3 : property === "END" ? 2 : 1;
  return columnAt(aggregate.columns, aggregate.columns.length - behind);
}
