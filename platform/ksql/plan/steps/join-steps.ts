// The joins of a plan, from left to right. A joined row is the left row followed by the right one.

import { assert } from "@blumfeld/core/base";
import type { Row } from "@blumfeld/sql/values";
import { JoinWindows, type KStream } from "@blumfeld/streams";
import { valueColumns } from "../../base/columns.ts";
import { booleanType, typeText } from "../../base/types.ts";
import { typeExpression } from "../../expressions/index.ts";
import { usesRegistry } from "../../formats/index.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Expression } from "../../syntax/tree.ts";
import type { Analysis } from "../analysis/analyze.ts";
import type { CheckedJoin } from "../analysis/joins.ts";
import type { QuerySource } from "../analysis/names.ts";
import { earlierJoinsThatOmit, joinsThatOmit } from "../analysis/outer-rows.ts";
import {
  hasExtensions,
  needExtensions,
  type PlanEnvironment,
  type QueryRun,
  repartitionsAll,
} from "../base/environment.ts";
import { computeOrNull, isSameSlot, rowMaker, type Slot, scopeOf } from "../base/layout.ts";
import {
  type Build,
  describeStep,
  type Key,
  type KeyShape,
  keyOfRow,
  keyRow,
  mapRows,
  type Relation,
  type RowStream,
  type RowTable,
  type Shape,
  type StreamRelation,
} from "./relation.ts";
import { internalKey, internalSerdes, jsonFormat, storedFields } from "./serdes.ts";
import { dropUnusedColumns, offsetResetOf, recordsOf, tableOf } from "./source-step.ts";

/** The number of partitions of each source, by its name. */
export type PartitionCounts = Readonly<Record<string, number>>;

type Side = "left" | "right";

/** Topics that a query does not repartition, although it needs all records of a key in the same partition of them. */
export interface Placement {
  readonly topics: readonly string[];
  /** Whether they meet repartitioned records, so that each key must be in the partition that Java's hash gives it. */
  readonly needsHash: boolean;
}

export interface JoinSteps {
  readonly relation: Relation;
  /** The first one is that of the first source. */
  readonly placements: readonly Placement[];
  /** Everything that the records in the joins' stores and topics depend on. */
  readonly layout: string;
}

/**
 * Plans all joins of a query from left to right: the result of each is the left side of the next. For each join it
 * decides which sides pass through a repartition topic (`moves`).
 *
 * `isUsed` says which source columns ("slots") the query needs. `groupKey` has the expressions of GROUP BY if they are
 * the key that the joined rows have anyway, and is empty otherwise. The result has the joined rows (`relation`), the
 * groups of topics that must be co-partitioned (`placements`), and a description of the joins' state (`layout`), which
 * CREATE OR REPLACE compares.
 */
export function joinSteps(
  analysis: Analysis,
  groupKey: readonly Expression[],
  isUsed: (slot: Slot) => boolean,
  partitions: PartitionCounts,
  environment: PlanEnvironment,
): JoinSteps {
  const { joins, names } = analysis;
  const first = names.sources[0]!;
  const read = (from: QuerySource) => {
    // A source of another type than the first is a table in which a stream looks rows up. It ignores a start time.
    const reset = offsetResetOf(from, environment.settings, { isLookedUp: from.source.type !== first.source.type });
    // The first value column is always decoded, because `dropUnusedColumns` keeps it if the query uses no column.
    const [firstValue] = valueColumns(from.source.columns);
    const isRead = (slot: Slot): boolean => isUsed(slot) || slot.name === firstValue?.name;
    return dropUnusedColumns(recordsOf(from, isRead, reset, environment), isUsed);
  };
  let left: Relation = read(first);
  // This is the number of partitions of the left side. It is null after a join that has repartitioned both sides,
  // because Streams then gives those topics the number that the next join needs.
  let leftPartitionCount: number | null = partitions[first.source.name]!;
  const plans: JoinPlan[] = [];
  const outerRows = outerRowsOf(joins, groupKey, environment);
  for (const [index, join] of joins.entries()) {
    const right = read(join.right);
    const rightPartitionCount = partitions[join.right.source.name]!;
    if (join.sides !== "foreignKey" && rightPartitionCount !== partitions[first.source.name]) {
      const counts = `${partitions[first.source.name]} partitions with one of ${rightPartitionCount}`;
      needExtensions(environment, `A join of a topic of ${counts}`, join.at);
    }
    const moves: JoinPlan["moves"] = repartitionsAll(environment)
      ? { left: join.sides !== "foreignKey", right: true }
      : sidesToRepartition(
          join,
          left,
          right,
          leftPartitionCount !== null && leftPartitionCount !== rightPartitionCount,
        );
    // The prefix keeps the names of the joins' topics and stores apart. It has an `L_` for each later join, of which
    // this one is the left side: three joins are named `L_L_Join`, `L_Join` and `Join`.
    const plan = { join, prefix: "L_".repeat(joins.length - 1 - index), moves, environment, ...outerRows[index]! };
    plans.push(plan);
    left = joinStep(plan, left, right);
    if (moves.left) leftPartitionCount = moves.right ? null : rightPartitionCount;
  }
  const facts = { placements: placementsOf(first, plans), layout: layoutOf(plans, left) };
  const relation = names.synthetic.length === 0 ? left : withSyntheticKeyColumns(left, joins.at(-1)!, names.synthetic);
  return { ...facts, relation };
}

