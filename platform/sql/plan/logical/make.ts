// Makes the steps of a logical plan, and derives the columns of each step from those of its inputs.
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import { bigintType, notNull, orNull, timestampType } from "../../types/index.ts";
import { type PlanColumn, plainColumn } from "../base/column.ts";
import { columnAt, timeKindOf } from "../base/expression.ts";
import type {
  AggregateNode,
  FilterNode,
  JoinKind,
  JoinNode,
  LogicalNode,
  OverCall,
  OverNode,
  ProjectNode,
  SortNode,
  UnionNode,
  WindowAggregateNode,
  WindowSpec,
  WindowTableNode,
} from "./node.ts";
import { windowBounds, windowColumnsOf } from "./window-columns.ts";

export function makeProject(
  input: LogicalNode,
  expressions: readonly TypedExpression[],
  names: readonly string[],
): ProjectNode {
  const columns = expressions.map(
    (expression, at): PlanColumn => ({
      name: names[at]!,
      type: expression.type,
      time: timeKindOf(expression, input.columns),
      ...(expression.kind === "column" && shownTimeOf(input.columns[expression.index])),
    }),
  );
  return { kind: "project", input, expressions, columns };
}

/** Keeps only these columns of the input, in this order. */
export function pickColumns(input: LogicalNode, places: readonly number[]): LogicalNode {
  if (places.length === input.columns.length && places.every((place, at) => place === at)) return input;
  return makeProject(
    input,
    places.map((place) => columnAt(input.columns, place)),
    places.map((place) => input.columns[place]!.name),
  );
}

/**
 * Adds a column for each of these expressions, unless the expression is a column already. Returns the new step, and the index of the column for each
 * expression.
 */
export function withValues(
  input: LogicalNode,
  expressions: readonly TypedExpression[],
): { readonly node: LogicalNode; readonly places: readonly number[] } {
  const added: TypedExpression[] = [];
  const places = expressions.map((expression) =>
    expression.kind === "column" ? expression.index : input.columns.length + added.push(expression) - 1,
  );
  if (added.length === 0) return { node: input, places };
  const own = input.columns.map((_, at) => columnAt(input.columns, at));
  const names = [...input.columns.map(({ name }) => name), ...added.map((_, at) => `$f${input.columns.length + at}`)];
  return { node: makeProject(input, [...own, ...added], names), places };
}

export function makeFilter(input: LogicalNode, conditions: readonly TypedExpression[]): LogicalNode {
  if (conditions.length === 0) return input;
  if (input.kind === "filter") return { ...input, conditions: [...input.conditions, ...conditions] };
  const filter: FilterNode = { kind: "filter", input, conditions, columns: input.columns };
  return filter;
}

export const nullableColumns = (columns: readonly PlanColumn[]): readonly PlanColumn[] =>
  columns.map((column) => (column.type.nullable ? column : { ...column, type: orNull(column.type) }));

export function makeJoin(
  type: JoinKind,
  left: LogicalNode,
  right: LogicalNode,
  conditions: readonly TypedExpression[],
  rest: Partial<Pick<JoinNode, "asOf" | "ttlMs" | "lookUp">> = {},
): JoinNode {
  const { asOf = null, lookUp = null, ttlMs = [null, null] } = rest;
  const leftColumns = type === "right" || type === "full" ? nullableColumns(left.columns) : left.columns;
  const rightColumns = type === "left" || type === "full" ? nullableColumns(right.columns) : right.columns;
  const columns = type === "semi" || type === "anti" ? leftColumns : [...leftColumns, ...rightColumns];
  return { kind: "join", type, left, right, conditions, asOf, lookUp, ttlMs, columns };
}

const shownTimeOf = (column: PlanColumn | undefined): Pick<PlanColumn, "shownTime"> =>
  column?.shownTime ? { shownTime: column.shownTime } : {};

const callColumns = (calls: readonly AggregateCall[], input: LogicalNode): readonly PlanColumn[] =>
  calls.map(({ args: [value], name, type }, at) => {
    const column = plainColumn(`EXPR$${at}`, type);
    if (value?.kind !== "column" || (name !== "MIN" && name !== "MAX")) return column;
    return { ...column, shownTime: input.columns[value.index]?.time ?? null };
  });

/** A group has at least one row. So the result of SUM, MIN and so on cannot be null if the values cannot, and its type becomes NOT NULL. */
function inGroup(call: AggregateCall): AggregateCall {
  const [value] = call.args;
  if (!neverEmpty.has(call.name) || call.filter !== null || value?.type.nullable !== false) return call;
  const type = notNull(call.type);
  return { ...call, type: value.type.hidesNulls === true ? { ...type, hidesNulls: true } : type };
}

