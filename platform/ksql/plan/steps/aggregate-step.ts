// GROUP BY with its windows and aggregates.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row } from "@blumfeld/sql/values";
import { EmitStrategy, type KGroupedStream, SessionWindows, TimeWindows, type Windowed } from "@blumfeld/streams";
import type { Field } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import { intType } from "../../base/types.ts";
import type { RowContext } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Expression, WindowClause } from "../../syntax/tree.ts";
import type { Analysis } from "../analysis/analyze.ts";
import { Aggregator, aggregateName, type Grouping, inputsOf } from "../analysis/grouping.ts";
import { hasExtensions, needExtensions, type PlanEnvironment, type QueryRun } from "../base/environment.ts";
import { columnNode, guarded, projector, rowMaker, scopeOf } from "../base/layout.ts";
import {
  type Build,
  described,
  type Key,
  type KeyShape,
  type Relation,
  type RowTable,
  type TableRelation,
} from "./relation.ts";
import { typeKeys } from "./row-steps.ts";
import { canHold, internalSerdes, storedFields } from "./serdes.ts";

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
const planning: RowContext = { now: () => 0, random: () => 0, report: () => undefined };
const oneGroup: TypedExpression = { kind: "literal", type: intType, value: 1 };

/** `hasKey` says whether the input's key is that of the groups already. */
export function aggregateStep(
  input: Relation,
  analysis: Analysis,
  grouping: Grouping,
  hasKey: boolean,
  environment: PlanEnvironment,
): AggregateStep {
  const { calls, kept, resultSlots } = grouping;
  const { groupBy, joins, window } = analysis;
  const scope = scopeOf(input.slots, environment);
  const aggregates = grouping.aggregates(scope);
  const keys = groupBy!.length === 0 ? [oneGroup] : typeKeys(groupBy!, input.slots, environment);
  const inputs = inputsOf(
    kept.map((slot) => scope.column(columnNode(slot, analysis.at))),
    aggregates,
  );
  const keptFields = storedFields(kept, joins.length > 0);
  const inputFields = inputs.map(
    ({ type }, index) => keptFields[index] ?? { name: `KSQL_INTERNAL_COL_${index}`, type },
  );
  const functions = aggregates.map(({ make }) => make(planning));
  const stored = [
    ...keptFields,
    ...functions.map(({ accumulatorType: type }, index) => ({ name: aggregateName(index), type })),
  ];
  if (input.type === "TABLE")
    checkOverTable(
      analysis,
      calls.find((_, index) => functions[index]!.retract === null),
    );
  const unmergeable = window?.type === "SESSION" ? calls.find((_, index) => !aggregates[index]!.canMerge) : undefined;
  if (unmergeable !== undefined)
    throw refusal(`Sessions merge, and ${unmergeable.name} cannot. Give the function a method merge.`, unmergeable.at);
  if (!canHold(input.valueFormat, "value", stored))
    needExtensions(
      environment,
      `An aggregate whose state the format ${input.valueFormat.name} cannot hold`,
      calls[0]!.at,
    );
  const windowing = window && windowingOf(window, analysis.emit === "FINAL", environment);
  const isRekeyed = input.type === "TABLE" || !hasKey || input.key.window !== null;
  const key: KeyShape = isRekeyed ? { ...input.key, fields: keyFields(groupBy!, keys), window: null } : input.key;
  const resultOf = (run: QueryRun) => resultReader(new Aggregator(kept.length, aggregates, run), window !== null);
  const build = (context: Build): RowTable => {
    const { run } = context;
    const aggregator = new Aggregator(kept.length, aggregates, run);
    const [keyOf, inputOf] = [groupKeyOf(keys, groupBy!, run), projector(inputs, run, "Aggregate.Prepare")];
    const grouped = { ...internalSerdes(key, input.valueFormat, inputFields, run.registry), name: "Aggregate-GroupBy" };
    const options = { ...internalSerdes(key, input.valueFormat, stored, run.registry), store: aggregateStore };
    const create = () => aggregator.create();
    const add = (_: Key, row: Row, group: Row) => aggregator.add(group, row);
    const regroup = (_: Key | null, row: Row) => ({ key: keyOf(row) as Key, value: inputOf(row) });
    if (input.type === "TABLE") {
      const retract = (_: Key, row: Row, group: Row) => aggregator.retract(group, row);
      return input
        .build(context)
        .groupBy(regroup, grouped)
        .aggregate(create, add, retract, options)
        .mapValues(resultOf(run));
    }
    const rows = input.build(context).filter((_, row): row is Row => row !== null);
    const groups = (isRekeyed ? rows.map(regroup) : rows.mapValues(inputOf)).groupByKey(
      grouped as never,
    ) as KGroupedStream<Key, Row>;
    if (windowing === null) return groups.aggregate(create, add, options).mapValues(resultOf(run));
    const { retentionMs, strategy, windows } = windowing;
    const merge = (_: Key, one: Row, other: Row) => aggregator.merge(one, other);
    const table =
      windows instanceof SessionWindows
        ? groups
            .windowedBy(windows)
            .emitStrategy(strategy)
            .aggregate(create, add, merge, { ...options, retentionMs })
        : groups
            .windowedBy(windows)
            .emitStrategy(strategy)
            .aggregate(create, add, { ...options, retentionMs });
    return (table as RowTable).mapValues(resultOf(run));
  };
  const text = `[ AGGREGATE ] ${calls.map(expressionText).join(", ")} BY ${groupBy!.map(expressionText).join(", ") || "nothing"}`;
  return {
    type: "TABLE",
    slots: resultSlots,
    key: { ...key, window: window && { type: window.type, sizeMs: window.type === "SESSION" ? null : window.sizeMs } },
    valueFormat: input.valueFormat,
    description: described(window === null ? text : `${text} IN ${window.type} WINDOWS`, input),
    stored,
    isRekeyed,
    resultOf,
    build,
  };
}

