// Runs this project's versions of Kafka's tools by their names. The expected texts were printed by Apache Kafka 4.3's tools with the same arguments, except for
// values that the tests create. `npm run check -- compat kafka-tool-names` compares both directly with the same broker.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer } from "@blumfeld/client";
import { javaDoubleText } from "@blumfeld/core/java";
import { growthSetting, parseGrowths } from "@blumfeld/core/model";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { configPairs } from "./kafka-configs.ts";
import { Latencies } from "./latencies.ts";
import { partitionFilter } from "./offset-filters.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-tools-"));
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function tool(name: string, ...args: string[]): Promise<string> {
  return toolWith("", name, ...args);
}

async function toolWith(input: string, name: string, ...args: string[]): Promise<string> {
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  const { code, error, out } = await runBlumWith({ environment, input }, name, ...args);
  expect([code, code === 0 ? "" : error]).toEqual([0, ""]);
  return out;
}

test("kafka-topics, also with .sh", async () => {
  const create = ["--create", "--topic", "orders", "--partitions", "2", "--config", "retention.ms=7200000"];
  expect(await tool("kafka-topics", ...create)).toBe("Created topic orders.\n");
  expect(await tool("kafka-topics.sh", "--list")).toBe("orders\n");
  const described = await tool("kafka-topics", "--describe", "--topic", "ord.*");
  expect(described.replace(/TopicId: \S+/, "TopicId: ID")).toBe(
    [
      "Topic: orders\tTopicId: ID\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: min.insync.replicas=1,retention.ms=7200000",
      "\tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: ",
      "\tTopic: orders\tPartition: 1\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: \n",
    ].join("\n"),
  );
  const { code, error } = await runBlumWith(
    { environment: { BLUM_BOOTSTRAP: broker.bootstrap } },
    ...["kafka-topics", "--describe", "--topic", "nope"],
  );
  expect([code, error]).toEqual([1, "blum: Topic 'nope' does not exist as expected\n"]);
});

test("kafka-topics records a growth for later readers", async () => {
  await tool("kafka-topics", "--create", "--topic", "parcels", "--partitions", "1");
  await tool("kafka-topics", "--alter", "--topic", "parcels", "--partitions", "2");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const [described] = await admin.describeConfigs([{ type: "topic", name: "parcels" }], { keys: [growthSetting] });
  expect(parseGrowths(described!.entries[0]!.value!)).toMatchObject([{ parentCount: 1 }]);
  await tool("kafka-topics", "--delete", "--topic", "parcels");
});

test("kafka-configs of topics, and quotas", async () => {
  const topic = ["--entity-type", "topics", "--entity-name", "orders"];
  const set = ["--alter", "--add-config", "cleanup.policy=[compact,delete],segment.ms=100000"];
  expect(await tool("kafka-configs", ...topic, ...set)).toBe("Completed updating config for topic orders.\n");
  expect(await tool("kafka-configs", "--topic", "orders", "--describe")).toContain(
    "  cleanup.policy=compact,delete sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete, DEFAULT_CONFIG:log.cleanup.policy=delete}\n",
  );
  const client = ["--entity-type", "users", "--entity-name", "alice", "--entity-type", "clients", "--entity-default"];
  await tool("kafka-configs", ...client, "--alter", "--add-config", "producer_byte_rate=1024");
  expect(await tool("kafka-configs", "--user", "alice", "--client-defaults", "--describe")).toBe(
    "Quota configs for user-principal 'alice', the default client-id are producer_byte_rate=1024.0\n",
  );
  await tool("kafka-configs", "--topic", "orders", "--alter", "--delete-config", "cleanup.policy");
});

