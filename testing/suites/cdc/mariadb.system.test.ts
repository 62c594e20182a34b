// Runs the recorded workload on MariaDB, and compares our records with Debezium's.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import mysql from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { differences, goldenRecords, type ShownRecord, shownRecords } from "../../commands/compat/cdc/shown-records.ts";
import { runWorkload } from "../../commands/compat/cdc/workload.ts";
import { databasePassword, startMariadb } from "../../commands/compat/connect/databases.ts";
import { startKilledBroker } from "../../commands/compat/connect/killed-servers.ts";
import { goldenLines } from "../../golden/index.ts";

const options = [
  ...["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--default-time-zone=+00:00"],
  ...["--character-set-server=utf8mb4", "--collation-server=utf8mb4_general_ci"],
];
type Fields = Record<string, unknown>;
const transactions = "mytext.transaction";

/**
 * Debezium writes certain times in one form in its snapshot and in another one when it reads the binlog, and neither is the form in which the database shows
 * them. This function converts them to one form, so that records can be compared.
 */
function comparable(record: ShownRecord): ShownRecord {
  const value = record.value as
    | (Fields & { readonly after?: Fields; readonly tableChanges?: readonly Fields[] })
    | null;
  if (record.topic.endsWith(".shop.times")) {
    const { ts, ts3, ts6, y } = value!.after!;
    const after = { ...value!.after, ts: withDigits(ts, 0), ts3: withDigits(ts3, 3), ts6: withDigits(ts6, 6) };
    return { ...record, value: { ...value, after: { ...after, y: y === 1900n ? 0n : y } } };
  }
  // For each chunk of an incremental snapshot, a connector writes marks into the signal table. Debezium does so once more at the end, although no rows are left
  // to read. This moves the binlog positions of later records, so the positions in this record are not compared.
  if (record.topic.endsWith(".shop.step") && value?.after?.name === "snapshot")
    return { ...record, value: { ...value, source: null, transaction: null } };
  if (!record.topic.endsWith("-history")) return record;
  const tableChanges = value!.tableChanges!.map((change) =>
    change.table ? { ...change, table: withoutOwnAttributes(change.table as Fields) } : change,
  );
  if (record.topic !== "mytext-history") return { ...record, value: { ...value, tableChanges } };
  // In this topic, neither `transaction_id` nor the comments of tables are compared. Debezium leaves out a table's comment if `include.schema.comments` is set,
  // although this setting asks for comments.
  const position = { ...(value!.position as Fields), transaction_id: null };
  const withoutComments = tableChanges.map((change) => ({ ...change, comment: null }));
  return { ...record, value: { ...value, position, tableChanges: withoutComments } };
}

/** Removes the attribute with which this project's connector marks a table whose key is not a primary key. Debezium's records do not have it. */
function withoutOwnAttributes(table: Fields): Fields {
  const attributes = table.attributes as readonly { readonly name: string }[];
  return { ...table, attributes: attributes.filter(({ name }) => name !== "has.primary.key") };
}

function withDigits(text: unknown, digits: number): unknown {
  // 1970-01-01T00:00:00Z stands for MySQL's zero timestamp, which is no time. Return null for it.
  if (typeof text !== "string" || /^1970-01-01T00:00:00(\.0+)?Z$/.test(text)) return null;
  const [seconds, fraction = ""] = text.slice(0, -1).split(".");
  return digits === 0 ? text : `${seconds}.${fraction.padEnd(digits, "0")}Z`;
}

test("the workload cdc-mariadb gives Debezium's records", { timeout: 600_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-cdc-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await using broker = await startKilledBroker(folder);
  await using database = await startMariadb(options);
  const login = { host: "127.0.0.1", port: database.port, user: "blumfeld", password: databasePassword };
  const connection = await mysql.createConnection({ ...login, multipleStatements: true, charset: "utf8mb4" });
  await connection.query("SET SESSION sql_mode=''; CREATE DATABASE shop; USE shop");
  const records = await runWorkload({
    name: "cdc-mariadb",
    bootstrap: broker.bootstrap,
    stepTable: "shop.step",
    // The expected records were made with the database's own command-line program, which removes comments from statements before it sends them. The binlog
    // contains statements as they were sent, so the comments are removed here too.
    execute: async (sql) => void (await connection.query(sql.replace(/^--.*$/gm, ""))),
    login: {
      "database.hostname": login.host,
      "database.port": String(login.port),
      "database.user": login.user,
      "database.password": login.password,
      "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
    },
  });
  await connection.end();
  const golden = goldenRecords(
    goldenLines("connect/cdc-mariadb.records.jsonl"),
    goldenLines("connect/cdc-mariadb.schemas.jsonl"),
  );
  // The workload renames a table. Unlike Debezium, the connector sends its rows to the new topics. In one of these, a
  // signal asks for both rows again afterwards.
  const readsOf = (topic: string) =>
    records.filter((record) => record.topic === topic && record.value?.includes('"op":"r"') === true);
  const joined = [readsOf("my.shop.later").slice(0, -2), readsOf("mytext.shop.later")];
  for (const reads of joined) expect(reads.map(({ value }) => value).join()).toContain("made while streaming");
  const shown = shownRecords(records.filter((record) => !joined.flat().includes(record)));
  const isOther = ({ topic }: ShownRecord): boolean => topic !== transactions && topic !== "my.shop.signals";
  expect(differences(shown.filter(isOther).map(comparable), golden.filter(isOther).map(comparable))).toEqual([]);

  // If a statement alters a table, Debezium writes no END for its transaction. After a restart, it writes a second END for the transaction before. This
  // project's connector must write exactly one END for each BEGIN.
  const own = shown.filter(({ topic }) => topic === transactions).map(({ value }) => value as Fields);
  const [beginnings, ends] = ["BEGIN", "END"].map((status) => own.filter((value) => value.status === status));
  expect(ends!.map(({ id }) => id)).toEqual(beginnings!.map(({ id }) => id));
  const counted = golden.filter(({ topic }) => topic === transactions).map(({ value }) => value as Fields);
  for (const end of counted.filter(
    (value) => value.status === "END" && value.event_count !== 0n && value.id !== "gtid58",
  ))
    expect(own).toContainEqual(end);
});
