// Resolves functions with OVER.
import { dayMs, decimalParts, decimalText } from "@blumfeld/core/java";
import { type Place, SqlError } from "../../errors.ts";
import { isAggregate, type TypedExpression, typeAggregate } from "../../expressions/index.ts";
import type { BoundNode, ExpressionNode, PlacedCall, SelectNode, SortNode, WindowNode } from "../../syntax/tree.ts";
import {
  decimalShapeOf,
  isCharacter,
  isDateTime,
  isExact,
  isInterval,
  isNumeric,
  isTimestamp,
  orNull,
  type SqlType,
  typeText,
} from "../../types/index.ts";
import type { Whole } from "../../values/value.ts";
import type { PlanContext } from "../base/context.ts";
import { columnAt } from "../base/expression.ts";
import { makeOver, withValues } from "../logical/make.ts";
import type { OverCall, OverFrame, SortColumn } from "../logical/node.ts";
import { isPlaceName, typeOfPlaceCall } from "../logical/place-calls.ts";
import { overCalls } from "./calls.ts";
import { constantOf, countOfNode, intervalMsOf } from "./constants.ts";
import { keyOfNode } from "./node-key.ts";
import type { QueryScope } from "./query-scope.ts";
import type { Columns } from "./scope.ts";

/**
 * Adds a column to the query's rows for each function call with OVER in these expressions. The returned function finds the column for such a call. For any
 * other expression it returns null, and the caller then looks at the parts of that expression.
 */
export function computeOver(
  expressions: readonly ExpressionNode[],
  select: SelectNode,
  scope: QueryScope,
  columns: Columns,
  context: PlanContext,
): (node: ExpressionNode) => TypedExpression | null {
  const windows = new Map<string, { readonly window: WindowNode; readonly calls: Map<string, PlacedCall> }>();
  for (const call of overCalls(expressions)) {
    const window = windowOf(call.over!, select, call.at);
    // If the window has no frame, the default is ROWS for ROW_NUMBER, and RANGE for all other functions.
    const frame = window.frame === null && call.path[0]!.toUpperCase() === "ROW_NUMBER" ? "ROWS" : "";
    const windowKey = keyOfNode(
      { ...call, path: [], args: [], filter: null, isDistinct: false, over: window },
      columns,
    );
    const key = `${windowKey}${frame}`;
    const same = windows.get(key) ?? { window, calls: new Map() };
    windows.set(key, same);
    same.calls.set(keyOfNode(call, columns), call);
  }
  if (windows.size > 1 && context.settings.isStreaming) {
    const [, second] = [...windows.values()];
    throw new SqlError(
      "plan",
      "all functions with OVER must have the same window in streaming mode; without a frame, that of ROW_NUMBER differs from all others",
      second!.window.at,
    );
  }
  const results = new Map<string, TypedExpression>();
  for (const { calls, window } of windows.values()) {
    const typed = [...calls.values()].map((call) => typeCall(call, scope, context));
    const partition = window.partitionBy.map((node) => scope.type(node));
    const order = window.orderBy.map(({ value }) => scope.type(value));
    const { node, places } = withValues(scope.node, [...partition, ...order]);
    const start = node.columns.length;
    scope.node = makeOver(
      node,
      {
        partitionBy: places.slice(0, partition.length),
        orderBy: window.orderBy.map((each, at) => sortColumn(each, places[partition.length + at]!)),
        frame: frameOf(window, order[0]?.type, context),
        at: window.at,
      },
      typed.map(({ call }) => call),
      typed.map(({ type }) => type),
    );
    for (const [at, key] of [...calls.keys()].entries()) results.set(key, columnAt(scope.node.columns, start + at));
  }
  return (node) =>
    node.kind === "call" && node.over !== null ? (results.get(keyOfNode(node, columns)) ?? null) : null;
}

/** An element of ORDER BY, whose value is in the column `index`. Nulls count as the smallest values, unless NULLS FIRST or NULLS LAST is written. */
export const sortColumn = ({ isDescending, nullsFirst }: SortNode, index: number): SortColumn => ({
  index,
  isDescending,
  nullsFirst: nullsFirst ?? !isDescending,
});

