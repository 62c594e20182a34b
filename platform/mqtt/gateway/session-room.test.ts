// Tests the limits for sessions that outlive their connections, in virtual time.

import { type ConnectFields, connect, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { PacketClient } from "@blumfeld/testing/support/mqtt/packet-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test } from "vitest";
import { reason } from "../packets/reason-codes.ts";
import type { StoredSessionLimits } from "./session-room.ts";

const lasting = (clientId: string) => ({ clientId, isClean: false, properties: { sessionExpirySeconds: 100 } });

function started(storedSessions: StoredSessionLimits): SimulatedCluster {
  const cluster = new SimulatedCluster(1, { storedSessions });
  for (const name of ["one", "other"]) cluster.start(name);
  cluster.clock.run(2_000);
  return cluster;
}

/** Connects and closes the connection again. Returns the code of the CONNACK. */
function visit(cluster: SimulatedCluster, gateway: string, fields: ConnectFields): number {
  const [client, connack] = PacketClient.open(cluster, gateway, fields);
  client.drop();
  return connack!.code;
}

test("beyond the most sessions, only clients that ask for a new stored session are refused, until one expires", () => {
  const cluster = started({ countMax: 2, bytesMax: 1e6 });
  PacketClient.open(cluster, "one", { clientId: "connected" });
  expect([visit(cluster, "one", lasting("a")), visit(cluster, "other", lasting("b"))]).toEqual([0, 0]);
  expect(visit(cluster, "one", lasting("c"))).toBe(reason.quotaExceeded);
  const old = new PacketClient(cluster, "other", 4);
  expect(old.exchange(connect(4, { clientId: "c", isClean: false }))).toMatchObject([{ code: 3 }]);
  expect(visit(cluster, "one", { clientId: "c" })).toBe(0);
  expect(visit(cluster, "other", lasting("a"))).toBe(0);
  expect(visit(cluster, "other", { ...lasting("b"), isClean: true })).toBe(0);
  cluster.clock.run(110_000);
  expect([visit(cluster, "one", lasting("c")), visit(cluster, "other", lasting("d"))]).toEqual([0, 0]);
});

test("sessions count before Kafka has them", () => {
  const cluster = started({ countMax: 2, bytesMax: 1e6 });
  const clients = ["a", "b", "c"].map((clientId) => {
    const client = new PacketClient(cluster, "one");
    client.send(connect(5, lasting(clientId)));
    return client;
  });
  expect(clients.map((client) => client.exchange()[0]!.code)).toEqual([0, 0, reason.quotaExceeded]);
});

test("beyond the most bytes, stored sessions get no new subscription and no large will", () => {
  const cluster = started({ countMax: 100, bytesMax: 5_000 });
  const [first, second] = ["x", "y"].map((letter) => letter.repeat(3_000)) as [string, string];
  const [client] = PacketClient.open(cluster, "one", lasting("a"));
  const subscribed = (filter: string): unknown => client.exchange(subscribe(5, 1, { [filter]: 1 }))[0]!.codes;
  expect([first, second, first].map(subscribed)).toEqual([[1], [reason.quotaExceeded], [1]]);
  for (const clientId of ["a", "b"])
    expect(visit(cluster, "one", { ...lasting(clientId), will: { topic: "a", payload: second } })).toBe(
      reason.quotaExceeded,
    );
  expect(visit(cluster, "one", { ...lasting("a"), will: { topic: "a", payload: "offline" } })).toBe(0);
});
