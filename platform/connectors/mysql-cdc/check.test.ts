// The check on imitations of managed servers, and for users with few rights.
import { expect, test } from "vitest";
import { checkServer } from "./check.ts";
import type { ServerConnection } from "./protocol/connection.ts";
import { ServerError } from "./protocol/errors.ts";

/** The rows or the error number for the statements that contain a text. */
type Answers = Record<string, (string | null)[][] | number>;

async function complaints(variables: Record<string, string>, more: Answers = {}): Promise<string> {
  const answers: Answers = {
    VARIABLES: Object.entries({ log_bin: "ON", gtid_mode: "ON", ...variables }),
    "VERSION()": [["8.0.36"]],
    CURRENT_USER: [["cdc@%"]],
    GRANTS: [
      ["GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc"],
      ["GRANT SELECT, LOCK TABLES ON `shop`.* TO cdc"],
    ],
    TABLE_ROWS: [["shop", "a", "1"]],
    STATISTICS: [["shop", "a"]],
    ...more,
  };
  const query = async (sql: string) => {
    const answer = Object.entries(answers).find(([text]) => sql.includes(text))?.[1] ?? [];
    if (typeof answer === "number") throw new ServerError(answer, "", "denied");
    return answer;
  };
  const findings = await checkServer({ query } as ServerConnection, { has: () => true }, true);
  return findings
    .flatMap(({ level, nextStep, sql, text }) => (level === "ok" ? [] : [level, text, nextStep, ...sql]))
    .join(" ");
}

const rds = { basedir: "/rdsdbbin/mysql-8.0.36.R1/" };
const azure = { version: "8.0.36-azure" };
const google = { version: "8.0.36-google" };
const keptFor = (hours: string | null): Answers => ({
  CALL: [
    ["source delay", "0"],
    ["binlog retention hours", hours],
  ],
});

test("SELECT on the chosen tables is enough", async () => {
  expect(await complaints({})).toBe("");
  for (const answers of [{ "SELECT *": 1142 }, { "SELECT *": 1143 }, { TABLE_ROWS: [] }] as Answers[])
    expect(await complaints({}, answers)).toContain("problem cdc@% lacks SELECT");
  await expect(complaints({}, { "SELECT *": 1205 })).rejects.toThrow("1205");
});

test.each([
  [rds, "parameter group", "automated backups"],
  [google, "database flags", "point-in-time"],
  [azure, "server parameters", "always on"],
])("%j gets steps that its users can take", async (server, settings, enableLog) => {
  const found = await complaints({ ...server, binlog_row_image: "MINIMAL", binlog_expire_logs_seconds: "60" });
  expect(found).toMatch(new RegExp(`Set binlog_row_image=FULL in .*${settings}.*needs a new snapshot`));
  expect(found).not.toContain("SET GLOBAL");
  expect(await complaints({ ...server, log_bin: "OFF" })).toContain(enableLog);
});

test("LOCK TABLES on another database is not enough", async () => {
  expect(await complaints({}, { TABLE_ROWS: [["other", "a", "1"]] })).toContain("may lock neither");
});

test.each([
  ["sh%", "shop", false],
  ["sh_p", "shop", false],
  ["a\\_``b", "a_`b", false],
  ["sh\\_p", "shop", true],
  ["sh.p", "shop", true],
  ["sh_", "shop", true],
  ["hop", "shop", true],
])("LOCK TABLES on %s, with the database %s", async (granted, database, isWarned) => {
  const answers = { GRANTS: [[`GRANT LOCK TABLES ON \`${granted}\`.* TO cdc`]], TABLE_ROWS: [[database, "a", "1"]] };
  expect((await complaints({}, answers)).includes("may lock neither")).toBe(isWarned);
});

test("the risk of locking many tables is announced", async () => {
  const many = { TABLE_ROWS: Array.from({ length: 17 }, () => ["shop", "a", "1"]) };
  const asRoot = { ...many, GRANTS: [["GRANT ALL PRIVILEGES ON *.* TO cdc"]] };
  expect(await complaints({}, many)).toContain("locks 17 tables");
  expect(await complaints(rds, asRoot)).toContain("locks 17 tables");
  expect(await complaints({}, asRoot)).toBe("");
  expect(await complaints({}, { ...many, "VERSION()": [["10.11.6-MariaDB"]] })).toBe("");
});

test("the provider's retention counts", async () => {
  expect(await complaints(rds, keptFor("24"))).toBe("");
  expect(await complaints(rds, keptFor(null))).toMatch(/for 0 hours.*rds_set_configuration/);
  expect(await complaints(rds, { CALL: 1370 })).toMatch(/^warning .*cannot be read: denied/);
  expect(await complaints(azure)).toContain("Azure removes the log");
  expect(await complaints({ ...azure, binlog_expire_logs_seconds: "86400" })).toBe("");
  expect(await complaints(google)).toBe("");
  expect(await complaints({ binlog_format: "MIXED", binlog_expire_logs_seconds: "60" })).toMatch(
    /SET GLOBAL.*SET GLOBAL/,
  );
});
