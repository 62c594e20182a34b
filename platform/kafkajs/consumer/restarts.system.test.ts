// Tests where a consumer starts, and what it does when it is stopped, paused or restarted at an awkward moment.
import { kafkajsCluster, testMsMax } from "@blumfeld/testing/suites/client/kafkajs-cluster.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { describe, expect, test } from "vitest";
import { deferred } from "../base/deferred.ts";
import type { Consumer } from "../index.ts";

const never = (): Promise<never> => new Promise(() => {});
const noRetries = { retries: 0, initialRetryTime: 10 };

function countOf(consumer: Consumer, name: keyof Consumer["events"]): { count: number } {
  const counter = { count: 0 };
  consumer.on(consumer.events[name] as never, () => counter.count++);
  return counter;
}

describe("the start", { timeout: testMsMax }, () => {
  test.each([true, false])("is kept over a restart with autoCommit=%s", async (autoCommit) => {
    const kit = await kafkajsCluster();
    const topic = await kit.topic("in", 2);
    const consumer = kit.consumer({ retry: noRetries });
    const fetches = countOf(consumer, "FETCH");
    const seen: string[] = [];
    await consumer.subscribe({ topic: "in" });
    await consumer.run({
      autoCommit,
      eachMessage: async ({ message }) => {
        seen.push(message.offset);
        if (seen.length === 1) throw new Error("the database is down");
      },
    });
    await until(() => fetches.count > 0);
    await topic.send({ value: "first" });
    await until(() => seen.length === 2);
    expect(seen).toEqual(["2", "2"]);
    if (!autoCommit) expect(await kit.committed("in")).toBe(-1);
  });

  test("of an idle partition reaches its next owner", async () => {
    const kit = await kafkajsCluster();
    await kit.topic("in", 2);
    const consumer = kit.consumer();
    await consumer.subscribe({ topic: "in" });
    await consumer.run({ eachMessage: async () => {} });
    await until(async () => (await kit.committed("in")) === 2);
  });

  test("after a seek to the beginning is kept over a restart", async () => {
    const kit = await kafkajsCluster();
    await kit.topic("in", 2);
    await kit.cluster.admin().alterGroupOffsets("group", [{ topic: "in", partition: 0, offset: 2 }]);
    const consumer = kit.consumer({ retry: noRetries });
    const seen: string[] = [];
    await consumer.subscribe({ topic: "in" });
    void consumer.run({
      eachMessage: async ({ message }) => {
        seen.push(message.offset);
        if (seen.length === 1) throw new Error("the database is down");
      },
    });
    consumer.seek({ topic: "in", partition: 0, offset: "-2" });
    await until(() => seen.length === 3);
    expect(seen).toEqual(["0", "0", "1"]);
  });

  test("follows each topic's fromBeginning when retention has passed the committed offset", async () => {
    const kit = await kafkajsCluster();
    const admin = kit.cluster.admin();
    const consumer = kit.consumer();
    for (const topic of ["early", "late"]) {
      await kit.topic(topic, 4);
      await admin.alterGroupOffsets("group", [{ topic, partition: 0, offset: 1 }]);
      await admin.deleteRecords([{ topic, partition: 0, beforeOffset: 2 }]);
      await consumer.subscribe({ topic, fromBeginning: topic === "early" });
    }
    const seen: string[] = [];
    await consumer.run({ eachMessage: async ({ message, topic }) => void seen.push(`${topic} ${message.offset}`) });
    await until(async () => (await kit.committed("early")) === 4 && (await kit.committed("late")) === 4);
    expect(seen).toEqual(["early 2", "early 3"]);
  });
});