test("the console tools and a group's offsets", async () => {
  const reader = ["--reader-property", "parse.key=true", "--reader-property", "parse.headers=true"];
  const input = "h1:a,h2:b\tkey one\tvalue one\nh1:c\tkey one\tNULL\n";
  await toolWith(
    input,
    "kafka-console-producer",
    "--topic",
    "orders",
    ...reader,
    "--reader-property",
    "null.marker=NULL",
  );
  const group = ["--topic", "orders", "--group", "g", "--from-beginning", "--max-messages", "2"];
  const shown = ["print.key=true", "print.headers=true", "print.offset=true"].flatMap((one) => [
    "--formatter-property",
    one,
  ]);
  expect(await tool("kafka-console-consumer", ...group, ...shown)).toBe(
    "Offset:0\th1:a,h2:b\tkey one\tvalue one\nOffset:1\th1:c\tkey one\tnull\n",
  );
  const offsets = await tool("kafka-get-offsets", "--topic", "orders");
  // Both records have the same key and are in partition 0, which Java's clients choose for this key too.
  expect(offsets).toBe("orders:0:2\norders:1:0\n");
  const described = await tool("kafka-consumer-groups", "--describe", "--group", "g");
  expect(described).toMatch(
    /^\nGROUP {11}TOPIC {11}PARTITION {2}CURRENT-OFFSET {2}LOG-END-OFFSET {2}LAG {13}CONSUMER-ID {5}HOST {12}CLIENT-ID\n/,
  );
  expect(described).toMatch(/\ng {15}orders {10}[01] {10}2 {15}2 {15}0 {15}- {15}- {15}-\n/);
  const reset = await tool(
    "kafka-consumer-groups",
    "--reset-offsets",
    "--group",
    "g",
    "--topic",
    "orders",
    "--to-earliest",
    "--execute",
  );
  expect(reset).toBe(
    "\nGROUP           TOPIC           PARTITION  NEW-OFFSET\ng               orders          0          0\ng               orders          1          0\n",
  );
  expect(await tool("kafka-consumer-groups", "--delete", "--group", "g")).toBe(
    "Deletion of requested consumer groups ('g') was successful.\n",
  );
});

test("a group that reads some records at a time gets each of them once, whichever partitions they came from", async () => {
  await tool("kafka-topics", "--create", "--topic", "mails", "--partitions", "3");
  const values = Array.from({ length: 30 }, (_, at) => `${at}`);
  const keyed = ["--reader-property", "parse.key=true"];
  await toolWith(
    values.map((value) => `${value}\t${value}\n`).join(""),
    ...["kafka-console-producer", "--topic", "mails", ...keyed],
  );
  const group = ["--topic", "mails", "--group", "few", "--from-beginning"];
  const parts: string[] = [];
  for (const count of ["4", "11", "15"])
    parts.push(await tool("kafka-console-consumer", ...group, "--max-messages", count));
  expect(parts.map((part) => part.split("\n").length - 1)).toEqual([4, 11, 15]);
  const numbers = parts.join("").trim().split("\n").map(Number);
  expect(numbers.sort((one, other) => one - other)).toEqual(values.map(Number));
});

test("an application is reset when nobody is in it, or by force", async () => {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, groupId: "counter" });
  consumer.subscribe(["mails"]);
  while (consumer.assignment().length === 0) await consumer.poll(100);
  const args = ["kafka-streams-application-reset", "--application-id", "counter", "--input-topics", "mails"];
  const refused = await runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap } }, ...args);
  expect([refused.code, refused.error]).toEqual([1, expect.stringContaining("'counter' is still active")]);
  expect(await tool(args[0]!, ...args.slice(1), "--force")).toBe(
    [
      "Force deleting all active members in the group: counter",
      "Reset-offsets for input topics [mails]",
      "Following input topics offsets will be reset to (for consumer group counter)",
      ...[0, 1, 2].map((partition) => `Topic: mails Partition: ${partition} Offset: 0`),
      ...["Done.", "Deleting inferred internal topics []", "Done.", ""],
    ].join("\n"),
  );
});

test("an application is reset at the brokers that --bootstrap-server names", async () => {
  const args = ["kafka-streams-application-reset", "--application-id", "new", "--input-topics", "mails", "--dry-run"];
  const environment = { BLUM_BOOTSTRAP: "127.0.0.1:1" };
  const { code, out } = await runBlumWith(
    { environment },
    args[0]!,
    ...args.slice(1),
    "--bootstrap-server",
    broker.bootstrap,
  );
  expect([code, out]).toEqual([0, expect.stringContaining("Topic: mails Partition: 0 Offset: 0\n")]);
});