/** VAR_SAMP and STDDEV_SAMP are not among these functions, although Flink counts them: they are null for a single row. */
const neverEmpty: ReadonlySet<string> = new Set([
  "SUM",
  "MIN",
  "MAX",
  "AVG",
  "FIRST_VALUE",
  "LAST_VALUE",
  "VAR_POP",
  "STDDEV_POP",
]);

export function makeAggregate(
  input: LogicalNode,
  groupBy: readonly number[],
  calls: readonly AggregateCall[],
  rest: Partial<Pick<AggregateNode, "sets" | "ttlMs">> = {},
): AggregateNode {
  const { sets = null, ttlMs = null } = rest;
  // When a query groups by window, the groups are sent in the order of the windows, so their times are in order too. A time attribute among the columns of
  // GROUP BY therefore stays a time attribute in the result.
  const isOfWindow = sets === null && windowBounds(groupBy, windowColumnsOf(input)) !== null;
  const keys = groupBy.map((place, group) => {
    const { name, shownTime, time, type } = input.columns[place]!;
    const isInAll = sets === null || sets.every((set) => set.includes(group));
    return {
      name,
      type: isInAll ? type : orNull(type),
      time: isOfWindow ? time : null,
      shownTime: time ?? shownTime ?? null,
    };
  });
  const setColumns = sets === null ? [] : [plainColumn("$e", notNull(bigintType))];
  const inGroups = groupBy.length > 0 ? calls.map(inGroup) : calls;
  const columns = [...keys, ...setColumns, ...callColumns(inGroups, input)];
  return { kind: "aggregate", input, groupBy, sets, calls, ttlMs, columns };
}

/** SELECT DISTINCT: one row for all equal rows of the input. */
export const makeDistinct = (input: LogicalNode): AggregateNode => makeAggregate(input, [...input.columns.keys()], []);

export function makeUnion(inputs: readonly LogicalNode[], columns: readonly PlanColumn[]): UnionNode {
  return { kind: "union", inputs, columns };
}

export function makeOver(
  input: LogicalNode,
  over: Pick<OverNode, "partitionBy" | "orderBy" | "frame" | "at">,
  calls: readonly OverCall[],
  types: readonly PlanColumn["type"][],
): OverNode {
  const columns = [...input.columns, ...types.map((type, at) => plainColumn(`w0$o${at}`, type))];
  return { kind: "over", input, ...over, calls, columns };
}

export function makeSort(
  input: LogicalNode,
  sort: Pick<SortNode, "orderBy" | "offset" | "limit" | "at">,
  partitionBy: readonly number[] = [],
): SortNode {
  const { at, limit, offset, orderBy } = sort;
  return { kind: "sort", input, orderBy, offset, limit, at, partitionBy, columns: input.columns };
}

/**
 * The columns `window_start`, `window_end` and `window_time`. The last one has the last moment of the window, and is a time attribute like that of the rows.
 */
function windowColumns(
  input: LogicalNode,
  { kind, timeColumn }: WindowSpec,
): readonly [PlanColumn, PlanColumn, PlanColumn] {
  const { type, ...column } = input.columns[timeColumn]!;
  // If `kind` is ROWS, the input already has the start and the end of each row's window. They were computed from event times, so `window_time` is an event time
  // too.
  const time = kind === "ROWS" ? "event" : (column.time ?? column.shownTime ?? null);
  const local = notNull(timestampType(3));
  return [
    plainColumn("window_start", local),
    plainColumn("window_end", local),
    {
      name: "window_time",
      type: type.kind === "TIMESTAMP_LTZ" ? { ...type, precision: 3, nullable: false } : local,
      time,
    },
  ];
}

export function makeWindowTable(input: LogicalNode, window: WindowSpec): WindowTableNode {
  return { kind: "windowTable", input, window, columns: [...input.columns, ...windowColumns(input, window)] };
}

export function makeWindowAggregate(
  input: LogicalNode,
  window: WindowSpec,
  groupBy: readonly number[],
  calls: readonly AggregateCall[],
): WindowAggregateNode {
  const keys = groupBy.map((place) => ({ ...input.columns[place]!, time: null }));
  const [start, end, last] = windowColumns(input, window);
  const { nullable } = input.columns[window.timeColumn]!.type;
  const columns = [...keys, ...callColumns(calls, input), start, end, { ...last, type: { ...last.type, nullable } }];
  return { kind: "windowAggregate", input, window, groupBy, calls, columns };
}