/**
 * Appends the made-up ("synthetic") key columns, such as ROWKEY, to the joined rows, and fills them from the record's
 * key. A query has them if no source column has the value of the key: after a FULL JOIN, or after one that compares
 * only computed values.
 */
function withSyntheticKeyColumns(joined: Relation, lastJoin: CheckedJoin, synthetic: readonly Slot[]): Relation {
  // `lastJoin.key` lists, for each key column, the expressions that have its value.
  const syntheticIndexes = lastJoin.key.flatMap((aliases, index) =>
    aliases.some(({ kind }) => kind === "column") ? [] : [index],
  );
  const withKey = (row: Row, key: Key | null) => [
    ...row,
    ...syntheticIndexes.map((index) => (key && keyRow(key)[index]) ?? null),
  ];
  return mapRows(joined, { slots: [...joined.slots, ...synthetic] }, () => withKey);
}

/** What a join does about rows without a partner. In ksqlDB, a later step wrongly matches them by their key. */
interface OuterRows {
  /** Whether it drops its rows without a partner, because a later step would have to drop them for their nulls. */
  readonly dropsUnmatched: boolean;
  /** The name of the flag column in which it marks its rows without a partner. Null if no later join needs that. */
  readonly mark: string | null;
  /** The names of earlier joins' flag columns. A left row in which one of them is true matches nothing in this join. */
  readonly unmatchable: readonly string[];
}

/**
 * Decides for each join what becomes of its rows without a partner. Take
 * `A LEFT JOIN B ON A.ID = B.ID JOIN C ON B.ID = C.ID`. A row of A without a partner has null in `B.ID`, so it must not
 * match any row of C. But the second join looks at the record's key, which is still `A.ID`, and would find a match.
 *
 * There are two remedies. If the later step has no use for the row (an inner join, a RIGHT JOIN or GROUP BY), the first
 * join drops it: `dropsUnmatched`. If the later step is a LEFT JOIN with a table, which must keep the row, the first
 * join sets a flag column in it (`mark`), and the later join ignores any match of a row with that flag (`unmatchable`).
 * ksqlDB does neither, so nothing is done if our additions to it are switched off.
 */
function outerRowsOf(
  joins: readonly CheckedJoin[],
  groupKey: readonly Expression[],
  environment: PlanEnvironment,
): OuterRows[] {
  if (!hasExtensions(environment)) return joins.map(() => ({ dropsUnmatched: false, mark: null, unmatchable: [] }));
  // For each join, these are the indexes of the earlier outer joins whose rows without a partner it must not match.
  const earlierOuterJoins = earlierJoinsThatOmit(joins);
  // These are the indexes of the joins that drop such rows: for the sake of a later join, and then also of GROUP BY.
  const droppingForJoins = joins.flatMap(({ kind }, index) =>
    kind === "INNER" || kind === "RIGHT" ? earlierOuterJoins[index]! : [],
  );
  const droppingJoins = new Set([...droppingForJoins, ...joinsThatOmit(groupKey, joins)]);
  // For each join, these are the indexes of the earlier joins whose flags it reads.
  const flaggingJoins = joins.map(({ kind, sides }, index) =>
    kind === "LEFT" && sides !== "streams" ? earlierOuterJoins[index]! : [],
  );
  const markOf = (index: number): string => `KSQL_UNMATCHED_${index}`;
  return flaggingJoins.map((indexes, index) => ({
    dropsUnmatched: droppingJoins.has(index),
    mark: flaggingJoins.flat().includes(index) ? markOf(index) : null,
    unmatchable: indexes.map(markOf),
  }));
}

