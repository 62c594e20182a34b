// Reads the captured tables for `blum verify`. Values are read exactly, whatever the connector's settings make of them
// in records, so a setting that rounds shows as a difference.

import type { CapturedTables, Cell, Config, RowsRequest, SourceTable, WriteCell } from "@blumfeld/connect";
import { systemTimers } from "@blumfeld/host/process";
import { type Column, KeyChoice, TableChoice, type TableId, TopicNames, tableText } from "../cdc/index.ts";
import { comparedColumns, integersOf, isReadAgain } from "../compare/columns.ts";
import { Database, type Session } from "./base/database.ts";
import { parseLsn } from "./base/lsn.ts";
import { readPosition } from "./base/position.ts";
import { isOn, publicationOf, valueModes } from "./base/settings.ts";
import { quoted, tableSql } from "./base/sql.ts";
import { TypeCatalog } from "./base/type-catalog.ts";
import { type Yielding, yielding } from "./base/yielding.ts";
import { chooseTables } from "./catalog/partitions.ts";
import { readPublication } from "./catalog/publication.ts";
import { guardedTables } from "./catalog/row-security.ts";
import { TableCatalog, type TableFacts } from "./catalog/tables.ts";
import { RawRow, readRawRows } from "./raw-rows.ts";
import { statementWatch } from "./reading/watchdog.ts";
import { isInteger, shortcutOf, textCellOf } from "./text-cells.ts";

export async function capturedTables(config: Config): Promise<CapturedTables> {
  const database = new Database(config);
  const session = await database.connect();
  // A comparison has no log. Without a free connection for the server's watch, its own watch fails aloud.
  const prepare = statementWatch({ database, session, logger: { warn() {} } });
  const parts = { database, session, timers: systemTimers, prepare };
  try {
    await session.query("SET default_transaction_read_only = on");
    const catalog = new TableCatalog({ session, types: new TypeCatalog(session), modes: valueModes(config) });
    const choice = new TableChoice({ config, namespaceWord: "schema", isBuiltIn: () => false });
    const publication = await readPublication(session, publicationOf(config));
    const isViaRoot = publication?.isViaRoot ?? isOn(config, "publish.via.partition.root");
    const chosen = chooseTables(await catalog.all(), { has: (table) => choice.has(table), isViaRoot, publication });
    const names = new TopicNames(config);
    return {
      tables: chosen.map((facts) => ({
        name: tableText(facts),
        topic: names.ofTable(facts),
        origin: { name: names.prefix, db: config["database.dbname"] ?? "", schema: facts.namespace, table: facts.name },
        open: () => openTable(parts, config, { ...facts, filter: publication?.tables.get(facts.oid)?.filter ?? null }),
      })),
      close: () => session.close(),
    };
  } catch (error) {
    await session.close();
    throw error;
  }
}

async function openTable(
  parts: Yielding & { readonly session: Session },
  config: Config,
  facts: TableFacts,
): Promise<SourceTable> {
  const { session } = parts;
  const guarded = await guardedTables(session, [facts]);
  if (guarded !== null)
    throw new Error(`Row-level security hides rows of ${tableText(facts)} from ${guarded.user}. Run: ${guarded.sql}`);
  await session.query("SET statement_timeout = 0");
  const skipped = new Map<string, string>();
  const onLoss = (_: TableId, column: string, text: string): void => {
    if (!skipped.has(column)) skipped.set(column, `it ${text.replace(/\.$/, "")}`);
  };
  const types = new TypeCatalog(session);
  const modes = valueModes(config, session.moneyDigits);
  const table = await new TableCatalog({ session, types, modes, onLoss }).describe(facts);
  const exactModes = { ...modes, decimal: "precise", time: "microseconds" } as const;
  const exact = await new TableCatalog({ session, types, modes: exactModes, onLoss }).describe(facts);
  return {
    columns: comparedColumns(config, table, exact, skipped),
    skipped,
    key: new KeyChoice(config["message.key.columns"]).of(table),
    rowsEstimate: facts.rowCount || null,
    read: (request) => yielding(parts, () => read(session, facts, exact.columns, request)),
    isReadAgain: (offset) => isReadAgain(facts, offset),
    async mark() {
      const [row] = await session.query<{ lsn: string }>(
        "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END AS lsn",
      );
      const lsn = parseLsn(row!.lsn);
      return (offset) => {
        const stored = readPosition(offset);
        if (stored === null || stored.isUnfinished) return false;
        return (stored.commitLsn ?? (stored.txId === null ? stored.lsn : 0n)) >= lsn;
      };
    },
  };
}

function read(session: Session, facts: TableFacts, all: readonly Column[], request: RowsRequest): Promise<void> {
  const { onRow, signal } = request;
  const columns = request.columns.map(({ name }) => all.find((column) => column.name === name)!);
  const keys = isInteger(columns[0]!) ? integersOf(request) : null;
  const conditions = [
    ...(facts.filter ? [`(${facts.filter})`] : []),
    ...(keys === null ? [] : [`${quoted(columns[0]!.name)} = ANY ('{${keys}}'::int8[])`]),
  ];
  const from = `${facts.kind === "p" ? "" : "ONLY "}${tableSql(facts)}`;
  const where = conditions.length === 0 ? "" : ` WHERE ${conditions.join(" AND ")}`;
  const cellsOf = columns.map(textCellOf);
  const shortcuts = columns.map(shortcutOf);
  const row = new RawRow(columns.length);
  const { ends, starts } = row;
  const cell = (at: number): Cell =>
    starts[at]! < 0 ? null : cellsOf[at]!(row.bytes.toString("utf8", starts[at], ends[at]));
  const write: WriteCell = (at, writer) => {
    const shortcut = shortcuts[at] ?? null;
    const start = starts[at]!;
    if (shortcut === null || start < 0 || !shortcut(row.view, start, ends[at]!, writer)) writer.cell(cell(at));
  };
  const sql = `SELECT ${columns.map(({ name }) => quoted(name)).join(", ")} FROM ${from}${where}`;
  return readRawRows(session, { sql, signal, row, onRow: () => onRow(cell, write) });
}
