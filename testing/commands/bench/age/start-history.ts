// What a service's start costs after a short and after a long history of changes to the same 1,000 keys.

import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, type ClientOptions, Consumer, Producer } from "@blumfeld/client";
import { GatewayClient } from "@blumfeld/sql/client";
import type { Figure } from "../measure.ts";
import { cpuSeconds } from "../process-figures.ts";
import { ownRows } from "../rounds.ts";
import type { Suite } from "../suite.ts";
import { startBlum, startBrokerProcess } from "./broker-process.ts";

interface Table {
  readonly service: string;
  readonly topic: string;
  keyOf(name: string): string;
}

const ksqlPrefix = "_confluent-ksql-default__blumfeld";
const tables: Readonly<Record<string, Table>> = {
  registry: {
    service: "registry",
    topic: "_schemas",
    keyOf: (subject) => JSON.stringify({ keytype: "CONFIG", subject, magic: 0 }),
  },
  connect: { service: "connect", topic: "connect-offsets", keyOf: (file) => JSON.stringify(["files", { file }]) },
  mqtt: { service: "mqtt", topic: "_mqtt_retained", keyOf: (name) => `devices/${name}` },
  catalog: { service: "catalog", topic: "_catalog", keyOf: (name) => JSON.stringify(["namespace", name]) },
  balancer: { service: "balancer", topic: "_balancer", keyOf: (name) => `finished/${name}` },
  statuses: { service: "connect", topic: "connect-status", keyOf: (name) => `status-connector-${name}` },
};

const keyCount = 1000;
const longRounds = 200;
/** The changes are deletions, which every table can read. This header gives them a usual size. */
const headers = { padding: "x".repeat(200) };
const compactionMs = 2000;

const figures: Figure[] = [
  { name: "CPU time of a start after a short history", unit: "s", better: "lower" },
  { name: "after a long one", unit: "s", better: "lower" },
  { name: "further bytes read", unit: "MB", better: "lower" },
];

type Broker = Awaited<ReturnType<typeof startBrokerProcess>>;

/** Without a folder, jobs end with the gateway. */
const sqlFlags = ["--set", "state.dir=jobs"];

const startService = ({ client, folder }: Broker, service: string) =>
  startBlum(
    [service, "start", "--bootstrap", client.bootstrapServers, "--port", "0", ...(service === "sql" ? sqlFlags : [])],
    folder,
  );

