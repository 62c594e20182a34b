// Applies an SQL statement of the binlog to the tables that the connector knows, and returns what the statement has changed.
import type { Catalog } from "../tables/catalog.ts";
import { type ColumnMoves, sameName, type TableDefinition, type TableName } from "../tables/definitions.ts";
import { alterTable } from "./alter-table.ts";
import { type Dialect, tokensOf } from "./lexer.ts";
import { calledNames, changedTables, readTableName, rowWords } from "./row-statements.ts";
import { readIndexColumns, readOption, readTableBody, type TableOptions } from "./table-body.ts";
import { TokenReader } from "./token-reader.ts";
import { type IndexDefinition, indexesOf, withIndexes } from "./unique-indexes.ts";

export interface StatementContext {
  /** The database that the session was using when it ran the statement. */
  readonly database: string;
  readonly dialect: Dialect;
  /** The character set that a new database has if its statement names none. */
  readonly serverCharset: string | null;
  /** The character set of a database that the catalog does not know. */
  readonly charsetNow?: ((database: string) => string | undefined) | undefined;
  /** `explicit_defaults_for_timestamp`: whether a TIMESTAMP column that says neither NULL nor NOT NULL may be null. */
  readonly hasExplicitTimestamps: boolean;
  /** Called for an ALTER TABLE. */
  readonly onMoves?: ((moves: ColumnMoves) => void) | undefined;
}

export type TableChange =
  | { readonly type: "CREATE"; readonly table: TableDefinition }
  | { readonly type: "ALTER"; readonly table: TableDefinition; readonly previous: TableName | null }
  | { readonly type: "DROP"; readonly table: TableName };

/** A change of table definitions by one SQL statement. A statement that drops or renames several tables makes a `SchemaChange` for each of them. */
export interface SchemaChange {
  readonly kind: "schema";
  readonly ddl: string;
  readonly database: string;
  readonly changes: readonly TableChange[];
  /** Set if the statement gives a database the server's character set, which its text does not name. */
  readonly serverCharset?: string;
}

/** The binlog has a change of rows as a statement, so the changed rows are unknown. */
export interface RowStatement {
  readonly kind: "rows";
  readonly tables: readonly TableName[];
  /** The names in the statement that may be stored functions. */
  readonly calls: readonly TableName[];
}

export type StatementEffect =
  | SchemaChange
  | { readonly kind: "truncate"; readonly table: TableName }
  /** An ALTER TABLE such as DROP PARTITION has removed or added rows. The binlog never has these. */
  | { readonly kind: "moved"; readonly table: TableName; readonly operation: string }
  | RowStatement;

export function applyStatement(sql: string, catalog: Catalog, context: StatementContext): StatementEffect[] {
  return new Statement(sql, catalog, context).apply();
}

const quote = (name: string): string => `\`${name.replaceAll("`", "``")}\``;
/** The words after ALTER DATABASE that begin an option, if the statement is about the session's database. */
const databaseOptions = ["CHARACTER", "CHAR", "CHARSET", "COLLATE", "DEFAULT", "READ"];
const movingOperations = [
  "DROP PARTITION",
  "TRUNCATE PARTITION",
  "EXCHANGE PARTITION",
  "CONVERT PARTITION",
  "CONVERT TABLE",
  "IMPORT TABLESPACE",
];

class Statement {
  readonly #reader: TokenReader;
  readonly #catalog: Catalog;
  readonly #context: StatementContext;

  constructor(sql: string, catalog: Catalog, context: StatementContext) {
    this.#reader = new TokenReader(sql, tokensOf(sql, context.dialect), context.dialect.typeAliases);
    this.#catalog = catalog;
    this.#context = context;
  }

