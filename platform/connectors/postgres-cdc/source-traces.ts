// Tells the worker what a connector has made in its database, and how much log its slot keeps.
import type { Config, KeptLog, SourceTraces, TraceAction } from "@blumfeld/connect";
import { mebibyte } from "@blumfeld/core/base";
import { Database } from "./base/database.ts";
import { publicationOf } from "./base/settings.ts";
import { slotFacts } from "./reading/slot.ts";
import { type DatabaseTrace, isSlot, postgresTraces, removePostgresTraces } from "./traces.ts";

export async function sourceTraces(given: Config, action: TraceAction): Promise<SourceTraces> {
  // A publication that `blum lake add` has not named for this source may be older than the connector, or have other readers.
  const isOwn = publicationOf(given) === `blum_lake_${given["topic.prefix"]}`;
  const isReadyMade = given["publication.autocreate.mode"]?.trim().toLowerCase() === "disabled";
  // The event triggers protect the application from the publication, so they stay as long as it does.
  const isRemoved = (trace: DatabaseTrace): boolean => isOwn || isReadyMade || isSlot(trace);
  if (action === "remove") return { traces: await removePostgresTraces(given, isRemoved), keptLog: null };
  const all = await postgresTraces(given);
  const shared = all.filter((trace) => !isRemoved(trace));
  return { traces: all.filter(isRemoved), ...(shared.length > 0 && { shared }), keptLog: await keptLogOf(given) };
}

async function keptLogOf(config: Config): Promise<KeptLog | null> {
  const slot = config["slot.name"] ?? "debezium";
  const session = await new Database(config).connect();
  try {
    const facts = await slotFacts(session, slot);
    const [bound] = await session.query(
      "SELECT setting FROM pg_catalog.pg_settings WHERE name = 'max_slot_wal_keep_size' AND setting <> '-1'",
    );
    const connectorBytesMax = Number(config["blumfeld.slot.kept.bytes.max"]);
    const own = connectorBytesMax > 0 && { connectorBytesMax };
    return facts && { slot, bytes: facts.keptBytes, bytesMax: bound ? Number(bound.setting) * mebibyte : null, ...own };
  } finally {
    await session.close();
  }
}
