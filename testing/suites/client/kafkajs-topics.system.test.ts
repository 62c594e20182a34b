// kafkajs and @blumfeld/kafkajs, which has the same API, must report the same about large messages, about topics that change while a producer runs, and about
// refused requests.
import * as ours from "@blumfeld/kafkajs";
import { type RunningBroker, startBroker } from "blumfeld";
import theirs from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";

const retry = { initialRetryTime: 20, maxRetryTime: 100, retries: 3 };
const megabytes = (count: number): Buffer => Buffer.alloc(count * 1_000_000, 7);
const keyed = Array.from({ length: 12 }, (_, index) => ({ key: `key ${index}`, value: "v" }));

let broker: RunningBroker;
beforeAll(async () => {
  process.env.KAFKAJS_NO_PARTITIONER_WARNING = "1";
  broker = await startBroker({ storage: "memory", port: 0, properties: { "group.initial.rebalance.delay.ms": 0 } });
});
afterAll(() => broker.close());

interface Parts {
  readonly kafka: theirs.Kafka;
  readonly admin: theirs.Admin;
  /**
   * Returns a topic name that differs for kafkajs and for this project's replacement. Both run the same program on one broker, so they need different topics.
   */
  readonly named: (name: string) => string;
}

/** Runs the same program with kafkajs and with this project's replacement for it, and returns what each reported. */
async function bySide<Seen>(program: (parts: Parts) => Promise<Seen>): Promise<{ theirs: Seen; ours: Seen }> {
  const settings = { clientId: "topics", brokers: [broker.bootstrap], retry };
  const seenBy = async (side: string, kafka: theirs.Kafka): Promise<Seen> => {
    const admin = kafka.admin();
    await admin.connect();
    try {
      return await program({ kafka, admin, named: (name) => `${name}-${side}` });
    } finally {
      await admin.disconnect();
    }
  };
  return {
    theirs: await seenBy("theirs", new theirs.Kafka({ ...settings, logLevel: theirs.logLevel.NOTHING })),
    ours: await seenBy(
      "ours",
      new ours.Kafka({ ...settings, logLevel: ours.logLevel.NOTHING }) as unknown as theirs.Kafka,
    ),
  };
}

/** Runs `work`, which must fail, and returns those properties of its error that programs look at. */
async function failureOf(work: () => Promise<unknown>) {
  const error = await work().then(
    () => new Error("it was done"),
    (reason: unknown) => reason as theirs.KafkaJSProtocolError,
  );
  const { cause, code, name, retriable, type } = error as theirs.KafkaJSProtocolError;
  const reported = (cause?.name.startsWith("KafkaJS") ? cause : {}) as theirs.KafkaJSProtocolError;
  return { name, type, code, retriable, cause: { name: reported.name, type: reported.type, code: reported.code } };
}

test("messages of any size go where the topic allows them", async () => {
  const seen = await bySide(async ({ admin, kafka, named }) => {
    const topic = named("large");
    const configEntries = [{ name: "max.message.bytes", value: "50000000" }];
    await admin.createTopics({ topics: [{ topic, numPartitions: 1, configEntries }] });
    const producer = kafka.producer();
    const transactional = kafka.producer({ transactionalId: topic, idempotent: true, maxInFlightRequests: 1 });
    await Promise.all([producer.connect(), transactional.connect()]);
    await producer.send({ topic, messages: [{ value: megabytes(3) }] });
    await producer.send({ topic, messages: [{ value: megabytes(40) }, { value: megabytes(2) }] });
    await producer.send({ topic, compression: theirs.CompressionTypes.GZIP, messages: [{ value: megabytes(5) }] });
    const transaction = await transactional.transaction();
    await transaction.send({ topic, messages: [{ value: megabytes(4) }] });
    await transaction.commit();
    await Promise.all([producer.disconnect(), transactional.disconnect()]);
    const consumer = kafka.consumer({ groupId: topic });
    await consumer.connect();
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    const sizes: number[] = [];
    await new Promise<void>((resolve) => {
      const eachMessage = async ({ message }: theirs.EachMessagePayload): Promise<void> => {
        sizes.push(message.value!.length / 1_000_000);
        if (sizes.length === 5) resolve();
      };
      void consumer.run({ eachMessage });
    });
    await consumer.disconnect();
    return sizes;
  });
  expect(seen.theirs).toEqual([3, 40, 2, 5, 4]);
  expect(seen.ours).toEqual(seen.theirs);
});

test("a topic made again with fewer partitions gets its messages in these", async () => {
  const seen = await bySide(async ({ admin, kafka, named }) => {
    const topic = named("again");
    const producer = kafka.producer();
    await producer.connect();
    const partitions: number[][] = [];
    for (const numPartitions of [6, 2, 4]) {
      await admin.createTopics({ topics: [{ topic, numPartitions }] });
      const sent = await producer.send({ topic, messages: keyed });
      partitions.push(sent.map(({ partition }) => partition).sort());
      await admin.deleteTopics({ topics: [topic] });
    }
    await producer.disconnect();
    return partitions;
  });
  expect(seen.ours.slice(0, 2)).toEqual([
    [0, 1, 2, 3, 4, 5],
    [0, 1],
  ]);
  expect(seen.ours.slice(0, 2)).toEqual(seen.theirs.slice(0, 2));
});

test("a deleted topic stays deleted with allowAutoTopicCreation false", async () => {
  const seen = await bySide(async ({ admin, kafka, named }) => {
    const topic = named("deleted");
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
    const producer = kafka.producer({ allowAutoTopicCreation: false });
    await producer.connect();
    await producer.send({ topic, messages: [{ value: "there" }] });
    await admin.deleteTopics({ topics: [topic] });
    const failure = await failureOf(() => producer.send({ topic, messages: [{ value: "gone" }] }));
    await producer.disconnect();
    return { failure, isThere: (await admin.listTopics()).includes(topic) };
  });
  expect(seen.theirs.isThere).toBe(false);
  expect(seen.ours).toEqual(seen.theirs);
});

test("what is refused has kafkajs's names, types and codes", async () => {
  const seen = await bySide(async ({ admin, kafka, named }) => {
    const topic = named("small");
    const none = named("none");
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
    const producer = kafka.producer();
    const consumer = kafka.consumer({ groupId: topic, allowAutoTopicCreation: false });
    await Promise.all([producer.connect(), consumer.connect()]);
    const failures = {
      tooLarge: await failureOf(() => producer.send({ topic, messages: [{ value: megabytes(2) }] })),
      badName: await failureOf(() => producer.send({ topic: "a b", messages: [{ value: "x" }] })),
      subscribe: await failureOf(() => consumer.subscribe({ topics: [none] })),
      metadata: await failureOf(() => admin.fetchTopicMetadata({ topics: [none] })),
      offsets: await failureOf(() => admin.fetchTopicOffsets(none)),
      partitions: await failureOf(() => admin.createPartitions({ topicPartitions: [{ topic: none, count: 3 }] })),
      settings: await failureOf(() =>
        admin.describeConfigs({
          includeSynonyms: false,
          resources: [{ type: theirs.ConfigResourceTypes.TOPIC, name: none }],
        }),
      ),
      records: await failureOf(() =>
        admin.deleteTopicRecords({ topic: none, partitions: [{ partition: 0, offset: "1" }] }),
      ),
      beyond: await failureOf(() => admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "9" }] })),
    };
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
    return failures;
  });
  expect(seen.theirs.tooLarge.type).toBe("MESSAGE_TOO_LARGE");
  expect(seen.ours).toEqual(seen.theirs);
});
