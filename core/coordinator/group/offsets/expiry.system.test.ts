// Tests the check for expired offsets. It looks at the groups in many short steps, so that a million groups do not block the event loop. Every group must be
// checked, even if groups are created and deleted in the meantime.
import { expect, test, vi } from "vitest";
import { expiryWorkMax } from "../group-administration.ts";
import { TestShard } from "../test-support/test-shard.ts";
import { deletionBytesMax } from "./group-offsets.ts";

function commit(test: TestShard, groupId: string, partitionIndex = 0): void {
  const partition = { partitionIndex, committedOffset: 1n, committedLeaderEpoch: -1, committedMetadata: "" };
  const committer = {
    memberId: "",
    groupInstanceId: null,
    generationOrEpoch: -1,
    isTransactional: false,
    apiVersion: 9,
  };
  const topics = [{ name: "t", partitions: [partition] }];
  test.runtime.write(
    "commit",
    (shard, nowMs) => shard.offsets.commit({ groupId, committer, retentionMs: -1, topics }, nowMs),
    () => {},
  );
}

test("more groups than one slice takes all go in one round, and those that live stay", () => {
  const shard = TestShard.empty({ config: { offsetsRetentionMs: 1000, offsetsRetentionCheckIntervalMs: 60_000 } });
  const count = expiryWorkMax / 2 + 10;
  for (let at = 0; at < count; at++) commit(shard, `old-${at}`);
  shard.commit();
  shard.pass(59_500);
  commit(shard, "young");
  shard.commit();
  expect([...shard.shard.groups]).toHaveLength(count + 1);
  // The first step of the check for expired offsets runs within this time. The other steps follow a few milliseconds apart.
  shard.pass(500);
  expect([...shard.shard.groups].length).toBeGreaterThan(1);
  shard.pass(100);
  expect([...shard.shard.groups].map(({ groupId }) => groupId)).toEqual(["young"]);
  expect([...shard.reloaded().shard.groups].map(({ groupId }) => groupId)).toEqual(["young"]);
});

const config = { offsetsRetentionMs: 1000, offsetsRetentionCheckIntervalMs: 1000 };
const client = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 9 };

test.each([
  { name: "many groups", groupCount: 200, partitionCount: 1, checkCount: 1 },
  { name: "one group", groupCount: 1, partitionCount: 200, checkCount: 8 },
])("the offsets of $name expire although one batch has no room for their tombstones", (sizes) => {
  const shard = TestShard.empty({ config });
  for (let group = 0; group < sizes.groupCount; group++)
    for (let partition = 0; partition < sizes.partitionCount; partition++)
      commit(shard, `${group}`.padEnd(10_000, "-"), partition);
  shard.commit();
  shard.pass(sizes.checkCount * 1000 + 500);
  expect([...shard.reloaded().shard.groups].length).toBe(0);
  expect(shard.shard.store.ofGroup("0".padEnd(10_000, "-"))).toBeUndefined();
});

test("a share group without members never expires", () => {
  const shard = TestShard.empty({ config });
  for (const memberEpoch of [0, -1]) {
    const request = { groupId: "queue", memberId: "m", memberEpoch, rackId: null, subscribedTopicNames: ["t"] };
    shard.decide(({ share }, nowMs) => share.heartbeat(request, client, nowMs));
  }
  shard.pass(10_000);
  expect(shard.reloaded().shard.group("queue")?.stateName()).toBe("Empty");
});

const firstJoin = {
  groupId: "new",
  memberId: "",
  groupInstanceId: null,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  protocolType: "consumer",
  protocols: [{ name: "range", metadata: Buffer.alloc(0) }],
  reason: null,
};

test("a classic group stays as long as its first member may come back with its id", () => {
  const shard = TestShard.empty({ config });
  shard.decide((groups, nowMs) => groups.joinGroup(firstJoin, client, () => {}, nowMs));
  shard.pass(9000);
  expect(shard.shard.group("new")?.stateName()).toBe("Empty");
  shard.pass(3000);
  expect(shard.shard.group("new")).toBeUndefined();
});

test("a classic group without offsets stays while it has a member", () => {
  const shard = TestShard.empty({ config });
  // Before version 4, a member joins without asking for its id first.
  shard.decide((groups, nowMs) => groups.joinGroup(firstJoin, { ...client, apiVersion: 3 }, () => {}, nowMs));
  shard.pass(5000);
  expect(shard.shard.group("new")?.isEmpty).toBe(false);
});

test("a consumer group without offsets expires only after its last member has left", () => {
  const shard = TestShard.empty({ config });
  const request = {
    groupId: "new",
    memberId: "m",
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: 10_000,
    subscribedTopicNames: ["t"],
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: [],
  };
  const existsAfterHeartbeat = (memberEpoch: number): boolean => {
    shard.decide((groups, nowMs) => groups.consumerGroupHeartbeat({ ...request, memberEpoch }, client, nowMs));
    shard.pass(3000);
    return shard.shard.group("new") !== undefined;
  };
  expect(existsAfterHeartbeat(0)).toBe(true);
  expect(existsAfterHeartbeat(-1)).toBe(false);
});

test("a step ends with the tombstone that fills it, for expired offsets and for those of a deleted topic", () => {
  const shard = TestShard.empty({ config });
  // With the topic's name and 48 bytes of framing, a tombstone takes a 16th of a step.
  const groupId = "g".repeat(deletionBytesMax / 16 - "t".length - 48);
  for (let partition = 0; partition < 20; partition++) commit(shard, groupId, partition);
  shard.commit();
  expect(shard.shard.offsets.deleteTopics(new Set(["t"])).records).toHaveLength(16);
  shard.pass(1500);
  expect(shard.shard.store.ofGroup(groupId)?.get("t")?.size).toBe(4);
});

test("an old offset does not expire while a transaction is about to replace it", () => {
  const shard = TestShard.empty({ config });
  for (const partition of [0, 1]) commit(shard, "g", partition);
  shard.commit();
  const { store } = shard.shard;
  vi.spyOn(store, "hasPending").mockImplementation((...place) => place.join() === "g,t,1");
  shard.pass(1500);
  expect([...store.ofGroup("g")!.get("t")!.keys()]).toEqual([1]);
});

test.each([
  [-5000, 0],
  [5000, 5000],
])("if a group became empty %i ms after a commit, the retention begins %i ms after it", (emptyMs, beginMs) => {
  const shard = TestShard.empty({ config: { ...config, offsetsRetentionMs: 1000 } });
  commit(shard, "g");
  shard.commit();
  const { offsets, store } = shard.shard;
  const { commitTimestampMs } = store.ofGroup("g")!.get("t")!.get(0)!;
  const group = shard.shard.group("g")!;
  vi.spyOn(group, "offsetsExpireFrom").mockReturnValue({ kind: "time", sinceMs: commitTimestampMs + emptyMs });
  const isGoneAfter = (ms: number): boolean => offsets.expire(group, commitTimestampMs + beginMs + ms, []).isAllGone;
  expect([999, 1000].map(isGoneAfter)).toEqual([false, true]);
});
