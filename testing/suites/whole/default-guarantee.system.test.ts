// Tests that new work is exactly once without a setting, and that it falls back for a user without transactional ids.
// With BLUMFELD_SUBJECT=kafka, the broker is Apache Kafka.
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer, string } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import type { Logger } from "@blumfeld/core/base";
import type { Step } from "@blumfeld/core/freshness";
import { silentLogger } from "@blumfeld/host/logging";
import { ksqlService } from "@blumfeld/ksql";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { GatewayClient } from "@blumfeld/sql/client";
import { KafkaStreams, type KafkaStreamsOptions, StreamsBuilder } from "@blumfeld/streams";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { basicOf, startSecuredCluster, startSecuredKafka } from "../../support/service/secured-cluster.ts";

const folder = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-guarantee-")));
const cluster = await (process.env.BLUMFELD_SUBJECT === "kafka"
  ? startSecuredKafka(["ann", "bob"])
  : startSecuredCluster(["ann", "bob"], { "group.streams.initial.rebalance.delay.ms": "0" }));
const bootstrapServers = cluster.broker.bootstrap;
for (const user of ["ann", "bob"])
  await cluster.add(`allow ${user} all topic:*`, `allow ${user} all group:*`, `allow ${user} all file:${folder}/*`);
await cluster.add("allow ann all transactional-id:*");
await cluster.admin.createTopic({ name: "input", partitions: 1 });
const producer = new Producer(cluster.as("admin"));
await producer.send({ topic: "input", key: "k", value: '{"n":1}' });
afterAll(async () => {
  await producer.close();
  await cluster.close();
  rmSync(folder, { recursive: true });
});

const patiently = { timeout: 60_000 };

async function ask(user: string, url: string, method = "GET", body?: unknown) {
  const headers = { authorization: basicOf(user), "content-type": "application/json" };
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
  return response.json();
}

async function guaranteesAt(url: string) {
  const { steps } = (await ask("admin", `${url}/blumfeld/v1/freshness`)) as { steps: Step[] };
  return steps.map(({ guarantee }) => guarantee);
}

