// Plans GROUP BY, with and without windows, and window functions such as TUMBLE in FROM.

import { SqlError } from "../../errors.ts";
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import {
  AssignSessions,
  AssignWindows,
  ClockWatermarks,
  cumulate,
  Expand,
  type FixedWindows,
  GroupAggregate,
  hop,
  MiniBatchAggregate,
  type RowOperator,
  SessionAggregate,
  tumble,
  WindowAggregate,
} from "../../operators/index.ts";
import { bigintType, notNull } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { plainColumn } from "../base/column.ts";
import { columnAt, columnsOf, moveColumns, nullOf } from "../base/expression.ts";
import type { AggregateNode, WindowAggregateNode, WindowSpec, WindowTableNode } from "../logical/node.ts";
import { windowColumnsOf } from "../logical/window-columns.ts";
import { hasNoRows } from "../rules/no-rows.ts";
import { byGroup, byKey, byRow } from "./division.ts";
import { callText } from "./expression-text.ts";
import { hasKeyIn, insertsOnly, isInsertOnly, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import type { Planner } from "./planner.ts";
import { planValues } from "./simple-steps.ts";
import { timeMsOf, windowZone } from "./times.ts";

/**
 * In streaming mode, an aggregate without GROUP BY sends its first result when its first row comes. But if no row can ever come, Flink sends the result for no
 * rows at once, and does not read the table. Null: the aggregate is planned as usual.
 */
function resultOfNoRows(
  { calls, columns, groupBy, input, sets }: AggregateNode,
  planner: Planner,
): PhysicalNode | null {
  if (!planner.isStreaming || groupBy.length > 0 || sets !== null) return null;
  const isPlain = calls.every(({ name }) => ["COUNT", "SUM", "MIN", "MAX"].includes(name));
  if (!isPlain || !hasNoRows(input, planner.context.constants)) return null;
  return planValues({ kind: "values", columns, rows: [calls.map(({ name }) => (name === "COUNT" ? 0 : null))] });
}

export function planAggregate(node: AggregateNode, planner: Planner): PhysicalNode {
  return resultOfNoRows(node, planner) ?? groupAggregate(node, planner);
}

function groupAggregate(node: AggregateNode, planner: Planner): PhysicalNode {
  const { settings } = planner.context;
  const { columns } = node;
  const { calls, input } = expanded(node, planner.plan(node.input));
  // For GROUPING SETS, `expanded` has made several rows of each input row, one for each set. Their last column has the set's number, so the rows are also
  // grouped by this column.
  const groupBy = node.sets === null ? node.groupBy : [...node.groupBy, input.columns.length - 1];
  const retracts = !isInsertOnly(input.changes);
  const { miniBatch, stateTtlMs } = settings;
  const ttlMs = node.ttlMs ?? stateTtlMs;
  checkCalls(calls, planner.isStreaming);
  return physicalNode({
    name: "GroupAggregate",
    details: [
      ...(groupBy.length === 0 ? [] : [["groupBy", namesOf(input.columns, groupBy)] as const]),
      [
        "select",
        [
          ...groupBy.map((index) => input.columns[index]!.name),
          ...callTexts(calls, input, columns, groupBy.length),
        ].join(", "),
      ],
    ],
    inputs: [input],
    columns,
    changes: planner.isStreaming ? { updates: true, deletes: retracts } : insertsOnly,
    keys: [[...groupBy.keys()]],
    trends: trendsOf(calls, groupBy.length, retracts),
    canSkipBefore: true,
    hasTimeToLive: ttlMs > 0,
    division: byGroup(groupBy),
    needsBefore: () => true,
    create(context): RowOperator {
      const options = {
        groupBy,
        aggregates: context.aggregates(calls, retracts),
        retracts,
        sendsBefore: context.sendsBefore,
        ttlMs,
        isBatch: !planner.isStreaming,
      };
      if (miniBatch === null || !planner.isStreaming) {
        const keptUpdates = node.sets === null ? keptUpdatesOf(input, groupBy, calls, context.sendsBefore) : undefined;
        return context.own(new GroupAggregate({ ...options, keptUpdates }));
      }
      const hasTwoPhases = settings.hasTwoPhases && calls.every(({ canMerge }) => canMerge);
      return context.own(new MiniBatchAggregate({ ...options, ...miniBatch, hasTwoPhases }));
    },
  });
}

/**
 * Flink leaves out an aggregate with only SUM, MIN and MAX whose groups have one row each, so updates pass it as updates.
 * Here the step stays, because stored jobs have its state, and sends the same changes.
 */
function keptUpdatesOf(
  input: PhysicalNode,
  groupBy: readonly number[],
  calls: readonly AggregateCall[],
  sendsBefore: boolean,
): "all" | "after" | undefined {
  const isPlain = calls.every(({ filter, name }) => filter === null && ["SUM", "MIN", "MAX"].includes(name));
  if (!isPlain || groupBy.length === 0 || !hasKeyIn(input, groupBy)) return undefined;
  if (sendsBefore) return "all";
  // The old row may be left out only if a new one of the same group is sure to follow it.
  const staysInGroup = input.keys.some(
    (key) => key.length === groupBy.length && key.every((at) => groupBy.includes(at)),
  );
  return staysInGroup && sendsWholeUpdates(input) ? "after" : undefined;
}

const sendsWholeUpdates = ({ canSkipBefore, inputs, name }: PhysicalNode): boolean =>
  canSkipBefore &&
  (["TableSourceScan", "ChangelogNormalize"].includes(name) ||
    (["Calc", "WatermarkAssigner"].includes(name) && sendsWholeUpdates(inputs[0]!)));

export function checkCalls(calls: readonly AggregateCall[], isStreaming: boolean): void {
  for (const { args, at, isForBatch, name } of calls) {
    if (name === "COUNT" && args.length > 1)
      throw new SqlError(
        "plan",
        "COUNT takes one column: use COUNT(*) FILTER (WHERE a IS NOT NULL AND b IS NOT NULL)",
        at,
      );
    if (isStreaming && isForBatch)
      throw new SqlError("plan", `${name} is supported in batch mode only: use COUNT(DISTINCT …)`, at);
  }
}

const callTexts = (
  calls: readonly AggregateCall[],
  input: PhysicalNode,
  columns: PhysicalNode["columns"],
  start: number,
): string[] =>
  calls.map((call, at) => `${callText(call, input.columns)} AS ${columns[start + at]?.name ?? `EXPR$${at}`}`);

/** Finds the results that can only rise or only fall when a group changes. While no row is taken back, COUNT and MAX can only rise, and MIN can only fall. */
function trendsOf(calls: readonly AggregateCall[], start: number, retracts: boolean): PhysicalNode["trends"] {
  const trends = new Map<number, "rising" | "falling">();
  if (retracts) return trends;
  for (const [at, { name }] of calls.entries()) {
    if (name === "COUNT" || name === "MAX") trends.set(start + at, "rising");
    if (name === "MIN") trends.set(start + at, "falling");
  }
  return trends;
}

interface Expanded {
  readonly input: PhysicalNode;
  /** The aggregate functions of the node. Their arguments refer to the columns of `input`. */
  readonly calls: readonly AggregateCall[];
}

/**
 * GROUPING SETS: turns each input row into several rows, one for each set. In the row for a set, the columns of GROUP BY that do not belong to the set are
 * null. Aggregate functions may need the value of such a column all the same, so it is then repeated in a column of its own.
 */
function expanded({ calls, groupBy, sets }: AggregateNode, input: PhysicalNode): Expanded {
  if (sets === null) return { input, calls };
  const idType = notNull(bigintType);
  const used = columnsOf(...calls.flatMap(({ args, filter }) => [...args, filter]));
  const repeated = groupBy.filter((index) => used.has(index));
  const rows = sets.map((set) => {
    const row: TypedExpression[] = input.columns.map((column, index) => {
      const group = groupBy.indexOf(index);
      return group < 0 || set.includes(group) ? columnAt(input.columns, index) : nullOf(column.type);
    });
    const id = groupBy.reduce((bits, _, group) => bits * 2 + (set.includes(group) ? 0 : 1), 0);
    const copies = repeated.map((index) => columnAt(input.columns, index));
    return [...row, ...copies, { kind: "literal", value: id as Value, type: idType } as const];
  });
  const place = (index: number): number =>
    repeated.includes(index) ? input.columns.length + repeated.indexOf(index) : index;
  return {
    input: physicalNode({
      name: "Expand",
      details: [["sets", `${rows.length}`]],
      inputs: [input],
      columns: [...input.columns, ...repeated.map((index) => input.columns[index]!), plainColumn("$e", idType)],
      division: byRow,
      create: (context) => context.own(new Expand(rows.map((row) => context.row(row)))),
    }),
    calls: calls.map((call) => ({
      ...call,
      args: call.args.map((arg) => moveColumns(arg, place)),
      filter: call.filter === null ? null : moveColumns(call.filter, place),
    })),
  };
}

function fixedWindows({ kind, offsetMs, sizeMs, stepMs }: WindowSpec): FixedWindows {
  if (kind === "HOP") return hop(stepMs, sizeMs, offsetMs);
  if (kind === "CUMULATE") return cumulate(stepMs, sizeMs, offsetMs);
  return tumble(sizeMs, offsetMs);
}

/** Used for rows that an earlier step has already assigned to windows. The time of such a row is the end of its window. */
const ownWindows: FixedWindows = {
  kind: "TUMBLE",
  windowsOf: (end) => [{ start: end, end }],
  sliceOf: (end) => end,
  endsOf: (slice) => [slice],
  startOf: (end) => end,
};

const windowText = ({ kind, sizeMs, stepMs }: WindowSpec): string =>
  kind === "HOP" || kind === "CUMULATE"
    ? `${kind}(size=[${sizeMs} ms], step=[${stepMs} ms])`
    : `${kind}(size=[${sizeMs} ms])`;

/** Windows over processing time close by the wall clock. For such windows, this function adds watermarks that follow the wall clock. */
function withClock(input: PhysicalNode, { kind, timeColumn }: WindowSpec): PhysicalNode {
  return kind === "ROWS" || input.columns[timeColumn]!.time !== "processing" ? input : clocked(input);
}

/** Adds watermarks that follow the wall clock. */
function clocked(input: PhysicalNode): PhysicalNode {
  return physicalNode({
    name: "",
    inputs: [input],
    columns: input.columns,
    keys: input.keys,
    division: {
      kind: "byRow",
      refusesExchange: "rows from another thread could be too late for a window over processing time",
    },
    create: () => new ClockWatermarks(),
  });
}

export function planWindowAggregate(node: WindowAggregateNode, planner: Planner): PhysicalNode {
  const { calls, columns, groupBy, window } = node;
  const input = withClock(planner.plan(node.input), window);
  const retracts = !isInsertOnly(input.changes);
  const isLocal = windowColumnsOf(node)!.isLocal;
  const zone = windowZone(isLocal, planner.context.settings.timeZone);
  const hasOwn = window.kind === "ROWS";
  checkCalls(calls, planner.isStreaming);
  // If an earlier step has given the rows their windows, rows are also grouped by the start of the window. This column comes before the results of the calls.
  const keys = hasOwn ? [...groupBy, window.bounds![0]] : groupBy;
  return physicalNode({
    name: "WindowAggregate",
    details: [
      ...(groupBy.length === 0 ? [] : [["groupBy", namesOf(input.columns, groupBy)] as const]),
      ["window", windowText(window)],
      ["select", callTexts(calls, input, columns, groupBy.length).join(", ")],
    ],
    inputs: [input],
    columns,
    changes: insertsOnly,
    keys: [[...groupBy.keys(), columns.length - 3, columns.length - 2]],
    division: byGroup(keys),
    canSkipBefore: true,
    needsBefore: () => true,
    create(context): RowOperator {
      const options = {
        groupBy: keys,
        aggregates: context.aggregates(calls, retracts),
        zone: hasOwn ? { toLocal: (time: number) => time, closesAt: zone.closesAt } : zone,
        timeOf: timeMsOf(input.columns, window.timeColumn),
        retracts,
        hasOwnStart: hasOwn,
      };
      if (window.kind === "SESSION") return context.own(new SessionAggregate({ ...options, gapMs: window.sizeMs }));
      return context.own(new WindowAggregate({ ...options, windows: hasOwn ? ownWindows : fixedWindows(window) }));
    },
  });
}

export function planWindowTable({ columns, input, window }: WindowTableNode, planner: Planner): PhysicalNode {
  const before = withClock(planner.plan(input), window);
  if (window.kind === "SESSION" && !planner.isStreaming)
    throw new SqlError("plan", "SESSION windows are supported in streaming mode only");
  const isLocal = input.columns[window.timeColumn]!.type.kind === "TIMESTAMP_LTZ";
  return physicalNode({
    name: "WindowTableFunction",
    details: [["window", windowText(window)]],
    inputs: [before],
    columns,
    division: window.kind === "SESSION" ? byKey(window.partitionBy) : byRow,
    create(context): RowOperator {
      const options = {
        zone: windowZone(isLocal, planner.context.settings.timeZone),
        timeOf: timeMsOf(before.columns, window.timeColumn),
      };
      if (window.kind === "SESSION")
        return context.own(new AssignSessions({ ...options, gapMs: window.sizeMs, partitionBy: window.partitionBy }));
      return context.own(new AssignWindows({ ...options, windows: fixedWindows(window) }));
    },
  });
}
