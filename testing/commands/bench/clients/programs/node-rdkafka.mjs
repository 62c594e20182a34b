// node-rdkafka, librdkafka's binding for Node.js, in its fastest ways: records are produced without a report of each delivery, and read in lists.
import { performance } from "node:perf_hooks";

const startedMs = performance.now();
const { default: rdkafka } = await import("node-rdkafka");
const importMs = performance.now() - startedMs;
const { job, measure } = await import("./work.mjs");

const { topic } = job;
const servers = { "bootstrap.servers": job.bootstrap };
const value = Buffer.alloc(job.valueBytes, 97);
const queueFull = rdkafka.CODES.ERRORS.ERR__QUEUE_FULL;
const turn = () => new Promise((wake) => setImmediate(wake));
const connected = (client) =>
  new Promise((resolve, reject) => client.connect({}, (error) => (error ? reject(error) : resolve(client))));
const flushed = (client) =>
  new Promise((resolve, reject) => client.flush(60_000, (error) => (error ? reject(error) : resolve())));

const lists = await connected(
  new rdkafka.Producer({ ...servers, "linger.ms": 5, "queue.buffering.max.messages": 500_000 }),
);
const singles = await connected(new rdkafka.HighLevelProducer({ ...servers, "linger.ms": 0 }));
singles.setPollInterval(1);
const consumer = await connected(
  new rdkafka.KafkaConsumer({ ...servers, "group.id": `bench-${process.pid}` }, { "auto.offset.reset": "earliest" }),
);

await measure({
  importMs,
  async produce(count) {
    for (let sent = 0; sent < count;) {
      try {
        lists.produce(topic, null, value);
        sent++;
      } catch (error) {
        if (error.code !== queueFull) throw error;
        lists.poll();
        await turn();
      }
    }
    await flushed(lists);
  },
  single: (one) =>
    new Promise((resolve, reject) => {
      singles.produce(topic, null, one, null, null, (error, offset) => (error ? reject(error) : resolve(offset)));
    }),
  keyed: (key, text, headers) =>
    new Promise((resolve, reject) => {
      const list = Object.entries(headers).map(([name, one]) => ({ [name]: one }));
      const onDelivered = (error, offset) => (error ? reject(error) : resolve(offset));
      singles.produce(topic, null, Buffer.from(text), key, null, list, onDelivered);
    }),
  async consume(count) {
    consumer.subscribe([topic]);
    let seen = 0;
    while (seen < count) {
      const messages = await new Promise((resolve, reject) => {
        consumer.consume(10_000, (error, list) => (error ? reject(error) : resolve(list)));
      });
      for (const message of messages) if (message.value.length > 0) seen++;
    }
  },
  async listen(onValue) {
    consumer.on("data", (message) => onValue(message.value));
    consumer.subscribe([topic]);
    consumer.consume();
  },
  close: () => Promise.all([lists, singles, consumer].map((client) => new Promise((done) => client.disconnect(done)))),
});
