// Tests the packages as users get them: installed by npm in a separate folder, type-checked with strict programs, and run.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { mustRun } from "@blumfeld/testing/commands/compat/runner/process.ts";
import { developerProject, installMsMax } from "@blumfeld/testing/support/installed-packages.ts";
import { installed, printedBy, typeErrors, withoutTypes, writeInto } from "@blumfeld/testing/support/user-programs.ts";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { publishedPackages, version } from "./packages.ts";

const program = `import { Consumer, KafkaError, Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";

const broker = await startBroker({ storage: "memory", port: 0 });
const producer = new Producer({ bootstrapServers: broker.bootstrap });
for (const value of ["one", "two"]) await producer.send({ topic: "orders", key: "k", value });
await producer.close();
const consumer = new Consumer({ bootstrapServers: broker.bootstrap, autoOffsetReset: "earliest" });
await consumer.assign([{ topic: "orders", partition: 0 }]);
const seen: string[] = [];
for await (const message of consumer) {
  seen.push(String(message.value));
  if (seen.length === 2) break;
}
await consumer.close();
await broker.close();
console.log(seen.join(","), new Error() instanceof KafkaError);
`;

/** A program written for kafkajs, to test that it also runs with @blumfeld/kafkajs installed under that name. */
const kafkajsProgram = `import kafkajs, { type EachMessagePayload } from "kafkajs";
import { startBroker } from "blumfeld";

const { CompressionTypes, Kafka, logLevel } = kafkajs;
const broker = await startBroker({ storage: "memory", port: 0 });
const kafka = new Kafka({ brokers: [broker.bootstrap], logLevel: logLevel.NOTHING });
const producer = kafka.producer();
await producer.connect();
await producer.send({ topic: "orders", compression: CompressionTypes.ZSTD, messages: [{ value: "one" }, { value: "two" }] });
await producer.disconnect();
const consumer = kafka.consumer({ groupId: "readers" });
await consumer.connect();
await consumer.subscribe({ topic: "orders", fromBeginning: true });
const seen: string[] = [];
await new Promise<void>((resolve) => {
  const eachMessage = async ({ message }: EachMessagePayload) => {
    seen.push(String(message.value));
    if (seen.length === 2) resolve();
  };
  void consumer.run({ eachMessage });
});
await consumer.disconnect();
await broker.close();
console.log(seen.join(","));
`;

const testProgram = `import type { Producer } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testkit";
import { assertContainsRecord } from "@blumfeld/testkit/assert";

async function placeOrder(producer: Producer, topic: string): Promise<void> {
  await producer.send({ topic, key: "42", value: JSON.stringify({ amount: 3, unit: "apples" }) });
}

const cluster = await startCluster();
const topic = await cluster.createTopic("orders");
const fault = cluster.fault.error({ api: "Produce", error: "NOT_LEADER_OR_FOLLOWER" });
const full = cluster.disk.fill();
full.heal();
await placeOrder(cluster.producer(), topic.name);
await assertContainsRecord(topic, { key: "42", value: { amount: 3 } });
await cluster.close();
console.log("struck", fault.struckCount);
`;

const schemaProgram = `import { Consumer, Producer, type Serde, topic } from "@blumfeld/client";
import { avro, jsonSchema, protobuf, RegistryClient } from "@blumfeld/schema-registry";

interface Order { readonly id: number; readonly note: string }
const [bootstrapServers = "", url = ""] = process.argv.slice(2);
const registry = new RegistryClient({ url });
const fields = [{ name: "id", type: "int" }, { name: "note", type: "string" }];
const properties = { id: { type: "integer" }, note: { type: "string" } };
const serdes: Serde<Order>[] = [
  avro<Order>({ registry, schema: JSON.stringify({ type: "record", name: "Order", fields }) }),
  protobuf<Order>({ registry, schema: 'syntax = "proto3"; message Order { int32 id = 1; string note = 2; }' }),
  jsonSchema<Order>({ registry, schema: JSON.stringify({ type: "object", properties }) }),
];
const producer = new Producer({ bootstrapServers });
const consumer = new Consumer({ bootstrapServers });
for (const [id, serde] of serdes.entries()) {
  const orders = topic<Order>("orders-" + id, serde);
  await producer.send({ topic: orders, key: "k", value: { id, note: serde.name } });
  await consumer.assignTopics([orders], "beginning");
  for await (const { value } of orders.messages(consumer.messages({ until: "end" }))) console.log(value.id, value.note);
}
await producer.close();
await consumer.close();
console.log((await registry.subjects()).join());
`;

