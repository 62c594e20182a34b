// Bugs that the simulator found in whole clusters, each with a simulated run that shows it.
import { expect, test } from "vitest";
import { clusterBugs } from "../planted/cluster-bugs.ts";
import { coordinatorCutOff, quickReturns, slowMarkers } from "../planted/cluster-histories.ts";
import { type ClusterScenario, runClusterSeed } from "./cluster-sim.ts";
import { Orders } from "./load/orders.ts";
import { Tasks } from "./load/tasks.ts";

async function holds(scenario: ClusterScenario, seed = 1): Promise<void> {
  const { failure, trace } = await runClusterSeed(seed, false, scenario);
  expect(failure, trace).toBeNull();
}

// Guards against this bug: after the crash, the broker took itself for the leader again because of its old metadata, and its followers truncated their logs to
// what the crash had left on its disk.
test("a leader that loses power, and is back before anybody has noticed, takes no records from its followers", async () => {
  await holds(quickReturns);
});

test("the same history shows a broker that appends again what a producer sends again", async () => {
  const takeOut = clusterBugs.find(({ name }) => name === "repeats-appended")!.plant();
  try {
    expect((await runClusterSeed(1, false, quickReturns)).failure).toMatch(/is there twice/);
  } finally {
    takeOut();
  }
});

// Guards against this bug: an automatic commit that found no coordinator was retried at the same time as later commits. If the older one arrived last, it
// replaced the newer offset.
test("commits that wait for their coordinator do not overtake each other", async () => {
  await holds({
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 14_000,
    loads: (clients) => [new Orders(clients, { hasReaders: true })],
    plan: ({ nodes, world }) => {
      // The nodes are killed one after another, so that at times two of the three are down. Without enough in-sync replicas nothing is committed, so each
      // offset commit is retried.
      for (const [index, node] of nodes.entries())
        world.at(1_000 + index * 3_000, null, () => {
          node.kill();
          world.at(4_500, null, () => node.start());
        });
    },
  });
}, 60_000);

// The bug that this test looks for: the response with the assignment never arrived, and the coordinator sends an assignment only once.
test("a member of a share group learns its partitions though its coordinator stops before it answers", async () => {
  const scenario: ClusterScenario = {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 6_000,
    loads: (clients) => [new Tasks(clients)],
    // The coordinator sends the response with the assignment only when all in-sync replicas have stored the assignment. The node of one replica was killed, so
    // the response has to wait. Meanwhile, the coordinator's node is stopped.
    plan: ({ nodes: [first, second, third], world }) => {
      world.at(700, null, () => third!.kill());
      for (const node of [first!, second!]) world.at(1_600, null, () => void node.stop(() => node.start()));
    },
  };
  await holds(scenario, 3);
}, 60_000);

// The bug that this test looks for: the old coordinator returned older offsets than the new coordinator had committed. So a client that copies records in
// transactions went back to these offsets, and copied some records twice.
test("a coordinator that was replaced, and has not heard so, gives no transaction old offsets to go on from", async () => {
  await holds(coordinatorCutOff, 4);
});

// The bug that this test looks for: the coordinator fenced a client, although the client used the right epoch, the one from the last EndTxn response. The
// client had aborted a transaction while the markers of its previous transaction were still on their way to the other nodes.
test("a copier that ends one transaction right after the other is not fenced, however slow the links are", async () => {
  await holds(slowMarkers);
}, 60_000);

test("disks whose syncs take longer than the quorum's timeouts cause no election", async () => {
  const epochs: number[] = [];
  await holds({
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 20_000,
    loads: () => [],
    plan: ({ nodes, world }) => {
      for (const node of nodes) node.diskMsMax = 8_000;
      for (const atMs of [0, 19_000])
        world.at(atMs, null, () => epochs.push(nodes[0]!.process!.metadata!.quorum.logEnd.epoch));
    },
  });
  expect(epochs).toEqual([epochs[0], epochs[0]]);
}, 60_000);
