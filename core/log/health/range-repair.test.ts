import { FaultyDisk } from "@blumfeld/host/simulated";
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { plainBatch, topicPartition } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { type Disk, DiskError } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { giveUpRange, repairRange } from "../index.ts";

const peer = await TestReplica.filled();
const compact = { cleanupPolicy: { compact: true, delete: false } };
const abortedOf = ({ log }: TestReplica, from = 0, upTo = 99) =>
  log.abortedTransactions(from as Offset, upTo as Offset).map(({ firstOffset }) => firstOffset);

async function damagedAt(offsets: number[], disk?: Disk): Promise<TestReplica> {
  const replica = await TestReplica.filled({}, disk);
  for (const offset of offsets) replica.flip(fileOf(offset - (offset % 8)), ((offset % 8) / 2) * pairBytes + 70);
  await replica.scrub();
  return replica;
}

test("replicas with overlapping damage in one segment become whole", async () => {
  const replicas = await Promise.all(
    [
      [8, 10, 14],
      [10, 12],
      [8, 12, 14],
    ].map((offsets) => damagedAt(offsets)),
  );
  for (const replica of [...replicas, ...replicas]) for (const other of replicas) await replica.repairFrom(other);
  for (const replica of replicas) expect(replica.content()).toBe(peer.content());
});

test.each(["stop", "crash"] as const)("what a repair of the middle leaves is known after a %s", async (how) => {
  const replica = await damagedAt([18, 20, 22]);
  const outcome = await repairRange(replica.log, rangeOf(20, 22), peer.batches());
  expect(outcome).toEqual({ kind: "repaired", endOffset: 22, bytes: pairBytes });
  await replica.restart(how);
  expect(replica.ranges).toEqual([
    [18, 20],
    [22, 24],
  ]);
  await replica.repairFrom(peer);
  await replica.restart(how);
  expect([replica.content(), await replica.scrub()]).toEqual([peer.content(), []]);
});

test.each([
  ["ends", []],
  ["is damaged", [plainBatch(2, 0, { baseOffset: 10, leaderEpoch: 2 }).fill(9, 70)]],
  ["has a gap", [plainBatch(2, 0, { baseOffset: 12, leaderEpoch: 4 })]],
  ["has leader epoch 3 instead of 2", [plainBatch(2, 0, { baseOffset: 10, leaderEpoch: 3 })]],
  ["has a batch that overlaps sound records", [plainBatch(3, 0, { baseOffset: 10, leaderEpoch: 2 })]],
])("a copy that %s is refused", async (what, source) => {
  const replica = await damagedAt([10]);
  const refusal = { kind: "refused", reason: `the copy ${what} at offset 10`, isGap: what === "has a gap" };
  expect([await repairRange(replica.log, rangeOf(10, 12), source), replica.ranges]).toEqual([refusal, [[10, 12]]]);
});

test("a power failure at any rename of a repair leaves the old segment or the new one", async () => {
  for (let seed = 0; seed < 24; seed++) {
    const disk = new FaultyDisk({ seed });
    const replica = await damagedAt([10, 14], disk);
    disk.failNext(
      "rename",
      new RegExp(`8\\.${["log", "index", "timeindex"][seed % 3]}${[".rep", "$", ".swap", ".del"][seed % 4]}`),
      "EIO",
    );
    const { log } = replica;
    await repairRange(log, rangeOf(10, 12), peer.batches()).catch((error) => expect(error).toBeInstanceOf(DiskError));
    log.release();
    disk.crash({ writes: "any", names: "any" });
    await replica.start();
    expect(replica.ranges.at(-1), `${seed}`).toEqual([14, 16]);
    expect(replica.content(16)).toBe(peer.content(16));
  }
});

test("a range that is given up lets readers pass, also those of a peer that has lost a part of it", async () => {
  const replica = await damagedAt([8, 10, 12]);
  const other = await damagedAt([10]);
  await giveUpRange(replica.log, rangeOf(8, 14));
  await other.repairFrom(replica);
  for (const one of [replica, other]) {
    await one.restart("crash");
    expect([await one.scrub(), one.ranges, one.content().endsWith(peer.content(14))]).toEqual([[], [], true]);
  }
});

test.each([
  ["d|adc|dc", [0]],
  ["d|cda|dc", [2]],
])("a marker that is given up in %s still ends its transaction on a new replica", async (script, aborted) => {
  const replica = (await new TestReplica().start()).transact(script);
  replica.flip(fileOf(1), 70);
  await replica.scrub();
  await giveUpRange(replica.log, rangeOf(1, 2));
  const follower = await new TestReplica().start();
  for (const bytes of replica.batches())
    follower.log.append(bytes, { origin: "replication", leaderEpoch: 4, nowMs: 0 });
  expect([abortedOf(replica), abortedOf(follower)]).toEqual([aborted, aborted]);
});

