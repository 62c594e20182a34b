// Stages a topic or group for each verdict, and healthy ones, with real clients on a broker. What happens during a
// sample is done from its progress callback, so that no verdict depends on the machine's speed.
import { Admin, Consumer, Producer, rangeAssignor } from "@blumfeld/client";
import { diagnoseGroup } from "@blumfeld/operations/diagnosis/group-diagnosis";
import { diagnoseTopic } from "@blumfeld/operations/diagnosis/topic-diagnosis";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { afterAll, afterEach, describe, expect, onTestFinished, test, vi } from "vitest";

const broker = await startBroker({ storage: "memory", port: 0, properties: { "group.initial.rebalance.delay.ms": 0 } });
const bootstrapServers = broker.bootstrap;
const admin = new Admin({ bootstrapServers });
const producer = new Producer({ bootstrapServers });
afterAll(() => Promise.all([admin.close(), producer.close()]).then(() => broker.close()));
afterEach(() => {
  process.exitCode = undefined;
});

const timeout = 60_000;
const hourMs = 3_600_000;
const blum = (words: string) => runBlumWith({ environment: { BLUM_BOOTSTRAP: bootstrapServers } }, ...words.split(" "));
type Shape = (at: number) => { key?: string; partition?: number };
const skewed: Shape = (at) => ({ key: at % 5 === 0 ? `customer-${at}` : "tenant-7" });
const inTurn: Shape = (at) => ({ partition: at % 4 });

function write(topic: string, length: number, shape = inTurn, timestamp = Date.now() - hourMs) {
  return producer.send(Array.from({ length }, (_, at) => ({ topic, value: `v${at}`, timestamp, ...shape(at) })));
}

async function fill(name: string, length: number, shape = inTurn, configs: Record<string, string> = {}) {
  await admin.createTopic({ name, partitions: 4, configs });
  await write(name, length, shape);
}

describe("blum topic hot", () => {
  test.each<[string, Shape, object | null]>([
    ["one-key", skewed, { kind: "oneKey", key: "tenant-7" }],
    ["few-keys", (at) => ({ key: ["eu", "us"][at % 2]! }), { kind: "fewKeys" }],
    ["no-keys", () => ({}), { kind: "noKeys" }],
    [
      "two-partitioners",
      (at) => ({ key: `k${at % 101}`, ...(at % 2 ? { partition: 0 } : {}) }),
      { kind: "partitioners" },
    ],
    [
      "two-even-partitioners",
      (at) => ({ key: `k${at % 200}`, ...(at < 400 ? inTurn(at) : {}) }),
      { kind: "partitioners" },
    ],
    ["escapes", () => ({ key: "\x1b[2J" }), { kind: "oneKey", key: "0x1b5b324a" }],
    ["many-keys", (at) => ({ key: `k${at}` }), null],
    ["another-hash", (at) => ({ key: `k${at % 200}`, ...inTurn(at) }), null],
    ["round-robin", inTurn, null],
  ])("%s", async (topic, shape, verdict) => {
    await fill(topic, 800, shape);
    expect(JSON.parse((await blum(`topic hot ${topic} --sample 0 --json`)).out)).toMatchObject({ verdict });
  });

  test("bytes count too, whether stored or flowing, and the doctor sees them", async () => {
    await fill("heavy", 800);
    const send = (partition: number, bytes: number) =>
      producer.send(Array.from({ length: 120 }, () => ({ topic: "heavy", partition, value: Buffer.alloc(bytes) })));
    await send(1, 40_000);
    const line = /heavy-1: \d+ % of the topic's bytes go here; its records have 150\d\d bytes/;
    expect((await blum("topic hot heavy --sample 0")).out).toMatch(line);
    expect((await blum("doctor --sample 0")).out).toMatch(line);
    const onProgress = async () => void (await Promise.all([send(0, 1), send(1, 1), send(2, 5_000), send(3, 1)]));
    const { verdict } = await diagnoseTopic(admin, "heavy", { sampleMs: 1, onProgress });
    expect(verdict).toMatchObject({ kind: "bytes", partition: 2 });
    // A user who may not describe the cluster gets no sizes, so the last batches are measured.
    vi.spyOn(admin, "describeLogDirs").mockResolvedValueOnce([]);
    expect((await diagnoseTopic(admin, "heavy", { sampleMs: 0 })).verdict).toMatchObject({
      kind: "bytes",
      partition: 2,
    });
    await admin.deleteTopics(["heavy"]);
  });

  test("what flows counts more than what is stored, and a key is found among more than the table holds", async () => {
    await fill("turned", 12_000, () => ({ key: "old" }));
    const onProgress = async () => void (await write("turned", 10_000, (at) => ({ key: at % 2 ? "new" : `k${at}` })));
    expect(await diagnoseTopic(admin, "turned", { sampleMs: 1, onProgress })).toMatchObject({
      basis: "written",
      verdict: { key: "new" },
    });
  });
});

