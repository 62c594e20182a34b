// SHOW STREAMS, SHOW TABLES and DESCRIBE.

import { sideBySide } from "@blumfeld/core/base";
import type { PersistentQuery } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import type { SourceType } from "../../syntax/index.ts";
import type { QueryFacts } from "../base/backend.ts";
import type { ApiCall } from "../base/request.ts";
import { fieldInfos } from "./fields.ts";
import { queryEntry, type View, viewOf } from "./view.ts";

export async function listSources(wanted: SourceType, call: ApiCall): Promise<object> {
  const { sources } = await viewOf(call);
  const entries = sources
    .filter(({ type }) => type === wanted)
    .map(({ formats, name, topic, type, window }) => ({
      type,
      name,
      topic,
      keyFormat: formats.key.name,
      valueFormat: formats.value.name,
      isWindowed: window !== null,
    }));
  const member = wanted === "STREAM" ? "streams" : "tables";
  return { "@type": member, [member]: entries };
}

/** Describes the sources that `isWanted` chooses. */
export async function describeSources(
  isWanted: (source: Source) => boolean,
  isExtended: boolean,
  call: ApiCall,
): Promise<object[]> {
  const view = await viewOf(call);
  const sources = view.sources.filter(isWanted);
  const facts = await call.access.queryFacts(
    view.queries.filter(({ inputs }) => sources.some(({ name }) => inputs.sources.has(name))),
  );
  return sideBySide(sources, (source) => sourceDescription(source, view, facts, isExtended, call));
}

/**
 * Returns ksqlDB's description of a stream or a table. Only with `isExtended` does it look up the topic and the
 * offsets.
 */
async function sourceDescription(
  source: Source,
  { catalog, queries }: View,
  facts: ReadonlyMap<string, QueryFacts>,
  isExtended: boolean,
  { access }: ApiCall,
) {
  const { columns, formats, name, statement, timestamp, topic, type, window } = source;
  const readers = catalog.readersOf(name).filter((query) => queries.includes(query));
  // The query of a SOURCE TABLE has no sink, and counts as the writer of the table that it reads.
  const writers = queries.filter(({ sink, sources }) => (sink ?? sources[0]) === name);
  const entries = (list: readonly PersistentQuery[]) => list.map((query) => queryEntry(query, facts.get(query.id)!));
  const topicFacts = isExtended ? await access.cluster.topic(topic) : null;
  const counted = isExtended ? writers.map(({ id }) => ({ id, ...facts.get(id)! })) : [];
  return {
    name,
    windowType: window?.type ?? null,
    readQueries: entries(readers),
    writeQueries: entries(writers),
    fields: fieldInfos(columns),
    type,
    timestamp: timestamp?.column ?? "",
    statistics: counted.map(({ id, processedCount }) => `${id} has read ${processedCount} records`).join("\n"),
    errorStats: counted
      .flatMap(({ id, skipped }) => skipped.map(({ count, reason }) => `${id}: ${reason}: ${count}`))
      .join("\n"),
    extended: isExtended,
    keyFormat: formats.key.name,
    valueFormat: formats.value.name,
    topic,
    partitions: topicFacts?.partitions ?? 0,
    replication: topicFacts?.replicas ?? 0,
    statement,
    queryOffsetSummaries: isExtended ? await Promise.all(writers.map((query) => access.offsets(query))) : [],
    sourceConstraints: [...new Set(readers.map(({ sink }) => sink))],
    clusterStatistics: [],
    clusterErrorStats: [],
  };
}
