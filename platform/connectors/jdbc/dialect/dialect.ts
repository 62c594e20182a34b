// What the JDBC connectors ask of a database. A `Dialect` knows its SQL and does no IO; a `Session` is one connection. Each database has one file with both.

import type { Schema } from "@blumfeld/connect";
import { errorMessage, type FailureClass } from "@blumfeld/core/base";
import type { TimeZone } from "@blumfeld/core/java";
import { likeRegExp } from "@blumfeld/core/java";
import type { Instant } from "../base/instant.ts";
import type { NameRules, TableName } from "../base/table-name.ts";

/** A value as the connectors pass it to the database and get it from there. Numbers that JavaScript cannot hold exactly are bigints or text. */
export type SqlValue = string | number | bigint | boolean | Buffer | null;
/** A parameter of a statement. An instant is for a column that the database converts from the session's time zone. */
export type SqlParameter = SqlValue | Instant;

/** The kinds of values that a column may have. Types that are not in this list, such as intervals, are read as strings. */
export type ColumnKind =
  | "boolean"
  | "int8"
  | "int16"
  | "int32"
  | "int64"
  | "float32"
  | "float64"
  /** JDBC tells NUMERIC and DECIMAL apart, and `numeric.mapping` is for NUMERIC only. */
  | "numeric"
  | "decimal"
  | "string"
  | "json"
  | "array"
  | "bytes"
  | "date"
  | "time"
  | "timestamp";

/** A column of a table or of a query's result. */
export interface Column {
  readonly name: string;
  readonly kind: ColumnKind;
  /** The type in the database's own words, such as `numeric(10,2)`. */
  readonly typeName: string;
  /** For a number: how many digits it may have, or 0 if there is no limit. For a time: how many digits its fraction of a second has. */
  readonly precision: number;
  /** The number of digits after the decimal point. Null if this number may be different for each value. */
  readonly scale: number | null;
  readonly isNullable: boolean;
  readonly isKey: boolean;
  /** Whether the database itself generates the column's values, as for an auto-increment column. */
  readonly isGenerated: boolean;
  /** Whether the database computes the column from other columns, so that it cannot be written. */
  readonly isComputed?: boolean;
  /** Whether an INSERT may set the column only with OVERRIDING SYSTEM VALUE. */
  readonly needsOverride?: boolean;
  /** Whether the column holds points in time, or times with an offset, and not what a clock shows. */
  readonly hasZone?: boolean;
  /** For an array: the kind of its elements. The precision and `hasZone` are theirs too. */
  readonly elementKind?: ColumnKind;
}

/** What a table has beside its columns. */
export interface TableFacts {
  /** The number of unique indexes, including the primary key. */
  readonly uniqueCount: number;
  /** Whether it is an ordinary table without triggers, rules and foreign keys, so that a write affects only its row. */
  readonly isPlain: boolean;
  /** Whether row-level security may hide rows from this user. */
  readonly hidesRows: boolean;
}

export interface FoundTable extends TableName {
  /** The kind of table, as JDBC names it: `TABLE`, `VIEW` and others. */
  readonly type: string;
}

/** Selects tables. The patterns have `%` and `_`, as in SQL's LIKE; null matches any name. */
export interface TableSearch {
  readonly catalogPattern: string | null;
  readonly schemaPattern: string | null;
  readonly types: readonly string[];
}

export interface Dialect extends NameRules {
  /** The database's name in messages for users, such as `PostgreSQL`. */
  readonly name: string;
  /** The URL without secrets, for errors and logs. */
  readonly address: string;
  /** How many parameters one SQL statement may have. */
  readonly parametersMax: number;
  /** The most digits of a decimal number that the database keeps exactly; null if it keeps all. */
  readonly decimalDigitsMax: number | null;
  /** The most digits after the point that a decimal column may have; null if there is no limit that matters. */
  readonly decimalScaleMax: number | null;
  /** The last year of a calendar that starts with the year 0. Null if there are years BC and infinity too. */
  readonly yearMax: number | null;
  /** Those of NaN, Infinity and -Infinity that the database can store. */
  readonly specialFloats: readonly number[];
  /** Whether one upsert may write the same row several times. */
  readonly canRepeatKeys: boolean;
  /** The statement that checks deferred constraints before the commit; null if there is none. */
  readonly checkDeferred: string | null;
  /** The statement after which a session refuses to write. */
  readonly readOnly: string;
  /** Shortens the name of a column to the length that the database allows. */
  shortName(name: string): string;
  /** Returns SQL's placeholder for the parameter with this index, counted from 0. `compared`: the column with which the parameter is compared. */
  parameter(index: number, compared?: Pick<Column, "kind"> & Partial<Column>): string;
  /**
   * Returns the SQL expression that a query must compare instead of the timestamp column `sql`. In SQLite such a column may contain texts and numbers, and the
   * expression converts both to one form. `instantParameter` returns the parameter to compare it with.
   */
  instantExpression(sql: string): string;
  instantParameter(index: number): string;
  instantValue(instant: Instant, zone: TimeZone, column: Column | null): SqlParameter;
  /**
   * Returns the end of an INSERT statement, which makes the statement overwrite a row that has the same key.
   * The names of the columns are given in quotes.
   * `checksKey`: the statement must fail if the row that is in the way has another key.
   */
  upsertEnd(keys: readonly string[], others: readonly string[], checksKey: boolean): string;
  /** The database's type for a new column with values of this schema; null if the database has none. */
  columnType(schema: Schema, isKey: boolean): string | null;
  /** Returns the SQL statements that add columns to a table. Each of the `definitions` describes a column as in CREATE TABLE. */
  addColumns(table: string, definitions: readonly string[]): readonly string[];
  /**
   * Opens a session. For a source or a sink, `now()` and the like have the server's time zone where the Java drivers
   * leave it so, and a sink has it always. Other sessions are in UTC.
   */
  connect(purpose?: Purpose): Promise<Session>;
}

