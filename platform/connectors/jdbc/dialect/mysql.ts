// The SQL dialect of MySQL and MariaDB. Statements are prepared by the server, so that values never become part of the SQL.

import type { Readable } from "node:stream";
import type { Schema } from "@blumfeld/connect";
import { offsetText, type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import type { Connection, FieldPacket, QueryError, ResultSetHeader } from "mysql2";
import { bitCountOf, type MeaningKind, meaningOf } from "../../base/meanings.ts";
import { type Instant, instantOf, instantText, parseInstant } from "../base/instant.ts";
import type { TableName } from "../base/table-name.ts";
import type { DatabaseUrl } from "../base/url.ts";
import {
  type Column,
  type ColumnKind,
  type Cursor,
  DatabaseError,
  type Dialect,
  type FoundTable,
  isLike,
  type Session,
  type SqlParameter,
  type SqlValue,
  type TableFacts,
  type TableSearch,
} from "./dialect.ts";
import { type MysqlClient, openConnection, query, refused } from "./mysql-client.ts";
import { logicalName } from "./shared.ts";

export function mysql(url: DatabaseUrl): Dialect {
  return {
    name: "MySQL",
    address: url.address,
    quote: "`",
    qualifier: "catalog",
    parametersMax: 65_535,
    decimalDigitsMax: null,
    decimalScaleMax,
    yearMax: 9999,
    specialFloats: [],
    canRepeatKeys: true,
    readOnly: "SET SESSION TRANSACTION READ ONLY",
    checkDeferred: null,
    shortName: (name) => name.slice(0, 64),
    parameter: (_index, compared) => (compared === undefined ? "?" : comparedParameter(compared)),
    instantExpression: (sql) => sql,
    instantParameter: () => "?",
    // The session's time zone applies to TIMESTAMP only. Every other column holds what a clock in `db.timezone` shows.
    instantValue: (instant, zone, column) =>
      column?.typeName.startsWith("timestamp") ? instant : instantText(instant, zone),
    upsertEnd(keys, others, checksKey) {
      const set = others.map((name) => `${name} = VALUES(${name})`);
      const isSame = keys.map((name) => `${name} <=> VALUES(${name})`).join(" AND ");
      if (checksKey) set.unshift(`${keys[0]} = IF(${isSame}, ${keys[0]}, ${failure})`);
      return `ON DUPLICATE KEY UPDATE ${set.join(", ") || `${keys[0]} = VALUES(${keys[0]})`}`;
    },
    columnType,
    addColumns: (table, definitions) => [
      `ALTER TABLE ${table} ${definitions.map((definition) => `ADD COLUMN ${definition}`).join(", ")}`,
    ],
    async connect(purpose) {
      const client = await openConnection(url);
      return new MysqlSession(client, url, purpose === undefined ? "+00:00" : client.serverZone);
    },
  };
}

/**
 * ON DUPLICATE KEY UPDATE changes the row that has the same value in any unique index, even if its key is another. An
 * upsert then evaluates this expression, which fails with the error `severalRows`.
 */
const failure = "(SELECT NULL UNION ALL SELECT NULL)";
const severalRows = 1242;

/** Without these casts, MySQL would compare large numbers as floats and lose their last digits, and bits as digits. */
function comparedParameter({ kind, scale, typeName = "" }: Partial<Column>): string {
  if (kind === "int64") return typeName.includes("unsigned") ? "CAST(? AS DECIMAL(20,0))" : "CAST(? AS SIGNED)";
  if (kind === "decimal") return `CAST(? AS DECIMAL(65,${scale ?? 0}))`;
  return typeName.startsWith("bit") ? "CAST(CONV(HEX(?), 16, 10) AS UNSIGNED)" : "?";
}

const columnTypes = {
  int8: "TINYINT",
  int16: "SMALLINT",
  int32: "INT",
  int64: "BIGINT",
  float32: "FLOAT",
  float64: "DOUBLE",
  boolean: "BOOLEAN",
  string: "LONGTEXT CHARACTER SET utf8mb4",
  bytes: "LONGBLOB",
  map: "JSON",
  struct: "JSON",
  array: "JSON",
} as const;
/** How many digits a decimal may have after the decimal point: in MySQL 30, in MariaDB 38. The smaller number is used for both. */
const decimalScaleMax = 30;

const meantTypes: Partial<Record<MeaningKind, string>> = {
  day: "DATE",
  timestamp: "DATETIME(6)",
  zonedTimestamp: "DATETIME(6)",
  time: "TIME(6)",
  zonedTime: "TIME(6)",
  year: "YEAR",
  variableDecimal: `DECIMAL(65,${decimalScaleMax})`,
  point: "POINT",
  shape: "GEOMETRY",
  uuid: "CHAR(36) CHARACTER SET utf8mb4",
};

function columnType(schema: Schema, isKey: boolean): string | null {
  const kind = meaningOf(schema)?.kind;
  if (kind === "bits") {
    const count = bitCountOf(schema);
    if (count !== null && count <= 64) return `BIT(${count})`;
    return isKey ? "VARCHAR(256) CHARACTER SET utf8mb4" : columnTypes.string;
  }
  if (kind === "json" && !isKey) return "JSON";
  const meant = kind === undefined ? undefined : meantTypes[kind];
  if (meant !== undefined) return meant;
  const logical = logicalName(schema);
  // The JDBC source gives the precision 0 to a column whose values each have their own scale.
  if (logical === "decimal" && schema.parameters?.["connect.decimal.precision"] === "0")
    return meantTypes.variableDecimal!;
  if (logical === "decimal")
    return `DECIMAL(65,${Math.max(0, Math.min(Number(schema.parameters?.scale ?? 0), decimalScaleMax))})`;
  if (logical !== null) return { date: "DATE", time: "TIME(3)", timestamp: "DATETIME(3)" }[logical];
  // MySQL allows a column in a key only if its length is bounded.
  if (isKey && schema.type === "string") return "VARCHAR(256) CHARACTER SET utf8mb4";
  if (isKey && schema.type === "bytes") return "VARBINARY(256)";
  return columnTypes[schema.type];
}

const kinds: Readonly<Record<string, ColumnKind>> = {
  tinyint: "int8",
  smallint: "int16",
  mediumint: "int32",
  int: "int32",
  bigint: "int64",
  float: "float32",
  double: "float64",
  decimal: "decimal",
  bit: "bytes",
  date: "date",
  year: "date",
  time: "time",
  datetime: "timestamp",
  timestamp: "timestamp",
  binary: "bytes",
  varbinary: "bytes",
  tinyblob: "bytes",
  blob: "bytes",
  mediumblob: "bytes",
  longblob: "bytes",
  json: "json",
};
const unsignedKinds: Readonly<Record<string, ColumnKind>> = { tinyint: "int16", smallint: "int32", int: "int64" };

function kindOf(type: string, isUnsigned: boolean, length: number): ColumnKind {
  if (type === "bit" && length === 1) return "int8";
  return (isUnsigned ? unsignedKinds[type] : undefined) ?? kinds[type] ?? "string";
}

/** The names of MySQL's column types, by their codes in query results. */
const typeNames: Readonly<Record<number, string>> = {
  0: "decimal",
  1: "tinyint",
  2: "smallint",
  3: "int",
  4: "float",
  5: "double",
  7: "timestamp",
  8: "bigint",
  9: "mediumint",
  10: "date",
  11: "time",
  12: "datetime",
  13: "year",
  16: "bit",
  245: "json",
  246: "decimal",
  255: "geometry",
};
const notNullFlag = 1;
const unsignedFlag = 32;
/** MySQL's number for the character set `binary`. A column with it has bytes, not text. */
const binary = 63;

function columnOf(field: FieldPacket): Column {
  const { characterSet, columnLength = 0, decimals = 0, flags } = field as FieldPacket & { characterSet?: number };
  const type = typeNames[field.columnType ?? 253] ?? (characterSet === binary ? "blob" : "text");
  const isUnsigned = (Number(flags) & unsignedFlag) !== 0;
  const isNumber = type === "decimal";
  return {
    name: field.name,
    kind: kindOf(type, isUnsigned, columnLength),
    typeName: type,
    // The length that MySQL reports for a decimal also counts its point and its sign.
    precision: isNumber ? columnLength - (decimals > 0 ? 1 : 0) - (isUnsigned ? 0 : 1) : decimals,
    scale: isNumber ? decimals : 0,
    isNullable: (Number(flags) & notNullFlag) === 0,
    isKey: false,
    isGenerated: false,
  };
}

const columnsQuery = `
SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, IS_NULLABLE, COLUMN_KEY, EXTRA, COALESCE(NUMERIC_PRECISION, DATETIME_PRECISION, 0), COALESCE(NUMERIC_SCALE, 0)
FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = COALESCE(?, DATABASE()) AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION`;
const factsQuery = `
SELECT (SELECT COUNT(DISTINCT INDEX_NAME) FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND NON_UNIQUE = 0),
  (SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND TABLE_TYPE <> 'BASE TABLE')
  + (SELECT COUNT(*) FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = ? AND EVENT_OBJECT_TABLE = ?)
  + (SELECT COUNT(REFERENCED_TABLE_NAME) FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?)`;
/** Binary collations, the best first. The last one takes strings that differ in spaces at their end for equal. */
const keyCollations = ["utf8mb4_nopad_bin", "utf8mb4_0900_bin", "utf8mb4_bin"];
const quarterMs = 900_000;
const typesOfTables: Readonly<Record<string, string>> = { "BASE TABLE": "TABLE", "SYSTEM VIEW": "SYSTEM VIEW" };
const systemCatalogs = new Set(["information_schema", "mysql", "performance_schema", "sys"]);

const charactersBeyondNames = /[\u{10000}-\u{10ffff}]/u;

class MysqlSession implements Session {
  readonly #connection: Connection;
  readonly #awaiting: MysqlClient["awaiting"];
  readonly #url: DatabaseUrl;
  readonly #serverZone: string;
  #zone: TimeZone = utc;
  /** The quarter of an hour in which `#zone` was set. Time zones change their offsets only between quarters. */
  #quarter = Number.NaN;

  constructor({ awaiting, connection }: MysqlClient, url: DatabaseUrl, serverZone: string) {
    this.#connection = connection;
    this.#awaiting = awaiting;
    this.#url = url;
    this.#serverZone = serverZone;
  }

  #execute<Result>(sql: string, values: SqlValue[]): Promise<Result> {
    const answer = new Promise<Result>((resolve, reject) => {
      this.#connection.execute(sql, values, (error: QueryError | null, result: unknown) => {
        if (error === null || error === undefined) return resolve(result as Result);
        if (error.errno !== severalRows || !sql.includes(failure)) return reject(refused(error, this.#url));
        const message = `${this.#url.address}: a row with another key has the same value in a unique column`;
        reject(new DatabaseError("data", message, error));
      });
    });
    return this.#awaiting(answer);
  }

  /**
   * Sets the session's time zone to the offset that the server's zone has now, and returns the parameters in that zone.
   * So `now()` is what the server's other clients get. In the zone itself, a TIMESTAMP in the hour that is repeated at
   * the end of daylight saving time could be neither written nor read exactly.
   */
  async #inZone(values: readonly SqlParameter[]): Promise<SqlValue[]> {
    const quarter = Math.floor(Date.now() / quarterMs);
    if (quarter !== this.#quarter) {
      const ask = "SELECT TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(), CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', ?))";
      const minutes = Number((await this.#execute<string[][]>(ask, [this.#serverZone]))[0]![0]);
      // MariaDB takes no offset beyond 13 hours.
      const offsetMs = Math.abs(minutes) <= 13 * 60 ? minutes * 60_000 : 0;
      const offset = offsetText(offsetMs, "xxx");
      await this.#awaiting(query(this.#connection, `SET time_zone = '${offset}'`, this.#url));
      this.#zone = timeZone(offset)!;
      this.#quarter = quarter;
    }
    return values.map((value) =>
      typeof value !== "object" || value === null || Buffer.isBuffer(value) ? value : instantText(value, this.#zone),
    );
  }

  async tables(search: TableSearch): Promise<FoundTable[]> {
    const rows = await this.#execute<string[][]>(
      "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES ORDER BY TABLE_SCHEMA, TABLE_NAME",
      [],
    );
    // If the user names no database, only the tables of the database in the connection's URL are listed.
    const own = search.catalogPattern === null && this.#url.database !== "" ? this.#url.database : null;
    return rows
      .map(([catalog, name, type]) => ({
        catalog: catalog!,
        schema: null,
        name: name!,
        type: systemCatalogs.has(catalog!) ? "SYSTEM TABLE" : (typesOfTables[type!] ?? type!),
      }))
      .filter(({ catalog }) => (own === null ? isLike(search.catalogPattern, catalog) : catalog === own))
      .filter(({ type }) => search.types.includes(type));
  }

  async columns(table: TableName): Promise<Column[] | null> {
    // MySQL's names cannot contain these characters, so there is no such table. A comparison with them would be an error.
    if (charactersBeyondNames.test(`${table.catalog}${table.name}`)) return null;
    const rows = await this.#execute<string[][]>(columnsQuery, [table.catalog, table.name]);
    if (rows.length === 0) return null;
    return rows.map(([name, type, fullType, isNullable, key, extra, precision, scale]) => ({
      name: name!,
      kind: kindOf(type!, / unsigned/.test(fullType!), Number(precision)),
      typeName: fullType!,
      precision: Number(precision),
      scale: Number(scale),
      isNullable: isNullable === "YES",
      isKey: key === "PRI",
      isGenerated: /auto_increment/i.test(extra!),
      isComputed: /(VIRTUAL|STORED) GENERATED/i.test(extra!),
      hasZone: type === "timestamp",
    }));
  }

  async facts({ catalog, name }: TableName): Promise<TableFacts> {
    const values = [1, 2, 3, 4].flatMap(() => [catalog ?? this.#url.database, name]);
    const [uniqueCount, others] = (await this.#execute<string[][]>(factsQuery, values))[0]!;
    return { uniqueCount: Number(uniqueCount), isPlain: Number(others) === 0, hidesRows: false };
  }

  async keyCollation(): Promise<string> {
    const found = await this.#execute<string[][]>("SELECT COLLATION_NAME FROM information_schema.COLLATIONS", []);
    return keyCollations.find((name) => found.flat().includes(name)) ?? "utf8mb4_bin";
  }

  async now(): Promise<Instant> {
    const rows = await this.#execute<string[][]>("SELECT CAST(UTC_TIMESTAMP(6) AS CHAR)", []);
    return parseInstant(rows[0]![0]!, utc) ?? instantOf(Date.now());
  }

  async run(sql: string, given: readonly SqlParameter[] = []): Promise<number> {
    const values = await this.#inZone(given);
    if (values.length > 0) return (await this.#execute<ResultSetHeader>(sql, values)).affectedRows ?? 0;
    // Statements without parameters are sent as text: not every version of MySQL and MariaDB can prepare those that
    // begin or end a transaction. In MariaDB's SQL mode ORACLE, BEGIN starts a block of statements.
    const text = sql === "BEGIN" ? "START TRANSACTION" : sql;
    return (await this.#awaiting(query<ResultSetHeader>(this.#connection, text, this.#url))).affectedRows ?? 0;
  }

  async open(sql: string, given: readonly SqlParameter[]): Promise<Cursor> {
    const values = await this.#inZone(given);
    const connection = this.#connection;
    // On a connection that is lost already, the driver throws at once.
    const opened = new Promise<Cursor>((resolve, reject) => {
      const command = connection.execute(sql, values);
      const stream = command.stream({ highWaterMark: 1000 });
      // The driver reports a lost connection only to the connection, and the result would wait for its rows forever.
      const fail = (error: Error): void => void stream.destroy(error);
      connection.on("error", fail);
      command.once("end", () => connection.off("error", fail));
      command.once("fields", (fields: FieldPacket[]) =>
        resolve(new MysqlCursor(fields.map(columnOf), stream, connection, this.#url, this.#zone)),
      );
      stream.on("error", reject);
    });
    const cursor = await this.#awaiting(opened).catch((error: unknown) => Promise.reject(refused(error, this.#url)));
    return { columns: cursor.columns, next: (max) => this.#awaiting(cursor.next(max)), close: () => cursor.close() };
  }

  async close(): Promise<void> {
    this.#connection.destroy();
  }
}

class MysqlCursor implements Cursor {
  readonly columns: readonly Column[];
  readonly #rows: AsyncIterator<SqlValue[]>;
  readonly #connection: Connection;
  readonly #url: DatabaseUrl;
  readonly #zone: TimeZone;
  #isAtEnd = false;

  constructor(columns: readonly Column[], stream: Readable, connection: Connection, url: DatabaseUrl, zone: TimeZone) {
    // Where zero dates become null, every column for dates may be null.
    const isDate = ({ kind }: Column): boolean => kind === "date" || kind === "timestamp";
    const makesNull = zeroDatesOf(url) === "converttonull";
    this.columns = columns.map((column) => (makesNull && isDate(column) ? { ...column, isNullable: true } : column));
    this.#zone = zone;
    this.#rows = stream[Symbol.asyncIterator]();
    this.#connection = connection;
    this.#url = url;
  }

  async next(max: number): Promise<SqlValue[][]> {
    const rows: SqlValue[][] = [];
    try {
      while (rows.length < max && !this.#isAtEnd) {
        const { done, value } = await this.#rows.next();
        if (done === true) this.#isAtEnd = true;
        else rows.push(value);
      }
    } catch (error) {
      throw refused(error, this.#url);
    }
    for (const [index, column] of this.columns.entries()) {
      const convert = conversionFor(column, this.#zone, zeroDatesOf(this.#url));
      if (convert !== null) for (const row of rows) row[index] = convert(row[index]!);
    }
    return rows;
  }

  /** Closes the result. MySQL's protocol has no way to stop a result, so if it was not read to its end, the whole connection is closed. */
  async close(): Promise<void> {
    if (!this.#isAtEnd) this.#connection.destroy();
  }
}

const zeroDatesOf = ({ parameters }: DatabaseUrl): string =>
  (parameters.get("zeroDateTimeBehavior") ?? "").toLowerCase().replaceAll("_", "");

/**
 * Returns a function that converts the values of the MySQL driver for this column to the form that other databases' values have. Null if they need no
 * conversion.
 */
function conversionFor(
  { isNullable, kind, typeName }: Column,
  zone: TimeZone,
  zeroDates: string,
): ((value: SqlValue) => SqlValue) | null {
  if (typeName === "bit" && kind === "int8") return (bits) => (bits as Buffer | null)?.[0] ?? null;
  if (typeName === "year") return (year) => (year === null ? null : `${String(year).padStart(4, "0")}-01-01`);
  // MySQL's driver returns a geometry value as a JavaScript object, so it is converted to JSON text.
  if (typeName === "geometry") return (shape) => (shape === null ? null : JSON.stringify(shape));
  if (kind !== "timestamp" && kind !== "date") return null;
  const offset = typeName === "timestamp" ? zone.name : "";
  return (text) => {
    if (text === null) return null;
    if (!String(text).startsWith("0000-00-00")) return `${text}${offset}`;
    // MySQL writes this where a date is missing. No calendar has the day, so the value is refused later if it stays.
    if (zeroDates === "round") return "0001-01-01";
    return isNullable && zeroDates !== "exception" ? null : text;
  };
}
