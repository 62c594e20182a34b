// Tests the connector for MySQL and MariaDB with a real MariaDB and without a worker. Covers what does not occur in the recorded workload: table names in any
// mix of upper and lower case, transactions of other servers, and signals from a file.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { type Config, runSource, type SourceOffset } from "@blumfeld/connect";
import { sourceSamples } from "@blumfeld/connect/service/sample-records.ts";
import { mariadbCdc } from "@blumfeld/connectors/mysql-cdc";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { expect, test } from "vitest";
import { databasePassword, startMariadb } from "../../commands/compat/connect/databases.ts";
import { silentLogger } from "../../support/connect/connector-lab.ts";

const options = ["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--lower-case-table-names=1"];

/** A connector that waits for long also polls records that only store its position. These are not to be counted. */
const withoutPositions: typeof mariadbCdc = {
  ...mariadbCdc,
  async startTask(context) {
    const task = await mariadbCdc.startTask(context);
    const poll = async () => (await task.poll()).filter(({ isOffsetOnly }) => isOffsetOnly !== true);
    return { poll, close: () => task.close?.() };
  },
};

test("names in any case, transactions of other servers, and signals from a file", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using server = await startMariadb(options);
  const login = { host: "127.0.0.1", port: server.port, user: "blumfeld", password: databasePassword };
  const client = await mysql.createConnection(login);
  await client.query("CREATE DATABASE Shop");
  await client.query("CREATE TABLE Shop.Signals (id varchar(42) PRIMARY KEY, type varchar(32), data varchar(2048))");
  await client.query("CREATE TABLE Shop.Items (id int PRIMARY KEY)");
  await client.query("INSERT INTO Shop.Items VALUES (1)");
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-signals-"));
  const file = join(folder, "signals.txt");
  const config: Config = {
    "topic.prefix": "my",
    "database.hostname": login.host,
    "database.port": String(login.port),
    "database.user": login.user,
    "database.password": login.password,
    "table.include.list": "Shop.Items,Shop.Orders",
    "include.schema.changes": "false",
    "schema.history.internal.kafka.topic": "my-history",
    "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
    "gtid.source.excludes": "7",
    "signal.data.collection": "Shop.Signals",
    "signal.enabled.channels": "source,file",
    "signal.file": file,
    "incremental.snapshot.watermarking.strategy": "insert_delete",
  };
  const run = async (offsets: readonly SourceOffset[], recordsMax: number) => {
    const result = await runSource(withoutPositions, config, { offsets, recordsMax, emptyPollsMax: 30 });
    const shown = result.records.map(({ topic, value }) => {
      const { after, op } = value as { readonly op: string; readonly after: { readonly id: number } };
      return `${topic} ${op} ${after.id}`;
    });
    return { shown, offsets: result.offsets };
  };
  const first = await run([], 1);
  expect(first.shown).toEqual(["my.shop.items r 1"]);
  await client.query("SET gtid_domain_id = 7");
  await client.query("INSERT INTO SHOP.ITEMS VALUES (2)");
  await client.query("SET gtid_domain_id = 0");
  await client.query("CREATE TABLE SHOP.Orders (id int PRIMARY KEY)");
  await client.query("INSERT INTO shop.ORDERS VALUES (3)");
  const second = await run(first.offsets, 1);
  expect(second.shown).toEqual(["my.shop.orders c 3"]);
  writeFileSync(file, JSON.stringify({ type: "execute-snapshot", data: { "data-collections": ["shop.items"] } }));
  expect((await run(second.offsets, 2)).shown).toEqual(["my.shop.items r 1", "my.shop.items r 2"]);
  await client.end();
  rmSync(folder, { recursive: true, force: true });
});

test("a dry run shows rows, and writes no schema history", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using server = await startMariadb(options);
  const login = { host: "127.0.0.1", port: server.port, user: "blumfeld", password: databasePassword };
  const client = await mysql.createConnection(login);
  await client.query("CREATE DATABASE shop");
  await client.query("CREATE TABLE shop.items (id int PRIMARY KEY) SELECT 1 AS id");
  await client.end();
  const config: Config = {
    "topic.prefix": "my",
    "database.hostname": login.host,
    "database.port": String(login.port),
    "database.user": login.user,
    "database.password": login.password,
    "table.include.list": "shop.items",
    "schema.history.internal.kafka.topic": "my-history",
    "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
  };
  const records = await sourceSamples(mariadbCdc, config, silentLogger);
  expect(records).toMatchObject([{ topic: "my.shop.items", value: { op: "r", after: { id: 1 } } }]);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  expect(await admin.listTopics()).toEqual([]);
});
