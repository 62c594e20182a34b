// What a service's start costs after a short and after a long history of changes to the same 1,000 keys.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, type ClientOptions, Consumer, Producer } from "@blumfeld/client";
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
  notices: { service: "ksql", topic: `${ksqlPrefix}_notices`, keyOf: (name) => name },
};

const keyCount = 1000;
/** The changes are deletions, which every table can read. This header gives them a usual size. */
const headers = { padding: "x".repeat(200) };
const compactionMs = 2000;

const figures: Figure[] = [
  { name: "CPU time of a start after a short history", unit: "s", better: "lower" },
  { name: "after a long one", unit: "s", better: "lower" },
  { name: "further bytes read", unit: "MB", better: "lower" },
];

type Broker = Awaited<ReturnType<typeof startBrokerProcess>>;

const startService = ({ client, folder }: Broker, service: string) =>
  startBlum([service, "start", "--bootstrap", client.bootstrapServers, "--port", "0"], folder);

async function costOfStart(broker: Broker, service: string) {
  await using running = await startService(broker, service);
  const bytes = Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${running.pid}/io`, "utf8"))![1]);
  return { seconds: cpuSeconds(running.pid), bytes };
}

async function compareStarts(broker: Broker, service: string, addHistory: () => Promise<void>): Promise<number[]> {
  const short = await costOfStart(broker, service);
  await addHistory();
  const long = await costOfStart(broker, service);
  return [short.seconds, long.seconds, (long.bytes - short.bytes) / 1e6];
}

/** The topic exists before the service's first start, with the large segments that older releases have left. */
async function measureTable({ keyOf, service, topic }: Table): Promise<number[]> {
  await using broker = await startBrokerProcess();
  await using admin = new Admin(broker.client);
  await admin.createTopic({ name: topic, partitions: 1, configs: { "cleanup.policy": "compact" } });
  await using producer = new Producer(broker.client);
  const changes = Array.from({ length: keyCount }, (_, at) => ({ topic, key: keyOf(`${at}`), value: null, headers }));
  await producer.send(changes);
  await costOfStart(broker, service);
  return await compareStarts(broker, service, async () => {
    for (let round = 0; round < 200; round++) await producer.send(changes);
    await sleep(compactionMs);
  });
}

/** ksqlDB's commands are never compacted. The history is 10,000 statements that replace 50 streams. */
async function measureCommands(): Promise<number[]> {
  await using broker = await startBrokerProcess();
  {
    await using server = await startService(broker, "ksql");
    const statementOf = (at: number) =>
      `CREATE STREAM s${at} (id INT, name STRING) WITH (kafka_topic='in', partitions=1, value_format='JSON');`;
    const body = JSON.stringify({ ksql: Array.from({ length: 50 }, (_, at) => statementOf(at)).join("") });
    const response = await fetch(`${server.ready.url}/ksql`, {
      method: "POST",
      body,
      headers: { "content-type": "application/json" },
    });
    if (!response.ok) throw new Error(await response.text());
  }
  return await compareStarts(broker, "ksql", () => repeatCommands(broker.client, 10_000));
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
  measures.set("history-ksql", measureCommands);
  const names = [...measures.keys()];
  return {
    names,
    sets: { history: names },
    async *run(chosen) {
      for (const name of chosen) yield ownRows(name, figures, rounds, measures.get(name)!);
    },
  };
}
