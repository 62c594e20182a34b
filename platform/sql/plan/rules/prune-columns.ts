// Leaves out columns and aggregates that nobody needs. Rows get shorter, sources need not decode everything, and fewer changes are sent.
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import { columnsOf, moveColumns } from "../base/expression.ts";
import { makeFilter, makeJoin, makeProject, pickColumns } from "../logical/make.ts";
import type { JoinNode, LogicalNode, OverCall, OverNode, RankNode, SortColumn } from "../logical/node.ts";
import { expressionsOf, inputsOf, withInputs } from "../logical/walk.ts";

/** A step without the columns that nobody needs. The others keep their order. `place` converts the old index of a column to its new one. */
interface Pruned {
  readonly node: LogicalNode;
  readonly place: (index: number) => number;
}

/** Leaves out the columns and expressions that no step of a plan needs. All columns of the result stay. */
export function pruneColumns(node: LogicalNode): LogicalNode {
  return exactly(node, [...node.columns.keys()]);
}

/** Returns the step with exactly these columns in this order, and without the parts that only other columns need. */
function exactly(node: LogicalNode, needed: readonly number[]): LogicalNode {
  const { node: pruned, place } = prune(node, new Set(needed));
  return pickColumns(pruned, needed.map(place));
}

const sorted = (columns: Iterable<number>): number[] => [...columns].sort((one, other) => one - other);

/** Returns `indexOf` for a list of columns. It uses a map, because a search for each column takes quadratic time in a wide table. */
function positionIn(columns: readonly number[]): (column: number) => number {
  const positions = new Map(columns.map((column, position) => [column, position]));
  return (column) => positions.get(column) ?? -1;
}

/** Returns the step with only these columns, in their original order. Parts of the step that only the other columns need are left out. */
function only(node: LogicalNode, needed: Iterable<number>): Pruned {
  const columns = sorted(new Set(needed));
  return { node: exactly(node, columns), place: positionIn(columns) };
}

const moveCall = (call: AggregateCall, place: (index: number) => number): AggregateCall => ({
  ...call,
  args: call.args.map((arg) => moveColumns(arg, place)),
  filter: call.filter === null ? null : moveColumns(call.filter, place),
});

const callColumns = (calls: readonly AggregateCall[]): Set<number> =>
  columnsOf(...calls.flatMap(({ args, filter }) => [...args, filter]));

const moveAll = (expressions: readonly TypedExpression[], place: (index: number) => number): TypedExpression[] =>
  expressions.map((expression) => moveColumns(expression, place));

const moveOrder = (orderBy: readonly SortColumn[], place: (index: number) => number): SortColumn[] =>
  orderBy.map((column) => ({ ...column, index: place(column.index) }));

function prune(node: LogicalNode, needed: ReadonlySet<number>): Pruned {
  switch (node.kind) {
    case "scan": {
      const kept = sorted(needed);
      return {
        node: {
          ...node,
          reads: kept.map((index) => node.reads[index]!),
          columns: kept.map((index) => node.columns[index]!),
        },
        place: positionIn(kept),
      };
    }
    case "project": {
      const kept = sorted(needed);
      const expressions = kept.map((index) => node.expressions[index]!);
      const input = only(node.input, columnsOf(...expressions));
      const names = kept.map((index) => node.columns[index]!.name);
      return {
        node: makeProject(input.node, moveAll(expressions, input.place), names),
        place: positionIn(kept),
      };
    }
    case "filter": {
      const input = only(node.input, [...needed, ...columnsOf(...node.conditions)]);
      return { node: makeFilter(input.node, moveAll(node.conditions, input.place)), place: input.place };
    }
    case "watermark": {
      const input = only(node.input, [...needed, node.timeColumn, ...columnsOf(node.watermark)]);
      const timeColumn = input.place(node.timeColumn);
      return {
        node: {
          ...node,
          input: input.node,
          timeColumn,
          watermark: node.watermark === null ? null : moveColumns(node.watermark, input.place),
          columns: input.node.columns.map((column, index) =>
            index === timeColumn ? { ...column, time: "event" } : column,
          ),
        },
        place: input.place,
      };
    }
    case "normalize": {
      const input = only(node.input, [...needed, ...node.key, ...(node.origin?.columns ?? [])]);
      const origin = node.origin && { ...node.origin, columns: node.origin.columns.map(input.place) };
      return {
        node: {
          ...node,
          input: input.node,
          key: node.key.map(input.place),
          columns: input.node.columns,
          ...(origin && { origin }),
        },
        place: input.place,
      };
    }
    case "rank":
      return pruneRank(node, needed);
    case "aggregate":
      return pruneAggregate(node, needed);
    case "join":
      return pruneJoin(node, needed);
    case "union": {
      const kept = sorted(needed);
      return {
        node: {
          ...node,
          inputs: node.inputs.map((input) => exactly(input, kept)),
          columns: kept.map((index) => node.columns[index]!),
        },
        place: positionIn(kept),
      };
    }
    case "over":
      return pruneOver(node, needed);
    case "windowTable": {
      const own = node.input.columns.length;
      const { partitionBy, timeColumn } = node.window;
      const input = only(node.input, [...sorted(needed).filter((index) => index < own), timeColumn, ...partitionBy]);
      const kept = input.node.columns.length;
      const place = (index: number): number => (index < own ? input.place(index) : index - own + kept);
      const window = { ...node.window, timeColumn: place(timeColumn), partitionBy: partitionBy.map(place) };
      return {
        node: { ...node, input: input.node, window, columns: [...input.node.columns, ...node.columns.slice(own)] },
        place,
      };
    }
    case "sort": {
      const ordered = node.orderBy.map(({ index }) => index);
      const input = only(node.input, [...needed, ...ordered, ...node.partitionBy]);
      return {
        node: {
          ...node,
          input: input.node,
          orderBy: moveOrder(node.orderBy, input.place),
          partitionBy: node.partitionBy.map(input.place),
          columns: input.node.columns,
        },
        place: input.place,
      };
    }
    case "correlate": {
      const own = node.input.columns.length;
      const used = [...needed, ...columnsOf(...expressionsOf(node))].filter((index) => index < own);
      const input = only(node.input, used);
      const kept = input.node.columns.length;
      const place = (index: number): number => (index < own ? input.place(index) : index - own + kept);
      return {
        node: {
          ...node,
          input: input.node,
          args: moveAll(node.args, place),
          conditions: moveAll(node.conditions, place),
          columns: [...input.node.columns, ...node.columns.slice(own)],
        },
        place,
      };
    }
    default:
      return { node: withInputs(node, inputsOf(node).map(pruneColumns)), place: (index) => index };
  }
}

