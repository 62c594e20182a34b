// Lists and removes what a connector has made or changed in its database.
import { type Config, RetriableError } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { Database, type Session } from "./base/database.ts";
import { publicationOf } from "./base/settings.ts";
import { literal, quoted, tableSql } from "./base/sql.ts";
import { yieldingQueries } from "./base/yielding.ts";
import { namesOf } from "./catalog/tables.ts";
import { lentTables } from "./guard/lent-identities.ts";
import { dropGuardSql, guardNameOf } from "./guard/withdrawal.ts";

export interface DatabaseTrace {
  /** Such as "the replication slot shop". */
  readonly what: string;
  /** The statements that remove it. */
  readonly sql: string;
}

/** The slot of a connector that has just stopped is in use until the server notices that. */
const releaseAttemptsMax = 100;
const releasePauseMs = 100;
const slotText = "the replication slot";

/** Lists what `removePostgresTraces` would remove. Changes nothing. */
export async function postgresTraces(config: Config): Promise<DatabaseTrace[]> {
  const session = await new Database(config).connect();
  return tracesIn(session, config).finally(() => session.close());
}

export const isSlot = ({ what }: DatabaseTrace): boolean => what.startsWith(slotText);

/** Call this when the connector has stopped. Returns what was removed. After a failure, it can be called again. */
export async function removePostgresTraces(
  config: Config,
  isRemoved = (_: DatabaseTrace) => true,
): Promise<DatabaseTrace[]> {
  const database = new Database(config);
  const session = await database.connect();
  try {
    const traces = (await tracesIn(session, config)).filter(isRemoved);
    const queries = yieldingQueries({ database, session, timers: systemTimers });
    for (const { sql } of traces) await whenReleased(() => queries.query(sql));
    return traces;
  } finally {
    await session.close();
  }
}

async function whenReleased(remove: () => Promise<unknown>): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await remove();
    } catch (error) {
      const isInUse = error instanceof RetriableError && error.message.includes("SQLSTATE 55006");
      if (!isInUse || attempt === releaseAttemptsMax) throw error;
    }
    await sleep(systemTimers, releasePauseMs);
  }
}

/** The slot comes first: while it is in use, its reader needs the rest. The guard is needed until the end. */
async function tracesIn(session: Session, config: Config): Promise<DatabaseTrace[]> {
  const slot = config["slot.name"] ?? "debezium";
  const publication = publicationOf(config);
  const guard = guardNameOf(publication);
  const exists = async (rows: string, name: string): Promise<boolean> =>
    (await session.query(`SELECT FROM pg_catalog.${rows}`, [name])).length > 0;
  const traces: DatabaseTrace[] = [];
  if (await exists("pg_replication_slots WHERE slot_name = $1 AND database = current_database()", slot))
    traces.push({ what: `${slotText} ${slot}`, sql: `SELECT pg_drop_replication_slot(${literal(slot)});` });
  const isReadyMade = config["publication.autocreate.mode"]?.trim().toLowerCase() === "disabled";
  if (
    !isReadyMade &&
    (await exists("pg_publication WHERE pubname = $1 AND pg_has_role(pubowner, 'USAGE')", publication))
  ) {
    const lent = await lentTables(session, publication);
    const resets = lent.map((table) => `ALTER TABLE ${tableSql(table)} REPLICA IDENTITY DEFAULT;`);
    traces.push({
      what: `the publication ${publication}${lent.length === 0 ? "" : `, and REPLICA IDENTITY FULL of ${namesOf(lent)}`}`,
      sql: [`DROP PUBLICATION ${quoted(publication)};`, ...resets].join(" "),
    });
  }
  if (await exists("pg_namespace WHERE nspname = $1", guard))
    traces.push({ what: `the schema ${guard} with its event triggers`, sql: `${dropGuardSql(publication)};` });
  return traces;
}
