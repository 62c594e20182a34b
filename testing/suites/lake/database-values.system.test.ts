// Large rows, wide decimals and odd values on their way from real databases to DuckDB.
import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { mebibyte } from "@blumfeld/core/base";
import { startBroker } from "blumfeld";
import { Decimal128 } from "mongodb";
import mysql from "mysql2/promise";
import pg from "pg";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import {
  databasePassword as password,
  startMariadb,
  startMysql,
  startPostgresql,
} from "../../commands/compat/connect/databases.ts";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";
import { startReaders } from "../../commands/compat/lake/readers.ts";
import { runBlumWith } from "../../support/run-blum.ts";

vi.setConfig({ testTimeout: 300_000 });
const patience = { timeout: 90_000, interval: 1000 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-values-"));
const ofBroker = { "group.initial.rebalance.delay.ms": 0 };
const broker = await startBroker({ dataDirectory: join(folder, "data"), port: 0, properties: ofBroker });
const common = { bootstrapServers: broker.bootstrap, port: 0 };
const catalog = await startCatalog({ ...common, properties: { warehouse: join(folder, "lake") } });
const properties = { "blumfeld.catalog.url": catalog.url, "offset.flush.interval.ms": 200 };
const worker = await startConnect({ ...common, plugins: connectors, properties });
const readers = await startReaders(catalog.url);
afterAll(async () => {
  for (const part of [readers, worker, catalog, broker]) await part[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: catalog.url };
const blum = (...args: string[]) =>
  runBlumWith({ environment }, ...args).finally(() => {
    process.exitCode = undefined;
  });
const outputOf = async (...args: string[]) => Object.values(await blum(...args)).join(" ");
const md5 = (bytes: Buffer): string => createHash("md5").update(bytes).digest("hex");
const secret = encodeURIComponent(password);

async function add(name: string, url: string): Promise<void> {
  const options = ["--name", name, "--interval", "0.5", "--set-source", "heartbeat.interval.ms=500"];
  expect(await blum("lake", "add", "--database", url, ...options)).toMatchObject({ code: 0 });
  onTestFinished(async () => {
    for (const part of ["source", "tables", "changes"]) await blum("connector", "stop", `lake-${name}-${part}`);
  });
}

async function untilSelected(sql: string, expected: string): Promise<void> {
  // DuckDB remembers that a namespace was missing, until the catalog is attached again.
  const attach = `DETACH blum; ATTACH '' AS blum (TYPE iceberg, ENDPOINT '${catalog.url}', AUTHORIZATION_TYPE 'none',
    ACCESS_DELEGATION_MODE 'none')`;
  await expect.poll(async () => (await readers.sql(`${attach}; ${sql}`)).join(" "), patience).toBe(expected);
}

async function expectEqual(...tables: string[]): Promise<void> {
  for (const table of tables) expect(await outputOf("verify", table)).toContain(`${table} is equal to`);
}

test("PostgreSQL's values arrive, and the named command repairs a row that its topic has refused", async () => {
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  const url = `postgres://postgres:${secret}@127.0.0.1:${database.port}/postgres`;
  const client = new pg.Client(url);
  await client.connect();
  await using _ = { [Symbol.asyncDispose]: () => client.end() };
  await client.query(`
    CREATE TABLE odd (id numeric PRIMARY KEY, wide numeric(65, 30), free numeric, price numeric(9, 2) DEFAULT 1,
      clock time, zoned timetz, far float8, near real, day date);
    INSERT INTO odd VALUES (1, 9.99, 1, 1, '12:00', '12:00+01', 1, 1, 'infinity');
    CREATE TABLE loose AS TABLE odd;
    ALTER TABLE loose REPLICA IDENTITY FULL;
    CREATE TABLE files (id int PRIMARY KEY, body bytea);
    ALTER TABLE files REPLICA IDENTITY FULL;
    INSERT INTO files VALUES (1, '')`);
  await add("pg", url);
  await untilSelected("SELECT count(*) FROM blum.pg.files", "1");
  await blum("topic", "alter", "pg.public.files", "--set", "max.message.bytes=1000000");
  const before = randomBytes(16 * mebibyte);
  const after = randomBytes(16 * mebibyte);
  await client.query("UPDATE files SET body = $1", [before]);
  await client.query(`INSERT INTO odd VALUES (1e21, 100000000, 1 / 3.0, 'NaN', '24:00', '24:00+00', 'NaN', '-Infinity');
    UPDATE odd SET price = 2 WHERE id = 1;
    INSERT INTO loose SELECT * FROM odd WHERE id > 1`);
  const sums = "SELECT sum(wide)::text, sum(free)::text, max(price)::text, max(clock), max(far)::text FROM";
  const expected = "100000009.990000000000000000,1.33333333333333333333,nan,24:00:00,nan";
  await untilSelected(`${sums} blum.pg.odd`, expected);
  await untilSelected(`${sums} (SELECT unnest("after") FROM blum.pg.loose_changes)`, expected);
  await expectEqual("pg.odd");

  const [, repair] = /repair: (blum topic.*)/.exec(await outputOf("notice", "list"))!;
  for (const command of [...repair!.split(" && "), "blum resync lake-pg-source public.odd"])
    expect(await blum(...command.split(" ").slice(1))).toMatchObject({ code: 0 });
  await untilSelected("SELECT md5(body) FROM blum.pg.files", md5(before));
  await client.query("UPDATE files SET body = $1", [after]);
  await untilSelected("SELECT md5(body) FROM blum.pg.files", md5(after));
  await expectEqual("pg.odd", "pg.files");
  await expect.poll(() => outputOf("notice", "list"), patience).not.toContain("repair:");
});

test.each([
  ["mariadb", startMariadb],
  ["mysql", startMysql],
])("the values of %s arrive", async (name, start) => {
  await using database = await start([
    "--log-bin=binlog",
    "--binlog-format=ROW",
    "--server-id=1",
    "--max-allowed-packet=64M",
  ]);
  const login = { host: "127.0.0.1", port: database.port, user: "blumfeld", password, database: "test" };
  const client = await mysql.createConnection({ ...login, allowPublicKeyRetrieval: true } as mysql.ConnectionOptions);
  await using _ = { [Symbol.asyncDispose]: () => client.end() };
  const before = randomBytes(16 * mebibyte);
  const after = randomBytes(16 * mebibyte);
  await client.query("CREATE TABLE odd (id int PRIMARY KEY, wide decimal(65, 30), clock time, body longblob)");
  await client.execute("INSERT INTO odd VALUES (1, 9.99, '12:00', ?)", [before]);
  await add(name, `${name}://blumfeld:${secret}@127.0.0.1:${database.port}/test?allowPublicKeyRetrieval=true`);
  await untilSelected(`SELECT md5(body) FROM blum.${name}.odd`, md5(before));
  await client.execute("UPDATE odd SET body = ?", [after]);
  await client.query("INSERT INTO odd VALUES (2, 100000000, '-838:59:59', NULL)");
  await untilSelected(
    `SELECT sum(wide)::text, min(clock), max(md5(body)) FROM blum.${name}.odd`,
    `100000009.990000000000000000,-838:59:59,${md5(after)}`,
  );
  await expectEqual(`${name}.odd`);
});

test("MongoDB's values arrive", async () => {
  await using database = await startReplicaSet(1, ["--setParameter=periodicNoopIntervalSecs=1"]);
  // The test server's small cache refuses a document of this size.
  await database.client.db("admin").command({ setParameter: 1, wiredTigerEngineRuntimeConfig: "cache_size=2G" });
  const odd = database.client.db("test").collection("odd");
  const before = randomBytes(16_700_000);
  const after = randomBytes(16_700_000);
  await odd.insertOne({ price: new Decimal128("1.5"), far: 0.5, body: before });
  await add("mongo", database.uri.replace("/?", "/test?"));
  await untilSelected("SELECT md5(body) FROM blum.mongo.odd", md5(before));
  await odd.updateOne({}, { $set: { body: after } });
  await odd.insertOne({ price: new Decimal128("0.125"), far: Number.NaN });
  await untilSelected(
    "SELECT sum(price)::text, max(md5(body)) FROM blum.mongo.odd",
    `1.625000000000000000,${md5(after)}`,
  );
  await expectEqual("mongo.odd");
});

test("odd names get tables of their own, and notices end when their advice is followed", async () => {
  await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
  const url = `postgres://postgres:${secret}@127.0.0.1:${database.port}/postgres`;
  const client = new pg.Client(url);
  await client.connect();
  await using _ = { [Symbol.asyncDispose]: () => client.end() };
  await client.query("CREATE TABLE grid (id int PRIMARY KEY, m int[]); INSERT INTO grid VALUES (1, '{{1},{2}}')");
  await add("named", url);
  await untilSelected("SELECT id FROM blum.named.grid", "1");
  for (const [id, name] of ["я", "ю", "Items.é", "a b", "a+b"].entries())
    await client.query(`CREATE TABLE "${name}" (id int PRIMARY KEY); INSERT INTO "${name}" VALUES (${id})`);
  const notices = () => outputOf("notice", "list");
  await expect.poll(notices, patience).toContain("share the topic named.public.a_b");
  await expect.poll(notices, patience).toContain("several dimensions");

  await client.query(`ALTER TABLE "a+b" RENAME TO goods; UPDATE grid SET m = '{1,2}'`);
  expect(await blum("resync", "lake-named-source", "public.grid")).toMatchObject({ code: 0 });
  for (const [id, copy] of ["_u044f", "_u044e", "items__u00e9", "a_b", "goods"].entries())
    await untilSelected(`SELECT id FROM blum.named.${copy}`, String(id));
  await expect.poll(notices, patience).not.toContain("lake-named");
  await expectEqual("named._u044f", "named.items__u00e9", "named.a_b", "named.grid");
});
