// PostgreSQL and MariaDB behind one interface: runs statements, and reads a table as the database itself prints it.
import type { Config } from "@blumfeld/connect";
import mysql from "mysql2/promise";
import pg from "pg";
import { databasePassword as password, startMariadb, startPostgresql } from "../compat/connect/databases.ts";
import { type DatabaseName, postgresqlTypes } from "./columns.ts";
import { type Found, type FoundFields, Numeral } from "./meaning.ts";

export interface Database extends AsyncDisposable {
  readonly name: DatabaseName;
  readonly url: string;
  readonly user: string;
  /** The settings with which change data capture finds the database. */
  readonly capture: Config;
  /** Runs one or several statements. */
  run(statements: string): Promise<void>;
  rows(table: string): Promise<FoundFields[]>;
}

const host = "127.0.0.1";
const loginOf = (port: number, user: string): Config => ({
  "database.hostname": host,
  "database.port": String(port),
  "database.user": user,
  "database.password": password,
});

export async function openPostgresql(): Promise<Database> {
  const server = await startPostgresql(["wal_level=logical", "fsync=off", "lc_monetary=C"]);
  const byteaType = 17;
  const parserOf = (type: number) => (text: string) => (type === byteaType ? Buffer.from(text.slice(2), "hex") : text);
  const types = { getTypeParser: parserOf } as pg.CustomTypesConfig;
  const client = new pg.Client({ host, port: server.port, user: "postgres", password, types });
  await client.connect();
  await client.query(`SET TimeZone = 'UTC'; ${postgresqlTypes}`);
  return {
    name: "PostgreSQL",
    url: `jdbc:postgresql://${host}:${server.port}/postgres`,
    user: "postgres",
    capture: { ...loginOf(server.port, "postgres"), "database.dbname": "postgres", "slot.drop.on.stop": "true" },
    run: async (statements) => void (await client.query(statements)),
    rows: async (table) => (await client.query(`SELECT * FROM ${table}`)).rows,
    async [Symbol.asyncDispose]() {
      await client.end();
      await server[Symbol.asyncDispose]();
    },
  };
}

export async function openMariadb(): Promise<Database> {
  const binlog = ["--log-bin=bin", "--binlog-format=ROW", "--server-id=1"];
  const quick = ["--innodb-flush-log-at-trx-commit=0", "--innodb-file-per-table=0", "--debug-no-sync"];
  const server = await startMariadb([...binlog, ...quick]);
  const exact = { dateStrings: true, supportBigNumbers: true, bigNumberStrings: true, jsonStrings: true };
  const login = { host, port: server.port, user: "blumfeld", password, database: "test" };
  const client = await mysql.createConnection({ ...login, ...exact, charset: "utf8mb4", multipleStatements: true });
  await client.query("SET time_zone = '+00:00'; ALTER DATABASE test CHARACTER SET utf8mb4");
  // The text protocol rounds FLOAT and DOUBLE(M,D), and the driver takes shapes apart.
  const expressions: Readonly<Record<number, (name: string) => string>> = {
    [mysql.Types.FLOAT]: (name) => `CAST(${name} AS DOUBLE)`,
    [mysql.Types.DOUBLE]: (name) => `CAST(${name} AS DOUBLE)`,
    [mysql.Types.BIT]: (name) => `BIN(${name})`,
    [mysql.Types.GEOMETRY]: (name) => `CAST(${name} AS BINARY)`,
  };
  const found = (value: unknown) => (typeof value === "number" ? new Numeral(String(value)) : (value as Found));
  return {
    name: "MariaDB",
    url: `jdbc:mariadb://${host}:${server.port}/test`,
    user: "blumfeld",
    capture: { ...loginOf(server.port, "blumfeld"), "include.schema.changes": "false" },
    run: async (statements) => void (await client.query(statements)),
    async rows(table) {
      const [, fields] = await client.query(`SELECT * FROM ${table} LIMIT 0`);
      const list = fields.map(({ name, columnType }) => `${expressions[columnType!]?.(name) ?? name} AS ${name}`);
      const [rows] = await client.query<mysql.RowDataPacket[]>(`SELECT ${list.join(", ")} FROM ${table}`);
      return rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [name, found(value)])));
    },
    async [Symbol.asyncDispose]() {
      await client.end();
      await server[Symbol.asyncDispose]();
    },
  };
}
