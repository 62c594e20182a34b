// Reads the chunks of an incremental snapshot. Before and after each chunk, writes a mark into the signal table, so that the connector finds both marks in the
// binlog. The values of keys are kept as SQL literals.

import { OneAtATime } from "@blumfeld/core/base";
import { type ChunkRequest, type ChunkSource, type KeyTexts, type Table, windowMarks } from "../../cdc/index.ts";
import type { ServerConnection, TextRow } from "../protocol/connection.ts";
import type { ColumnDefinition, TableDefinition } from "../tables/definitions.ts";
import type { RowFormats } from "../values/table-format.ts";
import { yielding } from "./held-tables.ts";
import { explained } from "./problems.ts";
import type { SchemaStore } from "./schema-store.ts";
import type { Sessions } from "./sessions.ts";
import { columnList, quoteName, quoteTable, quoteText } from "./sql-text.ts";
import { unreadRowsTimeout } from "./watchdog.ts";

export interface ChunkSourceOptions {
  readonly sessions: Sessions;
  readonly store: SchemaStore;
  readonly formats: RowFormats;
  readonly isCaptured: (table: TableDefinition) => boolean;
  /** The name of the signal table, such as `shop.signals`. */
  readonly signalTable: string;
  /** Whether the marks that an incremental snapshot writes before and after it reads a chunk are then deleted from the signal table. */
  readonly areMarksDeleted: boolean;
  /** Limits how long a query of this connection may take: an assignment to a session variable, such as `max_execution_time=600000`. */
  readonly queryTimeout: string;
  readonly nowMs: () => number;
}

export function chunkSource(options: ChunkSourceOptions): ChunkSource {
  return new MysqlChunkSource(options);
}

class MysqlChunkSource implements ChunkSource {
  readonly #options: ChunkSourceOptions;
  #connection: Promise<ServerConnection> | null = null;
  readonly #queries = new OneAtATime();
  /** When the last window of an incremental snapshot was opened, as the JSON text of a signal's field: a time in quotes, or `null`. */
  #openedAt = "null";

  constructor(options: ChunkSourceOptions) {
    this.#options = options;
  }

  /**
   * Runs a statement after the server has answered the previous one, and returns all rows. Without this wait, two statements could overlap: the connector may
   * find a mark of the snapshot in the binlog before the server has answered the INSERT that wrote the mark, and the snapshot then begins with its next chunk.
   */
  #rows(sql: string, table?: TableDefinition): Promise<TextRow[]> {
    const answer = this.#queries.run(async () => {
      this.#connection ??= this.#open();
      const connection = await this.#connection;
      const rows: TextRow[] = [];
      const read = async (): Promise<void> => {
        for await (const batch of connection.rows(sql)) for (const row of batch) rows.push(row);
      };
      await (table === undefined ? read() : yielding(this.#options.sessions, connection, table, read));
      return rows;
    });
    return answer.catch((error: unknown) => {
      throw explained(error, null);
    });
  }

  async #open(): Promise<ServerConnection> {
    const { queryTimeout, sessions } = this.#options;
    const connection = await sessions.connect();
    await connection.query(`SET SESSION ${queryTimeout}, ${unreadRowsTimeout}`);
    return connection;
  }

  async tables(): Promise<readonly Table[]> {
    const { formats, isCaptured, store } = this.#options;
    return store.catalog.tables.filter(isCaptured).map((definition) => formats.of(definition).table);
  }

  #definitionOf({ id }: Table): TableDefinition {
    const definition = this.#options.store.catalog.table({ database: id.namespace, name: id.name });
    if (definition === null) throw new Error(`${id.namespace}.${id.name} was dropped during its snapshot`);
    return definition;
  }

  async largestKey({ condition, surrogateKey, table }: ChunkRequest): Promise<KeyTexts | null> {
    const definition = this.#definitionOf(table);
    const keys = keyColumns(definition, surrogateKey);
    const order = keys.map((key) => `${keyExpression(key)} DESC`).join(", ");
    const where = condition === null ? "" : ` WHERE ${condition}`;
    const list = keys.map(keyExpression).join(", ");
    const sql = `SELECT ${list} FROM ${quoteTable(definition)}${where} ORDER BY ${order} LIMIT 1`;
    const [row] = await this.#rows(sql, definition);
    return row === undefined ? null : keyTexts(keys, row);
  }

  async chunk(
    { condition, surrogateKey, table }: ChunkRequest,
    { after, rowsMax, until }: Parameters<ChunkSource["chunk"]>[1],
  ): ReturnType<ChunkSource["chunk"]> {
    const definition = this.#definitionOf(table);
    const keys = keyColumns(definition, surrogateKey);
    const expressions = keys.map(keyExpression);
    const conditions = [
      ...(after === null ? [] : [beyond(expressions, after)]),
      // A key that the user has chosen for the snapshot (`surrogate-key`) may have columns with NULL. A comparison with NULL is neither true nor false, so
      // these rows need a condition of their own.
      keys.some(({ isOptional }) => isOptional)
        ? `(NOT ${beyond(expressions, until)} OR ${expressions.map((each) => `${each} IS NULL`).join(" OR ")})`
        : `NOT ${beyond(expressions, until)}`,
      ...(condition === null ? [] : [`(${condition})`]),
    ];
    const sql = `SELECT ${columnList(definition)}, ${expressions.join(", ")} FROM ${quoteTable(definition)} WHERE ${conditions.join(" AND ")} ORDER BY ${expressions.join(", ")} LIMIT ${rowsMax}`;
    const format = this.#options.formats.of(definition);
    const count = definition.columns.length;
    const found = await this.#rows(sql, definition);
    const last = found.at(-1);
    return {
      rows: found.map((row) => format.fromText(row.slice(0, count))),
      lastKey: last === undefined ? null : keyTexts(keys, last.slice(count)),
    };
  }

  async mark(kind: "open" | "close", id: string): Promise<void> {
    const { areMarksDeleted, nowMs, signalTable } = this.#options;
    const [database = "", ...name] = signalTable.split(".");
    const now = `"${new Date(nowMs()).toISOString()}"`;
    if (kind === "open") this.#openedAt = now;
    const end = kind === "open" ? "" : `, "closeWindowTimestamp": ${now}`;
    const data = `{"openWindowTimestamp": ${this.#openedAt}${end}}`;
    const values = [`${id}-${kind}`, windowMarks[kind], data].map(quoteText).join(", ");
    const table = quoteTable({ database, name: name.join(".") });
    await this.#rows(`INSERT INTO ${table} VALUES (${values})`);
    if (kind === "open" || !areMarksDeleted) return;
    const ids = ["open", "close"].map((each) => quoteText(`${id}-${each}`)).join(", ");
    await this.#rows(`DELETE FROM ${table} WHERE id IN (${ids})`);
  }
}