function keyFields(groupBy: readonly Expression[], keys: readonly TypedExpression[]): Field[] {
  const names = groupBy.map((key, index) =>
    key.kind === "column" || key.kind === "field" ? key.name : `KSQL_COL_${index}`,
  );
  return storedFields(
    keys.map(({ type }, index) => ({ source: null, name: names[index] ?? "KSQL_COL_0", type })),
    false,
  );
}

function resultReader(aggregator: Aggregator, isWindowed: boolean): (group: Row, key: Key | null) => Row {
  if (!isWindowed) return (group) => aggregator.results(group);
  return (group, key) => {
    const { end, start } = (key as Windowed<Row>).window;
    const row = aggregator.results(group);
    row.push(start, end);
    return row;
  };
}

/** Computes a row's group. Null, and an entry in the log, if one of the expressions is null. */
function groupKeyOf(keys: readonly TypedExpression[], groupBy: readonly Expression[], run: QueryRun) {
  const keyOf = rowMaker(keys.map((key) => guarded(key, run, "Aggregate.GroupBy", "changed")));
  const errors = groupBy.map((key) => new Error(`The row belongs to no group, because ${expressionText(key)} is null`));
  return (row: Row): Row | null => {
    const key = keyOf(row);
    const index = key.indexOf(null);
    if (index < 0) return key;
    run.log("Aggregate.GroupBy", errors[index], row, "skipped");
    return null;
  };
}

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
  const idleMs = hasExtensions(environment) ? environment.settings.get("blumfeld.ksql.emit.final.idle.ms") : 0;
  return {
    windows:
      type === "SESSION"
        ? SessionWindows.ofInactivityGapAndGrace(sizeMs, graceMs)
        : TimeWindows.ofSizeAndGrace(sizeMs, graceMs).advanceBy(advanceMs),
    strategy: isFinal
      ? EmitStrategy.onWindowClose(idleMs === 0 ? {} : { closeWhenIdleMs: idleMs })
      : EmitStrategy.onWindowUpdate(),
    retentionMs: retentionMs ?? undefined,
  };
}
