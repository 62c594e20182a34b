// The SQL dialect of MySQL and MariaDB. Statements are prepared by the server, so that values never become part of the SQL.
import type { Readable } from "node:stream";
import type { Schema } from "@blumfeld/connect";
import type { Connection, ConnectionOptions, FieldPacket, QueryError, ResultSetHeader } from "mysql2";
import { type Instant, instantOf, instantText, parseInstant, utc } from "../base/instant.ts";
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
  isNetworkError,
  type Refusal,
  type Session,
  type SqlValue,
  type TableSearch,
} from "./dialect.ts";
import { logicalName, tlsChoices } from "./shared.ts";

export function mysql(url: DatabaseUrl): Dialect {
  return {
    name: "MySQL",
    address: url.address,
    quote: "`",
    qualifier: "catalog",
    parametersMax: 65_535,
    decimalDigitsMax: null,
    // Without this cast, MySQL would compare a large number as a float, and lose its last digits.
    parameter: (_index, kind) => (kind === "int64" ? "CAST(? AS SIGNED)" : "?"),
    instantExpression: (sql) => sql,
    instantParameter: () => "?",
    // The session's time zone is UTC, and applies to TIMESTAMP only. Every other column holds what a clock in `db.timezone` shows.
    instantValue: (instant, zone, column) =>
      instantText(instant, column?.typeName.startsWith("timestamp") ? utc : zone),
    upsertEnd(keys, others) {
      const names = others.length === 0 ? keys.slice(0, 1) : others;
      return `ON DUPLICATE KEY UPDATE ${names.map((name) => `${name} = VALUES(${name})`).join(", ")}`;
    },
    columnType,
    addColumns: (table, definitions) => [
      `ALTER TABLE ${table} ${definitions.map((definition) => `ADD COLUMN ${definition}`).join(", ")}`,
    ],
    connect: () => connect(url),
  };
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

function columnType(schema: Schema, isKey: boolean): string | null {
  const logical = logicalName(schema);
  if (logical === "decimal") return `DECIMAL(65,${Math.min(Number(schema.parameters?.scale ?? 0), decimalScaleMax)})`;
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

async function connect(url: DatabaseUrl): Promise<Session> {
  const driver = await import("mysql2");
  const { createConnection } = driver.default ?? driver;
  let failure: unknown;
  for (const { host, port } of url.hosts)
    for (const tls of tlsChoices(tlsModeOf(url), url.parameters.get("serverSslCert"))) {
      const ssl = tls === false ? {} : { ssl: tls as NonNullable<Exclude<ConnectionOptions["ssl"], string>> };
      const connection = createConnection({ ...connectionOptions(url), ...ssl, host, port });
      // When a connection is lost, the driver emits `error` and also rejects the running call (or the next one, if none is running). Without a listener for
      // `error`, Node.js would end the process.
      connection.on("error", () => {});
      const session = new MysqlSession(connection, url);
      try {
        await session.run("SET time_zone = '+00:00'");
        return session;
      } catch (error) {
        failure = error;
        connection.destroy();
        const { code = "" } = (error as DatabaseError).cause as { readonly code?: string };
        if (!/^HANDSHAKE_(NO_)?SSL/.test(code)) break;
      }
    }
  throw failure;
}

/** The TLS mode in the URL. Without one, it is the default of the JDBC driver that the URL names. */
function tlsModeOf({ address, parameters }: DatabaseUrl): string {
  const mode = parameters.get("sslMode");
  if (mode !== undefined) return mode;
  if (parameters.get("useSSL") === "true" || parameters.get("requireSSL") === "true")
    return parameters.get("verifyServerCertificate") === "true" ? "verify-ca" : "required";
  return address.startsWith("mariadb:") || parameters.get("useSSL") === "false" ? "disabled" : "preferred";
}

function connectionOptions({ database, parameters }: DatabaseUrl): ConnectionOptions {
  return {
    user: parameters.get("user") ?? "root",
    password: parameters.get("password") ?? "",
    ...(database === "" ? {} : { database }),
    connectTimeout: Number(parameters.get("connectTimeout") ?? 10_000),
    allowPublicKeyRetrieval: parameters.get("allowPublicKeyRetrieval") === "true",
    charset: "utf8mb4",
    rowsAsArray: true,
    supportBigNumbers: true,
    bigNumberStrings: true,
    dateStrings: true,
    jsonStrings: true,
    // An INSERT of two rows is another statement than an INSERT of three, so there may be very many. Only the newest 32 stay prepared in the server.
    maxPreparedStatements: 32,
  } as ConnectionOptions;
}

/**
 * The error numbers after which the same statement may work in a moment: a full disk or table, too many connections, shutdown, lock wait timeout, deadlock,
 * killed, read-only while a replica takes over, idle for too long.
 */
const awayNumbers = new Set([1021, 1040, 1053, 1114, 1205, 1213, 1290, 1836, 1927, 4031]);
/**
 * These error numbers mean that the database has refused a value, although their SQLSTATE does not show it: no default, wrong value, out of range, cut off, a
 * failed CHECK.
 */
const dataNumbers = new Set([1264, 1265, 1292, 1364, 1366, 1406, 3819, 4025]);

/** The driver's error codes for logins that fail again and again until the user changes the settings. */
const loginCodes = /^(HANDSHAKE_NO_SSL|HANDSHAKE_INSECURE|AUTH_SWITCH|PUBLIC_KEY|MYSQL_CLEAR_PASSWORD)_/;
const keyMessage =
  "the server takes this user's password only over TLS; set sslMode=REQUIRED in connection.url, or allowPublicKeyRetrieval=true if nobody can change what is on the way";

function refused(error: unknown, { address }: DatabaseUrl): DatabaseError {
  const { code = "", errno = 0, fatal, sqlState = "" } = error as QueryError & { sqlState?: string };
  const message = code === "PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED" ? keyMessage : (error as Error).message;
  const isLost = isNetworkError(error) || (sqlState === "" && /closed state|Connection lost/i.test(message));
  const isFatal = fatal === true && sqlState === "" && !loginCodes.test(code);
  let refusal: Refusal = "statement";
  if (isLost || awayNumbers.has(errno) || isFatal) refusal = "away";
  else if (/^2[23]/.test(sqlState) || dataNumbers.has(errno)) refusal = "data";
  return new DatabaseError(refusal, `${address}: ${message}${errno > 0 ? ` (error ${errno})` : ""}`, error);
}

const columnsQuery = `
SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, IS_NULLABLE, COLUMN_KEY, EXTRA, COALESCE(NUMERIC_PRECISION, DATETIME_PRECISION, 0), COALESCE(NUMERIC_SCALE, 0)
FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = COALESCE(?, DATABASE()) AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION`;
const typesOfTables: Readonly<Record<string, string>> = { "BASE TABLE": "TABLE", "SYSTEM VIEW": "SYSTEM VIEW" };
const systemCatalogs = new Set(["information_schema", "mysql", "performance_schema", "sys"]);

const charactersBeyondNames = /[\u{10000}-\u{10ffff}]/u;

class MysqlSession implements Session {
  readonly #connection: Connection;
  readonly #url: DatabaseUrl;

  constructor(connection: Connection, url: DatabaseUrl) {
    this.#connection = connection;
    this.#url = url;
  }

  #execute<Result>(sql: string, values: readonly SqlValue[]): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#connection.execute(sql, [...values], (error: QueryError | null, result: unknown) =>
        error === null || error === undefined ? resolve(result as Result) : reject(refused(error, this.#url)),
      );
    });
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
    }));
  }

  async now(): Promise<Instant> {
    const rows = await this.#execute<string[][]>("SELECT CAST(UTC_TIMESTAMP(6) AS CHAR)", []);
    return parseInstant(rows[0]![0]!, utc) ?? instantOf(Date.now());
  }

  async run(sql: string, values: readonly SqlValue[] = []): Promise<number> {
    // Statements without parameters are sent as text: not every version of MySQL and MariaDB can prepare those that begin or end a transaction.
    if (values.length > 0) return (await this.#execute<ResultSetHeader>(sql, values)).affectedRows ?? 0;
    return new Promise((resolve, reject) => {
      this.#connection.query(sql, (error: QueryError | null, result: unknown) =>
        error === null || error === undefined
          ? resolve((result as ResultSetHeader).affectedRows ?? 0)
          : reject(refused(error, this.#url)),
      );
    });
  }

  open(sql: string, values: readonly SqlValue[]): Promise<Cursor> {
    return new Promise((resolve, reject) => {
      const command = this.#connection.execute(sql, [...values]);
      const stream = command.stream({ highWaterMark: 1000 });
      command.once("fields", (fields: FieldPacket[]) =>
        resolve(new MysqlCursor(fields.map(columnOf), stream, this.#connection, this.#url)),
      );
      stream.once("error", (error) => reject(refused(error, this.#url)));
    });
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
  #isAtEnd = false;

  constructor(columns: readonly Column[], stream: Readable, connection: Connection, url: DatabaseUrl) {
    this.columns = columns;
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
      const convert = conversionFor(column);
      if (convert !== null) for (const row of rows) row[index] = convert(row[index]!);
    }
    return rows;
  }

  /** Closes the result. MySQL's protocol has no way to stop a result, so if it was not read to its end, the whole connection is closed. */
  async close(): Promise<void> {
    if (!this.#isAtEnd) this.#connection.destroy();
  }
}

/**
 * Returns a function that converts the values of the MySQL driver for this column to the form that other databases' values have. Null if they need no
 * conversion.
 */
function conversionFor({ isNullable, kind, typeName }: Column): ((value: SqlValue) => SqlValue) | null {
  if (typeName === "bit" && kind === "int8") return (bits) => (bits as Buffer | null)?.[0] ?? null;
  if (typeName === "year") return (year) => (year === null ? null : `${String(year).padStart(4, "0")}-01-01`);
  // MySQL's driver returns a geometry value as a JavaScript object, so it is converted to JSON text.
  if (typeName === "geometry") return (shape) => (shape === null ? null : JSON.stringify(shape));
  if (kind !== "timestamp" && kind !== "date") return null;
  // MySQL writes 0000-00-00 where a date is missing. No calendar has this day, so the value becomes null if the column may be null.
  const isNone = (text: SqlValue): boolean => text === null || (isNullable && String(text).startsWith("0000-00-00"));
  const zone = typeName === "timestamp" ? "+00" : "";
  return (text) => (isNone(text) ? null : `${text}${zone}`);
}
