// Tests notices with real workers on a running broker: what stores them, what shows them, and which gaps sinks find.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { startService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { defineSink, defineSource, type NoticeBoard, RetriableError } from "../api/index.ts";
import { ConnectClient } from "../client/index.ts";
import { connectServiceOf } from "./index.ts";

let broker: Subject;
let admin: Admin;
let producer: Producer;
const soon = { timeout: 50_000, interval: 50 };

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await Promise.all([admin.close(), producer.close()]);
  await broker.close();
});

const boards = new Map<string, NoticeBoard>();
const reports = new Map<string, string>();
/** For each sink: the offset of its next record, and how many notices it had at each record. */
const sinks = new Map<string, { next: number | null; noticeCounts: number[] }>();
/** What a sink with `asks=true` was told by `hasUnread`, whenever `put` had no records before the first ones. */
const unread: boolean[] = [];
const failingFlushes = new Set<string>();
const common = { version: "1", settings: {}, start: () => ({ taskConfigs: () => [{}] }) };

const quietSource = defineSource({
  ...common,
  kind: "source",
  name: "Quiet",
  startTask({ connector, notices }) {
    boards.set(connector, notices!);
    return { poll: () => [], report: () => ({ notice: reports.get(connector) ?? null, measures: [] }) };
  },
});

/** With `own=true` it keeps its offset itself, and commits none. */
const countingSink = defineSink({
  ...common,
  kind: "sink",
  name: "Counting",
  ignoresRepeats: (config) => config.appends !== "true",
  startTask({ assignment, config, connector, notices, seek, worker }) {
    const state = sinks.get(connector) ?? { next: null, noticeCounts: [] };
    sinks.set(connector, state);
    return {
      open(partitions) {
        if (config.own === "true") for (const partition of partitions) seek(partition, state.next ?? 0);
      },
      async put(records) {
        if (records.length === 0 && state.next === null && config.asks === "true")
          unread.push(...(await worker!.hasUnread!(assignment())));
        for (const { offset } of records) {
          if (config.dies === "true") throw new Error("the row was written, but the task has died");
          state.next = offset + 1;
          state.noticeCounts.push(notices!.list().length);
        }
      },
      async preCommit(offsets) {
        if (failingFlushes.has(connector)) throw new RetriableError("the store is away");
        return config.own === "true" ? new Map() : offsets;
      },
    };
  },
});

async function startWorker(group: string, properties: Record<string, string> = {}) {
  const running = await startService(connectServiceOf([quietSource, countingSink]), {
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "group.id": group,
      "config.storage.topic": `${group}-configs`,
      "status.storage.topic": `${group}-status`,
      "offset.storage.partitions": 1,
      "key.converter": "StringConverter",
      "value.converter": "StringConverter",
      "scheduled.rebalance.max.delay.ms": 0,
      "heartbeat.interval.ms": 100,
      "offset.flush.interval.ms": 100,
      ...properties,
    },
  });
  const client = new ConnectClient({ url: running.url });
  const until = (name: string, tasks: string[]) =>
    vi.waitFor(async () => expect((await client.status(name)).tasks.map(({ state }) => state)).toEqual(tasks), soon);
  return {
    client,
    async save(name: string, config: Record<string, string>) {
      await vi.waitFor(() => client.call("PUT", `/connectors/${name}/config`, config), soon);
      await until(name, ["RUNNING"]);
    },
    async whileStopped(name: string, work: () => Promise<unknown>) {
      await client.call("PUT", `/connectors/${name}/stop`);
      await until(name, []);
      await vi.waitFor(
        async () => expect((await admin.describeGroups([`connect-${name}`]))[0]!.members).toEqual([]),
        soon,
      );
      await work();
      await client.call("PUT", `/connectors/${name}/resume`);
    },
    notices: async (name: string) => (await client.status(name)).notices,
    [Symbol.asyncDispose]: () => running.close(),
  };
}

const source = { "connector.class": "Quiet", "database.password": "open-sesame" };
const loss = { subject: "t/1?", kind: "missing", text: "rows are lost", table: "t", repair: "blum resync" } as const;

