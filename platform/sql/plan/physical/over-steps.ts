// Plans functions with OVER.

import { SqlError } from "../../errors.ts";
import {
  Aggregates,
  type Aggregation,
  ArrivalOver,
  BatchOver,
  type PlaceFunction,
  type AggregateCall as RowCall,
  type RowOperator,
  type RowOrder,
  TimeOver,
  ValueOver,
} from "../../operators/index.ts";
import type { Row, Value, Whole } from "../../values/value.ts";
import { callFunction } from "../base/expression.ts";
import type { OverCall, OverFrame, OverNode } from "../logical/node.ts";
import { computedArgs } from "../logical/place-calls.ts";
import { checkCalls } from "./aggregate-steps.ts";
import { byKey } from "./division.ts";
import { callText, expressionText } from "./expression-text.ts";
import { insertsOnly, isInsertOnly, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import { type OperatorContext, rowOrder } from "./operator-context.ts";
import type { Planner } from "./planner.ts";
import { timeMsOf } from "./times.ts";
import { unscaledFrameOf } from "./unscaled-frame.ts";

const wholeStart: OverFrame = { unit: "RANGE", from: Number.NEGATIVE_INFINITY, to: 0 };

export function planOver(node: OverNode, planner: Planner): PhysicalNode {
  const input = planner.plan(node.input);
  return planner.isStreaming ? streamingOver(node, input, planner) : batchOver(node, input);
}

const describeCall = (call: OverCall, { columns }: PhysicalNode): string =>
  call.kind === "aggregate"
    ? callText(call.call, columns)
    : `${call.name}(${call.args.map((arg) => expressionText(arg, columns)).join(", ")})`;

/** The start or end of a frame, as OVER writes it. `distance` is negative for rows before the current one. */
function boundText(distance: number): string {
  if (distance === 0) return "CURRENT ROW";
  const count = Math.abs(distance);
  return `${count === Number.POSITIVE_INFINITY ? "UNBOUNDED" : count} ${distance < 0 ? "PRECEDING" : "FOLLOWING"}`;
}

function described({ calls, columns, frame, orderBy, partitionBy }: OverNode, input: PhysicalNode) {
  const { from, to, unit } = frame ?? wholeStart;
  return {
    name: "OverAggregate",
    details: [
      ...(partitionBy.length === 0 ? [] : [["partitionBy", namesOf(input.columns, partitionBy)] as const]),
      [
        "orderBy",
        orderBy
          .map(({ index, isDescending }) => `${input.columns[index]!.name} ${isDescending ? "DESC" : "ASC"}`)
          .join(", "),
      ] as const,
      ["window", `${unit} BETWEEN ${boundText(from)} AND ${boundText(to)}`] as const,
      ["select", calls.map((call) => describeCall(call, input)).join(", ")] as const,
    ],
    inputs: [input],
    columns,
    keys: input.keys,
  };
}

function streamingOver(node: OverNode, input: PhysicalNode, { context }: Planner): PhysicalNode {
  const { at, calls, orderBy, partitionBy } = node;
  checkCalls(
    calls.flatMap((call) => (call.kind === "aggregate" ? [call.call] : [])),
    true,
  );
  const [order] = orderBy;
  if (order === undefined)
    throw new SqlError(
      "plan",
      "OVER needs ORDER BY in streaming mode, because more rows of the partition may always come",
      at,
    );
  const frame = node.frame ?? wholeStart;
  const time = input.columns[order.index]!.time;
  const isByTime = time !== null && isInsertOnly(input.changes);
  if (frame.to !== 0 || frame.from >= 0)
    throw new SqlError("plan", "in streaming mode, OVER looks at the current row and at least one before it", at);
  if (order.isDescending) throw new SqlError("plan", "in streaming mode, OVER is ordered in ascending order only", at);
  if (isByTime && orderBy.length > 1)
    throw new SqlError(
      "plan",
      "in streaming mode, OVER takes no other column in ORDER BY after a time attribute: omit the other columns",
      at,
    );
  const preceding = -frame.from;
  const retracts = preceding < Number.POSITIVE_INFINITY;
  const ttlMs = context.settings.stateTtlMs;
  if (isByTime) {
    const isOnly = (name: string): boolean => calls.every((call) => call.kind === "place" && call.name === name);
    const unit = isOnly("ROW_NUMBER") ? "ROWS" : frame.unit;
    return physicalNode({
      ...described(node, input),
      changes: insertsOnly,
      division: byKey(partitionBy),
      create(operator): RowOperator {
        const aggregates = new Aggregates(calls.map((call) => rowCall(call, operator, retracts, at)));
        return operator.own(
          time === "event"
            ? new TimeOver({ partitionBy, timeOf: timeMsOf(input.columns, order.index), aggregates, unit, preceding })
            : new ArrivalOver({ partitionBy, aggregates, unit, preceding, ttlMs }),
        );
      },
    });
  }
  if (retracts)
    throw new SqlError("plan", "OVER by a column that is not a time attribute must begin with UNBOUNDED PRECEDING", at);
  const isNumbered = calls.some((call) => call.kind === "place" && call.name === "ROW_NUMBER");
  return physicalNode({
    ...described(node, input),
    changes: { updates: true, deletes: true },
    division: byKey(partitionBy),
    canSkipBefore: true,
    needsBefore: () => true,
    create(operator): RowOperator {
      const order = rowOrder(orderBy, input.columns);
      const own = calls.map((call) => rankCall(call, order) ?? rowCall(call, operator, false, at));
      return operator.own(
        new ValueOver({
          partitionBy,
          order,
          aggregates: new Aggregates([...own, ...calls.flatMap((call) => comparedCalls(call, operator))]),
          sentCallCount: own.length,
          unit: isNumbered ? "ROWS" : frame.unit,
          sendsBefore: operator.sendsBefore,
          ttlMs,
        }),
      );
    },
  });
}

/** Counts the rows of the partition so far, as for ROW_NUMBER. */
const rowCount: Aggregation = {
  create: () => 0,
  add: (count) => (count as number) + 1,
  retract: (count) => (count as number) - 1,
  merge: (one, other) => (one as number) + (other as number),
  result: (count) => count,
};

interface RankedSoFar {
  readonly count: number;
  readonly rank: number;
  readonly last: Row | null;
}

/** RANK and DENSE_RANK in the order of a column that is no time attribute: rows that are equal by ORDER BY have the same rank. Null for other functions. */
function rankCall(call: OverCall, order: RowOrder): RowCall | null {
  if (call.kind !== "place" || (call.name !== "RANK" && call.name !== "DENSE_RANK")) return null;
  const aggregation: Aggregation = {
    create: (): RankedSoFar => ({ count: 0, rank: 0, last: null }),
    add(state, [row]): RankedSoFar {
      const { count, last, rank } = state as RankedSoFar;
      const isSame = last !== null && order(last, row as Row) === 0;
      const next = call.name === "RANK" ? count + 1 : rank + 1;
      return { count: count + 1, rank: isSame ? rank : next, last: row as Row };
    },
    retract: null,
    merge: (one) => one,
    result: (state) => (state as RankedSoFar).rank,
  };
  return { aggregation, args: [(row: Row) => row], filter: null };
}

/** LAG: keeps the last values, as many as are needed to look back. */
const lag: Aggregation = {
  create: () => [],
  add(state, [value, distance = 1, otherwise = null]) {
    const values = state as unknown[];
    values.push([value, distance, otherwise]);
    if (values.length > Number(distance) + 1) values.shift();
    return values;
  },
  retract: (state) => state,
  merge: (one) => one,
  result(state) {
    const values = state as [Value, number, Value][];
    const [, distance, otherwise] = values.at(-1)!;
    return values.length > Number(distance) ? values[values.length - 1 - Number(distance)]![0] : otherwise;
  },
};

const streamingPlaces: Readonly<Partial<Record<string, Aggregation>>> = {
  ROW_NUMBER: rowCount,
  // In the order of a time attribute, RANK and DENSE_RANK both return the number of rows so far, as in Flink. Rows with equal times all get the number of the
  // last of them.
  RANK: rowCount,
  DENSE_RANK: rowCount,
  LAG: lag,
};

function rowCall(call: OverCall, operator: OperatorContext, retracts: boolean, at: OverNode["at"]): RowCall {
  if (call.kind === "aggregate") return operator.aggregates([call.call], retracts).calls[0]!;
  const aggregation = streamingPlaces[call.name];
  if (aggregation === undefined)
    throw new SqlError(
      "plan",
      `${call.name} is supported in batch mode only, because it needs the rows that follow`,
      at,
    );
  return { aggregation, args: computedArgs(call.args, at).map((arg) => operator.value(arg)), filter: null };
}

/**
 * Flink computes SUM and AVG from a sum and a count, and sends an update if only one of the two has changed. So the count is computed here too, only to notice
 * this.
 */
function comparedCalls(call: OverCall, operator: OperatorContext): readonly RowCall[] {
  if (call.kind !== "aggregate" || !["SUM", "AVG"].includes(call.call.name)) return [];
  const [value] = operator.aggregates([call.call], false).calls;
  const isThere = operator.value(callFunction("IS NOT NULL", [call.call.args[0]!], null));
  const { filter } = value!;
  return [
    {
      aggregation: rowCount,
      args: [],
      filter: (row: Row) => isThere(row) === true && (filter === null || filter(row) === true),
    },
  ];
}

/** Refuses DISTINCT with OVER. Flink refuses it in batch mode only, so this is not called for streaming. */
function refuseDistinct({ calls }: OverNode): void {
  for (const call of calls)
    if (call.kind === "aggregate" && call.call.isDistinct)
      throw new SqlError("plan", "DISTINCT with OVER is supported in streaming mode only", call.call.at);
}

function batchOver(node: OverNode, input: PhysicalNode): PhysicalNode {
  const { calls, orderBy, partitionBy } = node;
  refuseDistinct(node);
  const orderType = orderBy[0] && input.columns[orderBy[0].index]!.type;
  const frame = node.frame ?? wholeStart;
  return physicalNode({
    ...described(node, input),
    changes: insertsOnly,
    create(operator): RowOperator {
      const aggregated = calls.flatMap((call) => (call.kind === "aggregate" ? [call.call] : []));
      let next = 0;
      return operator.own(
        new BatchOver({
          partitionBy,
          order: rowOrder(orderBy, input.columns),
          frame: unscaledFrameOf(frame, orderType),
          rangeOf: rangeOf(node),
          aggregates: operator.aggregates(aggregated, frame.from > Number.NEGATIVE_INFINITY),
          calls: calls.map((call): number | PlaceFunction =>
            call.kind === "aggregate"
              ? next++
              : { name: call.name, args: computedArgs(call.args, node.at).map((arg) => operator.value(arg)) },
          ),
        }),
      );
    },
  });
}

/**
 * For frames with RANGE: makes the function that returns a row's ORDER BY value as a number. For DESC the number is negated, so that it always rises from row
 * to row. Null for other frames.
 */
function rangeOf({ frame, orderBy }: OverNode): ((row: Row) => number | bigint | null) | null {
  const [order] = orderBy;
  if (frame?.unit !== "RANGE" || order === undefined) return null;
  const { index, isDescending } = order;
  return (row) => {
    const value = row[index] as Whole | null;
    if (value === null || Number.isNaN(value)) return null;
    return isDescending ? -value : value;
  };
}
