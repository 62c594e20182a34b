// Finds the rows of a database's table that have certain values, for a lookup join.

import { quoteName, type Session, type SqlValue } from "@blumfeld/connectors/jdbc";
import { OneAtATime, sleep } from "@blumfeld/core/base";
import { utc as utcZone } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { keyOfRow, keyOfValue, type RowKey } from "../../operators/index.ts";
import { type SqlType, stringType } from "../../types/index.ts";
import { printerOf } from "../../values/print.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, LookUp } from "../connector.ts";
import type { JdbcTable } from "./jdbc-options.ts";
import { rowsOf, selectOf } from "./jdbc-reader.ts";

/** Makes the function that converts an SQL value for a comparison in the database's query (`WHERE column = ?`). */
function parameterOf(type: SqlType): (value: Value) => SqlValue {
  if (["VARCHAR", "CHAR", "BOOLEAN", "BIGINT", "INT", "SMALLINT", "TINYINT", "FLOAT", "DOUBLE"].includes(type.kind))
    return (value) => value as SqlValue;
  if (type.kind === "VARBINARY" || type.kind === "BINARY") return (value) => Buffer.from(value as Uint8Array);
  return printerOf(type, { zone: utcZone });
}

interface CachedRows {
  readonly rows: readonly Row[];
  readonly sinceMs: number;
  usedMs: number;
}

interface Query {
  readonly sql: string;
  readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
}

/** Integer keys that wait for their turn together. `found` has the rows of each, or is null if they must be looked up one by one. */
interface Batch {
  readonly keys: Set<number>;
  readonly found: Promise<ReadonlyMap<number, readonly Row[]> | null>;
}

const retryMs = 1000;
/** A batch's query always has this many parameters, so that the database has to prepare only one statement. */
const batchKeysMax = 32;
const integerKinds = ["TINYINT", "SMALLINT", "INT", "BIGINT"];

/** The query for a batch. Its rows end with their key, as the database's own text. Null: the key is not one integer. */
function batchQueryOf(
  table: ConnectedTable,
  key: readonly number[],
  columns: readonly number[],
  options: JdbcTable,
): Query | null {
  const keyColumn = key.length === 1 ? table.columns[key[0]!]! : null;
  if (keyColumn === null || !integerKinds.includes(keyColumn.type.kind)) return null;
  const { dialect } = options;
  const parameters = Array.from({ length: batchKeysMax }, (_, at) => dialect.parameter(at));
  const select = selectOf(table, [...columns, ...key], options);
  return {
    sql: `${select} WHERE ${quoteName(keyColumn.name, dialect)} IN (${parameters.join(", ")})`,
    columns: [
      ...columns.map((column) => table.columns[column]!),
      { name: `${keyColumn.name} as text`, type: stringType },
    ],
  };
}

/**
 * Whether PostgreSQL has refused one of these keys, because it is too large for the integer type of its column. No row
 * has such a key. The message must quote the key, since a view's own arithmetic can fail with the same SQLSTATE.
 */
function isKeyOutOfRange(error: unknown, keys: readonly SqlValue[]): boolean {
  const message = error instanceof Error ? error.message : "";
  const isQuoted = (key: SqlValue): boolean =>
    (typeof key === "number" || typeof key === "bigint") && message.includes(`"${key}"`);
  return message.endsWith("(SQLSTATE 22003)") && keys.some(isQuoted);
}

