// Tests that a replica whose log has gone back behind a removed tombstone copies the leader's log again.
import { batchAt, type Offset, RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { DataCluster, until } from "../test-support/data-cluster.ts";
import { FetchEntry } from "./fetch-entry.ts";

let cluster: DataCluster;
let oldBytes: Buffer;

async function put(key: string, value: string | null): Promise<void> {
  const builder = new RecordBatchBuilder();
  builder.append(1_700_000_000_000, key, value);
  const topicData = [{ name: "users", partitionData: [{ index: 0, records: builder.build() }] }];
  await (await cluster.client(1)).ask(ApiKey.Produce, 9, { acks: -1, timeoutMs: 5_000, topicData });
  cluster.log(1, "users").roll();
  cluster.log(1, "users").writePending();
}

beforeEach(async () => {
  const users = { cleanupPolicy: { delete: false, compact: true }, deleteRetentionMs: 0, minCleanableDirtyRatio: 0 };
  cluster = await DataCluster.start({ brokerCount: 2, logConfig: { users } });
  cluster.createTopic("users", [[1, 2]]);
  const { logManager } = cluster.node(1);
  logManager.cleaner.replicasCleanedOffset = () => 2;
  await put("deleted", "active");
  oldBytes = Buffer.from(cluster.bytes(2, "users"));
  await put("deleted", null);
  for (const key of ["second", "third"]) {
    await put(key, "active");
    await logManager.cleanerTick();
  }
  expect(cluster.bytes(1, "users").includes("deleted")).toBe(false);
});
afterEach(() => cluster.stop());

async function goBackTo(offset: number): Promise<void> {
  cluster.kill(2);
  await cluster.node(2).stopped;
  cluster.log(2, "users").truncateTo(offset as Offset);
  cluster.log(2, "users").flush();
}

const inSync = () => until("the return", () => cluster.partition(1, "users").isr.length === 2);

function copies(): Buffer[] {
  const { disk } = cluster.node(2);
  const files = disk.listDirectory("/data0").filter(({ name }) => name.startsWith("set-aside."));
  return files.map(({ name }) => disk.readFile(`/data0/${name}`));
}

test("a replica that lacks the tombstone begins again, although the leader has restarted", async () => {
  await goBackTo(1);
  cluster.kill(1);
  await cluster.restart(1);
  await cluster.restart(2);
  await inSync();
  expect(cluster.bytes(2, "users").includes("deleted")).toBe(false);
  expect([cluster.bytes(2, "users"), copies()]).toEqual([cluster.bytes(1, "users"), [oldBytes]]);
});

test.each([
  [0, 2],
  [2, 0],
])("a replica that ends at %i only catches up", async (offset, removedEndOffset) => {
  await goBackTo(offset);
  await cluster.restart(2);
  await inSync();
  expect([copies(), cluster.log(2, "users").forCleaner.removals.endOffset]).toEqual([[], removedEndOffset]);
});

test("a replica whose last epoch is beyond its leader's copies those records again", async () => {
  const batch = new RecordBatchBuilder();
  batch.append(1_700_000_000_000, "third", "active");
  const bytes = batch.build();
  bytes.writeBigInt64BE(3n, batchAt.baseOffset);
  bytes.writeInt32BE(2 ** 26, batchAt.partitionLeaderEpoch);
  await goBackTo(3);
  cluster.log(2, "users").append(bytes, { origin: "replication", leaderEpoch: 2 ** 26, nowMs: 0 } as never);
  cluster.log(2, "users").flush();
  await cluster.restart(2);
  await inSync();
  expect(copies()).toEqual([bytes]);
});

test("the old log stays while the leader is damaged", async () => {
  await goBackTo(1);
  vi.spyOn(cluster.log(1, "users"), "damage", "get").mockReturnValue([{ startOffset: 3, endOffset: 4 }] as never);
  const { lines } = await cluster.restart(2);
  await until("the wait", () => lines.some((line) => line.includes("when the leader's damage")));
  expect([cluster.bytes(2, "users"), cluster.partition(1, "users").isr]).toEqual([oldBytes, [1]]);
});

test.each([
  [1, true, 1],
  [1, false, 0],
  [0, true, 0],
  [2, true, 0],
])(
  "a replica that ends at %i, under a leader that names no removals (foreign: %s)",
  async (offset, isForeign, count) => {
    await goBackTo(offset);
    cluster.log(1, "users").forCleaner.removals.lowerTo(0);
    const { complaints } = cluster.node(1).broker.parts.healing;
    vi.spyOn(complaints, "check").mockResolvedValue((isForeign ? null : "sound") as never);
    const { lines } = await cluster.restart(2);
    await inSync();
    const warnings = () => lines.filter((line) => line.includes("may keep deleted keys"));
    await until("the verdict", () => warnings().length >= count);
    expect(warnings()).toHaveLength(count);
  },
);

test.each([
  [4, 9],
  [3, 3],
])("a truncation to %i leaves the removals of an unfinished copy at %i", async (offset, removedEndOffset) => {
  cluster.node(2).broker.parts.replication!.close();
  const log = cluster.log(2, "users");
  log.forCleaner.removals.raiseTo(9);
  const parts = { logger: quietLogger, monotonicMs: () => 0, setAside: { save: async () => null } };
  const entry = new FetchEntry(cluster.partition(2, "users"), log, parts as never);
  entry.position.state = "truncating";
  vi.spyOn(log, "highWatermark", "get").mockReturnValue(offset as Offset);
  entry.begin();
  await until("the truncation", () => log.logEndOffset === offset);
  expect(log.forCleaner.removals.endOffset).toBe(removedEndOffset);
});
