// A copy in the lake and one in a database follow a real PostgreSQL through restores and failovers. At the end,
// `blum lake remove` takes everything away.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConnect } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { connectors } from "@blumfeld/connectors";
import { startBroker } from "blumfeld";
import pg from "pg";
import { afterAll, expect, test, vi } from "vitest";
import { databasePassword as password, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { mustRun } from "../../commands/compat/runner/process.ts";
import { runBlumWith } from "../../support/run-blum.ts";

const patience = { timeout: 90_000, interval: 500 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-history-"));
const settings = ["wal_level=logical", "fsync=off"];
const brokerProperties = { "group.initial.rebalance.delay.ms": 0, "num.partitions": 3 };
const [broker, database, other] = await Promise.all([
  startBroker({ storage: "memory", port: 0, properties: brokerProperties }),
  startPostgresql(settings),
  startPostgresql(settings),
]);
const common = { bootstrapServers: broker.bootstrap, port: 0 };
const catalog = await startCatalog({ ...common, properties: { warehouse: join(folder, "lake") } });
const properties = { "blumfeld.catalog.url": catalog.url, "offset.flush.interval.ms": 200 };
const worker = await startConnect({ ...common, plugins: connectors, properties });
const connect = new ConnectClient({ url: worker.url });
afterAll(async () => {
  for (const part of [worker, catalog, broker]) await part.close();
  for (const server of [database, other]) await server[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: catalog.url };
async function blum(...args: string[]) {
  const run = await runBlumWith({ environment }, ...args);
  const code = run.code || Number(process.exitCode ?? 0);
  process.exitCode = undefined;
  return { ...run, code };
}
const json = async (...args: string[]) => {
  const { error, out } = await blum(...args, "--json");
  return out === "" ? error : JSON.parse(out);
};

/** Returns the first value of the result. */
async function sql(text: string, { port } = database): Promise<unknown> {
  const client = new pg.Client({ host: "127.0.0.1", port, user: "postgres", password });
  await client.connect();
  const result = await client.query({ text, rowMode: "array" }).finally(() => client.end());
  return result.rows?.[0]?.[0];
}

const url = `postgres://postgres:${encodeURIComponent(password)}@127.0.0.1:${database.port}/postgres`;
const add = (...more: string[]) =>
  blum("lake", "add", "--database", url, "--name", "shop", "--interval", "0.3", ...more);
const source = "/connectors/lake-shop-source";
const data = String(await sql("SHOW data_directory"));
const saved = join(folder, "saved");
const insert = (first: number, last: number) =>
  sql(`INSERT INTO orders SELECT n, repeat('x', 500) FROM generate_series(${first}, ${last}) n`);
const resyncCount = async () =>
  JSON.stringify(await connect.call("GET", `${source}/resyncs`)).split('"done"').length - 1;
const leftovers = () =>
  sql(`SELECT count(*)::int FROM (SELECT FROM pg_replication_slots UNION ALL SELECT FROM pg_publication
    UNION ALL SELECT FROM pg_event_trigger) AS everything`);

async function untilEqual(sourceRows: number, copies = ["shop.orders", "replica"]): Promise<void> {
  for (const copy of copies)
    await expect
      .poll(() => json("verify", copy, "--wait", "1"), patience)
      .toMatchObject([{ verdict: "equal", sourceRows }]);
}

/** The server's other processes still write, and hold its port, for a moment after it was killed. */
async function whileDown(work: () => unknown): Promise<void> {
  await database.kill();
  await vi.waitFor(() => expect(sql("SELECT 1")).rejects.toThrow("ECONNREFUSED"), patience);
  await vi.waitFor(work, patience);
  await database.start();
}
async function copyFolder(from: string, to: string): Promise<void> {
  rmSync(to, { recursive: true, force: true });
  await mustRun("cp", ["-a", from, to]);
}
const save = () => whileDown(() => copyFolder(data, saved));
const restore = () => whileDown(() => copyFolder(saved, data));

async function promote(): Promise<void> {
  await whileDown(() => writeFileSync(join(data, "standby.signal"), "", { mode: 0o644 }));
  await sql("SELECT pg_promote()");
}

async function whileStopped(work: () => Promise<unknown>): Promise<void> {
  await connect.call("PUT", `${source}/stop`);
  await expect.poll(() => sql("SELECT bool_or(active) FROM pg_replication_slots"), patience).toBe(false);
  await work();
  await connect.call("PUT", `${source}/resume`);
}

test("a crash and a failover that lose nothing need no resync", async () => {
  await sql("CREATE TABLE orders (id int PRIMARY KEY, note text)");
  await insert(1, 10);
  expect(await add("--tables", "orders")).toMatchObject({
    code: 1,
    error: expect.stringContaining("matches no table"),
  });
  expect(await add()).toMatchObject({ code: 0 });
  await untilEqual(10, ["shop.orders"]);
  await connect.call("PUT", "/connectors/replica/config", {
    "connector.class": "DebeziumJdbcSink",
    topics: "shop.public.orders",
    "key.converter": "JsonConverter",
    "value.converter": "JsonConverter",
    "connection.url": `jdbc:postgresql://127.0.0.1:${other.port}/postgres`,
    "connection.username": "postgres",
    "connection.password": password,
    "insert.mode": "upsert",
    "primary.key.mode": "record_key",
    "delete.enabled": "true",
    "schema.evolution": "basic",
    "truncate.enabled": "true",
  });
  await insert(11, 15);
  await untilEqual(15);
  await whileStopped(promote);
  await insert(16, 20);
  await untilEqual(20);
  expect(await resyncCount()).toBe(0);
});

test.each([
  ["a restored disk whose log ends before our position", 1, false],
  ["a restored disk whose log has grown past our position", 2000, false],
  ["a failover with lag", 2000, true],
])("the copies follow %s", async (_, count, isPromoted) => {
  await sql("DELETE FROM orders WHERE id > 20");
  await whileStopped(save);
  await insert(101, 400);
  await untilEqual(320);
  // Unless the stored position lies behind these rows, nothing tells that they were sent.
  const end = await sql("SELECT pg_current_wal_lsn()");
  await expect.poll(() => sql(`SELECT confirmed_flush_lsn >= '${end}' FROM pg_replication_slots`), patience).toBe(true);
  const before = await resyncCount();
  await whileStopped(async () => {
    await restore();
    if (isPromoted) await promote();
    await insert(1001, 1000 + count);
  });
  await untilEqual(20 + count);
  await expect.poll(resyncCount, patience).toBe(before + 1);
  await whileStopped(() => insert(101, 110));
  await untilEqual(30 + count);
  expect(await resyncCount()).toBe(before + 1);
});

test("the kept log is shown while the source is stopped, and a slot above its bound is replaced", async () => {
  await sql("DELETE FROM orders WHERE id > 20");
  const before = await resyncCount();
  await whileStopped(async () => {
    // A slot that is confirmed might shrink before it is first measured.
    await connect.call("PATCH", `${source}/config`, {
      "blumfeld.slot.kept.bytes.max": "8000000",
      "lsn.flush.mode": "manual",
    });
    for (const id of [21, 22, 23]) await sql(`SELECT pg_switch_wal(); INSERT INTO orders VALUES (${id})`);
    const shown = /keeps [\d.]+ M\w+ of its log for the slot blum_lake_shop/;
    expect(await blum("lake", "status")).toMatchObject({ code: 1, out: expect.stringMatching(shown) });
    expect((await blum("doctor", "--sample", "1")).out).toMatch(shown);
  });
  await expect.poll(resyncCount, patience).toBe(before + 1);
  await untilEqual(23);
});

test("the copy of a renamed table is equal once it is empty", async () => {
  await connect.call("PUT", "/connectors/lake-shop-tables/stop");
  await expect.poll(async () => (await connect.status("lake-shop-tables")).connector.state, patience).toBe("STOPPED");
  await sql("ALTER TABLE orders RENAME TO purchases");
  expect((await blum("verify", "shop.orders")).error).toContain("shop.orders has rows");
  await connect.call("PUT", "/connectors/lake-shop-tables/resume");
  const emptied = { verdict: "equal", isGone: true };
  await expect.poll(() => json("verify", "lake-shop-tables"), patience).toMatchObject([{ verdict: "equal" }, emptied]);
  await expect.poll(() => json("verify", "replica"), patience).toMatchObject([emptied]);
});

test("a notice about a table without a key marks only that", async () => {
  await sql("CREATE TABLE visits (page text)");
  await expect
    .poll(() => json("lake", "status"), patience)
    .toMatchObject([
      { table: "shop.orders", notices: [] },
      { table: "shop.purchases", notices: [] },
      { table: "shop.visits", notices: [{ tables: ["public.visits"] }] },
    ]);
  await sql("DROP TABLE visits");
});

test("blum lake remove shows what it would take away, and then leaves nothing", async () => {
  await connect.call("DELETE", "/connectors/replica");
  await blum("topic", "create", "shop.mine");
  expect((await blum("lake", "remove", "shop")).out).toContain("would remove in the database: the replication slot");
  await expect(connect.call("DELETE", `${source}/traces`)).rejects.toThrow("Stop it first");
  expect(await leftovers()).toBeGreaterThan(1);
  expect(await json("lake", "remove", "shop", "--yes")).toMatchObject({
    tables: ["shop.orders", "shop.purchases"],
    topics: expect.arrayContaining(["shop.public.orders", "shop.public.purchases"]),
    kept: [{ what: "the topic shop.mine" }],
  });
  expect([await leftovers(), await connect.connectors(), await json("lake", "status")]).toEqual([0, [], []]);
  expect((await blum("lake", "remove", "shop")).code).toBe(1);
});

test("a database that was away is cleaned up later", async () => {
  await add();
  const config = (await connect.call("GET", `${source}/config`)) as Record<string, string>;
  await untilEqual(23, ["shop.purchases"]);
  expect(await resyncCount()).toBe(0);
  await database.kill();
  expect(await blum("lake", "remove", "shop", "--yes")).toMatchObject({
    code: 1,
    error: expect.stringContaining("--skip-database"),
  });
  const removal = await blum("lake", "remove", "shop", "--yes", "--skip-database", "--keep-tables");
  expect(removal.out).toContain("--database URL");
  await database.start();
  expect((await blum("lake", "add", "--database", url, "--name", "shop")).error).toContain("from an earlier copy");
  expect(await connect.connectors()).toEqual([]);
  // A command that is killed during that check leaves this connector.
  const standIn = { ...config, "lake.stand-in": "true" };
  await connect.call("POST", "/connectors", { name: "lake-shop-source", config: standIn, initial_state: "STOPPED" });
  expect((await blum("lake", "add", "--database", url, "--name", "shop")).error).toContain("from an earlier copy");
  expect(await connect.connectors()).toEqual([]);
  expect(await blum("lake", "remove", "shop", "--yes", "--database", url)).toMatchObject({ code: 0, error: "" });
  expect([await leftovers(), await connect.connectors()]).toEqual([0, []]);
});

test("the lake follows a move to another server, as by a dump", async () => {
  await add("--tables", "public.purchases");
  await untilEqual(23, ["shop.purchases"]);
  await sql("CREATE TABLE purchases (id int PRIMARY KEY, note text); INSERT INTO purchases VALUES (1)", other);
  await connect.call("PATCH", `${source}/config`, { "database.port": String(other.port) });
  await untilEqual(1, ["shop.purchases"]);
  await sql("INSERT INTO purchases VALUES (2)", other);
  await untilEqual(2, ["shop.purchases"]);
});

test("the table of a topic is removed without the topic", async () => {
  await blum("lake", "add", "shop.public.purchases", "--table", "extra", "--interval", "0.3");
  await untilEqual(2, ["lake.extra"]);
  expect(await json("lake", "remove", "lake.extra", "--yes")).toMatchObject({
    connectors: ["lake-extra"],
    tables: ["lake.extra"],
    kept: [],
  });
  expect((await blum("topic", "list")).out).toContain("shop.public.purchases");
});
