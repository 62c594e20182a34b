// Tests the rights of MQTT clients on a cluster with SCRAM users, ACLs and the audit log.
import type { RunningService } from "@blumfeld/service";
import { disconnect, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { SocketClient } from "@blumfeld/testing/support/mqtt/socket-client.ts";
import {
  passwordOf,
  type SecuredCluster,
  startSecuredCluster,
} from "@blumfeld/testing/support/service/secured-cluster.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startMqtt } from "./index.ts";
import { reason } from "./packets/reason-codes.ts";

let cluster: SecuredCluster;
let gateway: RunningService;
const timeout = 150_000;

beforeAll(async () => {
  cluster = await startSecuredCluster(["pump", "valve", "gone", "barred", "renamed"]);
  await cluster.add(
    "allow * all topic:mqtt-messages",
    "allow * all mqtt-topic:d/{user}/#",
    "allow pump read group:$share/*",
    "allow valve describe group:$share/*",
  );
  const properties = { ...cluster.serviceProperties(), "blumfeld.topic.partitions": "1" };
  gateway = await startMqtt({ bootstrapServers: cluster.broker.bootstrap, port: 0, properties });
});
afterAll(async () => {
  await gateway?.close();
  await cluster?.close();
});

const logIn = (username: string, fields: object = {}, version: 4 | 5 = 5) =>
  SocketClient.connect(gateway.url, version, { username, password: passwordOf(username), ...fields });

async function codeOf(client: SocketClient, topic: string): Promise<number | undefined> {
  client.send(publish(5, { topic, payload: "", qos: 1, packetId: 1 }));
  return (await client.next())?.code;
}

test("one entry serves a fleet, and refusals are audited with the user's name", async () => {
  const [pump] = await logIn("pump", { clientId: "pump" });
  expect([await codeOf(pump, "d/pump/a"), await codeOf(pump, "d/valve/a")]).toEqual([0, reason.notAuthorized]);
  expect((await logIn("valve", { clientId: "pump" }, 4))[1].code).toBe(5);
  expect((await logIn("pump", { password: "guess" }))[1].code).toBe(reason.badLogin);
  for (const [name, code] of [
    ["pump", 1],
    ["valve", reason.notAuthorized],
    ["gone", reason.notAuthorized],
  ] as const) {
    const [member] = await logIn(name);
    member.send(subscribe(5, 1, { [`$share/g/d/${name}/jobs`]: 1 }));
    expect(await member.next()).toMatchObject({ codes: [code] });
    member.send(disconnect(5));
  }
  await cluster.audited({ principal: "User:pump", resourceType: "MQTT_TOPIC", resource: "d/valve/a", allowed: false });
  await cluster.audited({ principal: "User:valve", resourceType: "MQTT_SESSION", resource: "pump", allowed: false });
  await cluster.audited({ service: "mqtt", event: "login", user: "pump", allowed: false });
});

test("a deleted user and withdrawn rights end connections, deliveries and wills", { timeout }, async () => {
  const [admin] = await logIn("admin");
  const [gone] = await logIn("gone", { will: { topic: "d/gone/will", payload: "" } });
  const readers = await Promise.all(
    ["barred", "renamed", "valve"].map(async (name) => {
      const [client] = await logIn(name, { will: { topic: `d/${name}/will`, payload: "" } });
      client.send(subscribe(5, 1, { "#": 0 }));
      await client.next();
      return client;
    }),
  );
  await cluster.add("deny renamed all mqtt-topic:#", "deny barred all topic:mqtt-messages");
  await cluster.deleteUser("gone");
  await cluster.audited({ service: "mqtt", event: "login", user: "gone" });
  expect(await gone.next()).toMatchObject({ code: reason.notAuthorized });
  await cluster.audited({ service: "mqtt", principal: "User:barred", operation: "READ", allowed: false });
  for (const name of ["barred", "renamed", "valve"]) expect(await codeOf(admin, `d/${name}/a`)).toBe(0);
  expect(await readers[2]!.next()).toMatchObject({ topic: "d/valve/a" });
  for (const reader of readers.slice(0, 2)) expect(await codeOf(reader, "d/valve/a")).toBe(reason.notAuthorized);
  admin.send(subscribe(5, 1, { "d/+/will": 0 }));
  await admin.next();
  for (const reader of readers.slice(0, 2)) reader.drop();
  for (const name of ["gone", "barred", "renamed"])
    await cluster.audited({ resource: `d/${name}/will`, allowed: false });
  readers[2]!.drop();
  expect(await admin.next()).toMatchObject({ topic: "d/valve/will" });
});