test("a notice outlasts a restart and a new configuration, but not a dismissal or its connector", async () => {
  {
    await using first = await startWorker("lasting");
    await first.save("shop", source);
    expect(await first.client.status("shop")).not.toHaveProperty("notices");
    await boards.get("shop")!.raise(loss);
    await boards.get("shop")!.raise({ subject: "other", kind: "doubtful", text: "open-sesame is wrong" });
  }
  boards.clear();
  await using worker = await startWorker("lasting");
  await worker.save("shop", { ...source, more: "1" });
  const both = await worker.notices("shop");
  expect(both).toContainEqual({ ...loss, sinceMs: expect.any(Number) });
  expect(JSON.stringify(both)).toContain("[hidden] is wrong");
  expect(await worker.client.call("GET", "/connectors/shop/tasks/0/status")).toMatchObject({ notices: both });
  expect(await worker.client.call("GET", "/metrics")).toMatch(/^blumfeld_connect_notices\{.*"shop".*"missing".*\} 1$/m);
  await using other = await startWorker("lasting");
  expect(await other.client.dismissNotices("shop", loss.subject)).toEqual([loss.subject]);
  await expect.poll(() => worker.notices("shop"), soon).toMatchObject([{ subject: "other" }]);
  await vi.waitFor(() => worker.client.call("DELETE", "/connectors/shop"), soon);
  await expect(worker.client.dismissNotices("shop", null)).rejects.toThrow("Unknown connector");
  await worker.save("shop", source);
  await expect.poll(() => worker.notices("shop"), soon).toBeUndefined();
});

