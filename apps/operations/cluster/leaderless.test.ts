// Tests what `blum cluster elect` learns about partitions without a leader, before and after an election.
import type { Admin } from "@blumfeld/client";
import { ErrorCode } from "@blumfeld/core/protocol";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { electedLeaders, leaderlessReplicas } from "./leaderless.ts";

interface Asked {
  readonly topics: { name: string; partitions: { partitionIndex: number; timestamp: bigint }[] }[];
}

/** t-1 has no leader. Broker 1 has records, 2 an empty log, 3 no log, 4 does not respond, and 5 does not run. */
function setUp() {
  const partitions = [
    { partition: 0, leader: 1, replicas: [1, 2], isr: [1, 2], eligibleLeaderReplicas: null },
    { partition: 1, leader: -1, replicas: [1, 2, 3, 4, 5], isr: [], eligibleLeaderReplicas: [5] },
  ];
  const topics = () => [{ name: "t", partitions }];
  const askedIds: number[] = [];
  const answerOf = (nodeId: number, timestamp: bigint) => {
    if (nodeId === 3) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, offset: -1n };
    if (timestamp === -1n) return { errorCode: ErrorCode.NONE, offset: nodeId === 1 ? 40n : 0n };
    return { errorCode: ErrorCode.NONE, offset: nodeId === 1 ? 39n : -1n, timestamp: 5000n, leaderEpoch: 6 };
  };
  const admin = {
    describeTopics: async () => topics(),
    describeAllTopics: () => [topics()],
    describeCluster: async () => ({ nodes: [1, 2, 3, 4, 6].map((nodeId) => ({ nodeId })) }),
    request: async ({ nodeId }: { nodeId: number }, _key: number, request: Asked) => {
      askedIds.push(nodeId);
      if (nodeId === 4) throw new Error("no response");
      const answered = request.topics.map(({ name, partitions: asked }) => ({
        name,
        partitions: asked.map(({ partitionIndex, timestamp }) => ({ partitionIndex, ...answerOf(nodeId, timestamp) })),
      }));
      return { topics: answered };
    },
  } as unknown as Admin;
  return { admin, askedIds, leaderless: partitions[1]!, time: new VirtualTime() };
}

test.each(["t", null])("each replica is listed with what it has (topic %s)", async (topic) => {
  const { admin, askedIds } = setUp();
  const unknown = { topic: "t", partition: 1, isComplete: false, endOffset: null, newest: null };
  expect(await leaderlessReplicas(admin, topic)).toEqual([
    { ...unknown, brokerId: 1, endOffset: 40, newest: { timestampMs: 5000, leaderEpoch: 6 } },
    { ...unknown, brokerId: 2, endOffset: 0 },
    { ...unknown, brokerId: 3 },
    { ...unknown, brokerId: 4 },
    { ...unknown, brokerId: 5, isComplete: true },
  ]);
  expect(new Set(askedIds)).toEqual(new Set([1, 2, 3, 4]));
});

test("no broker is asked while all partitions have leaders", async () => {
  const { admin, askedIds, leaderless } = setUp();
  leaderless.leader = 2;
  expect([await leaderlessReplicas(admin, null), askedIds]).toEqual([[], []]);
});

test("the elected leader is named once the brokers know it, and the wait for it ends", async () => {
  const { admin, leaderless, time } = setUp();
  const place = { topic: "t", partition: 1 };
  const never = electedLeaders(admin, [place], time);
  await time.advance(6000);
  expect(await never).toEqual([{ ...place, leader: null }]);
  const late = electedLeaders(admin, [place], time);
  await time.advance(1000);
  leaderless.leader = 0;
  await time.advance(1000);
  expect(await late).toEqual([{ ...place, leader: 0 }]);
});
