// Plans the simple steps: reading, computing columns, filters, watermarks, UNION ALL, and full changelogs for sources that do not send the old rows of updates.

import type { TypedExpression } from "../../expressions/index.ts";
import {
  AssignWatermarks,
  Calc,
  DelayWatermarks,
  DropUpdateBefore,
  FinalRows,
  FinalUpserts,
  Normalize,
  type RowKind,
  rowKinds,
  SendWatermarks,
  Union,
} from "../../operators/index.ts";
import { joinedUses, type TypeKind } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { allColumns, columnAt, isDeterministic } from "../base/expression.ts";
import { isNormalized } from "../base/upserts.ts";
import { makeProject } from "../logical/make.ts";
import type { FilterNode, LogicalNode, ProjectNode } from "../logical/node.ts";
import { awaitCalls, hasAsync } from "./async-calls.ts";
import { byKey, byRow } from "./division.ts";
import { conditionText, expressionText } from "./expression-text.ts";
import { useByAll, useByProjection } from "./field-uses.ts";
import { allChanges, insertsOnly, isInsertOnly, movedKeys, namesOf, type PhysicalNode, physicalNode } from "./node.ts";
import type { Planner } from "./planner.ts";
import { scanFilterOf } from "./scan-filters.ts";
import { timeMsOf } from "./times.ts";

type Of<Kind extends LogicalNode["kind"]> = Extract<LogicalNode, { kind: Kind }>;

export function planScan({ columns, reads, table }: Of<"scan">, { context, isStreaming }: Planner): PhysicalNode {
  const { sends } = context.abilities(table);
  const has = (kind: RowKind): boolean => sends!.includes(kind);
  const key = table.primaryKey.map((column) => reads.indexOf(column));
  const scan = physicalNode({
    name: "TableSourceScan",
    details: [
      ["table", `[[${table.path.join(", ")}]]`],
      ["fields", namesOf(columns)],
    ],
    inputs: [],
    columns,
    changes: { updates: has(rowKinds.updateAfter), deletes: has(rowKinds.delete) },
    keys: key.length === 0 || key.includes(-1) ? [] : [key],
    canSkipBefore: true,
    create: ({ sendsBefore }) => (sendsBefore || !has(rowKinds.updateBefore) ? null : new DropUpdateBefore()),
    isForSplit: true,
    source: { kind: "table", table, reads },
  });
  return isStreaming || isInsertOnly(scan.changes) || isNormalized(table, context) ? scan : finalRowsOf(scan);
}

/** The steps of a batch query take only inserts, so they get the rows that are left after all changes of a table. */
function finalRowsOf(step: PhysicalNode): PhysicalNode {
  return physicalNode({
    name: "FinalRows",
    inputs: [step],
    columns: step.columns,
    changes: insertsOnly,
    keys: step.keys,
    needsBefore: () => true,
    create: () => new FinalRows(),
  });
}

export function planValues({ columns, rows }: Of<"values">): PhysicalNode {
  return physicalNode({
    name: "Values",
    details: [["tuples", `${rows.length} rows`]],
    inputs: [],
    columns,
    changes: insertsOnly,
    keys: rows.length <= 1 ? [[]] : [],
    source: { kind: "rows", rows },
  });
}

export function planWatermark(
  { columns, input, timeColumn, watermark }: Of<"watermark">,
  planner: Planner,
): PhysicalNode {
  const before = planner.plan(input);
  const timeOf = timeMsOf(columns, timeColumn);
  const name = columns[timeColumn]!.name;
  const hasNoZone = columns[timeColumn]!.type.kind === "TIMESTAMP";
  const { miniBatch, watermarkIntervalMs } = planner.context.settings;
  const table = sourceOf(before)?.table;
  const hasTombstones =
    table !== undefined && planner.context.abilities(table).deletesByKey && isNormalized(table, planner.context);
  const options = table?.table.options;
  const connector = options?.get("connector");
  const isOnEvent = options?.get("scan.watermark.emit.strategy")?.trim().toLowerCase() === "on-event";
  const assigner = physicalNode({
    name: "WatermarkAssigner",
    details: [
      ["rowtime", name],
      ["watermark", watermark === null ? "SOURCE_WATERMARK()" : expressionText(watermark, input.columns)],
    ],
    inputs: [before],
    columns,
    keys: before.keys,
    isForSplit: true,
    watermarks: {
      intervalMs: watermark === null || isOnEvent ? 0 : watermarkIntervalMs,
      // Flink's Kafka sources compute their watermarks themselves, and send them only by the clock.
      isEager: connector !== "kafka" && connector !== "upsert-kafka",
      areAwaited: planner.needsWatermarks,
      closeWindows: planner.hasEventWindows,
    },
    division: byRow,
    inputUse: (result) =>
      joinedUses(result, useByAll([columnAt(columns, timeColumn), ...(watermark ? [watermark] : [])])),
    create: (context) =>
      watermark === null
        ? context.own(new SendWatermarks(timeOf, hasTombstones))
        : context.own(
            new AssignWatermarks(timeOf, timeMsOfValue(context.value(watermark), watermark), hasNoZone, hasTombstones),
          ),
  });
  if (miniBatch === null) return assigner;
  const intervalMs = planner.needsWatermarks ? miniBatch.latencyMs : Number.POSITIVE_INFINITY;
  return physicalNode({
    name: "MiniBatchAssigner",
    details: [["mode", planner.needsWatermarks ? "RowTime" : "ProcTime"]],
    inputs: [assigner],
    columns,
    keys: assigner.keys,
    division: byRow,
    inputUse: (result) => result,
    create: () => new DelayWatermarks(intervalMs),
  });
}

