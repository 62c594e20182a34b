// Reads rows of a database's table: all of them, or for a lookup join those with certain values.

import { parseTable, quoteName, quoteTable, type Session, type SqlValue } from "@blumfeld/connectors/jdbc";
import { sleep } from "@blumfeld/core/base";
import { utc as utcZone } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { keyOfRow, keyOfValue, type RowKey, rowKinds } from "../../operators/index.ts";
import type { SqlType } from "../../types/type.ts";
import { printerOf } from "../../values/print.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, LookUp, Source } from "../connector.ts";
import { conditionFor } from "./jdbc-filter.ts";
import type { JdbcTable } from "./jdbc-options.ts";
import { rowConverter } from "./jdbc-values.ts";

function selectOf(table: ConnectedTable, columns: readonly number[], { dialect, tableName }: JdbcTable): string {
  const name = parseTable(tableName, dialect);
  if (name === null) throw new SqlError("run", `'table-name' = '${tableName}' is not a name of ${dialect.name}`);
  const names = columns.map((column) => quoteName(table.columns[column]!.name, dialect));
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

/** Makes the function that converts an SQL value for a comparison in the database's query (`WHERE column = ?`). */
function parameterOf(type: SqlType): (value: Value) => SqlValue {
  if (["VARCHAR", "CHAR", "BOOLEAN", "BIGINT", "INT", "SMALLINT", "TINYINT", "FLOAT", "DOUBLE"].includes(type.kind))
    return (value) => value as SqlValue;
  if (type.kind === "VARBINARY" || type.kind === "BINARY") return (value) => Buffer.from(value as Uint8Array);
  return printerOf(type, { zone: utcZone });
}

async function* rowsOf(
  session: Session,
  sql: string,
  values: readonly SqlValue[],
  columns: readonly { readonly name: string; readonly type: SqlType }[],
  fetchRows: number,
  host: ConnectorHost,
): AsyncGenerator<Row[]> {
  const cursor = await session.open(sql, values);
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
      if (output.open("table") === 1) {
        isRead = true;
        return;
      }
      const session = await options.dialect.connect();
      try {
        const select = selectOf(table, columns, options);
        const { values, where } = await whereOf(session, table, options);
        const parts = rowsOf(session, select + where, values, wanted, options.fetchRows, host);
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

interface CachedRows {
  readonly rows: readonly Row[];
  readonly sinceMs: number;
  usedMs: number;
}

const retryMs = 1000;

export class JdbcLookUp implements LookUp {
  readonly #options: JdbcTable;
  readonly #host: ConnectorHost;
  readonly #sql: string;
  readonly #columns: readonly { readonly name: string; readonly type: SqlType }[];
  readonly #parameters: readonly ((value: Value) => SqlValue)[];
  /** The rows that were found for each key. The oldest entry comes first, and is removed first when the cache is full. */
  readonly #cache = new Map<RowKey, CachedRows>();
  #session: Promise<Session> | null = null;
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(
    table: ConnectedTable,
    key: readonly number[],
    columns: readonly number[],
    options: JdbcTable,
    host: ConnectorHost,
  ) {
    const { dialect } = options;
    const conditions = key.map(
      (column, at) => `${quoteName(table.columns[column]!.name, dialect)} = ${dialect.parameter(at)}`,
    );
    this.#options = options;
    this.#host = host;
    this.#sql = `${selectOf(table, columns, options)} WHERE ${conditions.join(" AND ")}`;
    this.#columns = columns.map((column) => table.columns[column]!);
    this.#parameters = key.map((column) => parameterOf(table.columns[column]!.type));
  }

  findAtOnce(key: readonly unknown[]): readonly Row[] | undefined {
    const known = this.#cache.get(cacheKeyOf(key));
    if (known === undefined) return undefined;
    const { ageMsMax, unusedMsMax } = this.#options.cache!;
    const now = this.#host.now();
    if (now - known.sinceMs >= ageMsMax || now - known.usedMs >= unusedMsMax) return undefined;
    known.usedMs = now;
    return known.rows;
  }

  find(key: readonly unknown[]): Promise<readonly Row[]> {
    const values = key.map((value, at) => this.#parameters[at]!(value as Value));
    const { cache } = this.#options;
    if (cache === null) return this.#inTurn(() => this.#query(values));
    return this.#inTurn(async () => {
      // While this lookup has waited for its turn, another one may have found the same key.
      const known = this.findAtOnce(key);
      if (known !== undefined) return known;
      const rows = await this.#query(values);
      const cacheKey = cacheKeyOf(key);
      this.#cache.delete(cacheKey);
      const now = this.#host.now();
      if (rows.length > 0 || cache.keepsMissing) this.#cache.set(cacheKey, { rows, sinceMs: now, usedMs: now });
      if (this.#cache.size > cache.keysMax) this.#cache.delete(this.#cache.keys().next().value!);
      return rows;
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#disconnect();
  }

  async #disconnect(): Promise<void> {
    await (await this.#session?.catch(() => null))?.close();
  }

  /** Runs a lookup when all earlier ones have ended, because a connection runs one query at a time. */
  #inTurn(lookUp: () => Promise<readonly Row[]>): Promise<readonly Row[]> {
    const found = this.#last.then(lookUp);
    this.#last = found.catch(() => {});
    return found;
  }

  async #query(values: readonly SqlValue[]): Promise<readonly Row[]> {
    for (let retry = 0; ; retry++) {
      // A lookup that still waits when its job ends must not connect again, because nobody would close that connection.
      if (this.#isClosed) throw new SqlError("run", "the job has ended before its lookup");
      try {
        this.#session ??= this.#options.dialect.connect();
        const rows: Row[] = [];
        const parts = rowsOf(
          await this.#session,
          this.#sql,
          values,
          this.#columns,
          this.#options.fetchRows,
          this.#host,
        );
        for await (const part of parts) rows.push(...part);
        return rows;
      } catch (error) {
        await this.#disconnect();
        this.#session = null;
        if (retry >= this.#options.lookUpRetriesMax) throw error;
        await sleep(this.#host.timers, retryMs);
      }
    }
  }
}

const cacheKeyOf = (key: readonly unknown[]): RowKey => (key.length === 1 ? keyOfValue(key[0]) : keyOfRow(key));
