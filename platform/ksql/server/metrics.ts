// The metrics of the persistent queries, and which of them a user may see.
import type { User } from "@blumfeld/service";
import { countsByKind } from "@blumfeld/service/notices";
import type { ServerParts } from "./queries/parts.ts";
import type { PersistentQueries } from "./queries/persistent-queries.ts";
import { topicsOf } from "./users/permissions.ts";

export function declareMetrics({ context, notices }: ServerParts, { runners }: PersistentQueries): void {
  context.meter.collect(async (reading) => {
    const state = reading.gauge(
      "blumfeld_ksql_query_state",
      "1 for the state that a persistent query has on this server.",
    );
    const read = reading.counter("blumfeld_ksql_query_records_total", "Records that a query has read on this server.");
    const skipped = reading.counter(
      "blumfeld_ksql_query_skipped_total",
      "Records that a query has skipped or changed, by reason.",
    );
    const noticed = reading.gauge(
      "blumfeld_ksql_query_notices",
      "Notices of a query, by kind: missing, repeated or doubtful.",
    );
    for (const [query, runner] of runners) {
      for (const [kind, count] of countsByKind(notices.of(runner.folder))) noticed(count, { query, kind });
      const facts = await runner.facts();
      for (const each of ["RUNNING", "PAUSED", "ERROR"]) state(Number(facts.state === each), { query, state: each });
      read(facts.processedCount, { query });
      for (const { count, reason } of facts.skipped) skipped(count, { query, reason });
    }
  });
}

/** Removes from Prometheus's `text` the lines of the queries whose topics the user may not describe. */
export async function visibleMetrics(
  { permissions }: ServerParts,
  { runners }: PersistentQueries,
  user: User,
  text: string,
): Promise<string> {
  if (user.name === null) return text;
  const visible = await permissions.filter(user, "describe", runners.values(), ({ query }) => topicsOf(query));
  const ids = new Set(visible.map(({ query }) => query.id));
  const isVisible = (line: string) =>
    !line.startsWith("blumfeld_ksql_query_") || ids.has(/query="([^"]*)"/.exec(line)?.[1] ?? "");
  return text.split("\n").filter(isVisible).join("\n");
}
