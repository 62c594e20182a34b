// Tests when the writer of a job's transaction commits without a checkpoint, with a real broker.

import { Admin, Consumer } from "@blumfeld/client";
import { systemTimers } from "@blumfeld/host/process";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { KafkaWriter } from "./kafka-writer.ts";

test("a transaction is committed early only if it is old and no checkpoint is possible", async () => {
  const broker = await startSubject({});
  onTestFinished(() => broker.close());
  const bootstrapServers = broker.bootstrap;
  const topic = "snapshot";
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: topic, partitions: 1 });
  const state = { nowMs: Date.now(), isIndivisible: true };
  const onEarlyCommit = vi.fn();
  const writer = new KafkaWriter({
    properties: new Map([["bootstrap.servers", bootstrapServers]]),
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
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: string[] = [];
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { value } of batch) values.push(String(value));
  expect(values).toEqual(["first"]);
});
