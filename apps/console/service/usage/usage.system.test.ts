// Tests the model of who writes and reads what with real services, and with a user who may see only a part.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectServiceOf } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { startRegistry } from "@blumfeld/registry";
import { startService } from "@blumfeld/service";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { LabCluster } from "@blumfeld/testing/support/console/lab-cluster.ts";
import { passwordOf, startSecuredCluster } from "@blumfeld/testing/support/service/secured-cluster.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startConsole } from "../../index.ts";

const slow = { timeout: 180_000 };
const patiently = { timeout: 90_000, interval: 250 };
let lab: LabCluster;
let page: ConsoleClient;

beforeAll(async () => {
  lab = await LabCluster.start({ services: ["connect", "sql", "ksql"] });
  page = new ConsoleClient(lab.url);
  await lab.admin.createTopics(["logs-a", "lines", "routed-lines", "spare"].map((name) => ({ name, partitions: 1 })));
}, slow.timeout);
afterAll(() => lab[Symbol.asyncDispose](), slow.timeout);

/** What the sheet that deletes a topic says about others. */
async function sheetOf(name: string, client = page): Promise<string> {
  const [topic] = await lab.admin.describeTopics([name]);
  const { effects, hit } = await client.post("api/plan", { kind: "topic.delete", topics: [{ name, id: topic!.id }] });
  return [...effects.map(({ text }) => text), ...hit.map(({ about, text }) => `${about.name} ${text}`)].join("\n");
}

const asText = { "key.converter": "StringConverter", "value.converter": "StringConverter" };

test("connectors, jobs and queries are named by the topics that they really use", async () => {
  const file = join(lab.folder, "lines.txt");
  writeFileSync(file, "one\n");
  const route = { transforms: "r", "transforms.r.type": "RegexRouter", "transforms.r.regex": "(.*)" };
  const source = { "connector.class": "FileStreamSource", file, topic: "lines", ...asText, ...route };
  const sink = { "connector.class": "FileStreamSink", file: `${file}.out`, "topics.regex": "logs-.*", ...asText };
  await page.change({
    kind: "connector.save",
    name: "in",
    config: { ...source, "transforms.r.replacement": "routed-$1" },
  });
  await page.change({ kind: "connector.save", name: "out", config: sink });
  await page.change({
    kind: "ksql.run",
    statements: `CREATE STREAM logs (id INT) WITH (KAFKA_TOPIC = 'logs-a', VALUE_FORMAT = 'JSON');
      CREATE STREAM copied WITH (KAFKA_TOPIC = 'copy') AS SELECT * FROM logs;`,
  });
  await lab.producer.send({ topic: "logs-a", value: "no json" });
  await page.change({
    kind: "sql.run",
    statements: `CREATE TABLE logs (id INT) WITH ('connector' = 'kafka', 'topic-pattern' = 'logs-.*', 'format' = 'json',
        'properties.bootstrap.servers' = '${lab.bootstrapServers}', 'scan.startup.mode' = 'earliest-offset');
      CREATE TABLE nowhere (id INT) WITH ('connector' = 'blackhole');
      INSERT INTO nowhere SELECT id FROM logs`,
  });
  await expect.poll(() => sheetOf("routed-lines"), patiently).toContain("in writes to it");
  expect(await sheetOf("lines")).not.toContain("in writes");
  await expect
    .poll(() => sheetOf("logs-a"), patiently)
    .toMatch(/`logs → nowhere` reads logs-a.*out reads it.*CSAS_COPIED_\d+ reads it/s);
  await expect.poll(() => sheetOf("copy"), patiently).toMatch(/CSAS_COPIED_\d+ writes to it/);
  const needs = async () => (await page.get("api/overview")).needs.value!.map(({ text }) => text).join("\n");
  await expect.poll(needs, patiently).toMatch(/SQL job `logs → nowhere` fails and restarts: logs-a-0, offset 0/);
  await expect
    .poll(async () => (await page.get("api/connector", { name: "in" })).row.topics, patiently)
    .toEqual(["routed-lines"]);
});

test("a service that does not respond is named, and a topic is then not called unused", async () => {
  const userCount = async () => (await page.get("api/topic", { name: "spare" })).row.userCount;
  await expect.poll(userCount, patiently).toBe(0);
  await lab.stopService("sql");
  expect(await sheetOf("spare")).toContain("SQL jobs may be missing");
  await expect.poll(userCount, patiently).toBeNull();
  expect((await page.get("api/pipeline")).gaps).toContainEqual(expect.objectContaining({ code: "SERVICE_AWAY" }));
});

test("the services' own topics are known under other names too", async () => {
  const place = { bootstrapServers: lab.bootstrapServers, port: 0 };
  await using registry = await startRegistry({ ...place, properties: { "kafkastore.topic": "shapes" } });
  await fetch(`${registry.url}/subjects/s/versions`, { method: "POST", body: JSON.stringify({ schema: '"int"' }) });
  const topics = { "config.storage.topic": "c", "offset.storage.topic": "o", "status.storage.topic": "s" };
  await using connect = await startService(connectServiceOf(connectors), {
    ...place,
    properties: { "group.id": "second", ...topics },
  });
  const properties = { "schema.registry.url": registry.url, "blumfeld.connect.url": connect.url };
  await using web = await startConsole({ ...place, properties });
  const client = new ConsoleClient(web.url);
  await expect.poll(() => sheetOf("shapes", client), patiently).toContain("Schema Registry stores its state in shapes");
  for (const name of ["c", "connect-configs"])
    await expect.poll(() => sheetOf(name, client), patiently).toContain(`Kafka Connect stores its state in ${name}`);
});

test("a user sees neither the topics nor the groups of others", async () => {
  const cluster = await startSecuredCluster(["ann"]);
  onTestFinished(() => cluster.close());
  await cluster.admin.createTopics(["orders", "payroll"].map((name) => ({ name, partitions: 1 })));
  const offsets = ["orders", "payroll"].map((topic) => ({ topic, partition: 0, offset: 0 }));
  for (const group of ["billing", "audit"]) await cluster.admin.alterGroupOffsets(group, offsets);
  await cluster.add("allow ann read topic:orders", "allow ann read group:billing");
  const properties = { ...cluster.serviceProperties(), "blumfeld.connect.url": lab.urlOf("connect") };
  await using web = await startConsole({ bootstrapServers: cluster.broker.bootstrap, port: 0, properties });
  const client = new ConsoleClient(web.url);
  const login = await client.send("api/login", { user: "ann", password: passwordOf("ann") });
  client.cookie = login.headers.get("set-cookie")!.split(";")[0]!;
  const seen = async () => {
    const { gaps, nodes } = await client.get("api/pipeline");
    return [nodes.map(({ id }) => id).sort(), gaps.map(({ code }) => code)];
  };
  await expect.poll(seen, patiently).toEqual([["group billing", "topic orders"], ["FORBIDDEN"]]);
});