function keyColumns(
  { columns, database, keyColumns: names, name }: TableDefinition,
  surrogateKey: string | null,
): ColumnDefinition[] {
  return (surrogateKey === null ? names : [surrogateKey]).map((key) => {
    const column = columns.find((each) => each.name.toLowerCase() === key.toLowerCase());
    if (column === undefined)
      throw new Error(`${database}.${name} has no column ${key}, by which its snapshot is ordered`);
    return column;
  });
}

/**
 * The SQL expression by which a key's column is ordered and compared. For ENUM and SET, it gives the value's number instead of its name. The server orders such
 * columns by number, but compares them with a text by name, and the two orders may differ. For FLOAT, it gives a DOUBLE, which is printed with all its digits.
 */
function keyExpression({ name, typeName }: ColumnDefinition): string {
  if (typeName === "ENUM" || typeName === "SET") return `${quoteName(name)} + 0`;
  return typeName.startsWith("FLOAT") ? `${quoteName(name)} + 0e0` : quoteName(name);
}

function keyTexts(keys: readonly ColumnDefinition[], row: TextRow): KeyTexts {
  return keys.map(({ charsetName, typeName }, index) => {
    const value = row[index];
    if (value === null || value === undefined) return "NULL";
    const isBytes = /BINARY|BLOB|^BIT/.test(typeName) || charsetName === "binary";
    // A DECIMAL must not stand in quotes. Otherwise the server would compare the column and the text as floating-point numbers, and long numbers that differ
    // only in their last digits would count as equal.
    if (/^(DEC|DECIMAL|FIXED|NUMERIC|NUMBER)\b/.test(typeName)) return value.toString("latin1");
    return isBytes ? `x'${value.toString("hex")}'` : quoteText(value.toString("utf8"));
  });
}

/**
 * The condition for rows after the given key, in a form for which the server can use an index: `a > 1 OR (a = 1 AND b > 2)`. NULL comes before all other
 * values.
 */
function beyond(expressions: readonly string[], values: KeyTexts): string {
  const parts = expressions.map((expression, index) => {
    const equal = expressions.slice(0, index).map((each, before) => `${each} = ${values[before]}`);
    const greater = values[index] === "NULL" ? `${expression} IS NOT NULL` : `${expression} > ${values[index]}`;
    return `(${[...equal, greater].join(" AND ")})`;
  });
  return `(${parts.join(" OR ")})`;
}