test("files of partitions: kafka-delete-records, and one that says nothing of use", async () => {
  const file = join(folder, "offsets.json");
  writeFileSync(
    file,
    JSON.stringify({ partitions: [0, 1].map((partition) => ({ topic: "orders", partition, offset: -1 })), version: 1 }),
  );
  const deleted = await tool("kafka-delete-records", "--offset-json-file", file);
  expect(deleted).toMatch(
    /^Executing records delete operation\nRecords delete operation completed:\npartition: orders-0\tlow_watermark: \d\n/,
  );
  writeFileSync(file, '{"partitions": [{"topic": "orders"}]}');
  const { code, error } = await runBlumWith({}, "kafka-delete-records", "--offset-json-file", file);
  expect(code).toBe(1);
  expect(error).toContain(`${file}: partitions[0] needs a topic and a partition number`);
});

test("how fast it goes, in Kafka's columns", async () => {
  await tool("kafka-topics", "--create", "--topic", "fast", "--partitions", "1");
  const produced = await tool(
    "kafka-producer-perf-test",
    "--topic",
    "fast",
    "--num-records",
    "2000",
    "--record-size",
    "100",
    "--throughput",
    "-1",
  );
  expect(produced).toMatch(
    /^2000 records sent, \d+\.\d{6} records\/sec \(\d+\.\d\d MB\/sec\), \d+\.\d\d ms avg latency, \d+\.\d\d ms max latency, \d+ ms 50th, \d+ ms 95th, \d+ ms 99th, \d+ ms 99\.9th\.\n$/,
  );
  const [titles, figures] = (await tool("kafka-consumer-perf-test", "--topic", "fast", "--num-records", "2000")).split(
    "\n",
  );
  const column = titles!.split(", ").indexOf("data.consumed.in.nMsg");
  expect(figures!.split(", ")[column]).toBe("2000");
  const events = (await tool("kafka-verifiable-producer", "--topic", "fast", "--max-messages", "3"))
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(
    events.filter(({ name }) => name === "producer_send_success").map(({ offset, value }) => [value, offset]),
  ).toEqual([
    ["0", 2000],
    ["1", 2001],
    ["2", 2002],
  ]);
});

test("what is called wrongly is told without a stack", async () => {
  const { code, error } = await runBlumWith({}, "kafka-topics", "--list", "--describe");
  expect([code, error]).toEqual([
    1,
    "blum: Command must include exactly one action: --list, --describe, --create, --alter, --delete\n      --help shows the options\n",
  ]);
});

test("values with commas, partitions, doubles and percentiles as Kafka's tools read and write them", () => {
  expect(configPairs("a=1,b=[x,y],c=[password=p,iterations=4096],d=")).toEqual([
    ["a", "1"],
    ["b", "x,y"],
    ["c", "password=p,iterations=4096"],
    ["d", ""],
  ]);
  const matches = partitionFilter("orders:0-2,pay.*:3,:7");
  const asked: [string, number][] = [
    ["orders", 1],
    ["orders", 2],
    ["payments", 3],
    ["payments", 4],
    ["other", 7],
  ];
  expect(asked.map(([topic, partition]) => matches(topic, partition))).toEqual([true, false, true, false, true]);
  // The expected texts are from Java 17's Double.toString.
  expect([1024, 50.5, 2e7, 0.0001, 12345678.9].map((value) => javaDoubleText(value))).toEqual([
    "1024.0",
    "50.5",
    "2.0E7",
    "1.0E-4",
    "1.23456789E7",
  ]);
  const latencies = new Latencies();
  for (let ms = 1; ms <= 100; ms++) latencies.add(ms);
  expect([latencies.percentileMs(0.5), latencies.percentileMs(0.99), latencies.maxMs, latencies.averageMs]).toEqual([
    51, 100, 100, 50.5,
  ]);
});
