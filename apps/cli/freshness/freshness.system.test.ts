// Follows a pipeline through two workers, a SQL job and a query, and looks at it in every place that shows its freshness.
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { connectServiceOf, defineSink, defineSource, RetriableError } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { startConsole } from "@blumfeld/console";
import type { Freshness } from "@blumfeld/core/freshness";
import { startKsql } from "@blumfeld/ksql";
import { type RunningService, startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { type Subject, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";

const soon = { timeout: 90_000, interval: 500 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-freshness-"));
const shop = { isAway: false, waiting: [] as number[], delivered: [] as string[] };
let broker: Subject;
let admin: Admin;
let services: RunningService[];
let environment: Record<string, string>;

const plugin = {
  version: "1",
  settings: {},
  start: () => ({ taskConfigs: (count: number) => Array.from({ length: count }, () => ({})) }),
};
const source = defineSource({
  ...plugin,
  kind: "source",
  name: "Shop",
  startTask() {
    let lookedMs: number | null = null;
    return {
      completeUpToMs: () => lookedMs,
      poll() {
        if (shop.isAway) throw new RetriableError("the shop is closed");
        lookedMs = Date.now();
        const place = { topic: "orders", sourcePartition: {}, sourceOffset: {} };
        const unset = { partition: null, timestamp: null, keySchema: null, key: null, valueSchema: null, headers: [] };
        return shop.waiting.splice(0).map((n) => ({ ...place, ...unset, value: `{"n":${n}}` }));
      },
    };
  },
});
const sink = defineSink({
  ...plugin,
  kind: "sink",
  name: "Archive",
  startTask() {
    const kept: string[] = [];
    return {
      put: (records) => void kept.push(...records.map(({ value }) => String(value))),
      flush: () => void shop.delivered.push(...kept.splice(0)),
    };
  },
});

async function blum(...args: string[]) {
  const { code, error, out } = await runBlumWith({ environment }, ...args);
  const result = { out, error, code: Number(code || (process.exitCode ?? 0)) };
  process.exitCode = undefined;
  return result;
}

async function ofArchive(): Promise<Freshness> {
  const rows = JSON.parse((await blum("connector", "list", "--json")).out) as { name: string; freshness: Freshness }[];
  return rows.find(({ name }) => name === "archive")!.freshness;
}

async function untilComplete(): Promise<void> {
  const nowMs = Date.now();
  await expect.poll(async () => (await ofArchive()).completeUpToMs ?? 0, soon).toBeGreaterThan(nowMs);
}

beforeAll(async () => {
  const small = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0, "blumfeld.services": "sql", ...small });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["orders", "by-job", "by-query"].map((name) => ({ name, partitions: 2 })));
  const common = { bootstrapServers: broker.bootstrap, port: 0 };
  const ofWorker = {
    "value.converter": "StringConverter",
    "offset.storage.partitions": 1,
    "offset.flush.interval.ms": 2000,
  };
  const worker = () => startService(connectServiceOf([source, sink]), { ...common, properties: ofWorker });
  services = [
    await worker(),
    await worker(),
    await startService(sqlServiceOf([]), { ...common, properties: { "state.dir": join(folder, "sql") } }),
    await startKsql({ ...common, properties: { "ksql.streams.state.dir": join(folder, "ksql") } }),
  ];
  const [, BLUM_CONNECT, BLUM_GATEWAY, BLUM_KSQL] = services.map(({ url }) => url) as [string, string, string, string];
  environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT, BLUM_GATEWAY, BLUM_KSQL };
  const put = (name: string, config: object) =>
    vi.waitFor(() => new ConnectClient({ url: BLUM_CONNECT }).call("PUT", `/connectors/${name}/config`, config), soon);
  await put("shop", { "connector.class": "Shop" });
  await put("archive", { "connector.class": "Archive", topics: "by-query", "tasks.max": "3" });
  const table = (topic: string): string =>
    `(n INT) WITH ('connector' = 'kafka', 'topic' = '${topic}', 'properties.bootstrap.servers' = '${broker.bootstrap}',
      'scan.startup.mode' = 'earliest-offset', 'format' = 'json', 'json.ignore-parse-errors' = 'true')`;
  const job = `SET 'execution.checkpointing.interval' = '1 s'; CREATE TABLE a ${table("orders")};
    CREATE TABLE b ${table("by-job")}; INSERT INTO b SELECT n FROM a`;
  expect(await blum("sql", "--gateway", BLUM_GATEWAY, job)).toMatchObject({ code: 0 });
  const query = `SET 'auto.offset.reset' = 'earliest';
    CREATE STREAM b (n INT) WITH (KAFKA_TOPIC = 'by-job', VALUE_FORMAT = 'JSON');
    CREATE STREAM c WITH (KAFKA_TOPIC = 'by-query') AS SELECT n FROM b;`;
  expect(await blum("ksql", query)).toMatchObject({ code: 0 });
});
afterAll(async () => {
  await Promise.all(services.map((service) => service.close()));
  await admin.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

test("an order is in the last output when the time has passed it, and the quiet pipeline is current", async () => {
  shop.waiting.push(1);
  await untilComplete();
  expect(shop.delivered).toContain('{"N":1}');
  expect(await blum("doctor")).toMatchObject({ code: 0, out: expect.stringContaining("4 outputs are current") });
  const pages = await Promise.all(services.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));
  for (const prefix of ["connect", "sql_job", "ksql_query"])
    expect(pages.join("")).toMatch(new RegExp(`^blumfeld_${prefix}_complete_up_to_seconds\\{.*\\} \\d{10}`, "m"));
});

test("a source that cannot reach its system is named at every output behind it", async () => {
  shop.isAway = true;
  shop.waiting.push(2);
  const closedMs = Date.now();
  await expect.poll(ofArchive, soon).toMatchObject({ state: "stalled", heldBackBy: { name: "shop" } });
  for (const list of [
    ["connector", "list"],
    ["sql", "jobs"],
    ["ksql", "SHOW QUERIES"],
  ])
    expect((await blum(...list)).out).toMatch(/s ago, stalled.*held back by the connector shop.*the shop is closed/s);
  const finding = /the connector shop stands still \(complete up to .*\), and holds back the connector archive/;
  expect(await blum("doctor")).toMatchObject({ code: 1, out: expect.stringMatching(finding) });
  const properties = {
    "blumfeld.connect.url": environment.BLUM_CONNECT!,
    "blumfeld.sql.url": environment.BLUM_GATEWAY!,
    "blumfeld.ksql.url": environment.BLUM_KSQL!,
  };
  await using served = await startConsole({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const browser = new ConsoleClient(served.url);
  const labels = async () =>
    (await browser.get("api/pipeline", {})).nodes
      .flatMap(({ fault, freshness }) => (freshness ? fault?.label : []))
      .sort();
  await expect.poll(labels, soon).toEqual(["held back", "held back", "held back", "waiting"]);
  expect((await ofArchive()).completeUpToMs).toBeLessThanOrEqual(closedMs);
  shop.isAway = false;
  await untilComplete();
  expect(shop.delivered).toContain('{"N":2}');
});

test("the time covers a new partition that ends with the marker of a transaction", async () => {
  await admin.createPartitions([
    { name: "orders", count: 3 },
    { name: "by-query", count: 3 },
  ]);
  await using producer = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "writer" });
  const records = [
    { topic: "orders", partition: 2, value: '{"n":3}' },
    { topic: "by-query", partition: 2, value: "direct" },
  ];
  await producer.transaction((transaction) => transaction.send(records));
  await untilComplete();
  expect(shop.delivered).toEqual(expect.arrayContaining(['{"N":3}', "direct"]));
});

test("a consumer's time stays before a message whose handler still runs", async () => {
  await using consumer = new Consumer({
    bootstrapServers: broker.bootstrap,
    groupId: "work",
    autoOffsetReset: "earliest",
  });
  expect(await consumer.completeUpToMs()).toBeNull();
  consumer.subscribe(["orders"]);
  let finish = (): void => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const eachMessage = vi.fn(() => finished);
  const running = consumer.run({ eachMessage, concurrency: 3 });
  await vi.waitFor(() => expect(eachMessage).toHaveBeenCalled(), soon);
  expect(await consumer.completeUpToMs()).toBeNull();
  finish();
  const finishedMs = Date.now();
  await expect.poll(async () => (await consumer.completeUpToMs()) ?? 0, soon).toBeGreaterThan(finishedMs);
  await consumer.close();
  await running;
});

test("each kind of work stores a notice if it drops nearly all its records", async () => {
  const tolerant = { "connector.class": "Archive", topics: "orders", "errors.tolerance": "all" };
  const json = { "value.converter": "JsonConverter", "value.converter.schemas.enable": "false" };
  await new ConnectClient(services[0]!).call("PUT", "/connectors/tolerant/config", { ...tolerant, ...json });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  const values = [...Array.from({ length: 100 }, () => "{"), '{"n":4}'];
  await producer.send(["orders", "by-job"].flatMap((topic) => values.map((value) => ({ topic, partition: 0, value }))));
  const notices = async () => JSON.parse((await blum("notice", "list", "--json")).out) as { name: string }[];
  await expect
    .poll(notices, soon)
    .toMatchObject(["connector", "job", "query"].map((of) => ({ of, subject: "dropped" })));
  expect((await ofArchive()).state).toBe("incomplete");
  await producer.send({ topic: "orders", value: '{"n":5}' });
  for (const { name } of await notices()) await blum("notice", "dismiss", name, "dropped");
  await untilComplete();
});

test("a job that was stopped with a savepoint holds back what follows it", async () => {
  const [{ id }] = JSON.parse((await blum("sql", "jobs", "--json")).out) as [{ id: string }];
  const stop = `SET 'execution.checkpointing.savepoint-dir' = '${folder}'; STOP JOB '${id}' WITH SAVEPOINT`;
  expect(await blum("sql", "--gateway", environment.BLUM_GATEWAY!, stop)).toMatchObject({ code: 0 });
  expect(await ofArchive()).toMatchObject({ state: "paused", heldBackBy: { name: id, title: "a → b" } });
});

test("a service that hangs or does not run is a problem, and nothing behind it is current", async () => {
  const hung = createServer((socket) => socket.resume());
  await new Promise<void>((resolve) => hung.listen(0, "127.0.0.1", resolve));
  environment.BLUM_REGISTRY = `http://127.0.0.1:${(hung.address() as AddressInfo).port}`;
  await services.splice(2, 1)[0]!.close();
  const { code, out } = await blum("doctor");
  hung.close();
  expect(code).toBe(1);
  expect(out).toMatch(/the SQL gateway at \S+ does not run.*the Schema Registry at \S+ has not responded/s);
  expect(await ofArchive()).toMatchObject({ state: "unknown", heldBackBy: { name: "SQL gateway" } });
  environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  const unnamed = (await blum("doctor")).out;
  expect(unnamed).toMatch(/SQL gateway was not found.*holds back .*the connector archive/s);
});
