// Tests the check for expired offsets. It looks at the groups in many short steps, so that a million groups do not block the event loop. Every group must be
// checked, even if groups are created and deleted in the meantime.
import { expect, test } from "vitest";
import { expiryWorkMax } from "../group-administration.ts";
import { TestShard } from "../test-support/test-shard.ts";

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

test("a classic group stays as long as its first member may come back with its id", () => {
  const shard = TestShard.empty({ config });
  const request = {
    groupId: "new",
    memberId: "",
    groupInstanceId: null,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: Buffer.alloc(0) }],
    reason: null,
  };
  shard.decide((groups, nowMs) => groups.joinGroup(request, client, () => {}, nowMs));
  shard.pass(9000);
  expect(shard.shard.group("new")?.stateName()).toBe("Empty");
  shard.pass(3000);
  expect(shard.shard.group("new")).toBeUndefined();
});
