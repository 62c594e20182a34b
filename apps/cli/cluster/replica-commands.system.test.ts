// Tests the commands of `blum cluster` that move replicas and elect leaders, with three nodes in this process.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import type { CliIo } from "@blumfeld/terminal/io";
import { type RunningCluster, startCluster } from "blumfeld";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runBlum } from "../main.ts";

let cluster: RunningCluster;
let onStop = (): void => {};
let admin: Admin;

beforeAll(async () => {
  cluster = await startCluster({ brokers: 3 });
  admin = new Admin({ bootstrapServers: cluster.bootstrap, apiTimeoutMs: 20_000 });
});
afterAll(async () => {
  await admin.close();
  await cluster.close();
});

async function blum(...args: string[]): Promise<{ code: number; out: string; error: string }> {
  const run = { out: "", error: "" };
  const io: CliIo = {
    out: (text) => {
      run.out += text;
    },
    error: (text) => {
      run.error += text;
    },
    input: (async function* () {})(),
    isTerminal: false,
    columnCount: 100,
    environment: { BLUM_BOOTSTRAP: cluster.bootstrap },
    onStopSignal: (callback) => {
      onStop = () => callback("SIGINT");
      return () => {};
    },
    exit: (code) => {
      throw new Error(`exit ${code}`);
    },
  };
  return { code: await runBlum(args[0]?.startsWith("kafka-") === true ? args : ["cluster", ...args], io), ...run };
}

async function replicasOf(topic: string): Promise<(readonly number[])[]> {
  const [described] = await admin.describeTopics([topic]);
  return described!.partitions.map(({ replicas }) => replicas);
}

test("status and quorum name the three", async () => {
  expect((await blum()).out).toMatch(/voters +1, 2, 3/);
  const { out } = await blum("quorum");
  expect(out.match(/ voter /g)).toHaveLength(2);
  expect(out.match(/ leader /g)).toHaveLength(1);
  await admin.createTopic({
    name: "held",
    assignments: [
      [1, 2],
      [2, 1],
    ],
  });
  await expect.poll(async () => (await blum("nodes")).out).toMatch(/ 2 .* active .* 1 +2 +0 +\d/);
});

test("a plan moves nothing; --yes moves replicas with their records, and leadership", async () => {
  const assignments = [[1], [1], [1]];
  await admin.createTopic({ name: "moved", assignments });
  const producer = new Producer({ bootstrapServers: cluster.bootstrap });
  for (let index = 0; index < 30; index++)
    await producer.send({ topic: "moved", partition: index % 3, value: `${index}` });

  const shown = await blum("reassign", "moved", "2,3", "--replication-factor", "2");
  expect(shown).toMatchObject({ code: 0, out: expect.stringContaining("Add --yes to carry out this plan") });
  expect(await replicasOf("moved")).toEqual(assignments);

  const made = await blum("reassign", "moved", "2,3", "--replication-factor", "2", "--throttle", "10000000", "--yes");
  expect(made).toMatchObject({ code: 0, out: expect.stringContaining("3 partitions were moved") });
  expect(await replicasOf("moved")).toEqual([
    [2, 3],
    [3, 2],
    [2, 3],
  ]);
  await producer.send({ topic: "moved", partition: 0, value: "after" });
  await producer.close();
  const ends = await admin.listOffsets(
    [0, 1, 2].map((partition) => ({ topic: "moved", partition, spec: "latest" as const })),
  );
  expect(ends.map(({ offset }) => Number(offset))).toEqual([11, 10, 10]);
  expect((await blum("moves")).out).toBe("no moves in progress\n");
  expect((await blum("elect")).code).toBe(0);

  const balanced = await blum("balance", "--yes");
  expect(balanced.code).toBe(0);
  expect((await replicasOf("moved")).flat().filter((id) => id === 1).length).toBeGreaterThan(0);
  expect((await blum("balance")).out).toBe("nothing to move\n");
});

