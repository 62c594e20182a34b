// Creates and changes the connector's publication, so that no statement of the application fails or waits because of it.
import { systemTimers } from "@blumfeld/host/process";
import type { TableId } from "../../cdc/index.ts";
import { isFiltered, isOn, keepsLocks, publicationOf } from "../base/settings.ts";
import { quoted, tableSql } from "../base/sql.ts";
import { yieldingQueries } from "../base/yielding.ts";
import { chooseTables } from "../catalog/partitions.ts";
import type { Publication } from "../catalog/publication.ts";
import { readRefusals } from "../catalog/refusals.ts";
import type { TableFacts } from "../catalog/tables.ts";
import type { Admission } from "../guard/admission.ts";
import { lendingSql } from "../guard/lent-identities.ts";
import { pollPublication } from "../guard/polling.ts";
import {
  createGuardSql,
  dropGuardSql,
  guardBody,
  guardModeOf,
  guardNameOf,
  isGuardRefused,
  withdrawalSql,
} from "../guard/withdrawal.ts";
import { lockWaitMsMax } from "./locks.ts";
import { chosenTables, type Running, withSignalTable } from "./running.ts";
import { identitySql, mayBeShared, publicationSql } from "./slot.ts";
import { watchedQueries } from "./watchdog.ts";

/** Writers do not queue behind ALTER PUBLICATION, unlike behind ALTER TABLE. */
const publishLockMsMax = 500;

const sendGeneratedSql = (publication: string): string =>
  `ALTER PUBLICATION ${quoted(publication)} SET (publish_generated_columns = stored)`;

/** Debezium's records of changes have no generated columns, so only the automatic mode publishes them. */
export const maySendGenerated = ({ config, resyncs, session }: Running): boolean =>
  resyncs.isAutomatic && isFiltered(config) && session.version >= 180_000;

/** If the connector decides what its publication has, the tables that it has now do not count. */
export async function tablesToPublish(running: Running, publication: Publication | null): Promise<TableFacts[]> {
  const { catalog, choice, config, resyncs, session } = running;
  if (!isFiltered(config) || publication?.isForAllTables === true) return chosenTables(running);
  const isViaRoot = isOn(config, "publish.via.partition.root") || publication?.isViaRoot === true;
  const has = (table: TableId): boolean => choice.has(table);
  const tables = chooseTables(await catalog.all(), { has, isViaRoot, publication: null });
  const isGuarded = guardModeOf(config) !== "off";
  if (!isGuarded && !resyncs.isAutomatic) return tables;
  const refusals = await readRefusals(session, publicationOf(config));
  return tables.filter((table) => {
    const isPublished = publication?.tables.has(table.oid) === true;
    if ((isPublished && !isGuarded) || identitySql(config, [table]).length > 0) return true;
    const reason = refusals.get(table.oid)?.reason;
    if (reason === undefined) return isPublished || table.hasIdentity;
    return reason === "stored" && publication === null && maySendGenerated(running);
  });
}

/** Sets the tables' replica identities, and then creates or changes the publication in one transaction. */
export async function preparePublication(
  running: Running,
  found: Publication | null,
  tables: readonly TableFacts[],
): Promise<void> {
  const { config, logger, session } = running;
  const isShared = await mayBeShared(session, config["slot.name"] ?? "debezium");
  const statements = publicationSql(found, config, await withSignalTable(running, tables), isShared);
  if (found === null && maySendGenerated(running)) statements.push(sendGeneratedSql(publicationOf(config)));
  const parts = { ...running, timers: systemTimers };
  // The server's watch outlasts these statements, and would end the first snapshot, which follows on this session.
  const queries = keepsLocks(config) ? yieldingQueries(parts) : watchedQueries(parts);
  for (const statement of identitySql(config, tables)) {
    logger.info({ statement }, "the connector prepares the database");
    await queries.query(statement);
  }
  await prepareTrigger(running);
  if (statements.length === 0) return;
  logger.info({ statement: statements.join("; ") }, "the connector prepares the database");
  await queries.query(guarded(running, statements));
}

function guarded({ config, session }: Running, statements: readonly string[]): string {
  const check = guardModeOf(config) === "off" ? [] : [withdrawalSql(session.version, publicationOf(config))];
  return [...statements, ...check].join("; ");
}

/** Creates, renews or drops the event triggers. Providers differ in who may do that, so it is simply tried. */
async function prepareTrigger({ config, logger, session }: Running): Promise<void> {
  if (!isFiltered(config)) return;
  const publication = publicationOf(config);
  const name = guardNameOf(publication);
  const triggers = await session.query(
    `SELECT prosrc AS body FROM pg_catalog.pg_event_trigger JOIN pg_catalog.pg_proc f ON f.oid = evtfoid
     WHERE evtname IN ('${name}_start', '${name}_end')`,
  );
  const isWanted = guardModeOf(config) === "trigger";
  const isCurrent = triggers.length === 2 && triggers[0]!.body === guardBody(session.version, publication);
  if (isWanted ? isCurrent : triggers.length === 0) return;
  try {
    await session.query(isWanted ? createGuardSql(session.version, publication) : dropGuardSql(publication));
    logger.info({ schema: name }, `the connector has ${isWanted ? "created" : "dropped"} its event triggers`);
  } catch (error) {
    if (!isGuardRefused(error)) throw error;
    logger.warn(
      { err: error },
      "the connector may not manage event triggers; without them, a table that loses its replica identity refuses updates and deletes until it has left the publication",
    );
  }
}

/** Polls the publication, if it is guarded, until the returned function is called. */
export function startPolling({
  config,
  database,
  logger,
}: Pick<Running, "config" | "database" | "logger">): () => void {
  const stop = new AbortController();
  const publication = publicationOf(config);
  if (guardModeOf(config) !== "off")
    void pollPublication({ database, logger, publication, timers: systemTimers, signal: stop.signal });
  return () => stop.abort();
}

/** Adds a table to the publication. Rejects if that would have to wait for a lock. */
export async function admit(running: Running, { needs, table }: Admission): Promise<void> {
  const { config, logger, session } = running;
  const name = publicationOf(config);
  const statements = [
    `SET LOCAL lock_timeout = ${needs === "identity" ? lockWaitMsMax : publishLockMsMax}`,
    ...(needs === "identity" ? await lendingSql(session, name, table) : []),
    ...(needs === "generated" ? [sendGeneratedSql(name)] : []),
    `ALTER PUBLICATION ${quoted(name)} ADD TABLE ONLY ${tableSql(table)}`,
  ];
  await session.query(guarded(running, statements));
  logger.info({ statement: statements.join("; ") }, "the connector has added a table to its publication");
}
