// Finds the rows of a database's table that have certain values, for a lookup join.

import type { Session, SqlValue } from "@blumfeld/connectors/jdbc";
import { OneAtATime, sleep } from "@blumfeld/core/base";
import { utc as utcZone } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { keyOfRow, keyOfValue, type RowKey } from "../../operators/index.ts";
import type { SqlType } from "../../types/index.ts";
import { printerOf } from "../../values/print.ts";
import type { Row, Value } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost, LookUp } from "../connector.ts";
import type { JdbcTable } from "./jdbc-options.ts";
import { rowsOf } from "./jdbc-reader.ts";
import { batchKeysMax, LookUpQuery } from "./look-up-query.ts";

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

type Key = readonly unknown[];
type Found = ReadonlyMap<RowKey, readonly Row[]>;

/** Keys that wait for their turn together. */
interface Batch {
  readonly keys: Map<RowKey, Key>;
  readonly found: Promise<Found>;
}

const retryMs = 1000;

/**
 * Whether the database has refused one of these keys because its column cannot hold it. No row has such a key. The
 * error must fit a key, since a view's own expressions can fail with the same codes.
 */
function isImpossibleKey(error: unknown, keys: readonly SqlValue[], texts: readonly string[]): boolean {
  const message = error instanceof Error ? error.message : "";
  const isQuoted = (key: SqlValue): boolean => message.includes(`"${key}"`);
  // PostgreSQL: a number that is too large, and a text that is not a number, a UUID, a date or a label of an enum.
  if (message.endsWith("(SQLSTATE 22003)"))
    return [...keys.filter((key) => typeof key === "number" || typeof key === "bigint"), ...texts].some(isQuoted);
  if (/\(SQLSTATE (22P02|2200[78])\)$/.test(message)) return texts.some(isQuoted);
  if (message.endsWith("(SQLSTATE 22021)")) return texts.some((text) => text.includes("\0"));
  // Both: a character that the column's encoding lacks.
  const isUnconvertible = /"UTF8".*"\w+".*\(SQLSTATE 22P05\)$|\(error (1267|127[01]|3988)\)$/.test(message);
  return isUnconvertible && texts.some((text) => /[^ -~]/.test(text));
}

export class JdbcLookUp implements LookUp {
  readonly #options: JdbcTable;
  readonly #host: ConnectorHost;
  readonly #lookUpQuery: LookUpQuery;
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
    this.#options = options;
    this.#host = host;
    this.#lookUpQuery = new LookUpQuery(table, key, columns, options);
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

  find(key: Key): Promise<readonly Row[]> {
    if (this.#batch === null || this.#batch.keys.size === batchKeysMax) {
      const keys = new Map<RowKey, Key>();
      const found = this.#queries.run(() => {
        if (this.#batch?.keys === keys) this.#batch = null;
        return this.#findBatch(keys);
      });
      this.#batch = { keys, found };
    }
    const cacheKey = cacheKeyOf(key);
    this.#batch.keys.set(cacheKey, key);
    return this.#batch.found.then((found) => found.get(cacheKey)!);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#disconnect();
  }

  async #findBatch(keys: Batch["keys"]): Promise<Found> {
    const found = new Map<RowKey, readonly Row[]>();
    const missing: Key[] = [];
    for (const [cacheKey, key] of keys) {
      // While this batch has waited for its turn, another one may have found the same key.
      const known = this.findAtOnce(key);
      if (known === undefined) missing.push(key);
      else found.set(cacheKey, known);
    }
    if (missing.length === 0) return found;
    const values = missing.map((key) => key.map((value, at) => this.#parameters[at]!(value as Value)));
    for (const [at, rows] of (await this.#rowsByKey(values)).entries()) {
      this.#remember(missing[at]!, rows);
      found.set(cacheKeyOf(missing[at]!), rows);
    }
    return found;
  }

  async #rowsByKey(keys: readonly (readonly SqlValue[])[]): Promise<(readonly Row[])[]> {
    const result = await this.#query(keys);
    if (result !== null) return this.#lookUpQuery.rowsByKey(result, keys);
    if (keys.length === 1) return [[]];
    const middle = keys.length >> 1;
    return [...(await this.#rowsByKey(keys.slice(0, middle))), ...(await this.#rowsByKey(keys.slice(middle)))];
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

  /** Returns null if the database refuses one of the values because its column cannot hold it. */
  async #query(keys: readonly (readonly SqlValue[])[]): Promise<readonly Row[] | null> {
    const { columns, sql, values } = this.#lookUpQuery.of(keys);
    for (let retry = 0; ; retry++) {
      // A lookup that still waits when its job ends must not connect again, because nobody would close that connection.
      if (this.#isClosed) throw new SqlError("run", "the job has ended before its lookup");
      try {
        this.#session ??= this.#options.dialect.connect();
        const rows: Row[] = [];
        const session = await this.#session;
        const cursor = await (session.openSmall?.(sql, values) ?? session.open(sql, values));
        for await (const part of rowsOf(cursor, columns, this.#options.fetchRows, this.#host)) rows.push(...part);
        return rows;
      } catch (error) {
        if (isImpossibleKey(error, values, this.#lookUpQuery.textsOf(keys))) return null;
        await this.#disconnect();
        this.#session = null;
        if (retry >= this.#options.lookUpRetriesMax) throw error;
        await sleep(this.#host.timers, retryMs);
      }
    }
  }
}

const cacheKeyOf = (key: readonly unknown[]): RowKey => (key.length === 1 ? keyOfValue(key[0]) : keyOfRow(key));
