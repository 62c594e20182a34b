// Plans Top-N, deduplication, ORDER BY and LIMIT.

import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import {
  ArrivalSort,
  BatchSort,
  KeepFirstArrival,
  KeepFirstByTime,
  KeepLast,
  Limit,
  type RowOperator,
  TimeSort,
  TopN,
  WindowRank,
} from "../../operators/index.ts";
import { bigintType, notNull } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { callFunction, columnAt } from "../base/expression.ts";
import { makeFilter, makeOver, pickColumns } from "../logical/make.ts";
import type { LogicalNode, RankNode, SortColumn, SortNode } from "../logical/node.ts";
import { windowBounds, windowColumnsOf } from "../logical/window-columns.ts";
import { byKey } from "./division.ts";
import { insertsOnly, isInsertOnly, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import { rowOrder } from "./operator-context.ts";
import type { Planner } from "./planner.ts";
import { timeMsOf, windowZone } from "./times.ts";

const orderText = (orderBy: readonly SortColumn[], { columns }: PhysicalNode): string =>
  orderBy.map(({ index, isDescending }) => `${columns[index]!.name} ${isDescending ? "DESC" : "ASC"}`).join(", ");

export function planRank(node: RankNode, planner: Planner): PhysicalNode {
  if (node.last < 1) throw new SqlError("plan", "no row has a number below 1: ROW_NUMBER and its like begin with 1");
  const input = planner.plan(node.input);
  return windowRank(node, input, planner) ?? deduplicate(node, input, planner) ?? topN(node, input, planner);
}

type Strategy = "append" | "update" | "retract";

/**
 * Returns a unique key of the input if a Top-N has to store only the first N rows; otherwise null. This is so if no row is ever deleted, and if updates only
 * move rows towards the start of their partition. A row then leaves the first N only when another row takes its place.
 */
function forwardKey({ orderBy, partitionBy }: RankNode, input: PhysicalNode): readonly number[] | null {
  // An update can remove a row: if the new row does not pass a filter, the filter sends only the old row. `canSkipBefore` is false if this can happen.
  if (input.changes.deletes || !input.canSkipBefore) return null;
  const key = input.keys.find((each) => partitionBy.every((column) => each.includes(column)));
  if (key === undefined) return null;
  // The result of MIN, for example, may be null at first. With NULLS FIRST, its row is then among the first, and moves towards the end when the result gets a
  // value.
  const movesForward = ({ index, isDescending, nullsFirst }: SortColumn): boolean =>
    key.includes(index) ||
    (input.trends.get(index) === (isDescending ? "rising" : "falling") &&
      !(nullsFirst && input.columns[index]!.type.nullable));
  return orderBy.every(movesForward) ? key : null;
}

function topN(node: RankNode, input: PhysicalNode, { context }: Planner): PhysicalNode {
  const { columns, first, hasNumber, last, orderBy, partitionBy } = node;
  const key = forwardKey(node, input);
  const strategy: Strategy = isInsertOnly(input.changes) ? "append" : key === null ? "retract" : "update";
  // True if rows are sent by their row number: an update then replaces the row with the same row number, even if that row has another key. So the input's keys
  // do not identify the rows of the result. If false, rows are inserted and deleted, and the input's keys identify them.
  const sendsPlaces = hasNumber || first > 1 || last === 1;
  const placeKey = last === first ? [partitionBy] : hasNumber ? [[...partitionBy, columns.length - 1]] : [];
  return physicalNode({
    name: "Rank",
    details: [
      ["strategy", `${strategy[0]!.toUpperCase()}${strategy.slice(1)}${strategy === "retract" ? "" : "Fast"}Strategy`],
      ["rankType", "ROW_NUMBER"],
      ["rankRange", `rankStart=${first}, rankEnd=${last}`],
      ...(partitionBy.length === 0 ? [] : [["partitionBy", namesOf(input.columns, partitionBy)] as const]),
      ["orderBy", orderText(orderBy, input)],
      ["select", namesOf(columns)],
    ],
    inputs: [input],
    columns,
    changes: { updates: true, deletes: true },
    keys: sendsPlaces ? placeKey : input.keys,
    distinct: sendsPlaces ? [...input.keys, ...input.distinct] : input.distinct,
    canSkipBefore: true,
    division: byKey(partitionBy),
    needsBefore: () => strategy === "retract",
    create: (operator): RowOperator =>
      operator.own(
        new TopN({
          partitionBy,
          order: rowOrder(orderBy, input.columns),
          strategy,
          uniqueKey: key ?? [],
          first,
          last,
          hasNumber,
          sendsBefore: operator.sendsBefore,
          ttlMs: context.settings.stateTtlMs,
        }),
      ),
  });
}

/** Plans a Top-N that orders the rows of each partition by a time attribute and keeps only the first or the last one. Null: the Top-N is of another kind. */
function deduplicate(node: RankNode, input: PhysicalNode, { context }: Planner): PhysicalNode | null {
  const { columns, first, hasNumber, last, orderBy, partitionBy } = node;
  const [order, ...more] = orderBy;
  const time = order === undefined ? null : input.columns[order.index]!.time;
  if (first !== 1 || last !== 1 || hasNumber || more.length > 0 || time === null || !isInsertOnly(input.changes))
    return null;
  const { index, isDescending } = order!;
  const ttlMs = context.settings.stateTtlMs;
  const timeOf = time === "event" ? timeMsOf(input.columns, index) : null;
  return physicalNode({
    name: "Deduplicate",
    details: [
      ["keep", isDescending ? "LastRow" : "FirstRow"],
      ["key", namesOf(input.columns, partitionBy)],
      ["order", time === "event" ? "ROWTIME" : "PROCTIME"],
    ],
    inputs: [input],
    columns,
    changes: isDescending ? { updates: true, deletes: false } : insertsOnly,
    keys: [partitionBy],
    division: byKey(partitionBy),
    canSkipBefore: true,
    create({ sendsBefore }): RowOperator {
      if (isDescending) return new KeepLast({ partitionBy, ttlMs, timeOf, sendsBefore });
      return timeOf === null
        ? new KeepFirstArrival(partitionBy, ttlMs)
        : new KeepFirstByTime(partitionBy, ttlMs, timeOf);
    },
  });
}

/**
 * Plans a Top-N query over windows. The rows of a window are complete when the window closes, so only final results are sent. Returns null if PARTITION BY does
 * not contain the start and the end of the window, or if the input can update or delete rows.
 */
function windowRank(node: RankNode, input: PhysicalNode, { context }: Planner): PhysicalNode | null {
  const { columns, first, hasNumber, last, orderBy, partitionBy } = node;
  const window = windowColumnsOf(node.input);
  const bounds = windowBounds(partitionBy, window);
  if (window === null || bounds === null || !isInsertOnly(input.changes)) return null;
  const others = partitionBy.filter((index) => !window.starts.has(index) && !window.ends.has(index));
  const zone = windowZone(window.isLocal, context.settings.timeZone);
  const [order] = orderBy;
  const isByTime = orderBy.length === 1 && input.columns[order!.index]!.time !== null;
  return physicalNode({
    name: "WindowRank",
    details: [
      ["rankType", "ROW_NUMBER"],
      ["rankRange", `rankStart=${first}, rankEnd=${last}`],
      ["partitionBy", namesOf(input.columns, others)],
      ["orderBy", orderText(orderBy, input)],
      ["select", namesOf(columns)],
    ],
    inputs: [input],
    columns,
    changes: insertsOnly,
    keys: first === last ? [partitionBy] : [],
    division: byKey(others),
    create: (operator) =>
      operator.own(
        new WindowRank({
          partitionBy: others,
          closesAt: (row: Row) => zone.closesAt(row[bounds[1]] as number),
          order: rowOrder(orderBy, input.columns),
          first,
          last,
          hasNumber,
          prefersLater: isByTime && last === 1 && order!.isDescending,
        }),
      ),
  });
}

export function planSort(node: SortNode, planner: Planner): PhysicalNode {
  const { at, limit, offset, orderBy, partitionBy } = node;
  if (!planner.isStreaming && partitionBy.length > 0) return planner.plan(numbered(node));
  const input = planner.plan(node.input);
  const isEndless = limit === Number.POSITIVE_INFINITY;
  if (!planner.isStreaming) return batchSort(withDefaultLimit(node, planner), input);
  if (orderBy.length === 0 && partitionBy.length === 0 && isInsertOnly(input.changes)) return limited(node, input);
  if (!isEndless) {
    const rank: RankNode = {
      kind: "rank",
      input: node.input,
      partitionBy,
      orderBy,
      first: offset + 1,
      last: offset + limit,
      hasNumber: false,
      columns: node.columns,
    };
    return { ...topN(rank, input, planner), name: "SortLimit" };
  }
  const [first] = orderBy;
  const time = first === undefined ? null : input.columns[first.index]!.time;
  if (time === null || first!.isDescending || offset > 0)
    throw new SqlError(
      "plan",
      "ORDER BY without LIMIT needs a time attribute first, ascending: a stream has no end at which it could be sorted",
      at,
    );
  if (time === "processing") return sortByArrival(orderBy, input);
  return physicalNode({
    ...named("TemporalSort", orderBy, input),
    create: () => new TimeSort(rowOrder(orderBy, input.columns), timeMsOf(input.columns, first!.index)),
  });
}

/** Rows come in the order of their processing times. So only rows that come in the same millisecond are sorted, by the other columns of ORDER BY. */
function sortByArrival(orderBy: readonly SortColumn[], input: PhysicalNode): PhysicalNode {
  const isSorted = orderBy.length > 1 && isInsertOnly(input.changes);
  return physicalNode({
    ...named("TemporalSort", orderBy, input),
    create: () => (isSorted ? new ArrivalSort(rowOrder(orderBy.slice(1), input.columns)) : null),
  });
}

const named = (name: string, orderBy: readonly SortColumn[], input: PhysicalNode) => ({
  name,
  details: [["orderBy", orderText(orderBy, input)] as const],
  inputs: [input],
  columns: input.columns,
  keys: input.keys,
});

function limited({ limit, offset }: SortNode, input: PhysicalNode): PhysicalNode {
  return physicalNode({
    name: "Limit",
    details: [
      ["offset", `${offset}`],
      ["fetch", `${limit}`],
    ],
    inputs: [input],
    columns: input.columns,
    keys: input.keys,
    create: () => new Limit(offset, limit),
  });
}

/** Turns LIMIT for each group of rows, as correlated subqueries have it, into a condition on ROW_NUMBER(). */
function numbered({ at, input, limit, offset, orderBy, partitionBy }: SortNode): LogicalNode {
  const type = notNull(bigintType);
  const over = makeOver(
    input,
    { partitionBy, orderBy, frame: null, at },
    [{ kind: "place", name: "ROW_NUMBER", args: [] }],
    [type],
  );
  const compared = (operator: string, value: number): TypedExpression =>
    callFunction(operator, [columnAt(over.columns, input.columns.length), { kind: "literal", value, type }], at);
  const conditions = [
    ...(offset === 0 ? [] : [compared(">", offset)]),
    ...(limit === Number.POSITIVE_INFINITY ? [] : [compared("<=", offset + limit)]),
  ];
  return pickColumns(makeFilter(over, conditions), [...input.columns.keys()]);
}

function withDefaultLimit(node: SortNode, { context }: Planner): SortNode {
  const hasNoLimit = node.limit === Number.POSITIVE_INFINITY && node.offset === 0;
  return hasNoLimit && node.orderBy.length > 0 ? { ...node, limit: context.settings.sortLimit } : node;
}

function batchSort(node: SortNode, input: PhysicalNode): PhysicalNode {
  const { limit, offset, orderBy } = node;
  const sorted =
    orderBy.length === 0
      ? input
      : physicalNode({
          ...named("Sort", orderBy, input),
          create: () => new BatchSort(rowOrder(orderBy, input.columns), offset + limit),
        });
  return limit === Number.POSITIVE_INFINITY && offset === 0 ? sorted : limited(node, sorted);
}
