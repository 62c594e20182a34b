// Tests users of the REST proxy on a cluster with logins and ACLs: each request acts as its own Kafka user.
import { Admin } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { type RestAnswer, RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startRestProxy } from "./index.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const users = { proxy: "proxy-secret", writer: "writer-secret", reader: "reader-secret", slow: "slow-secret" };
type Name = keyof typeof users;
let broker: Subject;
let registry: RunningService;
let proxy: RunningService;
let rest: RestClient;

beforeAll(async () => {
  const table = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`);
  const own = `${loginModule} required username="proxy" password="${users.proxy}"`;
  broker = await startSubject({
    ...plainLogins(`${own} ${table.join(" ")};`),
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:proxy;User:ANONYMOUS",
    "group.initial.rebalance.delay.ms": 0,
    "quota.window.num": 2,
  });
  const sasl = { mechanism: "PLAIN", username: "proxy", password: users.proxy } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  await admin.createTopics(
    ["orders", "secret", "limited"].map((name) => ({ name, partitions: 1, replicationFactor: 1 })),
  );
  const allow = {
    patternType: "literal",
    host: "*",
    permission: "allow",
    resourceName: "orders",
    resourceType: "topic",
  } as const;
  await admin.createAcls([
    { ...allow, principal: "User:writer", operation: "write" },
    { ...allow, principal: "User:reader", operation: "read" },
    { ...allow, resourceType: "group", resourceName: "readers", principal: "User:reader", operation: "read" },
    { ...allow, resourceName: "limited", principal: "User:slow", operation: "all" },
    { ...allow, resourceType: "group", resourceName: "slow", principal: "User:slow", operation: "read" },
  ]);
  await admin.alterQuotas([
    { entity: { user: "slow" }, values: { producer_byte_rate: 10_000, consumer_byte_rate: 10_000 } },
  ]);
  const login = (prefix: string) => ({
    [`${prefix}security.protocol`]: "SASL_PLAINTEXT",
    [`${prefix}sasl.mechanism`]: "PLAIN",
    [`${prefix}sasl.jaas.config`]: `${own};`,
    "authentication.method": "BASIC",
  });
  registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0, properties: login("kafkastore.") });
  const properties = {
    "schema.registry.url": registry.url,
    "schema.registry.basic.auth.credentials.source": "SASL_INHERIT",
  };
  proxy = await startRestProxy({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { ...login("client."), ...properties },
  });
  rest = new RestClient(proxy.url);
}, startMsMax + 20_000);
afterAll(async () => {
  await proxy?.close();
  await registry?.close();
  await broker?.close();
});

function ask(
  name: Name,
  method: string,
  path: string,
  body?: unknown,
  type = "application/vnd.kafka.json.v2+json",
): Promise<RestAnswer> {
  const authorization = `Basic ${Buffer.from(`${name}:${users[name]}`).toString("base64")}`;
  return rest.ask(method, path, {
    body,
    headers: { authorization, "content-type": type, accept: "application/vnd.kafka.json.v2+json" },
  });
}

test("who may not write is refused with 403, and the records with him", async () => {
  const body = { records: [{ value: 1 }] };
  expect(await ask("writer", "POST", "/topics/orders", body)).toMatchObject({
    status: 200,
    body: { offsets: [{ offset: 0 }] },
  });
  expect(await ask("reader", "POST", "/topics/orders", body)).toMatchObject({
    status: 403,
    body: { offsets: [{ error_code: 40301 }] },
  });
  expect((await rest.ask("POST", "/topics/orders", { body })).status).toBe(401);
  expect((await rest.ask("GET", "/topics", { headers: { authorization: "Basic d3JpdGVyOndyb25n" } })).status).toBe(401);
});

test("a consumer instance reads as its creator, and only he may use it", async () => {
  const created = await ask("reader", "POST", "/consumers/readers", {
    format: "json",
    "auto.offset.reset": "earliest",
  });
  const path = new URL((created.body as { base_uri: string }).base_uri).pathname;
  expect((await ask("reader", "POST", `${path}/subscription`, { topics: ["orders"] })).status).toBe(204);
  expect(await ask("writer", "GET", `${path}/records`)).toMatchObject({ status: 404, body: { error_code: 40403 } });
  const seen: unknown[] = [];
  for (let tries = 0; seen.length === 0 && tries < 20; tries++)
    seen.push(...((await ask("reader", "GET", `${path}/records`)).body as unknown[]));
  expect(seen).toMatchObject([{ value: 1 }]);
  expect((await ask("reader", "DELETE", path)).status).toBe(204);
});

test("a stream of a topic that the user may write to but not read is refused with 403", async () => {
  const { body: clusters } = await ask("writer", "GET", "/v3/clusters");
  const id = (clusters as { data: { cluster_id: string }[] }).data[0]!.cluster_id;
  const headers = { authorization: `Basic ${btoa(`writer:${users.writer}`)}` };
  expect(await rest.ask("GET", `/v3/clusters/${id}/topics/orders/records`, { headers })).toMatchObject({
    status: 403,
    body: { error_code: 40301 },
  });
});

test("the cluster's quotas for a user slow down its writes and its reads", async () => {
  // The quotas allow 20,000 bytes in the broker's window of two seconds. After this record, the user has to wait for at least a second.
  const large = { records: [{ value: "x".repeat(30_000) }] };
  const writtenFromMs = performance.now();
  for (const body of [large, { records: [{ value: 1 }] }])
    expect((await ask("slow", "POST", "/topics/limited", body)).body).toMatchObject({ offsets: [{ error: null }] });
  expect(performance.now() - writtenFromMs).toBeGreaterThan(900);

  const settings = { format: "json", "auto.offset.reset": "earliest", "fetch.min.bytes": 0 };
  const created = await ask("slow", "POST", "/consumers/slow", settings);
  const path = new URL((created.body as { base_uri: string }).base_uri).pathname;
  const readFromMs = performance.now();
  await ask("slow", "POST", `${path}/assignments`, { partitions: [{ topic: "limited", partition: 0 }] });
  const seen: unknown[] = [];
  const readUntil = async (count: number): Promise<void> => {
    while (seen.length < count) seen.push(...((await ask("slow", "GET", `${path}/records`)).body as unknown[]));
  };
  await readUntil(2);
  await ask("proxy", "POST", "/topics/limited", { records: [{ value: 2 }] });
  await readUntil(3);
  expect(performance.now() - readFromMs).toBeGreaterThan(900);
  expect((await ask("slow", "DELETE", path)).status).toBe(204);
}, 60_000);

async function subjects(): Promise<unknown> {
  const headers = { authorization: `Basic ${btoa(`proxy:${users.proxy}`)}` };
  return (await fetch(`${registry.url}/subjects`, { headers })).json();
}

test("no schema is registered for a topic that the user may not see, also not beside a topic that he may write to", async () => {
  const body = { value_schema: '"string"', records: [{ value: "x" }] };
  expect(await ask("writer", "POST", "/topics/secret", body, "application/vnd.kafka.avro.v2+json")).toMatchObject({
    status: 403,
    body: { error_code: 40301 },
  });
  const { body: clusters } = await ask("writer", "GET", "/v3/clusters");
  const id = (clusters as { data: { cluster_id: string }[] }).data[0]!.cluster_id;
  const value = { type: "AVRO", subject: "secret-value", schema: '"long"', data: 1 };
  expect(
    await ask("writer", "POST", `/v3/clusters/${id}/topics/orders/records`, { value }, "application/json"),
  ).toMatchObject({ body: { error_code: 40301 } });
  expect(await subjects()).toEqual([]);
});

test("a schema is registered only for who may write to the topic", async () => {
  const body = { value_schema: '"string"', records: [{ value: "x" }] };
  const type = "application/vnd.kafka.avro.v2+json";
  expect(await ask("reader", "POST", "/topics/orders", body, type)).toMatchObject({
    status: 403,
    body: { error_code: 40301 },
  });
  expect(await subjects()).toEqual([]);
  expect((await ask("writer", "POST", "/topics/orders", body, type)).status).toBe(200);
  expect(await subjects()).toEqual(["orders-value"]);

  // Both users send a request at the same time, and the two requests share one look-up of the schema. The user "reader" is refused, but that must not refuse
  // the user "writer" too.
  const withKey = { ...body, key_schema: '"string"', records: [{ key: "k", value: "x" }] };
  const together = (["reader", "writer"] as const).map((name) => ask(name, "POST", "/topics/orders", withKey, type));
  expect((await Promise.all(together)).map(({ status }) => status)).toEqual([403, 200]);
});