export type Purpose = "source" | "sink";

export interface Session {
  /** Whether `run` may be called again before the last statement has ended, which saves its round trip. */
  readonly isPipelined?: boolean;
  tables(search: TableSearch): Promise<readonly FoundTable[]>;
  /** Returns the columns of a table; null if there is no such table. `quoted`: the table's name as SQL statements contain it. */
  columns(table: TableName, quoted: string): Promise<readonly Column[] | null>;
  /** Describes a table that exists. Without this method, the sink assumes that the order of all rows matters. */
  facts?(table: TableName, quoted: string): Promise<TableFacts>;
  /** The collation under which different strings are different keys. Only for databases where the default is not. */
  keyCollation?(): Promise<string>;
  /** Returns the current time of the database's clock. */
  now(): Promise<Instant>;
  /** Runs a statement that returns no rows. Resolves with the number of rows that it changed. */
  run(sql: string, values?: readonly SqlParameter[]): Promise<number>;
  /** Runs a query. Rows are read as they are needed, so that a large table does not have to fit into memory. */
  open(sql: string, values: readonly SqlParameter[]): Promise<Cursor>;
  /** Like `open` for a small result, if the database needs fewer round trips for that. Every column counts as nullable. */
  openSmall?(sql: string, values: readonly SqlParameter[]): Promise<Cursor>;
  close(): Promise<void>;
}

export interface Cursor {
  readonly columns: readonly Column[];
  /** Returns the next rows of the result, at most `max`. Returns an empty list at the end. */
  next(max: number): Promise<readonly (readonly SqlValue[])[]>;
  close(): Promise<void>;
}

/**
 * What it means for the connector that a database refuses a statement. `away`: the same statement may work in a moment (the connection is lost, the server
 * starts, a deadlock). `data`: this record or value is refused, but another may work. `statement`: nothing works until somebody changes something (no such
 * table, no right, a wrong password).
 */
export type Refusal = "away" | "data" | "statement";

const refusalClasses = { away: "unavailable", data: "record", statement: "configuration" } as const;

export class DatabaseError extends Error {
  override name = "DatabaseError";
  readonly refusal: Refusal;
  /** Whether the statement itself may be what makes the database seem away, so that waiting needs a limit. */
  mayRecur = false;
  /** Whether the connection was lost during a commit, which may or may not have happened. */
  isInDoubt = false;

  constructor(refusal: Refusal, message: string, cause: unknown) {
    super(message, { cause });
    this.refusal = refusal;
  }

  get failureClass(): FailureClass {
    return refusalClasses[this.refusal];
  }
}

/** Node.js's error codes for connections that cannot be made or are lost. */
const networkCodes =
  /^(ECONN|EPIPE$|ETIMEDOUT$|EHOSTUNREACH$|ENETUNREACH$|ENOTFOUND$|EAI_AGAIN$|PROTOCOL_CONNECTION_LOST$|ERR_STREAM)/;

export function isNetworkError(error: unknown): boolean {
  return networkCodes.test((error as NodeJS.ErrnoException).code ?? "");
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === "") return error.errors.map(messageOf).join("; ");
  return errorMessage(error);
}

/**
 * Whether a name matches a LIKE pattern from the settings. Null matches every name. An empty pattern matches only a missing name, such as the schema of a table
 * in a database without schemas.
 */
export function isLike(pattern: string | null, name: string | null): boolean {
  return pattern === null || likeRegExp(pattern).test(name ?? "");
}
