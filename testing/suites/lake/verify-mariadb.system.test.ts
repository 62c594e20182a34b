// `blum verify` on a real MariaDB, with copies in the lake and in a JDBC sink's table.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConnect } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { connectors } from "@blumfeld/connectors";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { databasePassword as password, startMariadb } from "../../commands/compat/connect/databases.ts";
import { runBlumWith } from "../../support/run-blum.ts";

test("a copy is equal until a change misses the binlog", { timeout: 120_000 }, async () => {
  const warehouse = mkdtempSync(join(tmpdir(), "blumfeld-verify-"));
  onTestFinished(() => {
    process.exitCode = undefined;
    rmSync(warehouse, { recursive: true });
  });
  await using database = await startMariadb(["--log-bin=binlog", "--binlog-format=ROW", "--server-id=1"]);
  const ofBroker = { "group.initial.rebalance.delay.ms": 0 };
  await using broker = await startBroker({ storage: "memory", port: 0, properties: ofBroker });
  const common = { bootstrapServers: broker.bootstrap, port: 0 };
  await using catalog = await startCatalog({ ...common, properties: { warehouse } });
  const properties = { "blumfeld.catalog.url": catalog.url, "offset.flush.interval.ms": 200 };
  await using worker = await startConnect({ ...common, plugins: connectors, properties });
  const login = { host: "127.0.0.1", port: database.port, user: "blumfeld", password, database: "test" };
  const client = await mysql.createConnection({ ...login, multipleStatements: true });
  await using _ = { [Symbol.asyncDispose]: () => client.end() };
  await client.query(`CREATE TABLE orders (id int PRIMARY KEY, big bigint unsigned, price decimal(10, 2), weight float,
      note varchar(20) CHARSET latin1, state enum('new', 'paid'), day date, local datetime(6), at timestamp(3) NULL,
      clock time, bytes varbinary(4), flags bit(9));
    INSERT INTO orders VALUES (1, 18446744073709551615, 1.5, 0.1, 'ä', 'paid', '1969-12-31',
      '2026-01-01 10:00:00.000001', '2026-01-01 10:00:00.5', '12:00:00', x'00ff', b'100000001');
    INSERT INTO orders (id) VALUES (2);
    CREATE DATABASE copies; CREATE TABLE copies.orders LIKE orders`);
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: catalog.url };
  const blum = (...args: string[]) => runBlumWith({ environment }, ...args);
  const url = `mariadb://blumfeld:${encodeURIComponent(password)}@127.0.0.1:${database.port}/test`;
  const options = ["--name", "shop", "--interval", "0.3", "--set-source", "heartbeat.interval.ms=200"];
  expect(await blum("lake", "add", "--database", url, ...options)).toMatchObject({ code: 0 });
  const verify = async () => Object.values(await blum("verify", "shop.orders")).join("");
  await expect.poll(verify, { timeout: 60_000, interval: 300 }).not.toContain("no sink keeps");
  expect(await verify()).toContain("shop.orders is equal to test.orders: 2 rows, 12 columns");
  await new ConnectClient({ url: worker.url }).call("PUT", "/connectors/replica/config", {
    "connector.class": "JdbcSink",
    topics: "shop.test.orders",
    "connection.url": `jdbc:mariadb://127.0.0.1:${database.port}/copies`,
    "connection.user": "blumfeld",
    "connection.password": password,
    "table.name.format": "orders",
    "insert.mode": "upsert",
    "pk.mode": "record_key",
    "key.converter": "JsonConverter",
    "value.converter": "JsonConverter",
    transforms: "row",
    "transforms.row.type": "io.debezium.transforms.ExtractNewRecordState",
  });
  expect(await blum("verify", "replica", "--ignore", "flags", "--wait", "15")).toMatchObject({
    out: "orders is equal to test.orders: 2 rows, 11 columns\n  ignored: flags\n",
  });

  await client.query(`UPDATE orders SET price = 2 WHERE id = 1;
    SET sql_log_bin = 0, sql_mode = ''; UPDATE orders SET note = '', day = '0000-00-00' WHERE id = 2`);
  expect(await verify()).toMatch(/in 1 row;.*\n.*\nid=2 +changed +note +"" +NULL\n +the column day was not compared/);
});
