// GROUP BY with its windows and aggregates.
import { assert } from "@blumfeld/core/base";
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row } from "@blumfeld/sql/values";
import {
  EmitStrategy,
  type Grouped,
  type KGroupedStream,
  type Materialized,
  SessionWindows,
  TimeWindows,
  type Windowed,
} from "@blumfeld/streams";
import type { Field } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import { intType } from "../../base/types.ts";
import type { RowContext } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Expression, WindowClause } from "../../syntax/tree.ts";
import type { Analysis } from "../analysis/analyze.ts";
import { Aggregator, aggregateName, type Grouping } from "../analysis/grouping.ts";
import { hasExtensions, needExtensions, type PlanEnvironment, type QueryRun } from "../base/environment.ts";
import { computeOrNull, projector, rowMaker, scopeOf } from "../base/layout.ts";
import {
  type Build,
  describeStep,
  type Key,
  type KeyShape,
  keyOfRow,
  keyRow,
  type Relation,
  type RowStream,
  type RowTable,
  type TableRelation,
} from "./relation.ts";
import { typeKeys } from "./row-steps.ts";
import { canHold, formatAllowingInsertedColumns, internalSerdes, storedFields } from "./serdes.ts";

export const aggregateStore = "Aggregate-Aggregate-Materialize";

export interface AggregateStep extends TableRelation {
  /** The columns of the stored rows. */
  readonly stored: readonly Field[];
  /** Whether the rows pass through a repartition topic. */
  readonly isRekeyed: boolean;
  /** Returns the function that computes this step's row from a stored one. */
  resultOf(run: QueryRun): (group: Row, key: Key | null) => Row;
}

/** For asking an aggregate about its state. Nothing is computed with it. */
const planningContext: RowContext = { now: () => 0, random: () => 0, report: () => undefined };
/** The constant key under which a query without GROUP BY aggregates all its rows. */
const oneGroup: TypedExpression = { kind: "literal", type: intType, value: 1 };

/**
 * Plans GROUP BY: checks that the aggregates can work on this input, and chooses the key and the format of their store.
 * `hasGroupKey` is true if the input is a stream that has the key of the groups already, and so needs no repartition
 * topic. The result describes the table of the groups, and its `build` adds the step to a topology.
 *
 * ksqlDB keeps the state in the source's format, and refuses a query whose state that format cannot hold. If our
 * additions to ksqlDB ("extensions") are switched on, such a state is kept in JSON instead.
 */
export function aggregateStep(
  input: Relation,
  analysis: Analysis,
  grouping: Grouping,
  hasGroupKey: boolean,
  environment: PlanEnvironment,
): AggregateStep {
  const { calls, resultSlots, used } = grouping;
  const { groupBy, window } = analysis;
  assert(groupBy !== null, "the query aggregates");
  const aggregates = grouping.aggregates(scopeOf(input.slots, environment));
  const typeGroupKeys = () => (groupBy.length === 0 ? [oneGroup] : typeKeys(groupBy, input.slots, environment));
  const newKeys = hasGroupKey ? null : typeGroupKeys();
  const inputs = aggregates.flatMap(({ args }) => args);
  const functions = aggregates.map(({ make }) => make(planningContext));
  const stored = functions.map(({ accumulatorType: type }, index) => ({ name: aggregateName(index), type }));
  if (input.type === "TABLE")
    checkOverTable(
      analysis,
      calls.find((_, index) => functions[index]!.retract === null),
    );
  const unmergeable = window?.type === "SESSION" ? calls.find((_, index) => !aggregates[index]!.canMerge) : undefined;
  if (unmergeable !== undefined)
    throw refusal(`Sessions merge, and ${unmergeable.name} cannot. Give the function a method merge.`, unmergeable.at);
  if (!canHold(input.valueFormat, "value", [...storedFields(used, true), ...stored]))
    needExtensions(
      environment,
      `An aggregate whose state the format ${input.valueFormat.name} cannot hold`,
      calls[0]!.at,
    );
  // With the extensions, only JSON, JSON_SR and AVRO are kept, and any other format is replaced by JSON. Protobuf would
  // turn a state that is null into 0, and DELIMITED an empty string into null.
  const format = hasExtensions(environment) ? formatAllowingInsertedColumns(input.valueFormat) : input.valueFormat;
  const key: KeyShape =
    newKeys === null ? input.key : { ...input.key, fields: keyFields(groupBy, newKeys), window: null };
  const windowing = window && windowingOf(window, analysis.emit === "FINAL", environment);
  const resultOf = (run: QueryRun) => resultReader(new Aggregator(aggregates, run), groupBy.length, window !== null);
  const build = (context: Build): RowTable => {
    const { run } = context;
    const inputFields = inputs.map(({ type }, index) => ({ name: `KSQL_INTERNAL_COL_${index}`, type }));
    const groups: Groups = {
      aggregator: new Aggregator(aggregates, run),
      keyOf: newKeys && groupKeyOf(newKeys, groupBy, run),
      inputOf: projector(inputs, run, "Aggregate.Prepare"),
      grouped: { ...internalSerdes(key, format, inputFields, run), name: "Aggregate-GroupBy" },
      stored: { ...internalSerdes(key, format, stored, run), store: aggregateStore },
    };
    const table =
      input.type === "TABLE"
        ? aggregateTable(input.build(context), groups)
        : aggregateStream(input.build(context), groups, windowing);
    return table.mapValues(resultOf(run));
  };
  const text = `[ AGGREGATE ] ${calls.map(expressionText).join(", ")} BY ${groupBy.map(expressionText).join(", ") || "nothing"}`;
  return {
    type: "TABLE",
    slots: resultSlots,
    key: { ...key, window: window && { type: window.type, sizeMs: window.type === "SESSION" ? null : window.sizeMs } },
    valueFormat: input.valueFormat,
    description: describeStep(window === null ? text : `${text} IN ${window.type} WINDOWS`, input),
    stored,
    isRekeyed: newKeys !== null,
    resultOf,
    build,
  };
}

