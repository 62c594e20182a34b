// The text of DESCRIBE, EXPLAIN and SHOW QUERIES.
import type { Freshness } from "@blumfeld/core/freshness";
import type { ListedQuery, QueryDescription, RebuildFacts, SourceDescription } from "@blumfeld/ksql/client";
import { named, noticesText } from "../base/notice-text.ts";
import { freshnessColumn, guaranteeColumn, heldBackLines } from "../freshness/freshness-text.ts";
import { fieldTable, joined, listing, oneLine, pairs, paragraph, section, table } from "./text-parts.ts";

const skippedText = (queries: readonly Pick<ListedQuery, "id" | "skipped">[]): string =>
  listing(
    "Skipped or changed",
    ["query", "count", "reason", "latest example"],
    queries.flatMap(({ id, skipped = [] }) =>
      skipped.map(({ count, example, reason }) => [id, count, reason, example]),
    ),
  );

export function progressText({ doneCount, phase, totalCount }: RebuildFacts): string {
  if (phase === "publishing") return "has taken over, and copies its rows to the table's topic";
  const percent = totalCount === 0 ? 0 : Math.floor((100 * doneCount) / totalCount);
  return `${percent} % (${doneCount} of ${totalCount} records)`;
}

const rebuildsText = (queries: readonly Pick<ListedQuery, "id" | "rebuild">[]): string =>
  listing(
    "Rebuilds",
    ["query", "replaces", "progress"],
    queries.flatMap(({ id, rebuild }) =>
      rebuild === undefined ? [] : [[id, rebuild.replaces, progressText(rebuild)]],
    ),
  );

const noticesOf = (queries: readonly Pick<ListedQuery, "id" | "notices">[]): string =>
  noticesText(queries.flatMap(({ id, notices }) => named(id, notices))).trim();

function stateOf({ state, statusCount = {} }: ListedQuery): string {
  const counts = Object.entries(statusCount);
  if (counts.length < 2) return state ?? counts[0]?.[0] ?? "";
  return counts.map(([name, count]) => `${name} on ${count}`).join(", ");
}

export function queriesText(queries: readonly (ListedQuery & { readonly freshness?: Freshness })[]): string {
  const outputs = queries.map(({ freshness = null, id }) => ({ kind: "query", name: id, freshness }));
  // Confluent's server does not say up to when its outputs are complete.
  const ifKnown = (...cells: string[]): string[] => (outputs.some(({ freshness }) => freshness !== null) ? cells : []);
  return joined([
    table(
      ["query", "type", "state", "sink", "topic", ...ifKnown("complete up to", "guarantee"), "statement"],
      queries.map((query, at) => [
        query.id,
        query.queryType,
        stateOf(query),
        query.sinks.join(", "),
        query.sinkKafkaTopics.join(", "),
        ...ifKnown(freshnessColumn.cell(outputs[at]!), guaranteeColumn.cell(outputs[at]!)),
        oneLine(query.queryString),
      ]),
    ),
    heldBackLines(outputs).trim(),
    rebuildsText(queries),
    skippedText(queries),
    noticesOf(queries),
  ]);
}

export function sourceText(source: SourceDescription): string {
  const { queryOffsetSummaries = [], readQueries, writeQueries } = source;
  const fields = fieldTable(source.fields, source.type === "TABLE" ? "PRIMARY KEY" : "KEY");
  const facts = { [source.type.toLowerCase()]: source.name, topic: source.topic, window: source.windowType };
  if (!source.extended) return joined([pairs(facts), fields]);
  const queryRows = (role: string, queries: readonly ListedQuery[]) =>
    queries.map((query) => [query.id, role, stateOf(query), oneLine(query.queryString)]);
  const offsets = queryOffsetSummaries.flatMap(({ groupId, topicSummaries }) =>
    topicSummaries.flatMap(({ kafkaTopic, offsets: all }) =>
      all.map(({ consumerOffset: offset, logEndOffset: end, logStartOffset: start, partition }) => {
        return [groupId, kafkaTopic, partition, start, end, offset, end - Math.max(offset, start)];
      }),
    ),
  );
  return joined([
    pairs({
      ...facts,
      partitions: source.partitions,
      replicas: source.replication,
      "key format": source.keyFormat,
      "value format": source.valueFormat,
      timestamp: source.timestamp || "ROWTIME",
      "needed by": source.sourceConstraints?.join(", "),
    }),
    fields,
    section("Statement", paragraph(source.statement)),
    listing(
      "Queries",
      ["query", "role", "state", "statement"],
      [...queryRows("writes", writeQueries), ...queryRows("reads", readQueries)],
    ),
    skippedText([...writeQueries, ...readQueries]),
    noticesOf([...writeQueries, ...readQueries]),
    section("Statistics", paragraph(`${source.statistics ?? ""}\n${source.errorStats ?? ""}`.trim())),
    listing("Offsets", ["group", "topic", "partition", "start", "end", "offset", "lag"], offsets),
  ]);
}

export function queryText(query: QueryDescription): string {
  const { ksqlHostQueryStatus = {}, overriddenProperties = {}, queryErrors = [] } = query;
  return joined([
    pairs({
      query: query.id,
      type: query.queryType,
      state: query.state,
      servers: Object.entries(ksqlHostQueryStatus)
        .map(([host, state]) => `${host} ${state}`)
        .join(", "),
      reads: query.sources.join(", "),
      writes: query.sinks.join(", "),
      window: query.windowType,
      group: query.consumerGroupId,
    }),
    fieldTable(query.fields, "KEY"),
    section("Statement", paragraph(query.statementText)),
    listing(
      "Settings",
      ["name", "value"],
      Object.entries(overriddenProperties).map(([name, value]) => [name, String(value)]),
    ),
    section("Plan", paragraph(query.executionPlan)),
    section("Topology", paragraph(query.topology)),
    ...queryErrors.map(({ errorMessage, timestamp, type }) =>
      section(`Error at ${new Date(timestamp).toISOString()} (${type})`, paragraph(errorMessage)),
    ),
    rebuildsText([query]),
    skippedText([query]),
    noticesOf([query]),
  ]);
}
