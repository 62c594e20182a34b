// kafkajs, in the ways that its documentation recommends for speed: lists to send, batches to read.
import { performance } from "node:perf_hooks";

const startedMs = performance.now();
const { default: kafkajs } = await import("kafkajs");
const importMs = performance.now() - startedMs;
const { inLists, job, measure } = await import("./work.mjs");

const { topic } = job;
const kafka = new kafkajs.Kafka({ brokers: [job.bootstrap], logLevel: kafkajs.logLevel.ERROR });
const producer = kafka.producer();
const consumer = kafka.consumer({ groupId: `bench-${process.pid}`, maxWaitTimeInMs: 100 });
await producer.connect();
await consumer.connect();
const value = Buffer.alloc(job.valueBytes, 97);

await measure({
  importMs,
  produce: (count) =>
    inLists(count, 4, (length) =>
      producer.send({ topic, acks: -1, messages: Array.from({ length }, () => ({ value })) }),
    ),
  single: (one) => producer.send({ topic, acks: -1, messages: [{ value: one }] }),
  keyed: (key, text, headers) => producer.send({ topic, acks: -1, messages: [{ key, value: text, headers }] }),
  async consume(count) {
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    let seen = 0;
    await new Promise((done) => {
      consumer.run({
        partitionsConsumedConcurrently: 4,
        eachBatch: async ({ batch }) => {
          for (const message of batch.messages) if (message.value.length > 0) seen++;
          if (seen >= count) done();
        },
      });
    });
  },
  async listen(onValue) {
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => onValue(message.value) });
  },
  close: () => Promise.all([producer.disconnect(), consumer.disconnect()]),
});
