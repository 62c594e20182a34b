// Decides how a query continues, and says what that does to its results.
import { type Properties, querySettingsOf, streamsSetting } from "../base/query-settings.ts";
import type { Catalog, PersistentQuery } from "../catalog/catalog.ts";
import type { Source } from "../catalog/source.ts";
import type { Functions } from "../functions/index.ts";
import type { QueryRun } from "../plan/index.ts";
import { applicationIdOf } from "../server/base/names.ts";
import type { OldCluster, Position } from "./old-cluster.ts";
import type { OldQuery } from "./old-commands.ts";
import { internalTopicsOf, obstacleTo } from "./state.ts";

export interface Continuation {
  readonly oldId: string;
  /** A query that is rebuilt gets a new id. So it cannot meet the old offsets and changelogs, which stay as they are. */
  readonly id: string;
  readonly how: "offsets" | "state" | "rebuild";
  /** Why it is rebuilt. */
  readonly reason: string | null;
  /** What happens to its results. */
  readonly effects: readonly string[];
  /** The records that it needs, and that the sources have deleted. */
  readonly losses: readonly string[];
  /** Whether it writes its past results again. */
  readonly repeats: boolean;
  /** The offsets to commit for its new group. */
  readonly offsets: readonly Position[];
  readonly properties: Properties;
}

export interface ContinuationContext {
  readonly serviceId: string;
  readonly cluster: OldCluster;
  readonly functions: Functions;
  readonly registry: QueryRun["registry"];
  /** The ids of the queries that are to read all their sources from the start. */
  readonly replayed: readonly string[];
}

/** Returns the consumer group of a query in ksqlDB: that of its shared runtime, or else its own. */
export const oldGroupOf = (serviceId: string, { queryId, runtimeId }: OldQuery): string =>
  runtimeId || applicationIdOf(serviceId, queryId);

const topicsUnder = ({ topics }: OldCluster, group: string): string[] =>
  [...topics.keys()].filter((topic) => topic.startsWith(`${group}-`));
const offsetAt = (positions: readonly Position[], { partition, topic }: Position): number | undefined =>
  positions.find((each) => each.topic === topic && each.partition === partition)?.offset;
const listed = (sources: readonly Source[]): string => sources.map(({ name }) => name).join(" and ");

/**
 * Decides whether an imported query continues with ksqlDB's offsets and state, or has to be rebuilt. `newId` gives the
 * id for one that is rebuilt. To rebuild it means to start it with empty state, and to read its sources again as far as
 * needed.
 */
export async function continuationOf(
  query: PersistentQuery,
  old: OldQuery,
  context: ContinuationContext,
  newId: () => string,
): Promise<Continuation> {
  const { cluster, functions, registry, replayed, serviceId } = context;
  const group = oldGroupOf(serviceId, old);
  const sources = query.sources.map((name) => query.inputs.sources.get(name)!);
  const startsOf = async (topics: readonly string[]) => (await Promise.all(topics.map(cluster.starts))).flat();
  const committed = await cluster.committed(group);
  const starts = await startsOf(sources.map(({ topic }) => topic));
  // A query with a `runtimeId` has run in one of ksqlDB's shared runtimes, whose state is never taken over.
  const oldInternalTopics = old.runtimeId ? [] : topicsUnder(cluster, group);
  const ownTopics = internalTopicsOf(query, functions, registry);
  const oldTopics = oldInternalTopics.map((topic) => topic.slice(group.length + 1));
  const repartitionStarts = await startsOf(oldInternalTopics.filter((topic) => topic.endsWith("-repartition")));
  // Records that still wait in ksqlDB's repartition topics have been read from the sources, but are not in the state.
  const hasPending = await cluster.hasRecords(
    repartitionStarts.map((start) => ({ ...start, offset: Math.max(start.offset, offsetAt(committed, start) ?? 0) })),
  );
  const hasOffsets = starts.some((start) => offsetAt(committed, start) !== undefined);
  const reasonToRebuild = (): string | null => {
    if (replayed.includes(query.id)) return "you have asked for it";
    const obstacle = obstacleTo({ query, old, functions, ownTopics, oldTopics });
    if (obstacle !== null) return obstacle;
    if (hasPending) return "its repartition topic has records that ksqlDB has not processed";
    return ownTopics.length > 0 && !hasOffsets ? "its group has no offsets any more" : null;
  };
  const reason = reasonToRebuild();
  const facts = { query, sources, committed, starts };
  if (reason === null) return continueInPlace(facts, ownTopics.length > 0);
  return { ...continueByRebuild(facts, { mayResume: !replayed.includes(query.id), hasPending }), id: newId(), reason };
}

interface QueryPositions {
  readonly query: PersistentQuery;
  readonly sources: readonly Source[];
  readonly committed: readonly Position[];
  readonly starts: readonly Position[];
}

/**
 * Returns a sentence for each topic that has deleted records which the query needs. `from` has the offsets at which it
 * is to begin reading, and `starts` the first ones that the topics still have.
 */
function lossesOf(from: readonly Position[], starts: readonly Position[]): string[] {
  const counts = new Map<string, number>();
  for (const position of from) {
    const count = (offsetAt(starts, position) ?? 0) - position.offset;
    if (count > 0) counts.set(position.topic, (counts.get(position.topic) ?? 0) + count);
  }
  return [...counts].map(
    ([topic, count]) => `The topic ${topic} has deleted up to ${count} records that the query needs.`,
  );
}

