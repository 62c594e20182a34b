// PostgreSQL's part in incremental snapshots: the queries that read the chunks, and the marks in the write-ahead log.
import type { ChunkRequest, ChunkSource, KeyTexts, Row, Table } from "../../cdc/index.ts";
import { type TableFormats, windowMarks } from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { quoted } from "../base/sql.ts";
import type { UnseenCommits } from "./unseen-commits.ts";

/** The prefix of the logical messages that serve as marks if the connector has no signal table. */
export const markPrefix = "blumfeld-snapshot-window";

export interface ChunkOptions {
  readonly session: Pick<Session, "query">;
  readonly formats: TableFormats;
  readonly tables: () => Promise<readonly Table[]>;
  /** Whether this is a partitioned table of PostgreSQL, whose rows are stored in its partitions. */
  readonly isPartitioned: (table: Table) => boolean;
  /** The publication's condition for the table's rows, if it has one. */
  readonly filterOf?: (table: Table) => string | null;
  /** Called before the first chunk of a table. Rejects if the table cannot be read whole. */
  readonly onTable?: (request: ChunkRequest) => Promise<void>;
  /** The signal table as `SCHEMA.TABLE`; null if there is none. */
  readonly signalTable: string | null;
  /**
   * An incremental snapshot writes a mark to the signal table before it reads a chunk, and another one after that. If this is true, it then deletes both marks.
   */
  readonly areMarksDeleted: boolean;
  readonly commits: Pick<UnseenCommits, "untilSeen">;
}

/** The key's columns as texts, for a SELECT whose rows `keyIn` reads. */
const textsOf = (key: readonly string[]): string =>
  key.map((column, index) => `${column}::text AS k${index}`).join(", ");
const keyIn = (row: Readonly<Record<string, unknown>>, key: readonly string[]): KeyTexts =>
  key.map((_, index) => String(row[`k${index}`]));
/**
 * The key's columns for ORDER BY, each with the table's name before it. Without that name, a column called `k0` could be confused with the text that the SELECT
 * calls `k0`.
 */
const orderOf = ({ id }: Table, key: readonly string[]): string[] =>
  key.map((column) => `${quoted(id.name)}.${column}`);
const hasNull = (key: readonly string[]): string => key.map((column) => `${column} IS NULL`).join(" OR ");

export function postgresChunks({
  areMarksDeleted,
  commits,
  filterOf,
  formats,
  isPartitioned,
  onTable,
  session,
  signalTable,
  tables,
}: ChunkOptions): ChunkSource {
  const keyOf = ({ surrogateKey, table }: ChunkRequest): readonly string[] =>
    surrogateKey === null ? formats.of(table).keyColumns : [surrogateKey];
  // ONLY leaves out the rows of tables that inherit from this one: they are read with their own table.
  const from = ({ condition, table }: ChunkRequest): string =>
    `${isPartitioned(table) ? "" : "ONLY "}${quoted(table.id.namespace)}.${quoted(table.id.name)} WHERE ${[filterOf?.(table), condition].flatMap((each) => (each ? [`(${each})`] : [])).join(" AND ") || "true"}`;
  const openedAt = new Map<string, string>();
  const write = async (kind: "open" | "close", id: string): Promise<void> => {
    const now = new Date().toISOString();
    if (kind === "open") openedAt.set(id, now);
    const times = {
      openWindowTimestamp: openedAt.get(id),
      ...(kind === "close" ? { closeWindowTimestamp: now } : {}),
    };
    if (kind === "close") openedAt.delete(id);
    if (signalTable === null) {
      // PostgreSQL sends the message to the connector only once its write-ahead log is on disk. txid_current() gives the query a transaction id, so that the
      // log is written to disk at once.
      await session.query("SELECT pg_logical_emit_message(false, $1, $2), txid_current()", [
        markPrefix,
        `${kind}/${id}`,
      ]);
      return;
    }
    const [namespace, name] = signalTable.split(".");
    const table = `${quoted(namespace!)}.${quoted(name!)}`;
    await session.query(`INSERT INTO ${table} VALUES ($1, $2, $3)`, [
      `${id}-${kind}`,
      windowMarks[kind],
      JSON.stringify(times),
    ]);
    if (kind === "close" && areMarksDeleted)
      await session.query(`DELETE FROM ${table} WHERE id IN ($1, $2)`, [`${id}-open`, `${id}-close`]);
  };
  return {
    tables,
    async largestKey(request) {
      await onTable?.(request);
      const key = keyOf(request).map(quoted);
      const order = orderOf(request.table, key)
        .map((column) => `${column} DESC`)
        .join(", ");
      const present = `SELECT ${textsOf(key)} FROM ${from(request)} AND NOT (${hasNull(key)}) ORDER BY ${order} LIMIT 1`;
      const [row] = await session.query(present);
      if (row !== undefined) return keyIn(row, key);
      const [other] = await session.query(`SELECT ${textsOf(key)} FROM ${from(request)} LIMIT 1`);
      return other === undefined ? null : key.map(() => null);
    },
    async chunk(request, { after, rowsMax, until }) {
      const { table } = request;
      const key = keyOf(request).map(quoted);
      const names = key.join(", ");
      const { usedColumns } = formats.of(table);
      const isUsed = (name: string): boolean => usedColumns.has(name) || name === request.surrogateKey;
      const columns = table.columns.map(
        (column, index) => `${isUsed(column.name) ? quoted(column.name) : "NULL"} AS c${index}`,
      );
      const read = async (condition: string, values: KeyTexts) => {
        const found = await session.query(
          `SELECT ${[...columns, textsOf(key)].join(", ")} FROM ${from(request)} AND ${condition} LIMIT ${rowsMax}`,
          [...values],
        );
        const rows: Row[] = found.map((row) => table.columns.map((_, index) => row[`c${index}`] ?? null));
        return { rows, last: found.at(-1) };
      };
      // No comparison finds a row with NULL in the key, so such rows make up the first chunk.
      const isNullable = table.columns.some(({ isOptional, name }) => isOptional && key.includes(quoted(name)));
      if (after === null && isNullable) {
        const { rows } = await read(`(${hasNull(key)})`, []);
        if (rows.length > 0) return { rows, lastKey: key.map(() => null) };
      }
      if (until.includes(null)) return { rows: [], lastKey: null };
      const start = after === null || after.includes(null) ? [] : after;
      const parameters = [...until, ...start].map((_, index) => `$${index + 1}`);
      const upTo = `(${names}) <= (${parameters.slice(0, key.length).join(", ")})`;
      const beyond = start.length === 0 ? "" : ` AND (${names}) > (${parameters.slice(key.length).join(", ")})`;
      const { last, rows } = await read(`${upTo}${beyond} ORDER BY ${orderOf(table, key).join(", ")}`, [
        ...until,
        ...start,
      ]);
      return { rows, lastKey: last === undefined ? null : keyIn(last, key) };
    },
    async mark(kind, id) {
      // Once the mark "open" is in the write-ahead log, the caller reads a chunk of the table with a query. Queries may not see the latest commits in the log
      // yet. So this function waits until they see every transaction that was committed before the mark.
      const isSeen = kind === "open" ? commits.untilSeen(id) : null;
      await write(kind, id);
      await isSeen;
    },
  };
}
