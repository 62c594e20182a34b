// Tests that automatic commits keep the offsets of quiet partitions young.
import { ApiKey, type OffsetCommitRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import { ConsumerFixture, orders0 } from "../../test-support/consumer-fixture.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import { StoredOffsets } from "./stored-offsets.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 3);
  fixture.setCommitted(0, 3);
});
afterEach(() => fixture.close());

test.each([
  [true, [3, 3]],
  [false, []],
])("with autoCommit %s, a quiet partition's commits in 90 seconds are %j", async (autoCommit, wanted) => {
  fixture.read(fixture.member({ autoCommit }));
  await fixture.advance(90_000);
  expect(fixture.commitsSent()).toEqual(wanted);
});

test.each([0, 2])("a short run that gets %i messages commits once", async (count) => {
  fixture.setCommitted(0, 3 - count);
  const consumer = fixture.member();
  fixture.read(consumer);
  await fixture.advance(2000);
  await fixture.until(consumer.close());
  expect(fixture.commitsSent()).toEqual([3]);
});

test.each([
  ["is as it was", {}, [7]],
  ["has not been fetched yet", { topicId: null }, [7]],
  ["has moved to a copy", { deletedTopicId: "old" }, [-1]],
  ["belongs to a deleted topic", { topic: "gone" }, []],
  ["belongs to an earlier topic", { topicId: "old" }, []],
  ["no longer exists", { partition: 1 }, []],
  ["has no position", { tracker: { committable: -1 } }, []],
])("the renewal for a partition that %s", (_, change, leaderEpochs) => {
  const topic = (name: string) => (name === "orders" ? { id: "new", partitions: [{}] } : undefined);
  const stored = new StoredOffsets({ context: fixture.client().context, metadata: { topic } } as ClusterClient);
  const usual = { ...orders0, topicId: "new", deletedTopicId: null, tracker: { committable: 0 } };
  const partition = { ...usual, ...change } as AssignedPartition;
  stored.onFetched(partition, { ...orders0, offset: 0, leaderEpoch: 7 });
  expect(stored.due([partition]).map(({ leaderEpoch }) => leaderEpoch)).toEqual(leaderEpochs);
});

test("the program's own offset and metadata stand", async () => {
  const consumer = fixture.member();
  fixture.read(consumer);
  await fixture.advance(2000);
  await fixture.until(consumer.commit([{ ...orders0, offset: 1, metadata: "mine" }]));
  await fixture.advance(90_000);
  const sent = fixture.bodies<OffsetCommitRequest>(ApiKey.OffsetCommit).flatMap(({ topics }) => topics[0]!.partitions);
  const own = { committedOffset: 1n, committedMetadata: "mine" };
  expect(sent.filter(({ partitionIndex }) => partitionIndex === 0)).toMatchObject([own, own]);
});

test.each([
  ["renews its commit, and not its position", true, 1, [[1, 1], [0]]],
  ["leaves an offset that a tool has moved", true, 2, [[1], [0]]],
  ["renews only its own commits outside a group", false, 1, [[1, 1], []]],
])("a program that commits by itself %s", async (_, isMember, groupOffset, wanted) => {
  fixture.setCommitted(1, 0);
  const consumer = fixture.consumer({ autoCommit: false });
  if (isMember) consumer.subscribe(["orders"]);
  else await fixture.until(consumer.assignTopics(["orders"]));
  fixture.read(consumer);
  await fixture.advance(2000);
  await fixture.until(consumer.commit([{ ...orders0, offset: 1 }]));
  fixture.setCommitted(0, groupOffset);
  fixture.fill(0, 2);
  await fixture.advance(90_000);
  expect([fixture.commitsSent(0), fixture.commitsSent(1)]).toEqual(wanted);
});
