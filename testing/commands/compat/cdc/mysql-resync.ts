// Tests with a real MySQL or MariaDB that a copy is equal to its table or has a notice, and that a resync repairs it.
import { checkMysql, mariadbCdc, mysqlCdc } from "@blumfeld/connectors/mysql-cdc";
import { startBroker } from "blumfeld";
import mysql from "mysql2/promise";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type DatabaseServer, databasePassword, startMariadb, startMysql } from "../connect/databases.ts";
import { eventually, FollowedCopy } from "./followed-copy.ts";
import { testApplications, testForks, testSentChanges } from "./mysql-operations.ts";
import { auto, equal, type Migration, type Shop, tableT, testResyncs } from "./resync-cases.ts";

const serverOptions = ["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--innodb-flush-log-at-trx-commit=0"];
const withoutGtids = ["--gtid-mode=OFF", "--enforce-gtid-consistency=OFF", "--sync-binlog=0"];
const migrations: readonly Migration[] = [
  ["ALTER TABLE t MODIFY zip varchar(9)", /type of zip in \w+\.t was changed/],
  ["ALTER TABLE t CHANGE zip tenant int, CHANGE tenant zip int", /column tenant of \w+\.t was renamed to zip/],
  ["ALTER TABLE t ADD next int DEFAULT (id + 1)", /column next was added/],
  ["ALTER TABLE t ADD level int NOT NULL", /column level was added/],
  ["ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (tenant, id)", /key of \w+\.t .* \(id\) to \(tenant, id\)/],
];

export function testMysqlResyncs(isMariadb: boolean): void {
  vi.setConfig({ testTimeout: 300_000 });
  let broker: Awaited<ReturnType<typeof startBroker>>;
  let server: DatabaseServer;
  let pool: mysql.Pool;
  let count = 0;
  beforeAll(async () => {
    broker = await startBroker({ storage: "memory", port: 0 });
    server = await (isMariadb ? startMariadb(serverOptions) : startMysql([...serverOptions, ...withoutGtids]));
    const login = { user: "blumfeld", password: databasePassword, allowPublicKeyRetrieval: true };
    pool = mysql.createPool({ host: "127.0.0.1", port: server.port, ...login });
  }, 300_000);
  afterAll(async () => {
    await pool?.end();
    await server?.[Symbol.asyncDispose]();
    await broker?.[Symbol.asyncDispose]();
  });
  async function open(): Promise<Shop> {
    const name = `s${++count}`;
    const id = String(5400 + count);
    await pool.query(`CREATE DATABASE ${name} CHARSET utf8mb4`);
    const config = {
      "topic.prefix": name,
      "database.hostname": "127.0.0.1",
      "database.port": String(server.port),
      "database.user": "blumfeld",
      "database.password": databasePassword,
      "database.allowPublicKeyRetrieval": "true",
      "database.server.id": id,
      "database.include.list": name,
      "schema.history.internal.kafka.topic": name,
      "schema.history.internal.kafka.bootstrap.servers": broker.bootstrap,
    };
    return {
      name,
      async sql(...statements) {
        const connection = await pool.getConnection();
        try {
          let rows: unknown;
          for (const statement of [`USE ${name}`, ...statements]) [rows] = await connection.query(statement);
          return rows as unknown[];
        } finally {
          connection.release();
        }
      },
      copy: (tables, settings) =>
        new FollowedCopy(isMariadb ? mariadbCdc : mysqlCdc, {
          ...config,
          "table.include.list": `${name}.${tables}`,
          ...settings,
        }),
    };
  }
  testResyncs(
    open,
    migrations,
    "ALTER TABLE t MODIFY city text, MODIFY zip bigint, ALTER id SET DEFAULT 1, ADD INDEX (zip); ALTER TABLE t MODIFY zip bigint NOT NULL",
  );
  testValues(open);
  test("the check lists the tables, and takes no unique index with nulls for a key", async () => {
    const shop = await open();
    await shop.sql("CREATE TABLE t (n int NOT NULL UNIQUE, m int UNIQUE)", "CREATE TABLE T (n int UNIQUE)");
    const login = `blumfeld:${encodeURIComponent(databasePassword)}@127.0.0.1:${server.port}`;
    const url = new URL(`${isMariadb ? "mariadb" : "mysql"}://${login}/${shop.name}?allowPublicKeyRetrieval=true`);
    const findings = await checkMysql(url, { publishes: true });
    const namesOf = (part: "chosen" | "keyless") =>
      findings.flatMap((each) => each[part] ?? []).map(({ name }) => name);
    expect([namesOf("chosen").sort(), namesOf("keyless")]).toEqual([["T", "t"], ["T"]]);
  });
  testBinlogs(open);
  testApplications(open, isMariadb);
  testSentChanges(open, () => server);
  testForks(open, isMariadb, () => server);
}

