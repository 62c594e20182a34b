// Tests several instances of the registry on a running cluster through HTTP: each answers all requests, one of them writes, and another takes over when that
// one stops.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startRegistry } from "./index.ts";

let broker: Subject;
const registries: RunningService[] = [];

const start = async (properties: Record<string, string> = {}): Promise<RunningService> => {
  const registry = await startRegistry({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { "kafkastore.timeout.ms": "10000", ...properties },
  });
  registries.push(registry);
  return registry;
};

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  await start();
  await start();
}, 2 * startMsMax);
afterAll(async () => {
  await Promise.all(registries.map((one) => one.close()));
  await broker?.close();
});

async function ask(registry: RunningService, method: string, path: string, body?: unknown): Promise<[number, unknown]> {
  const response = await fetch(registry.url + path, {
    method,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  return [response.status, text === "" ? null : JSON.parse(text)];
}

const schema = (type: string) => ({ schema: JSON.stringify(type) });

test("a registration at any instance is known there at once, and soon everywhere", async () => {
  const [one, other] = registries as [RunningService, RunningService];
  expect(await ask(one, "POST", "/subjects/a/versions", schema("int"))).toMatchObject([200, { id: 1 }]);
  expect(await ask(one, "GET", "/subjects/a/versions")).toEqual([200, [1]]);
  expect(await ask(other, "POST", "/subjects/b/versions", schema("long"))).toMatchObject([200, { id: 2 }]);
  expect(await ask(other, "GET", "/subjects/b/versions")).toEqual([200, [1]]);
  for (const registry of registries) {
    await expect.poll(() => ask(registry, "GET", "/subjects")).toEqual([200, ["a", "b"]]);
    expect(await ask(registry, "GET", "/schemas/ids/2/schema")).toEqual([200, "long"]);
  }
});

test("many who register the same schema at once get one id", async () => {
  const record = { schema: JSON.stringify({ type: "record", name: "R", fields: [] }) };
  const answers = await Promise.all(
    Array.from({ length: 64 }, (_, index) =>
      ask(registries[index % 2]!, "POST", `/subjects/c${index % 4}/versions`, record),
    ),
  );
  expect(new Set(answers.map(([status, body]) => `${status} ${(body as { id: number }).id}`)).size).toBe(1);
});

test("refusals keep their codes, also through an instance that forwards", async () => {
  for (const registry of registries) {
    expect(await ask(registry, "DELETE", "/subjects/none")).toMatchObject([404, { error_code: 40401 }]);
    expect(await ask(registry, "PUT", "/config", { compatibility: "x" })).toMatchObject([422, { error_code: 42203 }]);
  }
});

test("a path may name a context and have escaped slashes", async () => {
  const path = "/contexts/.other/subjects/google%2Fa.proto/versions";
  expect(await ask(registries[0]!, "POST", path, schema("int"))).toMatchObject([200, { id: 1 }]);
  expect(await ask(registries[0]!, "GET", "/contexts")).toEqual([200, [".", ".other"]]);
  expect(await ask(registries[0]!, "DELETE", "/contexts/.none")).toEqual([204, null]);
});

test("a new instance knows everything, whatever else is in the topic", async () => {
  const producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "_schemas", key: "foreign", value: Buffer.from([0, 1, 2]) });
  await producer.close();
  const third = await start({ "leader.eligibility": "false" });
  expect(await ask(third, "GET", "/subjects/a/versions/latest")).toMatchObject([200, { id: 1, version: 1 }]);
  const admin = new Admin({ bootstrapServers: broker.bootstrap });
  const [described] = await admin.describeConfigs([{ type: "topic", name: "_schemas" }], { keys: ["cleanup.policy"] });
  expect(described!.entries[0]!.value).toBe("compact");
  await admin.close();
});

test("a delete reaches keys that another registry wrote in another order", async () => {
  const topic = "_schemas_reordered";
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: topic, partitions: 1, configs: { "cleanup.policy": "compact" } });
  const schemaKey = (subject: string) => JSON.stringify({ subject, version: 1, magic: 1, keytype: "SCHEMA" });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send([
    { topic, key: schemaKey("old"), value: JSON.stringify({ id: 1, ...schema("int") }) },
    { topic, key: '{"subject":null,"magic":0,"keytype":"CONFIG"}', value: '{"compatibilityLevel":"NONE"}' },
    // An earlier release has deleted this one with its own spelling of the key, and without a record of the id.
    { topic, key: schemaKey("gone"), value: JSON.stringify({ id: 7, ...schema("long") }) },
    { topic, key: '{"keytype":"SCHEMA","subject":"gone","version":1,"magic":1}', value: null },
  ]);
  const properties = { "kafkastore.topic": topic, "schema.registry.group.id": "reordered" };
  await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0, properties });
  for (const path of ["/subjects/old", "/subjects/old?permanent=true", "/config"])
    expect((await ask(registry, "DELETE", path))[0]).toBe(200);
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_uncommitted" });
  await consumer.assignTopics([topic], "beginning");
  const latest = new Map<string, string | undefined>();
  for await (const { key, value } of consumer.messages({ until: "end" })) latest.set(String(key), value?.toString());
  expect([...latest.values()].filter((value) => value !== undefined)).toEqual([
    '{"context":".","idMax":7}',
    '{"subject":"old","version":1}',
  ]);
});

test("a properties file that people have works as it is, with the settings' earlier names", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-registry-"));
  const propertiesFile = join(folder, "schema-registry.properties");
  const lines = [
    "listeners=http://127.0.0.1:0",
    `kafkastore.bootstrap.servers=PLAINTEXT://${broker.bootstrap}`,
    "kafkastore.topic=_schemas_of_old",
    "schema.registry.group.id=old",
    "host.name=127.0.0.1",
    "debug=false",
    "kafkastore.topic.config.segment.bytes=2000000",
    "kafkastore.connection.url=zookeeper:2181",
    "avro.compatibility.level=full_transitive",
    "resource.extension.class=io.confluent.dekregistry.DekRegistryResourceExtension",
  ];
  writeFileSync(propertiesFile, lines.join("\n"));
  try {
    await using registry = await startRegistry({ propertiesFile });
    expect(await ask(registry, "GET", "/config")).toEqual([200, { compatibilityLevel: "FULL_TRANSITIVE" }]);
    expect(await ask(registry, "POST", "/subjects/a/versions", schema("int"))).toMatchObject([200, { id: 1 }]);
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    const [topic] = await admin.describeConfigs([{ type: "topic", name: "_schemas_of_old" }], {
      keys: ["segment.bytes"],
    });
    expect(topic!.entries[0]!.value).toBe("2000000");
    await expect(startRegistry({ propertiesFile, properties: { "metadata.encoder.secret": "x" } })).rejects.toThrow(
      "metadata.encoder.secret is not supported",
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("when the leader stops, another instance takes over and goes on with the ids", async () => {
  await registries.shift()!.close();
  const next = registries[0]!;
  const answer = await ask(next, "POST", "/subjects/d/versions", schema("double"));
  expect(answer).toMatchObject([200, { id: 4, version: 1 }]);
});