const timeMsOfValue = (value: (row: Row) => unknown, { type }: TypedExpression): ((row: Row) => number | null) =>
  timeMsOf([{ name: "", type, time: null }], 0, value);

export function planNormalize({ columns, input, key, origin }: Of<"normalize">, planner: Planner): PhysicalNode {
  if (origin !== undefined)
    return physicalNode({
      name: "FinalUpserts",
      details: [["key", namesOf(columns, key)]],
      inputs: [planner.plan(input)],
      columns,
      changes: insertsOnly,
      keys: [key],
      needsBefore: () => false,
      create: () => new FinalUpserts(origin.tableName, key, origin.columns),
    });
  const step = normalized(planner.plan(input), columns, key, [], planner);
  return planner.isStreaming ? step : finalRowsOf(step);
}

function normalized(
  before: PhysicalNode,
  columns: PhysicalNode["columns"],
  key: readonly number[],
  conditions: readonly TypedExpression[],
  { context, isStreaming }: Planner,
): PhysicalNode {
  const { sourceRepeatsChanges, stateTtlMs } = context.settings;
  const table = sourceOf(before);
  const hasWholeDeletes = table !== null && !context.abilities(table.table).deletesByKey;
  const isNeeded = conditions.length > 0 || sourceRepeatsChanges || !hasWholeDeletes;
  return physicalNode({
    name: "ChangelogNormalize",
    details: [
      ["key", namesOf(columns, key)],
      ...(conditions.length === 0 ? [] : [["condition", conditionText(conditions, columns)] as const]),
    ],
    inputs: [before],
    columns,
    changes: allChanges,
    keys: [key],
    division: byKey(key),
    canSkipBefore: true,
    needsBefore: () => false,
    create: (operator) =>
      isNeeded || operator.sendsBefore
        ? operator.own(
            new Normalize({
              key,
              condition: operator.condition(conditions),
              sendsBefore: operator.sendsBefore,
              ttlMs: isStreaming ? stateTtlMs : 0,
            }),
          )
        : null,
  });
}

function sourceOf(node: PhysicalNode): Extract<PhysicalNode["source"], { kind: "table" }> | null {
  if (node.source !== null) return node.source.kind === "table" ? node.source : null;
  return node.inputs[0] === undefined ? null : sourceOf(node.inputs[0]);
}

/** Plans a filter and the columns that are computed after it as one step. */
export function planCalc(node: ProjectNode | FilterNode, planner: Planner): PhysicalNode {
  const project = node.kind === "project" ? node : null;
  const inner = project === null ? node : project.input;
  const filter = inner.kind === "filter" ? inner : null;
  const input = filter === null ? (node as ProjectNode).input : filter.input;
  // The filter becomes a part of the step that makes a full changelog. If an updated row no longer passes the filter, its old version has to be deleted from
  // the result, and only that step knows the old version.
  if (filter !== null && input.kind === "normalize" && planner.isStreaming) {
    const before = normalized(planner.plan(input.input), input.columns, input.key, filter.conditions, planner);
    return project === null ? before : calc(before, project, []);
  }
  const before = planner.plan(input);
  const conditions = filter?.conditions ?? [];
  const expressions = project?.expressions ?? allColumns(input.columns);
  if ([...expressions, ...conditions].some(hasAsync))
    return asyncCalc(before, project ?? makeProject(input, expressions, namesIn(input)), conditions, planner);
  const step = calc(before, project, conditions);
  if (before.source?.kind !== "table") return step;
  return { ...step, scanFilter: scanFilterOf(conditions, before.source.reads, planner.context.constants) };
}