test("after a recovery across a damaged marker, its transaction stays unstable until the repair", async () => {
  const replica = await new TestReplica().start();
  const sound = await new TestReplica().start();
  for (const one of [replica, sound]) one.transact("dcd|adc");
  await replica.restart("crash", () => replica.flip(fileOf(3), 70));
  await replica.restart("stop");
  expect([replica.ranges, replica.log.lastStableOffset]).toEqual([[[3, 4]], 2]);
  await replica.repairFrom(sound);
  expect([abortedOf(replica), replica.log.lastStableOffset, await replica.scrub()]).toEqual([[2], 6, []]);
});

test.each([
  ["dc|dadc", "marker", 65, [2]],
  ["dc|dadc", "marker's length", 11, [2]],
  ["dc|dadc", "marker's producer", 50, [2]],
  ["dc|dddc", "record", 65, []],
])("in %s, giving up a %s after a recovery commits no aborted record", async (script, _what, at, aborted) => {
  const replica = (await new TestReplica().start()).transact(script);
  const { position } = replica.log.forCleaner.active.find(3)!;
  await replica.restart("crash", () => replica.flip(fileOf(2), position + at));
  expect(replica.log.lastStableOffset).toBe(2);
  await giveUpRange(replica.log, rangeOf(3, 4));
  expect([abortedOf(replica), abortedOf(replica, 4), replica.log.lastStableOffset]).toEqual([aborted, [], 6]);
});

test("aborted records that a less compacted copy brings back are still aborted", async () => {
  const replica = await new TestReplica(compact).start();
  const sound = await new TestReplica(compact).start();
  for (const one of [replica, sound]) one.transact("dcd|adc|d");
  replica.log.updateConfig({ ...replica.config, segmentBytes: 230 });
  await replica.manager.cleanerTick();
  await replica.transact("c|dc").manager.cleanerTick();
  expect(abortedOf(replica)).toEqual([]);
  replica.flip(fileOf(0), 130);
  await replica.scrub();
  expect(await repairRange(replica.log, rangeOf(1, 3), sound.batches(), { isForeign: true })).toMatchObject({
    kind: "refused",
  });
  await replica.repairFrom(sound);
  expect([replica.ranges, abortedOf(replica, 2, 3), replica.log.cleanedOffset]).toEqual([[], [2], 0]);
  await replica.restart("crash");
  expect(replica.log.cleanedOffset).toBe(0);
});

test.each([7, 70])("compaction stops at a flip in byte %i, and resumes after the repair", async (at) => {
  const replica = await TestReplica.filled(compact);
  replica.flip(fileOf(8), pairBytes + at);
  await replica.manager.cleanerTick();
  expect([replica.ranges, replica.log.cleanedOffset]).toEqual([[[10, 12]], null]);
  await replica.repairFrom(peer);
  await replica.manager.cleanerTick();
  expect(replica.content()).toBe(peer.content(14));
});

test("a move stops at damage, and begins again after the repair", async () => {
  const replica = await TestReplica.filled();
  const { manager } = replica;
  replica.flip(fileOf(8), 3 * pairBytes + 7);
  manager.moveReplica(topicPartition, "/two");
  await [...manager.replicaMoves()][0]!.start();
  expect([replica.ranges, manager.health.failedMoves.size]).toEqual([[[14, 16]], 1]);
  await replica.repairFrom(peer);
  await [...manager.replicaMoves()][0]!.start();
  expect([replica.log.directory, replica.content()]).toEqual(["/two", peer.content()]);
});

test("a failed move is remembered until the next one", async () => {
  const disk = new FaultyDisk({ seed: 1 });
  const { manager } = await TestReplica.filled({}, disk);
  disk.failNext("write", /future.*\.log$/, "ENOSPC");
  manager.moveReplica(topicPartition, "/two");
  await [...manager.replicaMoves()][0]!.start();
  expect([...manager.health.failedMoves.values()]).toEqual([
    { topicPartition, directory: "/two", reason: expect.stringContaining("ENOSPC") },
  ]);
  manager.moveReplica(topicPartition, "/one");
  expect(manager.health.failedMoves.size).toBe(0);
});

test.each([
  [10, []],
  [12, [[10, 12]]],
  [14, [[10, 14]]],
])("a truncation to %i keeps the damage before it", async (offset, ranges) => {
  const replica = await damagedAt([10, 12]);
  replica.log.truncateTo(offset as Offset);
  replica.append();
  await replica.restart("crash");
  expect([replica.ranges, replica.log.logEndOffset]).toEqual([ranges, offset + 2]);
});

test("damage ends where the log starts", async () => {
  const replica = await damagedAt([2, 10, 12]);
  replica.log.deleteRecordsBefore(12 as Offset);
  expect(replica.ranges).toEqual([[12, 14]]);
  await replica.repairFrom(peer);
  expect(replica.content(12)).toBe(peer.content(12));
});

