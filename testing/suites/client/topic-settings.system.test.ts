// Changed topic settings must apply from the next record on, without a restart.
import { Admin, Producer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";

test("what a topic takes changes with its settings, while the node runs", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const bootstrapServers = broker.bootstrap;
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: "t", partitions: 1, replicationFactor: 1, configs: { "max.message.bytes": "1000" } });
  await using producer = new Producer({ bootstrapServers });
  const record = { topic: "t", value: Buffer.alloc(5_000) };
  await expect(producer.send(record)).rejects.toThrow("MESSAGE_TOO_LARGE");
  await admin.alterConfigs([
    { type: "topic", name: "t", changes: [{ operation: "set", name: "max.message.bytes", value: "10000" }] },
  ]);
  await expect.poll(() => producer.send(record).then(({ offset }) => Number(offset))).toBe(0);
});
