import { expect, test } from "vitest";
import { planReassignment } from "./reassignment-plan.ts";

const topicOn = (...lists: number[][]) => lists.map((replicas, partition) => ({ topic: "t", partition, replicas }));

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
