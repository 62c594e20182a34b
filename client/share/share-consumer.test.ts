// Tests when a share consumer releases the message that a run or a loop has left unfinished.
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { ShareConsumer } from "./share-consumer.ts";
import type { ShareMessage } from "./share-message.ts";

test("a loop's unfinished message is released by the next read, and that of a run returns uncounted at its end", async () => {
  await using cluster = await startCluster();
  const place = { topic: "jobs", partition: 0 };
  await cluster.producer().send({ ...place, value: "a" });
  await cluster.admin().alterShareGroupOffsets("workers", [{ ...place, startOffset: 0 }]);
  const consumer = new ShareConsumer({ ...cluster.clientOptions, groupId: "workers" });
  consumer.subscribe(["jobs"]);
  const deliveries: ShareMessage[] = [];
  function runUntilRetry(): Promise<void> {
    const stop = new AbortController();
    const eachMessage = (message: ShareMessage): never => {
      deliveries.push(message);
      stop.abort();
      throw new Error("not now");
    };
    return consumer.run({ eachMessage, onError: () => "retry", signal: stop.signal });
  }
  async function readAll(): Promise<void> {
    for await (const message of consumer) if (deliveries.push(message) === 1) break;
    await runUntilRetry();
    await runUntilRetry();
    expect(consumer.heldCount).toBe(0);
  }
  await cluster.clock.pass(readAll().finally(() => consumer.close()));
  expect(deliveries.map(({ deliveryCount }) => deliveryCount)).toEqual([1, 2, 2]);
});

test("close uses up no delivery of a message whose partition the member no longer reads", async () => {
  await using cluster = await startCluster();
  const places = ["jobs", "others"].map((topic) => ({ topic, partition: 0, startOffset: 0 }));
  await cluster.producer().send(places.map(({ partition, topic }) => ({ topic, partition, value: "a" })));
  await cluster.admin().alterShareGroupOffsets("workers", places);
  async function deliveryCounts(...topics: string[]): Promise<number[]> {
    await using consumer = new ShareConsumer({
      ...cluster.clientOptions,
      groupId: "workers",
      acknowledgement: "explicit",
    });
    const counts: number[] = [];
    for (const topic of topics) {
      consumer.subscribe([topic]);
      counts.push((await consumer.messages().next()).value.deliveryCount);
    }
    return counts;
  }
  expect(await cluster.clock.pass(deliveryCounts("jobs", "others"))).toEqual([1, 1]);
  expect(await cluster.clock.pass(deliveryCounts("jobs"))).toEqual([1]);
});
