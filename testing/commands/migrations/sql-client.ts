// One connection to PostgreSQL, MariaDB or MySQL, which returns every value as the database's own text.
import mysql from "mysql2/promise";
import pg from "pg";
import { databasePassword as password } from "../compat/connect/databases.ts";
import type { SqlEngine } from "./changes.ts";
import type { Row } from "./judge.ts";

export interface SqlClient extends AsyncDisposable {
  query(sql: string): Promise<readonly Row[]>;
  /** A table that does not exist has no rows. */
  rowsOf(table: string): Promise<readonly Row[]>;
}

export const users: Readonly<Record<SqlEngine, string>> = {
  postgresql: "postgres",
  mariadb: "blumfeld",
  mysql: "blumfeld",
};

export const firstDatabaseOf = (engine: SqlEngine): string => (engine === "postgresql" ? "postgres" : "test");

const missingTableCodes = ["42P01", "ER_NO_SUCH_TABLE"];
const booleanOid = 16;

export const noRowsIfMissing = (error: Error & { readonly code?: string }): Row[] | Promise<never> =>
  missingTableCodes.includes(error.code ?? "") ? [] : Promise.reject(error);

export async function connectTo(engine: SqlEngine, port: number, database: string): Promise<SqlClient> {
  const login = { host: "127.0.0.1", port, user: users[engine], password, database };
  const { end, query } = await (engine === "postgresql" ? toPostgresql(login) : toMariadb(login));
  return {
    query,
    rowsOf: (table) => query(`SELECT * FROM ${table}`).catch(noRowsIfMissing),
    [Symbol.asyncDispose]: end,
  };
}

type Login = { host: string; port: number; user: string; password: string; database: string };

async function toPostgresql(login: Login) {
  const getTypeParser = (oid: number) => (text: string) => (oid === booleanOid ? text === "t" : text);
  const client = new pg.Client({ ...login, types: { getTypeParser } as pg.CustomTypesConfig });
  await client.connect();
  // Several seeds share the connection to the copies, and the driver takes one query at a time.
  let last: Promise<Row[]> = Promise.resolve([]);
  const query = (sql: string): Promise<Row[]> => {
    const ask = async (): Promise<Row[]> => (await client.query(sql)).rows;
    last = last.then(ask, ask);
    return last;
  };
  return { query, end: () => client.end() };
}

async function toMariadb(login: Login) {
  // The driver's types lack this option. It is safe, because the server is on loopback.
  const options = { ...login, allowPublicKeyRetrieval: true } as mysql.ConnectionOptions;
  const client = await mysql.createConnection({ ...options, typeCast: (field) => field.string("utf8") });
  return { query: async (sql: string) => (await client.query(sql))[0] as Row[], end: () => client.end() };
}
