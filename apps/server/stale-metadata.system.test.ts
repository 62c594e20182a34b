// A simulated cluster with a leader whose heartbeats are accepted, while its metadata falls behind.

import type { MetadataNodeOptions } from "@blumfeld/broker/metadata";
import { Admin } from "@blumfeld/client";
import { ApiKey, type FetchResponse } from "@blumfeld/core/protocol";
import { ClusterProcess } from "@blumfeld/testing/commands/sim/cluster/cluster-node.ts";
import { type ClusterScenario, runClusterSeed } from "@blumfeld/testing/commands/sim/cluster/cluster-sim.ts";
import { Orders } from "@blumfeld/testing/commands/sim/cluster/load/orders.ts";
import { expect, test, vi } from "vitest";

const place = { topic: "orders", partition: 0 };
/** These nodes are only brokers. */
const replicas = [4, 5, 6];

test("a leader with stale metadata hands over and says so, and is in sync again when its metadata is", async () => {
  const seen: object[] = [];
  const scenario: ClusterScenario = {
    nodeCount: 3,
    coreCount: 2,
    isDynamic: false,
    lengthMs: 20_000,
    loads: (clients) => [new Orders(clients, { hasReaders: false })],
    plan: ({ clients, nodes, world }) => {
      const admin = new Admin(clients.optionsIn(new ClusterProcess("mover")));
      const look = (): void => {
        const { image } = nodes[0]!.process!.metadata!;
        const { isr, leader } = image.topics.partition(place.topic, place.partition)!;
        const { metadata, running } = nodes[3]!.process!;
        const troubles = running!.troubles().map(({ kind }) => kind);
        const { mayBeReplaced } = metadata!;
        seen.push({ leader, isInSync: isr.includes(4), isActive: image.cluster.isActive(4), mayBeReplaced, troubles });
      };
      void admin.alterReassignments([{ ...place, replicas }]);
      world.at(2_000, null, () => void admin.electLeaders("preferred", [place]));
      world.at(3_000, null, () => {
        // The fetches of metadata still name the controller, so the heartbeats reach it. But they bring no records.
        const { peers } = (nodes[3]!.process!.metadata as unknown as { options: Required<MetadataNodeOptions> })
          .options;
        const request = peers.request.bind(peers);
        const cut = vi.spyOn(peers, "request").mockImplementation(async (to, key, body, options) => {
          const response = await request(to, key, body, options);
          if (options.lane !== "quorum" || key !== ApiKey.Fetch) return response;
          for (const partition of (response as FetchResponse).responses.flatMap((topic) => topic.partitions))
            partition.records = null;
          await new Promise<void>((resolve) => world.at(100, null, resolve));
          return response;
        });
        world.at(10_000, null, () => cut.mockRestore());
      });
      for (const atMs of [2_900, 12_000, 19_000]) world.at(atMs, null, look);
    },
  };
  const { failure, trace } = await runClusterSeed(1, false, scenario);
  expect(failure, trace).toBeNull();
  const healthy = { isInSync: true, isActive: true, mayBeReplaced: false, troubles: [] };
  expect(seen).toEqual([
    { ...healthy, leader: 4 },
    { leader: 5, isInSync: false, isActive: true, mayBeReplaced: true, troubles: ["stale metadata"] },
    { ...healthy, leader: 5 },
  ]);
});
