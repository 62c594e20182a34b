// Tests shared subscriptions in virtual time, with members that acknowledge late or never.

import { ack, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { PacketClient } from "@blumfeld/testing/support/mqtt/packet-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test } from "vitest";
import { limits } from "../base/limits.ts";
import { packetType } from "../packets/packet.ts";
import { reason } from "../packets/reason-codes.ts";
import type { Groups } from "./ports.ts";

/** A gateway whose shared subscription gets the records that the test gives it. */
class Workshop {
  readonly cluster: SimulatedCluster;
  readonly settled = new Set<string>();
  readonly readings: Parameters<Groups["read"]>[] = [];

  constructor() {
    const groups: Groups = {
      prepare: (_group, _topics, done) => done(true),
      read: (...parameters) => {
        this.readings.push(parameters);
        return () => {};
      },
      forget() {},
    };
    this.cluster = new SimulatedCluster(1, { groups });
    this.cluster.start("one");
  }

  member(qos: number): PacketClient {
    const [client] = PacketClient.open(this.cluster, "one", {});
    client.exchange(subscribe(5, 1, { "$share/workers/jobs": qos }));
    return client;
  }

  give(payload: string): void {
    const record = {
      topic: "messages",
      partition: 0,
      offset: 0,
      key: "jobs",
      value: Buffer.from(payload),
      headers: [],
    };
    this.readings.at(-1)![2](record, () => this.settled.add(payload));
  }
}

/** Acknowledges the messages of QoS 1 that the client has got, and returns their payloads. */
function work(client: PacketClient): string[] {
  const packets = client.exchange();
  client.send(...packets.map(({ packetId }) => ack(packetType.puback, packetId)));
  return packets.map(({ payload }) => payload);
}

test("members that acknowledge in time get the messages in turn", () => {
  const shop = new Workshop();
  const members = [shop.member(1), shop.member(1)];
  const got = ["1", "2", "3", "4"].map((payload) => {
    shop.give(payload);
    return members.map(work);
  });
  expect(got.map((both) => both.findIndex((payloads) => payloads.length > 0))).toEqual([0, 1, 0, 1]);
});

test("a member that never acknowledges gets no further messages, and its message goes to another member", () => {
  const shop = new Workshop();
  const stuck = shop.member(1);
  const worker = shop.member(1);
  const got = ["1", "2", "3", "4"].flatMap((payload) => {
    shop.give(payload);
    return work(worker);
  });
  expect(got).toEqual(["2", "3", "4"]);
  shop.cluster.clock.run(limits.sharedAckMsMax);
  expect(work(worker)).toEqual(["1"]);
  expect([...shop.settled]).toEqual(["2", "3", "4", "1"]);
  for (const payload of ["5", "6", "7"]) shop.give(payload);
  expect(work(worker)).toEqual(["5", "6", "7"]);
  expect(stuck.exchange().map(({ payload }) => payload)).toEqual(["1"]);
  stuck.drop();
  expect(work(worker)).toEqual([]);
});

test("the only member may take as long as it likes, and gets each message once", () => {
  const shop = new Workshop();
  const worker = shop.member(1);
  shop.give("1");
  shop.cluster.clock.run(3 * limits.sharedAckMsMax);
  shop.give("2");
  expect(shop.settled.size).toBe(0);
  expect(work(worker)).toEqual(["1", "2"]);
  expect([...shop.settled]).toEqual(["1", "2"]);
});

test("a late message of QoS 2 goes to no other member, and does not hold up the group", () => {
  const shop = new Workshop();
  const members = [shop.member(2), shop.member(2)];
  shop.give("1");
  shop.cluster.clock.run(2 * limits.sharedAckMsMax);
  expect(members.map((member) => member.exchange().length)).toEqual([1, 0]);
  expect([...shop.settled]).toEqual(["1"]);
});

test("a shared subscription whose consumer has failed is read again", () => {
  const shop = new Workshop();
  const worker = shop.member(1);
  shop.readings[0]![3]();
  shop.cluster.clock.run(2 * limits.sharedRetryMs);
  expect(shop.readings).toHaveLength(2);
  shop.give("1");
  expect(work(worker)).toEqual(["1"]);
});

test("a client and a gateway have a limited number of shared subscriptions", () => {
  const { cluster } = new Workshop();
  const codesOf = (name: string, count: number): readonly number[] => {
    const filters = Object.fromEntries(Array.from({ length: count }, (_, at) => [`$share/${name}-${at}/jobs`, 1]));
    return PacketClient.open(cluster, "one", {})[0].exchange(subscribe(5, 1, filters))[0]!.codes;
  };
  const { clientSharesMax, sharesMax } = limits;
  expect(codesOf("0", clientSharesMax + 1).slice(-2)).toEqual([1, reason.quotaExceeded]);
  for (let client = 1; client < sharesMax / clientSharesMax; client++) codesOf(String(client), clientSharesMax);
  expect(codesOf("new", 1)).toEqual([reason.quotaExceeded]);
  expect(codesOf("0", 1)).toEqual([1]);
});

test("the first member with QoS 2 causes a warning that messages can come twice", () => {
  const workshop = new Workshop();
  workshop.member(1);
  expect(workshop.cluster.warnings).toEqual([]);
  workshop.member(2);
  workshop.member(2);
  expect(workshop.cluster.warnings).toEqual([expect.stringContaining("can get messages twice")]);
});