function testValues(open: () => Promise<Shop>): void {
  test.each([
    ["is a notice until it is sent exactly", {}, /column n of \w+\.t has values above 9223372036854775807/],
    ["is no notice if the user has chosen that", { "bigint.unsigned.handling.mode": "long" }, /^$/],
  ])("an unsigned number that becomes negative %s", async (_, settings, notice) => {
    const shop = await open();
    await shop.sql("CREATE TABLE t (id int PRIMARY KEY, n bigint unsigned)", "INSERT INTO t VALUES (1, 1)");
    await using copy = await shop.copy("t", settings).start();
    await shop.sql("UPDATE t SET n = 18446744073709551615");
    await eventually(() => expect(copy.operations("t")).toBe("ru"));
    expect(copy.notices("t")).toMatch(notice);
    await copy.start({ "bigint.unsigned.handling.mode": "precise" });
    await copy.resync("t");
    await eventually(() => expect(copy.board.list()).toEqual([]));
    expect(String((copy.of("t").at(-1)!.value as { after: { n: unknown } }).after.n)).toBe("18446744073709551615");
  });

  test("NOT NULL without a strict sql_mode is a notice", async () => {
    const shop = await open();
    await shop.sql(...tableT, "UPDATE t SET zip = NULL");
    await using copy = await shop.copy("t").start();
    await shop.sql("SET sql_mode = ''", "ALTER TABLE t MODIFY zip int NOT NULL", "SET sql_mode = DEFAULT");
    await eventually(() => expect(copy.notices("t")).toContain("may have replaced NULL"));
    await copy.resync("t");
    await equal(shop, copy);
  });
}

function testBinlogs(open: () => Promise<Shop>): void {
  test("a table is read again although the binlog's newest file has no transaction", async () => {
    const shop = await open();
    await shop.sql(...tableT);
    await using copy = await shop.copy("t").start();
    await shop.sql("FLUSH BINARY LOGS");
    await copy.resync("t");
    await shop.sql("DELETE FROM t WHERE id = 1");
    await equal(shop, copy);
  });

  test("the offset reaches the binlog's end while only other tables change, and a restart there loses nothing", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int)");
    await using copy = await shop.copy("t").start();
    await shop.sql("DELETE FROM t WHERE id = 1", "INSERT INTO u VALUES (1)");
    const newest = ((await shop.sql("SHOW BINARY LOGS")) as { Log_name: string; File_size: number }[]).at(-1)!;
    await eventually(() => expect(copy.offset).toMatchObject({ file: newest.Log_name, pos: newest.File_size }));
    await copy.stop();
    await shop.sql("UPDATE t SET zip = 5");
    await copy.start();
    await equal(shop, copy);
    expect(copy.operations("t")).toBe("rrdu");
  });

  test("a table joins the capture although the schema history has only the captured ones", async () => {
    const shop = await open();
    await shop.sql(...tableT, "CREATE TABLE u (id int PRIMARY KEY)");
    await using copy = await shop
      .copy("u", { "schema.history.internal.store.only.captured.tables.ddl": "true" })
      .start();
    for (const id of [1, 2]) {
      await copy.start({ "table.include.list": `${shop.name}.[tu]` });
      await shop.sql(`UPDATE t SET zip = 7 WHERE id = ${id}`);
      await equal(shop, copy);
    }
  });

  test("a removed binlog is a notice for each table, and the automatic mode reads them again", async () => {
    const shop = await open();
    await shop.sql(...tableT);
    await using copy = await shop.copy("t").start();
    await copy.stop();
    await shop.sql("DELETE FROM t WHERE id = 1", "FLUSH BINARY LOGS");
    await eventually(async () => {
      const logs = (await shop.sql("FLUSH BINARY LOGS", "SHOW BINARY LOGS")) as { Log_name: string }[];
      const kept = await shop.sql(`PURGE BINARY LOGS TO '${logs.at(-2)!.Log_name}'`, "SHOW BINARY LOGS");
      expect(kept).toHaveLength(2);
    });
    await copy.start();
    await eventually(() => expect(String(copy.failure)).toContain("has removed this part of its binlog"));
    expect(copy.notices("t")).toContain("the server has removed the binlog");
    await copy.start(auto);
    await equal(shop, copy);
  });
}