const namesIn = ({ columns }: LogicalNode): readonly string[] => columns.map(({ name }) => name);

/**
 * Plans a step whose expressions call asynchronous functions. Conditions without such calls are checked first, so that the functions are called only for rows
 * that meet these conditions.
 */
function asyncCalc(
  before: PhysicalNode,
  project: ProjectNode,
  conditions: readonly TypedExpression[],
  { context }: Planner,
): PhysicalNode {
  const plain = conditions.filter((condition) => !hasAsync(condition));
  const filtered = plain.length === 0 ? before : calc(before, null, plain);
  const later = conditions.filter(hasAsync);
  const { expressions, step } = awaitCalls(filtered, [...later, ...project.expressions], context.settings);
  return calc(step, { ...project, expressions: expressions.slice(later.length) }, expressions.slice(0, later.length));
}

function calc(before: PhysicalNode, project: ProjectNode | null, conditions: readonly TypedExpression[]): PhysicalNode {
  const { changes, columns } = before;
  const expressions = project?.expressions ?? null;
  const place = (column: number): number | null => {
    if (expressions === null) return column;
    const found = expressions.findIndex((expression) => expression.kind === "column" && expression.index === column);
    return found < 0 ? null : found;
  };
  /**
   * Returns the index that an input column has in the result; null if it is not there. A column that was converted to a wider type is found too: different
   * values stay different, so the column can still be part of a unique key.
   */
  const keyPlace = (column: number): number | null => {
    const same = place(column);
    if (same !== null || expressions === null) return same;
    const found = expressions.findIndex((expression) => isWidened(expression, column));
    return found < 0 ? null : found;
  };
  const select = expressions === null ? namesOf(columns) : selectText(expressions, before, project!);
  return physicalNode({
    name: "Calc",
    details: [
      ["select", select],
      ...(conditions.length === 0 ? [] : [["where", conditionText(conditions, columns)] as const]),
    ],
    inputs: [before],
    columns: project?.columns ?? columns,
    keys: movedKeys(before.keys, keyPlace),
    distinct: movedKeys(before.distinct, keyPlace),
    division: byRow,
    trends: new Map(
      [...before.trends].flatMap(([column, trend]) => (place(column) === null ? [] : [[place(column)!, trend]])),
    ),
    hasRandomUpdates:
      before.hasRandomUpdates ||
      (!isInsertOnly(changes) && ![...(expressions ?? []), ...conditions].every(isDeterministic)),
    // An update has an old row and a new one. If the new row does not pass the filter, only the old row tells the next step that the row is gone. So a filter
    // must not leave out the old rows of updates.
    canSkipBefore: before.canSkipBefore && (conditions.length === 0 || !changes.updates),
    inputUse: (result) =>
      joinedUses(useByAll(conditions), expressions === null ? result : useByProjection(expressions, result)),
    create: (context) =>
      context.own(
        new Calc({
          condition: context.condition(conditions),
          project: expressions === null ? null : context.row(expressions),
        }),
      ),
  });
}

const wholeKinds: readonly TypeKind[] = ["TINYINT", "SMALLINT", "INT", "BIGINT"];

/** Whether the expression is this column, converted to a type that can hold each of its values. */
function isWidened(expression: TypedExpression, column: number): boolean {
  if (expression.kind !== "call" || expression.fn.name !== "CAST") return false;
  const [argument] = expression.args;
  if (argument?.kind !== "column" || argument.index !== column) return false;
  const { type: from } = argument;
  const { type: to } = expression;
  if (to.kind === "VARCHAR") return (from.kind === "CHAR" || from.kind === "VARCHAR") && from.length <= to.length;
  const width = wholeKinds.indexOf(from.kind);
  return width >= 0 && width <= wholeKinds.indexOf(to.kind);
}

function selectText(expressions: readonly TypedExpression[], before: PhysicalNode, project: ProjectNode): string {
  return expressions
    .map((expression, at) => {
      const text = expressionText(expression, before.columns);
      const { name } = project.columns[at]!;
      return text === name ? text : `${text} AS ${name}`;
    })
    .join(", ");
}

export function planUnion({ columns, inputs }: Of<"union">, planner: Planner): PhysicalNode {
  return physicalNode({
    name: "Union",
    details: [
      ["all", "true"],
      ["union", namesOf(columns)],
    ],
    inputs: inputs.map((input) => planner.plan(input)),
    columns,
    division: byRow,
    create: () => new Union(inputs.length),
  });
}
