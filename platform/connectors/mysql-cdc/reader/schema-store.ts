// Keeps the definitions of the tables, and writes each change of them to the schema history topic. After a restart, the connector reads them from there.
import type { Position } from "@blumfeld/connect";
import { type TableChoice, tableText } from "../../cdc/index.ts";
import { SqlProblem } from "../ddl/lexer.ts";
import { applyStatement, type SchemaChange, type TableChange } from "../ddl/statements.ts";
import { type HistoryEntry, historyText, parseHistory } from "../history/history-record.ts";
import type { HistoryTopic } from "../history/history-topic.ts";
import { originField } from "../position/log-origin.ts";
import { isAtOrBefore, type LogStart, readOffset } from "../position/log-position.ts";
import { Catalog } from "../tables/catalog.ts";
import type { TableDefinition, TableName } from "../tables/definitions.ts";
import { quoteName, quoteTable } from "./sql-text.ts";

export interface SchemaStoreOptions {
  readonly topic: HistoryTopic;
  readonly partition: Position;
  readonly choice: TableChoice;
  /** The name of the signal table. Its definition is kept even if its changes give no records. Null if there is none. */
  readonly signalTable: string | null;
  readonly isMariadb: boolean;
  readonly hasLowerCaseNames: boolean;
  /** The character set of a database that the history does not know. */
  readonly charsetNow?: (database: string) => string | undefined;
  /**
   * Whether the history has only statements for the tables that the connector reads (`schema.history.internal.store.only.captured.tables.ddl`), or for their
   * databases (`….captured.databases.ddl`). Null: for all.
   */
  readonly onlyCaptured: "tables" | "databases" | null;
}

