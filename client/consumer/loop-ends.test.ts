import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";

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
  const valuesBefore = async (offset: number) => {
    const values: (string | null)[] = [];
    const until = [{ topic: "orders", partition: 0, offset }];
    for await (const message of consumer.messages({ until })) values.push(message.valueText());
    return values;
  };
  expect([await valuesBefore(2), await valuesBefore(3)]).toEqual([["first"], ["second"]]);
});
