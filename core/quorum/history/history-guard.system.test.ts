// Quorums that are founded again or fork, and the nodes that know better.
import { expect, test } from "vitest";
import { firstSegment, folder, onlySnapshots, TestQuorum } from "../test-support/test-quorum.ts";
import { OtherHistory } from "./history-guard.ts";

const all = ["alpha", "bravo", "charlie"];

test.each([
  ["a voter", 2, {}],
  ["a voter with only a snapshot", 2, onlySnapshots],
  ["a broker with only a snapshot", 3, onlySnapshots],
])("%s stops at a second founding, and does not disturb it", async (_name, index, options) => {
  const quorum = await TestQuorum.founded(options);
  const [one, two] = quorum.nodes;
  const survivor = quorum.nodes[index]!;
  await quorum.stop(...quorum.nodes);
  await quorum.start(...quorum.nodes);
  await quorum.crash(...quorum.nodes);
  survivor.disk.removeFile(`${folder}/quorum-committed`);
  const data = () => [...survivor.files].filter(([name]) => /\.(log|checkpoint)$/.test(name));
  const before = data();
  for (const node of [one, two]) node.restore();
  await quorum.start(one, two);
  await quorum.commit("new");
  const leader = one.quorum!.leaderAndEpoch;
  await quorum.start(survivor);
  expect(survivor.problem).toMatch(/OtherHistory.*have begun a new cluster.*blum cluster recover/);
  expect(data()).toEqual(before);
  expect([one.problem, two.problem, one.names, one.quorum!.leaderAndEpoch]).toEqual([null, null, ["new"], leader]);
});

test("a node is not accepted by a leader that only its disk remembers", async () => {
  const quorum = await TestQuorum.founded();
  const follower = quorum.voters.find((node) => node !== quorum.leader)!;
  const { leaderId } = follower.quorum!.leaderAndEpoch;
  expect(follower.quorum!.isAcceptedByLeader).toBe(true);
  await quorum.crash(...quorum.voters);
  await quorum.start(follower);
  expect([follower.quorum!.leaderAndEpoch.leaderId, follower.quorum!.isAcceptedByLeader]).toEqual([leaderId, false]);
});

test.each([
  ["in a new epoch", { hasElection: false, hasLineages: true, options: {} }, /one history has epoch/],
  ["in the same epoch", { hasElection: true, hasLineages: true, options: {} }, /has different records/],
  [
    "by an old leader's truncation",
    { hasElection: false, hasLineages: false, options: {} },
    /lacks the offsets 4 to 4/,
  ],
  [
    "by an old leader's snapshot",
    { hasElection: false, hasLineages: false, options: onlySnapshots },
    /one history has/,
  ],
])("a commit that a restored voter has forgotten is not replaced %s", async (_name, how, message) => {
  const quorum = await TestQuorum.founded();
  const complete = quorum.leader!;
  const [absent, restored] = quorum.voters.filter((node) => node !== complete);
  await quorum.stop(absent!);
  const { files } = restored!;
  if (how.hasElection) {
    await quorum.stop(complete, restored!);
    await quorum.start(restored!, complete);
  }
  await quorum.commit("payments");
  const { epoch } = complete.quorum!.leaderAndEpoch;
  await quorum.crash(restored!, complete);
  restored!.restore(files);
  if (how.hasElection)
    restored!.change("quorum-state", () =>
      Buffer.from(JSON.stringify({ leaderId: -1, leaderEpoch: epoch - 1, votedId: -1, data_version: 0 })),
    );
  quorum.options = how.options;
  quorum.hasLineages = how.hasLineages;
  await quorum.start(absent!, restored!);
  await quorum.commit("other");
  await quorum.start(complete);
  expect(complete.problem).toMatch(message);
  expect(complete.files.get(firstSegment)!.includes("payments")).toBe(true);
});