const databaseStatement =
  /^(\s|\/\*!\d*|\/\*.*?\*\/|(--|#)[^\n]*\n)*(CREATE(\s+OR\s+REPLACE)?|ALTER|DROP)\s+(\/\*.*?\*\/\s*)?(DATABASE|SCHEMA)\b/is;

const indexStatement = /^\s*(CREATE|DROP)\s+(UNIQUE\s+)?INDEX\b/i;

/** Adds the indexes of `parsed` to a stored definition, if both agree on the key. */
function withIndexesOf(stored: TableDefinition, parsed: TableDefinition | null): TableDefinition {
  if (parsed?.hasPrimaryKey === undefined || parsed.keyColumns.join("\0") !== stored.keyColumns.join("\0"))
    return stored;
  const { hasPrimaryKey, uniqueIndexes } = parsed;
  return { ...stored, hasPrimaryKey, ...(uniqueIndexes === undefined ? {} : { uniqueIndexes }) };
}

/** With GTIDs, the file and position before a statement depend on the server, and on where its connection has begun. */
const placeOf = ({ file, gtids, pos }: Position): string => JSON.stringify(gtids ?? [file, pos]);

/** Is the same each time that a statement of the binlog is read. */
const identityOf = (entry: HistoryEntry): string =>
  placeOf(entry.position) + historyText({ ...entry, position: {}, timeMs: 0 });

export const idOf = ({ database, name }: TableName) => ({ namespace: database, name });

export class SchemaStore {
  readonly catalog: Catalog;
  readonly #options: SchemaStoreOptions;
  /** The server's character set, as the history's last snapshot names it. */
  #serverCharset: string | null = null;
  /**
   * The identities of the history's last entries, which lie after the restored position. A statement is stored before
   * the offset behind it is, so a run that ends in between leaves such entries, and the next run reads them again.
   */
  #ahead: string[] = [];

  constructor(options: SchemaStoreOptions) {
    this.#options = options;
    this.catalog = new Catalog(options.hasLowerCaseNames);
  }

  /**
   * Reads from the schema history how the tables were at the binlog position `at`. Resolves with false if the history has no entry for this position or an
   * earlier one.
   */
  async restore(at: LogStart): Promise<boolean> {
    const { isMariadb, partition, topic } = this.#options;
    let isFound = false;
    /** The statements at the last position. Debezium and earlier releases store those twice that they read twice. */
    let last = { at: "", statements: new Set<string>() };
    for await (const text of topic.read()) {
      const entry = parseHistory(text);
      if (entry === null || entry.source.server !== partition.server) continue;
      // A change after `at` is left out here: the connector will find it again in the binlog.
      if (!isAtOrBefore(readOffset(entry.position), at, isMariadb)) {
        this.#ahead.push(identityOf(entry));
        continue;
      }
      this.#ahead = [];
      isFound = true;
      const { snapshot } = entry.position;
      const place = placeOf(entry.position);
      if (place !== last.at) last = { at: place, statements: new Set() };
      const isRepeated = snapshot === undefined && last.statements.has(entry.ddl);
      if (snapshot === undefined) last.statements.add(entry.ddl);
      this.#apply(isRepeated ? { ...entry, ddl: "" } : entry);
    }
    return isFound;
  }

  /**
   * Returns statements that drop all tables and databases of the history. They precede the snapshot after a lost
   * binlog. The server may pass the positions of lost statements again, and these must then have no effect.
   */
  async dropsOfAll(): Promise<SchemaChange[]> {
    const { partition, topic } = this.#options;
    const drops = new Map<string, SchemaChange>();
    const add = (database: string, ddl: string, changes: TableChange[]): void =>
      void drops.set(ddl, { kind: "schema", database, ddl, changes });
    for await (const text of topic.read()) {
      const entry = parseHistory(text);
      if (entry === null || entry.source.server !== partition.server) continue;
      if (databaseStatement.test(entry.ddl))
        add(entry.database, `DROP DATABASE IF EXISTS ${quoteName(entry.database)}`, []);
      for (const { table } of entry.changes)
        add(table.database, `DROP TABLE IF EXISTS ${quoteTable(table)}`, [{ type: "DROP", table }]);
    }
    return [...drops.values()];
  }

  /**
   * The stored definitions count. They lack the unique indexes and the character sets of databases, so the statement is
   * applied first for these.
   */
  #apply({ changes, database, ddl, serverCharset }: HistoryEntry): void {
    const { catalog } = this;
    const { charsetNow, isMariadb } = this.#options;
    this.#noteServerCharset(ddl);
    // All executable comments of a statement count, such as those that mysqldump writes.
    const dialect = { isMariadb, version: 999_999, hasAnsiQuotes: false, hasPlainBackslashes: false };
    const context = {
      database,
      dialect,
      charsetNow,
      serverCharset: serverCharset ?? this.#serverCharset,
      hasExplicitTimestamps: true,
    };
    // A statement with stored definitions must change nothing but these.
    const scratch =
      changes.length === 0 || databaseStatement.test(ddl) ? catalog : new Catalog(catalog.hasLowerCaseNames, catalog);
    try {
      if (changes.length > 0 || databaseStatement.test(ddl) || indexStatement.test(ddl))
        applyStatement(ddl, scratch, context);
    } catch (error) {
      // The history does not have the session's `sql_mode`, without which a statement may be unreadable.
      if (!(error instanceof SqlProblem)) throw error;
    }
    const tables = changes.map((change) =>
      change.type === "DROP" ? null : withIndexesOf(change.table, scratch.table(change.table)),
    );
    for (const [index, change] of changes.entries()) {
      if (change.type === "ALTER" && change.previous !== null) catalog.remove(change.previous);
      if (change.type === "DROP") catalog.remove(change.table);
      else catalog.set(tables[index]!);
    }
  }

  #noteServerCharset(ddl: string): void {
    this.#serverCharset = /^SET character_set_server=(\w+)/.exec(ddl)?.[1] ?? this.#serverCharset;
  }

  /** Whether this change goes to the schema history. New tables need the character set of their database. */
  #keeps(change: SchemaChange): boolean {
    return (
      this.shows(change) || (this.#options.choice.hasNamespace(change.database) && databaseStatement.test(change.ddl))
    );
  }

  /** Whether this change may go to the topic for schema changes. */
  shows({ changes, database }: Pick<SchemaChange, "changes" | "database">): boolean {
    const { choice, onlyCaptured } = this.#options;
    // A statement that belongs to no database applies to all databases, for example the snapshot's SET with the server's character set.
    if (database === "") return true;
    if (onlyCaptured === null) return !isBuiltIn(database);
    if (onlyCaptured === "databases") return choice.hasNamespace(database);
    return changes.some((change) => this.isCaptured(change));
  }

  /** Whether the connector needs the table: it reads the table's changes, or takes signals from it. */
  reads(table: TableName): boolean {
    const { choice, signalTable } = this.#options;
    return choice.has(idOf(table)) || tableText(idOf(table)) === signalTable;
  }

  isCaptured(change: TableChange): boolean {
    return (
      (change.type === "ALTER" && change.previous !== null && this.reads(change.previous)) || this.reads(change.table)
    );
  }

  /** Writes changes to the schema history. Resolves when Kafka has stored them. Only then may records with the new definition follow. */
  async record(changes: readonly SchemaChange[], offset: Position, timeMs: number): Promise<void> {
    const { partition, topic } = this.#options;
    const { [originField]: _, ...position } = offset;
    const texts: string[] = [];
    for (const change of changes.filter((each) => this.#keeps(each))) {
      this.#noteServerCharset(change.ddl);
      const serverCharset = change.serverCharset === this.#serverCharset ? undefined : change.serverCharset;
      const entry = { ...change, serverCharset, source: partition, position, timeMs };
      if (this.#ahead.length > 0 && this.#ahead.shift() === identityOf(entry)) continue;
      this.#ahead = [];
      texts.push(historyText(entry));
    }
    if (texts.length > 0) await topic.append(texts);
  }
}

const builtIn = new Set(["mysql", "information_schema", "performance_schema", "sys"]);
export const isBuiltIn = (database: string): boolean => builtIn.has(database.toLowerCase());
