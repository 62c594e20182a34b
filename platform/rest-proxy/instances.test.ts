// Tests the life of consumer instances: what they commit by themselves, changes of what they read, and their expiry. Also tests the rate limit for producing.
import { Admin, Producer } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "../../testing/suites/client/subject.ts";
import { answersIn, RestClient } from "../../testing/support/service/rest-client.ts";
import { startRestProxy } from "./index.ts";

let broker: Subject;
let proxy: RunningService;
let rest: RestClient;
let admin: Admin;
const waiting = { timeout: 30_000 };

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0, "auto.create.topics.enable": "false" });
  proxy = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0 });
  rest = new RestClient(proxy.url);
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["one", "other", "limited"].map((name) => ({ name, partitions: 1 })));
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  for (const topic of ["one", "other"]) await producer.send(["1", "2", "3"].map((value) => ({ topic, value })));
}, startMsMax);
afterAll(async () => {
  await admin?.close();
  await proxy?.close();
  await broker?.close();
});

async function created(group: string, client = rest): Promise<string> {
  const body = { format: "json", "auto.offset.reset": "earliest", "fetch.min.bytes": 0 };
  const answer = await client.ask("POST", `/consumers/${group}`, { body });
  return new URL((answer.body as { base_uri: string }).base_uri).pathname;
}

const headers = { accept: "application/vnd.kafka.json.v2+json" };

/** Reads until one record comes. The instance has then fetched more records than it has returned. */
async function readOne(path: string): Promise<unknown> {
  for (;;) {
    const { body, status } = await rest.ask("GET", `${path}/records?max_bytes=1`, { headers });
    expect(status).toBe(200);
    if ((body as unknown[]).length > 0) return (body as unknown[])[0];
  }
}

test("an instance commits by itself what it has returned, and not what it has fetched", async () => {
  const path = await created("automatic");
  await rest.ask("POST", `${path}/subscription`, { body: { topics: ["one"] } });
  expect(await readOne(path)).toMatchObject({ offset: 0 });
  await rest.ask("DELETE", path);
  expect(await admin.listGroupOffsets("automatic")).toMatchObject([{ topic: "one", offset: 1 }]);
});

test.each([
  ["assignments", (topic: string) => ({ partitions: [{ topic, partition: 0 }] })],
  ["subscription", (topic: string) => ({ topics: [topic] })],
])("after a new POST to …/%s, an instance returns no fetched records of its earlier topic", async (kind, bodyFor) => {
  const path = await created(`changed-${kind}`);
  for (const topic of ["one", "other"]) {
    expect((await rest.ask("POST", `${path}/${kind}`, { body: bodyFor(topic) })).status).toBe(204);
    expect(await readOne(path)).toMatchObject({ topic, offset: 0 });
  }
  await rest.ask("DELETE", path);
});

test("the records that an instance has not returned before its subscription changes stay for its group", async () => {
  const path = await created("back");
  const offsets: unknown[] = [];
  for (const topic of ["one", "other", "one"]) {
    await rest.ask("POST", `${path}/subscription`, { body: { topics: [topic] } });
    offsets.push(await readOne(path));
  }
  expect(offsets).toMatchObject([{ offset: 0 }, { offset: 0 }, { topic: "one", offset: 1 }]);
  await rest.ask("DELETE", path);
});

test("an instance whose pattern matches no topic yet reads nothing", async () => {
  const path = await created("early");
  expect((await rest.ask("POST", `${path}/subscription`, { body: { topic_pattern: "later.*" } })).status).toBe(204);
  expect(await rest.ask("GET", `${path}/records?timeout=50`, { headers })).toMatchObject({ status: 200, body: [] });
});

test("an instance that nobody uses is closed", async () => {
  const properties = { "consumer.instance.timeout.ms": 100 };
  await using other = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const client = new RestClient(other.url);
  const path = await created("unused", client);
  const metrics = async (): Promise<string> => (await client.ask("GET", "/metrics")).text;
  await expect.poll(metrics, waiting).toMatch(/^blumfeld_rest_consumer_instances 0$/m);
  expect((await client.ask("GET", `${path}/subscription`)).body).toMatchObject({ error_code: 40403 });
});

test.each(["records", "records:batch"])("the rate limit for producing holds for …/%s", async (endpoint) => {
  // The first record uses up the allowance of more than a day.
  const properties = { "api.v3.produce.rate.limit.enabled": "true", "api.v3.produce.rate.limit.max.bytes.per.sec": 1 };
  await using other = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0, properties });
  const path = `/v3/clusters/${(await admin.describeCluster()).clusterId}/topics/limited/${endpoint}`;
  const record = { value: { type: "STRING", data: "x".repeat(100_000) } };
  const body =
    endpoint === "records"
      ? JSON.stringify(record).repeat(2)
      : { entries: ["1", "2"].map((id) => ({ id, ...record })) };
  const answer = await new RestClient(other.url).ask("POST", path, { body });
  if (endpoint === "records") expect(answersIn(answer.text)).toMatchObject([{ error_code: 200 }, { error_code: 429 }]);
  else expect(answer.body).toMatchObject({ successes: [{ id: "1" }], failures: [{ id: "2", error_code: 429 }] });
});
