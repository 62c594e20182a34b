// `blum verify` on a real PostgreSQL, with copies in the lake, in PostgreSQL, in SQLite and in a search index.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConnect } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { connectors } from "@blumfeld/connectors";
import { openSqlite } from "@blumfeld/connectors/jdbc/dialect/sqlite-driver.ts";
import { startConsole } from "@blumfeld/console";
import { startBroker } from "blumfeld";
import pg from "pg";
import { afterAll, expect, test } from "vitest";
import { databasePassword as password, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { startElasticsearch } from "../../commands/compat/connect/search.ts";
import { accessibilityFindings, openPage, startBrowser } from "../../support/console/browser.ts";
import { buildPage } from "../../support/console/lab.ts";
import { runBlumWith } from "../../support/run-blum.ts";
import { passwordOf, startSecuredCluster } from "../../support/service/secured-cluster.ts";

const warehouse = mkdtempSync(join(tmpdir(), "blumfeld-verify-"));
const [broker, database] = await Promise.all([
  startBroker({ storage: "memory", port: 0, properties: { "group.initial.rebalance.delay.ms": 0 } }),
  startPostgresql(["wal_level=logical", "fsync=off", "timezone=Asia/Kolkata"]),
]);
const common = { bootstrapServers: broker.bootstrap, port: 0 };
const catalog = await startCatalog({ ...common, properties: { warehouse } });
const properties = { "blumfeld.catalog.url": catalog.url, "offset.flush.interval.ms": 200 };
const worker = await startConnect({ ...common, plugins: connectors, properties });
const connect = new ConnectClient({ url: worker.url });
const client = new pg.Client({ host: "127.0.0.1", port: database.port, user: "postgres", password });
await client.connect();
afterAll(async () => {
  await client.end();
  for (const part of [worker, catalog, broker]) await part.close();
  await database[Symbol.asyncDispose]();
  rmSync(warehouse, { recursive: true });
});

const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: catalog.url };
async function blum(...args: string[]) {
  const run = await runBlumWith({ environment }, ...args);
  const code = run.code || Number(process.exitCode ?? 0);
  process.exitCode = undefined;
  return { ...run, code };
}
const verified = async (...args: string[]) => JSON.parse((await blum("verify", "--json", ...args)).out);
const persistence = (kind: "u" | "p"): string =>
  `UPDATE pg_class SET relpersistence = '${kind}' WHERE oid = 'orders'::regclass`;
/** Such a change is not in the log. The connector would notice any documented way to lose one, and repair the copy. */
const unseen = (sql: string) => client.query(`${persistence("u")}; ${sql}; ${persistence("p")}`);

const ofOrders = { topics: "shop.public.orders", "key.converter": "JsonConverter", "value.converter": "JsonConverter" };
const asRows = {
  "insert.mode": "upsert",
  "primary.key.mode": "record_key",
  "delete.enabled": "true",
  "schema.evolution": "basic",
};

await client.query(`
  CREATE TABLE orders (id int PRIMARY KEY, note text, price numeric(10, 2), ratio numeric, weight real, far float8,
    paid bool, day date, clock time, local timestamp(3), at timestamptz, blob bytea, doc jsonb, ref uuid, tags text[]);
  INSERT INTO orders SELECT n, 'order ' || n, n / 4.0, n / 7.0, n / 10.0, n * 1e20, n % 2 = 0, date '1969-12-25' + n,
    time '12:00:00.000001', '1960-01-01 10:00:00.123', timestamptz '2026-03-29 02:30:00.123456+02' + n * interval '1h',
    '\\x00ff', '{"b": 1.0, "a": [null]}', md5(n::text)::uuid, ARRAY['a,b', NULL] FROM generate_series(1, 300) n;
  INSERT INTO orders (id, note, day, at, far) VALUES (301, '', 'infinity', '-infinity', -0.5),
    (302, NULL, NULL, NULL, 0);
  CREATE TABLE lines (shop text, number int8, secret text, span interval, spot point, PRIMARY KEY (shop, number));
  INSERT INTO lines VALUES ('ä', 9007199254740993, 'x', '1 day', '(1,2)'), ('', 1, NULL, NULL, NULL);
  CREATE SCHEMA copies`);

