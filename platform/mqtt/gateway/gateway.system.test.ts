// Simulates two gateways, their clients and Kafka with virtual time. Connections break and gateways are killed at any moment, and clients come back to either
// gateway. Each seed is another course of events; a failure names its seed.

import { SimulatedClient } from "@blumfeld/testing/support/mqtt/simulated-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test } from "vitest";

function simulate(seed: number): void {
  const cluster = new SimulatedCluster(seed);
  const { clock, kafka, random } = cluster;
  cluster.start("one");
  cluster.start("other");
  const reader = new SimulatedClient("reader", clock, "to/#");
  const writers = ["a", "b"].map((id) => new SimulatedClient(id, clock, null));
  const clients = [reader, ...writers];
  const names = ["one", "other"];
  const placeOf = new Map<SimulatedClient, string>();
  const connect = (client: SimulatedClient): void => {
    const name = names[random.below(2)]!;
    const place = cluster.running.get(name);
    if (place === undefined || client.isConnected) return;
    placeOf.set(client, name);
    client.connect(place.gateway, place.process);
  };
  const dropFrom = (client: SimulatedClient): void => {
    const place = cluster.running.get(placeOf.get(client) ?? "");
    client.drop(place?.process ?? { isAlive: false });
  };
  const step = (isFaulty: boolean): void => {
    for (const client of clients) {
      if (client.isConnected && !cluster.running.has(placeOf.get(client)!)) dropFrom(client);
      if (!client.isConnected) connect(client);
      else if (isFaulty && random.below(10) === 0) dropFrom(client);
    }
    for (const name of names) {
      if (!cluster.running.has(name)) cluster.start(name);
      else if (isFaulty && random.below(60) === 0) cluster.kill(name);
    }
    // An exchange of packets takes about ten milliseconds. With faults, the next step comes after at most 15, so faults also occur in the middle of an
    // exchange.
    clock.run(isFaulty ? 1 + random.below(15) : 200);
  };
  for (let tries = 0; !reader.isSubscribed && tries < 1_000; tries++) step(false);
  const sent = { 1: [] as string[], 2: [] as string[] };
  for (let round = 0; round < 200; round++) {
    for (const writer of writers) {
      const qos = random.below(2) === 0 ? 1 : 2;
      const payload = `${writer.id}-${qos}-${round}`;
      sent[qos].push(payload);
      writer.queue.push({ topic: `to/${writer.id}`, payload, qos, packetId: 0, isReceived: false });
      writer.pump();
    }
    step(true);
  }
  const isOver = (): boolean =>
    writers.every(({ isDone }) => isDone) && new Set(reader.received).size === sent[1].length + sent[2].length;
  for (let tries = 0; tries < 600 && !isOver(); tries++) step(false);
  for (let more = 0; more < 20; more++) step(false);

  const stored = kafka.records("messages").map(({ value }) => value!.toString());
  const ofQos = (list: readonly string[], qos: 1 | 2): string[] => list.filter((one) => one.includes(`-${qos}-`));
  expect(ofQos(stored, 2).sort(), "messages of QoS 2 in Kafka").toEqual([...sent[2]].sort());
  expect([...new Set(ofQos(stored, 1))].sort(), "messages of QoS 1 in Kafka").toEqual([...sent[1]].sort());
  expect(ofQos(reader.received, 2).sort(), "messages of QoS 2 at the subscriber").toEqual([...sent[2]].sort());
  expect([...new Set(ofQos(reader.received, 1))].sort(), "messages of QoS 1 at the subscriber").toEqual(
    [...sent[1]].sort(),
  );
}

test.each(Array.from({ length: 30 }, (_, index) => index + 1))(
  "seed %i: nothing is lost, and QoS 2 comes once",
  (seed) => simulate(seed),
);