const streamsProgram = `import { Admin, int64Number, string } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { TopologyTestDriver } from "@blumfeld/streams/test-driver";
import { startBroker } from "blumfeld";

const text = { key: string(), value: string() };
const builder = new StreamsBuilder();
builder.stream("words", text).groupBy((_key, word) => word, text).count().toStream().to("counts");
const topology = builder.build();
const driver = new TopologyTestDriver(topology);
driver.createInputTopic("words", text).pipeInput("k", "apple");
const counted = driver.createOutputTopic("counts", { key: string(), value: int64Number() }).readKeyValue();

const broker = await startBroker({ storage: "memory", port: 0, properties: { "group.streams.initial.rebalance.delay.ms": 0 } });
const admin = new Admin({ bootstrapServers: broker.bootstrap });
for (const name of ["words", "counts"]) await admin.createTopic({ name, partitions: 1 });
await admin.close();
const app = new KafkaStreams(topology, { applicationId: "words", bootstrapServers: broker.bootstrap, stateDirectory: "state" });
const running = new Promise<void>((resolve) => app.onStateChange((state) => state === "running" && resolve()));
await app.start();
await running;
await app.close();
await broker.close();
console.log(counted.key, counted.value, app.state);
`;

/** A program that uses a codec with a native module, which a bundler cannot include. */
const bundledProgram = `import { Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { Kafka } from "kafkajs";
async function main() {
  const broker = await startBroker({ storage: "memory", port: 0 });
  const producer = new Producer({ bootstrapServers: broker.bootstrap, compression: "snappy" });
  await producer.send({ topic: "orders", value: "one" });
  await producer.close();
  const admin = new Kafka({ brokers: [broker.bootstrap], logLevel: 0 }).admin();
  await admin.connect();
  console.log((await admin.listTopics()).join());
  await admin.disconnect();
  await broker.close();
}
void main();
`;

/** Gives the connectors to the other packages that take them, each of which has its own copy of their types. */
const connectorsProgram = `import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { SqlEngine } from "@blumfeld/sql";
import { startSqlGateway } from "@blumfeld/sql/server";
import type { ClientOptions } from "@blumfeld/client";
declare const client: ClientOptions;
await startConnect({ client, plugins: connectors });
await startSqlGateway({ client, connectors });
new SqlEngine({ ofConnect: connectors });
`;

/** The entries that need no test runner. */
const entryNames = publishedPackages
  .flatMap(({ entries, name }) => Object.keys(entries).map((as) => name + as.slice(1)))
  .filter((name) => !/\/(vitest|jest)$/.test(name));

let folder: string;

beforeAll(async () => {
  folder = await developerProject();
}, installMsMax);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function typeCheck(files: Readonly<Record<string, string>>, ...flags: string[]): Promise<string[]> {
  writeInto(folder, files);
  return typeErrors(folder, Object.keys(files), ...flags);
}

function printedByProgram(text: string, ...args: string[]): Promise<string> {
  writeInto(folder, { "program.mjs": withoutTypes(text) });
  return printedBy(folder, ["program.mjs", ...args]);
}

test("strict programs compile against the declarations, all of which are checked too; wrong fields do not", {
  timeout: 600_000,
}, async () => {
  const errors = await typeCheck({
    "program.ts": program,
    "kafkajs-program.ts": kafkajsProgram,
    "schemas.ts": schemaProgram,
    "streams.ts": streamsProgram,
    "kit.ts": testProgram,
    "connectors.ts": connectorsProgram,
    "entries.ts": entryNames.map((name, at) => `export * as entry${at} from "${name}";\n`).join(""),
    "wrong.ts": `import { Producer } from "@blumfeld/client";\nnew Producer({ bootstrapServer: "127.0.0.1:9092" });\n`,
    "schemas-wrong.ts": schemaProgram.replace("{ id, note:", "{ id, nota:"),
  });
  expect(errors).toEqual([
    expect.stringMatching(/^schemas-wrong\.ts\(18,63\): error TS2769.*'nota' does not exist/s),
    expect.stringMatching(/^wrong\.ts.*bootstrapServer/),
  ]);
});

