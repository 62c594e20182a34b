// The delivery scenarios for the connectors of Redis and RabbitMQ.
import { rabbitmqSource } from "@blumfeld/connectors";
import amqp from "amqplib";
import { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { startRabbitmq, startRedis } from "../../commands/compat/connect/queue-servers.ts";
import { startSource } from "../../support/connect/connector-lab.ts";
import { type Place, refusedByText, rowIn } from "./adapter.ts";
import { ConnectCluster, eventually } from "./connect-cluster.ts";
import { batchSize, type Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const folder = temporaryFolder();
const redis = await startRedis(folder);
afterAll(() => redis[Symbol.asyncDispose]());
const rabbitmq = await startRabbitmq(folder);
afterAll(() => rabbitmq[Symbol.asyncDispose]());
const connection = await amqp.connect({ hostname: "127.0.0.1", port: Number(rabbitmq.port) }, { noDelay: true });
afterAll(() => connection.close());
const channel = await connection.createConfirmChannel();
const cluster = await ConnectCluster.start();

const redisClients: Redis[] = [];
afterAll(() => {
  for (const client of redisClients) client.disconnect();
});

describeSink(cluster, {
  connector: "RedisSink",
  serverPort: Number(redis.port),
  keeps: "table",
  refusedRecord: (id) => ({ ...refusedByText(id), key: null }),
  create({ port }) {
    // Each scenario has a database of its own.
    const db = redisClients.length;
    const client = new Redis({ host: "127.0.0.1", port: Number(redis.port), db });
    redisClients.push(client);
    return {
      config: { "redis.hosts": `127.0.0.1:${port}`, "redis.database": String(db) },
      async rows() {
        const keys = await client.keys("*");
        const values = keys.length === 0 ? [] : await client.mget(keys);
        return keys.flatMap((id, index) => {
          const row = JSON.parse(values[index] ?? "null") as Row | null;
          return row === null ? [] : [{ id, text: row.text }];
        });
      },
    };
  },
});

const addressOf = ({ port }: Place) => ({ "rabbitmq.host": "127.0.0.1", "rabbitmq.port": String(port) });

describeSink(cluster, {
  connector: "RabbitMQSink",
  serverPort: Number(rabbitmq.port),
  keeps: "log",
  // A correlation id has at most 255 bytes.
  refusedRecord: (id) => ({ ...refusedByText(id), key: id.repeat(100) }),
  async create(place) {
    await channel.assertQueue(place.name, { durable: true });
    const taken: Row[] = [];
    return {
      config: {
        ...addressOf(place),
        "rabbitmq.exchange": "",
        "rabbitmq.routing.key": place.name,
        "rabbitmq.forward.kafka.key": "true",
        "rabbitmq.publish.max.batch.size": String(batchSize),
      },
      async rows() {
        for (;;) {
          const message = await channel.get(place.name, { noAck: true });
          if (message === false) return [...taken];
          taken.push(JSON.parse(message.content.toString()) as Row);
        }
      },
    };
  },
});

describeSource(cluster, {
  connector: "RabbitMQSource",
  serverPort: Number(rabbitmq.port),
  changeOf: rowIn,
  async create(place) {
    await channel.assertQueue(place.name, { durable: true });
    return {
      topic: place.name,
      config: {
        ...addressOf(place),
        "rabbitmq.queue": place.name,
        "kafka.topic": place.name,
        "batch.size": String(batchSize),
        "value.converter": "ByteArrayConverter",
      },
      async insert(rows) {
        for (const row of rows) channel.sendToQueue(place.name, Buffer.from(JSON.stringify(row)), { persistent: true });
        await channel.waitForConfirms();
      },
      traces: async () => (await channel.checkQueue(place.name)).messageCount,
      backlog: async () => (await channel.checkQueue(place.name)).messageCount,
    };
  },
});

/** Fills a quorum queue that drops a message at its fourth return. */
async function limitedQueue() {
  const name = cluster.nextName();
  await channel.assertQueue(name, { durable: true, arguments: { "x-queue-type": "quorum", "x-delivery-limit": 3 } });
  for (let number = 0; number < 50; number++) channel.sendToQueue(name, Buffer.from(`job ${number}`));
  await channel.waitForConfirms();
  const address = addressOf({ name, port: Number(rabbitmq.port) });
  return {
    name,
    config: { ...address, "connector.class": "RabbitMQSource", "rabbitmq.queue": name, "kafka.topic": name },
    expectLeft: (messageCount: number) =>
      eventually(async () => expect(await channel.checkQueue(name)).toMatchObject({ messageCount, consumerCount: 0 })),
  };
}

test("dry runs do not use up the deliveries of a quorum queue, and say what they cost", async () => {
  const { config, expectLeft, name } = await limitedQueue();
  for (let count = 0; count < 6; count++) {
    const [first] = await cluster.dryRun(name, config);
    expect(first).toMatchObject({ cost: expect.stringContaining("delivery limit") });
    await expectLeft(50);
  }
});

test("tasks that never deliver do not use up the deliveries of the messages that wait", async () => {
  const { config, name } = await limitedQueue();
  for (let count = 0; count < 5; count++) {
    await using lab = await startSource(rabbitmqSource, config);
    const read = [...(await lab.read(1, Number.POSITIVE_INFINITY)), ...(await lab.read(49))];
    expect(new Set(read.map(({ value }) => String(value))).size).toBe(read.length);
  }
  // Only the messages at the head of the queue have reached its limit.
  await eventually(async () => expect((await channel.checkQueue(name)).messageCount).toBeGreaterThanOrEqual(48));
});

test("a message that Kafka acknowledges while the source closes stays in its queue", async () => {
  const name = cluster.nextName();
  await channel.assertQueue(name, { durable: true });
  channel.sendToQueue(name, Buffer.from("late"));
  const address = addressOf({ name, port: Number(rabbitmq.port) });
  const { read, task } = await startSource(rabbitmqSource, { ...address, "rabbitmq.queue": name, "kafka.topic": name });
  const [record] = await read(1, Number.POSITIVE_INFINITY);
  const closing = task.close?.();
  task.committed?.(record!, null);
  await closing;
  await eventually(async () => expect(await channel.checkQueue(name)).toMatchObject({ messageCount: 1 }));
});

test.for(["classic", "quorum"])(
  "the source is complete up to a time when it has read a %s queue",
  { timeout: 60_000 },
  async (type) => {
    const queue = `complete-${type}`;
    await channel.assertQueue(queue, { durable: true, arguments: { "x-queue-type": type } });
    for (const text of "abc") channel.sendToQueue(queue, Buffer.from(text));
    await channel.waitForConfirms();
    const sentMs = Date.now();
    await using source = await startSource(rabbitmqSource, {
      "rabbitmq.host": "127.0.0.1",
      "rabbitmq.port": rabbitmq.port,
      "rabbitmq.queue": queue,
      "rabbitmq.prefetch.count": "1",
      "kafka.topic": "unused",
    });
    const { task } = source;
    // Until the first message is acknowledged, the polls are empty although the queue is not.
    const records = await source.read(2, 20);
    expect(task.completeUpToMs!()).toBeNull();
    let count = 0;
    do {
      records.push(...(await task.poll()));
      while (count < records.length) task.committed!(records[count++]!, null);
    } while ((task.completeUpToMs!() ?? 0) < sentMs);
    expect(count).toBe(3);
  },
);
