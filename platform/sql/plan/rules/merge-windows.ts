// Merges a window function such as TUMBLE in FROM and the GROUP BY window_start, window_end after it into one step. This step need not make a row for each
// window that a row belongs to.
import { SqlError } from "../../errors.ts";
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import { columnAt, columnsOf, moveColumns } from "../base/expression.ts";
import { makeFilter, makeProject, makeWindowAggregate, pickColumns } from "../logical/make.ts";
import type { AggregateNode, CorrelateNode, LogicalNode, WindowSpec } from "../logical/node.ts";
import { inputsOf, withInputs } from "../logical/walk.ts";
import { expandName, windowBounds, windowColumnsOf } from "../logical/window-columns.ts";

export function mergeWindows(node: LogicalNode): LogicalNode {
  const changed = withInputs(node, inputsOf(node).map(mergeWindows));
  return changed.kind === "aggregate" ? (windowAggregateOf(withoutSets(changed)) ?? changed) : changed;
}

/**
 * Replaces GROUPING SETS by a plain GROUP BY, if each set has the start and the end of the window. For this, the new input repeats each row for each set, with
 * the set's number. Columns of GROUP BY that do not belong to the set are null there.
 */
function withoutSets(node: AggregateNode): AggregateNode {
  const { groupBy, input, sets } = node;
  const window = windowColumnsOf(input);
  const bounds = windowBounds(groupBy, window);
  if (sets === null || bounds === null || window!.isSession) return node;
  if (!sets.every((set) => bounds.every((bound) => set.includes(groupBy.indexOf(bound))))) return node;
  const isOfWindow = (index: number): boolean =>
    window!.starts.has(index) || window!.ends.has(index) || window!.times.has(index);
  const { length } = input.columns;
  const expanded: CorrelateNode = {
    kind: "correlate",
    input,
    name: expandName,
    args: groupBy.map((index) => columnAt(input.columns, index)),
    *rowsOf(values) {
      for (const set of sets) {
        const id = groupBy.reduce((bits, _, group) => bits * 2 + (set.includes(group) ? 0 : 1), 0);
        yield [...values.map((value, group) => (set.includes(group) ? value : null)), id];
      }
    },
    conditions: [],
    keepsAll: false,
    columns: [...input.columns, ...node.columns.slice(0, groupBy.length + 1)],
  };
  return {
    ...node,
    input: expanded,
    groupBy: [...groupBy.map((index, group) => (isOfWindow(index) ? index : length + group)), length + groupBy.length],
    sets: null,
  };
}

function windowAggregateOf(node: AggregateNode): LogicalNode | null {
  const window = windowColumnsOf(node.input);
  const bounds = windowBounds(node.groupBy, window);
  if (window === null || bounds === null || node.sets !== null) return null;
  const { ends, starts, times } = window;
  const isOfWindow = (index: number): boolean => starts.has(index) || ends.has(index) || times.has(index);
  const keys = node.groupBy.filter((index) => !isOfWindow(index));
  const merged = withoutWindow(node.input);
  const aggregate =
    (merged === null ? null : mergedAggregate(node, keys, merged)) ??
    aggregateOfRows(node, keys, bounds, window.isSession);
  if (aggregate === null) return null;
  // The merged step has the columns of the window at the end. They are moved back to where GROUP BY has them.
  const { length } = aggregate.columns;
  const order = [
    ...node.groupBy.map((index) => {
      if (!isOfWindow(index)) return keys.indexOf(index);
      return starts.has(index) ? length - 3 : ends.has(index) ? length - 2 : length - 1;
    }),
    ...node.calls.map((_, call) => length - 3 - node.calls.length + call),
  ];
  return pickColumns(aggregate, order);
}

/** The input of an aggregate, after a window function such as TUMBLE was removed from this input. So its rows have no windows yet. */
interface Unwindowed {
  readonly node: LogicalNode;
  /** Returns the index that a column has after the window function was removed. Null for the window's own columns, which were removed with it. */
  readonly place: (index: number) => number | null;
  readonly window: WindowSpec;
}

