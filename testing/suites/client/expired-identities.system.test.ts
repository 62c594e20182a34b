// Each kind of work writes one record, rests until the cluster has forgotten its producer, and writes another.
import { Consumer, Producer, string } from "@blumfeld/client";
import { ListSource } from "@blumfeld/connect/runtime/test-support/list-connectors.ts";
import { TestWorker } from "@blumfeld/connect/runtime/test-support/test-worker.ts";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { TransactionWriter } from "@blumfeld/mqtt/kafka/transaction-writer.ts";
import { SqlEngine } from "@blumfeld/sql/session/engine.ts";
import { StreamsBuilder } from "@blumfeld/streams";
import { expect, onTestFinished, test, vi } from "vitest";
import { World } from "../streams/world.ts";

const soon = { timeout: 50_000, interval: 100 };
const world = new World({
  "group.initial.rebalance.delay.ms": 0,
  "producer.id.expiration.ms": 2000,
  "producer.id.expiration.check.interval.ms": 200,
  "transactional.id.expiration.ms": 2000,
  "transaction.remove.expired.transaction.cleanup.interval.ms": 200,
});
const client = () => ({ bootstrapServers: world.bootstrapServers });

async function valuesIn(topic: string): Promise<unknown[]> {
  await using consumer = new Consumer({ ...client(), isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: unknown[] = [];
  for await (const message of consumer.messages({ until: "end" })) values.push(message.valueText());
  return values;
}

/** By default the work reads `TOPIC-in`, which a plain producer writes, as those of ksqlDB and the REST proxy are. */
async function expectToOutlastRest(topic: string, give?: (value: string) => unknown): Promise<void> {
  await using producer = new Producer(client());
  const write = give ?? ((value: string) => producer.send({ topic: `${topic}-in`, value }));
  await write("before");
  await expect.poll(() => valuesIn(topic), soon).toEqual(["before"]);
  await expect.poll(() => world.admin.listTransactions(), soon).toEqual([]);
  await write("after");
  await expect.poll(() => valuesIn(topic), soon).toEqual(["before", "after"]);
}

test("a transactional run", async () => {
  await world.createTopics({ "run-in": 1, run: 1 });
  await using producer = new Producer({ ...client(), transactionalId: "run" });
  await using consumer = new Consumer({
    ...client(),
    groupId: "run",
    isolationLevel: "read_committed",
    autoOffsetReset: "earliest",
  });
  consumer.subscribe(["run-in"]);
  const running = consumer.run({
    transaction: producer,
    eachMessage: async ({ value }, { transaction }) => void (await transaction.send({ topic: "run", value })),
  });
  await Promise.race([running, expectToOutlastRest("run")]);
});

test("a Streams application", async () => {
  await world.createTopics({ "app-in": 1, app: 1 });
  const text = { key: string(), value: string() };
  const builder = new StreamsBuilder();
  builder.stream("app-in", text).to("app", text);
  await using app = world.newApp(builder.build(), { applicationId: "app", processingGuarantee: "exactly_once_v2" });
  await app.start();
  await expectToOutlastRest("app");
});

test("a source that may not restart", async () => {
  await world.createTopics({ source: 1 });
  const values: string[] = [];
  const properties = { "exactly.once.source.support": "enabled" };
  await using worker = await TestWorker.start(world.bootstrapServers, [new ListSource(values).connector], properties);
  await worker.run("source", { "connector.class": "ListSource", topic: "source", "blumfeld.task.restarts.max": "0" });
  await expectToOutlastRest("source", (value) => values.push(value));
  expect(worker.reports.map(({ state }) => state)).not.toContain("FAILED");
});

test("the writer of the MQTT gateway", async () => {
  await world.createTopics({ mqtt: 1 });
  const fail = vi.fn();
  const writer = new TransactionWriter({
    client: client(),
    transactionalId: "mqtt",
    timers: systemTimers,
    logger: silentLogger,
    fail,
  });
  onTestFinished(() => writer.close());
  await writer.open();
  await expectToOutlastRest("mqtt", (value) => writer.commit([{ topic: "mqtt", value }], () => {}));
  expect(fail).not.toHaveBeenCalled();
});

test("a SQL job that may not restart", async () => {
  await world.createTopics({ "job-in": 1, job: 1 });
  const engine = new SqlEngine({ directory: "state", disk: new MemoryDisk() });
  onTestFinished(() => engine.close());
  const runner = engine.openRunner(
    new Map([
      ["restart-strategy.type", "none"],
      ["execution.checkpointing.interval", "5 s"],
    ]),
  );
  onTestFinished(() => runner.close());
  const kafka = `'connector' = 'kafka', 'format' = 'raw', 'properties.bootstrap.servers' = '${world.bootstrapServers}'`;
  const once = "'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'job'";
  await runner.execute(
    `CREATE TABLE a (v STRING) WITH (${kafka}, 'topic' = 'job-in', 'scan.startup.mode' = 'earliest-offset')`,
  );
  await runner.execute(`CREATE TABLE b (v STRING) WITH (${kafka}, 'topic' = 'job', ${once})`);
  await runner.execute("INSERT INTO b SELECT v FROM a");
  await expectToOutlastRest("job");
});
