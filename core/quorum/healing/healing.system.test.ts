// Damage in the metadata folder, found by a start, by the scrubber, or on the way to another node.
import { describe, expect, test } from "vitest";
import { quorumSettingsDefault } from "../quorum-options.ts";
import {
  firstSegment,
  folder,
  onlySnapshots,
  type TestNode,
  TestQuorum,
  withSnapshots,
} from "../test-support/test-quorum.ts";

const all = ["alpha", "bravo", "charlie"];
const newest = (node: TestNode): string => node.fileNames(".checkpoint").at(-1)!;
const states = (node: TestNode): string[] => node.quorum!.damage.map(({ state }) => state);
type Fault = [name: string, harm: (node: TestNode) => void];

const logFaults: Fault[] = [
  ["a flipped record", (node) => node.flip(firstSegment, "bravo")],
  ["a flipped offset", (node) => node.flip(firstSegment, "bravo", 7)],
  ["a flipped length", (node) => node.flip(firstSegment, "bravo", 9)],
  ["a flipped epoch", (node) => node.flip(firstSegment, "charlie", 15)],
  ["a short segment", (node) => node.change(firstSegment, (bytes) => bytes.subarray(0, -3))],
  ["a missing segment", (node) => node.disk.removeFile(`${folder}/${firstSegment}`)],
];
const snapshotFaults: Fault[] = [
  ["a flipped snapshot", (node) => node.flip(newest(node), "bravo")],
  ["a short snapshot", (node) => node.change(newest(node), (bytes) => bytes.subarray(0, 12 + bytes.readInt32BE(8)))],
  ["a missing snapshot", (node) => node.disk.removeFile(`${folder}/${newest(node)}`)],
];
const stateFaults: Fault[] = [
  ["a flipped digit of quorum-state", (node) => node.flip("quorum-state", '1,"votedId')],
  ["a missing quorum-state", (node) => node.disk.removeFile(`${folder}/quorum-state`)],
  ["a flipped quorum-committed", (node) => node.flip("quorum-committed", "storedEnd")],
];

describe("a start", () => {
  test.each([...logFaults, ...stateFaults])("after %s elects no stale voter, and is repaired", async (name, harm) => {
    const quorum = await TestQuorum.founded();
    const complete = quorum.leader!;
    const [stale, harmed] = quorum.voters.filter((node) => node !== complete) as [TestNode, TestNode];
    await quorum.crash(...quorum.voters);
    harm(harmed);
    await quorum.start(harmed);
    await quorum.crash(harmed);
    await quorum.start(stale, harmed);
    expect([quorum.leader?.id, states(harmed)]).toEqual([undefined, ["waiting"]]);
    await quorum.start(complete);
    expect([harmed.names, states(harmed)]).toEqual([all, ["repaired"]]);
    expect(harmed.fileNames(".damaged")).toHaveLength(name.includes("missing") ? 0 : 1);
    await quorum.crash(harmed);
    await quorum.start(harmed);
    expect(states(harmed)).toEqual([]);
  });

  test("never elects a log without a record that it has lost itself", async () => {
    const quorum = await TestQuorum.founded();
    const complete = quorum.leader!;
    const [stale, harmed] = quorum.voters.filter((node) => node !== complete) as [TestNode, TestNode];
    await quorum.stop(stale);
    await quorum.commit("delta");
    await quorum.stop(complete, harmed);
    harmed.flip(firstSegment, "delta");
    await quorum.start(stale, harmed);
    await quorum.pass(35_000);
    expect(quorum.leader?.id).toBeUndefined();
  });

  test("without a folder, and so without a list of voters, votes only if the operator says so", async () => {
    const quorum = await TestQuorum.founded();
    const [one, two] = quorum.nodes;
    await quorum.stop(...quorum.voters);
    two.restore();
    await quorum.start(one);
    const bootstrapServers = [{ id: 1, host: "localhost", port: 1 }];
    quorum.options = { staticVoters: null, hasPartitions: true, bootstrapServers };
    await quorum.start(two);
    expect(quorum.leader?.id).toBeUndefined();
    expect(two.quorum!.damage).toMatchObject([{ state: "waiting" }]);
    await quorum.pass(35_000);
    expect(quorum.leader?.id).toBeUndefined();
    expect(two.logged.filter((line) => line.includes("wait.ms=0"))).toHaveLength(1);
    await quorum.stop(two);
    quorum.options = { ...quorum.options, settings: { ...quorumSettingsDefault, emptyVoterWaitMs: 0 } };
    await quorum.start(two);
    expect(two.logged.join()).toContain("may be lost");
    expect([two.names, two.quorum!.damage]).toEqual([all, []]);
  });

  test("of three voters with damage in three places makes all whole", async () => {
    const quorum = await TestQuorum.founded();
    await quorum.stop(...quorum.voters);
    for (const [index, node] of quorum.voters.entries()) node.flip(firstSegment, all[index]!);
    await quorum.start(...quorum.voters);
    await quorum.pass(8_000);
    expect(quorum.voters.map(({ names }) => names)).toEqual([all, all, all]);
  });

  test.each(snapshotFaults)("of a broker fetches %s again", async (_name, harm) => {
    const quorum = await TestQuorum.founded(onlySnapshots);
    const broker = quorum.nodes[3];
    await quorum.start(broker);
    await quorum.stop(broker);
    harm(broker);
    await quorum.start(broker);
    expect([broker.problem, broker.names, states(broker)]).toEqual([null, all, ["repaired"]]);
  });

  test.each(logFaults)("of a single node refuses %s, and changes nothing", async (_name, harm) => {
    const quorum = await TestQuorum.founded({}, 1);
    const [node] = quorum.nodes;
    await quorum.crash(node);
    harm(node);
    const { files } = node;
    await quorum.start(node);
    expect([node.problem, node.files]).toEqual([expect.stringMatching(/to 3 is damaged or missing/), files]);
    node.disk.removeFile(`${folder}/quorum-committed`);
    await quorum.start(node);
    expect(node.problem).toBeNull();
  });

  test.each([...logFaults.slice(0, 4), ...snapshotFaults])(
    "of a single node replaces %s by its other copy",
    async (_name, harm) => {
      const quorum = await TestQuorum.founded(withSnapshots, 1);
      const [node] = quorum.nodes;
      await quorum.stop(node);
      quorum.options = {};
      await quorum.start(node);
      await quorum.commit("delta");
      await quorum.stop(node);
      harm(node);
      await quorum.start(node);
      expect([node.problem, node.names]).toEqual([null, [...all, "delta"]]);
    },
  );
});

