import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import type { Consumer } from "./consumer.ts";

async function valuesBefore(consumer: Consumer, offset: number): Promise<(string | null)[]> {
  const values: (string | null)[] = [];
  const until = [{ topic: "orders", partition: 0, offset }];
  for await (const message of consumer.messages({ until })) values.push(message.valueText());
  return values;
}

test("a loop whose end follows a marker gets nothing of the next transaction", async () => {
  await using cluster = await startCluster();
  await cluster.admin().createTopic({ name: "orders", partitions: 1 });
  const producer = cluster.producer({ transactionalId: "shop" });
  await producer.initTransactions();
  for (const value of ["first", "second"]) {
    const transaction = producer.beginTransaction();
    await transaction.send({ topic: "orders", value });
    await transaction.commit();
  }
  const consumer = cluster.consumer({ isolationLevel: "read_uncommitted" });
  await consumer.assignTopics(["orders"], "beginning");
  expect([await valuesBefore(consumer, 2), await valuesBefore(consumer, 3)]).toEqual([["first"], ["second"]]);
});

test("a loop ends inside a batch, also if it does not get the last record before its end", async () => {
  await using cluster = await startCluster();
  await cluster.admin().createTopic({ name: "orders", partitions: 1 });
  const producer = cluster.producer();
  await Promise.all(["a", "b", "c"].map((value) => producer.send({ topic: "orders", value })));
  const consumer = cluster.consumer({ interceptors: [{ onMessage: (message) => message.offset !== 1 }] });
  await consumer.assignTopics(["orders"], "beginning");
  expect([await valuesBefore(consumer, 2), await valuesBefore(consumer, 3)]).toEqual([["a"], ["c"]]);
});

test("a second loop gets its records while another partition's records fill the buffer", async () => {
  await using cluster = await startCluster();
  await cluster.admin().createTopic({ name: "orders", partitions: 2 });
  const producer = cluster.producer();
  const value = Buffer.alloc(100_000);
  for (const partition of [0, 1])
    for (let count = 0; count < 40; count++) await producer.send({ topic: "orders", partition, value });
  const consumer = cluster.consumer({ bufferBytes: 1 << 20 });
  await consumer.assignTopics(["orders"], "beginning");
  const countBefore = async (...ends: number[]) => {
    let count = 0;
    const until = ends.map((offset, partition) => ({ topic: "orders", partition, offset }));
    for await (const _ of consumer.messages({ until })) count++;
    return count;
  };
  expect([await countBefore(1, 1), await countBefore(2, 1), await countBefore(2, 2)]).toEqual([2, 1, 1]);
});