test("a voter that has gone back in time catches up, if nothing has forked", async () => {
  const quorum = await TestQuorum.founded(onlySnapshots);
  const [one] = quorum.nodes;
  const { files } = one;
  await quorum.stop(...quorum.voters);
  await quorum.start(...quorum.voters);
  await quorum.commit("delta");
  await quorum.stop(one);
  one.restore(files);
  await quorum.start(one);
  expect([one.problem, one.names]).toEqual([null, [...all, "delta"]]);
});

test("a lone leader of another history stops no majority, but a node that finds nobody else", async () => {
  const quorum = await TestQuorum.founded();
  const [one, two, three, broker] = quorum.nodes;
  await quorum.start(broker);
  await quorum.stop(...quorum.nodes);
  one.restore();
  quorum.options = { staticVoters: [{ id: 1, directoryId: null, endpoints: [] }] };
  await quorum.start(one);
  quorum.options = {};
  await quorum.start(two, three, broker);
  await quorum.pass(30_000);
  await quorum.stop(two, three);
  await quorum.pass(20_000);
  expect([two.problem, three.problem, broker.problem, broker.names]).toEqual([null, null, null, all]);
  await quorum.pass(60_000);
  expect(broker.problem).toContain("OtherHistory");
});

test.each(["a broker", "an old broker", "their partitions"])(
  "empty voters that know of the cluster by %s wait",
  async (by) => {
    const quorum = await TestQuorum.founded(onlySnapshots);
    const [one, two, three, broker] = quorum.nodes;
    await quorum.start(broker);
    await quorum.stop(...quorum.nodes);
    for (const node of [one, two]) node.restore();
    const hasPartitions = by === "their partitions";
    quorum.options = { hasPartitions };
    quorum.hasLineages = by !== "an old broker";
    await quorum.start(one, two, ...(hasPartitions ? [] : [broker]));
    expect(quorum.leader?.id).toBeUndefined();
    await quorum.start(three);
    expect([one.names, two.names]).toEqual([all, all]);
  },
);

test("a single node with partitions and no metadata founds no cluster", async () => {
  const quorum = new TestQuorum({ hasPartitions: true }, 1);
  await quorum.start(quorum.nodes[0]);
  expect(quorum.nodes[0].problem).toContain("has no records, but the log directories have partitions");
});

test("an uncommitted record of an epoch with two leaders is truncated", async () => {
  const quorum = await TestQuorum.founded();
  const [one, two, three] = quorum.nodes;
  await quorum.stop(...quorum.voters);
  three.change(firstSegment, (bytes) => bytes.subarray(0, 12 + bytes.readInt32BE(8)));
  three.disk.removeFile(`${folder}/quorum-committed`);
  for (const node of [one, two]) node.restore();
  await quorum.start(one, two);
  await quorum.commit("new");
  await quorum.start(three);
  await quorum.stop(one, two);
  await quorum.start(one, two);
  expect([three.problem, three.files.get(firstSegment)]).toEqual([null, one.files.get(firstSegment)]);
});

test("another history is no bug, so commands print it without a stack trace", () => {
  expect(new OtherHistory(folder, "why")).toMatchObject({ nextStep: "", message: expect.stringContaining("--join") });
});

test("a voter that has lost even the list of voters does not elect one that lacks a commit", async () => {
  const quorum = await TestQuorum.founded();
  const leader = quorum.leader!;
  const [behind, wiped] = quorum.voters.filter((node) => node !== leader);
  await quorum.stop(behind!);
  await quorum.commit("delta");
  await quorum.stop(leader, wiped!);
  wiped!.restore();
  quorum.options = { staticVoters: null, bootstrapServers: [{ id: leader.id, host: "localhost", port: 0 }] };
  await quorum.start(wiped!);
  quorum.options = {};
  await quorum.start(behind!);
  await quorum.pass(35_000);
  expect([wiped!.problem, quorum.leader?.id]).toEqual([null, undefined]);
  await quorum.start(leader);
  expect(behind!.names).toEqual([...all, "delta"]);
});