/** Joins the group that has the topic's name. */
function join(groupId: string, clientId: string): Consumer {
  const options = { autoCommit: false, heartbeatIntervalMs: 50, assignors: [rangeAssignor] };
  const consumer = new Consumer({ bootstrapServers, groupId, clientId, groupProtocol: "classic", ...options });
  consumer.subscribe([groupId]);
  onTestFinished(() => consumer.close());
  return consumer;
}

async function settle(group: string, members: readonly Consumer[]): Promise<void> {
  const state = async (): Promise<string> => {
    const [described] = await admin.describeGroups([group]);
    await Promise.all(members.map((one) => one.poll(20)));
    return `${described!.state} ${described!.members.length}`;
  };
  await expect.poll(state, { timeout }).toBe(`Stable ${members.length}`);
}

const offsetsIn = (topic: string, offsets: readonly number[]) =>
  offsets.map((offset, partition) => ({ topic, partition, offset }));

/** The group commits `before`, and during the sample `after`, while `written` records arrive. */
async function why(group: string, count: number, before: number[], after: number[], written = 0) {
  await admin.alterGroupOffsets(group, offsetsIn(group, before));
  const members = Array.from({ length: count }, (_, at) => join(group, `worker-${at}`));
  await settle(group, members);
  const onProgress = async (): Promise<void> => {
    if (written > 0) await write(group, written, inTurn, Date.now());
    const size = 4 / count;
    for (const [at, member] of members.entries())
      await member.commit(offsetsIn(group, after).slice(at * size, (at + 1) * size));
  };
  const found = await diagnoseGroup(admin, group, { sampleMs: 200, onProgress });
  await Promise.all(members.map((one) => one.close()));
  return found;
}