/** `resume` waits for work that begins only when the service is ready. */
async function costOf(starting: ReturnType<typeof startBlum>, resume?: () => Promise<void>) {
  await using running = await starting;
  await resume?.();
  const bytes = Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${running.pid}/io`, "utf8"))![1]);
  return { seconds: cpuSeconds(running.pid), bytes };
}

async function compareStarts(
  start: () => ReturnType<typeof costOf>,
  addHistory: () => Promise<unknown>,
): Promise<number[]> {
  const short = await start();
  await addHistory();
  const long = await start();
  return [short.seconds, long.seconds, (long.bytes - short.bytes) / 1e6];
}

async function changeKeys(
  client: ClientOptions,
  { keyOf, topic }: Omit<Table, "service">,
  rounds: number,
): Promise<void> {
  await using producer = new Producer(client);
  const changes = Array.from({ length: keyCount }, (_, at) => ({ topic, key: keyOf(`${at}`), value: null, headers }));
  for (let round = 0; round < rounds; round++) await producer.send(changes);
  await sleep(compactionMs);
}

/** The topic exists before the service's first start, with the large segments that older releases have left. */
async function measureTable(table: Table): Promise<number[]> {
  await using broker = await startBrokerProcess();
  await using admin = new Admin(broker.client);
  await admin.createTopic({ name: table.topic, partitions: 1, configs: { "cleanup.policy": "compact" } });
  await changeKeys(broker.client, table, 1);
  const start = () => costOf(startService(broker, table.service));
  await start();
  return await compareStarts(start, () => changeKeys(broker.client, table, longRounds));
}

async function measureStandby(): Promise<number[]> {
  await using source = await startBrokerProcess();
  await using target = await startBrokerProcess();
  const clusters = ["--from", source.client.bootstrapServers, "--bootstrap", target.client.bootstrapServers];
  const start = () => costOf(startBlum(["standby", "start", ...clusters], target.folder));
  await start();
  const table = { topic: "_standby", keyOf: (name: string) => `acl/${name}` };
  return await compareStarts(start, () => changeKeys(target.client, table, longRounds));
}

/** A query counts the rows of each key. Its start lasts until it has counted a new row. */
async function measureCounting(
  service: string,
  create: (url: string, bootstrap: string) => Promise<void>,
): Promise<number[]> {
  await using broker = await startBrokerProcess();
  await using admin = new Admin(broker.client);
  await admin.createTopics(["in", "out"].map((name) => ({ name, partitions: 1 })));
  await using producer = new Producer(broker.client);
  await using consumer = new Consumer(broker.client);
  await consumer.assignTopics(["out"], "beginning");
  const rowOf = (id: string) => ({ topic: "in", key: id, value: JSON.stringify({ id }) });
  const rows = Array.from({ length: keyCount }, (_, at) => rowOf(`${at}`));
  const count = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) await producer.send(rows);
    const last = randomUUID();
    await producer.send(rowOf(last));
    const signal = AbortSignal.timeout(300_000);
    while (!(await consumer.poll(1000, { signal })).some((message) => message.keyText() === last));
  };
  {
    await using server = await startService(broker, service);
    await create(server.ready.url, broker.client.bootstrapServers);
    await count(1);
  }
  const run = (rounds: number) => () => costOf(startService(broker, service), () => count(rounds));
  return await compareStarts(run(0), () => run(longRounds)().then(() => sleep(compactionMs)));
}

async function runKsql(url: string, ksql: string): Promise<void> {
  // Without a cache, each row leaves a record in the changelog.
  const streamsProperties = { "auto.offset.reset": "earliest", "cache.max.bytes.buffering": "0" };
  const body = JSON.stringify({ ksql, streamsProperties });
  const response = await fetch(`${url}/ksql`, {
    method: "POST",
    body,
    headers: { "content-type": "application/json" },
  });
  if (!response.ok) throw new Error(await response.text());
}

const countInKsql = `CREATE STREAM s (id STRING KEY, more INT) WITH (kafka_topic='in', value_format='JSON');
CREATE TABLE t WITH (kafka_topic='out') AS SELECT id, COUNT(*) FROM s GROUP BY id;`;

async function countInSql(url: string, bootstrap: string): Promise<void> {
  const kafka = `'properties.bootstrap.servers' = '${bootstrap}', 'value.format' = 'json'`;
  const statements = [
    `CREATE TABLE s (id STRING)
    WITH ('connector' = 'kafka', 'topic' = 'in', 'scan.startup.mode' = 'earliest-offset', ${kafka})`,
    `CREATE TABLE t (id STRING PRIMARY KEY NOT ENFORCED, n BIGINT)
    WITH ('connector' = 'upsert-kafka', 'topic' = 'out', 'key.format' = 'raw', ${kafka})`,
    "INSERT INTO t SELECT id, COUNT(*) FROM s GROUP BY id",
  ];
  const session = await GatewayClient.open({ url }, { "execution.checkpointing.interval": "100 ms" });
  for (const statement of statements) for await (const _ of session.run(statement));
  await session.close();
}

/** The history is 10,000 statements that replace 50 streams. A server sees them, as it does all real statements. */
async function measureCommands(): Promise<number[]> {
  await using broker = await startBrokerProcess();
  {
    await using server = await startService(broker, "ksql");
    const statementOf = (at: number) =>
      `CREATE STREAM s${at} (id INT, name STRING) WITH (kafka_topic='in', partitions=1, value_format='JSON');`;
    await runKsql(server.ready.url, Array.from({ length: 50 }, (_, at) => statementOf(at)).join(""));
  }
  return await compareStarts(
    () => costOf(startService(broker, "ksql")),
    async () => {
      await repeatCommands(broker.client, 10_000);
      await using server = await startService(broker, "ksql");
      await runKsql(server.ready.url, "DROP STREAM s0;");
    },
  );
}

async function repeatCommands(client: ClientOptions, count: number): Promise<void> {
  const topic = `${ksqlPrefix}_commands`;
  await using consumer = new Consumer(client);
  await consumer.assignTopics([topic], "beginning");
  const commands = (await consumer.poll(30_000)).map((message) => JSON.parse(message.valueText()!) as object);
  const commandAt = (at: number) => ({ ...commands[at % commands.length], after: commands.length - 1 + at });
  await using producer = new Producer(client);
  await producer.send(Array.from({ length: count }, (_, at) => ({ topic, value: JSON.stringify(commandAt(at)) })));
}

export function historySuite(rounds: number): Suite {
  const measures = new Map(
    Object.entries(tables).map(([name, table]) => [`history-${name}`, () => measureTable(table)]),
  );
  measures.set("history-standby", measureStandby);
  measures.set("history-sql", () => measureCounting("sql", countInSql));
  measures.set("history-ksql", () => measureCounting("ksql", (url) => runKsql(url, countInKsql)));
  measures.set("history-commands", measureCommands);
  const names = [...measures.keys()];
  return {
    names,
    sets: { history: names },
    async *run(chosen) {
      for (const name of chosen) yield ownRows(name, figures, rounds, measures.get(name)!);
    },
  };
}
