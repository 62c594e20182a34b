// Tests the matchers on a typed topic whose values are not JSON.
import { int32, int64, topic, wrapSerde } from "@blumfeld/client";
import { expect, test } from "vitest";
import { startCluster } from "../index.ts";
import "./vitest.ts";

test("the matchers compare the decoded keys and values of a typed topic", async () => {
  await using cluster = await startCluster();
  const fromInner = (id: bigint) => ({ id, at: new Date(5), bytes: Buffer.of(1), tags: new Map([["a", 1]]) });
  const value = wrapSerde(int64(), { fromInner, toInner: ({ id }) => id });
  const orders = topic((await cluster.createTopic()).name, { key: int32(), value });
  await cluster.producer().send({ topic: orders, key: 3, value: fromInner(7n) });
  const stored = cluster.topic(orders);
  await expect(stored).toContainRecord({ key: 3, value: fromInner(7n) });
  await expect(stored).toContainRecord({ value: /"id":"7n"/ });
  for (const other of [{ id: 8n }, { at: new Date(6) }, { bytes: Buffer.of(2) }, { tags: new Map() }])
    await expect(expect(stored).toContainRecord({ value: other }, { withinMs: 0 })).rejects.toThrow("differs in");
});
