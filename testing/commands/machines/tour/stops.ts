// The stops of the tour. Each uses a part of the installed packages, and compares what it reads with what it wrote.
import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin, Consumer, Producer, type ProducerOptions, string, topic } from "@blumfeld/client";
import { type Terminal, until } from "./terminal.ts";

type Cluster = Pick<Terminal, "bootstrapServers">;

const orders = (count: number, note = "Grüße"): string[] =>
  Array.from({ length: count }, (_, id) => JSON.stringify({ id, note }));

async function write(cluster: Cluster, name: string, values: string[], options: Partial<ProducerOptions> = {}) {
  await using producer = new Producer({ ...options, bootstrapServers: cluster.bootstrapServers });
  await Promise.all(values.map((value) => producer.send({ topic: name, key: "shop", value })));
}

/** The values of a topic from its beginning up to `last`. */
async function readUpTo({ bootstrapServers }: Cluster, name: string, last: string): Promise<string[]> {
  // Retention may remove the first records while they are read.
  await using consumer = new Consumer({ bootstrapServers, autoOffsetReset: "earliest" });
  await consumer.assignTopics([name], "beginning");
  const values: string[] = [];
  for await (const { value } of consumer) {
    values.push(String(value));
    if (values.at(-1) === last) break;
  }
  return values;
}

async function assertHas(cluster: Cluster, name: string, values: string[]): Promise<void> {
  assert.deepEqual(await readUpTo(cluster, name, values.at(-1)!), values, `the topic ${name} has other values`);
}

async function codecs(terminal: Terminal): Promise<void> {
  const names = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
  await terminal.start();
  for (const compression of names) await write(terminal, compression, orders(50, compression), { compression });
  await terminal.kill();
  await terminal.start();
  for (const name of names) await assertHas(terminal, name, orders(50, name));
}

async function cleanup(terminal: Terminal): Promise<void> {
  await terminal.start("--set", "log.retention.check.interval.ms=300", "--set", "log.cleaner.backoff.ms=300");
  const policies = { expired: { "retention.bytes": "1100000" }, compacted: { "cleanup.policy": "compact" } };
  const large = orders(40, "n".repeat(100_000));
  for (const [name, policy] of Object.entries(policies)) {
    await using admin = new Admin({ bootstrapServers: terminal.bootstrapServers });
    await admin.createTopic({ name, partitions: 1, configs: { ...policy, "segment.bytes": "1048576" } });
    await write(terminal, name, large);
    await until(`old records are ${name}`, async () => (await readUpTo(terminal, name, large.at(-1)!))[0] !== large[0]);
    // The removed segments are still open now, and Windows renames no folder with open files.
    await admin.deleteTopic(name);
    await admin.createTopic({ name, partitions: 1 });
    await write(terminal, name, orders(3));
  }
  await terminal.kill();
  await terminal.start();
  for (const name of Object.keys(policies)) await assertHas(terminal, name, orders(3));
}

async function names(terminal: Terminal): Promise<void> {
  await terminal.start();
  const topics = ["sales", "con", "nul.x", "dot."];
  for (const name of topics) await write(terminal, name, [name, "end"]);
  const twin = await terminal.attempt(["topic", "create", "SALES"]);
  if (twin.code === 0) {
    topics.push("SALES");
    await write(terminal, "SALES", ["SALES", "end"]);
  } else assert.match(twin.errors, /\bsales\b/, "the refusal does not name the other topic");
  await terminal.kill();
  await terminal.start();
  for (const name of topics) await assertHas(terminal, name, [name, "end"]);
}

async function commands(terminal: Terminal): Promise<void> {
  await terminal.start();
  await terminal.blum(["produce", "orders"], orders(100).join("\r\n"));
  assert.match(await terminal.blum(["sql", "SELECT SUM(id) FROM orders"]), /\b4950\b/);
  const backup = join(terminal.folder, "my backup");
  await terminal.blum(["backup", "start", backup, "--once"]);
  await terminal.blum(["restore", backup, "--topics", "orders", "--as", "restored", "--yes"]);
  const [original, restored] = await Promise.all(
    ["orders", "restored"].map((name) => terminal.blum(["consume", name, "-e"])),
  );
  assert.deepEqual(original!.trim().split(/\r?\n/), orders(100));
  assert.equal(restored, original);
}

async function services(terminal: Terminal): Promise<void> {
  await terminal.start("--with", "all");
  await write(terminal, "orders", orders(20));
  const pages = [
    ["Schema Registry", "/config", /BACKWARD/],
    ["REST Proxy", "/topics", /"orders"/],
    ["SQL gateway", "/v1/info", /productName/],
    ["ksqlDB", "/info", /KsqlServerInfo/],
    ["Web console", "/", /<script/],
  ] as const;
  for (const [title, path, wanted] of pages)
    assert.match(await (await fetch(terminal.addressOf(title) + path)).text(), wanted);
  await terminal.blum(["lake", "add", "orders", "--interval", "1"]);
  const table = `${terminal.addressOf("Iceberg catalog")}/v1/namespaces/lake/tables/orders`;
  await until("the lake has 20 rows", async () => (await (await fetch(table)).text()).includes('"total-records":"20"'));
}

async function cluster(terminal: Terminal): Promise<void> {
  await terminal.start("--brokers", "3");
  await using admin = new Admin({ bootstrapServers: terminal.bootstrapServers });
  await admin.createTopic({ name: "orders", partitions: 1, replicationFactor: 3 });
  await write(terminal, "orders", orders(50));
  await assertHas(terminal, "orders", orders(50));
}

async function logins(terminal: Terminal): Promise<void> {
  await terminal.start("--secure");
  const login = ["--command-config", join("blumfeld-data-secure", "app.properties")];
  await terminal.blum(["produce", "orders", ...login], "encrypted\n");
  assert.equal(await terminal.blum(["consume", "orders", "-e", ...login]), "encrypted\n");
}

async function libraries({ folder }: Terminal): Promise<void> {
  const { startCluster } = await import("@blumfeld/testkit");
  const { KafkaStreams, StreamsBuilder } = await import("@blumfeld/streams");
  await using kit = await startCluster();
  await kit.createTopic("totals", { isExactName: true });
  await write(kit, "orders", orders(30));
  const builder = new StreamsBuilder();
  const counts = builder.stream(topic("orders", string())).groupByKey().count();
  counts
    .toStream()
    .mapValues((count) => `${count} orders`)
    .to(topic("totals", string()));
  const { bootstrapServers } = kit;
  const options = { applicationId: "tour", bootstrapServers, commitIntervalMs: 100, stateDirectory: folder };
  const application = new KafkaStreams(builder.build(), options);
  await application.start();
  await readUpTo(kit, "totals", "30 orders");
  await application.close();
  assert.deepEqual(readdirSync(folder), ["tour"]);
  await application.cleanUp();
}

async function scripts(terminal: Terminal): Promise<void> {
  writeFileSync(join(terminal.folder, "package.json"), JSON.stringify({ scripts: { test: "node test.cjs" } }));
  const test = "console.log(process.env.BOOTSTRAP_SERVERS, process.argv[2]); process.exitCode = 7;";
  writeFileSync(join(terminal.folder, "test.cjs"), test);
  const { code, errors, out } = await terminal.attempt(["test", "--", "npm", "test", "--", "fish & chips"]);
  assert.match(out + errors, /^127\.0\.0\.1:\d+ fish & chips\r?$/m);
  assert.equal(code, 7);
}

export const stops = { codecs, cleanup, names, commands, services, cluster, logins, libraries, scripts };
export type StopName = keyof typeof stops;
