// Reads the rows of a database's table.

import { type Cursor, parseTable, quoteName, quoteTable, type Session } from "@blumfeld/connectors/jdbc";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { SqlType } from "../../types/type.ts";
import type { Row } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, Source } from "../connector.ts";
import { conditionFor } from "./jdbc-filter.ts";
import type { JdbcTable } from "./jdbc-options.ts";
import { rowConverter } from "./jdbc-values.ts";

/** `more` are expressions that follow the columns. */
export function selectOf(
  table: ConnectedTable,
  columns: readonly number[],
  { dialect, tableName }: JdbcTable,
  more: readonly string[] = [],
): string {
  const name = parseTable(tableName, dialect);
  if (name === null) throw new SqlError("run", `'table-name' = '${tableName}' is not a name of ${dialect.name}`);
  const names = [...columns.map((column) => quoteName(table.columns[column]!.name, dialect)), ...more];
  // A query may need no column at all, as in COUNT(*). Then each row has a 1.
  return `SELECT ${names.length === 0 ? "1" : names.join(", ")} FROM ${quoteTable(name, dialect)}`;
}

/** The WHERE clause for reading the whole table, and its parameters. */
async function whereOf(session: Session, { columns, filter }: ConnectedTable, options: JdbcTable) {
  const { bounds, dialect, sendsFilters, tableName } = options;
  const name = parseTable(tableName, dialect)!;
  const stored = sendsFilters && filter !== undefined ? await session.columns(name, quoteTable(name, dialect)) : null;
  const condition = stored && conditionFor(filter!, columns, stored, dialect);
  const parts = condition === null ? [] : [condition.sql];
  if (bounds !== null) {
    // Flink does not quote this name, so its case matters only if the table declares it so.
    const column = columns.find((each) => each.name.toLowerCase() === bounds.column.toLowerCase())?.name;
    parts.push(`${quoteName(column ?? bounds.column, dialect)} BETWEEN ${bounds.lowest} AND ${bounds.highest}`);
  }
  return { where: parts.length === 0 ? "" : ` WHERE ${parts.join(" AND ")}`, values: condition?.values ?? [] };
}

export async function* rowsOf(
  cursor: Cursor,
  columns: readonly { readonly name: string; readonly type: SqlType }[],
  fetchRows: number,
  host: ConnectorHost,
): AsyncGenerator<Row[]> {
  let hasFailed = false;
  try {
    const convert = rowConverter(cursor.columns, columns, host);
    for (;;) {
      const found = await cursor.next(fetchRows);
      if (found.length === 0) return;
      yield found.map(convert);
    }
  } catch (error) {
    hasFailed = true;
    throw error;
  } finally {
    // After a failure the caller closes the whole session. Closing the cursor of a lost connection would fail too, and its error would hide the first one.
    if (!hasFailed) await cursor.close();
  }
}

export function jdbcSource(
  table: ConnectedTable,
  columns: readonly number[],
  options: JdbcTable,
  host: ConnectorHost,
): Source {
  const wanted = columns.map((column) => table.columns[column]!);
  let isRead = false;
  return {
    // The rows of a table have no fixed order, so a restarted job could not go on in the middle. It has to read the whole table before a checkpoint can be
    // taken.
    get isDivisible() {
      return isRead;
    },
    async run(output, signal) {
      output.report?.({ canProve: true });
      if (output.open("table") === 1) {
        isRead = true;
        return;
      }
      const session = await options.dialect.connect();
      try {
        const select = selectOf(table, columns, options);
        const { values, where } = await whereOf(session, table, options);
        const parts = rowsOf(await session.open(select + where, values), wanted, options.fetchRows, host);
        for await (const rows of parts) {
          signal.throwIfAborted();
          await output.deliver("table", 0, (input) => {
            for (const row of rows) input.onRow(rowKinds.insert, row);
          });
        }
        await output.deliver("table", 1, () => {
          isRead = true;
        });
      } finally {
        await session.close();
      }
    },
  };
}
