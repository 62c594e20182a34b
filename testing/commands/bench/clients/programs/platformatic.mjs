// @platformatic/kafka: lists to send, its stream to read.
import { performance } from "node:perf_hooks";

const startedMs = performance.now();
const { Consumer, MessagesStreamModes, Producer } = await import("@platformatic/kafka");
const importMs = performance.now() - startedMs;
const { inLists, job, measure } = await import("./work.mjs");

const { topic } = job;
const base = { clientId: "bench", bootstrapBrokers: [job.bootstrap] };
const producer = new Producer(base);
const consumer = new Consumer({ ...base, groupId: `bench-${process.pid}`, maxWaitTime: 100 });
const value = Buffer.alloc(job.valueBytes, 97);
const openStream = (mode) => consumer.consume({ topics: [topic], mode, autocommit: false });

await measure({
  importMs,
  produce: (count) =>
    inLists(count, 4, (length) =>
      producer.send({ acks: -1, messages: Array.from({ length }, () => ({ topic, value })) }),
    ),
  single: (one) => producer.send({ acks: -1, messages: [{ topic, value: one }] }),
  keyed(key, text, headers) {
    const bytes = new Map(Object.entries(headers).map(([name, one]) => [Buffer.from(name), Buffer.from(one)]));
    const message = { topic, key: Buffer.from(key), value: Buffer.from(text), headers: bytes };
    return producer.send({ acks: -1, messages: [message] });
  },
  async consume(count) {
    const stream = await openStream(MessagesStreamModes.EARLIEST);
    let seen = 0;
    for await (const message of stream) {
      if (message.value.length > 0) seen++;
      if (seen >= count) break;
    }
  },
  async listen(onValue) {
    const stream = await openStream(MessagesStreamModes.EARLIEST);
    stream.on("data", (message) => onValue(message.value));
  },
  close: async () => {
    await producer.close();
    await consumer.close(true);
  },
});
