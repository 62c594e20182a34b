// Checks whether a MySQL or MariaDB server is ready for a connector: its binlog, the user's privileges, the keys of tables. Changes nothing.
import { type DatabaseCheck, type DatabaseFinding, fine, lacking, listing } from "../cdc/finding.ts";
import { TableChoice } from "../cdc/index.ts";
import type { ServerConnection } from "./protocol/connection.ts";
import { ServerError } from "./protocol/errors.ts";
import { logIn } from "./protocol/login.ts";
import { type Provider, providerOf } from "./providers.ts";
import { cascadeProblem, cascadeStep, findCascading } from "./reader/foreign-keys.ts";
import { deniedNumbers } from "./reader/problems.ts";
import { idOf, isBuiltIn } from "./reader/schema-store.ts";
import { learnFacts, type ServerFacts } from "./reader/server-facts.ts";
import { findTables } from "./reader/snapshot-schema.ts";
import { quoteTable } from "./reader/sql-text.ts";
import { firstLockersMax } from "./reader/write-pause.ts";
import type { TableName } from "./tables/definitions.ts";

const connectTimeoutMs = 10_000;
const tablesShownMax = 10;
const lockWaitSecondsMax = 10;
const daySeconds = 86_400;

export const checkMysql: DatabaseCheck = async (url, { publishes = false, tables: included }) => {
  const database = decodeURIComponent(url.pathname.slice(1));
  const connection = await logIn({
    host: url.hostname.replace(/^\[(.*)\]$/, "$1") || "localhost",
    port: Number(url.port || 3306),
    user: decodeURIComponent(url.username) || "root",
    password: decodeURIComponent(url.password),
    connectTimeoutMs,
    isServerKeyTrusted: url.searchParams.get("allowPublicKeyRetrieval") === "true",
    tls: { mode: url.protocol === "mariadb:" ? "disabled" : "preferred", material: {} },
  });
  try {
    const config = {
      ...(included === undefined ? {} : { "table.include.list": included }),
      ...(database === "" ? {} : { "database.include.list": database.replaceAll(/\W/gu, "\\$&") }),
    };
    const choice = new TableChoice({ config, namespaceWord: "database", isBuiltIn });
    return await checkServer(connection, choice, publishes);
  } finally {
    connection.close();
  }
};

export async function checkServer(
  connection: ServerConnection,
  choice: Pick<TableChoice, "has">,
  publishes: boolean,
): Promise<DatabaseFinding[]> {
  await connection.query(`SET SESSION lock_wait_timeout=${lockWaitSecondsMax}`);
  const facts = await learnFacts(connection);
  const provider = await providerOf(connection);
  const tables = (await findTables(connection)).filter((table) => choice.has(idOf(table)));
  const cascades = cascadeProblem(await findCascading(connection, facts, choice));
  const ofTables = [
    ...(await checkRights(connection, tables, facts, provider)),
    await checkKeys(connection, tables),
    ...(publishes ? [listing(tables.map(idOf))] : []),
    ...(cascades === null ? [] : [lacking("warning", "foreign keys", cascades, { nextStep: cascadeStep })]),
  ];
  // The retention is asked for last, because on RDS that uses the connection up.
  return [...checkLog(facts, provider), await checkKeptLog(connection, provider), ...ofTables];
}