interface Groups {
  readonly aggregator: Aggregator;
  /** Null: the records have the keys of their groups already. */
  readonly keyOf: ((row: Row) => Key | null) | null;
  /** Computes the arguments of the aggregates. */
  readonly inputOf: (row: Row) => Row;
  readonly grouped: Grouped<Key, Row>;
  readonly stored: Materialized<Key, Row>;
}

/**
 * Aggregates a table. When one of its rows changes, the old value is retracted from its group, and the new one is
 * added.
 */
function aggregateTable(table: RowTable, { aggregator, grouped, inputOf, keyOf, stored }: Groups): RowTable {
  assert(keyOf !== null, "the rows of a table are always regrouped");
  return table
    .groupBy((_, row) => ({ key: keyOf(row) as Key, value: inputOf(row) }), grouped)
    .aggregate(
      () => aggregator.create(),
      (_, input, group) => aggregator.add(group, input),
      (_, input, group) => aggregator.retract(group, input),
      stored,
    );
}

/**
 * Aggregates a stream: gives its records the keys of their groups if necessary, and applies the windows if there are
 * any. `keyOf` is null if the records have these keys already, and `inputOf` computes the aggregates' arguments from a
 * row.
 */
function aggregateStream(
  stream: RowStream,
  groups: Groups,
  windowing: ReturnType<typeof windowingOf> | null,
): RowTable {
  const { aggregator, grouped, inputOf, keyOf, stored } = groups;
  const create = () => aggregator.create();
  if (keyOf === null && windowing === null) {
    const groupsOfRows = stream.groupByKey() as KGroupedStream<Key, Row>;
    return groupsOfRows.aggregate(create, (_, row, group) => aggregator.add(group, inputOf(row)), stored);
  }
  const add = (_: Key, input: Row, group: Row) => aggregator.add(group, input);
  // Records without a value are dropped here, because the windowed aggregates of Streams would process them.
  const rows = stream.filter((_, row): row is Row => row !== null);
  const inputs =
    keyOf === null ? rows.mapValues(inputOf) : rows.map((_, row) => ({ key: keyOf(row), value: inputOf(row) }));
  const byKey = inputs.groupByKey(grouped as never) as KGroupedStream<Key, Row>;
  if (windowing === null) return byKey.aggregate(create, add, stored);
  const { retentionMs, strategy, windows } = windowing;
  const options = { ...stored, retentionMs };
  if (!(windows instanceof SessionWindows))
    return byKey.windowedBy(windows).emitStrategy(strategy).aggregate(create, add, options) as RowTable;
  const merge = (_: Key, one: Row, other: Row) => aggregator.merge(one, other);
  return byKey.windowedBy(windows).emitStrategy(strategy).aggregate(create, add, merge, options) as RowTable;
}

/**
 * Returns the fields of a group's key in internal topics. A key that is not a column or a field gets a generated name.
 */
