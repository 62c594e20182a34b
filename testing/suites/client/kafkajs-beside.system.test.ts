// Compares kafkajs with @blumfeld/kafkajs, which has the same API: both choose the same partitions for the same keys, exchange the same bytes between members,
// and can be members of one group.
import * as ours from "@blumfeld/kafkajs";
import { startBroker } from "blumfeld";
import fc from "fast-check";
import theirs from "kafkajs";
import { expect, test } from "vitest";
import { until } from "../../support/waiting.ts";

const metadata = Array.from({ length: 17 }, (_, partitionId) => ({
  partitionErrorCode: 0,
  partitionId,
  leader: 1,
  replicas: [1],
  isr: [1],
}));

test.each(["DefaultPartitioner", "LegacyPartitioner"] as const)("%s: any key goes where kafkajs sends it", (name) => {
  const own = ours.Partitioners[name]();
  const other = theirs.Partitioners[name]();
  const key = fc.oneof(
    fc.string(),
    fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)),
  );
  fc.assert(
    fc.property(key, (one) => {
      const question = { topic: "t", partitionMetadata: metadata, message: { key: one, value: "" } };
      expect(own(question)).toBe(other(question));
    }),
    { numRuns: 500 },
  );
});

test("members understand each other's subscriptions and shares", () => {
  const topics = fc.array(fc.string({ minLength: 1, maxLength: 20 }).filter((name) => name !== "__proto__"));
  const bytes = fc.uint8Array({ maxLength: 20 }).map((list) => Buffer.from(list));
  fc.assert(
    fc.property(topics, bytes, fc.array(fc.nat(100)), fc.nat(3), (names, userData, partitions, version) => {
      const { MemberAssignment, MemberMetadata } = ours.AssignerProtocol;
      const subscription = { version, topics: names, userData };
      const written = theirs.AssignerProtocol.MemberMetadata.encode(subscription);
      expect(MemberMetadata.encode(subscription).equals(written)).toBe(true);
      expect(MemberMetadata.decode(written)).toEqual(subscription);
      const share = { version, assignment: Object.fromEntries(names.map((name) => [name, partitions])), userData };
      const shared = theirs.AssignerProtocol.MemberAssignment.encode(share);
      expect(MemberAssignment.encode(share).equals(shared)).toBe(true);
      expect(MemberAssignment.decode(shared)).toEqual(share);
    }),
  );
});

test("a service moves over process by process: one group has members of both", async () => {
  await using broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: { "group.initial.rebalance.delay.ms": 0 },
  });
  const settings = { clientId: "mover", brokers: [broker.bootstrap], logLevel: ours.logLevel.NOTHING };
  const kafkas = [new theirs.Kafka(settings), new ours.Kafka(settings)] as const;
  const topic = "moving";
  const admin = kafkas[1].admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 4 }] });
  const shares: number[][] = [[], []];
  const seen: string[] = [];
  const stops: (() => Promise<void>)[] = [];
  for (const [index, kafka] of kafkas.entries()) {
    const consumer = kafka.consumer({ groupId: "movers", heartbeatInterval: 100, maxWaitTimeInMs: 100 });
    consumer.on("consumer.group_join", ({ payload }) => {
      shares[index] = payload.memberAssignment[topic] ?? [];
    });
    await consumer.connect();
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) });
    stops.push(() => consumer.disconnect());
  }
  await until(() => shares.every(({ length }) => length === 2));
  expect(shares.flat().sort()).toEqual([0, 1, 2, 3]);

  const producer = kafkas[1].producer();
  await producer.connect();
  const values = Array.from({ length: 8 }, (_, index) => `${index}`);
  await producer.send({ topic, messages: values.map((value, index) => ({ value, partition: index % 4 })) });
  await until(() => seen.length === 8);
  await stops[0]!();
  await until(() => shares[1]!.length === 4);
  await producer.send({ topic, messages: [{ value: "last", partition: shares[0]![0] }] });
  await until(() => seen.length === 9);
  expect([...seen].sort()).toEqual([...values, "last"].sort());
  await stops[1]!();
  await producer.disconnect();
  await admin.disconnect();
});
