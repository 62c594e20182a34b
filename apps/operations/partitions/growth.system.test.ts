import { Consumer, type Message, Producer } from "@blumfeld/client";
import { expect, onTestFinished, test } from "vitest";
import { addPartitions } from "./growth.ts";
import { expectRounds, keys, startOrders } from "./test-support/orders.ts";

const patiently = { timeout: 30_000 };

test("transactional workers keep each key's order, and do not wait for markers", { timeout: 90_000 }, async () => {
  const { admin, client, write } = await startOrders(1);
  const handled: Message[] = [];
  const consumers = ["a", "b"].map((transactionalId) => {
    const options = { autoOffsetReset: "earliest", isolationLevel: "read_committed", autoCommit: false } as const;
    const consumer = new Consumer({ ...client, ...options, groupId: "ship" });
    const transaction = new Producer({ ...client, transactionalId });
    consumer.subscribe(["orders"]);
    const running = consumer.run({ transaction, eachMessage: (message) => void handled.push(message) });
    onTestFinished(async () => {
      await consumer.close();
      await running;
      await transaction.close();
    });
    return consumer;
  });
  await write("orders", { transactionalId: "shop" });
  await expect.poll(() => handled.length, patiently).toBe(keys.length);
  expect(await addPartitions(admin, "orders", 2)).toEqual([]);
  await expect.poll(() => consumers.map((consumer) => consumer.assignment().length), patiently).toEqual([1, 1]);
  // This stands for a producer that has not noticed the new partition yet.
  await write("orders", { partitioner: () => 0 });
  await write("orders", { transactionalId: "shop" });
  await expect.poll(() => handled.length, patiently).toBe(3 * keys.length);
  expectRounds(handled, [0, 1, 2]);
});
