import { expect, test } from "vitest";
import { withMissingReplicas } from "./missing-replicas.ts";

/** Each letter is the host of a broker, whose ids begin with 1. */
function listsAfter(lists: number[][], factor: number, hosts: string, racks = "") {
  const brokers = [...hosts].map((host, at) => ({ nodeId: at + 1, host, rack: racks[at] ?? null }));
  const partitions = lists.map((replicas, partition) => ({ partition, replicas }));
  return withMissingReplicas(partitions, brokers, factor).map(({ partition, replicas }) => `${partition}: ${replicas}`);
}

test("only partitions that lack replicas change, and they keep their leader", () => {
  expect(listsAfter([[3, 2, 1], [2]], 3, "abc")).toEqual(["1: 2,1,3"]);
  expect(listsAfter([[3, 2, 1]], 2, "abcd")).toEqual([]);
});

test("a partition gets what is possible, and keeps the replica of a broker that is down", () => {
  expect(listsAfter([[1], [1, 2]], 3, "ab")).toEqual(["0: 1,2"]);
  expect(listsAfter([[9, 1]], 3, "ab")).toEqual(["0: 9,1,2"]);
});

test("another rack counts more than another host, and that more than a broker's load", () => {
  expect(listsAfter([[1]], 2, "aba", "xxy")).toEqual(["0: 1,3"]);
  expect(listsAfter([[1], [1]], 2, "aab")).toEqual(["0: 1,3", "1: 1,3"]);
  expect(listsAfter([[1], [1], [1], [1, 2]], 2, "abc")).toEqual(["0: 1,3", "1: 1,2", "2: 1,3"]);
});
