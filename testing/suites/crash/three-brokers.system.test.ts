// What docs/limits/durability.md promises for three brokers, in simulated clusters. After each history, the simulator checks
// that every acknowledged record is there once and in order.
import { Admin, Producer } from "@blumfeld/client";
import { expect, test } from "vitest";
import type { ClusterNode } from "../../commands/sim/cluster/cluster-node.ts";
import { type ClusterScenario, runClusterSeed } from "../../commands/sim/cluster/cluster-sim.ts";
import { Orders } from "../../commands/sim/cluster/load/orders.ts";

const powerCut = { writes: "all", names: "all" } as const;
const leadersSeenBy = ({ process }: ClusterNode): number[] =>
  process!.metadata!.image.topics.get("orders")!.partitions.map(({ leader }) => leader);

async function failureOf(plan: ClusterScenario["plan"], more: Partial<ClusterScenario> = {}): Promise<string | null> {
  const loads: ClusterScenario["loads"] = (clients) => [new Orders(clients, { hasReaders: false })];
  const scenario = { nodeCount: 3, isDynamic: false, lengthMs: 4_000, loads, plan, ...more };
  return (await runClusterSeed(1, false, scenario)).failure;
}

test.each(["its process", "its power", "its disk"])("a leader that loses %s costs no record", async (loss) => {
  const plan: ClusterScenario["plan"] = ({ nodes, world }) =>
    world.at(1_000, null, () => {
      const leader = nodes[leadersSeenBy(nodes[0]!)[0]! - 1]!;
      leader.kill(loss === "its process" ? undefined : powerCut);
      if (loss === "its disk") leader.replaceDisk();
      world.at(1_000, null, () => leader.start());
    });
  // Only a dynamic quorum can replace a voter.
  expect(await failureOf(plan, { isDynamic: loss === "its disk" })).toBeNull();
});

test.each([true, false])("a power cut of all costs records unless group commit is on; it is: %s", async (isOn) => {
  const plan: ClusterScenario["plan"] = ({ nodes, world }) => {
    for (const node of nodes) {
      world.at(1_000, null, () => node.kill(powerCut));
      world.at(1_500, null, () => node.start());
    }
  };
  const failure = await failureOf(plan, { properties: { "blumfeld.log.group.commit.enable": `${isOn}` } });
  expect(failure).toEqual(isOn ? null : expect.stringMatching(/records up to|lost|missing/));
});

test("the partitions of a broker that gets SIGTERM have other leaders before it stops", async () => {
  const seen: boolean[] = [];
  const plan: ClusterScenario["plan"] = ({ nodes, world }) =>
    world.at(1_000, null, () => {
      const leader = nodes[leadersSeenBy(nodes[0]!)[0]! - 1]!;
      leader.stop(() => {
        for (const other of nodes.filter((node) => node !== leader))
          seen.push(leadersSeenBy(other).every((id) => id > 0 && id !== leader.id));
        leader.start();
      });
    });
  expect([await failureOf(plan), seen]).toEqual([null, [true, true]]);
});

test("deleted records stay deleted if the only broker loses power right after its response", async () => {
  const startOffsets: number[] = [];
  const place = { topic: "deleted", partition: 0 };
  const plan: ClusterScenario["plan"] = ({ clients, nodes: [node] }) =>
    clients.run("deleter", async (options, process) => {
      await using admin = new Admin(options);
      await using producer = new Producer(options);
      await admin.createTopic({ name: place.topic, partitions: 1, configs: { "flush.messages": "1" } });
      for (const value of ["one", "two", "three"]) await producer.send({ ...place, value });
      await admin.deleteRecords([{ ...place, beforeOffset: 2 }]);
      node!.kill(powerCut);
      node!.start();
      while (!node!.isReady) await clients.sleep(process, 100);
      startOffsets.push(node!.process!.broker!.parts.partitions.get(place.topic, 0)!.log!.logStartOffset);
    });
  expect(await failureOf(plan, { nodeCount: 1, loads: () => [] })).toBeNull();
  expect(startOffsets).toEqual([2]);
});
