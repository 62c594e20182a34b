// Decides whether our topology of a query can continue with the state that ksqlDB has stored for it.
import type { PersistentQuery } from "../catalog/catalog.ts";
import { environmentOf, runnablePlanOf } from "../engine/index.ts";
import { usesRegistry } from "../formats/index.ts";
import { builtInFunctions, type Functions } from "../functions/index.ts";
import { analyze } from "../plan/analysis/analyze.ts";
import { groupingOf } from "../plan/analysis/grouping.ts";
import type { QueryRun } from "../plan/index.ts";
import { parseStatement } from "../syntax/parse.ts";
import type { StatementOf } from "../syntax/statements.ts";
import { type OldQuery, stepsOf } from "./old-commands.ts";

/** The steps that ksqlDB's recent versions plan for projections, aggregates over streams, and source tables. */
const knownSteps: ReadonlySet<string> = new Set(
  `streamSourceV1 windowedStreamSourceV1 tableSourceV2 streamFilterV1 streamSelectV1 streamFlatMapV1 streamSelectKeyV2
  streamGroupByV2 streamGroupByKeyV1 streamAggregateV1 streamWindowedAggregateV1 tableFilterV1 tableSelectV1 streamSinkV1
  tableSinkV1`.split(/\s+/),
);

/** The names of a query's changelog and repartition topics, without the application id and its hyphen. */
export function internalTopicsOf(
  query: PersistentQuery,
  functions: Functions,
  registry: QueryRun["registry"],
): string[] {
  // The topology is only described and never runs, so it needs no real clock and no log.
  const run: QueryRun = { registry, now: () => 0, random: () => 0, log: () => undefined };
  const nodes = runnablePlanOf(query, functions)
    .topology(run)
    .describe()
    .subtopologies.flatMap((each) => each.nodes);
  // `inputs.sources` has the definition of the sink too.
  const sourceAndSinkTopics = [...query.inputs.sources.values()].map(({ topic }) => topic);
  const names = nodes.flatMap(({ stores, topics }) => [
    ...stores.map((store) => `${store}-changelog`),
    ...topics.filter((topic) => !sourceAndSinkTopics.includes(topic)),
  ]);
  return [...new Set(names)];
}

export interface StateQuestion {
  readonly query: PersistentQuery;
  readonly old: OldQuery;
  readonly functions: Functions;
  /** The internal topics of our topology, and those that ksqlDB has made. */
  readonly ownTopics: readonly string[];
  readonly oldTopics: readonly string[];
}

/**
 * Returns why our version of a query cannot continue with ksqlDB's state, as the end of a sentence, or null if it can.
 * `ownTopics` are the internal topics that our topology needs, so none means that it has no state. `oldTopics` are
 * those that ksqlDB has made. A query without a sink keeps a SOURCE TABLE, and has no aggregates to compare.
 */
export function obstacleTo({ functions, old, oldTopics, ownTopics, query }: StateQuestion): string | null {
  if (old.runtimeId) return "it has run in a shared runtime";
  if (ownTopics.length === 0) return null;
  if (query.sources.length > 1) return "the stores of joins are not compatible";
  const { formats, type } = query.inputs.sources.get(query.sources[0]!)!;
  if (type === "TABLE" && query.sink !== null) return "the stores of queries on tables are not compatible";
  const steps = stepsOf(old.physicalPlan);
  const unknownStep = steps.find((step) => !knownSteps.has(step["@type"]));
  if (unknownStep !== undefined) return `its plan has the step ${unknownStep["@type"]}, whose topics or keys differ`;
  if (!["JSON", "AVRO"].includes(formats.value.name)) return `its state is in the format ${formats.value.name}`;
  if (usesRegistry(formats.key.name)) return "its stored keys contain a schema id, which may differ";
  const missing = ownTopics.find((topic) => !oldTopics.includes(topic));
  if (missing !== undefined) return `it has no topic that ends in ${missing}`;
  const surplus = oldTopics.find((topic) => topic.endsWith("-repartition") && !ownTopics.includes(topic));
  if (surplus !== undefined) return `ksqlDB has repartitioned its rows through ${surplus}, and we would not`;
  if (query.sink === null) return null;
  const storedCalls = steps.find((step) => step.aggregationFunctions !== undefined)?.aggregationFunctions;
  const ours = aggregatesOf(query, functions);
  const incompatible = ours.find((name) => name === "COUNT_DISTINCT" || builtInFunctions.kindOf(name) === null);
  if (incompatible !== undefined) return `the state of ${incompatible} is not compatible`;
  const theirs = storedCalls?.map((call) => /\w+/.exec(call)?.[0].toUpperCase()) ?? ours;
  return theirs.join() === ours.join()
    ? null
    : `ksqlDB has stored the aggregates ${theirs.join(", ")}, not ${ours.join(", ")}`;
}

/** The functions whose states a stored row has, in their order. */
function aggregatesOf(query: PersistentQuery, functions: Functions): string[] {
  const environment = environmentOf(query, functions);
  const analysis = analyze((parseStatement(query.statement) as StatementOf<"createAs">).query, environment, {
    isPersistent: true,
  });
  const later = analysis.having === null ? [] : [analysis.having];
  return groupingOf(analysis, later, environment).calls.map(({ name }) => name);
}
