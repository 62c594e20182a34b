// Sends CSV files through a topic, RabbitMQ and another topic to Redis, and kills the worker and both servers meanwhile.
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { expect, test, vi } from "vitest";
import { startKilledBroker, startKilledWorker } from "./killed-servers.ts";
import { startRabbitmq, startRedis } from "./queue-servers.ts";

test("Redis gets every row, whatever is killed", { timeout: 600_000 }, async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-queues-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  mkdirSync(join(folder, "in"));
  await using rabbit = await startRabbitmq(folder);
  await using redis = await startRedis(folder);
  await using broker = await startKilledBroker(folder);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["rows", "back"].map((name) => ({ name, partitions: 1 })));
  await using worker = await startKilledWorker(broker.bootstrap, folder, {
    "blumfeld.task.restart.delay.max.ms": 1000,
    // At this pace, the default number of restarts can be used up before RabbitMQ is back.
    "blumfeld.task.restarts.max": 600,
  });
  const amqp = { "rabbitmq.host": "127.0.0.1", "rabbitmq.port": rabbit.port, "value.converter": "ByteArrayConverter" };
  const cache = { "connector.class": "RedisSink", "redis.hosts": `127.0.0.1:${redis.port}` };
  await worker.put("files", {
    "connector.class": "SpoolDirCsvSource",
    topic: "rows",
    "input.path": join(folder, "in"),
    "error.path": join(folder, "bad"),
    "cleanup.policy": "DELETE",
    "input.file.pattern": ".*",
    "schema.generation.enabled": "true",
  });
  await worker.put("out", {
    ...amqp,
    "connector.class": "RabbitMQSink",
    topics: "rows",
    "rabbitmq.exchange": "",
    "rabbitmq.routing.key": "rows",
  });
  await worker.put("in", {
    ...amqp,
    "connector.class": "RabbitMQSource",
    "kafka.topic": "back",
    "rabbitmq.queue": "rows",
  });
  await worker.put("cache", {
    ...cache,
    topics: "back",
    transforms: "key",
    "transforms.key.type": "ValueToKey",
    "transforms.key.fields": "column01",
  });
  const patience = { timeout: 120_000, interval: 100 };
  const size = async () => Number(await redis.ask("dbsize"));
  let rows = 0;
  for (const server of [redis, rabbit, worker]) {
    const before = rows;
    writeFileSync(join(folder, "next"), Array.from({ length: 5000 }, () => `${rows++},Köln\n`).join(""));
    renameSync(join(folder, "next"), join(folder, "in", `${rows}.csv`));
    await vi.waitFor(async () => expect(await size()).toBeGreaterThan(before), patience);
    await server.kill();
    await server.start();
  }
  await vi.waitFor(async () => expect(await size()).toBe(rows), patience);
  const key = '{"column01":"7"}';
  expect(JSON.parse(await redis.ask("get", key))).toEqual({ column01: "7", column02: "Köln" });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "gone", key, value: null });
  await worker.put("gone", { ...cache, topics: "gone" });
  await vi.waitFor(async () => expect(await redis.ask("exists", key)).toBe("0"), patience);
});