/**
 * Returns the groups of source topics that must be co-partitioned, because they meet in a join without being
 * repartitioned. `moves` says which sides of a join are repartitioned. A group has `needsHash` if it also meets
 * repartitioned records, so that its keys must be in the partitions that Java's hash gives them.
 */
function placementsOf(first: QuerySource, plans: readonly JoinPlan[]): Placement[] {
  let left = { topics: [first.source.topic], needsHash: false };
  const placements = [left];
  for (const { join, moves } of plans) {
    const topics = moves.right ? [] : [join.right.source.topic];
    // The right side of a join by a foreign key is a group of its own.
    if (join.sides === "foreignKey") placements.push({ topics, needsHash: true });
    else if (moves.left) {
      // The left side is repartitioned, so a new group begins.
      left = { topics, needsHash: true };
      placements.push(left);
    } else {
      left.topics.push(...topics);
      left.needsHash ||= moves.right;
    }
  }
  return placements;
}

const conditionOf = ({ pairs }: CheckedJoin): string =>
  pairs.map(({ left, right }) => `${expressionText(left)} = ${expressionText(right)}`).join(" AND ");

/**
 * Describes the joins and the columns that they store. CREATE OR REPLACE compares this to see whether the state still
 * fits.
 */
function layoutOf(plans: readonly JoinPlan[], { slots }: Shape): string {
  const joins = plans.map(({ join, moves }) => {
    const { kind, right, within } = join;
    const window = within === null ? "" : ` WITHIN ${JSON.stringify(within)}`;
    const moved = (["left", "right"] as const).filter((side) => moves[side]).join(" and ") || "no";
    return `${kind} JOIN ${right.alias}${window} ON ${conditionOf(join)} (${moved} side repartitioned)`;
  });
  const stored = storedFields(slots, true).map(({ name, type }) => `${name} ${typeText(type)}`);
  return `${joins.join(", ")}, which keep ${stored.join(", ")}`;
}

/**
 * Decides which sides of a join pass through a repartition topic, so that equal keys have equal bytes and meet in one
 * partition. A side must if ON does not compare its key (`isKeyed`), or if its key has a schema id; the left side of a
 * join by a foreign key never does. If neither must, but they differ in their number of partitions or their key format,
 * one is fitted to the other: the stream in a join with a table, and otherwise the right side.
 */
function sidesToRepartition(
  { isKeyed, sides }: CheckedJoin,
  left: Shape,
  right: Shape,
  differInCount: boolean,
): Record<Side, boolean> {
  // With a registry, equal keys have different bytes if their schemas have different ids.
  const moves = {
    left: sides !== "foreignKey" && (!isKeyed.left || usesRegistry(left.key.format.name)),
    right: !isKeyed.right || usesRegistry(right.key.format.name),
  };
  if (sides === "foreignKey" || moves.left || moves.right) return moves;
  if (!differInCount && haveEqualBytes(left.key, right.key)) return moves;
  return sides === "streamAndTable" ? { left: true, right: false } : { left: false, right: true };
}

/** Whether equal keys of two sources have equal bytes. A key of several columns may contain their names, as in JSON. */
const haveEqualBytes = (one: KeyShape, other: KeyShape): boolean =>
  one.format.name === other.format.name &&
  one.format.delimiter === other.format.delimiter &&
  (one.fields.length === 1 || one.fields.every(({ name }, index) => name === other.fields[index]!.name));

interface JoinPlan extends OuterRows {
  readonly join: CheckedJoin;
  /** What the names of the join's topics and stores begin with. */
  readonly prefix: string;
  readonly moves: Readonly<Record<Side, boolean>>;
  readonly environment: PlanEnvironment;
}

/**
 * Plans one join. `leftInput` is the result of the earlier joins, or the first source's records. A joined row has the
 * left columns, the right columns and, if `plan.mark` names one, a flag column that tells a later join that the row has
 * found no partner. With `plan.dropsUnmatched`, such a row is dropped: the joiner gives null for it.
 */
