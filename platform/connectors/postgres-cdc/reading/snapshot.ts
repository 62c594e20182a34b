// Reads whole tables in one transaction. As in Debezium, the first and the last rows are marked in `source.snapshot`.
import type { Config } from "@blumfeld/connect";
import {
  type Row,
  type SnapshotMark,
  type Table,
  type TableFormat,
  type TableFormats,
  tableText,
} from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { quoted, tableSql } from "../base/sql.ts";
import type { TableCatalog, TableFacts } from "../catalog/tables.ts";
import { readRows } from "./read-rows.ts";

export interface SnapshotRow {
  readonly table: Table;
  readonly row: Row;
  readonly mark: SnapshotMark;
  /** The total length of the row's values as texts, in bytes. */
  readonly bytes: number;
}

export interface SnapshotReading {
  readonly session: Session;
  readonly catalog: TableCatalog;
  readonly formats: TableFormats;
  readonly tables: readonly TableFacts[];
  readonly config: Config;
  /**
   * If one of Debezium's signals has requested this snapshot, it may contain SQL conditions for the rows of a table. These are the conditions, by the tables'
   * names.
   */
  readonly conditions?: ReadonlyMap<string, string>;
  readonly signal: AbortSignal;
  /** Called before a table is read. */
  readonly onTable: (table: TableFacts, place: string) => Promise<void>;
  /** Called if a query of the user's own lacks columns that the records have. */
  readonly onMissing: (table: string, columns: readonly string[]) => void;
  /** Called for each row. If it returns a promise, the next row waits for that. */
  readonly onRow: (row: SnapshotRow) => Promise<void> | null;
}

/** Reads the tables. Call this within a transaction. Returns how many rows there were. */
export async function readTables(reading: SnapshotReading): Promise<number> {
  const { catalog, config, formats, onRow, onTable, session, signal, tables } = reading;
  let rowCount = 0;
  // The row that was read last. It is handed over only when the next one has come, or the end: before, it is not known whether it is the last row of its table
  // or of all tables.
  let held: (Omit<SnapshotRow, "mark"> & { readonly isFirstOfTable: boolean }) | null = null;
  const handOver = (isLastOfTable: boolean, isLast: boolean): Promise<void> | null => {
    if (held === null) return null;
    const { isFirstOfTable, ...row } = held;
    const isFirst = rowCount++ === 0;
    held = null;
    let mark: SnapshotMark = "true";
    if (isLast) mark = "last";
    else if (isFirst) mark = "first";
    else if (isLastOfTable) mark = "last_in_data_collection";
    else if (isFirstOfTable) mark = "first_in_data_collection";
    return onRow({ ...row, mark });
  };
  for (const [index, facts] of tables.entries()) {
    await onTable(facts, `${index + 1} of ${tables.length}`);
    // This reports omitted columns, so it follows `onTable`, which withdraws the notices of the table.
    const table = await catalog.describe(facts);
    const name = tableText(table.id);
    const { columnsOf, sql } = selectOf(facts, table, formats.of(table), config, reading.conditions?.get(name));
    let places: readonly number[] | null = null;
    let isNewTable = true;
    await readRows(session, {
      sql,
      signal,
      onColumns(names) {
        places = columnsOf?.(names) ?? null;
        const missing = [...formats.of(table).usedColumns].filter((column) => !names.includes(column));
        if (places !== null && missing.length > 0) reading.onMissing(name, missing);
      },
      onRow(values, bytes) {
        const room = handOver(isNewTable, false);
        const row = places === null ? values : places.map((place) => values[place] ?? null);
        held = { table, bytes, row, isFirstOfTable: isNewTable };
        isNewTable = false;
        return room;
      },
    });
  }
  await handOver(true, true);
  return rowCount;
}

function selectOf(
  facts: TableFacts,
  table: Table,
  { keyColumns, usedColumns }: TableFormat,
  config: Config,
  condition: string | undefined,
): { readonly sql: string; readonly columnsOf?: (names: readonly string[]) => readonly number[] } {
  const name = tableText(table.id);
  const own = config[`snapshot.select.statement.overrides.${name}`];
  const columnsOf = (names: readonly string[]): number[] => {
    const missing = keyColumns.find((column) => !names.includes(column));
    if (missing !== undefined)
      throw new Error(
        `the query in snapshot.select.statement.overrides.${name} lacks the column ${missing}, which belongs to the records' key; add it`,
      );
    return table.columns.map((column) => names.indexOf(column.name));
  };
  if (own !== undefined && condition === undefined) return { sql: own, columnsOf };
  const columns = table.columns.map((column) => (usedColumns.has(column.name) ? quoted(column.name) : "NULL"));
  // ONLY leaves out the rows of tables that inherit from this one: they are read with their own table.
  const only = facts.kind === "p" ? "" : "ONLY ";
  const conditions = [facts.filter, condition].flatMap((each) => (typeof each === "string" ? [`(${each})`] : []));
  const where = conditions.length === 0 ? "" : ` WHERE ${conditions.join(" AND ")}`;
  return { sql: `SELECT ${columns.join(", ") || "NULL"} FROM ${only}${tableSql(facts)}${where}` };
}
