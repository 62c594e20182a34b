// Whole simulated clusters in which no replica is known to be complete.
import { expect, test } from "vitest";
import { clusterBugs } from "../planted/cluster-bugs.ts";
import { blackoutWithNewDisk } from "../planted/cluster-histories.ts";
import type { ClusterNode } from "./cluster-node.ts";
import { type ClusterScenario, runClusterSeed } from "./cluster-sim.ts";
import { Orders } from "./load/orders.ts";

test.each([0, 1, 2])("after a blackout, the empty disk of node %i costs no record", async (nodeIndex) => {
  const { failure, trace } = await runClusterSeed(1, false, blackoutWithNewDisk(nodeIndex));
  expect(failure, trace).toBeNull();
});

test("with Kafka's rule, the empty disk leads", async () => {
  const { history, plant } = clusterBugs.find(({ name }) => name === "empty-disk-leads")!;
  const takeOut = plant();
  try {
    expect((await runClusterSeed(1, false, history)).failure).toMatch(/leads with records up to 0/);
  } finally {
    takeOut();
  }
});

test("a broker that has long been away delays the recovery from a blackout only by the wait", async () => {
  const leaders: number[][] = [];
  const leadersOf = ({ process }: ClusterNode): number[] =>
    process!.metadata!.image.topics.get("orders")!.partitions.map(({ leader }) => leader);
  const scenario: ClusterScenario = {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 28_000,
    loads: (clients) => [new Orders(clients, { hasReaders: false })],
    plan: ({ nodes: [first, second, absent], world }) => {
      world.at(200, null, () => absent!.kill());
      for (const node of [first!, second!]) {
        world.at(5_000, null, () => node.kill());
        world.at(5_100, null, () => node.start());
      }
      for (const atMs of [14_000, 27_000]) world.at(atMs, null, () => leaders.push(leadersOf(first!)));
    },
  };
  const { failure, trace } = await runClusterSeed(1, false, scenario);
  expect(failure, trace).toBeNull();
  expect(Math.max(...leaders[0]!)).toBe(-1);
  expect(Math.min(...leaders[1]!)).toBeGreaterThan(0);
});
