// Java's worker with Debezium and this project's worker take turns on the same topics. Each continues at the offsets that the other has stored, and uses the
// schema history that the other has written. `npm run check -- compat cdc-mysql` fetches what the test needs.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import mysql from "mysql2/promise";
import { expect, test, vi } from "vitest";
import { databasePassword, startMariadb } from "../connect/databases.ts";
import { startKilledBroker } from "../connect/killed-servers.ts";
import { type ConnectWorker, startWorker, type WorkerKind } from "../connect/workers.ts";
import { fetchDebezium } from "./debezium.ts";
import { readTopics } from "./workload.ts";

const minutes = 60_000;
const json = "org.apache.kafka.connect.json.JsonConverter";
const patience = { timeout: 2 * minutes, interval: 500 };

test("Debezium and MariadbCdc go on where the other has stopped", { timeout: 15 * minutes }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-cdc-"));
  const plugins = await fetchDebezium("mariadb");
  await using broker = await startKilledBroker(folder);
  await using database = await startMariadb(["--log-bin=bin", "--binlog-format=ROW", "--server-id=1"]);
  const login = { host: "127.0.0.1", port: database.port, user: "blumfeld", password: databasePassword };
  const connection = await mysql.createConnection(login);
  await connection.query("CREATE DATABASE shop CHARACTER SET utf8mb4");
  await connection.query("CREATE TABLE shop.items (id int PRIMARY KEY, name varchar(50))");
  const start = (kind: WorkerKind): Promise<ConnectWorker> => {
    const formats = { "key.converter": json, "value.converter": json, "value.converter.schemas.enable": "false" };
    const properties = {
      ...formats,
      "offset.flush.interval.ms": 500,
      ...(kind === "java" ? { "plugin.path": plugins } : {}),
    };
    return startWorker({ kind, folder, bootstrap: broker.bootstrap, group: "turns", properties });
  };
  const rows: object[] = [];
  /** Inserts a row into the table, and adds it to `rows`, the rows that the topic's records must contain. */
  const insert = async (row: Readonly<Record<string, unknown>>): Promise<void> => {
    await connection.query("INSERT INTO shop.items SET ?", [row]);
    rows.push(row);
  };
  const areSeen = (): Promise<void> =>
    vi.waitFor(async () => {
      const records = await readTopics(broker.bootstrap, ["my.shop.items"]);
      const seen = records.map(({ value }) => (JSON.parse(value!) as { readonly after: object }).after);
      expect(seen).toEqual(rows);
    }, patience);

  await insert({ id: 1, name: "snapshot" });
  for (const [turn, kind] of (["java", "blumfeld", "java", "blumfeld"] as const).entries()) {
    const id = 10 * (turn + 1);
    const worker = await start(kind);
    if (turn === 0)
      await worker.ask("PUT", "/connectors/items/config", {
        "connector.class": "io.debezium.connector.mariadb.MariaDbConnector",
        "topic.prefix": "my",
        "database.hostname": login.host,
        "database.port": String(login.port),
        "database.user": login.user,
        "database.password": login.password,
        "database.server.id": "5401",
        "database.include.list": "shop",
        "schema.history.internal.kafka.topic": "my-history",
        "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
      });
    await areSeen();
    const columns = Object.fromEntries(Array.from({ length: turn }, (_, index) => [`turn_${index}`, index]));
    await insert({ id, name: `read by ${kind}`, ...columns });
    await areSeen();
    await worker.stop();
    // While no worker runs, insert one row before the table is altered and one after it. The worker that starts next has to read both.
    await insert({ id: id + 1, name: `after ${kind}`, ...columns });
    await connection.query(`ALTER TABLE shop.items ADD COLUMN turn_${turn} int`);
    await insert({ id: id + 2, name: `altered after ${kind}`, ...columns, [`turn_${turn}`]: turn });
  }
  await connection.end();
  rmSync(folder, { recursive: true, force: true });
});