describe("blum group why", () => {
  const none = [0, 0, 0, 0];
  const all = [1000, 1000, 1000, 1000];

  test("nobody consumes; the doctor names the group and the key although nothing flows", async () => {
    await fill("orders", 7_000, skewed);
    await admin.alterGroupOffsets("billing", offsetsIn("orders", none));
    const line = /group billing is 7000 records and 1 h \d+ min behind: it has no members\n +start its consumers/;
    const { out } = await blum("group why billing --sample 0");
    expect(out).toMatch(line);
    expect(out).toMatch(/✓ retention .* in 6 d 2\d h/);
    const doctor = await blum("doctor --sample 1");
    expect(doctor.out).toMatch(line);
    expect(doctor.out).toMatch(/orders-\d: 8\d %.*`tenant-7` is 9\d %.*\n +more partitions will not help/);
  });

  test("stuck at a record, which the printed commands show and skip", async () => {
    await fill("stuck", 4000);
    const { findings, verdict } = await why("stuck", 1, [990, 17, 990, 990], [1000, 17, 1000, 1000]);
    expect(verdict).toMatchObject({ kind: "stuck", partition: 1, offset: 17 });
    const [show, skip] = [...findings[0]!.nextStep!.matchAll(/`blum (.*?)`/g)].map(([, words]) => words!);
    expect((await blum(show!)).out).toBe("v69\n");
    await blum(skip!);
    const offsets = (await admin.listGroupOffsets("stuck")).map(({ offset, partition }) => `${partition}@${offset}`);
    expect(offsets.sort()).toEqual(["0@1000", "1@18", "2@1000", "3@1000"]);
  });

  test.each([[[1000, 1000]], [[]]])("assigned partitions count without a commit, beside %j", async (offsets) => {
    const group = `silent-${offsets.length}`;
    await fill(group, 4000);
    if (offsets.length > 0) await admin.alterGroupOffsets(group, offsetsIn(group, offsets));
    await settle(group, [join(group, "worker")]);
    const { findings, lag, verdict } = await diagnoseGroup(admin, group, { sampleMs: 1 });
    expect([lag, verdict]).toMatchObject([4000 - 1000 * offsets.length, { kind: "stuck", isUncommitted: true }]);
    expect(findings).toMatchObject([{ level: "warning", text: expect.stringContaining("has never committed in") }]);
    expect((await blum("doctor --sample 0")).out).toContain(`group ${group} is ${lag} records`);
  });

  test("an offset beyond the end is a problem", async () => {
    await fill("ahead", 40);
    await admin.alterGroupOffsets("ahead", offsetsIn("ahead", [10, 11, 10, 10]));
    const line = /✗ offsets +ahead-1: group ahead has committed offset 11, but the partition ends at 10\n/;
    const { out } = await blum("group why ahead --sample 0");
    expect(out).toMatch(line);
    expect(out).not.toContain("keeps up");
    expect((await blum("doctor --sample 0")).out).toMatch(line);
    await admin.deleteGroups(["ahead"]);
  });

  test("a hot partition", async () => {
    await fill("hot", 4000, skewed);
    expect(await why("hot", 2, none, [5, 5, 5, 5])).toMatchObject({
      verdict: { kind: "uneven" },
      heat: { key: "tenant-7" },
    });
  });

  test.each<[string, number, number[], number[], number, object | null]>([
    ["slow-member", 2, [995, 995, 0, 0], [1000, 1000, 1, 1], 0, { kind: "member", member: "worker-1 on 127.0.0.1" }],
    ["few-members", 1, none, [2, 2, 2, 2], 20, { kind: "slow", needs: { members: 3, morePartitions: false } }],
    ["few-partitions", 4, none, [3, 3, 3, 3], 20, { kind: "slow", needs: { members: 7, morePartitions: true } }],
    ["one-after-another", 1, none, [8, 0, 0, 0], 20, { kind: "slow", caughtUpMs: null }],
    ["catching-up", 1, none, [3, 3, 3, 3], 4, { kind: "slow", caughtUpMs: expect.any(Number) }],
    ["healthy", 2, all, [1005, 1005, 1004, 1005], 20, null],
    ["idle", 1, all, all, 0, null],
  ])("%s", async (group, members, before, after, written, verdict) => {
    await fill(group, 4000);
    const found = await why(group, members, before, after, written);
    expect(found).toMatchObject({ verdict });
    expect(found.findings.every(({ level }) => level === "ok")).toBe(verdict === null);
  });

  test("a sink between two of its rare commits is healthy", async () => {
    await admin.createTopic({ name: "connect-sink", partitions: 4 });
    await write("connect-sink", 400, inTurn, Date.now() - 30_000);
    expect((await why("connect-sink", 1, none, none)).verdict).toBeNull();
  });

  test("a member comes and goes", async () => {
    await fill("restless", 400);
    await admin.alterGroupOffsets("restless", offsetsIn("restless", none));
    const members = [join("restless", "steady")];
    await settle("restless", members);
    const onProgress = async (): Promise<void> => {
      if (members.length === 1) members.push(join("restless", "flaky"));
      else await members.pop()!.close();
      await settle("restless", members);
    };
    const { verdict } = await diagnoseGroup(admin, "restless", { sampleMs: 501, onProgress });
    expect(verdict).toMatchObject({ kind: "rebalancing", members: ["flaky on 127.0.0.1"], isEager: true });
  });

  test("an open transaction", async () => {
    await fill("held", 4000);
    await using writer = new Producer({ bootstrapServers, transactionalId: "pay-1" });
    await writer.initTransactions();
    const transaction = writer.beginTransaction();
    await transaction.send([{ topic: "held", partition: 2, value: "x", timestamp: Date.now() - hourMs }]);
    expect((await why("held", 1, all, all)).verdict).toMatchObject({
      kind: "transaction",
      transactionalId: "pay-1",
      partition: 2,
    });
    await transaction.abort();
  });

  test("less than a day until retention is a problem for the doctor", async () => {
    await fill("brief", 400, inTurn, { "retention.ms": String(3.5 * hourMs) });
    await admin.alterGroupOffsets("late", offsetsIn("brief", none));
    const { code, out } = await blum("doctor --sample 0");
    expect(out).toMatch(/✗ retention +in 2 h .*brief-\d that group late has not read/);
    expect(code).toBe(1);
  });

  test("unknown names and invalid samples are refused", async () => {
    for (const words of ["group why nobody", "topic hot nothing", "doctor --sample soon"])
      expect((await blum(words)).code, words).not.toBe(0);
  });
});