describe("stopping", { timeout: testMsMax }, () => {
  async function subscribed(
    own: Parameters<Awaited<ReturnType<typeof kafkajsCluster>>["consumer"]>[0] = {},
    partitions = 1,
  ) {
    const kit = await kafkajsCluster();
    await kit.topic("in", 3, partitions);
    const consumer = kit.consumer(own);
    await consumer.subscribe({ topic: "in", fromBeginning: true });
    return { kit, consumer };
  }

  test.each(["stop", "disconnect"] as const)("%s can be awaited in a handler, whose message counts", async (method) => {
    const { consumer, kit } = await subscribed();
    const stops = countOf(consumer, "STOP");
    let calls = 0;
    await consumer.run({
      eachMessage: async () => {
        calls++;
        await consumer[method]();
      },
    });
    await until(() => stops.count === 1);
    expect([calls, await kit.committed("in")]).toEqual([1, 1]);
  });

  test("a handler that does not await the stop learns of its real end", async () => {
    const { consumer, kit } = await subscribed();
    const order: string[] = [];
    const heartbeats = deferred();
    consumer.on(consumer.events.STOP, () => order.push("STOP"));
    await consumer.run({
      eachMessage: async () => {
        void consumer.stop().then(() => order.push("resolved"));
        await heartbeats.promise;
      },
    });
    await kit.cluster.fault.delay({ api: "Heartbeat", ms: 0, times: 3 }).hasStruck(3);
    heartbeats.resolve();
    await until(() => order.length === 2);
    expect(order).toEqual(["STOP", "resolved"]);
  });

  test("a handler can disconnect and run the consumer again", async () => {
    const { consumer } = await subscribed();
    const seen: string[] = [];
    await consumer.run({
      eachMessage: async () => {
        await consumer.disconnect();
        await consumer.connect();
        await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.offset) });
      },
    });
    await until(() => seen.length === 2);
    expect(seen).toEqual(["1", "2"]);
  });

  test("a handler that never returns holds up disconnect for rebalanceTimeout, and is not committed", async () => {
    const { consumer, kit } = await subscribed({ rebalanceTimeout: 1000 });
    const batches = countOf(consumer, "START_BATCH_PROCESS");
    await consumer.run({ eachMessage: never });
    await until(() => batches.count > 0);
    await consumer.disconnect();
    expect(await kit.committed("in")).toBe(-1);
  });

  test("a handler that fails during disconnect causes no crash and no restart", async () => {
    const { consumer } = await subscribed({ retry: noRetries });
    const batches = countOf(consumer, "START_BATCH_PROCESS");
    const crashes = countOf(consumer, "CRASH");
    const release = deferred();
    await consumer.run({ eachMessage: () => release.promise.then(() => Promise.reject(new Error("closed"))) });
    await until(() => batches.count > 0);
    const disconnected = consumer.disconnect();
    release.resolve();
    await disconnected;
    await consumer.disconnect();
    expect(crashes.count).toBe(0);
    expect(() => consumer.pause([{ topic: "in" }])).toThrow("needs a running consumer");
  });

  test.each(["eachMessage", "eachBatch"])(
    "%s does not begin for a batch that waited when pause was called",
    async (kind) => {
      const { consumer } = await subscribed({}, 3);
      const heartbeats = countOf(consumer, "HEARTBEAT");
      let calls = 0;
      const handler = async (): Promise<void> => {
        calls++;
        if (calls === 1) consumer.pause([{ topic: "in" }]);
      };
      await consumer.run({ [kind]: handler });
      await until(() => calls > 0);
      const before = heartbeats.count;
      await until(() => heartbeats.count > before + 3);
      expect(calls).toBe(1);
      consumer.resume([{ topic: "in" }]);
      await until(() => calls === (kind === "eachBatch" ? 3 : 9));
    },
  );

  test.each<[string, (consumer: Consumer) => Promise<boolean>, boolean]>([
    ["throws", () => JSON.parse("{"), true],
    ["rejects", () => Promise.reject(new Error("no")), true],
    ["never returns", never, true],
    ["disconnects", (consumer) => consumer.disconnect().then(() => true), false],
  ])("restartOnFailure %s, among listeners that fail", async (_name, decide, restart) => {
    const restartOnFailure = (): Promise<boolean> => decide(consumer);
    const { consumer }: { consumer: Consumer } = await subscribed({
      rebalanceTimeout: 1000,
      retry: { ...noRetries, restartOnFailure },
    });
    const restarts: boolean[] = [];
    for (const name of Object.values(consumer.events))
      for (const listener of [never, () => JSON.parse("{"), () => Promise.reject(new Error("no"))])
        consumer.on(name as never, listener);
    consumer.on(consumer.events.CRASH, ({ payload }) => restarts.push(payload.restart));
    let calls = 0;
    await consumer.run({
      eachMessage: async () => {
        calls++;
        if (calls === 1) throw new Error("the database is down");
      },
    });
    await until(() => restarts.length > 0 && (!restart || calls >= 4));
    expect(restarts).toEqual([restart]);
  });
});
