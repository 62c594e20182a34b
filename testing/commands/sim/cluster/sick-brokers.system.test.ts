// Simulated clusters with a leader that is alive and has the controller, but cannot do its work.
import { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { ClusterProcess } from "./cluster-node.ts";
import { type ClusterScenario, runClusterSeed } from "./cluster-sim.ts";
import { Orders } from "./load/orders.ts";

const place = { topic: "orders", partition: 0 };
/** These nodes are only brokers, so a cut between them leaves the quorum alone. */
const replicas = [4, 5, 6];

test("a leader that its followers cannot reach hands over without being fenced, and gets nothing back while it is cut off", async () => {
  const seen: object[] = [];
  const scenario: ClusterScenario = {
    nodeCount: 3,
    coreCount: 2,
    isDynamic: false,
    lengthMs: 28_000,
    loads: (clients) => [new Orders(clients, { hasReaders: false })],
    plan: ({ clients, links, nodes, world }) => {
      const admin = new Admin(clients.optionsIn(new ClusterProcess("mover")));
      const look = (): void => {
        const { metadata, running } = nodes[3]!.process!;
        const { leader } = metadata!.image.topics.partition(place.topic, place.partition)!;
        seen.push({ leader, isActive: metadata!.image.cluster.isActive(4), troubles: running!.troubles() });
      };
      void admin.alterReassignments([{ ...place, replicas }]);
      for (const atMs of [2_000, 25_000]) world.at(atMs, null, () => void admin.electLeaders("preferred", [place]));
      world.at(3_000, null, () => {
        for (const follower of ["node5", "node6"]) links.cutLink(follower, "node4");
      });
      for (const atMs of [2_900, 8_000, 27_000]) world.at(atMs, null, look);
    },
  };
  const { failure, trace } = await runClusterSeed(1, false, scenario);
  expect(failure, trace).toBeNull();
  const handedOver = {
    leader: 5,
    isActive: true,
    troubles: [{ kind: "unreachable", text: "the brokers 5, 6 cannot reach this one" }],
  };
  expect(seen).toEqual([{ leader: 4, isActive: true, troubles: [] }, handedOver, handedOver]);
});

test("a broker whose disk is full leads nothing within 15 s, and holds up no write", async () => {
  const seen: number[][] = [];
  const scenario: ClusterScenario = {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 16_000,
    properties: { "blumfeld.log.reserve.bytes": 1_000_000, "replica.lag.time.max.ms": 30_000 },
    loads: (clients) => [new Orders(clients, { hasReaders: false })],
    plan: ({ nodes, world }) => {
      const partitions = () => nodes[0]!.process!.metadata!.image.topics.get("orders")!.partitions;
      world.at(500, null, () => {
        const full = nodes[partitions()[0]!.leader - 1]!;
        full.disk.bytesMax = full.disk.usedBytes + 400_000;
        world.at(15_000, null, () => {
          for (const { isr, leader } of partitions()) seen.push([leader, ...isr].filter((id) => id === full.id));
        });
      });
    },
  };
  const { failure, trace } = await runClusterSeed(1, false, scenario);
  expect(failure, trace).toBeNull();
  expect(seen).toEqual([[], []]);
});