function joinStep(plan: JoinPlan, leftInput: Relation, rightInput: StreamRelation): Relation {
  const { join } = plan;
  const key = commonKey(plan, leftInput, rightInput);
  const left = prepareSide(plan, "left", leftInput, key);
  const right = prepareSide(plan, "right", rightInput, key);
  const marks = plan.mark === null ? [] : [{ source: null, name: plan.mark, type: booleanType }];
  const shape: Shape = {
    slots: [...left.slots, ...right.slots, ...marks],
    // A left side that has moved has the common key by now.
    key: left.key,
    valueFormat: left.valueFormat,
    description: describeStep(`[ JOIN ] ${join.kind} ON ${conditionOf(join)}`, left, right),
  };
  if (left.type === "TABLE") return { ...shape, type: "TABLE", build: (build) => joinTables(plan, left, right, build) };
  const build = (context: Build): RowStream => {
    const rows = joinStream(plan, left, right, context);
    return plan.dropsUnmatched ? rows.filter((_, row) => row !== null) : rows;
  };
  return { ...shape, type: "STREAM", build };
}

/**
 * Returns the columns and the format of the key by which both sides of a join meet. `moves` says which sides are
 * repartitioned. A side that is not keeps its key, and the other adopts it. Otherwise a new key is made, in a format
 * without schema ids, so that equal keys have equal bytes.
 */
function commonKey({ join, moves }: JoinPlan, left: Shape, right: Shape): KeyShape {
  if (!moves.right) return right.key;
  if (!moves.left && join.sides !== "foreignKey") return left.key;
  const fields = join.pairs.map(({ type }, index) => ({ name: `ROWKEY_${index}`, type }));
  const format = usesRegistry(left.key.format.name) ? jsonFormat : left.key.format;
  return internalKey({ fields, format, window: left.key.window });
}

/**
 * Prepares one side of a join. If the plan repartitions it (`moves`), its records get the join's key. If the side is a
 * table, whose records arrive here as a stream, they are then kept in a store.
 */
function prepareSide(plan: JoinPlan, side: Side, input: Relation, key: KeyShape): Relation {
  const { join, moves, prefix } = plan;
  const isTable = side === "right" ? join.sides !== "streams" : join.sides === "tables" || join.sides === "foreignKey";
  const name = `${prefix}${side === "left" ? "Left" : "Right"}`;
  if (!moves[side])
    return isTable && input.type === "STREAM"
      ? tableOf(input, { store: `KafkaTopic_${name}-Reduce`, isJoined: true })
      : input;
  const build = (context: Build): RowStream => {
    const stream = (input.type === "STREAM" ? input.build(context) : input.build(context).toStream()) as RowStream;
    // Selecting the same key again makes Streams repartition the records.
    if (join.isKeyed[side]) return stream.selectKey((own) => own);
    const keyOf = joinKeyOf(plan, side, input, context.run);
    return stream.selectKey((_, row) => row && keyOf(row));
  };
  const description = describeStep("[ REKEY ]", input);
  const rekeyed: StreamRelation = { ...input, type: "STREAM", key, description, build };
  if (!isTable) return rekeyed;
  return tableOf(rekeyed, {
    store: `${name}SourceKeyed-Materialize`,
    isJoined: true,
    repartitionName: `${name}SourceKeyed-SelectKey`,
  });
}

/** Computes a side's expressions of ON. A key with a null in it matches nothing, so it is null as a whole. */
function joinKeyOf({ environment, join, prefix }: JoinPlan, side: Side, { slots }: Shape, run: QueryRun) {
  const scope = scopeOf(slots, environment);
  const keyOf = rowMaker(
    join.pairs.map((pair) => computeOrNull(typeExpression(pair[side], scope), run, `${prefix}Join`, "changed")),
  );
  return (row: Row): Key | null => {
    const key = keyOf(row);
    return key.includes(null) ? null : keyOfRow(key);
  };
}

/**
 * Returns the function that concatenates a left and a right row, with nulls for a side that is missing. For a row
 * without a partner it returns null if `dropsUnmatched` is set, and if `mark` is set it appends a flag that says
 * whether the row is such a one. `unmatchable` names the flags of earlier outer joins: a left row in which one is true
 * has null in the compared columns, so the partner that its key has found is ignored.
 */
