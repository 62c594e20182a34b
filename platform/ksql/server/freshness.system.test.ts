// Up to when servers say that the results of their queries are complete, and whether that is true.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { freshnessPath, Pipelines, type StepReport } from "@blumfeld/core/freshness";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { KsqlClient } from "../client/index.ts";
import { startKsql } from "../index.ts";

const patiently = { timeout: 60_000, interval: 250 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-ksql-freshness-"));
let broker: Subject;
let producer: Producer;

beforeAll(async () => {
  const small = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0, ...small });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await producer.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function serve(id: string, more: Record<string, string> = {}) {
  const properties = {
    "ksql.service.id": id,
    "ksql.streams.state.dir": mkdtempSync(join(folder, id)),
    "ksql.streams.auto.offset.reset": "earliest",
    "ksql.streams.processing.guarantee": "exactly_once_v2",
    "ksql.server.command.response.timeout.ms": patiently.timeout,
    ...more,
  };
  const service = await startKsql({ bootstrapServers: broker.bootstrap, port: 0, properties });
  onTestFinished(() => service.close());
  const steps = async () => ((await (await fetch(service.url + freshnessPath)).json()) as StepReport).steps;
  const freshness = async () => {
    const all = await steps();
    return new Pipelines(all, Date.now()).of(all[0]!);
  };
  return {
    service,
    steps,
    metrics: async () => (await fetch(`${service.url}/metrics`)).text(),
    untilState: (state: string) => expect.poll(freshness, patiently).toMatchObject({ state }),
    untilNow: () =>
      expect.poll(async () => (await freshness()).completeUpToMs ?? 0, patiently).toBeGreaterThan(Date.now()),
  };
}

async function valuesOf(topic: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const { value } of consumer.messages({ until: "end" })) values.push(String(value));
  return values;
}

const streamOf = (topic: string) =>
  `CREATE STREAM ${topic} (n INT) WITH (KAFKA_TOPIC='${topic}', PARTITIONS=2, VALUE_FORMAT='JSON');`;
const send = (topic: string, partition: number, value = '{"n":1}', length = 1) =>
  producer.send(Array.from({ length }, () => ({ topic, partition, value })));
const current = /blumfeld_ksql_query_freshness\{.*"current".*\} 1/;

test("a query is current only while it reads all partitions and keeps its rows", async () => {
  const { metrics, service, steps, untilNow, untilState } = await serve("one_");
  const client = new KsqlClient({ url: service.url });
  await client.execute(`${streamOf("a")} CREATE STREAM b AS SELECT * FROM a WHERE 1 / n = 1;`);
  await untilState("current");
  expect(await steps()).toMatchObject([{ kind: "query", reads: ["a"], writes: ["B"], stageCount: 1 }]);
  expect(await metrics()).toMatch(current);
  expect(await metrics()).toContain("blumfeld_ksql_query_complete_up_to_seconds{");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createPartitions([{ name: "a", count: 3 }]);
  await send("a", 2);
  await untilNow();
  expect(await valuesOf("B")).toHaveLength(1);
  for (const faulty of ["no JSON", '{"n":0}']) {
    await send("a", 0, faulty, 12);
    await untilState("incomplete");
    await expect.poll(() => client.notices(), patiently).toMatchObject([{ notices: [{ kind: "missing" }] }]);
    await send("a", 0);
    await expect.poll(steps, patiently).toMatchObject([{ tasks: [{ droppedInRow: 0 }], losses: [{}] }]);
    await client.dismissNotices((await steps())[0]!.name, null);
    await untilState("current");
  }
  await client.execute("PAUSE ALL;");
  await untilState("paused");
});

test("two headless servers prove a repartitioned count together, and one continues alone", async () => {
  const file = join(folder, "queries.sql");
  writeFileSync(file, `${streamOf("c")} CREATE TABLE d AS SELECT n, COUNT(*) AS total FROM c GROUP BY n;`);
  const first = await serve("two_", { "ksql.queries.file": file });
  const second = await serve("two_", { "ksql.queries.file": file });
  await expect.poll(first.steps, patiently).toMatchObject([{ stageCount: 2, tasks: [{}, {}] }]);
  await Promise.all([send("c", 0), send("c", 1)]);
  await first.untilNow();
  expect((await valuesOf("D")).at(-1)).toBe('{"TOTAL":2}');
  await expect.poll(second.metrics, patiently).toMatch(current);
  await second.service.close();
  await Promise.all([send("c", 0), send("c", 1)]);
  await first.untilNow();
  expect((await valuesOf("D")).at(-1)).toBe('{"TOTAL":4}');
});

test("dropped rows and a resync have their notices before the query commits them", async () => {
  const { service } = await serve("three_");
  const client = new KsqlClient({ url: service.url });
  await client.execute(`${streamOf("e")} CREATE STREAM f AS SELECT * FROM e;`);
  const row = { topic: "e", partition: 0, value: "no JSON" };
  const resent = { ...row, value: '{"n":1}', headers: { "__blumfeld.resync": "a" } };
  await producer.send([...Array.from({ length: 30 }, () => row), resent]);
  await expect.poll(() => valuesOf("F"), patiently).toHaveLength(1);
  const [query] = await client.notices();
  expect(query!.notices.map(({ subject }) => subject).sort()).toEqual(["dropped", "resent:e"]);
});