test("a standalone worker keeps notices in a file, and shows what a task reports while it lasts", async () => {
  const folder = mkdtempSync(join(tmpdir(), "notices-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const properties = { "offset.storage.file.filename": join(folder, "offsets") };
  {
    await using first = await startWorker("alone", properties);
    await first.save("alone", source);
    await boards.get("alone")!.raise(loss);
  }
  await using worker = await startWorker("alone", properties);
  await worker.save("alone", source);
  reports.set("alone", "the log grows");
  await expect
    .poll(() => worker.notices("alone"), soon)
    .toMatchObject([loss, { text: "the log grows", isPassing: true }]);
  expect((await worker.client.status("alone")).tasks[0]!.trace).toBe("the log grows");
  expect(await worker.client.dismissNotices("alone", null)).toEqual([loss.subject]);
  reports.clear();
  await expect.poll(() => worker.notices("alone"), soon).toBeUndefined();
});

const send = (topic: string, count: number) =>
  producer.send(Array.from({ length: count }, () => ({ topic, value: "x" })));
const deleteBefore = (topic: string, offset: number) =>
  admin.deleteRecords([{ topic, partition: 0, beforeOffset: offset }]);
const reached = (name: string, next: number) => expect.poll(() => sinks.get(name)?.next, soon).toBe(next);

test.each(["committed", "own", "expired"])("a stopped sink with %s offsets notices deleted records", async (name) => {
  await using worker = await startWorker(name);
  await admin.createTopic({ name, partitions: 1 });
  await send(name, 10);
  await deleteBefore(name, 5);
  await worker.save(name, { "connector.class": "Counting", topics: name, own: String(name === "own") });
  await reached(name, 10);
  await worker.whileStopped(name, async () => {
    await send(name, 10);
    await deleteBefore(name, 18);
    if (name === "expired") await admin.deleteGroups([`connect-${name}`]);
  });
  await reached(name, 20);
  expect(sinks.get(name)!.noticeCounts).toEqual([0, 0, 0, 0, 0, 1, 1]);
  const text = expect.stringContaining(`offsets 10 to 17 of partition 0 of the topic ${name}`);
  expect(await worker.notices(name)).toMatchObject([{ kind: "missing", text }]);
});

test("a deleted transaction marker is no gap, and a recreated topic is one, whether the sink runs or not", async () => {
  const name = "again";
  await using worker = await startWorker(name);
  await admin.createTopic({ name, partitions: 1 });
  await using writer = new Producer({ bootstrapServers: broker.bootstrap, transactionalId: name });
  await writer.transaction((transaction) => transaction.send({ topic: name, value: "x" }));
  await worker.save(name, {
    "connector.class": "Counting",
    topics: name,
    "consumer.override.isolation.level": "read_committed",
  });
  await reached(name, 1);
  await worker.whileStopped(name, () => deleteBefore(name, 2).then(() => send(name, 1)));
  await reached(name, 3);
  expect(await worker.notices(name)).toBeUndefined();
  const recreate = async (count: number) => {
    await admin.deleteTopic(name);
    await admin.createTopic({ name, partitions: 1 });
    await using fresh = new Producer({ bootstrapServers: broker.bootstrap });
    await fresh.send(Array.from({ length: count }, () => ({ topic: name, value: "x" })));
  };
  const noticed = (offset: number) => [{ text: expect.stringMatching(`created again, .* up to offset ${offset}\\.`) }];
  await worker.whileStopped(name, () => recreate(5));
  await reached(name, 5);
  expect(await worker.notices(name)).toMatchObject(noticed(3));
  await worker.client.dismissNotices(name, null);
  await recreate(7);
  await reached(name, 7);
  expect(await worker.notices(name)).toMatchObject(noticed(5));
});

test("a sink does not begin at an offset of the old topic that was committed after the new one was created", async () => {
  const name = "late-commit";
  await using worker = await startWorker(name);
  await admin.createTopic({ name, partitions: 1 });
  await send(name, 3);
  await worker.save(name, { "connector.class": "Counting", topics: name });
  await reached(name, 3);
  await worker.whileStopped(name, async () => {
    await using ofGroup = new Consumer({ bootstrapServers: broker.bootstrap, groupId: `connect-${name}` });
    const [committed] = await ofGroup.committed([{ topic: name, partition: 0 }]);
    await admin.deleteTopic(name);
    await admin.createTopic({ name, partitions: 1 });
    await using fresh = new Producer({ bootstrapServers: broker.bootstrap });
    await fresh.send(Array.from({ length: 5 }, () => ({ topic: name, value: "x" })));
    await admin.alterGroupOffsets(`connect-${name}`, [committed!]);
  });
  await reached(name, 5);
  expect(sinks.get(name)!.noticeCounts).toEqual([0, 0, 0, 1, 1, 1, 1, 1]);
});

test("records behind a gap count as unread until the sink gets them", async () => {
  const name = "held";
  await using worker = await startWorker(name);
  await admin.createTopic({ name, partitions: 1 });
  await send(name, 3);
  await deleteBefore(name, 2);
  await admin.alterGroupOffsets(`connect-${name}`, [{ topic: name, partition: 0, offset: 1 }]);
  await worker.save(name, { "connector.class": "Counting", topics: name, asks: "true" });
  await reached(name, 3);
  expect(new Set(unread)).toEqual(new Set([true]));
});

test("a new sink has a notice before its first record if a topic of changes has lost its beginning", async () => {
  const name = "late";
  await using worker = await startWorker(name);
  await admin.createTopic({ name, partitions: 1 });
  const headers = { "__debezium.context.connectorName": "postgresql" };
  await producer.send([1, 2, 3].map(() => ({ topic: name, value: "x", headers })));
  await deleteBefore(name, 2);
  await worker.save(name, { "connector.class": "Counting", topics: name });
  await reached(name, 3);
  expect(sinks.get(name)!.noticeCounts).toEqual([1]);
  expect(await worker.notices(name)).toMatchObject([{ text: expect.stringContaining("offsets 0 to 1 of") }]);
});

test.each([
  ["true", ["repeats"]],
  ["false", undefined],
])(
  "a sink with appends=%s reports %j after an interruption, and nothing after a clean stop",
  async (appends, wanted) => {
    const name = `appends-${appends}`;
    const config = { "connector.class": "Counting", topics: name, appends };
    await admin.createTopic({ name, partitions: 1 });
    await producer.send({ topic: name, value: "a" });
    await using worker = await startWorker(name, { "offset.flush.interval.ms": "600000" });
    const subjects = async () => (await worker.notices(name))?.map(({ subject }) => subject);
    await worker.save(name, config);
    await vi.waitFor(() => expect(sinks.get(name)?.next).toBe(1), soon);
    await worker.save(name, { ...config, dies: "true" });
    await vi.waitFor(async () => {
      await producer.send({ topic: name, value: "b" });
      expect((await worker.client.status(name)).tasks[0]?.state).toBe("FAILED");
    }, soon);
    expect(await subjects()).toBeUndefined();
    await worker.save(name, config);
    await expect.poll(subjects, soon).toEqual(wanted);
  },
);

test("a sink whose flush fails shows that although it accepts records, until a flush succeeds", async () => {
  const name = "unflushed";
  await admin.createTopic({ name, partitions: 1 });
  await producer.send({ topic: name, value: "a" });
  failingFlushes.add(name);
  await using worker = await startWorker(name, { "offset.flush.interval.ms": "2000" });
  const statusText = async () => JSON.stringify(await worker.client.status(name));
  await worker.save(name, { "connector.class": "Counting", topics: name });
  await expect.poll(() => sinks.get(name)?.noticeCounts.length, soon).toBeGreaterThanOrEqual(2);
  await expect.poll(statusText, soon).toContain("the store is away");
  const putCount = sinks.get(name)!.noticeCounts.length;
  await expect.poll(() => sinks.get(name)!.noticeCounts.length, soon).toBeGreaterThan(putCount);
  expect(await statusText()).toContain("the store is away");
  failingFlushes.delete(name);
  await expect.poll(statusText, soon).not.toContain("the store is away");
});
