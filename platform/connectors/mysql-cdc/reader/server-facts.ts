// Reads from the server what the connector has to know before it reads the binlog: version, variables and character sets.
import type { Dialect } from "../ddl/lexer.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";

export type Databases = ReadonlyMap<string, readonly [charset: string, collation: string]>;

export interface ServerFacts {
  readonly isMariadb: boolean;
  /** The server's version, as executable SQL comments write it: 80036 for MySQL 8.0.36, 101106 for MariaDB 10.11.6. */
  readonly version: number;
  readonly variables: ReadonlyMap<string, string>;
  /** The character set of each collation, by the number that the binlog has for the collation. */
  readonly charsets: ReadonlyMap<number, string>;
  /** The character set and collation that each database had when the connector connected. */
  readonly databases?: Databases;
}

const wanted = [
  "binlog_checksum",
  "binlog_format",
  "binlog_row_image",
  "character_set_server",
  "collation_server",
  "explicit_defaults_for_timestamp",
  "gtid_mode",
  "innodb_native_foreign_keys",
  "log_bin",
  "lower_case_table_names",
  "server_id",
  "server_uuid",
];

/** The name under which the server makes GTIDs. */
export const serverName = ({ isMariadb, variables }: ServerFacts): string =>
  variables.get(isMariadb ? "server_id" : "server_uuid") ?? "";

export async function learnFacts(connection: ServerConnection): Promise<ServerFacts> {
  const names = wanted.map((name) => `'${name}'`).join(",");
  const rows = await connection.query(`SHOW GLOBAL VARIABLES WHERE Variable_name IN (${names})`);
  const [[version]] = (await connection.query("SELECT VERSION()")) as [[string]];
  const isMariadb = /mariadb/i.test(version);
  return {
    isMariadb,
    version: versionNumber(version, isMariadb),
    variables: new Map(rows.map(([name, value]) => [name!.toLowerCase(), value ?? ""])),
    charsets: await learnCharsets(connection, isMariadb),
    databases: await readDatabases(connection),
  };
}

export async function readDatabases(connection: ServerConnection): Promise<Databases> {
  const rows = await connection.query(
    "SELECT SCHEMA_NAME, DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA",
  );
  return new Map(rows.map(([name, charset, collation]) => [name!, [charset!, collation!]]));
}

/** Converts the server's version to a number: `10.11.6-MariaDB-0+deb12u1` becomes 101106. */
export function versionNumber(text: string, isMariadb: boolean): number {
  // Old MariaDB servers write `5.5.5-` before their own version, for clients that expect MySQL.
  const [major = "0", minor = "0", patch = "0"] = text.replace(isMariadb ? /^5\.5\.5-/ : /^$/, "").match(/\d+/g) ?? [];
  return Number(major) * 10_000 + Number(minor) * 100 + Number(patch);
}

async function learnCharsets(connection: ServerConnection, isMariadb: boolean): Promise<Map<number, string>> {
  const query = (table: string): Promise<(string | null)[][]> =>
    connection.query(`SELECT ID, CHARACTER_SET_NAME FROM information_schema.${table}`);
  let rows: (string | null)[][];
  try {
    // MariaDB's new collations belong to several character sets, which only COLLATION_CHARACTER_SET_APPLICABILITY tells. In old versions this table has no
    // column ID.
    rows = await query(isMariadb ? "COLLATION_CHARACTER_SET_APPLICABILITY" : "COLLATIONS");
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    rows = await query("COLLATIONS");
  }
  return new Map(rows.flatMap(([id, charset]) => (id === null || charset === null ? [] : [[Number(id), charset!]])));
}

/** Why the connector cannot read changes from this server's binlog, each reason with what to do. Empty if it can. */
export function logProblems({ variables }: ServerFacts): string[] {
  const problems: string[] = [];
  const format = variables.get("binlog_format") ?? "ROW";
  const image = variables.get("binlog_row_image") ?? "FULL";
  if (variables.get("log_bin") !== "ON")
    problems.push("the server writes no binlog; start it with the option log_bin, and with a server_id");
  if (format.toUpperCase() !== "ROW")
    problems.push(
      `binlog_format is ${format}, so changes of rows are missing; run SET GLOBAL binlog_format='ROW', and restart the programs that write`,
    );
  // FULL_NODUP leaves out of an update's new row only what its old row has.
  if (!image.toUpperCase().startsWith("FULL"))
    problems.push(
      `binlog_row_image is ${image}, so columns are missing; run SET GLOBAL binlog_row_image='FULL', and restart the programs that write`,
    );
  return problems;
}

const realAsFloat = 1n;
const ansiQuotes = 4n;
const oracle = 1n << 9n;
const maxdb = 1n << 12n;
const noBackslashEscapes = 1n << 20n;
const strictTransTables = 1n << 21n;
const strictAllTables = 1n << 22n;

/** Whether a statement fails instead of adjusting a value. */
export const isStrictMode = (sqlMode: bigint): boolean => (sqlMode & (strictTransTables | strictAllTables)) !== 0n;

export function dialectOf({ isMariadb, version }: ServerFacts, sqlMode: bigint): Dialect {
  return {
    isMariadb,
    version,
    hasAnsiQuotes: (sqlMode & ansiQuotes) !== 0n,
    hasPlainBackslashes: (sqlMode & noBackslashEscapes) !== 0n,
    typeAliases: {
      ...((sqlMode & realAsFloat) === 0n ? {} : { REAL: "FLOAT" }),
      ...(isMariadb && (sqlMode & oracle) !== 0n ? { DATE: "DATETIME" } : {}),
      ...((sqlMode & maxdb) === 0n ? {} : { TIMESTAMP: "DATETIME" }),
    },
  };
}
