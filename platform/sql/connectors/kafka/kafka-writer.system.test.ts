// Tests when the writer of a job's transaction commits without a checkpoint, with a real broker.

import { systemTimers } from "@blumfeld/host/process";
import { startCluster } from "@blumfeld/testkit";
import { expect, test, vi } from "vitest";
import { KafkaWriter } from "./kafka-writer.ts";

test("a transaction is committed early only if it is old and no checkpoint is possible", async () => {
  await using cluster = await startCluster();
  const { name: topic } = await cluster.createTopic();
  const state = { nowMs: Date.now(), isIndivisible: true };
  const onEarlyCommit = vi.fn();
  const writer = new KafkaWriter({
    properties: new Map([["bootstrap.servers", cluster.bootstrapServers]]),
    transactionalId: "job",
    topic,
    mayCommitEarly: () => state.isIndivisible,
    onEarlyCommit,
    host: { now: () => state.nowMs, timers: systemTimers },
  });
  writer.use();
  await writer.open();
  expect(writer.isEmpty).toBe(true);
  writer.send({ topic, value: "first" });
  expect([writer.room(), writer.isEmpty]).toEqual([null, false]);
  state.nowMs += 60_000;
  state.isIndivisible = false;
  expect(writer.room()).toBeNull();
  state.isIndivisible = true;
  const committing = writer.room();
  writer.sendNow([{ topic, value: "aborted" }]);
  await committing;
  await writer.flush();
  await writer.close();
  expect(onEarlyCommit).toHaveBeenCalledOnce();
  const consumer = cluster.consumer({ isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { value } of batch) values.push(String(value));
  expect(values).toEqual(["first"]);
});