function pruneAggregate(node: Extract<LogicalNode, { kind: "aggregate" }>, needed: ReadonlySet<number>): Pruned {
  const groupCount = node.groupBy.length + (node.sets === null ? 0 : 1);
  const isNeeded = (call: number): boolean => needed.has(groupCount + call);
  const kept = [...node.calls.keys()].filter(isNeeded);
  const calls = kept.map((call) => node.calls[call]!);
  const input = only(node.input, [...node.groupBy, ...callColumns(calls)]);
  const places = [...Array(groupCount).keys(), ...kept.map((call) => groupCount + call)];
  return {
    node: {
      ...node,
      input: input.node,
      groupBy: node.groupBy.map(input.place),
      calls: calls.map((call) => moveCall(call, input.place)),
      columns: places.map((index) => node.columns[index]!),
    },
    place: positionIn(places),
  };
}

function pruneJoin(node: JoinNode, needed: ReadonlySet<number>): Pruned {
  const leftCount = node.left.columns.length;
  const used = [...needed, ...columnsOf(...expressionsOf(node))];
  const left = only(
    node.left,
    used.filter((index) => index < leftCount),
  );
  // A join with FOR SYSTEM_TIME AS OF finds the rows of its right table by their primary key and event time, even if the query does not use these columns. So
  // all columns of the right table are kept.
  const rightUsed =
    node.asOf === null
      ? used.filter((index) => index >= leftCount).map((index) => index - leftCount)
      : [...node.right.columns.keys()];
  const right = only(node.right, rightUsed);
  const kept = left.node.columns.length;
  const place = (index: number): number =>
    index < leftCount ? left.place(index) : right.place(index - leftCount) + kept;
  const join = makeJoin(node.type, left.node, right.node, moveAll(node.conditions, place), {
    ttlMs: node.ttlMs,
    lookUp: node.lookUp,
    asOf: node.asOf === null ? null : moveColumns(node.asOf, place),
  });
  return { node: join, place };
}

function pruneRank(node: RankNode, needed: ReadonlySet<number>): Pruned {
  const own = node.input.columns.length;
  const ordered = node.orderBy.map(({ index }) => index);
  const input = only(node.input, [...sorted(needed).filter((index) => index < own), ...ordered, ...node.partitionBy]);
  const kept = input.node.columns.length;
  const hasNumber = node.hasNumber && needed.has(own);
  return {
    node: {
      ...node,
      input: input.node,
      partitionBy: node.partitionBy.map(input.place),
      orderBy: moveOrder(node.orderBy, input.place),
      hasNumber,
      columns: hasNumber ? [...input.node.columns, node.columns[own]!] : input.node.columns,
    },
    place: (index) => (index < own ? input.place(index) : kept),
  };
}

function pruneOver(node: OverNode, needed: ReadonlySet<number>): Pruned {
  const own = node.input.columns.length;
  const kept = [...node.calls.keys()].filter((call) => needed.has(own + call));
  const calls = kept.map((call) => node.calls[call]!);
  const argsOf = (call: OverCall): readonly (TypedExpression | null)[] =>
    call.kind === "aggregate" ? [...call.call.args, call.call.filter] : call.args;
  const input = only(node.input, [
    ...sorted(needed).filter((index) => index < own),
    ...node.partitionBy,
    ...node.orderBy.map(({ index }) => index),
    ...columnsOf(...calls.flatMap(argsOf)),
  ]);
  if (calls.length === 0) return input;
  const inputCount = input.node.columns.length;
  const callPosition = positionIn(kept);
  return {
    node: {
      ...node,
      input: input.node,
      partitionBy: node.partitionBy.map(input.place),
      orderBy: moveOrder(node.orderBy, input.place),
      calls: calls.map(
        (call): OverCall =>
          call.kind === "aggregate"
            ? { ...call, call: moveCall(call.call, input.place) }
            : { ...call, args: moveAll(call.args, input.place) },
      ),
      columns: [...input.node.columns, ...kept.map((call) => node.columns[own + call]!)],
    },
    place: (index) => (index < own ? input.place(index) : inputCount + callPosition(index - own)),
  };
}