test.each([
  ["the client and the broker", program, "one,two false\n"],
  ["kafkajs, with the package under that name", kafkajsProgram, "one,two\n"],
  ["a streams application and its test", streamsProgram, "apple 1 closed\n"],
  ["the test kit", testProgram, "struck 1\n"],
])("a program runs: %s", async (_name, text, output) => {
  expect(await printedByProgram(text)).toBe(output);
});

test("the command runs", async () => {
  expect(await mustRun("npx", ["--no", "--", "blum", "--version"], { cwd: folder })).toContain(version);
});

test("an older program gets kafkajs by require, and nothing else", async () => {
  const program = 'const kafkajs = require("kafkajs"); console.log(typeof kafkajs.Kafka, "__esModule" in kafkajs);';
  expect(await printedBy(folder, ["-e", program])).toBe("function false\n");
});

test.each(["cjs", "esm"] as const)("a program bundled as %s runs", async (format) => {
  writeInto(folder, { "bundled.ts": bundledProgram });
  const outfile = join(folder, `bundled.${format === "cjs" ? "cjs" : "mjs"}`);
  await build({ entryPoints: [join(folder, "bundled.ts")], bundle: true, platform: "node", format, outfile });
  expect(await printedBy(folder, [outfile])).toBe("orders\n");
});

test("a CommonJS program gets the classes that modules have", async () => {
  const program = `const client = require("@blumfeld/client");
require("blumfeld"); require("@blumfeld/testkit"); require("@blumfeld/testkit/jest");
import("@blumfeld/client").then(({ KafkaError }) => console.log(KafkaError === client.KafkaError));`;
  expect(await printedBy(folder, ["-e", program])).toBe("true\n");
});

test("serializers with a Schema Registry run", async () => {
  await using broker = await installed(folder, "blumfeld").startBroker({ storage: "memory", port: 0 });
  const { startRegistry } = installed(folder, "@blumfeld/schema-registry/server");
  await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  expect(await (await fetch(`${registry.url}/subjects`)).text()).toBe("[]");
  expect(await printedByProgram(schemaProgram, broker.bootstrap, registry.url)).toBe(
    "0 avro\n1 protobuf\n2 JSON Schema\norders-0-value,orders-1-value,orders-2-value\n",
  );
});

/**
 * Loads each package's CommonJS copy, which package.json names under the export condition `require`. Jest uses this copy. Node.js does not, because it prefers
 * the condition `module-sync`, which Jest does not know.
 */
test.each(publishedPackages.filter(({ isCommonJsOnly }) => isCommonJsOnly !== true))(
  "$name has a CommonJS copy for programs that cannot require modules",
  async ({ name }) => {
    const directory = join(folder, "node_modules", name);
    const { exports } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    const program = `console.log(Object.keys(require(${JSON.stringify(join(directory, exports["."].require.default))})).length > 0)`;
    expect(await printedBy(folder, ["--no-experimental-require-module", "-e", program])).toBe("true\n");
  },
);

test.each([
  ["commonjs", "node10"],
  ["node16", "node16"],
  ["esnext", "bundler"],
])("the types are found under --module %s --moduleResolution %s", { timeout: 300_000 }, async (module, resolution) => {
  const more = ["--module", module, "--moduleResolution", resolution, "--skipLibCheck"];
  expect(await typeCheck({ "bundled.ts": bundledProgram }, ...more)).toEqual([]);
});

test("Vitest's expect knows the matchers by their types", { timeout: 300_000 }, async () => {
  const programOf = (field: string): string => `import { startCluster } from "@blumfeld/testkit";
import "@blumfeld/testkit/vitest";
import { expect } from "vitest";
const topic = await (await startCluster()).createTopic();
await expect(topic).toContainRecord({ ${field}: "42" });
`;
  const errors = await typeCheck({ "matchers.ts": programOf("key"), "kee.ts": programOf("kee") }, "--skipLibCheck");
  expect(errors).toEqual([expect.stringMatching(/^kee\.ts.*'kee'/)]);
});
