// Runs the checks of `blum doctor` on a healthy broker, on a broker whose advertised address cannot be reached, and on descriptions of clusters with problems.
import { Admin, type PartitionDescription, Producer, type QuorumDescription } from "@blumfeld/client";
import type { Uuid } from "@blumfeld/core/base";
import { checkClock, checkControllerHosts, checkQuorum } from "@blumfeld/operations/doctor/metadata";
import { checkReplicas } from "@blumfeld/operations/doctor/partitions";
import { checkGroups } from "@blumfeld/operations/doctor/traffic";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { beforeEach, expect, test } from "vitest";

beforeEach(() => {
  process.exitCode = undefined;
});

interface Answer {
  readonly findings: readonly { readonly level: string; readonly check: string; readonly text: string }[];
}

test("a healthy broker has no problem, and its open files are looked at", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0, metrics: { host: "127.0.0.1", port: 0 } });
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  await runBlumWith({ environment }, "topic", "create", "orders", "--partitions", "3");
  const { code, out } = await runBlumWith({ environment }, "doctor", "--json", "--metrics", broker.metricsUrl!);
  const { findings } = JSON.parse(out) as Answer;
  expect(findings.filter(({ level }) => level === "problem")).toEqual([]);
  expect(code).toBe(0);
  const checks = findings.map(({ check }) => check);
  expect(checks).toEqual([
    "listeners",
    "quorum",
    "clock",
    "disks",
    "damage",
    "replicas",
    "transactions",
    "features",
    "hot topics",
    "groups",
    "open files",
    "event loops",
  ]);
});

test("an address that leads nowhere is a problem, with the setting to look at", async () => {
  const properties = { "advertised.listeners": "PLAINTEXT://127.0.0.1:1" };
  await using broker = await startBroker({ storage: "memory", port: 0, properties });
  const { code, out } = await runBlumWith(
    { environment: { BLUM_BOOTSTRAP: broker.bootstrap } },
    "doctor",
    "--timeout",
    "3",
  );
  expect(code).toBe(1);
  expect(out).toMatch(/✗ listeners .*broker 1 advertises 127\.0\.0\.1:1, but does not respond there/);
  expect(out).toContain("advertised.listeners");
});

const directoryId = "AAAAAAAAAAAAAAAAAAAAAA" as Uuid;

function quorumOf(leaderId: number, caughtUpMs: readonly number[]): QuorumDescription {
  const voters = caughtUpMs.map((ms, index) => ({
    replicaId: index + 1,
    directoryId,
    logEndOffset: 10,
    lastFetchMs: ms,
    lastCaughtUpMs: ms,
  }));
  return { leaderId, leaderEpoch: 1, highWatermark: 10, voters, observers: [], nodes: [] };
}

test("quorums and clocks", () => {
  const now = 1_800_000_000_000;
  const answer = (quorum: QuorumDescription) => ({ quorum, askedMs: now, answeredMs: now + 10 });
  const levels = (quorum: QuorumDescription): string[] =>
    [...checkQuorum(answer(quorum)), ...checkClock(answer(quorum))].map(({ check, level }) => `${check} ${level}`);
  expect(levels(quorumOf(1, [now, now - 200, now - 300]))).toEqual(["quorum ok", "clock ok"]);
  expect(levels(quorumOf(1, [now, now - 200, now - 60_000]))).toEqual(["quorum warning", "clock ok"]);
  expect(levels(quorumOf(1, [now, now]))).toEqual(["quorum warning", "clock ok"]);
  expect(levels(quorumOf(-1, [now, now, now]))).toEqual(["quorum problem"]);
  expect(levels(quorumOf(1, [now - 90_000]))).toEqual(["quorum ok", "clock problem"]);
  expect(levels(quorumOf(1, [now + 5010]))).toEqual(["quorum ok", "clock warning"]);
  expect(checkQuorum(answer(quorumOf(1, [now, now, now - 60_000])))[0]!.text).toContain("no other may fail");
});