test("copies are equal to their tables while rows change, and what cannot be compared is named", async () => {
  const url = `postgres://postgres:${encodeURIComponent(password)}@127.0.0.1:${database.port}/postgres`;
  const options = ["--name", "shop", "--interval", "0.3", "--tables", "public\\..*"];
  const mask = ["--set-source", "column.mask.with.3.chars=.*\\.secret"];
  expect(await blum("lake", "add", "--database", url, ...options, ...mask)).toMatchObject({ code: 0 });
  await connect.call("PUT", "/connectors/replica/config", {
    "connector.class": "DebeziumJdbcSink",
    ...ofOrders,
    ...asRows,
    "connection.url": `jdbc:postgresql://127.0.0.1:${database.port}/postgres`,
    "connection.username": "postgres",
    "connection.password": password,
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is part of the setting.
    "collection.name.format": "copies.${source.table}",
    "truncate.enabled": "true",
  });
  const count = async () => (await connect.call("GET", "/connectors/lake-shop-tables/copies")) as { copies: [] };
  await expect.poll(async () => (await count()).copies.length, { timeout: 60_000, interval: 300 }).toBe(2);

  let isChanging = true;
  const changing = (async () => {
    for (let id = 10; isChanging && id < 290; id++)
      await client.query(`SELECT pg_sleep(0.05); UPDATE orders SET price = price + 1 WHERE id = ${id};
        INSERT INTO orders (id) VALUES (${1000 + id}); DELETE FROM orders WHERE id = ${999 + id}`);
  })();
  const runs = await Promise.all([blum("verify", "shop.orders"), blum("verify", "replica")]);
  isChanging = false;
  await changing;
  expect(runs).toMatchObject([
    { code: 0, out: expect.stringMatching(/^shop.orders is equal to public.orders: 30\d rows, 15 columns\n$/) },
    { code: 0, out: expect.stringMatching(/^copies.orders is equal to public.orders: 30\d rows, 15 columns\n$/) },
  ]);

  const lines = await blum("verify", "lake-shop-tables", "public.lines");
  expect(lines).toMatchObject({
    code: 1,
    out: expect.stringContaining("secret was not compared: the source connector"),
  });
  expect(await verified("shop.lines", "--ignore", "secret")).toMatchObject([{ verdict: "equal", sourceRows: 2 }]);
  expect(await blum("verify", "lake-shop-source")).toMatchObject({
    code: 1,
    error: expect.stringContaining("a source"),
  });
});

test("an index is equal to its table until somebody changes a document", async () => {
  await using search = await startElasticsearch();
  const config = {
    ...ofOrders,
    "connector.class": "ElasticsearchSink",
    "connection.url": search.url,
    "behavior.on.null.values": "delete",
    "read.timeout.ms": "60000",
    transforms: "row,id",
    "transforms.row.type": "io.debezium.transforms.ExtractNewRecordState",
    "transforms.id.type": "ExtractField$Key",
    "transforms.id.field": "id",
  };
  await connect.call("PUT", "/connectors/search/config", config);
  expect((await blum("verify", "search")).out).toMatch(/^shop.public.orders is equal to .*: 30\d rows, 15 columns\n$/);
  // These fill more than one page, and no refresh has made them visible.
  const extra = Array.from({ length: 1000 }, (_, at) => [{ index: {} }, { id: 5000 + at }]).flat();
  const lines = [{ update: { _id: "5" } }, { doc: { price: 1.2501 } }, ...extra].map(
    (line) => `${JSON.stringify(line)}\n`,
  );
  const bulk = { method: "POST", headers: { "content-type": "application/x-ndjson" }, body: lines.join("") };
  expect(await (await fetch(`${search.url}/shop.public.orders/_bulk`, bulk)).json()).toMatchObject({ errors: false });
  const [result] = await verified("search");
  expect(result.differenceCount).toBe(1001);
  await connect.call("DELETE", "/connectors/search");
  const stopped = { name: "history", config: { ...config, "key.ignore": "true" }, initial_state: "STOPPED" };
  await connect.call("POST", "/connectors", stopped);
  expect(await verified("history")).toMatchObject([{ error: expect.stringContaining("histories and not copies") }]);
});

test("a table of SQLite is equal to its source", async () => {
  const file = join(warehouse, "copies.db");
  const sqlite = openSqlite(file);
  // SQLite keeps 15 digits of a number.
  sqlite.execute("CREATE TABLE orders (id INTEGER PRIMARY KEY, ratio TEXT)");
  sqlite.close();
  await connect.call("PUT", "/connectors/local/config", {
    ...ofOrders,
    ...asRows,
    "connector.class": "DebeziumJdbcSink",
    "connection.url": `jdbc:sqlite:${file}`,
    "collection.name.format": "orders",
  });
  await expect
    .poll(async () => (await blum("verify", "local")).out, { timeout: 60_000 })
    .toMatch(/^orders is equal to public.orders: 30\d rows, 15 columns\n$/);
});

