// Tests the connector for MySQL and MariaDB with a server that replaces another one, with one that has removed its binlog, with all kinds of passwords, and
// with databases that lack a setting or a right which the connector needs. `npm run check -- compat cdc-mysql` fetches the servers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Admin } from "@blumfeld/client";
import { checkMysql } from "@blumfeld/connectors/mysql-cdc/check.ts";
import { logIn } from "@blumfeld/connectors/mysql-cdc/protocol/login.ts";
import mysql from "mysql2/promise";
import { describe, expect, test, vi } from "vitest";
import { databasePassword, startMariadb, startMysql } from "../connect/databases.ts";
import { startKilledBroker, startKilledWorker } from "../connect/killed-servers.ts";
import { readTopics } from "./workload.ts";

const minutes = 60_000;
const logOptions = ["--log-bin=bin", "--server-id=1"];
const patience = { timeout: minutes, interval: 300 };

describe("servers of MySQL and MariaDB", () => {
  test("goes on at another server, and says what to do when the log that it needs was removed", {
    timeout: 10 * minutes,
  }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-changes-"));
    await using broker = await startKilledBroker(folder);
    const options = ["--log-bin=bin", "--binlog-format=ROW", "--log-slave-updates=ON"];
    await using first = await startMariadb([...options, "--server-id=1"]);
    await using second = await startMariadb([...options, "--server-id=2"]);
    const connect = (port: number) =>
      mysql.createConnection({ host: "127.0.0.1", port, user: "blumfeld", password: databasePassword });
    const [main, replica] = await Promise.all([connect(first.port), connect(second.port)]);
    // Make the second server a replica of the first one. The replica's binlog has files and positions of its own, but from here on both servers have the same
    // GTIDs.
    const [[{ gtids }]] = (await main.query("SELECT @@gtid_binlog_pos AS gtids")) as unknown as [[{ gtids: string }]];
    await replica.query("RESET MASTER");
    await replica.query(`SET GLOBAL gtid_slave_pos = '${gtids}'`);
    await replica.query(
      `CHANGE MASTER TO master_host='127.0.0.1', master_port=${first.port}, master_user='blumfeld', master_password='${databasePassword}', master_use_gtid=slave_pos`,
    );
    await replica.query("START SLAVE");
    await main.query("CREATE DATABASE shop");
    await main.query("CREATE TABLE shop.items (id int PRIMARY KEY, name varchar(20))");
    await main.query("INSERT INTO shop.items VALUES (1, 'snapshot')");

    await using worker = await startKilledWorker(broker.bootstrap, folder);
    const config = {
      "connector.class": "io.debezium.connector.mariadb.MariaDbConnector",
      "topic.prefix": "my",
      "database.hostname": "127.0.0.1",
      "database.user": "blumfeld",
      "database.password": databasePassword,
      "database.include.list": "shop",
      "schema.history.internal.kafka.topic": "my-history",
      "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
    };
    const seen = async (...names: readonly string[]): Promise<void> =>
      vi.waitFor(async () => {
        const records = await readTopics(broker.bootstrap, ["my.shop.items"]);
        const found = records.map(({ value }) => (JSON.parse(value!) as { after: { name: string } }).after.name);
        expect(found).toEqual(names);
      }, patience);
    await worker.put("items", { ...config, "database.port": String(first.port) });
    await seen("snapshot");
    await main.query("INSERT INTO shop.items VALUES (2, 'first server')");
    await seen("snapshot", "first server");
    await main.query("ALTER TABLE shop.items ADD COLUMN price int FIRST");
    await main.query("INSERT INTO shop.items (id, name) VALUES (3, 'before the move')");
    await seen("snapshot", "first server", "before the move");

    await vi.waitFor(async () => {
      const [rows] = await replica.query("SELECT id FROM shop.items WHERE id = 3");
      expect(rows).toHaveLength(1);
    }, patience);
    await replica.query("STOP SLAVE");
    await first.kill();
    await replica.query("INSERT INTO shop.items (id, name) VALUES (4, 'second server')");
    await worker.put("items", { ...config, "database.port": String(second.port) });
    await seen("snapshot", "first server", "before the move", "second server");

    await worker.kill();
    await replica.query("INSERT INTO shop.items (id, name) VALUES (5, 'removed')");
    for (let files = 0; files < 3; files++) await replica.query("FLUSH BINARY LOGS");
    await delay(1000);
    const [logs] = (await replica.query("SHOW BINARY LOGS")) as unknown as [{ Log_name: string }[]];
    await replica.query(`PURGE BINARY LOGS TO '${logs.at(-1)!.Log_name}'`);
    await worker.start();
    await vi.waitFor(async () => {
      const status = JSON.stringify(await worker.ask("GET", "/connectors/items/status"));
      expect(status).toContain("the server cannot continue after");
      expect(status).toContain("snapshot.mode=when_needed");
    }, patience);
    await worker.put("items", { ...config, "database.port": String(second.port), "snapshot.mode": "when_needed" });
    const again = ["snapshot", "first server", "before the move", "second server"];
    await seen(...again, ...again, "removed");

    // The configuration changes, so the worker stops the connector's task. At this moment, the offset that the task has reached is stored.
    await worker.put("items", { ...config, "database.port": String(second.port) });
    await replica.query("INSERT INTO shop.items (id, name) VALUES (6, 'stored')");
    await seen(...again, ...again, "removed", "stored");
    await delay(2000);
    await worker.kill();
    await replica.query("INSERT INTO shop.items (id, name) VALUES (7, 'without history')");
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    await admin.deleteTopic("my-history");
    await worker.start();
    await vi.waitFor(async () => {
      const status = JSON.stringify(await worker.ask("GET", "/connectors/items/status"));
      expect(status).toContain("snapshot.mode=recovery");
    }, patience);
    await worker.put("items", { ...config, "database.port": String(second.port), "snapshot.mode": "recovery" });
    await seen(...again, ...again, "removed", "stored", "without history");
    await replica.end();
    main.destroy();
    rmSync(folder, { recursive: true, force: true });
  });

  test("logs in with every kind of password", { timeout: 5 * minutes }, async () => {
    await using mariadb = await startMariadb();
    await using server = await startMysql();
    const login = { host: "127.0.0.1", user: "blumfeld", password: databasePassword, connectTimeoutMs: 10_000 };
    const withoutTls = { tls: { mode: "disabled", material: {} }, isServerKeyTrusted: false } as const;
    const withTls = { tls: { mode: "required", material: {} }, isServerKeyTrusted: false } as const;
    const admin = await logIn({ ...login, ...withoutTls, port: mariadb.port });
    await admin.query("INSTALL SONAME 'auth_ed25519'");
    await admin.query("CREATE USER signer IDENTIFIED VIA ed25519 USING PASSWORD('längeres Geheimnis')");
    const signer = { ...login, user: "signer", password: "längeres Geheimnis", port: mariadb.port };
    expect(await (await logIn({ ...signer, ...withoutTls })).query("SELECT CURRENT_USER()")).toEqual([["signer@%"]]);
    await expect(logIn({ ...signer, ...withoutTls, password: "wrong" })).rejects.toThrow("Access denied");
    // The first login with a new password needs TLS, or a client that trusts the key which the server sends.
    await expect(logIn({ ...login, ...withoutTls, port: server.port })).rejects.toThrow("only over TLS");
    const secure = await logIn({ ...login, ...withTls, port: server.port });
    expect((await secure.query("SHOW STATUS LIKE 'Ssl_cipher'"))[0]![1]).not.toBe("");
    await expect(logIn({ ...login, ...withTls, port: mariadb.port })).rejects.toThrow("does not support secure");
    for (const connection of [admin, secure]) connection.close();
  });

  test("a check finds what a database lacks, and the SQL that it prints is enough", {
    timeout: 5 * minutes,
  }, async () => {
    await using server = await startMariadb(logOptions);
    // Only the user `root` may grant rights to other users.
    const admin = await mysql.createConnection({ host: "127.0.0.1", port: server.port, user: "root" });
    await admin.query("CREATE DATABASE shop");
    await admin.query("CREATE TABLE shop.keyless (a int)");
    await admin.query("CREATE USER reader IDENTIFIED BY 'secret'");
    const check = () => checkMysql(new URL(`mariadb://reader:secret@127.0.0.1:${server.port}/shop`), {});
    const found = (await check()).filter(({ level }) => level === "problem");
    expect(found.map(({ text }) => text)).toEqual([
      "binlog_format is MIXED, so the log does not have all values",
      "reader@% lacks SELECT, REPLICATION SLAVE, REPLICATION CLIENT",
    ]);
    for (const statement of found.flatMap(({ sql }) => sql)) await admin.query(statement);
    const left = (await check()).filter(({ level }) => level !== "ok");
    expect(left.map(({ level, check: name }) => `${level} ${name}`)).toEqual(["warning rights", "warning keys"]);
    await admin.end();
    const withoutLog = new URL("mysql://127.0.0.1");
    await using mute = await startMariadb();
    Object.assign(withoutLog, {
      port: String(mute.port),
      username: "blumfeld",
      password: encodeURIComponent(databasePassword),
    });
    expect((await checkMysql(withoutLog, {})).map(({ text }) => text)).toContain("the server writes no binlog");
  });
});
