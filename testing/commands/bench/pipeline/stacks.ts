// The two stacks that capture a table of orders and sum it by shop: Blumfeld, and Apache Kafka with Debezium and Kafka
// Streams. Both work exactly once and write JSON without schemas. All other settings are the defaults.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { descendantsOf } from "../../../support/kernel-sockets.ts";
import { startCommand } from "../../../support/service/started-command.ts";
import { until } from "../../../support/waiting.ts";
import { fetchDebezium } from "../../compat/cdc/debezium.ts";
import { databasePassword } from "../../compat/connect/databases.ts";
import { startWorker } from "../../compat/connect/workers.ts";
import { javaProgram } from "../../compat/runner/java.ts";
import { startProgram } from "../../compat/runner/process.ts";
import { startSubject } from "../subject.ts";

/** What computes the sums. The first two are Blumfeld's. */
export type Engine = "ksql" | "sql" | "java";

export interface StackPlan {
  readonly engine: Engine;
  readonly folder: string;
  readonly databasePort: number;
  /** One query writes each of these topics. */
  readonly outputs: readonly string[];
  /** The path of the program `blum`. */
  readonly blum: string;
  /** Takes what has to be stopped at the end, also if the start fails. */
  readonly defer: (stop: () => PromiseLike<unknown>) => void;
}

export interface Stack {
  readonly bootstrap: string;
  readonly pids: readonly number[];
}

const input = "shop.public.orders";
const json = "org.apache.kafka.connect.json.JsonConverter";

const captureConfig = ({ databasePort }: StackPlan) => ({
  "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
  "plugin.name": "pgoutput",
  "topic.prefix": "shop",
  "database.hostname": "127.0.0.1",
  "database.port": String(databasePort),
  "database.user": "postgres",
  "database.password": databasePassword,
  "database.dbname": "postgres",
  "key.converter": json,
  "key.converter.schemas.enable": "false",
  "value.converter": json,
  "value.converter.schemas.enable": "false",
});

const ksqlScript = (outputs: readonly string[]): string[] => [
  "SET 'auto.offset.reset' = 'earliest';",
  `CREATE STREAM orders (after STRUCT<id INT, shop STRING, cents INT>)
    WITH (kafka_topic = '${input}', value_format = 'JSON');`,
  ...outputs.map(
    (output) => `CREATE TABLE ${output} WITH (kafka_topic = '${output}')
      AS SELECT after->shop AS shop, SUM(after->cents) AS \`cents\` FROM orders GROUP BY after->shop;`,
  ),
];

const sqlScript = (bootstrap: string, outputs: readonly string[]): string[] => [
  `CREATE TABLE orders (id INT, shop STRING, cents INT) WITH (
    'connector' = 'kafka', 'properties.bootstrap.servers' = '${bootstrap}',
    'topic' = '${input}', 'format' = 'debezium-json', 'scan.startup.mode' = 'earliest-offset');`,
  ...outputs.flatMap((output) => [
    `CREATE TABLE ${output} (shop STRING, cents INT, PRIMARY KEY (shop) NOT ENFORCED) WITH (
      'connector' = 'upsert-kafka', 'properties.bootstrap.servers' = '${bootstrap}',
      'topic' = '${output}', 'key.format' = 'raw', 'value.format' = 'json');`,
    `INSERT INTO ${output} SELECT shop, SUM(cents) FROM orders GROUP BY shop;`,
  ]),
];

/** Creates the outputs, and waits until capture has created the input. */
async function prepareTopics(bootstrap: string, outputs: readonly string[]): Promise<void> {
  await using admin = new Admin({ bootstrapServers: bootstrap });
  for (const name of outputs) await admin.createTopic({ name, partitions: 1 });
  await until(async () => (await admin.listTopics()).some(({ name }) => name === input), { interval: 200 });
}

async function startBlumfeld(plan: StackPlan): Promise<Stack> {
  const { blum, defer, engine, folder, outputs } = plan;
  const command = await startCommand(blum, folder, ["--listen", "0", "--with", `connect,${engine}`]);
  defer(() => command.end("SIGTERM"));
  writeFileSync(join(folder, "shop.json"), JSON.stringify({ name: "shop", config: captureConfig(plan) }));
  await command.blum("connector", "create", "shop.json");
  await prepareTopics(command.bootstrap, outputs);
  if (engine === "ksql") await command.blum("ksql", ksqlScript(outputs).join("\n"));
  else await command.blum("sql", "--detach", sqlScript(command.bootstrap, outputs).join("\n"));
  return { bootstrap: command.bootstrap, pids: [command.pid, ...descendantsOf(command.pid)] };
}

async function startJava(plan: StackPlan): Promise<Stack> {
  const { defer, folder, outputs } = plan;
  const kafka = await startSubject("kafka");
  defer(() => kafka.stop());
  const { bootstrap } = kafka.broker;
  const properties = { "plugin.path": await fetchDebezium("postgres"), "exactly.once.source.support": "enabled" };
  const worker = await startWorker({ kind: "java", folder, bootstrap, group: "connect", properties });
  defer(() => worker[Symbol.asyncDispose]());
  await worker.ask("PUT", "/connectors/shop/config", { ...captureConfig(plan), "exactly.once.support": "required" });
  await prepareTopics(bootstrap, outputs);
  const { args, command } = await javaProgram(["pipeline-bench"], "PipelineMain", { streams: true, jvm: ["-Xmx512m"] });
  const words = [...args, bootstrap, join(folder, "state"), input, ...outputs];
  const streams = startProgram(command, words, { onLine: () => {} });
  defer(() => {
    streams.signal("SIGKILL");
    return streams.ended;
  });
  return { bootstrap, pids: [kafka.broker.pid, worker.pid, streams.pid] };
}

export const startStack = (plan: StackPlan): Promise<Stack> =>
  plan.engine === "java" ? startJava(plan) : startBlumfeld(plan);
