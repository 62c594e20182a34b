// Tests a quorum in virtual time whose controller.quorum.fetch.timeout.ms is below 500, so that voters give up a leader sooner than a fetch may wait. A leader
// that has no new records must stay the leader. A killed broker must be fenced, and admitted again after its restart.
import { startCluster } from "@blumfeld/testkit";
import { expect, test } from "vitest";

test("a quiet leader stays; a killed broker comes back within its session", async () => {
  await using cluster = await startCluster({
    brokers: 3,
    properties: {
      "broker.heartbeat.interval.ms": 200,
      "broker.session.timeout.ms": 1_000,
      "controller.quorum.election.timeout.ms": 200,
      "controller.quorum.fetch.timeout.ms": 400,
    },
  });
  const admin = cluster.admin();
  // A stall of the machine must not count as cluster time. An election that one caused during the start ends first.
  cluster.clock.pause();
  await cluster.clock.advance(5_000);
  const before = await cluster.clock.until(admin.describeQuorum());
  await cluster.clock.advance(60_000);
  const after = await cluster.clock.until(admin.describeQuorum());
  expect([after.leaderId, after.leaderEpoch]).toEqual([before.leaderId, before.leaderEpoch]);

  await cluster.clock.until(cluster.killBroker(after.leaderId));
  await cluster.clock.until(cluster.startBroker(after.leaderId));
  await cluster.clock.advance(5_000);
  const { nodes } = await cluster.clock.until(admin.describeCluster());
  expect(nodes.map(({ nodeId }) => nodeId).sort()).toEqual([1, 2, 3]);
});

test("the session of a broker that died with its active controller began with its last sign of life, not with the next controller", async () => {
  const sessionMs = 9_000;
  await using cluster = await startCluster({ brokers: 3, properties: { "broker.session.timeout.ms": sessionMs } });
  const admin = cluster.admin();
  const { leaderId } = await admin.describeQuorum();
  await admin.createTopic({ name: "t", assignments: [[leaderId, (leaderId % 3) + 1]] });
  const killedMs = cluster.clock.now();
  await cluster.killBroker(leaderId);
  for (;;) {
    await cluster.clock.advance(100);
    const [topic] = await admin.describeTopics(["t"]);
    if (topic!.partitions[0]!.leader !== leaderId) break;
  }
  // The controller notices a silent broker at most an eighth of a session after its session has ended.
  expect(cluster.clock.now() - killedMs).toBeLessThan(sessionMs * 1.125 + 500);
});
