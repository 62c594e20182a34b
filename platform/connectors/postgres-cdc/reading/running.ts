// What all parts of one run of the PostgreSQL connector need: connections, catalog, queue and the like.
import type { Config, OwnerLogin } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import type { ChangeRecords, ReaderRun, TableChoice } from "../../cdc/index.ts";
import type { Database, Session } from "../base/database.ts";
import { isOn, publicationOf } from "../base/settings.ts";
import { chooseTables } from "../catalog/partitions.ts";
import { type Publication, readPublication } from "../catalog/publication.ts";
import { TableCatalog, type TableFacts } from "../catalog/tables.ts";
import type { PostgresSource } from "./source.ts";

export interface Running extends ReaderRun {
  readonly config: Config;
  readonly ownerLogin?: OwnerLogin | undefined;
  readonly logger: Logger;
  readonly database: Database;
  readonly session: Session;
  readonly records: ChangeRecords;
  readonly source: PostgresSource;
  readonly catalog: TableCatalog;
  readonly choice: TableChoice;
}

/**
 * The tables that the connector reads now, by its settings and the database's catalog. Each has the columns and the
 * rows that the publication sends, because others would never be updated.
 */
export async function chosenTables({ catalog, choice, config, session }: Running): Promise<TableFacts[]> {
  const publication = await readPublication(session, publicationOf(config));
  const isViaRoot = isOn(config, "publish.via.partition.root");
  const chosen = chooseTables(await catalog.all(), { has: (table) => choice.has(table), isViaRoot, publication });
  return chosen.map((table) => asPublished(table, publication));
}

/** The table with the columns and the rows that the publication sends. */
export function asPublished(table: TableFacts, publication: Publication | null): TableFacts {
  const { columns = null, filter = null } = publication?.tables.get(table.oid) ?? {};
  const isSent = (name: string): boolean => columns?.includes(name) ?? true;
  const key = table.key.every(isSent) ? table.key : [];
  return { ...table, filter, key, columns: table.columns.filter(({ name }) => isSent(name)) };
}

/**
 * Adds the signal table to the tables that the connector reads, unless it is one of them. The publication needs it, because signals come through the
 * write-ahead log. If there is no such table, a warning is logged.
 */
export async function withSignalTable(
  { catalog, config, logger }: Running,
  tables: readonly TableFacts[],
): Promise<readonly TableFacts[]> {
  const name = (config["signal.data.collection"] ?? "").trim();
  if (name === "" || tables.some((table) => TableCatalog.nameOf(table) === name)) return tables;
  const found = (await catalog.all()).find((table) => TableCatalog.nameOf(table) === name);
  if (found !== undefined) return [...tables, found];
  logger.warn(
    { table: name },
    "the signal table does not exist; create it with the columns id, type and data, and restart the connector",
  );
  return tables;
}
