// Makes a correlated subquery, which refers to columns of its outer query, into one that can be joined with the outer query: its conditions on outer columns
// are taken out, and become conditions of the join.
import { type Place, SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import { columnAt, columnsOf, isCallOf, moveColumns } from "../base/expression.ts";
import {
  makeAggregate,
  makeFilter,
  makeJoin,
  makeProject,
  makeSort,
  pickColumns,
  withValues,
} from "../logical/make.ts";
import type { AggregateNode, JoinNode, LogicalNode, OverNode, ProjectNode, SortNode } from "../logical/node.ts";
import { expressionsOf, hasNode, inputsOf, withInputs } from "../logical/walk.ts";
import { hasOuter, isOuter } from "./outer-columns.ts";

export interface Decorrelated {
  /**
   * The subquery without the conditions on outer columns. Its result begins with the subquery's own columns. Columns that only these conditions need may
   * follow.
   */
  readonly node: LogicalNode;
  /** The conditions that were taken out of the subquery. Each compares a row of `node` with a row of the outer query. */
  readonly conditions: readonly TypedExpression[];
}

/** Takes the conditions on outer columns out of a subquery. `at` is the place of the subquery in the SQL text, for errors. */
export function decorrelate(node: LogicalNode, at: Place): Decorrelated {
  if (!hasNode(node, (each) => expressionsOf(each).some(hasOuter))) return { node, conditions: [] };
  switch (node.kind) {
    case "filter": {
      const { conditions, node: input } = decorrelate(node.input, at);
      const outer = node.conditions.filter(hasOuter);
      const own = node.conditions.filter((condition) => !hasOuter(condition));
      return { node: makeFilter(input, own), conditions: [...conditions, ...outer] };
    }
    case "project":
      return ofProject(node, at);
    case "aggregate":
      return ofAggregate(node, at);
    case "join":
      return ofJoin(node, at);
    case "sort":
      return ofSort(node, at);
    case "over":
      return ofOver(node, at);
    default: {
      const [before] = inputsOf(node);
      if (before === undefined || !looksAtSingleRows(node) || expressionsOf(node).some(hasOuter)) throw refusal(at);
      const { conditions, node: input } = decorrelate(before, at);
      if (input.columns.length !== before.columns.length) throw refusal(at);
      return { node: withInputs(node, [input]), conditions };
    }
  }
}

/** Whether a step only adds columns to each row, and does the same to a row whichever other rows there are. The conditions can then be checked after it. */
const looksAtSingleRows = (node: LogicalNode): boolean =>
  node.kind === "correlate" || (node.kind === "windowTable" && node.window.kind !== "SESSION");

function refusal(at: Place): SqlError {
  return new SqlError(
    "plan",
    "this query refers to the rows of the query around it in a way that cannot be planned. Write it as a JOIN",
    at,
  );
}

const ownColumns = (conditions: readonly TypedExpression[]): number[] =>
  [...columnsOf(...conditions)].filter((index) => !isOuter(index));

const moved = (conditions: readonly TypedExpression[], place: (index: number) => number): TypedExpression[] =>
  conditions.map((condition) => moveColumns(condition, (index) => (isOuter(index) ? index : place(index))));

interface Compared extends Decorrelated {
  /** The columns of `node` that the conditions compare with values of the outer row. */
  readonly columns: readonly number[];
}

/**
 * Prepares the input of a step that computes something from several rows, such as LIMIT. In the subquery, these are the rows that fit one outer row. But
 * `decorrelate` changes the subquery so that it runs only once for all outer rows. So the step must work separately on each group of rows that fit the same
 * outer rows. These are the rows with equal values in the returned columns.
 */
function withComparedColumns({ conditions, node }: Decorrelated, at: Place): Compared {
  const sides = conditions.map((condition) => comparedSide(condition, at));
  const { node: input, places } = withValues(
    node,
    sides.filter((side) => side !== null),
  );
  let next = 0;
  const changed = conditions.map((condition, index): TypedExpression => {
    const side = sides[index]!;
    if (side === null || condition.kind !== "call") return condition;
    const column = columnAt(input.columns, places[next++]!);
    return { ...condition, args: condition.args.map((arg) => (arg === side ? column : arg)) };
  });
  return { node: input, conditions: changed, columns: [...new Set(places)] };
}

/** The side of an equality that is computed from the row of the subquery. Null: the condition does not depend on that row. */
function comparedSide(condition: TypedExpression, at: Place): TypedExpression | null {
  if (ownColumns([condition]).length === 0) return null;
  if (!isCallOf(condition, "=", "IS NOT DISTINCT FROM")) throw refusal(at);
  const [side, ...more] = condition.args.filter((arg) => ownColumns([arg]).length > 0);
  if (more.length > 0 || hasOuter(side!)) throw refusal(at);
  return side!;
}

function ofProject(node: ProjectNode, at: Place): Decorrelated {
  if (node.expressions.some(hasOuter)) throw refusal(at);
  const { conditions, node: input } = decorrelate(node.input, at);
  const needed = ownColumns(conditions);
  const names = [...node.columns, ...needed.map((index) => input.columns[index]!)].map(({ name }) => name);
  const expressions = [...node.expressions, ...needed.map((index) => columnAt(input.columns, index))];
  return {
    node: makeProject(input, expressions, names),
    conditions: moved(conditions, (index) => node.expressions.length + needed.indexOf(index)),
  };
}

/**
 * Takes the conditions that refer to the outer query out of an aggregate. They are checked later, on the aggregate's result. This result must have the
 * aggregate's columns that the conditions compare, so these columns are added to GROUP BY.
 */
function ofAggregate(node: AggregateNode, at: Place): Decorrelated {
  if (node.sets !== null || expressionsOf(node).some(hasOuter)) throw refusal(at);
  const { columns, conditions, node: input } = withComparedColumns(decorrelate(node.input, at), at);
  const added = columns.filter((index) => !node.groupBy.includes(index));
  const groupBy = [...node.groupBy, ...added];
  const whole = makeAggregate(input, groupBy, node.calls, node);
  const { length } = node.groupBy;
  // Moves the columns that were added to GROUP BY to the end, because the result must begin with the subquery's own columns. The added columns are needed only
  // by the conditions that compare them with columns of the outer query.
  const order = [
    ...node.groupBy.keys(),
    ...node.calls.map((_, call) => groupBy.length + call),
    ...added.map((_, place) => length + place),
  ];
  const place = (index: number): number => {
    const own = node.groupBy.indexOf(index);
    return own >= 0 ? own : length + node.calls.length + added.indexOf(index);
  };
  return { node: pickColumns(whole, order), conditions: moved(conditions, place) };
}

function ofJoin(node: JoinNode, at: Place): Decorrelated {
  const left = decorrelate(node.left, at);
  const right = decorrelate(node.right, at);
  const outer = node.conditions.filter(hasOuter);
  const isInner = node.type === "inner";
  const isFromLeft = node.type === "left" || node.type === "semi" || node.type === "anti";
  if (!isInner && (outer.length > 0 || right.conditions.length > 0 || (left.conditions.length > 0 && !isFromLeft)))
    throw refusal(at);
  const leftCount = node.left.columns.length;
  const rightCount = node.right.columns.length;
  const newLeftCount = left.node.columns.length;
  const place = (index: number): number => (index < leftCount ? index : index - leftCount + newLeftCount);
  const own = node.conditions.filter((condition) => !hasOuter(condition));
  const join = makeJoin(node.type, left.node, right.node, moved(own, place), {
    ...node,
    asOf: node.asOf === null ? null : moved([node.asOf], place)[0]!,
  });
  const conditions = [
    ...left.conditions,
    ...moved(right.conditions, (index) => index + newLeftCount),
    ...moved(outer, place),
  ];
  if (join.columns.length === node.columns.length) return { node: join, conditions };
  // The subquery's own columns come first. After them come the columns that only the conditions on outer columns need. These conditions are checked later, when
  // the subquery is joined with the outer query.
  const taken = [
    ...Array(leftCount).keys(),
    ...Array.from({ length: rightCount }, (_, at) => newLeftCount + at),
  ].filter((index) => index < join.columns.length);
  const order = [...taken, ...[...join.columns.keys()].filter((index) => !taken.includes(index))];
  return { node: pickColumns(join, order), conditions: moved(conditions, (index) => order.indexOf(index)) };
}

/** In a correlated subquery, LIMIT applies again for each outer row. */
function ofSort(node: SortNode, at: Place): Decorrelated {
  const inner = decorrelate(node.input, at);
  if (node.limit === Number.POSITIVE_INFINITY && node.offset === 0)
    return { node: makeSort(inner.node, node), conditions: inner.conditions };
  const { columns, conditions, node: input } = withComparedColumns(inner, at);
  return { node: makeSort(input, node, [...node.partitionBy, ...columns]), conditions };
}

/** In a correlated subquery, a function with OVER looks only at the rows that fit the outer row. */
function ofOver(node: OverNode, at: Place): Decorrelated {
  if (expressionsOf(node).some(hasOuter)) throw refusal(at);
  const { columns, conditions, node: input } = withComparedColumns(decorrelate(node.input, at), at);
  const { length } = node.input.columns;
  const results = node.columns.slice(length);
  const over: OverNode = {
    ...node,
    input,
    partitionBy: [...new Set([...node.partitionBy, ...columns])],
    columns: [...input.columns, ...results],
  };
  const added = [...input.columns.keys()].slice(length);
  const order = [...Array(length).keys(), ...results.map((_, result) => input.columns.length + result), ...added];
  return { node: pickColumns(over, order), conditions: moved(conditions, (index) => order.indexOf(index)) };
}
