// Tests settings and calls that kafkajs accepts although its types do not: strings, fractions, null, and no `connect`.
import { kafkajsCluster, testMsMax } from "@blumfeld/testing/suites/client/kafkajs-cluster.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { describe, expect, test } from "vitest";
import { Kafka, logLevel } from "../index.ts";

const forms: [string, (value: number) => never][] = [
  ["strings", (value) => String(value) as never],
  ["fractions", (value) => (value + 1 / 3) as never],
  ["null", () => null as never],
  ["NaN", () => Number.NaN as never],
];

describe("settings", { timeout: testMsMax }, () => {
  test.each(forms)("numbers may be %s, and only a producer has to connect", async (_name, of) => {
    const nothing = null as never;
    const retry = {
      retries: of(8),
      initialRetryTime: of(300),
      maxRetryTime: of(9000),
      factor: of(0),
      multiplier: of(2),
    };
    const kit = await kafkajsCluster({
      retry,
      connectionTimeout: of(20_000),
      requestTimeout: of(30_000),
      sasl: nothing,
      ssl: nothing,
      socketFactory: nothing,
      logCreator: nothing,
    });
    const admin = kit.admin();
    const topics = [{ topic: "in", numPartitions: of(1), replicationFactor: of(1), replicaAssignment: nothing }];
    await admin.createTopics({ topics, timeout: of(30_000) });
    const producer = await kit.producer({
      metadataMaxAge: of(60_000),
      maxInFlightRequests: of(1),
      transactionTimeout: of(60_000),
      transactionalId: "writer",
    });
    const transaction = await producer.transaction();
    await transaction.send({
      topic: "in",
      acks: nothing,
      messages: [{ value: "v", timestamp: of(5), headers: nothing }],
    });
    await transaction.commit();
    const consumer = kit.consumer({
      sessionTimeout: of(30_000),
      heartbeatInterval: of(500),
      rebalanceTimeout: of(60_000),
      metadataMaxAge: of(60_000),
      maxBytesPerPartition: of(10_000),
      minBytes: of(1),
      maxBytes: of(10_000),
      maxWaitTimeInMs: of(50),
    });
    await consumer.subscribe({ topic: "in", fromBeginning: true });
    await consumer.run({
      autoCommitInterval: of(100),
      autoCommitThreshold: of(1),
      partitionsConsumedConcurrently: of(2),
      eachMessage: async () => {},
    });
    await until(async () => (await kit.committed("in")) > 0);
    expect(await admin.fetchTopicOffsetsByTimestamp("in", of(1))).toHaveLength(1);
  });

  test("partitions, acks and codecs may be strings", async () => {
    const kit = await kafkajsCluster({ retry: { retries: Number.POSITIVE_INFINITY, initialRetryTime: 0 } });
    await kit.topic("in");
    const [zero, one] = ["0", "1"] as [never, never];
    const producer = await kit.producer({ transactionalId: null as never });
    await producer.send({ topic: "in", acks: one, compression: one, messages: [{ value: "v", partition: zero }] });
    const admin = kit.admin();
    await admin.setOffsets({ groupId: "group", topic: "in", partitions: [{ partition: zero, offset: "-1" }] });
    await admin.deleteTopicRecords({ topic: "in", partitions: [{ partition: zero, offset: "1" }] });
    await admin.createPartitions({ topicPartitions: [{ topic: "in", count: "2" as never }] });
    expect(await kit.committed("in")).toBe(1);
  });

  test("a string that is no number is refused by name", () => {
    const kafka = new Kafka({ brokers: [], connectionTimeout: "soon" as never });
    expect(() => kafka.admin()).toThrow("connectionTimeout=soon is not a number");
  });

  test("connect rejects if the function brokers never returns", async () => {
    const kafka = new Kafka({ brokers: () => new Promise(() => {}), requestTimeout: 1 });
    await expect(kafka.admin().connect()).rejects.toThrow("brokers has not returned");
  });

  test.each<[string, () => Promise<never>]>([
    ["throws", () => JSON.parse("{")],
    ["rejects", () => Promise.reject(new Error("no"))],
    ["returns nothing", async () => undefined as never],
    ["never returns", () => new Promise(() => {})],
  ])("connect rejects if the token provider %s", async (_name, oauthBearerProvider) => {
    const sasl = { mechanism: "oauthbearer", oauthBearerProvider } as const;
    const kit = await kafkajsCluster({ sasl, requestTimeout: 200, retry: { retries: 0 } });
    await expect(kit.admin().connect()).rejects.toThrow();
  });

  test("a log that throws or rejects stops nothing", () => {
    for (const write of [() => JSON.parse("{"), () => Promise.reject(new Error("no"))]) {
      const kafka = new Kafka({ brokers: [], logLevel: logLevel.INFO, logCreator: () => write });
      expect(() => kafka.logger().info("message")).not.toThrow();
    }
  });
});
