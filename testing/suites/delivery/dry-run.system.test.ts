// The dry runs that need more than the scenarios check: they create no topic, and use up nothing that they read.
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { startHttpServer } from "../../support/http-server.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const folder = temporaryFolder();
const cluster = await ConnectCluster.start();
const requests: string[] = [];
const server = await startHttpServer(({ method }, response) => {
  requests.push(method!);
  response.end('[{"id":1}]');
});
afterAll(() => server[Symbol.asyncDispose]());
await cluster.admin.createTopic({ name: "orders", partitions: 1 });
await cluster.producer.send({ topic: "orders", value: '{"id":1}' });

const mirror = {
  "source.cluster.alias": "a",
  "target.cluster.alias": "b",
  "source.cluster.bootstrap.servers": cluster.bootstrap,
  "target.cluster.bootstrap.servers": cluster.bootstrap,
};

async function traces() {
  const topics = (await cluster.admin.listTopics()).map(({ name }) => name).sort();
  const ends = await cluster.admin.listOffsets([{ topic: "orders", partition: 0, spec: "latest" }]);
  return { topics, ends, requests: [...requests], files: readdirSync(folder) };
}

test.each([
  ["Datagen", { "kafka.topic": "made", quickstart: "users" }],
  ["MirrorSourceConnector", { ...mirror, topics: "orders" }],
  ["MirrorCheckpointConnector", mirror],
  ["MirrorHeartbeatConnector", mirror],
  ["IcebergSink", { topics: "orders", "iceberg.tables": "shop.orders", "iceberg.catalog.uri": server.url }],
])("%s: a dry run changes nothing", async (connector, config) => {
  const before = await traces();
  await cluster.dryRun(cluster.nextName(), { "connector.class": connector, ...config });
  expect(await traces()).toEqual(before);
});

test("HttpSource: a dry run sends one POST, and says so", async () => {
  const config = {
    url: server.url,
    "topic.name.pattern": "t",
    "http.request.method": "POST",
    "request.interval.ms": "1",
  };
  const before = requests.length;
  const shown = await cluster.dryRun(cluster.nextName(), { "connector.class": "HttpSource", ...config });
  expect(shown).toMatchObject([{ cost: expect.stringContaining("one POST") }]);
  expect(requests.slice(before)).toEqual(["POST"]);
});

test.skipIf(process.platform === "win32")("FileStreamSource: a dry run refuses a pipe", async () => {
  const file = join(folder, "pipe");
  execFileSync("mkfifo", [file]);
  const config = { "connector.class": "FileStreamSource", file, topic: "t" };
  await expect(cluster.dryRun(cluster.nextName(), config)).rejects.toThrow("would use up its lines");
});
