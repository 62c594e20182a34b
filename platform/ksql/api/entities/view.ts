// The part of the catalog that a user may see, and what the servers know of its queries.

import { projectSetting } from "@blumfeld/core/model";
import { type Catalog, isVisible, type PersistentQuery, sinkOf } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import type { QueryFacts, QueryState } from "../base/backend.ts";
import { readFieldsOf } from "../base/read-fields.ts";
import type { ApiCall } from "../base/request.ts";

export interface View {
  readonly catalog: Catalog;
  readonly sources: readonly Source[];
  readonly queries: readonly PersistentQuery[];
}

export async function viewOf({ access, backend }: ApiCall): Promise<View> {
  const { catalog } = backend;
  const visible = await access.visibleSources(catalog);
  return {
    catalog,
    sources: [...catalog.sources.values()].filter(({ name }) => visible.has(name)),
    queries: [...catalog.queries.values()].filter((query) => isVisible(query, visible)),
  };
}

/** Combines the states that a query has on its servers into one: ERROR goes before PAUSED, and that before RUNNING. */
export function stateOf({ states }: Pick<QueryFacts, "states">): QueryState {
  const all = Object.values(states);
  return (["ERROR", "PAUSED", "RUNNING"] as const).find((state) => all.includes(state)) ?? "UNRESPONSIVE";
}

function statusCountOf({ states }: Pick<QueryFacts, "states">): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const state of Object.values(states)) counts[state] = (counts[state] ?? 0) + 1;
  return counts;
}

/**
 * Returns a query as SHOW QUERIES and DESCRIBE list it. The members from `processedCount` on are additions to ksqlDB's.
 */
export function queryEntry(query: PersistentQuery, facts: QueryFacts) {
  const sink = sinkOf(query);
  return {
    queryString: query.statement,
    sinks: sink === null ? [] : [sink.name],
    sinkKafkaTopics: sink === null ? [] : [sink.topic],
    id: query.id,
    statusCount: statusCountOf(facts),
    queryType: "PERSISTENT",
    state: stateOf(facts),
    processedCount: facts.processedCount,
    skipped: facts.skipped,
    ...(facts.notices.length > 0 && { notices: facts.notices }),
    failedRecord: facts.failedRecord,
    project: query.properties[projectSetting],
    readFields: readFieldsOf(query),
    rebuild: facts.rebuild,
  };
}
