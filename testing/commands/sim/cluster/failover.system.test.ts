// How soon a dead broker is fenced in simulated time, that a slow one is not, and that a false alarm loses nothing.
import { expect, test } from "vitest";
import { coordinatorShutOut } from "../planted/cluster-histories.ts";
import type { ClusterNode } from "./cluster-node.ts";
import { type ClusterScenario, runClusterSeed, type ScenarioParts } from "./cluster-sim.ts";
import { Orders } from "./load/orders.ts";

type Fault = (node: ClusterNode, parts: ScenarioParts) => void;

const kill: Fault = (node) => node.kill();

/** Returns how long after the fault every other node knew that its host's brokers were fenced and all partitions led. */
async function fencedAfterMs(
  isController: boolean,
  fault: Fault,
  more: Partial<ClusterScenario> = {},
): Promise<number> {
  let afterMs = Number.POSITIVE_INFINITY;
  const strike = (parts: ScenarioParts): void => {
    const { nodes, world } = parts;
    const { leaderId } = nodes[0]!.process!.metadata!.quorum.leaderAndEpoch;
    const { host } = nodes.find(({ id }) => (id === leaderId) === isController)!;
    const victims = nodes.filter((node) => node.host === host);
    const beganMs = world.nowMs;
    for (const node of victims) fault(node, parts);
    const knows = ({ process }: ClusterNode): boolean => {
      const { cluster, topics } = process!.metadata!.image;
      return (
        victims.every(({ id }) => !cluster.isActive(id)) &&
        topics.get("orders")!.partitions.every(({ leader }) => leader > 0)
      );
    };
    const look = (): void => {
      if (nodes.every((node) => victims.includes(node) || knows(node))) afterMs = world.nowMs - beganMs;
      else world.at(10, null, look);
    };
    look();
  };
  const { failure, trace } = await runClusterSeed(1, false, {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 2_000,
    loads: (clients) => [new Orders(clients)],
    plan: (parts) => void parts.world.at(600, null, () => strike(parts)),
    ...more,
  });
  expect(failure, trace).toBeNull();
  return afterMs;
}

test.each([false, true])(
  "a killed broker is fenced at once; it is the active controller: %s",
  async (isController) => {
    expect(await fencedAfterMs(isController, kill)).toBeLessThan(500);
  },
  60_000,
);

test("so are the four brokers of a killed host, and no partition is left without a leader", async () => {
  expect(await fencedAfterMs(true, kill, { coreCount: 4 })).toBeLessThan(500);
});

test.each<[string, Fault]>([
  ["frozen", (node, { world }) => void Object.assign(node.process!, { pausedUntilMs: world.nowMs + 9_000 })],
  ["cut off", ({ name }, { links, nodes }) => nodes.map((other) => links.cutLink(name, other.name))],
])("a broker that is %s keeps its session", async (_, fault) => {
  const afterMs = await fencedAfterMs(false, fault, { lengthMs: 5_000 });
  expect([afterMs > 2_500, afterMs < 4_000]).toEqual([true, true]);
});

test.each([false, true])("a false alarm loses nothing; it is about the active controller: %s", async (isController) => {
  const shutOut: Fault = ({ name }, { links, nodes }) => nodes.map((other) => links.reject(name, other.name));
  expect(await fencedAfterMs(isController, shutOut)).toBeLessThan(500);
});

test("a coordinator that was replaced after a false alarm returns no stale offsets", async () => {
  const { failure, trace } = await runClusterSeed(1, false, coordinatorShutOut);
  expect(failure, trace).toBeNull();
});
