// Reads the captured tables for `blum verify`. Values are read exactly, whatever the connector's settings make of them
// in records, so a setting that rounds shows as a difference.

import type { CapturedTables, Cell, Config, RowsRequest, SettingsOf, SourceTable } from "@blumfeld/connect";
import { KeyChoice, TableChoice, TopicNames, tableText } from "../cdc/index.ts";
import { recordCellOf } from "../compare/cells.ts";
import { comparedColumns, integersOf, isReadAgain } from "../compare/columns.ts";
import { applyStatement } from "./ddl/statements.ts";
import { isAtOrBefore, readOffset } from "./position/log-position.ts";
import type { ServerConnection, TextRow } from "./protocol/connection.ts";
import { yielding } from "./reader/held-tables.ts";
import { loginFrom } from "./reader/login-settings.ts";
import { idOf, isBuiltIn } from "./reader/schema-store.ts";
import { dialectOf, learnFacts, type ServerFacts } from "./reader/server-facts.ts";
import { Sessions } from "./reader/sessions.ts";
import type { mysqlSettings } from "./reader/settings.ts";
import { currentStart } from "./reader/snapshot-lock.ts";
import { type FoundTable, findTables } from "./reader/snapshot-schema.ts";
import { columnList, quoteName, quoteTable } from "./reader/sql-text.ts";
import { unreadRowsTimeout } from "./reader/watchdog.ts";
import { Catalog } from "./tables/catalog.ts";
import type { TableDefinition } from "./tables/definitions.ts";
import { type RowFormat, RowFormats } from "./values/table-format.ts";
import { valueModes } from "./values/value-modes.ts";

interface Server {
  readonly config: Config;
  readonly connection: ServerConnection;
  readonly sessions: Sessions;
  readonly facts: ServerFacts;
}

export async function capturedTables(
  config: Config,
  settings: SettingsOf<typeof mysqlSettings>,
): Promise<CapturedTables> {
  const sessions = new Sessions(
    loginFrom(config, settings.get("database.ssl.mode")),
    config,
    new AbortController().signal,
  );
  try {
    const connection = await sessions.connect();
    const server = { config, connection, sessions, facts: await learnFacts(connection) };
    const choice = new TableChoice({ config, namespaceWord: "database", isBuiltIn });
    const names = new TopicNames(config, "mysql");
    const chosen = (await findTables(connection)).filter((table) => choice.has(idOf(table)));
    return {
      tables: chosen.map((table) => ({
        name: tableText(idOf(table)),
        topic: names.ofTable(idOf(table)),
        origin: { name: names.prefix, db: table.database, table: table.name },
        open: () => openTable(server, table),
      })),
      close: async () => sessions.close(),
    };
  } catch (error) {
    sessions.close();
    throw error;
  }
}

async function definitionOf({ connection, facts }: Server, table: FoundTable): Promise<TableDefinition> {
  const [row] = await connection.query(`SHOW CREATE TABLE ${quoteTable(table)}`);
  const catalog = new Catalog();
  const serverCharset = facts.variables.get("character_set_server") ?? null;
  const context = {
    database: table.database,
    dialect: dialectOf(facts, 0n),
    serverCharset,
    hasExplicitTimestamps: true,
  };
  applyStatement(row![1]!, catalog, context);
  const definition = catalog.table(table);
  if (definition === null) throw new Error(`The definition of ${tableText(idOf(table))} cannot be read.`);
  return definition;
}

async function openTable(server: Server, found: FoundTable): Promise<SourceTable> {
  const { config, connection, facts, sessions } = server;
  const definition = await definitionOf(server, found);
  const modes = valueModes(config, facts.isMariadb);
  const { table } = new RowFormats(modes).of(definition);
  const exactModes = { ...modes, decimals: "precise", hasPreciseBigints: true, times: "microseconds" } as const;
  const exact = new RowFormats(exactModes).of(definition);
  const skipped = new Map<string, string>();
  return {
    columns: comparedColumns(config, table, exact.table, skipped),
    skipped,
    key: new KeyChoice(config["message.key.columns"]).of(table),
    rowsEstimate: found.rowCount || null,
    async read(request) {
      const own = await sessions.connect();
      try {
        await own.query(`SET SESSION ${unreadRowsTimeout}`);
        await yielding(sessions, own, found, () => read(own, definition, exact, skipped, request));
      } finally {
        sessions.end(own);
      }
    },
    isReadAgain: (offset) => isReadAgain(idOf(found), offset),
    async mark() {
      const end = await currentStart(connection, facts);
      return (offset) => {
        const isUnfinished = Boolean(offset.snapshot) && offset.snapshot !== "INCREMENTAL";
        return !isUnfinished && isAtOrBefore(end, readOffset(offset), facts.isMariadb);
      };
    },
  };
}

async function read(
  connection: ServerConnection,
  definition: TableDefinition,
  exact: RowFormat,
  skipped: Map<string, string>,
  request: RowsRequest,
): Promise<void> {
  const places = request.columns.map(({ name }) => definition.columns.findIndex((column) => column.name === name));
  const columns = places.map((place) => definition.columns[place]!);
  const cellsOf = places.map((place) => {
    const { fromText, type } = exact.columns[place]!;
    const { isOptional, name } = definition.columns[place]!;
    const cellOf = recordCellOf(type.schema);
    return (text: Buffer): Cell => {
      const value = fromText(text);
      if (value !== null) return cellOf(type.convert(value));
      skipped.set(name, "it has zero dates or impossible ones, which records cannot hold");
      return isOptional ? null : "0";
    };
  });
  const keys =
    /^int/.test(request.columns[0]!.exactSchema.type) && /INT\b/.test(columns[0]!.typeName)
      ? integersOf(request)
      : null;
  const where = keys === null ? "" : ` WHERE ${quoteName(columns[0]!.name)} IN (${keys})`;
  let row: TextRow = [];
  const cell = (at: number): Cell => (row[at] === null ? null : cellsOf[at]!(row[at]!));
  const sql = `SELECT ${columnList({ ...definition, columns })} FROM ${quoteTable(definition)}${where}`;
  for await (const batch of connection.rows(sql)) {
    request.signal.throwIfAborted();
    for (row of batch) request.onRow(cell);
  }
}
