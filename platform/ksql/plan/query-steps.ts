// Chains the steps of a push query or a persistent one, from its sources up to what SELECT is computed from.

import { StreamsBuilder } from "@blumfeld/streams";
import { refusal } from "../base/errors.ts";
import { expressionText } from "../syntax/text.ts";
import type { Expression, Query } from "../syntax/tree.ts";
import type { Analysis } from "./analysis/analyze.ts";
import { type Grouping, groupingOf } from "./analysis/grouping.ts";
import { type KeyAliases, sourceKey } from "./analysis/joins.ts";
import type { QuerySource } from "./analysis/names.ts";
import { hasExtensions, needExtensions, type PlanEnvironment, repartitionsAll } from "./base/environment.ts";
import { usedBy } from "./base/layout.ts";
import { type AggregateStep, aggregateStep } from "./steps/aggregate-step.ts";
import { joinSteps, type PartitionCounts, type Placement } from "./steps/join-steps.ts";
import type { Relation, StreamRelation } from "./steps/relation.ts";
import { filterStep, flatMapStep, partitionByStep } from "./steps/row-steps.ts";
import { sourceStep } from "./steps/source-step.ts";
import { explosionOf } from "./steps/table-functions.ts";

export interface QuerySteps {
  readonly relation: Relation;
  /** The selected expressions, for the rows of `relation`. */
  readonly results: readonly Expression[];
  readonly aggregate: {
    readonly step: AggregateStep;
    readonly having: Expression | null;
    readonly grouping: Grouping;
  } | null;
  readonly placements: readonly Placement[];
  /** What the state of the joins depends on. Empty without a join. */
  readonly joinLayout: string;
}

/** A row that is encoded in no bytes, such as a single null in DELIMITED, must not count as missing in a join. */
const differences = { emptyForeignValuesCount: true };

export const builderFor = (environment: PlanEnvironment): StreamsBuilder =>
  new StreamsBuilder({ differences: hasExtensions(environment) ? differences : "none" });

/** Refuses ORDER BY in a push query or a persistent one. */
export function checkUnordered({ orderBy }: Query): void {
  if (orderBy.length > 0)
    throw refusal(
      "ORDER BY needs a result that ends, so it works only in pull queries. Remove it.",
      orderBy[0]!.expression.at,
    );
}

/**
 * Chains a query's steps: its sources and joins, WHERE, and then either GROUP BY and HAVING, or PARTITION BY and table
 * functions. `selected` are the indexes of the selected columns that are computed. The others come from the records'
 * keys.
 */
export function querySteps(
  analysis: Analysis,
  selected: readonly number[],
  partitions: PartitionCounts,
  environment: PlanEnvironment,
): QuerySteps {
  const { groupBy, having, joins, names, partitionBy, select, where } = analysis;
  const first = names.sources[0]!;
  const kafkaSource = names.sources.find(({ source }) => source.formats.value.name === "KAFKA");
  if (kafkaSource !== undefined && (joins.length > 0 || groupBy !== null))
    needExtensions(environment, "A join or GROUP BY on values in the format KAFKA", kafkaSource.at);
  const grouping = groupBy && groupingOf(analysis, having === null ? [] : [having], environment);
  const expressions = selected.map((index) => select[index]!.expression);
  // These are the expressions of ON that have to be computed. A side that is keyed by them already needs none.
  const computedJoinKeys = joins.flatMap(({ isKeyed, pairs }) =>
    pairs.map(({ left, right }) => [isKeyed.left ? null : left, isKeyed.right ? null : right]),
  );
  const key = joins.at(-1)?.key ?? sourceKey(first);
  // A stream that is grouped by its present key needs no repartition topic.
  const isGroupedByOwnKey =
    groupBy !== null &&
    first.source.type === "STREAM" &&
    first.source.window === null &&
    isKey(groupBy, key) &&
    !repartitionsAll(environment);
  const computed = grouping === null ? expressions : grouping.calls;
  // Only the source columns that a later step needs are carried through the topology.
  const isUsed = usedBy([
    ...computed,
    where,
    ...(partitionBy ?? []),
    ...(isGroupedByOwnKey ? [] : (groupBy ?? [])),
    ...computedJoinKeys.flat(),
  ]);
  const groupKey = isGroupedByOwnKey ? groupBy : [];
  const joined = joins.length === 0 ? null : joinSteps(analysis, groupKey, isUsed, partitions, environment);
  let relation = joined?.relation ?? sourceStep(first, isUsed, environment);
  // The query relies on the producers' partitioning if it keeps state for each key of its source. "Placements" are the
  // groups of topics for which the server then checks that equal keys are in the same partition.
  const keepsByKey = first.source.type === "TABLE" || (isGroupedByOwnKey && joined === null);
  const placements = joined?.placements ?? [{ topics: [first.source.topic], needsHash: false }];
  const facts = {
    placements: placementsToWatch(placements, first, { keepsByKey }, environment),
    joinLayout: joined?.layout ?? "",
  };
  if (where !== null) relation = filterStep(relation, "WHERE", where, environment);
  if (grouping !== null) {
    const step = aggregateStep(relation, analysis, grouping, isGroupedByOwnKey, environment);
    const condition = having && grouping.results.at(-1)!;
    return {
      ...facts,
      relation: condition === null ? step : filterStep<Relation>(step, "HAVING", condition, environment),
      results: selected.map((index) => grouping.results[index]!),
      aggregate: { step, having: condition, grouping },
    };
  }
  // PARTITION BY the present key needs no step, with one exception. After an outer join on several columns, a row has
  // no key at all if one of them is null, whereas PARTITION BY must give it a key with the other values.
  const mayLackKey = key.length > 1 && joins.some(({ kind }) => kind !== "INNER");
  if (partitionBy !== null && (mayLackKey || !isKey(partitionBy, key)))
    relation = partitionByStep(relation as StreamRelation, partitionBy, key, environment);
  const tableFunctions = explosionOf(expressions, relation.slots, relation.type === "TABLE", environment);
  if (tableFunctions === null) return { ...facts, relation, results: expressions, aggregate: null };
  return {
    ...facts,
    relation: flatMapStep(relation as StreamRelation, tableFunctions),
    results: tableFunctions.results,
    aggregate: null,
  };
}

/**
 * Chooses the groups of source topics in which the server has to watch the partitions of keys, because a misplaced key
 * would make the results wrong. A `Placement` is a group of topics that the query does not repartition. Several topics
 * always count, since they are joined. A single one counts only if it must follow Java's hash, or if the query keeps a
 * row for each of its keys (`keepsByKey`).
 */
export function placementsToWatch(
  placements: readonly Placement[],
  { source }: Pick<QuerySource, "source">,
  { keepsByKey }: { readonly keepsByKey: boolean },
  environment: PlanEnvironment,
): readonly Placement[] {
  // A key with a window is not placed by the hash of all its bytes.
  if (source.window !== null || repartitionsAll(environment)) return [];
  return placements.filter(
    ({ needsHash, topics }) => topics.length > 1 || (topics.length === 1 && (needsHash || keepsByKey)),
  );
}

/**
 * Whether the expressions are the columns of the rows' present key, in their order. `key` lists, for each key column,
 * the expressions that have its value, such as `A.ID` and `B.ID` after a join. Only the first of them counts, because
 * an outer join can leave the others null.
 */
const isKey = (expressions: readonly Expression[], key: KeyAliases): boolean =>
  expressions.length > 0 &&
  expressions.length === key.length &&
  expressions.every(
    (expression, index) =>
      key[index]![0] !== undefined && expressionText(key[index]![0]) === expressionText(expression),
  );