test("lost changes are shown, a paused sink gives no verdict, and the printed command repairs the copy", async () => {
  await unseen(`DELETE FROM orders WHERE id = 1; INSERT INTO orders (id) VALUES (0);
    UPDATE orders SET note = NULL WHERE id = 301; UPDATE orders SET at = at + interval '1 microsecond' WHERE id = 2`);
  const [[lake], replica] = await Promise.all([verified("shop.orders"), blum("verify", "replica")]);
  expect(lake).toMatchObject({ verdict: "different", differenceCount: 4, unsettled: null });
  const at = { name: "at", source: "2026-03-29T02:30:00.123457Z", copy: "2026-03-29T02:30:00.123456Z" };
  expect(lake.differences).toEqual(
    expect.arrayContaining([
      { kind: "missing", key: { id: "0" }, columns: [] },
      { kind: "extra", key: { id: "1" }, columns: [] },
      { kind: "changed", key: { id: "2" }, columns: [at] },
      { kind: "changed", key: { id: "301" }, columns: [{ name: "note", source: null, copy: "" }] },
    ]),
  );
  expect(replica).toMatchObject({ code: 1, out: expect.stringMatching(/id=301 +changed +note +NULL +""\n/) });

  await connect.call("PUT", "/connectors/replica/pause");
  await expect.poll(async () => (await connect.status("replica")).tasks[0]?.state).toBe("PAUSED");
  expect(await blum(...lake.repair.split(" ").slice(1))).toMatchObject({ code: 0 });
  const [[repaired], [paused]] = await Promise.all([verified("shop.orders"), verified("replica", "--wait", "2")]);
  expect(repaired.verdict).toBe("equal");
  expect(paused).toMatchObject({ verdict: "incomplete", differenceCount: 0, unsettled: { count: 4 } });
  expect(paused.unsettled.reason).toContain("the copy has not caught up in 2 s");
});

test("in a browser, the console dismisses a notice, shows a difference, and repairs it", async () => {
  await buildPage();
  await using service = await startConsole({ ...common, properties: { "blumfeld.connect.url": worker.url } });
  await using browser = await startBrowser();
  const { faults, page } = await openPage(browser, service.url, { viewport: { width: 390, height: 844 } });
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const confirm = async (name: string) => {
    await page.locator("dialog").getByRole("button", { name }).click();
    await page.locator("dialog").waitFor({ state: "detached" });
  };
  const verify = async (table: string, outcome: RegExp) => {
    await page.getByLabel("Table", { exact: true }).fill(table);
    await press("Verify");
    await page.getByText(outcome).waitFor();
  };
  // This sink has not followed the truncate record of the last test.
  await page.goto(`${service.url}/#/connector?name=local`);
  const notice = page.locator(".notice", { hasText: "was read again, but its copy keeps the rows" });
  await notice.waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  await press("Dismiss…");
  await confirm("Dismiss");
  await notice.waitFor({ state: "detached" });

  await unseen(
    "DELETE FROM orders WHERE id = 3; UPDATE orders SET note = repeat('long ', 30), paid = NULL WHERE id = 4",
  );
  await page.goto(`${service.url}/#/connector?name=lake-shop-tables`);
  await verify("public.none", /public.none was not compared/);
  await verify("public.orders", /shop.orders differs from public.orders in 2 rows/);
  await page.getByRole("row", { name: /id=3 only in the copy/ }).waitFor();
  await page.getByRole("row", { name: /id=4 changed paid NULL true/ }).waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
  await press("Read again…");
  await confirm("Read again");
  await verify("shop.orders", /shop.orders is equal to public.orders/);
  expect(faults).toEqual([]);
});

test("rows are shown only to a user who may change both connectors and read the topic", async () => {
  const cluster = await startSecuredCluster(["eve"]);
  await using _ = { [Symbol.asyncDispose]: cluster.close };
  const secured = { bootstrapServers: cluster.broker.bootstrap, port: 0, properties: cluster.serviceProperties() };
  await using own = await startConnect({ ...secured, plugins: connectors });
  const [admin, eve] = ["admin", "eve"].map(
    (name) => new ConnectClient({ url: own.url, login: `${name}:${passwordOf(name)}` }),
  ) as [ConnectClient, ConnectClient];
  await cluster.admin.createTopics([{ name: "shop.public.orders", partitions: 1 }]);
  for (const name of ["lake-shop-source", "replica"]) {
    const config = await connect.call("GET", `/connectors/${name}/config`);
    await admin.call("POST", "/connectors", { name, config, initial_state: "STOPPED" });
  }
  const path = "/connectors/replica/verifications";
  const start = (user: ConnectClient) => user.call("POST", path, { table: "public.orders", copy: "copies.orders" });
  const refusal = () => start(eve).then(() => "", String);
  for (const [rule, refused] of [
    ["allow eve write connector:replica", /does not keep/],
    ["allow eve describe connector:lake-shop-source", /write.*lake-shop-source/],
    ["allow eve write connector:lake-shop-source", /read permission on topic shop.public.orders/],
    ["allow eve read topic:shop.public.orders", /^$/],
  ] as const) {
    await cluster.add(rule);
    await expect.poll(refusal, { timeout: 30_000, interval: 300 }).toMatch(refused);
  }
  await expect(start(eve)).rejects.toThrow(/User:eve runs a comparison already/);
  const { id } = (await start(admin)) as { id: string };
  await expect(eve.call("GET", `${path}/${id}`)).rejects.toThrow(/There is no comparison/);
  await expect(start(admin)).rejects.toThrow(/runs 2 comparisons already/);
  await admin.call("DELETE", `${path}/${id}`);
  expect(await admin.call("GET", `${path}/${id}`)).toMatchObject({ error: "the comparison was cancelled" });
});
