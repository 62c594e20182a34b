import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { batchOf, plainBatch, topicPartition } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Offset } from "../../model/index.ts";
import { checkSegment, DamagedSegment, type LogSlice, soundBytes, soundPrefix, truncateToLastBatch } from "../index.ts";

const peer = await TestReplica.filled();
const compact = { cleanupPolicy: { compact: true, delete: false } };
const readAt = ({ log }: TestReplica, offset: number, bytesMax = 1) =>
  log.read(offset as Offset, { bytesMax, upTo: log.logEndOffset, minOneBatch: true }) as LogSlice;

test.each([0, 10, 14, 22])(
  "a flipped bit in the batch at %i costs only that batch, until it is repaired",
  async (offset) => {
    const replica = await TestReplica.filled();
    const bits = [0, 1, 2, 3].flatMap((bit) => [7, 11, 15, 16].map((at) => [at, bit] as const));
    for (const [at, bit] of [...bits, ...[0, 4, 8, 12, 17, 26, 70].map((at) => [at, 7] as const)]) {
      replica.flip(fileOf(offset - (offset % 8)), ((offset % 8) / 2) * pairBytes + at, bit);
      await replica.scrub();
      const isEpoch = at >= 12 && at < 16;
      expect(replica.ranges, `${at}.${bit}`).toEqual(isEpoch ? [] : [[offset, offset + 2]]);
      if (!isEpoch) expect(() => readAt(replica, offset + 1)).toThrow(DamagedSegment);
      expect(replica.content(offset + 2)).toBe(peer.content(offset + 2));
      await replica.repairFrom(peer);
      expect(replica.content(), `${at}.${bit}`).toBe(peer.content());
    }
  },
);

test.each([".index", ".timeindex", ".txnindex", ".snapshot"])("a flipped or removed %s is rebuilt", async (suffix) => {
  const replica = (await new TestReplica().start()).transact("dcd|dadadc|d");
  const path = fileOf(3, suffix);
  const sound = Buffer.from(replica.disk.readFile(path));
  expect(await replica.scrub()).toEqual([]);
  for (let at = 0; at < sound.length; at += 3) {
    replica.flip(path, at, at % 8);
    expect(await replica.scrub(), `${at}`).toEqual([path]);
    expect(replica.disk.readFile(path).equals(sound)).toBe(true);
  }
  replica.disk.removeFile(path);
  expect([await replica.scrub(), replica.ranges]).toEqual([[path], []]);
  expect(replica.disk.readFile(path).equals(sound)).toBe(true);
});

test.each([".index", ".timeindex"])("a truncation removes its entries from the %s file at once", async (suffix) => {
  const { disk, log } = await TestReplica.filled();
  log.flush();
  const before = Buffer.from(disk.readFile(fileOf(8, suffix)));
  log.truncateTo(12 as Offset);
  const after = disk.readFile(fileOf(8, suffix));
  const { offsets, times } = log.forCleaner.active.indexes.image();
  expect(after.length).toBeLessThan(before.length);
  expect(after.equals(suffix === ".index" ? offsets : times)).toBe(true);
});

test.each(["partition.metadata", "leader-epoch-checkpoint"])("a flipped %s is written again", async (name) => {
  const replica = await TestReplica.filled();
  replica.log.flush();
  replica.flip(`/one/topic-0/${name}`, 4);
  expect([await replica.scrub(), await replica.scrub()]).toEqual([[`/one/topic-0/${name}`], []]);
});

test("a lost epoch file does not make the only batch of an epoch look flipped", async () => {
  const replica = await new TestReplica().start();
  for (const epochs of [[0], [0, 1], [2]]) {
    replica.log.roll();
    for (const epoch of epochs) replica.append(undefined, epoch);
  }
  const content = replica.content();
  const epochs = replica.log.leaderEpochs;
  await replica.restart("crash", () => replica.disk.removeFile("/one/topic-0/leader-epoch-checkpoint"));
  await replica.scrub();
  expect([replica.content(), replica.log.leaderEpochs]).toEqual([content, epochs]);
});

test("after a crash, the first batch of an epoch gets that epoch back", async () => {
  const replica = await TestReplica.filled();
  await replica.restart("crash", () => replica.flip(fileOf(0), 15, 1));
  await replica.scrub();
  expect([replica.content(), replica.log.leaderEpochs]).toEqual([peer.content(), peer.log.leaderEpochs]);
});

test.each([1, 3])("after a crash, a compacted log loses only its batch %i, whose offset has flipped", async (index) => {
  const replica = await TestReplica.filled(compact);
  replica.log.release();
  replica.flip(fileOf(16), index * pairBytes + 7, 6);
  await replica.start();
  expect([replica.log.logEndOffset, replica.ranges]).toEqual(index === 3 ? [22, []] : [24, [[18, 20]]]);
});

test("a follower that gives up a last batch with too high an offset continues where that batch belonged", async () => {
  const replica = await TestReplica.filled(compact);
  replica.log.release();
  for (const bit of [5, 6]) replica.flip(fileOf(16), 3 * pairBytes + 7, bit);
  await replica.start();
  truncateToLastBatch(replica.log, 30 as Offset);
  expect(replica.log.logEndOffset).toBe(22);
});

test.each([8, 16])("the file at %i is shortened or removed while the log is open", async (base) => {
  const replica = await TestReplica.filled();
  replica.disk.open(fileOf(base), "append").truncate(pairBytes);
  await replica.scrub();
  expect(replica.log.damage).toEqual([{ startOffset: base + 2, endOffset: base + 8, cause: "missing" }]);
  await replica.repairFrom(peer);
  replica.disk.removeFile(fileOf(base));
  await replica.scrub();
  await replica.restart("crash");
  expect(replica.content()).toBe(peer.content());
});