function windowOf(over: WindowNode | string, { windows }: SelectNode, at: Place): WindowNode {
  if (typeof over === "string") {
    const found = windows.find(({ name }) => name === over);
    if (found === undefined) throw new SqlError("validate", `there is no window ${over} in the WINDOW clause`, at);
    return windowOf(found.window, { windows } as SelectNode, at);
  }
  if (over.base === null) return over;
  const base = windowOf(over.base, { windows } as SelectNode, at);
  return {
    ...over,
    base: null,
    partitionBy: base.partitionBy,
    orderBy: over.orderBy.length > 0 ? over.orderBy : base.orderBy,
    frame: over.frame ?? base.frame,
  };
}

function typeCall(
  call: PlacedCall,
  scope: QueryScope,
  context: PlanContext,
): { readonly call: OverCall; readonly type: SqlType } {
  const name = call.path[0]!.toUpperCase();
  if (isPlaceName(name)) {
    const args = call.args.map((arg) => scope.type(arg));
    return { call: { kind: "place", name, args }, type: typeOfPlaceCall(name, args, call.at, context) };
  }
  const plain: PlacedCall = { ...call, over: null };
  const typed = isAggregate(plain) ? typeAggregate(plain, scope) : context.functions.aggregate(plain, scope);
  if (typed === null) throw new SqlError("validate", `${name} cannot be used with OVER`, call.at);
  return { call: { kind: "aggregate", call: typed }, type: typed.type };
}

const hasDistances = (type: SqlType): boolean => isNumeric(type) || isDateTime(type) || isInterval(type);

/** The distance of a RANGE, as a decimal text. It is in days for a DATE, and in milliseconds for other times. */
function distanceOf(node: ExpressionNode, orderType: SqlType | undefined, context: PlanContext): string {
  const { type, value } = constantOf(node, context);
  if (value === null) throw new SqlError("validate", "the distance of RANGE cannot be NULL", node.at);
  if (Number.isNaN(value)) throw new SqlError("validate", "the distance of RANGE cannot be NaN", node.at);
  if (orderType !== undefined && !hasDistances(orderType)) {
    const problem = `RANGE with a distance needs a number or a time in ORDER BY, not ${typeText(orNull(orderType))}`;
    throw new SqlError("validate", `${problem}; use ROWS, or CAST the column`, node.at);
  }
  if (isInterval(type) && orderType !== undefined && isNumeric(orderType)) {
    const advice = "write the distance as a number in the unit of the column";
    context.constants.changed?.(
      `an interval is the distance of a RANGE over numbers, so it counts as milliseconds; ${advice}`,
      "",
    );
  }
  if (isInterval(type))
    return String(intervalMsOf(node, "the distance of RANGE", context) / (orderType?.kind === "DATE" ? dayMs : 1));
  if (isCharacter(type) && decimalParts(value as string) !== null) return value as string;
  if (!isNumeric(type))
    throw new SqlError(
      "validate",
      `the distance of RANGE is a number or an interval, not ${typeText(orNull(type))}`,
      node.at,
    );
  if (orderType !== undefined && isTimestamp(orderType))
    throw new SqlError("validate", "RANGE over a time takes an interval, such as INTERVAL '5' SECOND", node.at);
  return isExact(type) ? decimalText(value as Whole, decimalShapeOf(type).scale) : String(value);
}

function frameOf(
  { frame, orderBy }: WindowNode,
  orderType: SqlType | undefined,
  context: PlanContext,
): OverFrame | null {
  if (frame === null)
    return orderBy.length > 0 ? null : { unit: "ROWS", from: Number.NEGATIVE_INFINITY, to: Number.POSITIVE_INFINITY };
  const bound = (node: BoundNode): string => {
    if (!("value" in node)) {
      if (node.kind === "current") return "0";
      return node.kind === "unboundedPreceding" ? "-Infinity" : "Infinity";
    }
    const distance =
      frame.unit === "ROWS"
        ? String(countOfNode(node.value, "the distance of ROWS", context))
        : distanceOf(node.value, orderType, context);
    if (node.kind !== "preceding") return distance;
    return distance.startsWith("-") ? distance.slice(1) : distance.replace(/^\+?/, "-");
  };
  const hasDistance = [frame.from, frame.to].some((node) => node !== null && "value" in node);
  if (frame.unit === "RANGE" && hasDistance && orderBy.length > 1)
    throw new SqlError(
      "validate",
      "RANGE with a distance needs a single column in ORDER BY, because it measures the difference of that column's values",
      orderBy[1]!.value.at,
    );
  const exact = { from: bound(frame.from), to: frame.to === null ? "0" : bound(frame.to) };
  return { unit: frame.unit, from: Number(exact.from), to: Number(exact.to), exact };
}
