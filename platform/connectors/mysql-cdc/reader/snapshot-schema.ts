// Reads the definitions of the tables for a snapshot, as the CREATE statements that the server prints.
import { isDeepStrictEqual } from "node:util";
import { applyStatement, type SchemaChange } from "../ddl/statements.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { Catalog } from "../tables/catalog.ts";
import type { TableDefinition, TableName } from "../tables/definitions.ts";
import { asDescribed, withRealValues } from "./enum-values.ts";
import { isBuiltIn, type SchemaStore } from "./schema-store.ts";
import { dialectOf, readDatabases, type ServerFacts } from "./server-facts.ts";
import { quoteName, quoteTable } from "./sql-text.ts";

const tablesQuery = `
SELECT TABLE_SCHEMA, TABLE_NAME, COALESCE(TABLE_ROWS, 0) FROM information_schema.TABLES
WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')`;

export interface FoundTable extends TableName {
  /** About how many rows the table has, by the server's estimate. */
  readonly rowCount: number;
}

/** All tables except those of the server itself, ordered by name. */
export async function findTables(connection: Pick<ServerConnection, "query">): Promise<FoundTable[]> {
  const tables = (await connection.query(tablesQuery))
    .map(([database, name, rowCount]) => ({ database: database!, name: name!, rowCount: Number(rowCount) }))
    .filter(({ database }) => !isBuiltIn(database));
  const keyOf = ({ database, name }: TableName): string => `${database}\0${name}`;
  return tables.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
}

/**
 * Reads the definitions of these tables into the store's catalog. Returns them as statements for the schema history and for the topic with schema changes, in
 * order.
 */
export async function readDefinitions(
  connection: ServerConnection,
  tables: readonly TableName[],
  {
    facts,
    store,
    wantsDatabases,
  }: { readonly facts: ServerFacts; readonly store: SchemaStore; readonly wantsDatabases: boolean },
): Promise<SchemaChange[]> {
  const charset = facts.variables.get("character_set_server") ?? null;
  const changeOf = (database: string, ddl: string): SchemaChange => ({ kind: "schema", database, ddl, changes: [] });
  const changes = [
    changeOf("", `SET character_set_server=${charset}, collation_server=${facts.variables.get("collation_server")}`),
    ...tables.map((table): SchemaChange => {
      const { database, name } = table;
      const ddl = `DROP TABLE IF EXISTS ${quoteTable(table)}`;
      return { kind: "schema", database, ddl, changes: [{ type: "DROP", table: { database, name } }] };
    }),
  ];
  const charsets = await readDatabases(connection);
  for (const database of new Set(tables.map((table) => table.database))) {
    const [own = charset, collation = null] = charsets.get(database) ?? [];
    if (own !== null) store.catalog.setCharset(database, own);
    if (wantsDatabases) {
      const name = quoteName(database);
      const creation = `CREATE DATABASE ${name} CHARSET ${own} COLLATE ${collation}`;
      changes.push(
        ...[`DROP DATABASE IF EXISTS ${name}`, creation, `USE ${name}`].map((ddl) => changeOf(database, ddl)),
      );
    }
    for (const table of tables.filter((each) => each.database === database)) {
      const ddl = await creationOf(connection, table, store);
      if (ddl === null) continue;
      const context = { database, dialect: dialectOf(facts, 0n), serverCharset: charset, hasExplicitTimestamps: true };
      store.catalog.remove(table);
      applyStatement(ddl, store.catalog, context);
      const described = store.catalog.table(table);
      if (described === null) continue;
      const real = store.reads(table) ? await withRealValues(connection, described, facts.isMariadb) : described;
      store.catalog.set(real);
      changes.push({ kind: "schema", database: real.database, ddl, changes: [{ type: "CREATE", table: real }] });
    }
  }
  return changes;
}

/** The numbers of MySQL's errors for a table or database that does not exist. */
const missingNumbers = new Set([1049, 1146]);
export const isMissing = (error: unknown): boolean => error instanceof ServerError && missingNumbers.has(error.number);

/**
 * The table's CREATE statement. Null if the table was dropped since the tables were listed, or if the server cannot open it and the connector does not need it.
 */
async function creationOf(connection: ServerConnection, table: TableName, store: SchemaStore): Promise<string | null> {
  try {
    const [row] = await connection.query(`SHOW CREATE TABLE ${quoteTable(table)}`);
    return row![1]!;
  } catch (error) {
    if (isMissing(error) || (error instanceof ServerError && !store.reads(table))) return null;
    throw error;
  }
}

/** The statements that create the wanted databases. A table that is created later gets its database's character set. */
export async function databaseDefinitions(
  connection: ServerConnection,
  isWanted: (database: string, charset: string) => boolean,
  store: SchemaStore,
): Promise<SchemaChange[]> {
  return [...(await readDatabases(connection))]
    .filter(([database, [charset]]) => isWanted(database, charset) && !isBuiltIn(database))
    .map(([database, [charset, collation]]) => {
      store.catalog.setCharset(database, charset);
      const ddl = `CREATE DATABASE ${quoteName(database)} CHARSET ${charset} COLLATE ${collation}`;
      return { kind: "schema", database, ddl, changes: [] };
    });
}

/** Whether the table is still as `definition` says. The connection's transaction keeps it so until its end. */
export async function isUnchanged(
  connection: ServerConnection,
  definition: TableDefinition,
  facts: ServerFacts,
): Promise<boolean> {
  const { database } = definition;
  const catalog = new Catalog(true);
  try {
    await connection.query(`SELECT 1 FROM ${quoteTable(definition)} LIMIT 0`);
    const [row] = await connection.query(`SHOW CREATE TABLE ${quoteTable(definition)}`);
    applyStatement(row![1]!, catalog, {
      database,
      dialect: dialectOf(facts, 0n),
      serverCharset: definition.charsetName,
      hasExplicitTimestamps: true,
    });
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  return isDeepStrictEqual(catalog.table(definition)?.columns.map(asDescribed), definition.columns.map(asDescribed));
}
