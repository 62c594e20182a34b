import * as fc from "fast-check";
import { expect, test } from "vitest";
import { planBalance, planReassignment } from "./balance-plan.ts";

const clusters = fc.integer({ min: 1, max: 6 }).chain((brokerCount) =>
  fc.record({
    racks: fc.array(fc.constantFrom("a", "b", "c", null), { minLength: brokerCount, maxLength: brokerCount }),
    partitions: fc.array(
      fc.shuffledSubarray(
        Array.from({ length: brokerCount }, (_, index) => index),
        { minLength: 1, maxLength: Math.min(3, brokerCount) },
      ),
      { maxLength: 40 },
    ),
  }),
);

test("a plan keeps what is promised, uses all racks, evens brokers without racks to one, and is none when applied", () => {
  fc.assert(
    fc.property(clusters, ({ partitions, racks }) => {
      const brokers = racks.map((rack, nodeId) => ({ nodeId, rack }));
      const placed = partitions.map((replicas, partition) => ({ topic: "t", partition, replicas }));
      const moves = planBalance(placed, brokers);
      const after = placed.map((one) => moves.find(({ partition }) => partition === one.partition) ?? one);
      const racksOf = (replicas: readonly number[]): number => new Set(replicas.map((id) => racks[id])).size;
      for (const [index, { replicas }] of after.entries()) {
        expect(replicas).toHaveLength(placed[index]!.replicas.length);
        expect(new Set(replicas).size).toBe(replicas.length);
        expect(racksOf(replicas)).toBe(Math.min(replicas.length, new Set(racks).size));
      }
      const held = brokers.map(({ nodeId }) => after.filter(({ replicas }) => replicas.includes(nodeId)).length);
      if (racks.every((rack) => rack === null)) expect(Math.max(...held) - Math.min(...held)).toBeLessThanOrEqual(1);
      expect(
        planBalance(after, brokers).filter(
          (move) => new Set([...move.replicas, ...move.from]).size > move.replicas.length,
        ),
      ).toEqual([]);
    }),
    { numRuns: 500, seed: 1 },
  );
});

test("a broker that is new gets its share, from those that have most", () => {
  const placed = Array.from({ length: 6 }, (_, partition) => ({ topic: "t", partition, replicas: [1, 2] }));
  const moves = planBalance(
    placed,
    [1, 2, 3].map((nodeId) => ({ nodeId, rack: null })),
  );
  expect(moves.filter(({ replicas }) => replicas.includes(3))).toHaveLength(4);
  const leaders = placed.map(
    ({ partition, replicas }) => (moves.find((move) => move.partition === partition)?.replicas ?? replicas)[0],
  );
  for (const id of [1, 2, 3]) expect(leaders.filter((leader) => leader === id)).toHaveLength(2);
});

const topicOn = (...lists: number[][]) => lists.map((replicas, partition) => ({ topic: "t", partition, replicas }));

test("replicas go to as many hosts as there are", () => {
  fc.assert(
    fc.property(clusters, ({ partitions, racks: hosts }) => {
      const brokers = hosts.map((host, nodeId) => ({ nodeId, rack: null, host: host ?? "d" }));
      const moves = planBalance(topicOn(...partitions), brokers);
      for (const [index, before] of partitions.entries()) {
        const after = moves.find(({ partition }) => partition === index)?.replicas ?? before;
        expect(new Set(after.map((id) => hosts[id])).size).toBe(Math.min(before.length, new Set(hosts).size));
      }
    }),
    { numRuns: 300, seed: 2 },
  );
});

test("an unregistered broker's replicas are replaced where that is possible, and a fenced one's stay", () => {
  const brokers = [1, 2, 3].map((nodeId) => ({ nodeId, rack: null, isFenced: nodeId === 3 }));
  const moves = planBalance(topicOn([9, 1], [3, 2], [9, 1, 2], [9], [3]), brokers);
  expect(moves).toEqual([{ topic: "t", partition: 0, from: [9, 1], replicas: [1, 2] }]);
});

test("a reassignment takes the brokers in turn, unless that crowds a rack", () => {
  const placed = topicOn([1, 2, 3], [2, 3, 1], [3, 1, 2], [1, 2, 3]);
  const plain = [1, 2, 3, 4].map((nodeId) => ({ nodeId, rack: null }));
  expect(planReassignment(placed, plain, 2).map(({ replicas }) => replicas.join())).toEqual([
    "1,2",
    "2,3",
    "3,4",
    "4,1",
  ]);
  const racked = plain.map(({ nodeId }) => ({ nodeId, rack: "abca"[nodeId - 1]! }));
  const copied = planReassignment(placed, racked, null).filter(({ replicas }) => replicas.includes(4));
  expect(copied.map(({ replicas }) => replicas.toSorted().join())).toEqual(["2,3,4", "2,3,4"]);
});
