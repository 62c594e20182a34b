// Runs `blum connector` against a worker with the built-in connectors, with files like those that users write.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { defineSource, high, password, pluginSetting, startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";

vi.setConfig({ testTimeout: 300_000 });
const soon = { timeout: 180_000, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-connector-"));
const asText = "org.apache.kafka.connect.storage.StringConverter";
let broker: Subject;
let worker: Awaited<ReturnType<typeof startConnect>>;
let producer: Producer;
let admin: Admin;

/** A source whose system refuses the login, and repeats the password in its error. */
const refusedSource = defineSource({
  kind: "source",
  name: "RefusedSource",
  version: "1",
  settings: { password: pluginSetting(password(null, high), "The password.") },
  start: () => ({ taskConfigs: () => [{}] }),
  startTask({ logger, settings }) {
    logger.warn({ reason: `${settings.get("password")} has expired` }, "the login is old");
    throw new Error(`no login with ${settings.get("password")}`);
  },
});

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  worker = await startConnect({
    plugins: [...connectors, refusedSource],
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "key.converter": asText,
      "value.converter": asText,
      "offset.flush.interval.ms": 100,
      "offset.storage.partitions": 1,
      "config.providers": "file",
      "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
    },
  });
  await vi.waitFor(async () => expect((await fetch(`${worker.url}/health`)).status).toBe(200), soon);
}, startMsMax);
afterEach(() => {
  process.exitCode = undefined;
});
afterAll(async () => {
  await Promise.all([worker.close(), producer.close(), admin.close()]);
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Runs the command, and returns all that it has printed. */
async function connector(...args: string[]): Promise<string> {
  const { error, out } = await runBlumWith({ environment: { BLUM_CONNECT: worker.url } }, "connector", ...args);
  return out + error;
}

const prints = (args: readonly string[], wanted: RegExp): Promise<void> =>
  vi.waitFor(async () => expect(await connector(...args)).toMatch(wanted), soon);

function fileOf(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const jsonFile = (name: string, config: object): string => fileOf(`${name}.json`, JSON.stringify({ name, config }));
const topicNames = async (): Promise<string[]> => (await admin.listTopics()).map(({ name }) => name).sort();

test("a connector from a file of Windows is created, shown, paused, reset and deleted", async () => {
  const lines = ["name=lines", "connector.class=FileStreamSource", "topic=lines", `file=${fileOf("in.txt", "a\nb\n")}`];
  const file = fileOf("lines.properties", `\uFEFF${lines.join("\r\n")}\r\n`);
  expect(await connector("plugins")).toMatch(/source +org\.apache\.kafka\.connect\.file\.FileStreamSourceConnector/);
  expect(await connector("validate", file)).toBe(`${file}: valid\n`);
  expect(await connector("create", file)).toBe("created lines\n");
  await prints(["offsets", "lines"], /position=4/);
  expect(await connector("create", file)).toBe("changed lines\n");
  await prints(["list"], /lines +source +RUNNING +1 +0/);
  expect(await connector("restart", "lines")).toBe("restarted lines\n");
  await connector("pause", "lines");
  await prints(["status", "lines"], /task 0 +PAUSED/);
  expect(await connector("offsets", "lines", "--reset")).toContain("STOPPED");
  await connector("stop", "lines");
  await prints(["offsets", "lines", "--reset"], /deleted the offsets of lines/);
  expect(await connector("offsets", "lines", "--json")).toBe("[]\n");
  expect(await connector("delete", "lines")).toBe("deleted lines\n");
});

test("status and logs tell why a task fails, without its password", async () => {
  const secrets = fileOf("secrets.properties", "password=open sesame\nrestarts=0\n");
  const config = { "connector.class": "RefusedSource", password: `\${file:${secrets}:password}` };
  const file = jsonFile("refused", { ...config, "blumfeld.task.restarts.max": `\${file:${secrets}:restarts}` });
  expect(await connector("create", file, "--dry-run")).toContain("could not be tried: no login with [hidden]");
  expect(await connector("create", file)).toBe("created refused\n");
  await prints(["status", "refused"], /task 0 +FAILED[\s\S]*no login with \[hidden\]/);
  const logs = await connector("logs", "refused");
  expect(logs).toContain("warn task 0: the login is old: [hidden] has expired");
  expect(logs).not.toContain("sesame");
});

test("a record is not skipped because the Schema Registry is away", async () => {
  let isAway = true;
  await using registry = await startHttpServer((_, response) => {
    response.writeHead(isAway ? 503 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify({ schema: '"string"' }));
  });
  // The id 1 of a schema, and the text "hi" in Avro.
  await producer.send({ topic: "greetings", value: Buffer.from([0, 0, 0, 0, 1, 4, 104, 105]) });
  const output = join(folder, "greetings.txt");
  const file = jsonFile("greetings", {
    "connector.class": "FileStreamSink",
    topics: "greetings",
    file: output,
    "value.converter": "io.confluent.connect.avro.AvroConverter",
    "value.converter.schema.registry.url": registry.url,
    "errors.tolerance": "all",
  });
  await connector("create", file);
  await prints(["logs", "greetings"], /the task waits[\s\S]*greetings-0 at offset 0 cannot be converted now/);
  await prints(["status", "greetings"], /Waits for the other system/);
  isAway = false;
  await vi.waitFor(() => expect(readFileSync(output, "utf8")).toBe("hi\n"), soon);
  await connector("delete", "greetings");
});

describe("a dry run", () => {
  const json = {
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
  };

  test("of a source shows ten records after each transform, and as Kafka would get them", async () => {
    const lines = Array.from({ length: 12 }, (_, index) => `line ${index + 1}\n`).join("");
    const file = jsonFile("tried", {
      "connector.class": "FileStreamSource",
      topic: "tried",
      file: fileOf("tried.txt", lines),
      "batch.size": "3",
      transforms: "wrap",
      "transforms.wrap.type": "org.apache.kafka.connect.transforms.HoistField$Value",
      "transforms.wrap.field": "text",
      ...json,
    });
    const shown = await connector("create", file, "--dry-run");
    expect(shown.split("\n").slice(-4)).toEqual([
      '10  tried  null  "line 10"',
      '   wrap: tried  null  {"text":"line 10"}',
      '   to Kafka: null  {"text":"line 10"}',
      "",
    ]);
    expect(await topicNames()).not.toContain("tried");
  });

  test("of a sink finds topics by a pattern and records in any partition, and shows what a converter refuses", async () => {
    await admin.createTopic({ name: "spread-1", partitions: 3 });
    await producer.send(['{"n":1}', "no JSON"].map((value) => ({ topic: "spread-1", partition: 2, value })));
    const sink = { "connector.class": "FileStreamSink", ...json };
    const shown = await connector("create", jsonFile("spread", { ...sink, "topics.regex": "spread-.*" }), "--dry-run");
    expect(shown).toMatch(/1 {2}spread-1 {2}null {2}{"n":1}\n2 .*no JSON.*\n {3}value\.converter: failed: /);
    expect(await connector("create", jsonFile("early", { ...sink, topics: "later" }), "--dry-run")).toContain(
      "no records",
    );
  });

  test.each([
    ["MirrorSourceConnector", "1  east.mirrored"],
    ["MirrorHeartbeatConnector", "1  heartbeats"],
    ["MirrorCheckpointConnector", "no records"],
  ])("of %s creates no topic", async (name, wanted) => {
    await producer.send({ topic: "mirrored", value: "a" });
    const before = await topicNames();
    const file = jsonFile(name, {
      "connector.class": name,
      topics: "mirrored",
      "source.cluster.alias": "east",
      "target.cluster.alias": "west",
      "source.cluster.bootstrap.servers": broker.bootstrap,
      "target.cluster.bootstrap.servers": broker.bootstrap,
    });
    expect(await connector("create", file, "--dry-run")).toContain(wanted);
    expect(await topicNames()).toEqual(before);
  });
});