function joinerOf(plan: JoinPlan, left: Shape, right: Shape): (left: Row | null, right: Row | null) => Row | null {
  const { dropsUnmatched, mark, unmatchable } = plan;
  const flagIndexes = unmatchable.map((name) =>
    left.slots.findIndex((slot) => isSameSlot(slot, { source: null, name })),
  );
  const nullsOf = ({ slots }: Shape): Row => slots.map(() => null);
  const noLeft = nullsOf(left);
  const noRight = nullsOf(right);
  return (leftRow, partner) => {
    const rightRow = flagIndexes.length > 0 && flagIndexes.some((at) => leftRow?.[at] === true) ? null : partner;
    const isUnmatched = leftRow === null || rightRow === null;
    if (isUnmatched && dropsUnmatched) return null;
    const row = (leftRow ?? noLeft).slice();
    for (const value of rightRow ?? noRight) row.push(value);
    if (mark !== null) row.push(isUnmatched);
    return row;
  };
}

/** Returns the serdes with which a join stores or repartitions the rows of one side. */
const serdesOf = ({ key, slots, valueFormat }: Shape, { run }: Build) =>
  internalSerdes(key, valueFormat, storedFields(slots, true), run);

/**
 * Builds the join of a stream with a table, or with another stream. A RIGHT JOIN is a left join with the sides
 * exchanged.
 */
function joinStream(plan: JoinPlan, left: StreamRelation, right: Relation, build: Build): RowStream {
  const { kind, within } = plan.join;
  const joiner = joinerOf(plan, left, right);
  const leftSerdes = serdesOf(left, build);
  const rightSerdes = serdesOf(right, build);
  const name = `${plan.prefix}Join`;
  // Streams drops the records without a value.
  const stream = left.build(build) as KStream<Key, Row>;
  if (right.type === "TABLE") {
    const table = right.build(build);
    const options = { ...leftSerdes, name };
    return kind === "INNER" ? stream.join(table, joiner, options) : stream.leftJoin(table, joiner, options);
  }
  const other = right.build(build) as typeof stream;
  assert(within !== null, "a join of streams without WITHIN has been refused");
  const { afterMs, beforeMs, graceMs } = within;
  // Without GRACE PERIOD, an outer join sends a row without a partner at once. With it, it waits for the window's end.
  const windows = (
    graceMs === null ? JoinWindows.of(beforeMs) : JoinWindows.ofTimeDifferenceAndGrace(beforeMs, graceMs)
  ).after(afterMs);
  if (kind === "RIGHT") {
    const exchanged = { key: leftSerdes.key, value: rightSerdes.value, otherValue: leftSerdes.value, name };
    return other.leftJoin(stream, (own, partner) => joiner(partner, own), windows, exchanged);
  }
  const options = { ...leftSerdes, otherValue: rightSerdes.value, name };
  if (kind === "INNER") return stream.join(other, joiner, windows, options);
  return kind === "LEFT"
    ? stream.leftJoin(other, joiner, windows, options)
    : stream.outerJoin(other, joiner, windows, options);
}

/**
 * Builds the join of two tables, by their keys or by a foreign key. A RIGHT JOIN is a left join with the sides
 * exchanged.
 */
function joinTables(plan: JoinPlan, left: Relation, right: Relation, build: Build): RowTable {
  const { kind, sides } = plan.join;
  // The joiner gives null for a row that is to be dropped. In a table that deletes the row, so no filter is needed.
  const joiner = joinerOf(plan, left, right) as (left: Row | null, right: Row | null) => Row;
  const [table, other] = [left.build(build), right.build(build)] as [RowTable, RowTable];
  if (sides === "foreignKey") {
    const keyOf = joinKeyOf(plan, "left", left, build.run);
    const serdes = serdesOf({ ...left, slots: [...left.slots, ...right.slots] }, build);
    return kind === "INNER" ? table.join(other, keyOf, joiner, serdes) : table.leftJoin(other, keyOf, joiner, serdes);
  }
  if (kind === "RIGHT") return other.leftJoin(table, (own, partner) => joiner(partner, own));
  if (kind === "INNER") return table.join(other, joiner);
  return kind === "LEFT" ? table.leftJoin(other, joiner) : table.outerJoin(other, joiner);
}