  apply(): StatementEffect[] {
    const reader = this.#reader;
    // Skips MariaDB's `SET STATEMENT … FOR`, which sets variables for a single statement.
    if (reader.accept("SET", "STATEMENT")) while (!reader.isAtEnd && !reader.accept("FOR")) reader.take();
    if (reader.accept("CREATE")) return this.#create();
    if (reader.accept("ALTER")) return this.#alter();
    if (reader.accept("DROP")) return this.#drop();
    if (reader.accept("RENAME") && reader.acceptAny("TABLE", "TABLES")) return this.#rename();
    if (reader.accept("TRUNCATE")) {
      reader.accept("TABLE");
      return [{ kind: "truncate", table: this.#tableName() }];
    }
    // WITH may stand before UPDATE and DELETE, and MariaDB's ANALYZE runs the statement behind it.
    const isPrefixed = reader.next.key === "WITH" || reader.next.key === "ANALYZE";
    const whole = reader.copy();
    while (isPrefixed && !reader.isAtEnd && !rowWords.includes(reader.next.key)) reader.skip();
    // A stored function that changes rows is logged as a SELECT of it.
    if (reader.next.key === "SELECT" || reader.next.key === "DO") return [this.#rows(whole, [])];
    return rowWords.includes(reader.next.key) ? [this.#rows(whole, changedTables(reader, this.#names))] : [];
  }

  #tableName(): TableName {
    return readTableName(this.#reader, this.#names);
  }

  get #names() {
    return { catalog: this.#catalog, database: this.#context.database };
  }

  #rows(whole: TokenReader, tables: readonly TableName[]): RowStatement {
    return { kind: "rows", tables, calls: calledNames(whole, this.#names) };
  }

  #charsetOf(database: string): string | null {
    const { charsetNow, serverCharset } = this.#context;
    return this.#catalog.charsetOf(database) ?? charsetNow?.(database) ?? serverCharset;
  }

  /** Reads the name of a table or database. */
  #name(): string {
    return this.#catalog.written(this.#reader.name());
  }

  #change(database: string, changes: readonly TableChange[], ddl = this.#reader.sql): SchemaChange {
    return { kind: "schema", ddl, database, changes };
  }

  #create(): StatementEffect[] {
    const reader = this.#reader;
    const isReplaced = reader.accept("OR", "REPLACE");
    if (reader.accept("TABLE")) return this.#createTable(isReplaced);
    if (reader.acceptAny("DATABASE", "SCHEMA")) {
      const isConditional = reader.accept("IF", "NOT", "EXISTS");
      const database = this.#name();
      // The server also logs the statement when the database existed and nothing has changed.
      const isKnown = this.#catalog.hasDatabase(database) ?? this.#context.charsetNow?.(database) !== undefined;
      if (isConditional && isKnown) return [this.#change(database, [])];
      const changes = isReplaced ? this.#removeDatabase(database) : [];
      return [{ ...this.#setDatabase(database, true), changes }];
    }
    reader.acceptAny("ONLINE", "OFFLINE");
    const isUnique = reader.accept("UNIQUE");
    reader.acceptAny("FULLTEXT", "SPATIAL", "VECTOR");
    return reader.accept("INDEX") ? this.#createIndex(isUnique) : [];
  }

  #createTable(isReplaced: boolean): StatementEffect[] {
    const reader = this.#reader;
    const isConditional = reader.accept("IF", "NOT", "EXISTS");
    const name = this.#tableName();
    // The server also logs CREATE TABLE IF NOT EXISTS when the table existed and the statement has changed nothing.
    if (isConditional && !isReplaced && this.#catalog.table(name) !== null) return [];
    const isCopy = reader.next.key === "LIKE" || (reader.next.key === "(" && reader.later(1).key === "LIKE");
    if (this.#hasQuery()) {
      // Only a session that logs statements leaves the query in. It gives the table rows, and columns that are unknown.
      this.#catalog.remove(name);
      return [this.#rows(reader, [name])];
    }
    return this.#created(name, isCopy ? this.#copiedTable(name) : this.#readTable(name));
  }

  #hasQuery(): boolean {
    const ahead = this.#reader.copy();
    while (!ahead.isAtEnd && ahead.take().key !== "SELECT");
    return !ahead.isAtEnd;
  }

  /** `table`: null if it is a copy of a table that is not known. */
  #created(name: TableName, table: TableDefinition | null): StatementEffect[] {
    this.#catalog.remove(name);
    if (table === null) return [];
    this.#catalog.set(table);
    return [this.#change(name.database, [{ type: "CREATE", table }])];
  }

  #copiedTable(name: TableName): TableDefinition | null {
    this.#reader.accept("(");
    this.#reader.expect("LIKE");
    const original = this.#catalog.table(this.#tableName());
    return original === null ? null : { ...original, ...name };
  }

  #readTable(name: TableName): TableDefinition {
    const { hasExplicitTimestamps } = this.#context;
    return readTableBody(name, this.#reader, { charsetName: this.#charsetOf(name.database), hasExplicitTimestamps });
  }

  /** CREATE INDEX. A unique index can become the key of a table that has no primary key. */
  #createIndex(isUnique: boolean): StatementEffect[] {
    const reader = this.#reader;
    const isConditional = reader.accept("IF", "NOT", "EXISTS");
    const index = reader.name();
    while (!reader.isAtEnd && !reader.accept("ON")) reader.take();
    const name = this.#tableName();
    const columns = isUnique ? readIndexColumns(reader) : null;
    const added = columns === null ? [] : [{ kind: "unique", name: index, columns, isConditional } as const];
    // CREATE OR REPLACE INDEX drops the index that has this name.
    return this.#changeIndex(name, isConditional ? "" : index, added);
  }

  #changeIndex(name: TableName, dropped: string, added: readonly IndexDefinition[]): StatementEffect[] {
    const old = this.#catalog.table(name);
    const indexes = old === null ? [] : indexesOf(old);
    const kept = indexes.filter((index) => !sameName(index.name, dropped));
    if (old === null || (added.length === 0 && kept.length === indexes.length))
      return [this.#change(name.database, [])];
    const table = withIndexes(old, kept, added);
    this.#catalog.set(table);
    return [this.#change(name.database, [{ type: "ALTER", table, previous: null }])];
  }

  #setDatabase(database: string, isNew: boolean): SchemaChange {
    const { serverCharset } = this.#context;
    const inherited = "default";
    const options: TableOptions = { charsetName: null, comment: null };
    while (!this.#reader.isAtEnd) if (!readOption(this.#reader, options, inherited)) this.#reader.skip();
    const named = options.charsetName ?? (isNew ? inherited : null);
    const charset = named === inherited ? serverCharset : named;
    if (charset !== null) this.#catalog.setCharset(database, charset);
    const change = this.#change(database, []);
    return named === inherited && charset !== null ? { ...change, serverCharset: charset } : change;
  }

  #alter(): StatementEffect[] {
    const reader = this.#reader;
    if (reader.acceptAny("DATABASE", "SCHEMA")) {
      const isOption =
        databaseOptions.includes(reader.next.key) || reader.later(1).kind === "text" || reader.later(1).key === "=";
      return [this.#setDatabase(isOption ? this.#catalog.written(this.#context.database) : this.#name(), false)];
    }
    while (reader.acceptAny("ONLINE", "IGNORE"));
    if (!reader.accept("TABLE")) return [];
    reader.accept("IF", "EXISTS");
    const name = this.#tableName();
    const old = this.#catalog.table(name);
    if (old === null) return [];
    // Skips MariaDB's `WAIT n` and `NOWAIT`.
    if (reader.accept("WAIT")) reader.take();
    reader.accept("NOWAIT");
    const operation = movingOperations.find((words) => reader.accept(...words.split(" ")));
    if (operation !== undefined) return this.#moveRows(old, operation);
    const { dialect, hasExplicitTimestamps } = this.#context;
    const context = {
      isMariadb: dialect.isMariadb,
      hasExplicitTimestamps,
      databaseCharset: this.#charsetOf(name.database),
    };
    const { moves, newName, table } = alterTable(old, reader, context, () => this.#tableName());
    this.#context.onMoves?.(moves);
    if (newName === null) this.#catalog.set(table);
    return [
      this.#change(
        name.database,
        newName === null ? [{ type: "ALTER", table, previous: null }] : [this.#move(table, newName)],
      ),
    ];
  }

  #moveRows(table: TableDefinition, operation: string): StatementEffect[] {
    const reader = this.#reader;
    const moved = (name: TableName) => ({ kind: "moved", table: name, operation }) as const;
    const effects = [this.#change(table.database, [{ type: "ALTER", table, previous: null }]), moved(table)];
    if (operation === "CONVERT TABLE") {
      const other = this.#tableName();
      this.#catalog.remove(other);
      return [...effects, this.#change(other.database, [{ type: "DROP", table: other }])];
    }
    while (!reader.isAtEnd && !reader.accept("TABLE")) reader.take();
    if (reader.isAtEnd) return effects;
    const other = this.#tableName();
    const created = operation === "CONVERT PARTITION" ? this.#created(other, { ...table, ...other }) : [];
    return [...effects, ...created, moved(other)];
  }

  #removeDatabase(database: string): TableChange[] {
    return this.#catalog.removeDatabase(database).map(({ name }) => ({ type: "DROP", table: { database, name } }));
  }

  #move(table: TableDefinition, newName: TableName): TableChange {
    const moved = { ...table, ...newName };
    this.#catalog.remove(table);
    this.#catalog.set(moved);
    return { type: "ALTER", table: moved, previous: { database: table.database, name: table.name } };
  }

  #rename(): StatementEffect[] {
    const reader = this.#reader;
    const effects: StatementEffect[] = [];
    const beginning = reader.sql.slice(0, reader.next.start);
    let isFirst = true;
    do {
      const { start } = reader.next;
      reader.accept("IF", "EXISTS");
      const old = this.#tableName();
      while (!reader.isAtEnd && !reader.accept("TO")) reader.take();
      const newName = this.#tableName();
      const table = this.#catalog.table(old);
      const ddl = isFirst && reader.isAtEnd ? reader.sql : beginning + reader.sql.slice(start, reader.later(-1).end);
      if (table !== null) effects.push(this.#change(newName.database, [this.#move(table, newName)], ddl));
      isFirst = false;
    } while (reader.accept(","));
    return effects;
  }

  #drop(): StatementEffect[] {
    const reader = this.#reader;
    if (reader.acceptAny("DATABASE", "SCHEMA")) {
      reader.accept("IF", "EXISTS");
      const database = this.#name();
      return [this.#change(database, this.#removeDatabase(database))];
    }
    if (reader.accept("INDEX")) {
      reader.accept("IF", "EXISTS");
      const index = reader.name();
      reader.expect("ON");
      return this.#changeIndex(this.#tableName(), index, []);
    }
    if (!reader.acceptAny("TABLE", "TABLES")) return [];
    const condition = reader.accept("IF", "EXISTS") ? "IF EXISTS " : "";
    const effects: StatementEffect[] = [];
    do {
      const table = this.#tableName();
      if (this.#catalog.table(table) === null) continue;
      this.#catalog.remove(table);
      const ddl = `DROP TABLE ${condition}${quote(table.database)}.${quote(table.name)}`;
      effects.push(this.#change(table.database, [{ type: "DROP", table }], ddl));
    } while (reader.accept(","));
    return effects;
  }
}