test("partitions that lack a leader, replicas, or their preferred leader", () => {
  const place = (facts: Partial<PartitionDescription>) => ({
    topic: "orders",
    minIsr: 2,
    partition: 0,
    leader: 1,
    leaderEpoch: 0,
    replicas: [1, 2, 3],
    isr: [1, 2, 3],
    offlineReplicas: [],
    eligibleLeaderReplicas: null,
    lastKnownEligibleLeaderReplicas: null,
    ...facts,
  });
  const found = (facts: Partial<PartitionDescription>): string[] =>
    checkReplicas([place(facts)]).map(({ check, level }) => `${check} ${level}`);
  expect(found({})).toEqual(["replicas ok"]);
  expect(found({ leader: -1, isr: [] })).toEqual(["replicas problem"]);
  expect(found({ isr: [1] })).toEqual(["replicas problem"]);
  expect(found({ isr: [1, 2] })).toEqual(["replicas warning"]);
  expect(found({ leader: 2 })).toEqual(["replicas ok", "leaders warning"]);

  const together = (hosts: string, racks = ""): string[] => {
    const brokers = [...hosts].map((host, at) => ({ nodeId: at + 1, host, rack: racks[at] ?? null }));
    return checkReplicas([place({})], brokers).flatMap(({ text }) => /on one host|in one rack/.exec(text) ?? []);
  };
  expect(together("aaaa")).toEqual([]);
  expect(together("aabb")).toEqual([]);
  expect(together("aaab")).toEqual(["on one host"]);
  expect(together("abcd", "xxxy")).toEqual(["in one rack"]);
});

test.each([
  ["aab", "abc", ["problem"]],
  ["aab", "ab", []],
  ["abc", "abc", []],
  ["a", "abc", ["warning"]],
])("controllers on %s with brokers on %s", (controllers, brokers, levels) => {
  const nodes = [...controllers].map((host, at) => ({ nodeId: at + 1, listeners: [{ name: "C", host, port: at }] }));
  const quorum = {
    ...quorumOf(
      1,
      nodes.map(() => 0),
    ),
    nodes,
  };
  const found = checkControllerHosts(
    { quorum, askedMs: 0, answeredMs: 0 },
    [...brokers].map((host) => ({ host })),
  );
  expect(found.map(({ level }) => level)).toEqual(levels);
});

test("an advertised address at which another cluster listens is the only finding", async () => {
  await using other = await startBroker({ storage: "memory", port: 0 });
  const properties = { "advertised.listeners": `PLAINTEXT://${other.bootstrap}` };
  await using broker = await startBroker({ storage: "memory", port: 0, properties });
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap };
  const { code, out } = await runBlumWith({ environment }, "doctor", "--json");
  expect([code, (JSON.parse(out) as Answer).findings]).toMatchObject([1, [{ level: "problem", check: "listeners" }]]);
  expect(out).toContain("KAFKA_ADVERTISED_LISTENERS");
}, 30_000);

test("one old record is found behind a hundred groups with more records that are new", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(["new", "old"].map((name) => ({ name, partitions: 1 })));
  // These two stay new however slow the machine is.
  const timestamp = Date.now() + 600_000;
  await producer.send(["a", "b"].map((value) => ({ topic: "new", value, timestamp })));
  await producer.send({ topic: "old", value: "c", timestamp: Date.now() - 3_600_000 });
  const commit = (group: string, topic: string) => admin.alterGroupOffsets(group, [{ topic, partition: 0, offset: 0 }]);
  await Promise.all(Array.from({ length: 100 }, (_, at) => commit(`busy-${at}`, "new")));
  await commit("forgotten", "old");
  const findings = await checkGroups(admin, { sampleMs: 0 });
  expect(findings).toMatchObject([{ text: expect.stringContaining("forgotten") }]);
}, 30_000);
