// The tables that SQL jobs, ksqlDB and Streams write give their current rows to other sessions and to the lake.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { Admin, createTableTopic, describeTable, int64Number, json, Producer, string } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { startKsql } from "@blumfeld/ksql";
import { KsqlClient } from "@blumfeld/ksql/client";
import { startRegistry } from "@blumfeld/registry";
import { SqlEngine } from "@blumfeld/sql/session";
import { tableConverter } from "@blumfeld/sql/table-converter";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { startBroker } from "blumfeld";
import { afterAll, expect, test, vi } from "vitest";
import { runBlumWith } from "../../support/run-blum.ts";
import { finalRows } from "../../support/sql-change-topics.ts";

const patience = { timeout: 30_000, interval: 500 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-live-tables-"));
const delays = { "group.initial.rebalance.delay.ms": 0, "group.streams.initial.rebalance.delay.ms": 0 };
const broker = await startBroker({ storage: "memory", port: 0, properties: delays });
const client = { bootstrapServers: broker.bootstrap };
const common = { ...client, port: 0 };
const registry = await startRegistry(common);
const catalog = await startCatalog({ ...common, properties: { warehouse: join(folder, "lake") } });
const neighbours = { "blumfeld.catalog.url": catalog.url, "schema.registry.url": registry.url };
const worker = await startConnect({ ...common, plugins: [...connectors, tableConverter], properties: neighbours });
const ksqlSettings = { "ksql.schema.registry.url": registry.url, "ksql.streams.auto.offset.reset": "earliest" };
const ksqlServer = await startKsql({ ...common, properties: ksqlSettings });
const ksql = new KsqlClient({ url: ksqlServer.url });
const warnings: string[] = [];
const engine = new SqlEngine({
  cluster: { "bootstrap.servers": broker.bootstrap },
  registry: { url: registry.url },
  onWarning: (text) => warnings.push(text),
});
const admin = new Admin(client);
const producer = new Producer(client);
afterAll(async () => {
  for (const part of [engine, admin, producer, ksqlServer, worker, catalog, registry, broker]) await part.close();
  rmSync(folder, { recursive: true });
});

const environment = {
  BLUM_BOOTSTRAP: broker.bootstrap,
  BLUM_CONNECT: worker.url,
  BLUM_CATALOG: catalog.url,
  BLUM_REGISTRY: registry.url,
};
async function blum(...args: string[]) {
  const run = await runBlumWith({ environment }, ...args);
  expect(run.code, run.error).toBe(0);
  return run;
}

/** Runs statements in a new session, and returns the rows and the warnings of the last one. */
async function run(...statements: string[]) {
  const settings = {
    "execution.runtime-mode": "batch",
    "table.dml-sync": "true",
    "table.local-time-zone": "UTC",
    "restart-strategy.type": "none",
  };
  const runner = engine.openRunner(new Map(Object.entries(settings)));
  for (const statement of statements.slice(0, -1)) await runner.execute(statement);
  const execution = await runner.execute(statements.at(-1)!);
  return { rows: (await finalRows(execution)).sort(), hints: execution.warnings };
}
const rows = async (...statements: string[]) => (await run(...statements)).rows;
const reaches = (expected: string[], ...statements: string[]) =>
  vi.waitFor(async () => expect(await rows(...statements)).toEqual(expected), patience);
const lake = `CREATE CATALOG c WITH ('type' = 'iceberg', 'catalog-type' = 'rest', 'uri' = '${catalog.url}')`;
const addToLake = (topic: string) =>
  blum("lake", "add", topic, "--table", `lake.${topic.toLowerCase()}`, "--interval", "0.3");

async function writeTotals(topic: string, more = "'value.format' = 'json'"): Promise<void> {
  await run(
    `CREATE TABLE t (shop STRING, total DECIMAL(9, 2), PRIMARY KEY (shop) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
      'topic' = '${topic}', 'properties.bootstrap.servers' = '${broker.bootstrap}', 'key.format' = 'json', ${more})`,
    "INSERT INTO t VALUES ('north', 10), ('south', 5)",
    "INSERT INTO t VALUES ('north', 30)",
  );
}
const totals = ["north | 30.00", "south | 5.00"];

test("a job's table has its rows, its history, and a copy in the lake", async () => {
  await writeTotals(
    "totals",
    `'value.format' = 'avro-confluent', 'value.fields-include' = 'EXCEPT_KEY',
    'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'totals'`,
  );
  await reaches(totals, "SELECT * FROM totals");
  expect((await run("SELECT * FROM totals")).hints).toEqual([]);
  expect(await describeTable(admin, "totals")).toMatchObject({ isCompacted: true, expires: false });
  expect(await run("SELECT * FROM `totals$records`")).toEqual({ rows: ["north | 10.00", ...totals], hints: [] });
  await expect(run("SELECT COUNT(record_offset) FROM totals")).rejects.toThrow("write `totals$records`");
  await expect(run("SELECT record_offset FROM `totals$rows`")).rejects.toThrow("record_offset");
  await addToLake("totals");
  await reaches(totals, lake, "SELECT * FROM c.lake.totals");
  await producer.send({ topic: "totals", key: '{"shop":"south"}', value: null });
  expect(await rows("INSERT INTO totals VALUES ('north', 31)", "SELECT * FROM totals")).toEqual(["north | 31.00"]);
  await reaches(["north | 31.00"], lake, "SELECT * FROM c.lake.totals");
});

test("a topic that had records keeps its meaning, and its readers get a hint", async () => {
  await producer.send({ topic: "older", key: '{"shop":"north"}', value: '{"shop":"north","total":1}' });
  await writeTotals("older");
  expect(await run("SELECT COUNT(*) FROM older")).toEqual({ rows: ["4"], hints: [expect.stringContaining("--unset")] });
  expect(await run("SELECT * FROM `older$rows`")).toEqual({
    rows: totals,
    hints: [expect.stringContaining("not compacted")],
  });
  await run("CREATE TABLE b (s STRING) WITH ('connector' = 'blackhole')", "INSERT INTO b SELECT shop FROM older");
  await vi.waitFor(() => expect(warnings.join()).toContain("older$rows"), patience);
  expect((await blum("lake", "add", "older", "--dry-run")).error).toContain("every version");
  await blum("topic", "alter", "older", "--unset", "blumfeld.table.read.as");
  await writeTotals("older");
  await reaches(totals, "SELECT * FROM older");
});

test("the definition follows a repartition and a backup, and ends with its topic", async () => {
  await writeTotals("moved");
  await blum("topic", "repartition", "moved", "wider", "--partitions", "3", "--partitioner", "murmur2");
  await reaches(totals, "SELECT * FROM wider");
  const backup = join(folder, "backup");
  await blum("backup", "start", backup, "--topics", "moved", "--once");
  await admin.deleteTopics(["moved", "wider"]);
  await admin.createTopic({ name: "wider" });
  await expect(run("SELECT * FROM `wider$rows`")).rejects.toThrow("not known as a table");
  await blum("restore", backup, "--topics", "moved", "--yes");
  await reaches(totals, "SELECT * FROM moved");
});

test.each(["JSON", "DELIMITED", "AVRO", "JSON_SR", "PROTOBUF", "PROTOBUF_NOSR"])(
  "ksqlDB's table in %s has its key and types",
  async (format) => {
    const name = `T_${format}`;
    await ksql.execute(`CREATE TABLE ${name} (k INT PRIMARY KEY, d DECIMAL(5, 2), t TIMESTAMP) WITH (kafka_topic='${name}', partitions=2, format='${format}');
    INSERT INTO ${name} VALUES (1, 1.25, '2020-01-01T00:00:00'); INSERT INTO ${name} VALUES (1, 2.50, '2026-03-01T12:00:00.123');`);
    expect(await rows(`SELECT K, D, T FROM ${name}`)).toEqual(["1 | 2.50 | 2026-03-01 12:00:00.123"]);
    await ksql.execute(`ALTER TABLE ${name} ADD COLUMN added STRING;`);
    expect((await describeTable(admin, name)).definition!.columns.at(-1)).toEqual({ name: "ADDED", type: "STRING" });
  },
);

test("ksqlDB's windowed tables have a row for each window", async () => {
  await admin.createTopic({ name: "SESSIONS" });
  await ksql.execute(`CREATE STREAM clicks (k STRING KEY, v INT) WITH (kafka_topic='clicks', partitions=1, value_format='JSON');
    CREATE TABLE tumbled WITH (format='AVRO') AS SELECT k, COUNT(*) n FROM clicks WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY k;
    CREATE TABLE sessions AS SELECT k, COUNT(*) n FROM clicks WINDOW SESSION (5 SECONDS) GROUP BY k;`);
  const baseMs = Math.floor(Date.now() / 1000) * 1000;
  const click = (ms: number) => producer.send({ topic: "clicks", key: "a", value: "{}", timestamp: baseMs + ms });
  const select = `SELECT K, WINDOWSTART - ${baseMs}, WINDOWEND - ${baseMs}, N FROM`;
  await click(1);
  await reaches(["a | 1 | 1 | 1"], `${select} SESSIONS`);
  await click(2);
  await click(1003);
  await reaches(["a | 1 | 1003 | 3"], `${select} SESSIONS`);
  const windows = ["a | 0 | 1000 | 2", "a | 1000 | 2000 | 1"];
  await reaches(windows, `${select} TUMBLED`);
  await addToLake("TUMBLED");
  await reaches(windows, lake, `${select} c.lake.tumbled`);
});

test("a ksqlDB table whose topic is created again still means its rows", async () => {
  await ksql.execute(`CREATE STREAM taps (k STRING KEY, v INT) WITH (kafka_topic='taps', partitions=1, value_format='JSON');
    CREATE TABLE tapped AS SELECT k, COUNT(*) n FROM taps GROUP BY k;`);
  await producer.send({ topic: "taps", key: "a", value: "{}" });
  await reaches(["a | 1"], "SELECT K, N FROM TAPPED");
  await admin.deleteTopics(["TAPPED"]);
  await admin.createTopic({ name: "TAPPED", partitions: 1 });
  await producer.send([2, 3].map((count) => ({ topic: "TAPPED", key: "a", value: `{"N":${count}}` })));
  await reaches(["a | 3"], "SELECT K, N FROM TAPPED");
});

test("the tables of a Streams application are known", async () => {
  await admin.createTopics(["words", "counts", "numbers"].map((name) => ({ name })));
  const builder = new StreamsBuilder();
  const counts = builder.stream("words", { key: string(), value: string() }).groupByKey().count();
  counts.toStream().to("counts", { value: int64Number() as never });
  counts.toStream().to("numbers", { key: json(), value: json() });
  counts
    .mapValues((n) => ({ n }))
    .toStream()
    .to("objects", { value: json() });
  await using streams = new KafkaStreams(builder.build(), {
    ...client,
    applicationId: "counter",
    stateDirectory: join(folder, "streams"),
    cacheBytesMax: 0,
  });
  await streams.start();
  await admin.createTopic({ name: "objects" });
  await producer.send(["a", "b", "a"].map((key) => ({ topic: "words", key, value: "v" })));
  for (const name of ["counts", "numbers", "objects"]) await reaches(["a | 2", "b | 1"], `SELECT * FROM ${name}`);
  await addToLake("objects");
  await reaches(["a | 2", "b | 1"], lake, "SELECT * FROM c.lake.objects");
});

test("a definition has the permissions of its topic's records", async () => {
  const properties = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  };
  await using guarded = await startBroker({ storage: "memory", port: 0, properties });
  await using user = new Admin({ bootstrapServers: guarded.bootstrap });
  const definition = { writer: "sql", columns: [], key: [], options: {} };
  await expect(user.createTopic({ name: "wrong", configs: { "blumfeld.table": "{}" } })).rejects.toThrow(
    "not a valid table definition",
  );
  for (const name of ["read", "write", "describe"]) {
    await createTableTopic(user, { name }, definition);
    await blum("acl", "add", "allow", "User:ANONYMOUS", name, `topic:${name}`, "-b", guarded.bootstrap);
    const others = () => user.describeConfigs([{ type: "topic", name }], { keys: ["blumfeld.table", "segment.ms"] });
    await vi.waitFor(async () => expect((await others())[0]!.error?.code).toBe("TOPIC_AUTHORIZATION_FAILED"), patience);
    expect((await describeTable(user, name)).definition).toEqual(name === "describe" ? null : definition);
  }
});
