// Tests that the REST proxy gives its users nothing beyond their own rights, in the registry and for work that lasts.
import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { startRegistry } from "@blumfeld/registry";
import type { RunningService } from "@blumfeld/service";
import { RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import {
  basicOf,
  passwordOf,
  type SecuredCluster,
  startSecuredCluster,
} from "@blumfeld/testing/support/service/secured-cluster.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { startRestProxy } from "./index.ts";

let cluster: SecuredCluster;
let registry: RunningService;
let proxy: RunningService;
let topics = "";
const timeout = 150_000;

beforeAll(async () => {
  cluster = await startSecuredCluster(["writer", "gone", "barred"]);
  await cluster.admin.createTopics(["orders", "payroll", "events"].map((name) => ({ name, partitions: 1 })));
  await cluster.add("allow writer write topic:orders", "allow gone all topic:events", "allow barred all topic:events");
  const place = { bootstrapServers: cluster.broker.bootstrap, port: 0 };
  registry = await startRegistry({ ...place, properties: cluster.serviceProperties("kafkastore.") });
  const properties = {
    ...cluster.serviceProperties("client."),
    "schema.registry.url": registry.url,
    "schema.registry.basic.auth.credentials.source": "USER_INFO",
    "schema.registry.basic.auth.user.info": `admin:${passwordOf("admin")}`,
  };
  proxy = await startRestProxy({ ...place, properties });
  topics = `/v3/clusters/${(await cluster.admin.describeCluster()).clusterId}/topics`;
});
afterAll(async () => {
  await proxy?.close();
  await registry?.close();
  await cluster?.close();
});

const headersOf = (user: string) => ({ authorization: basicOf(user), "content-type": "application/json" });
const ask = (user: string, method: string, path: string, body?: unknown) =>
  new RestClient(proxy.url).ask(method, path, { body, headers: headersOf(user) });

test("a schema that the proxy has cached for one user is not shown to another", async () => {
  const produce = async (user: string, topic: string, value: object) =>
    (await ask(user, "POST", `${topics}/${topic}/records`, { value })).body as { value?: { schema_id: number } };
  const schema = JSON.stringify({ type: "record", name: "Pay", fields: [{ name: "hidden_field", type: "long" }] });
  const id = (await produce("admin", "payroll", { type: "AVRO", schema, data: { hidden_field: 1 } })).value!.schema_id;
  for (const [topic, named] of [
    ["payroll", {}],
    ["orders", { subject: "payroll-value" }],
    ["orders", { schema_id: id }],
  ] as const) {
    expect(JSON.stringify(await produce("admin", topic, { ...named, data: {} }))).toContain("hidden_field");
    const answer = await produce("writer", topic, { ...named, data: {} });
    expect(answer).toMatchObject({ error_code: 40301 });
    expect(JSON.stringify(answer)).not.toContain("hidden_field");
  }
  expect(await produce("writer", "orders", { type: "AVRO", schema: '"long"', data: 1 })).toMatchObject({
    error_code: 200,
  });
  await cluster.audited({ service: "rest", principal: "User:writer", resource: "payroll", allowed: false });
});

test("consumers and streams end for a deleted user and after a withdrawn right", { timeout }, async () => {
  const path = `${topics}/events/records`;
  const begin = async (user: string) => {
    const headers = headersOf(user);
    expect((await ask(user, "POST", "/consumers/g", { name: "same" })).status).toBe(200);
    const partitions = [{ topic: "events", partition: 0 }];
    expect((await ask(user, "POST", "/consumers/g/instances/same/assignments", { partitions })).status).toBe(204);
    const events = await fetch(proxy.url + path, { headers });
    expect(events.status).toBe(200);
    const socket = new WebSocket(`${proxy.url.replace("http:", "ws:")}${path}?credit=0`, { headers });
    await once(socket, "message");
    const producing = request(proxy.url + path, { method: "POST", headers });
    producing.write('{"value":{"type":"STRING","data":"a"}}');
    const [response] = await once(producing, "response");
    const answers = text(response).finally(() => producing.destroy());
    // The response of the event stream breaks off if the broker refuses its consumer first.
    return { ended: Promise.all([answers, once(socket, "close"), Promise.allSettled([events.text()])]) };
  };
  const gone = await begin("gone");
  const barred = await begin("barred");
  await cluster.deleteUser("gone");
  await cluster.remove("allow barred all topic:events");
  const [answers, [, closeReason]] = await gone.ended;
  expect([answers, String(closeReason)]).toEqual(Array(2).fill(expect.stringContaining("gone was deleted")));
  expect((await barred.ended)[0]).toContain("User:barred has no write permission on topic events");
  await expect.poll(() => proxy.metrics.render(), { timeout }).toMatch(/^blumfeld_rest_consumer_instances 0$/m);
});