/** Waits for a committed record, and says whether a transaction's marker follows it. */
async function isWrittenInTransaction(topic: string): Promise<boolean> {
  await using consumer = new Consumer({ ...cluster.as("admin"), isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  for await (const { offset, partition } of consumer)
    return (await consumer.endOffsets([{ topic, partition }]))[0]!.offset > offset + 1;
  throw new Error(`${topic} has ended`);
}

describe.each([
  ["ann", true, { level: "exactly-once" }],
  ["bob", false, { level: "at-least-once", reason: expect.stringContaining("Write on the transactional id") }],
])("the work of %s has transactions: %s", (user, hasTransactions, guarantee) => {
  test("a source connector", async () => {
    const topic = `${user}-lines`;
    const properties = {
      ...cluster.serviceProperties(),
      "group.id": `${user}-workers`,
      "config.storage.topic": `${user}-configs`,
      "status.storage.topic": `${user}-status`,
      "offset.storage.topic": `${user}-offsets`,
    };
    const worker = await startConnect({ bootstrapServers, port: 0, plugins: connectors, properties });
    onTestFinished(() => worker.close());
    await cluster.admin.createTopic({ name: topic, partitions: 1 });
    const file = join(folder, topic);
    writeFileSync(file, "one\n");
    const config = { "connector.class": "FileStreamSource", file, topic };
    await ask(user, `${worker.url}/connectors/lines/config`, "PUT", config);
    expect(await isWrittenInTransaction(topic)).toBe(hasTransactions);
    expect(await guaranteesAt(worker.url)).toEqual([guarantee]);
    if (hasTransactions) return;

    // The advice is to grant the permission, and to store the same configuration again.
    await cluster.add(`allow ${user} all transactional-id:${user}-workers-*`);
    await ask(user, `${worker.url}/connectors/lines/config`, "PUT", config);
    const ids = async () => (await cluster.admin.listTransactions()).map(({ transactionalId }) => transactionalId);
    await expect.poll(ids, patiently).toContain(`${user}-workers-lines-0`);
  });

  test("a SQL job", async () => {
    const topic = `${user}-rows`;
    const properties = {
      ...cluster.serviceProperties("client."),
      "state.dir": join(folder, `${user}-sql`),
      "sql-gateway.group.id": user,
    };
    const gateway = await startService(sqlServiceOf(connectors), { bootstrapServers, port: 0, properties });
    onTestFinished(() => gateway.close());
    await cluster.admin.createTopic({ name: topic, partitions: 1 });
    const fetchAsUser = (url: string, init: RequestInit) =>
      fetch(url, { ...init, headers: { ...init.headers, authorization: basicOf(user) } });
    const client = await GatewayClient.open({ url: gateway.url, fetch: fetchAsUser as never }, {});
    const table = (
      name: string,
      of: string,
    ) => `CREATE TABLE ${name} (n INT) WITH ('connector' = 'kafka', 'topic' = '${of}',
      'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'properties.bootstrap.servers' = '${bootstrapServers}')`;
    for (const statement of [table("a", "input"), table("b", topic), "INSERT INTO b SELECT * FROM a"])
      for await (const _page of client.run(statement));
    expect(await isWrittenInTransaction(topic)).toBe(hasTransactions);
    expect(await guaranteesAt(gateway.url)).toEqual([guarantee]);
  });

  test("a ksqlDB query", async () => {
    const topic = `${user}-copy`;
    const properties = {
      ...cluster.serviceProperties(),
      "ksql.service.id": `${user}_`,
      "ksql.streams.state.dir": join(folder, `${user}-ksql`),
    };
    const server = await startService(ksqlService, { bootstrapServers, port: 0, properties });
    onTestFinished(() => server.close());
    await ask(user, `${server.url}/ksql`, "POST", {
      ksql: `CREATE STREAM a (n INT) WITH (kafka_topic='input', value_format='JSON');
        CREATE STREAM b WITH (kafka_topic='${topic}') AS SELECT * FROM a;`,
      streamsProperties: { "auto.offset.reset": "earliest" },
    });
    expect(await isWrittenInTransaction(topic)).toBe(hasTransactions);
    expect(await guaranteesAt(server.url)).toEqual([guarantee]);
  });

  test("a Streams application", async () => {
    const warnings = await runApplication(user, `${user}-app`, `${user}-results`);
    expect(await isWrittenInTransaction(`${user}-results`)).toBe(hasTransactions);
    expect(warnings).toEqual(hasTransactions ? [] : [expect.stringContaining("Write on the transactional id")]);
  });
});

/** Copies the input until a result is committed. Returns the warnings about the guarantee. */
async function runApplication(
  user: string,
  applicationId: string,
  topic: string,
  more: Partial<KafkaStreamsOptions> = {},
) {
  await cluster.admin.createTopic({ name: topic, partitions: 1 });
  const text = { key: string(), value: string() };
  const builder = new StreamsBuilder();
  builder.stream("input", text).to(topic, text);
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (_fields, message) => void warnings.push(message),
    child: () => logger,
  };
  const options = { ...cluster.as(user), applicationId, stateDirectory: folder, logger, ...more };
  await using app = new KafkaStreams(builder.build(), options);
  await app.start();
  await isWrittenInTransaction(topic);
  return warnings.filter((warning) => warning.includes("at least once"));
}

test("a Streams application that has run at least once stays that way", async () => {
  expect(await runApplication("ann", "stored", "before", { processingGuarantee: "at_least_once" })).toEqual([]);
  await producer.send({ topic: "input", key: "k", value: '{"n":2}' });
  expect(await runApplication("ann", "stored", "after")).toEqual([expect.stringContaining("has run that way before")]);
  expect(await isWrittenInTransaction("after")).toBe(false);
});

test("the probe of a transactional id does not fence its producer", async () => {
  await cluster.admin.createTopic({ name: "probed", partitions: 1 });
  await using admin = new Admin(cluster.as("ann"));
  await using writer = new Producer({ ...cluster.as("ann"), transactionalId: "probed" });
  await writer.transaction(async (transaction) => {
    await transaction.send({ topic: "probed", value: "a" });
    expect(await admin.transactionObstacle("probed")).toBeNull();
  });
  await expect.poll(() => isWrittenInTransaction("probed"), patiently).toBe(true);
});
