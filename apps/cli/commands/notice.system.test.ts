// Tests that gaps in the input of a sink, a SQL job and a query reach the commands, the console and the metrics.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { connectServiceOf } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { fileStreamSink } from "@blumfeld/connectors/file/file-sink.ts";
import { startConsole } from "@blumfeld/console";
import { startKsql } from "@blumfeld/ksql";
import { KsqlClient } from "@blumfeld/ksql/client";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { listJobs } from "@blumfeld/sql/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";

const soon = { timeout: 60_000, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-notices-"));
const copy = join(folder, "copy.txt");
let broker: Subject;
let admin: Admin;

beforeAll(async () => {
  const small = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  broker = await startSubject({
    "group.initial.rebalance.delay.ms": 0,
    "auto.create.topics.enable": "false",
    ...small,
  });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await admin.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function startServices() {
  const common = { bootstrapServers: broker.bootstrap, port: 0 };
  const ofWorker = {
    "value.converter": "StringConverter",
    "offset.flush.interval.ms": 50,
    "offset.storage.partitions": 1,
    "scheduled.rebalance.max.delay.ms": 0,
  };
  const ofKsql = {
    "ksql.streams.state.dir": join(folder, "ksql"),
    "ksql.streams.commit.interval.ms": 50,
    "ksql.query.retry.backoff.initial.ms": 100,
  };
  const [worker, gateway, ksql] = await Promise.all([
    startService(connectServiceOf([fileStreamSink]), { ...common, properties: ofWorker }),
    startService(sqlServiceOf([]), { ...common, properties: { "state.dir": join(folder, "sql") } }),
    startKsql({ ...common, properties: ofKsql }),
  ]);
  const environment = {
    BLUM_BOOTSTRAP: broker.bootstrap,
    BLUM_CONNECT: worker.url,
    BLUM_GATEWAY: gateway.url,
    BLUM_KSQL: ksql.url,
  };
  const blumWith = async (own: Record<string, string>, ...args: string[]) => {
    const { code, error, out } = await runBlumWith({ environment: own }, ...args);
    const result = { text: out + error, code: Number(code || (process.exitCode ?? 0)) };
    process.exitCode = undefined;
    return result;
  };
  const blum = (...args: string[]) => blumWith(environment, ...args);
  const notices = async () => JSON.parse((await blum("notice", "list", "--json")).text) as Record<string, string>[];
  /** Resolves when the sink, the job and the query have the record with this number. */
  const haveRead = async (n: number): Promise<void> => {
    await expect.poll(() => readFileSync(copy, "utf8"), soon).toContain(`{"n":${n}}`);
    for (const topic of ["by-job", "by-query"]) {
      const read = async () => (await blum("consume", topic, "--from", "beginning", "--until", "end")).text;
      await expect.poll(read, soon).toMatch(new RegExp(`:${n}}`));
    }
  };
  const close = async () => void (await Promise.all([worker.close(), gateway.close(), ksql.close()]));
  return { worker, gateway, ksql, blum, blumWith, notices, haveRead, [Symbol.asyncDispose]: close };
}

async function send(first: number, last: number, transactionalId?: string): Promise<void> {
  await using producer = new Producer({ bootstrapServers: broker.bootstrap, transactionalId });
  const records = Array.from({ length: last - first + 1 }, (_, at) => ({
    topic: "events",
    value: `{"n":${first + at}}`,
  }));
  if (transactionalId === undefined) await producer.send(records);
  else await producer.transaction((transaction) => transaction.send(records));
}

const deleteBefore = (beforeOffset: number) => admin.deleteRecords([{ topic: "events", partition: 0, beforeOffset }]);
const table = (topic: string): string =>
  `(n INT) WITH ('connector' = 'kafka', 'topic' = '${topic}', 'properties.bootstrap.servers' = '${broker.bootstrap}',
    'scan.startup.mode' = 'earliest-offset', 'format' = 'json')`;
const ofEach = (text: string) =>
  ["connector", "job", "query"].map((of) => ({ of, kind: "missing", text: expect.stringContaining(text) }));

test("a first start and a deleted transaction marker are no gap", async () => {
  await admin.createTopics(["events", "by-job", "by-query"].map((name) => ({ name, partitions: 1 })));
  await send(0, 4, "writer");
  await expect
    .poll(async () => (await admin.listOffsets([{ topic: "events", partition: 0, spec: "latest" }]))[0]!.offset, soon)
    .toBe(6);
  await deleteBefore(2);
  {
    await using services = await startServices();
    const sink = { "connector.class": "FileStreamSink", topics: "events", file: copy };
    await vi.waitFor(() => new ConnectClient(services.worker).call("PUT", "/connectors/copy/config", sink), soon);
    const script = `CREATE TABLE a ${table("events")}; CREATE TABLE b ${table("by-job")};
      INSERT INTO b SELECT n FROM a`;
    expect(
      (
        await services.blum(
          "sql",
          "--gateway",
          services.gateway.url,
          `SET 'execution.checkpointing.interval' = '50 ms'; ${script}`,
        )
      ).code,
    ).toBe(0);
    await new KsqlClient({ url: services.ksql.url, properties: { "auto.offset.reset": "earliest" } }).execute(
      `CREATE STREAM a (n INT) WITH (KAFKA_TOPIC='events', VALUE_FORMAT='JSON');
       CREATE STREAM b WITH (KAFKA_TOPIC='by-query') AS SELECT * FROM a;`,
    );
    await services.haveRead(4);
  }
  await deleteBefore(6);
  await send(6, 9);
  await using services = await startServices();
  await services.haveRead(9);
  expect(await services.blum("notice", "list")).toEqual({ text: "no notices\n", code: 0 });
  expect((await services.blum("connector", "list")).code).toBe(0);
});

test("deleted records are named everywhere, also after a restart, until their notices are dismissed", async () => {
  await send(10, 19);
  await deleteBefore(15);
  {
    await using services = await startServices();
    await services.haveRead(19);
  }
  await using services = await startServices();
  const { blum, gateway, ksql, worker } = services;
  const gap = "offsets 10 to 14 of partition 0 of the topic events";
  const all = await services.notices();
  expect(all).toMatchObject(ofEach(gap));
  const shown = { text: expect.stringContaining(gap), code: 1 };
  for (const command of ["notice list", "connector list", "connector list --json", "connector status copy", "sql jobs"])
    expect(await blum(...command.split(" ")), command).toEqual(shown);
  expect((await blum("ksql", "SHOW QUERIES;")).text).toContain(gap);
  // The doctor gets no address of a service, and finds the worker and ksqlDB by their groups.
  const examined = () => services.blumWith({ BLUM_BOOTSTRAP: broker.bootstrap }, "doctor", "--sample", "0");
  await expect.poll(examined, soon).toEqual({
    text: expect.stringMatching(/(?=.*connector copy: data is missing)(?=.*query CSAS_B_\d: data is missing)/s),
    code: 1,
  });
  for (const { url } of [worker, gateway, ksql])
    expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^blumfeld_\w+_notices\{.*kind="missing".*\} 1$/m);

  const properties = {
    "blumfeld.connect.url": worker.url,
    "blumfeld.sql.url": gateway.url,
    "blumfeld.ksql.url": ksql.url,
  };
  await using web = await startConsole({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const page = new ConsoleClient(web.url);
  const needs = async () => (await page.get("api/overview")).needs.value?.filter(({ check }) => check === "notices");
  await expect.poll(needs, soon).toMatchObject(Array(3).fill({ level: "problem", text: shown.text }));
  expect((await page.get("api/pipeline")).nodes.flatMap(({ fault }) => fault?.label ?? [])).toEqual(
    Array(3).fill("data missing"),
  );
  expect((await page.get("api/connectors")).rows.notice).toMatchObject([{ level: "problem" }]);
  expect((await page.get("api/connector", { name: "copy" })).notices).toHaveLength(1);
  expect((await page.get("api/job", { id: all[1]!.name! })).notices).toHaveLength(1);
  expect((await page.get("api/ksql-query", { id: all[2]!.name! })).row.notices).toHaveLength(1);
  for (const [at, of] of (["connector", "job", "query"] as const).entries())
    await page.change({ kind: "notice.dismiss", of, name: all[at]!.name!, subject: all[at]!.subject! });
  expect(await services.notices()).toEqual([]);
  await expect.poll(needs, soon).toEqual([]);
});

test("a recreated topic is noticed and read from its beginning, whether the services run or not", async () => {
  const recreate = async (first: number, last: number): Promise<void> => {
    await admin.deleteTopic("events");
    await admin.createTopic({ name: "events", partitions: 1 });
    await send(first, last);
  };
  await recreate(100, 129);
  await using services = await startServices();
  const { blum, notices } = services;
  await services.haveRead(100);
  await services.haveRead(129);
  const all = await notices();
  const recreated = "events was deleted and created again, when its partition 0 had been read";
  // A query stores how far it is only once a minute.
  expect(all).toMatchObject([
    ...ofEach(`${recreated} up to offset 20`).slice(0, 2),
    ...ofEach(`${recreated} at least up to offset 20`).slice(2),
  ]);
  expect(await blum("notice", "dismiss", "copy")).toMatchObject({ code: 2 });
  expect(await blum("notice", "dismiss", "copy", "other")).toEqual({
    text: expect.stringContaining("no notice other"),
    code: 1,
  });
  expect(await blum("notice", "dismiss", "copy", "--all")).toEqual({ text: "dismissed recreated:events-0\n", code: 0 });
  for (const { name, subject } of all.slice(1)) expect((await blum("notice", "dismiss", name!, subject!)).code).toBe(0);
  expect(await notices()).toEqual([]);
  await recreate(200, 204);
  await services.haveRead(204);
  expect(await notices()).toMatchObject(ofEach("created again"));
});

/** Backs up the topic, and returns a function that replaces the topic by that backup. */
async function backUp(name: string): Promise<() => Promise<void>> {
  const run = (...args: string[]) => runBlumWith({}, ...args, "--topics", "events", "-b", broker.bootstrap);
  expect(await run("backup", "start", join(folder, name), "--once")).toMatchObject({ code: 0 });
  return async () => {
    await admin.deleteTopic("events");
    // The exit code is 1 if a group has members, because it then does not get its offsets.
    const { error, out } = await run("restore", join(folder, name), "--yes");
    expect(out + error).toContain("Restored 1 topic");
    process.exitCode = undefined;
  };
}

test.each([
  ["are stopped", 300],
  ["run", 400],
])("a restored topic is the same log up to its backup, while the services %s", async (state, first) => {
  let services = await startServices();
  onTestFinished(() => services[Symbol.asyncDispose]());
  const restarted = async (meanwhile?: () => Promise<void>): Promise<void> => {
    await services[Symbol.asyncDispose]();
    await meanwhile?.();
    services = await startServices();
  };
  const during = async (work: () => Promise<void>) => {
    if (state !== "run") return restarted(work);
    await work();
    // A query stops if it happens to see that its topic is missing.
    await services.blum("ksql", "PAUSE ALL; RESUME ALL;");
  };
  const notices = async () => (await services.notices()).filter(({ of }) => of !== "restore");
  const dismissAll = async (): Promise<void> => {
    for (const { name, subject } of await notices()) await services.blum("notice", "dismiss", name!, subject!);
  };
  /** The records from `first` on that the sink, the job and the query have written. */
  const outputs = async (): Promise<number[][]> => {
    const texts = [readFileSync(copy, "utf8")];
    for (const topic of ["by-job", "by-query"])
      texts.push((await services.blum("consume", topic, "--from", "beginning", "--until", "end")).text);
    return texts.map((text) => [...text.matchAll(/:(\d+)}/g)].map(([, n]) => Number(n) - first).filter((n) => n >= 0));
  };
  await dismissAll();
  await send(first, first);
  await services.haveRead(first);
  await during(await backUp(`whole-${first}`));
  await send(first + 1, first + 1);
  await services.haveRead(first + 1);
  await restarted();
  const restoreEarlier = await backUp(`earlier-${first}`);
  await send(first + 2, first + 3);
  await services.haveRead(first + 3);
  expect([await notices(), await outputs()]).toEqual([[], Array(3).fill([0, 1, 2, 3])]);

  await during(restoreEarlier);
  await send(first + 4, first + 6);
  await expect.poll(notices, soon).toMatchObject(ofEach("a restore has kept it only up to offset"));
  await restarted();
  expect(await outputs()).toEqual(Array(3).fill([0, 1, 2, 3]));
  await dismissAll();
  await services.blum("ksql", "PAUSE ALL; RESUME ALL;");
  await services.haveRead(first + 6);
  expect([await notices(), await outputs()]).toEqual([[], Array(3).fill([0, 1, 2, 3, 4, 5, 6])]);
});

test("notices end with their connector, job or query", async () => {
  await admin.deleteTopic("events");
  await admin.createTopic({ name: "events", partitions: 1 });
  await using services = await startServices();
  const { blum, notices } = services;
  await blum("backup", "dismiss", "--all");
  await expect.poll(notices, soon).toMatchObject(ofEach("created again"));
  await blum("sql", "--gateway", services.gateway.url, `STOP JOB '${(await listJobs(services.gateway))[0]!.jid}'`);
  await blum("ksql", "TERMINATE ALL;");
  await blum("connector", "delete", "copy");
  await expect.poll(notices, soon).toEqual([]);
});
