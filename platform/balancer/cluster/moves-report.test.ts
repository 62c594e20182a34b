// What `blum cluster moves` and the console are told about moves.
import type { Move } from "@blumfeld/core/balance";
import { expect, test } from "vitest";
import { type BalancerStatus, stateRecord } from "../state/index.ts";
import { gigabyte, MemoryCluster, moveOf } from "../test-support/index.ts";
import { StoredTopic } from "../test-support/stored-topic.ts";
import { Reassignments, reportMoves } from "./index.ts";

function setUp() {
  const cluster = new MemoryCluster(4);
  cluster.addTopic("t", [1, 2], [1, 2], [1, 2]);
  cluster.broker(1).paths = ["/a", "/b"];
  const topic = new StoredTopic(cluster);
  const intend = (move: Move) =>
    topic.append([stateRecord("move", `t-${move.partition}`, { ...move, startedMs: 5, downBrokers: [] })]);
  return { cluster, topic, intend, report: () => reportMoves(cluster.admin) };
}

test("the balancer's moves have their reasons, an operator's have none, and each shows its progress", async () => {
  const { cluster, intend, report } = setUp();
  const directories = [{ brokerId: 1, path: "/b" }];
  const moves = [moveOf([1, 2], [1, 3], { directories }), moveOf([1, 2], [1, 2], { partition: 2, directories })];
  await new Reassignments(cluster.admin).start(moves, {});
  for (const move of [...moves, moveOf([1, 2], [1, 3], { partition: 1 })]) intend(move);
  intend(moveOf([1, 2], [1, 3], { partition: 3 }));
  cluster.reassign("t-1", [3, 4]);
  for (const name of ["t-0", "t-1", "t-2"]) cluster.produce(name, 1, 10);
  const bytes = gigabyte + 10;
  expect((await report()).moves).toMatchObject([
    { partition: 0, reason: "why", startedMs: 5, directories, bytes: 2 * bytes, copiedBytes: 20, stuck: null },
    { partition: 1, reason: null, startedMs: null, directories: [], bytes: 2 * bytes, copiedBytes: 20, stuck: null },
    { partition: 2, reason: "why", directories, bytes, copiedBytes: 10, stuck: null },
  ]);
});

test.each([
  [[1], null],
  [[3], "broker 3 is down"],
  [[1, 2], "every broker that has its records is down"],
])("with brokers %j fenced, a move is stuck because %s", async (fenced, stuck) => {
  const { cluster, report } = setUp();
  cluster.partition("_balancer-0").leader = 4;
  cluster.reassign("t-0", [1, 3]);
  for (const id of fenced) cluster.fence(id);
  expect((await report()).moves).toMatchObject([{ stuck }]);
});

test("drains are listed until the broker is removed, and the status only while a balancer runs", async () => {
  const { report, topic } = setUp();
  const status = { planned: [], obstacles: [], plannedCount: 3 } as unknown as BalancerStatus;
  const ended = { ...moveOf([1], [2]), number: 0, startedMs: 0, endedMs: 1, failure: null };
  topic.append([
    stateRecord("drain", 1, { paths: ["/a"], isRemoved: false }),
    stateRecord("drain", 2, { paths: null, isRemoved: true }),
    stateRecord("status", "now", status),
    stateRecord("finished", 0, ended),
  ]);
  const drains = [{ brokerId: 1, paths: ["/a"], isRemoved: false }];
  expect(await report()).toEqual({ balancer: "running", moves: [], status, drains, finished: [ended] });
  topic.memberCount = 0;
  expect(await report()).toMatchObject({ balancer: "stopped", status: null });
});
