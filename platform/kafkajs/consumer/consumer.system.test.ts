// Tests groups of kafkajs consumers against a broker in this process. When members join and leave, no message is lost and none that was handled is delivered
// again.

import { Producer } from "@blumfeld/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Kafka, logLevel } from "../index.ts";
import type { Consumer, ConsumerRunConfig } from "../types/consumer.ts";

let broker: Subject;
let kafka: Kafka;
let nextName = 0;

beforeAll(async () => {
  broker = await startSubject({
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 1000,
  });
  kafka = new Kafka({ brokers: [broker.bootstrap], logLevel: logLevel.NOTHING });
}, startMsMax);
afterAll(() => broker.close());

async function topicWith(count: number, numPartitions: number): Promise<string> {
  const topic = `topic-${nextName++}`;
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions }] });
  await admin.disconnect();
  const producer = kafka.producer();
  await producer.connect();
  const messages = Array.from({ length: count }, (_, index) => ({
    partition: index % numPartitions,
    value: `${index}`,
  }));
  await producer.send({ topic, messages });
  await producer.disconnect();
  return topic;
}

async function join(groupId: string, topic: string, config: ConsumerRunConfig, more = {}): Promise<Consumer> {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 50, maxWaitTimeInMs: 50, ...more });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run(config);
  return consumer;
}

test("members come and go: each message is handled once, in order", async () => {
  const count = 600;
  const topic = await topicWith(count, 6);
  const handled: { readonly partition: number; readonly offset: number }[] = [];
  const config: ConsumerRunConfig = {
    partitionsConsumedConcurrently: 3,
    eachMessage: async ({ message, partition }) => {
      await letTimePass(1, "members come and go while handlers run");
      handled.push({ partition, offset: Number(message.offset) });
    },
  };
  const members = [await join("movers", topic, config)];
  for (const at of [100, 200, 300, 400]) {
    await until(() => handled.length >= at);
    if (members.length < 3) members.push(await join("movers", topic, config));
    else await members.shift()!.disconnect();
  }
  await until(() => handled.length >= count);
  await Promise.all(members.map((member) => member.disconnect()));
  for (let partition = 0; partition < 6; partition++) {
    const offsets = handled.filter((one) => one.partition === partition).map(({ offset }) => offset);
    expect(offsets).toEqual(Array.from({ length: count / 6 }, (_, offset) => offset));
  }
});

test("as many partitions at once as was asked for, each by one handler", { timeout: 60_000 }, async () => {
  const topic = await topicWith(80, 4);
  const busy = new Set<number>();
  let most = 0;
  let done = 0;
  const consumer = await join("lanes", topic, {
    partitionsConsumedConcurrently: 2,
    eachMessage: async ({ partition }) => {
      expect(busy.has(partition)).toBe(false);
      busy.add(partition);
      most = Math.max(most, busy.size);
      await letTimePass(2, "the handlers overlap");
      busy.delete(partition);
      done++;
    },
  });
  await until(() => done === 80);
  await consumer.disconnect();
  expect(most).toBe(2);
});

test("a handler that takes longer than the session and the rebalance may keeps its partitions", {
  timeout: 60_000,
}, async () => {
  const topic = await topicWith(2, 1);
  let joins = 0;
  const seen: string[] = [];
  const consumer = kafka.consumer({
    groupId: "slow",
    heartbeatInterval: 100,
    sessionTimeout: 6000,
    rebalanceTimeout: 300,
  });
  consumer.on(consumer.events.GROUP_JOIN, () => joins++);
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      await letTimePass(700, "the handler outlasts the rebalance timeout");
      seen.push(message.offset);
    },
  });
  await until(() => seen.length === 2);
  await consumer.disconnect();
  expect({ joins, seen }).toEqual({ joins: 1, seen: ["0", "1"] });
});

test("a handler that takes longer than the session ends its work while another member joins: each message is handled once", {
  timeout: 90_000,
}, async () => {
  const topic = await topicWith(2, 2);
  const seen: string[] = [];
  const times = { sessionTimeout: 3000, heartbeatInterval: 200, rebalanceTimeout: 60_000 };
  const config: ConsumerRunConfig = {
    partitionsConsumedConcurrently: 2,
    eachMessage: async ({ message }) => {
      seen.push(`${message.value}`);
      await letTimePass(5000, "the handler outlasts the session");
    },
  };
  const first = await join("joined", topic, config, times);
  await until(() => seen.length === 2);
  // When `join` resolves, both members have their partitions. By then the first member's running handlers are done, because it gives up partitions only after
  // that.
  const second = await join("joined", topic, config, times);
  const admin = kafka.admin();
  await admin.connect();
  const committed = async () =>
    (await admin.fetchOffsets({ groupId: "joined", topics: [topic] }))[0]!.partitions.map(({ offset }) => offset);
  await expect.poll(committed).toEqual(["1", "1"]);
  await admin.disconnect();
  await Promise.all([first.disconnect(), second.disconnect()]);
  expect(seen.sort()).toEqual(["0", "1"]);
});

test("topics that begin at different ends wait for an open transaction that has committed their offsets", {
  timeout: 60_000,
}, async () => {
  const old = await topicWith(3, 1);
  const recent = await topicWith(3, 1);
  const producer = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: "mixed" });
  await producer.initTransactions();
  const transaction = producer.beginTransaction();
  const group = { groupId: "mixed", generation: -1, memberId: "", groupInstanceId: null };
  await transaction.sendOffsets([{ topic: old, partition: 0, offset: 2 }], group);
  const consumer = kafka.consumer({
    groupId: "mixed",
    heartbeatInterval: 50,
    maxWaitTimeInMs: 50,
    retry: { retries: 0 },
  });
  await consumer.connect();
  await consumer.subscribe({ topic: old, fromBeginning: true });
  await consumer.subscribe({ topic: recent, fromBeginning: false });
  const seen: string[] = [];
  await consumer.run({ eachMessage: async ({ message, topic }) => void seen.push(`${topic} ${message.offset}`) });
  await letTimePass(1000, "the consumer must not give up waiting for the transaction");
  expect(seen).toEqual([]);
  await transaction.commit();
  await until(() => seen.length > 0);
  await consumer.disconnect();
  await producer.close();
  expect(seen).toEqual([`${old} 2`]);
});

test("a batch that was told to stop early comes again from where it was left", { timeout: 60_000 }, async () => {
  const topic = await topicWith(20, 1);
  const seen: string[] = [];
  let halfway = (): void => {};
  const isHalfway = new Promise<void>((resolve) => {
    halfway = resolve;
  });
  const first = await join("leavers", topic, {
    eachBatch: async ({ batch, isRunning, resolveOffset }) => {
      for (const { offset } of batch.messages) {
        if (seen.length === 10) {
          halfway();
          await until(() => !isRunning());
        }
        if (!isRunning()) break;
        seen.push(offset);
        resolveOffset(offset);
      }
    },
  });
  await isHalfway;
  await first.disconnect();
  expect(seen).toHaveLength(10);
  const second = await join("leavers", topic, { eachMessage: async ({ message }) => void seen.push(message.offset) });
  await until(() => seen.length >= 20);
  await second.disconnect();
  expect(seen).toEqual(Array.from({ length: 20 }, (_, offset) => `${offset}`));
});