export class JdbcLookUp implements LookUp {
  readonly #options: JdbcTable;
  readonly #host: ConnectorHost;
  readonly #keyQuery: Query;
  /** Null: each key needs a query of its own. */
  #batchQuery: Query | null;
  /** The batch that takes further keys, because its turn has not come yet. */
  #batch: Batch | null = null;
  readonly #parameters: readonly ((value: Value) => SqlValue)[];
  /** The rows that were found for each key. The oldest entry comes first, and is removed first when the cache is full. */
  readonly #cache = new Map<RowKey, CachedRows>();
  #session: Promise<Session> | null = null;
  /** A connection runs one query at a time. */
  readonly #queries = new OneAtATime();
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
    this.#keyQuery = {
      sql: `${selectOf(table, columns, options)} WHERE ${conditions.join(" AND ")}`,
      columns: columns.map((column) => table.columns[column]!),
    };
    this.#batchQuery = batchQueryOf(table, key, columns, options);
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
    const [first] = key;
    if (this.#batchQuery === null || typeof first !== "number") return this.#findAlone(key);
    return this.#batchWith(first).found.then((found) => found?.get(first) ?? this.#findAlone(key));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#disconnect();
  }

  #findAlone(key: readonly unknown[]): Promise<readonly Row[]> {
    // While this lookup waits for its turn, another one may find the same key.
    return this.#queries.run(async () => this.findAtOnce(key) ?? this.#queryKey(key));
  }

  async #queryKey(key: readonly unknown[]): Promise<readonly Row[]> {
    const values = key.map((value, at) => this.#parameters[at]!(value as Value));
    const rows = (await this.#query(this.#keyQuery, values)) ?? [];
    this.#remember(key, rows);
    return rows;
  }

  /** Adds a key to the batch that waits for its turn, or to a new one. */
  #batchWith(key: number): Batch {
    if (this.#batch === null || this.#batch.keys.size === batchKeysMax) {
      const keys = new Set<number>();
      const found = this.#queries.run(() => {
        if (this.#batch?.keys === keys) this.#batch = null;
        return this.#findBatch(keys);
      });
      this.#batch = { keys, found };
    }
    this.#batch.keys.add(key);
    return this.#batch;
  }

  async #findBatch(keys: ReadonlySet<number>): Batch["found"] {
    const found = new Map<number, readonly Row[]>();
    const missing: number[] = [];
    for (const key of keys) {
      const known = this.findAtOnce([key]);
      if (known === undefined) missing.push(key);
      else found.set(key, known);
    }
    if (missing.length <= 1) {
      for (const key of missing) found.set(key, await this.#queryKey([key]));
      return found;
    }
    if (this.#batchQuery === null) return null;
    const values = Array.from({ length: batchKeysMax }, (_, at) => missing[at] ?? missing[0]!);
    const batchRows = await this.#query(this.#batchQuery, values);
    if (batchRows === null) return null;
    const rowsByText = new Map<Value, Row[]>(missing.map((key) => [String(key), []]));
    for (const row of batchRows) {
      const rows = rowsByText.get(row.at(-1)!);
      if (rows === undefined) {
        // The column has values such as '05' or 5.00, and only the database knows which keys they equal.
        this.#batchQuery = null;
        return null;
      }
      rows.push(row.slice(0, -1));
    }
    for (const key of missing) {
      const rows = rowsByText.get(String(key))!;
      this.#remember([key], rows);
      found.set(key, rows);
    }
    return found;
  }

  #remember(key: readonly unknown[], rows: readonly Row[]): void {
    const { cache } = this.#options;
    if (cache === null) return;
    const cacheKey = cacheKeyOf(key);
    this.#cache.delete(cacheKey);
    const now = this.#host.now();
    if (rows.length > 0 || cache.keepsMissing) this.#cache.set(cacheKey, { rows, sinceMs: now, usedMs: now });
    if (this.#cache.size > cache.keysMax) this.#cache.delete(this.#cache.keys().next().value!);
  }

  async #disconnect(): Promise<void> {
    await (await this.#session?.catch(() => null))?.close();
  }

  /** Returns null if the database refuses one of the values as too large for its column. */
  async #query({ columns, sql }: Query, values: readonly SqlValue[]): Promise<readonly Row[] | null> {
    for (let retry = 0; ; retry++) {
      // A lookup that still waits when its job ends must not connect again, because nobody would close that connection.
      if (this.#isClosed) throw new SqlError("run", "the job has ended before its lookup");
      try {
        this.#session ??= this.#options.dialect.connect();
        const rows: Row[] = [];
        const parts = rowsOf(await this.#session, sql, values, columns, this.#options.fetchRows, this.#host);
        for await (const part of parts) rows.push(...part);
        return rows;
      } catch (error) {
        await this.#disconnect();
        this.#session = null;
        if (isKeyOutOfRange(error, values)) return null;
        if (retry >= this.#options.lookUpRetriesMax) throw error;
        await sleep(this.#host.timers, retryMs);
      }
    }
  }
}

const cacheKeyOf = (key: readonly unknown[]): RowKey => (key.length === 1 ? keyOfValue(key[0]) : keyOfRow(key));
