// A consumer that closes while its request to join is in flight must not stay in the group: it would keep partitions
// from the other members until its session times out.
import { Admin, Consumer, ShareConsumer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

let broker: RunningBroker;
let admin: Admin;

beforeAll(async () => {
  const properties = { "offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0 };
  broker = await startBroker({ storage: "memory", port: 0, properties });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "orders", partitions: 1 });
  // Creates the coordinators' topic, so that the first request to join succeeds.
  await admin.alterGroupOffsets("other", [{ topic: "orders", partition: 0, offset: 0 }]);
});
afterAll(async () => {
  await admin.close();
  await broker.close();
});

test.each(["classic", "consumer", "share"] as const)(
  "%s: a close in any turn of the event loop leaves no member",
  async (kind) => {
    for (let turnCount = 0; turnCount < 40; turnCount++) {
      const options = { bootstrapServers: broker.bootstrap, groupId: `${kind}-${turnCount}` };
      const consumer =
        kind === "share" ? new ShareConsumer(options) : new Consumer({ ...options, groupProtocol: kind });
      consumer.subscribe(["orders"]);
      const polling = Promise.allSettled([consumer.poll(60_000)]);
      for (let turn = 0; turn < turnCount; turn++) await new Promise((resolve) => setImmediate(resolve));
      await consumer.close();
      await polling;
      const state = async () =>
        (await admin.listGroups()).find(({ groupId }) => groupId === options.groupId)?.state ?? "Empty";
      // The group's first rebalance ends with a timer, also if its only member has left. A session would last 45 seconds.
      await expect.poll(state, { timeout: 2000, message: `closed after ${turnCount} turns` }).toBe("Empty");
    }
  },
);
