import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";

async function setUp() {
  const cluster = await startCluster();
  await cluster.admin().createTopic({ name: "orders", partitions: 1 });
  const producer = cluster.producer({ lingerMs: 0 });
  // No test waits for the end of this pause.
  const consumer = cluster.consumer({ gatherMsMax: 3_600_000, partitionBytesMax: 1 });
  await consumer.assignTopics(["orders"], "beginning");
  return { cluster, consumer, send: () => producer.send({ topic: "orders", value: "order" }) };
}

test("a consumer gets the first records of a stream at once, and lets the later ones gather", async () => {
  const { cluster, consumer, send } = await setUp();
  await using _ = cluster;
  const counts: number[] = [];
  for (let sent = 0; sent < 12; sent++) {
    await send();
    counts.push((await consumer.poll(sent < 11 ? 30_000 : 300)).length);
  }
  expect(counts).toEqual([...new Array(11).fill(1), 0]);
});

test("a backlog does not gather", async () => {
  const { cluster, consumer, send } = await setUp();
  await using _ = cluster;
  consumer.pause(consumer.assignment());
  for (let sent = 0; sent < 40; sent++) await send();
  consumer.resume(consumer.assignment());
  let count = 0;
  for await (const _ of consumer.messages({ until: "end" })) count++;
  expect(count).toBe(40);
});