test("a check loads no index into the cache, and is paced", async () => {
  const replica = await TestReplica.filled();
  await replica.restart("stop");
  const paced: number[] = [];
  const report = await checkSegment(replica.log, 9, async (bytes) => paced.push(bytes));
  expect([report, paced.filter(Boolean)]).toEqual([
    { nextOffset: 16, bytes: 4 * pairBytes, rebuiltFiles: [] },
    [4 * pairBytes],
  ]);
  expect(replica.log.forCleaner.environment.indexCache.sizeBytes).toBe(0);
});

test("a truncation during a check, and the gaps of an earlier compaction, are no damage", async () => {
  const replica = (await TestReplica.filled(compact)).transact("dad|cda|dd");
  await replica.manager.cleanerTick();
  await checkSegment(replica.log, 30, async () => replica.log.truncateTo(31 as Offset));
  replica.config = peer.config;
  await replica.restart("crash");
  expect([await replica.scrub(), replica.ranges]).toEqual([[], []]);
});

test("a batch inside a record's value is not taken for one of the log", async () => {
  const replica = await TestReplica.filled();
  replica.append(batchOf([{ value: plainBatch(1, 1000, { baseOffset: 24 }) }]));
  replica.append();
  replica.flip(fileOf(16), 4 * pairBytes + 8);
  await replica.scrub();
  expect(replica.ranges).toEqual([[24, 25]]);
});

test.each([
  [10, 3],
  [10, 2],
  [12, 2],
  [14, 5],
])("a read does not pass over the batch at %i with bit %i of its offset flipped", async (offset, bit) => {
  const replica = await TestReplica.filled();
  const told = new Promise((resolve) => replica.manager.health.onDamage(resolve));
  replica.flip(fileOf(8), ((offset - 8) / 2) * pairBytes + 7, bit);
  expect(() => readAt(replica, offset + 1)).toThrow(DamagedSegment);
  expect([await told, replica.ranges]).toEqual([topicPartition, [[offset, offset + 2]]]);
});

test.each([
  [7, 2],
  [7, 4],
  [8, 4],
  [70, 4],
])("a reader's bytes end before a flip at byte %i, in a slice of %i batches", async (at, count) => {
  const replica = await TestReplica.filled();
  replica.flip(fileOf(8), pairBytes + at);
  const slice = readAt(replica, 8, count * pairBytes);
  const told = new Promise((resolve) => replica.manager.health.onDamage(resolve));
  expect(soundBytes(replica.log, slice, replica.disk.readFile(fileOf(8)).subarray(0, slice.sizeBytes))).toBe(pairBytes);
  await told;
});

test("bytes without a log are held to the rules that the caller names", () => {
  const bytes = peer.disk.readFile(fileOf(8));
  expect(soundPrefix(bytes.subarray(0, -1), { nextOffset: 9, leaderEpochMin: 2 })).toMatchObject({
    nextOffset: 14,
    cause: null,
  });
  for (const rules of [{ nextOffset: 10 }, { nextOffset: 7, isGapless: true }, { nextOffset: 8, leaderEpochMin: 3 }])
    expect(soundPrefix(bytes, rules)).toMatchObject({ sizeBytes: 0, cause: "order" });
});

test("a check stores the active segment's index that a read has rebuilt in memory", async () => {
  const replica = await TestReplica.filled();
  const path = fileOf(16, ".index");
  await replica.restart("stop", () => replica.flip(path, 7, 1));
  const damaged = replica.disk.readFile(path).toString("hex");
  replica.append();
  replica.content(22);
  expect(await replica.scrub()).toContain(path);
  expect(replica.disk.readFile(path).toString("hex")).not.toContain(damaged);
  expect(await replica.scrub()).toEqual([]);
});

test("a check that a truncation interrupts begins again, and finds the damage", async () => {
  const replica = await TestReplica.filled();
  replica.flip(fileOf(8), 70);
  await checkSegment(replica.log, 8, async () => replica.log.truncateTo(22 as Offset));
  expect(replica.ranges).toEqual([[8, 10]]);
  await expect(checkSegment(replica.log, 0, () => Promise.reject(new Error("stop")))).rejects.toThrow("stop");
});

test("nothing is rebuilt from producers that a hole has hidden", async () => {
  const replica = (await new TestReplica().start()).transact("dcd|da|d");
  replica.flip(fileOf(0), replica.log.forCleaner.segments[0]!.find(2)!.position + 65);
  for (const suffix of [".snapshot", ".txnindex"]) replica.flip(fileOf(3, suffix), 9);
  await replica.scrub();
  expect(replica.disk.status(fileOf(3, ".snapshot"))).toBeNull();
  expect(replica.log.abortedTransactions(0 as Offset, 9 as Offset)).toMatchObject([{ firstOffset: 2 }]);
});

test("a damaged snapshot from the middle of a segment is removed, not filled with older producers", async () => {
  const replica = (await new TestReplica().start()).transact("dc|d");
  await replica.restart("stop");
  const path = fileOf(3, ".snapshot");
  replica.flip(path, 9);
  expect([await replica.scrub(), replica.disk.status(path)]).toEqual([[path], null]);
});

test("an entry that hides too many offsets is corrected, although it fits its marker", async () => {
  const replica = (await new TestReplica().start()).transact("dc|da|d");
  await replica.restart("stop");
  replica.flip(fileOf(2, ".txnindex"), 17, 1);
  await replica.scrub();
  expect(replica.log.abortedTransactions(0 as Offset, 9 as Offset)).toMatchObject([{ firstOffset: 2 }]);
});
