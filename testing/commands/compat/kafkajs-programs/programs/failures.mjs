// Handlers that fail: tried again, given up, started over.
import { Kafka, logLevel } from "kafkajs";
import { brokers, counted, nameOf, quick, saw } from "./seen.mjs";

const kafka = new Kafka({ clientId: "my-app", brokers, logLevel: logLevel.NOTHING });
const topic = nameOf("trouble");
const admin = kafka.admin();
await admin.connect();
await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] });
const producer = kafka.producer();
await producer.connect();
await producer.send({ topic, messages: ["a", "b", "c"].map((value) => ({ value })) });
await producer.disconnect();

async function consume(name, { failsAt, restartOnFailure, error, until }) {
  const groupId = nameOf(name);
  const consumer = kafka.consumer({ groupId, retry: { ...quick, restartOnFailure }, maxWaitTimeInMs: 100 });
  const crashed = counted(1);
  const enough = counted(until);
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    const { error: why, restart } = payload;
    saw(`${name}: crash`, {
      name: why.name,
      message: why.message,
      retriable: why.retriable,
      retryCount: why.retryCount,
      restart,
      groupId: payload.groupId,
    });
    crashed.done();
  });
  const seen = [];
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      seen.push(message.value.toString());
      enough.done();
      if (failsAt(seen, message.value.toString())) throw error();
    },
  });
  await Promise.race([crashed.promise, enough.promise]);
  await consumer.disconnect();
  saw(`${name}: seen`, seen);
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });
  saw(`${name}: committed`, partitions);
}

const error = () => new Error("not today");
await consume("once", { failsAt: (seen) => seen.length === 2, error, until: 4 });
await consume("always", {
  failsAt: (_seen, value) => value === "b",
  error,
  restartOnFailure: async () => false,
  until: 100,
});
await consume("a mistake", {
  failsAt: (_seen, value) => value === "b",
  error: () => new TypeError("undefined is not a function"),
  until: 100,
});
await consume("started over", { failsAt: (seen, value) => value === "b" && seen.length < 6, error, until: 7 });
await admin.disconnect();
