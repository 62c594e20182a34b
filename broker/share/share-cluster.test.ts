// Tests share partitions on several brokers: dead letters are written to a partition that another broker leads, and a broker that is stopping gives up its
// search for a missing coordinator.
import type { Timers } from "@blumfeld/core/base";
import { RecordBatchBuilder, shareGroupStateTopic } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, expect, test } from "vitest";
import { ShareCoordinator } from "../coordinators/share-coordinator.ts";
import { DataCluster } from "../test-support/data-cluster.ts";
import { DeadLetterTopics } from "./dead-letter-topics.ts";
import { logOffsets } from "./log-offsets.ts";

let cluster: DataCluster | null = null;
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
});

const everywhere = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
];
const retried: ReadonlySet<number> = new Set([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NOT_ENOUGH_REPLICAS]);

test("letters go to the leader of the source's partition modulo the count, wherever it is", {
  timeout: 30_000,
}, async () => {
  const made = await DataCluster.start();
  cluster = made;
  made.createTopic("dlq.t", everywhere);
  const topics = new DeadLetterTopics(made.node(1).broker.parts);
  const batch = (): Buffer => {
    const builder = new RecordBatchBuilder();
    builder.append(1, null, "letter", []);
    return builder.build();
  };
  for (const source of [0, 1, 2, 4]) {
    let errorCode = await topics.write("dlq.t", source, batch());
    while (retried.has(errorCode)) {
      await new Promise((wake) => setTimeout(wake, 20));
      errorCode = await topics.write("dlq.t", source, batch());
    }
    expect(errorCode).toBe(ErrorCode.NONE);
  }
  expect([0, 1, 2].map((index) => made.partition(index + 1, "dlq.t", index).log!.highWatermark)).toEqual([1, 2, 1]);
  expect(await topics.write("dlq.missing", 0, batch())).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

test("the ends of partitions are known wherever they are led", { timeout: 30_000 }, async () => {
  const made = await DataCluster.start();
  cluster = made;
  made.createTopic("t", everywhere);
  const topics = new DeadLetterTopics(made.node(1).broker.parts);
  const batch = (count: number): Buffer => {
    const builder = new RecordBatchBuilder();
    for (let at = 0; at < count; at++) builder.append(1, null, "record", []);
    return builder.build();
  };
  for (const index of [0, 1, 2]) {
    let errorCode: number = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    while (errorCode !== ErrorCode.NONE) {
      errorCode = await topics.write("t", index, batch(index + 1));
      await new Promise((wake) => setTimeout(wake, 20));
    }
  }
  for (const node of [1, 2, 3])
    expect([...(await logOffsets(made.node(node).broker.parts, "t", [0, 1, 2], "highWatermark"))].sort()).toEqual([
      [0, 1],
      [1, 2],
      [2, 3],
    ]);
  expect(await logOffsets(made.node(1).broker.parts, "missing", [0], "highWatermark")).toEqual(new Map());
  const starts = await logOffsets(made.node(1).broker.parts, "t", [0, 1, 2], "logStartOffset");
  expect([...starts.values()]).toEqual([0, 0, 0]);
});

test("who asks a coordinator that never comes stops within a second of the broker", { timeout: 30_000 }, async () => {
  const made = await DataCluster.start();
  made.createTopic(shareGroupStateTopic, everywhere);
  const { parts } = made.node(1).broker;
  let waitedMs = 0;
  let lastWaitMs = 0;
  const timers: Timers = {
    ...parts.timers,
    after(delayMs, callback) {
      waitedMs += delayMs;
      lastWaitMs = delayMs;
      return parts.timers.after(delayMs, callback);
    },
  };
  const shares = new ShareCoordinator(Object.create(parts, { timers: { value: timers } }));
  let count = 0;
  const asking = shares.persistently(async () => {
    count++;
    return { errorCode: ErrorCode.NOT_COORDINATOR, errorMessage: null };
  });
  await expect.poll(() => count).toBeGreaterThan(1);
  await made.stop();
  // The wait that is running now counts in full.
  waitedMs = lastWaitMs;
  expect((await asking).errorCode).toBe(ErrorCode.NOT_COORDINATOR);
  expect(waitedMs).toBeLessThan(1000);
});