function checkLog({ isMariadb, variables, version }: ServerFacts, provider: Provider | null): DatabaseFinding[] {
  const number = [Math.floor(version / 10_000), Math.floor(version / 100) % 100].join(".");
  const findings = [fine("version", `${isMariadb ? "MariaDB" : "MySQL"} ${number}`)];
  if (variables.get("log_bin") !== "ON")
    return [
      ...findings,
      lacking("problem", "log", "the server writes no binlog", {
        nextStep:
          provider?.enableLog ??
          "Add log_bin and server_id=1 to the server's section of its configuration, and restart it",
      }),
    ];
  for (const [name, wanted] of [
    ["binlog_format", "ROW"],
    ["binlog_row_image", "FULL"],
  ] as const) {
    const value = (variables.get(name) ?? wanted).toUpperCase();
    const text = `${name} is ${value}`;
    const step =
      provider === null ? "Add it to the server's configuration too" : `Set ${name}=${wanted} in ${provider.settings}`;
    const nextStep = `${step}, and restart the programs that write`;
    findings.push(
      value.startsWith(wanted)
        ? fine("log", text)
        : lacking("problem", "log", `${text}, so the log does not have all values`, {
            nextStep,
            sql: provider !== null ? [] : [`SET GLOBAL ${name} = '${wanted}';`],
          }),
    );
  }
  if (!isMariadb && variables.get("gtid_mode") !== "ON")
    findings.push(
      lacking("warning", "GTIDs", "gtid_mode is not ON, so a connector cannot resume on another server", {
        nextStep: "Set enforce_gtid_consistency=ON and gtid_mode=ON if there are replicas",
      }),
    );
  return findings;
}

async function checkKeptLog(connection: ServerConnection, provider: Provider | null): Promise<DatabaseFinding> {
  const rows = await connection.query(
    "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('binlog_expire_logs_seconds', 'expire_logs_days')",
  );
  const values = new Map(rows.map(([name, value]) => [name!, Number(value)]));
  const seconds = values.get("binlog_expire_logs_seconds") || (values.get("expire_logs_days") ?? 0) * daySeconds;
  const managed = await provider?.keptLog(connection, seconds);
  if (managed) return managed;
  if (seconds === 0) return fine("kept log", "the server removes no log by itself");
  const text = `the log is kept for ${(seconds / daySeconds).toFixed(1)} days`;
  if (seconds >= daySeconds) return fine("kept log", text);
  const remedy =
    provider === null
      ? { sql: ["SET GLOBAL binlog_expire_logs_seconds = 604800;"] }
      : { nextStep: `Set binlog_expire_logs_seconds=604800 in ${provider.settings}` };
  return lacking("warning", "kept log", `${text}; a connector that is stopped for longer needs a new snapshot`, remedy);
}

/** The privileges that the connector needs. Each is listed with the other names that servers have for it. */
const neededRights: readonly (readonly string[])[] = [
  ["SELECT"],
  ["REPLICATION SLAVE", "REPLICATION REPLICA"],
  ["REPLICATION CLIENT", "BINLOG MONITOR"],
];

/** The number of MySQL's error for a column that the user may not read. */
const columnDeniedNumber = 1143;

/** Privileges on databases and tables have patterns, roles and exceptions, so the tables are tried. */
async function mayRead(connection: ServerConnection, tables: readonly TableName[]): Promise<boolean> {
  try {
    for (const table of tables) await connection.query(`SELECT * FROM ${quoteTable(table)} LIMIT 0`);
    return tables.length > 0;
  } catch (error) {
    if (error instanceof ServerError && (deniedNumbers.has(error.number) || error.number === columnDeniedNumber))
      return false;
    throw error;
  }
}

/** In a grant's database, `%` and `_` are wildcards unless a backslash precedes them. */
function databasePattern(granted: string): RegExp {
  const source = granted.replaceAll("``", "`").replace(/\\?(.)/gu, (whole, character: string) => {
    if (whole === "%") return ".*";
    return whole === "_" ? "." : `\\u{${character.codePointAt(0)!.toString(16)}}`;
  });
  return new RegExp(`^${source}$`, "u");
}