describe("a running node", () => {
  test.each([...logFaults, ...snapshotFaults, ...stateFaults])("repairs %s from its memory", async (name, harm) => {
    const scrubbing = () => ({ intervalMs: 3_000, bytesPerSecond: 10_000 });
    const quorum = await TestQuorum.founded({ ...(name.includes("snapshot") ? onlySnapshots : {}), scrubbing }, 1);
    const [node] = quorum.nodes;
    await node.quorum!.checkNow();
    expect([states(node), node.logged]).toEqual([[], []]);
    harm(node);
    await quorum.pass(10_000);
    expect([node.problem, states(node)]).toEqual([null, ["repaired"]]);
    await quorum.commit("delta");
    await quorum.crash(node);
    await quorum.start(node);
    expect([node.problem, node.names]).toEqual([null, [...all, "delta"]]);
    expect(node.fileNames(".damaged")).toHaveLength(name.includes("missing") ? 0 : 1);
  });

  test.each([logFaults[0]!, snapshotFaults[0]!])("does not send %s, and resigns", async (name, harm) => {
    const quorum = await TestQuorum.founded(name.includes("snapshot") ? onlySnapshots : {});
    await quorum.stop(...quorum.voters);
    await quorum.start(...quorum.voters);
    const leader = quorum.leader!;
    const broker = quorum.nodes[3];
    harm(leader);
    await quorum.start(broker);
    expect([broker.names, states(leader), leader.quorum!.roleName]).toEqual([all, ["repaired"], "follower"]);
    expect(broker.logged.join()).not.toContain("damaged");
  });

  test("refuses a batch that arrives damaged", async () => {
    const quorum = await TestQuorum.founded();
    const broker = quorum.nodes[3];
    quorum.onResponse = (bytes) => void (bytes.includes("bravo") && bytes.write("x", bytes.indexOf("bravo")));
    await quorum.start(broker);
    expect([broker.problem, broker.names]).toEqual([null, ["alpha"]]);
    quorum.onResponse = () => {};
    await quorum.pass(1_000);
    expect(broker.names).toEqual(all);
  });
});
