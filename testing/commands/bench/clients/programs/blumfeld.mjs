// This project's client, as one bundle. CLIENT_BUNDLE: where that is.
import { performance } from "node:perf_hooks";

const startedMs = performance.now();
const { Consumer, Producer } = await import(process.env.CLIENT_BUNDLE);
const importMs = performance.now() - startedMs;
const { inLists, job, measure } = await import("./work.mjs");

const { bootstrap: bootstrapServers, topic } = job;
const producer = new Producer({ bootstrapServers });
const consumer = new Consumer({ bootstrapServers });
const value = Buffer.alloc(job.valueBytes, 97);

await measure({
  importMs,
  produce: (count) => inLists(count, 4, (length) => producer.send(Array.from({ length }, () => ({ topic, value })))),
  single: (one) => producer.send({ topic, value: one }),
  keyed: (key, text, headers) => producer.send({ topic, key, value: text, headers }),
  async consume(count) {
    await consumer.assignTopics([topic], "beginning");
    let seen = 0;
    let bytes = 0;
    for await (const batch of consumer.batches()) {
      for (const message of batch) {
        seen++;
        bytes += message.value.length;
      }
      if (seen >= count) break;
    }
    if (bytes < count * job.valueBytes) throw new Error(`${bytes} bytes read`);
  },
  async listen(onValue) {
    await consumer.assignTopics([topic], "end");
    await Promise.all(consumer.assignment().map((where) => consumer.position(where)));
    void (async () => {
      for await (const message of consumer) onValue(message.value);
    })();
  },
  close: () => Promise.all([producer.close(), consumer.close()]),
});