function keyFields(groupBy: readonly Expression[], keys: readonly TypedExpression[]): Field[] {
  const names = groupBy.map((key, index) =>
    key.kind === "column" || key.kind === "field" ? key.name : `KSQL_COL_${index}`,
  );
  return storedFields(
    keys.map(({ type }, index) => ({ source: null, name: names[index] ?? "KSQL_COL_0", type })),
    false,
  );
}

/**
 * Returns the function that turns a stored group into a row: its key, its aggregates' results, and its window's bounds.
 */
function resultReader(aggregator: Aggregator, keyCount: number, isWindowed: boolean) {
  return (group: Row, key: Key | null): Row => {
    const row = aggregator.appendResults(group, keyRow(key!).slice(0, keyCount));
    if (isWindowed) row.push((key as Windowed<Row>).window.start, (key as Windowed<Row>).window.end);
    return row;
  };
}

/**
 * Returns the function that computes the key of a row's group. If an expression of GROUP BY is null, the function logs
 * that and returns null, and the row is skipped. The errors are made in advance, because that is slow.
 */
function groupKeyOf(keys: readonly TypedExpression[], groupBy: readonly Expression[], run: QueryRun) {
  const keyOf = rowMaker(keys.map((key) => computeOrNull(key, run, "Aggregate.GroupBy", "changed")));
  const errors = groupBy.map((key) => new Error(`The row belongs to no group, because ${expressionText(key)} is null`));
  return (row: Row): Key | null => {
    const key = keyOf(row);
    const index = key.indexOf(null);
    if (index < 0) return keyOfRow(key);
    run.log("Aggregate.GroupBy", errors[index], row, "skipped");
    return null;
  };
}

/**
 * Refuses what an aggregate over a table cannot have: a window, or `irreversible`, a call that cannot retract a value.
 */
function checkOverTable({ window }: Analysis, irreversible: Expression | undefined): void {
  if (window !== null) throw refusal("WINDOW works only on streams. Declare the topic as a stream.", window.at);
  if (irreversible === undefined) return;
  const reason = "cannot remove a row's old value, as an aggregate over a table must";
  throw refusal(
    `${expressionText(irreversible)} ${reason}. Declare the topic as a stream, or use COUNT, SUM, AVG or COLLECT_LIST.`,
    irreversible.at,
  );
}

const dayMs = 86_400_000;
/** Each record is added to this many hopping windows at most. */
const windowsPerRecordMax = 100_000;

/**
 * Checks a WINDOW clause, and turns it into the windows of Streams. Without GRACE PERIOD, a window takes late records
 * until a day after its start, or none with EMIT FINAL.
 */
function windowingOf(window: WindowClause, isFinal: boolean, environment: PlanEnvironment) {
  const { advanceMs, at, retentionMs, sizeMs, type } = window;
  const graceMs = window.graceMs ?? (isFinal ? 0 : Math.max(dayMs - sizeMs, 0));
  if (sizeMs === 0 || advanceMs === 0 || advanceMs > sizeMs)
    throw refusal(
      `The window has a size of ${sizeMs} ms and advances by ${advanceMs} ms. It must advance by at least 1 ms, and at most by its size.`,
      at,
    );
  if (sizeMs / advanceMs > windowsPerRecordMax)
    throw refusal(
      `Each record would be in ${Math.ceil(sizeMs / advanceMs)} windows: the limit is ${windowsPerRecordMax}. Raise ADVANCE BY.`,
      at,
    );
  if (retentionMs !== null && retentionMs < sizeMs + graceMs)
    throw refusal(
      `RETENTION is ${retentionMs} ms, but the window's size and grace period need ${sizeMs + graceMs} ms. Raise it, or set a shorter GRACE PERIOD.`,
      at,
    );
  // As an addition to ksqlDB, EMIT FINAL can also send its windows when no record has come for this long. 0 is off.
  const idleMs = hasExtensions(environment) ? environment.settings.get("blumfeld.ksql.emit.final.idle.ms") : 0;
  return {
    windows:
      type === "SESSION"
        ? SessionWindows.ofInactivityGapAndGrace(sizeMs, graceMs)
        : TimeWindows.ofSizeAndGrace(sizeMs, graceMs).advanceBy(advanceMs),
    strategy: isFinal
      ? EmitStrategy.onWindowClose(idleMs === 0 ? {} : { sendWhenIdleMs: idleMs })
      : EmitStrategy.onWindowUpdate(),
    retentionMs: retentionMs ?? undefined,
  };
}