test("a stop signal gives moves up, and the earlier throttles return", { timeout: 120_000 }, async () => {
  await admin.createTopic({ name: "heavy", assignments: [[1]] });
  const producer = new Producer({ bootstrapServers: cluster.bootstrap });
  for (let index = 0; index < 40; index++) await producer.send({ topic: "heavy", value: Buffer.alloc(100_000, 1) });
  await producer.close();
  const rate = "follower.replication.throttled.rate";
  const named = "leader.replication.throttled.replicas";
  const resources = [
    { type: "broker", name: "2" },
    { type: "topic", name: "heavy" },
  ] as const;
  await admin.alterConfigs([
    { ...resources[0], changes: [{ name: rate, operation: "set", value: "50000000" }] },
    { ...resources[1], changes: [{ name: named, operation: "set", value: "0:3" }] },
  ]);
  const throttles = async () =>
    (await admin.describeConfigs(resources))
      .flatMap(({ entries }) =>
        entries.filter(({ name, source }) => name.includes("throttled") && source.startsWith("dynamic")),
      )
      .map(({ name, value }) => `${name}=${value}`);
  const own = [`${rate}=50000000`, `${named}=0:3`];
  await expect.poll(throttles, { timeout: 20_000 }).toEqual(own);
  const moving = blum("reassign", "heavy", "2", "--throttle", "1000", "--yes");
  await expect.poll(async () => (await admin.listReassignments()).length, { timeout: 20_000 }).toBe(1);
  onStop();
  expect(await moving).toMatchObject({ code: 130, error: expect.stringContaining("the moves were cancelled") });
  expect(await admin.listReassignments()).toEqual([]);
  expect(await replicasOf("heavy")).toEqual([[1]]);
  await expect.poll(throttles, { timeout: 20_000 }).toEqual(own);
});

test("kafka-reassign-partitions leaves its throttle until --verify", async () => {
  await admin.createTopic({ name: "verified", assignments: [[1]] });
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-moves-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "moves.json");
  writeFileSync(file, '{"version":1,"partitions":[{"topic":"verified","partition":0,"replicas":[3]}]}');
  const tool = (...args: string[]) =>
    blum(
      "kafka-reassign-partitions",
      "--bootstrap-server",
      cluster.bootstrap,
      "--reassignment-json-file",
      file,
      ...args,
    );
  const rate = async () => {
    const keys = ["follower.replication.throttled.rate"];
    const [entry] = (await admin.describeConfigs([{ type: "broker", name: "3" }], { keys }))[0]!.entries;
    return entry?.source === "dynamic-broker" ? entry.value : null;
  };
  expect(await tool("--execute", "--throttle", "7000000")).toMatchObject({ code: 0 });
  await expect.poll(rate, { timeout: 30_000 }).toBe("7000000");
  await expect.poll(() => tool("--verify").then(rate), { timeout: 60_000 }).toBe(null);
});

test("what does not fit is refused before anything moves", async () => {
  expect((await blum("reassign", "moved", "1", "--replication-factor", "2")).error).toContain("do not fit");
  expect((await blum("reassign", "moved", "1,x")).code).toBe(2);
  expect((await blum("reassign", "none", "1")).code).toBe(1);
  expect((await blum("elect", "--unclean")).error).toContain("needs a topic");
});

test("kafka-replica-verification reads all replicas side by side", async () => {
  await admin.createTopics([{ name: "compared", partitions: 2, replicationFactor: 3 }]);
  const producer = new Producer({ bootstrapServers: cluster.bootstrap, lingerMs: 0 });
  for (let count = 1; count <= 20; count++) await producer.send({ topic: "compared", partition: 1, value: `${count}` });
  await producer.close();
  const place = ["--broker-list", cluster.bootstrap, "--topics-include", "compared"];
  const { code, error, out } = await blum("kafka-replica-verification", ...place, "--once");
  expect([code, error]).toEqual([0, ""]);
  expect(out).toMatch(
    /: verification process is started\n.*: max lag is 0 for partition compared-0 at offset 0 among 2 partitions\n$/,
  );
});

test("a demoted broker leads only what no other one can, until that is cancelled", async () => {
  await admin.createTopic({ name: "demoted", assignments: [[3, 1]] });
  await admin.createTopic({ name: "alone", assignments: [[3]] });
  const leaders = async () =>
    (await admin.describeTopics(["demoted", "alone"])).map(({ partitions }) => partitions[0]?.leader);
  expect(await blum("demote", "3")).toMatchObject({
    code: 0,
    out: expect.stringContaining("no other replica in sync"),
  });
  await expect.poll(leaders).toEqual([1, 3]);
  expect(await blum("elect", "demoted")).toMatchObject({
    code: 1,
    error: expect.stringContaining("1 partition is not led by its preferred replica, and broker 3 is demoted"),
  });
  expect((await blum("demote", "3", "--cancel")).code).toBe(0);
  expect((await blum("elect", "demoted")).code).toBe(0);
  await expect.poll(leaders).toEqual([3, 3]);
  expect((await blum("demote", "7")).error).toContain("broker 7 is not running");
});
