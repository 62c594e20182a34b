// Up to when the gateway says that the results of its jobs are complete, and whether that is true.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { freshnessPath, Pipelines, type StepReport } from "@blumfeld/core/freshness";
import { type RunningService, startService } from "@blumfeld/service";
import { GatewayClient } from "@blumfeld/sql/client";
import { sqlServiceOf } from "@blumfeld/sql/gateway";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

const patiently = { timeout: 60_000, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-job-freshness-"));
let broker: Subject;
let gateway: RunningService;
let admin: Admin;
let producer: Producer;

beforeAll(async () => {
  broker = await startSubject({ "transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1 });
  gateway = await startService(sqlServiceOf([]), { bootstrapServers: broker.bootstrap, port: 0 });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["input", "output", "times", "words"].map((name) => ({ name, partitions: 1 })));
}, startMsMax);
afterAll(async () => {
  await Promise.all([gateway.close(), admin.close(), producer.close()]);
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function start(...statements: readonly string[]): Promise<string> {
  const client = await GatewayClient.open({ url: gateway.url, fetch });
  let id: string | null = null;
  const first = [
    "SET 'execution.checkpointing.interval' = '300 ms'",
    "CREATE TABLE hole (n BIGINT) WITH ('connector' = 'blackhole')",
  ];
  for (const statement of [...first, ...statements])
    for await (const page of client.run(statement)) id = page.jobId ?? id;
  await client.close();
  return id!;
}

const table = (topic: string, columns: string, more = "") =>
  `CREATE TABLE \`${topic}\` (${columns}) WITH ('connector' = 'kafka', 'topic' = '${topic}', 'format' = 'csv', ${more}
    'properties.bootstrap.servers' = '${broker.bootstrap}', 'scan.startup.mode' = 'earliest-offset')`;
const report = async () => (await (await fetch(gateway.url + freshnessPath)).json()) as StepReport;
const stepOf = async (id: string) => (await report()).steps.find(({ name }) => name === id);
const freshnessOf = async (id: string) => new Pipelines((await report()).steps, Date.now()).find("job", id);
const untilState = (id: string, state: string) =>
  expect.poll(() => freshnessOf(id), patiently).toMatchObject({ state });
const untilNow = (id: string) =>
  expect.poll(async () => (await freshnessOf(id))?.completeUpToMs ?? 0, patiently).toBeGreaterThan(Date.now());

async function output(): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics(["output"], "beginning");
  const values: string[] = [];
  for await (const { value } of consumer.messages({ until: "end" })) values.push(String(value));
  return values.sort();
}

test("the time of two subtasks is true with added partitions and an open transaction", async () => {
  const id = await start(
    "SET 'parallelism.default' = '2'",
    table(
      "input",
      "n INT",
      "'scan.topic-partition-discovery.interval' = '1 h', 'properties.isolation.level' = 'read_committed',",
    ),
    table("output", "n INT", "'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'p',"),
    "INSERT INTO `output` SELECT * FROM `input`",
  );
  await untilState(id, "current");
  expect(await stepOf(id)).toMatchObject({ reads: ["input"], writes: ["output"] });
  await admin.createPartitions([{ name: "input", count: 3 }]);
  await producer.send([0, 1, 2].map((partition) => ({ topic: "input", partition, value: `${partition}` })));
  await untilNow(id);
  expect(await output()).toEqual(["0", "1", "2"]);

  await using other = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "open" });
  await other.initTransactions();
  const transaction = other.beginTransaction();
  await transaction.send({ topic: "input", partition: 1, value: "3" });
  await producer.send({ topic: "input", partition: 1, value: "4" });
  const sentMs = Date.now();
  await expect.poll(async () => (await stepOf(id))!.tasks[0]!.waitReason, patiently).toContain("transaction");
  expect((await freshnessOf(id))!.completeUpToMs).toBeLessThanOrEqual(sentMs);
  await transaction.abort();
  await untilNow(id);
  expect(await output()).toEqual(["0", "1", "2", "4"]);
  expect(await (await fetch(`${gateway.url}/metrics`)).text()).toMatch(/blumfeld_sql_job_freshness\{.*"current".*\} 1/);
  await fetch(`${gateway.url}/jobs/${id}`, { method: "PATCH" });
  expect(await stepOf(id)).toBe(undefined);
});

test("a job whose rows are all late is incomplete", async () => {
  const id = await start(
    table("times", "t TIMESTAMP(3), WATERMARK FOR t AS t"),
    "INSERT INTO hole SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE times, DESCRIPTOR(t), INTERVAL '1' HOUR)) GROUP BY window_start, window_end",
  );
  await producer.send({ topic: "times", value: "2020-01-01 00:00:00" });
  await untilNow(id);
  await producer.send(Array.from({ length: 12 }, () => ({ topic: "times", value: "2019-01-01 00:00:00" })));
  await untilState(id, "incomplete");
});

test("a failed job is stalled until it is replaced, and one that can parse nothing is incomplete", async () => {
  await producer.send(Array.from({ length: 12 }, () => ({ topic: "words", value: "word" })));
  const insert = "INSERT INTO hole SELECT * FROM words";
  const failed = await start("SET 'restart-strategy.type' = 'none'", table("words", "n BIGINT"), insert);
  await untilState(failed, "stalled");
  const id = await start(
    table("words", "n BIGINT", "'json.ignore-parse-errors' = 'true',").replace("csv", "json"),
    insert,
  );
  await untilState(id, "incomplete");
  expect(await stepOf(failed)).toBe(undefined);
});

test("a generator is current, unless the job takes no checkpoints", async () => {
  const statements = [
    "CREATE TABLE g (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')",
    "INSERT INTO hole SELECT * FROM g",
  ];
  await untilState(await start(...statements), "current");
  await untilState(await start("SET 'execution.checkpointing.interval' = '0'", ...statements), "unknown");
});

test("rows in a file count only when that file is visible", async () => {
  const from = mkdtempSync(join(folder, "from"));
  const to = mkdtempSync(join(folder, "to"));
  writeFileSync(join(from, "a.csv"), "1\n");
  const files = "(n INT) WITH ('connector' = 'filesystem', 'format' = 'csv'";
  const id = await start(
    `CREATE TABLE a ${files}, 'path' = '${from}', 'source.monitor-interval' = '100 ms')`,
    `CREATE TABLE b ${files}, 'path' = '${to}', 'sink.rolling-policy.rollover-interval' = '2 s')`,
    "INSERT INTO b SELECT * FROM a",
  );
  await untilNow(id);
  expect(readdirSync(to).filter((name) => !name.startsWith("."))).toHaveLength(1);
});
