// Checks whether a MySQL or MariaDB server is ready for a connector: its binlog, the user's privileges, the keys of tables. Changes nothing.
import { type DatabaseCheck, type DatabaseFinding, fine, lacking, listing } from "../cdc/finding.ts";
import { TableChoice } from "../cdc/index.ts";
import type { ServerConnection } from "./protocol/connection.ts";
import { logIn } from "./protocol/login.ts";
import { cascadeProblem, cascadeStep } from "./reader/foreign-keys.ts";
import { idOf, isBuiltIn } from "./reader/schema-store.ts";
import { learnFacts, type ServerFacts } from "./reader/server-facts.ts";
import { findTables } from "./reader/snapshot-schema.ts";
import { quoteTable } from "./reader/sql-text.ts";
import type { TableName } from "./tables/definitions.ts";

const connectTimeoutMs = 10_000;
const tablesShownMax = 10;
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
    const facts = await learnFacts(connection);
    const config = {
      ...(included === undefined ? {} : { "table.include.list": included }),
      ...(database === "" ? {} : { "database.include.list": database.replaceAll(/\W/gu, "\\$&") }),
    };
    const choice = new TableChoice({ config, namespaceWord: "database", isBuiltIn });
    const tables = (await findTables(connection)).filter((table) => choice.has(idOf(table)));
    const cascades = await cascadeProblem(connection, facts, (table) => choice.has(idOf(table)));
    return [
      ...checkLog(facts),
      await checkKeptLog(connection),
      ...(await checkRights(connection)),
      await checkKeys(connection, tables),
      ...(publishes ? [listing(tables.map(idOf))] : []),
      ...(cascades === null ? [] : [lacking("warning", "foreign keys", cascades, { nextStep: cascadeStep })]),
    ];
  } finally {
    connection.close();
  }
};

function checkLog({ isMariadb, variables, version }: ServerFacts): DatabaseFinding[] {
  const number = [Math.floor(version / 10_000), Math.floor(version / 100) % 100].join(".");
  const findings = [fine("version", `${isMariadb ? "MariaDB" : "MySQL"} ${number}`)];
  if (variables.get("log_bin") !== "ON")
    return [
      ...findings,
      lacking("problem", "log", "the server writes no binlog", {
        nextStep: "Add log_bin and server_id=1 to the server's section of its configuration, and restart it",
      }),
    ];
  for (const [name, wanted] of [
    ["binlog_format", "ROW"],
    ["binlog_row_image", "FULL"],
  ] as const) {
    const value = (variables.get(name) ?? wanted).toUpperCase();
    const text = `${name} is ${value}`;
    const nextStep = "Add it to the server's configuration too, and restart the programs that write";
    findings.push(
      value.startsWith(wanted)
        ? fine("log", text)
        : lacking("problem", "log", `${text}, so the log does not have all values`, {
            nextStep,
            sql: [`SET GLOBAL ${name} = '${wanted}';`],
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

async function checkKeptLog(connection: ServerConnection): Promise<DatabaseFinding> {
  const rows = await connection.query(
    "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('binlog_expire_logs_seconds', 'expire_logs_days')",
  );
  const values = new Map(rows.map(([name, value]) => [name!, Number(value)]));
  const seconds = values.get("binlog_expire_logs_seconds") || (values.get("expire_logs_days") ?? 0) * daySeconds;
  if (seconds === 0) return fine("kept log", "the server removes no log by itself");
  const text = `the log is kept for ${(seconds / daySeconds).toFixed(1)} days`;
  if (seconds >= daySeconds) return fine("kept log", text);
  return lacking("warning", "kept log", `${text}; a connector that is stopped for longer needs a new snapshot`, {
    sql: ["SET GLOBAL binlog_expire_logs_seconds = 604800;"],
  });
}

/** The privileges that the connector needs. Each is listed with the other names that servers have for it. */
const neededRights: readonly (readonly string[])[] = [
  ["SELECT"],
  ["REPLICATION SLAVE", "REPLICATION REPLICA"],
  ["REPLICATION CLIENT", "BINLOG MONITOR"],
];

async function checkRights(connection: ServerConnection): Promise<DatabaseFinding[]> {
  const [[user]] = (await connection.query("SELECT CURRENT_USER()")) as [[string]];
  const account = user.replace(/^(.*)@(.*)$/, "'$1'@'$2'");
  const grants = (await connection.query("SHOW GRANTS")).map(([grant]) => grant!);
  const everywhere = grants.flatMap((grant) => /^GRANT (.+) ON \*\.\* /.exec(grant)?.[1]?.split(", ") ?? []);
  const has = (names: readonly string[]): boolean =>
    everywhere.includes("ALL PRIVILEGES") || names.some((name) => everywhere.includes(name));
  const missing = neededRights.filter((names) => !has(names)).map(([name]) => name!);
  const findings = [
    missing.length === 0
      ? fine("rights", `${user} may read the log and all tables`)
      : lacking("problem", "rights", `${user} lacks ${missing.join(", ")}`, {
          sql: [`GRANT ${missing.join(", ")} ON *.* TO ${account};`],
          ...(missing.join() === "SELECT" ? { nextStep: "SELECT on the connector's own databases is enough" } : {}),
        }),
  ];
  if (!has(["RELOAD"]) && !has(["LOCK TABLES"]))
    findings.push(
      lacking("warning", "rights", `${user} may lock neither the server nor tables for the beginning of a snapshot`, {
        sql: [`GRANT RELOAD ON *.* TO ${account};`],
        nextStep: "MariaDB needs no lock; for MySQL, snapshot.locking.mode=none does without",
      }),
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