/**
 * Whether the query begins at the end of one of these sources if it has no offsets. By default, it does for a stream.
 */
function beginsAtEnd({ defaults, properties }: PersistentQuery, sources: readonly Source[]): boolean {
  const reset = streamsSetting(querySettingsOf(defaults, properties), "auto.offset.reset")?.toLowerCase();
  return reset === undefined ? sources.some(({ type }) => type === "STREAM") : reset === "latest";
}

/**
 * Describes, for the user's review, a query that keeps its id, and so continues with the offsets and the state that it
 * had in ksqlDB. `committed` are the offsets of its group, and `starts` the first offsets of its sources.
 */
function continueInPlace({ committed, query, sources, starts }: QueryPositions, hasState: boolean): Continuation {
  const unread = starts.filter((start) => offsetAt(committed, start) === undefined);
  const where = beginsAtEnd(query, sources) ? "end, when the server starts" : "start";
  const effects = [
    query.sink === null ? "Its table stays as it is." : "Its sink gets only new results.",
    ...(unread.length === 0
      ? []
      : [
          `It has no offset for ${unread.length} of ${starts.length} partitions. As in ksqlDB, it begins these at their ${where}.`,
        ]),
  ];
  const { id, properties } = query;
  const how = hasState ? "state" : "offsets";
  return {
    oldId: id,
    id,
    how,
    reason: null,
    effects,
    losses: lossesOf(committed, starts),
    repeats: false,
    offsets: [],
    properties,
  };
}

/**
 * Describes a query that starts with empty state, and says which sources it reads again. A table can take its results
 * again, but in a stream they would be duplicates. So a query that writes a stream resumes its source streams at the
 * old offsets, if `mayResume` allows it. The result is for the user's review: `effects` and `losses` are sentences, and
 * `repeats` says whether the sink gets past results again. `hasPending` says that ksqlDB has left unprocessed records
 * in a repartition topic.
 */
function continueByRebuild(
  { committed, query, sources, starts }: QueryPositions,
  { hasPending, mayResume }: { readonly mayResume: boolean; readonly hasPending: boolean },
): Omit<Continuation, "id" | "reason"> {
  const sink = query.sink === null ? null : query.inputs.sources.get(query.sink)!;
  const hasOffsets = ({ topic }: Source) => committed.some((position) => position.topic === topic);
  const resumed = sources.filter(
    (source) => mayResume && sink?.type === "STREAM" && source.type === "STREAM" && hasOffsets(source),
  );
  const reread = sources.filter((source) => !resumed.includes(source));
  const offsets = committed.filter(({ topic }) => resumed.some((source) => source.topic === topic));
  const from = starts.map((start) => ({ ...start, offset: offsetAt(offsets, start) ?? 0 }));
  const repeats = sink !== null && (sink.type === "TABLE" || reread.some(({ type }) => type === "STREAM"));
  const effects = [
    resumed.length > 0 && `It continues ${listed(resumed)} at the old offsets.`,
    reread.length > 0 && `It reads ${listed(reread)} from the start.`,
    repeats && beginsAtEnd(query, reread) && "In ksqlDB it began at the end, so its results now include older records.",
    sink === null && "Pull queries see older rows until it has caught up.",
    sink !== null && !repeats && `The topic ${sink.topic} gets only new results.`,
    repeats &&
      sink.type === "STREAM" &&
      `The topic ${sink.topic} keeps its records, and gets all past results a second time.`,
    repeats &&
      sink.type === "TABLE" &&
      `The topic ${sink.topic} keeps its records, and gets the history of each key again: a key goes back to its first value, and ends at its current one.`,
    resumed.length > 1 &&
      `Its windows begin empty, so it does not join a new record with one that ksqlDB has read. --replay ${query.id} does, and repeats all past results.`,
  ].filter((effect) => effect !== false);
  const losses = lossesOf(from, starts);
  if (hasPending && !repeats)
    losses.push("ksqlDB has read records that still wait in a repartition topic. Let it catch up before you stop it.");
  const others = Object.entries(query.properties).filter(([name]) => !name.endsWith("auto.offset.reset"));
  const properties = { ...Object.fromEntries(others), "auto.offset.reset": "earliest" };
  return { oldId: query.id, how: "rebuild", effects, losses, repeats, offsets, properties };
}

/**
 * If an imported query will write its past results again (`repeats`), adds a sentence to its report that names the
 * queries which read its sink's topic, and so will process these results a second time.
 */
export function withReaders(continuation: Continuation, catalog: Catalog): Continuation {
  const { inputs, sink } = catalog.queries.get(continuation.id)!;
  if (!continuation.repeats || sink === null) return continuation;
  const { topic } = inputs.sources.get(sink)!;
  const readers = [...catalog.queries.values()].filter((query) =>
    query.sources.some((name) => query.inputs.sources.get(name)!.topic === topic),
  );
  if (readers.length === 0) return continuation;
  const effect = `These queries read ${topic}, and process the repeated results too: ${readers.map(({ id }) => id).join(", ")}.`;
  return { ...continuation, effects: [...continuation.effects, effect] };
}