test.each([19, 70])("the gap behind a batch with a flip in byte %i needs no peer to confirm it", async (at) => {
  const replica = await new TestReplica(compact).start();
  const batches = [0, 5, 9].map((baseOffset) => plainBatch(1, baseOffset, { baseOffset }));
  replica.log.append(Buffer.concat(batches), { origin: "replication", leaderEpoch: -1, nowMs: 0 });
  replica.log.writePending();
  for (const index of [0, 1]) replica.flip(fileOf(0), index * batches[0]!.length + (index === 0 ? at : 70));
  await replica.scrub();
  expect(await repairRange(replica.log, rangeOf(0, 9), [batches[0]!])).toMatchObject({ endOffset: 1 });
  expect(await repairRange(replica.log, rangeOf(1, 9), [batches[1]!])).toMatchObject({ endOffset: 9 });
});

test.each([
  ["dc|da", [], 6],
  ["dc|dadadc", [4], 10],
  ["dc|dadcd", [], 6],
])("in %s, a marker that a recovery has missed is deleted with its transaction", async (script, aborted, stable) => {
  for (const next of ["retention", "stop", "crash"] as const) {
    const replica = (await new TestReplica().start()).transact(script);
    replica.append();
    const { position } = replica.log.forCleaner.active.find(3)!;
    await replica.restart("crash", () => replica.flip(fileOf(2), position + 65));
    replica.log.deleteRecordsBefore(4 as Offset);
    if (next === "retention") replica.log.deleteOldSegments(2000);
    else await replica.restart(next);
    expect([abortedOf(replica, 4), replica.log.lastStableOffset], next).toEqual([aborted, stable]);
  }
});

test.each([
  [0, "refused"],
  [16, "repaired"],
])("the missing segment %i of a compacted log is %s with a foreign copy", async (offset, kind) => {
  const replica = await TestReplica.filled(compact);
  replica.log.forCleaner.cleanedOffset = 16 as Offset;
  await replica.restart("stop", () => replica.disk.removeFile(fileOf(offset)));
  const outcome = await repairRange(replica.log, replica.log.damage[0]!, peer.batches(), { isForeign: true });
  await replica.repairFrom(peer);
  expect([outcome.kind, replica.ranges]).toEqual([kind, []]);
});

/** 200 batches in one segment, whose second and fourth sectors fail `failureCount` times in all. */
async function withBadSectors(failureCount: number): Promise<TestReplica> {
  const replica = await new TestReplica().start();
  for (let index = 0; index < 200; index++) replica.append();
  const { log: file } = replica.log.forCleaner.active;
  let left = failureCount;
  const readUncached = async (target: Buffer, position: number): Promise<number> => {
    const isBad = [4096, 12_288].some((bad) => position < bad + 4096 && position + target.length > bad);
    if (isBad && left-- > 0) throw new DiskError("EIO", file.path, "read");
    return file.read(target, position);
  };
  Object.assign(file, { readUncached });
  await replica.scrub();
  return replica;
}

test("unreadable sectors are repaired, and a passing error is no damage", async () => {
  const replica = await withBadSectors(Number.POSITIVE_INFINITY);
  const sound = await withBadSectors(2);
  expect([replica.log.damage.map(({ cause }) => cause), sound.ranges]).toEqual([["unreadable", "unreadable"], []]);
  expect(replica.disk.status(fileOf(0, ".damage.deleted"))).toBeNull();
  const rest = replica.ranges.slice(1);
  await repairRange(replica.log, replica.log.damage[0]!, sound.batches());
  await replica.restart("stop");
  expect(replica.ranges).toEqual(rest);
  await replica.repairFrom(sound);
  expect(replica.content()).toBe(sound.content());
});

test.each([8, 16])("the segment %i is repaired if it is cut while the log is open", async (offset) => {
  for (const sizeBytes of [0, 30, pairBytes, pairBytes + 5, pairBytes + 30, 2 * pairBytes + 70]) {
    const replica = await TestReplica.filled();
    replica.disk.open(fileOf(offset), "append").truncate(sizeBytes);
    await replica.scrub();
    expect(replica.ranges).toEqual([[offset + 2 * Math.floor(sizeBytes / pairBytes), offset + 8]]);
    await replica.repairFrom(peer);
    expect(replica.content()).toBe(peer.content());
  }
});

test.each([
  [16, 15, "refused"],
  [16, 16, "repaired"],
  [0, 0, "repaired"],
])("with tombstones removed up to %i, a copy compacted up to %i is %s", async (removed, cleanedOffset, kind) => {
  const replica = await TestReplica.filled(compact);
  await replica.manager.cleanerTick();
  replica.log.forCleaner.removals.raiseTo(removed);
  replica.flip(fileOf(0), 70);
  await replica.scrub();
  // A part of the copy has the size of the damaged bytes, but other records.
  const part = [...peer.batches()][0]!.subarray(0, pairBytes);
  for (const source of [[part], peer.batches()])
    expect(await repairRange(replica.log, replica.log.damage[0]!, source, { cleanedOffset })).toMatchObject({ kind });
});

test("an outdated source repairs a range of which it has the same bytes", async () => {
  const replica = await damagedAt([10]);
  replica.log.forCleaner.removals.raiseTo(16);
  await repairRange(replica.log, rangeOf(10, 12), peer.batches(), { cleanedOffset: 0 });
  expect(replica.content()).toBe(peer.content());
});