/** Removes the window function from the input of an aggregate. Null: there is none to remove, or a step in between needs its columns. */
function withoutWindow(node: LogicalNode): Unwindowed | null {
  if (node.kind === "windowTable") {
    const { length } = node.input.columns;
    return { node: node.input, window: node.window, place: (index) => (index < length ? index : null) };
  }
  if (node.kind !== "project" && node.kind !== "filter") return null;
  const inner = withoutWindow(node.input);
  if (inner === null) return null;
  const move = (expression: TypedExpression): TypedExpression | null =>
    [...columnsOf(expression)].every((index) => inner.place(index) !== null)
      ? moveColumns(expression, (index) => inner.place(index)!)
      : null;
  if (node.kind === "filter") {
    const conditions = node.conditions.map(move);
    if (!conditions.every((condition) => condition !== null)) return null;
    return { ...inner, node: makeFilter(inner.node, conditions) };
  }
  const moved = node.expressions.map(move);
  if (moved.some((expression, at) => expression === null && node.expressions[at]!.kind !== "column")) return null;
  const kept = [...moved.keys()].filter((at) => moved[at] !== null);
  const { partitionBy, timeColumn } = inner.window;
  // The merged step needs the time column, and the columns of the session's PARTITION BY.
  const needed = [timeColumn, ...partitionBy];
  const project = makeProject(
    inner.node,
    [...kept.map((at) => moved[at]!), ...needed.map((index) => columnAt(inner.node.columns, index))],
    [...kept.map((at) => node.columns[at]!.name), ...needed.map((index) => inner.node.columns[index]!.name)],
  );
  return {
    node: project,
    place: (index) => (kept.includes(index) ? kept.indexOf(index) : null),
    window: { ...inner.window, timeColumn: kept.length, partitionBy: partitionBy.map((_, at) => kept.length + 1 + at) },
  };
}

function mergedAggregate(
  node: AggregateNode,
  keys: readonly number[],
  { node: input, place, window }: Unwindowed,
): LogicalNode | null {
  const calls = node.calls.map((call) => movedCall(call, place));
  if (!calls.every((call) => call !== null)) return null;
  const groupBy = keys.map((index) => place(index)!);
  if (window.kind === "SESSION" && !isSamePartition(input, groupBy, window.partitionBy)) return null;
  checkSizes(window);
  return makeWindowAggregate(input, window, groupBy, calls);
}

function movedCall(call: AggregateCall, place: (index: number) => number | null): AggregateCall | null {
  if ([...columnsOf(...call.args, call.filter)].some((index) => place(index) === null)) return null;
  const move = (expression: TypedExpression): TypedExpression => moveColumns(expression, (index) => place(index)!);
  return { ...call, args: call.args.map(move), filter: call.filter === null ? null : move(call.filter) };
}

/** Whether PARTITION BY of the SESSION windows has the same columns as GROUP BY of the aggregate. Only then can the two steps be merged. */
function isSamePartition(input: LogicalNode, groupBy: readonly number[], partitionBy: readonly number[]): boolean {
  const sourceOf = (index: number): string => {
    const expression = input.kind === "project" ? input.expressions[index]! : null;
    return expression?.kind === "column" ? `${expression.index}` : `own ${index}`;
  };
  const groups = new Set(groupBy.map(sourceOf));
  const partitions = new Set(partitionBy.map(sourceOf));
  return groups.size === partitions.size && [...groups].every((column) => partitions.has(column));
}

function checkSizes({ kind, sizeMs, stepMs }: WindowSpec): void {
  if ((kind !== "HOP" && kind !== "CUMULATE") || sizeMs % stepMs === 0) return;
  throw new SqlError(
    "plan",
    `${kind}: the size of ${sizeMs} ms is not a multiple of the ${kind === "HOP" ? "slide" : "step"} of ${stepMs} ms, which aggregates need`,
  );
}

/**
 * Aggregates rows that have got their windows in an earlier step. Windows with the same end may have different starts, so the rows are grouped by the start as
 * well as by the end.
 */
function aggregateOfRows(
  node: AggregateNode,
  keys: readonly number[],
  bounds: readonly [start: number, end: number],
  isSession: boolean,
): LogicalNode | null {
  const isFinal = node.input.kind === "windowTable" || hasWindowTable(node.input);
  if (isSession && isFinal) return null;
  const window: WindowSpec = {
    kind: "ROWS",
    timeColumn: bounds[1],
    sizeMs: 0,
    stepMs: 0,
    offsetMs: 0,
    partitionBy: [],
    bounds,
  };
  return makeWindowAggregate(node.input, window, keys, node.calls);
}

function hasWindowTable(node: LogicalNode): boolean {
  if (node.kind === "windowTable") return true;
  return (node.kind === "project" || node.kind === "filter") && hasWindowTable(node.input);
}