async function checkRights(
  connection: ServerConnection,
  tables: readonly TableName[],
  { isMariadb }: ServerFacts,
  provider: Provider | null,
): Promise<DatabaseFinding[]> {
  const [[user]] = (await connection.query("SELECT CURRENT_USER()")) as [[string]];
  const account = user.replace(/^(.*)@(.*)$/, "'$1'@'$2'");
  const grants = (await connection.query("SHOW GRANTS")).map(([grant]) => grant!);
  const everywhere = grants.flatMap((grant) => /^GRANT (.+) ON \*\.\* /.exec(grant)?.[1]?.split(", ") ?? []);
  const has = (names: readonly string[]): boolean =>
    everywhere.includes("ALL PRIVILEGES") || names.some((name) => everywhere.includes(name));
  const readable = has(["SELECT"]) ? "all tables" : "the chosen tables that it can see";
  if (!has(["SELECT"]) && (await mayRead(connection, tables))) everywhere.push("SELECT");
  const missing = neededRights.filter((names) => !has(names)).map(([name]) => name!);
  const findings = [
    missing.length === 0
      ? fine("rights", `${user} may read the log and ${readable}`)
      : lacking("problem", "rights", `${user} lacks ${missing.join(", ")}`, {
          sql: [`GRANT ${missing.join(", ")} ON *.* TO ${account};`],
          ...(missing.join() === "SELECT" ? { nextStep: "SELECT on the connector's own databases is enough" } : {}),
        }),
  ];
  const lockable = grants
    .flatMap((grant) => /^GRANT .*(?:LOCK TABLES|ALL PRIVILEGES).* ON `(.*)`\.\* /.exec(grant)?.[1] ?? [])
    .map(databasePattern);
  const mayLockTables =
    lockable.length > 0 && tables.every(({ database }) => lockable.some((pattern) => pattern.test(database)));
  if (!has(["RELOAD", "LOCK TABLES"]) && !mayLockTables)
    findings.push(
      lacking("warning", "rights", `${user} may lock neither the server nor tables for the beginning of a snapshot`, {
        sql: [`GRANT RELOAD ON *.* TO ${account};`],
        nextStep: "MariaDB needs no lock; for MySQL, snapshot.locking.mode=none does without",
      }),
    );
  if (!isMariadb && tables.length > firstLockersMax && (!has(["RELOAD"]) || provider?.refusesServerLock))
    findings.push(
      lacking(
        "warning",
        "locks",
        `the first snapshot locks ${tables.length} tables instead of the server; it needs a connection for each busy one, and does not begin while half of the free connections are too few`,
        {
          nextStep:
            "Start at a quiet time, or set snapshot.locking.mode=none; except on RDS, granting RELOAD avoids it too",
        },
      ),
    );
  return findings;
}

async function checkKeys(connection: ServerConnection, tables: readonly TableName[]): Promise<DatabaseFinding> {
  if (tables.length === 0)
    return lacking("warning", "tables", "no table is chosen", { nextStep: "Check the URL's database and --tables" });
  // A unique index that allows NULL is no key. Names that differ by case are different tables.
  const rows = await connection.query(
    `SELECT MIN(TABLE_SCHEMA), MIN(TABLE_NAME) FROM information_schema.STATISTICS WHERE NON_UNIQUE = 0
     GROUP BY HEX(TABLE_SCHEMA), HEX(TABLE_NAME), INDEX_NAME HAVING SUM(NULLABLE = 'YES') = 0`,
  );
  const keyed = new Set(rows.map((row) => row.join("\0")));
  const keyless = tables.filter(({ database, name }) => !keyed.has(`${database}\0${name}`));
  if (keyless.length === 0) return fine("keys", `all ${tables.length} tables have a key`);
  const more = keyless.length > tablesShownMax ? ` and ${keyless.length - tablesShownMax} more` : "";
  const names = keyless.slice(0, tablesShownMax).map(quoteTable).join(", ");
  const finding = lacking(
    "warning",
    "keys",
    `records of ${names}${more} have no key, so a sink cannot apply their updates and deletes`,
    {
      nextStep: "Add a primary key, or choose columns with message.key.columns",
    },
  );
  return { ...finding, keyless: keyless.map(idOf) };
}
