import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { flipBits, makeDamageSubject } from "@blumfeld/testing/support/log/file-damage.ts";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Offset } from "../../model/index.ts";
import { encodeCleanShutdown } from "../index.ts";

const peer = await TestReplica.filled();
const verdictOf = ({ manager }: TestReplica) => [
  manager.directories[0]!.previousBrokerEpoch,
  manager.health.shortLogs.length,
];
const losses = {
  "a cut between batches": ({ disk }, base) => disk.open(fileOf(base), "append").truncate(pairBytes),
  "a cut in a batch": ({ disk }, base) => disk.open(fileOf(base), "append").truncate(pairBytes + 30),
  "no file": ({ disk }, base) => disk.removeFile(fileOf(base)),
  "no files at all": ({ disk }, base) => {
    for (const suffix of [".log", ".index", ".timeindex"]) disk.removeFile(fileOf(base, suffix));
  },
} satisfies Record<string, (replica: TestReplica, base: number) => void>;
const names = Object.keys(losses) as (keyof typeof losses)[];

test.each([
  ...names.flatMap((name) => [0, 8, 16].map((base) => ["stop", base, name] as const)),
  ...names.map((name) => ["crash", 8, name] as const),
  ["crash", 0, "no file"] as const,
])("after a %s, the segment at %i has %s", async (how, base, name) => {
  const replica = await TestReplica.filled();
  await replica.restart(how, () => losses[name](replica, base));
  expect(verdictOf(replica)).toEqual([-1, how === "stop" ? 1 : 0]);
  for (const next of ["crash", "stop"] as const) {
    await replica.restart(next);
    await replica.scrub();
    expect(replica.ranges).toEqual([[name.includes("cut") ? base + 2 : base, base + 8]]);
  }
  await replica.repairFrom(peer);
  await replica.restart("stop");
  expect([replica.content(), verdictOf(replica), await replica.scrub()]).toEqual([peer.content(), [7, 0], []]);
});

test.each([
  ["/away", [-1, 1]],
  ["/two/topic-0", [7, 0]],
])("a folder that was moved to %s", async (path, verdict) => {
  const replica = await TestReplica.filled();
  await replica.restart("stop", () => replica.disk.rename("/one/topic-0", path));
  expect(verdictOf(replica)).toEqual(verdict);
});

test("the inventory is void once another release has run", async () => {
  const replica = await TestReplica.filled();
  await replica.restart("stop", () => {
    losses["no files at all"](replica, 0);
    replica.disk.writeFileAtomic("/one/.kafka_cleanshutdown", encodeCleanShutdown(9));
  });
  expect([verdictOf(replica), replica.ranges, replica.log.logStartOffset]).toEqual([[9, 0], [], 8]);
});

test("files that an operator has copied from a longer replica are used", async () => {
  const replica = await TestReplica.filled();
  replica.log.truncateTo(20 as Offset);
  await replica.restart("stop", () => replica.disk.writeFileAtomic(fileOf(16), peer.disk.readFile(fileOf(16))));
  expect([verdictOf(replica), replica.content()]).toEqual([[-1, 1], peer.content()]);
});

test.each(["stop", "crash"] as const)("a flipped bit in a small file changes nothing after a %s", async (how) => {
  const replica = (await TestReplica.filled()).transact("dad");
  replica.log.deleteRecordsBefore(2 as Offset);
  const stateOf = ({ log } = replica) => [
    log.logStartOffset,
    log.lastStableOffset,
    log.leaderEpochs,
    log.damage,
    replica.content(2),
    log.abortedTransactions(2 as Offset, 99 as Offset),
  ];
  const before = stateOf();
  await replica.restart("stop");
  const places: [string, number[]][] = [
    ["/one/log-start-offset-checkpoint", [0, 5, 12]],
    ["/one/log-start-offset-checkpoint.sealed", [20]],
    ["/one/recovery-point-offset-checkpoint", [12, 13]],
    ["/one/log-inventory", [40]],
    ["/one/topic-0/partition.metadata", [3, 25, 42]],
    ["/one/topic-0/leader-epoch-checkpoint", [2, 4, 6, 8, 10, 11]],
    [fileOf(16, ".txnindex"), [17]],
    [fileOf(27, ".snapshot"), [20]],
  ];
  for (const [path, positions] of places)
    for (const [at, bit] of positions.flatMap((at) => [0, 1, 2].map((bit) => [at, bit] as const))) {
      await replica.restart(how, () => replica.flip(path, at, bit));
      if (how === "crash") await replica.scrub();
      expect(stateOf(), `${path} ${at}.${bit}`).toEqual(before);
    }
});

test.each([6, 7, 10, 14, 15, 70])("recovery keeps the synced records around a flip in byte %i", async (at) => {
  for (const index of [0, 1, 3]) {
    const replica = await TestReplica.filled();
    await replica.restart("crash", () => replica.flip(fileOf(16), index * pairBytes + at));
    const isEpoch = at === 14 || at === 15;
    expect([replica.log.logEndOffset, replica.log.latestLeaderEpoch]).toEqual([index === 3 && !isEpoch ? 22 : 24, 4]);
    await replica.repairFrom(peer);
    expect([replica.ranges, peer.content().startsWith(replica.content())]).toEqual([[], true]);
  }
});

test.each([
  [1, 24],
  [0, 18],
])("committed records that were never synced and are overwritten with %i", async (byte, endOffset) => {
  const replica = await TestReplica.filled();
  await replica.restart("crash", () => {
    replica.disk.removeFile("/one/recovery-point-offset-checkpoint");
    replica.disk.open(fileOf(16), "append").write([Buffer.alloc(pairBytes, byte)], pairBytes);
  });
  expect(replica.log.logEndOffset).toBe(endOffset);
});

test.each([
  ["no file", 24, [[8, 16]]],
  ["a cut between batches", 10, []],
] as const)("a compacted segment that may not have been synced has %s", async (name, end, ranges) => {
  const replica = await TestReplica.filled({ cleanupPolicy: { compact: true, delete: false } });
  await replica.restart("crash", () => {
    replica.disk.removeFile("/one/recovery-point-offset-checkpoint");
    losses[name](replica, 8);
  });
  expect([replica.log.logEndOffset, replica.ranges]).toEqual([end, ranges]);
});

test.each([0, 8])("a crash while retention deletes the segment at %i is no damage", async (base) => {
  const replica = await TestReplica.filled();
  await replica.restart("crash", () => replica.disk.rename(fileOf(base), fileOf(base, ".log.deleted")));
  expect(replica.ranges).toEqual([]);
});

test("deleted records stay deleted if the checkpoint is lost in a crash", async () => {
  const replica = await TestReplica.filled();
  replica.log.deleteRecordsBefore(2 as Offset);
  await replica.restart("crash", () => replica.disk.removeFile("/one/log-start-offset-checkpoint"));
  expect(replica.log.logStartOffset).toBe(2);
});

test("a transaction whose marker was lost with its index stays unstable", async () => {
  const replica = (await new TestReplica().start()).transact("dcd|a|dc");
  await replica.restart("crash", () => {
    losses["no files at all"](replica, 3);
    replica.disk.removeFile(fileOf(3, ".txnindex"));
  });
  expect([replica.ranges, replica.log.lastStableOffset]).toEqual([[[3, 4]], 2]);
});

test("a torn end shows that the unsynced damage before it comes from a power failure too", async () => {
  const replica = await TestReplica.filled();
  await replica.restart("crash", () => {
    replica.disk.removeFile("/one/recovery-point-offset-checkpoint");
    for (const bit of [0, 1]) replica.flip(fileOf(16), 70, bit);
    replica.disk.open(fileOf(16), "append").truncate(4 * pairBytes - 1);
  });
  expect([replica.log.logEndOffset, replica.ranges]).toEqual([16, []]);
});

test.each(["dcdadc", "dcda|dc"])(
  "a transaction index of %s that is missing after a crash is rebuilt",
  async (script) => {
    const replica = (await new TestReplica().start()).transact(script);
    await replica.restart("stop");
    await replica.restart("crash", () => replica.disk.removeFile(fileOf(0, ".txnindex")));
    expect(replica.log.abortedTransactions(0 as Offset, 6 as Offset)).toMatchObject([{ firstOffset: 2 }]);
  },
);

const beforeCrash = {
  "a checkpoint": ({ manager }) => manager.checkpointTick(),
  "a checkpoint out of turn": ({ manager }) => manager.writeCheckpoints(),
  "a start": (replica) => replica.restart("stop"),
  "a compaction": ({ manager }) => manager.checkpointTick().then(() => manager.cleanerTick()),
} satisfies Record<string, (replica: TestReplica) => unknown>;

test.each(Object.entries(beforeCrash))("a transaction index is lost in a crash just after %s", async (_name, act) => {
  for (const compact of [false, true])
    for (const keptBytes of [null, 0, 20, 34]) {
      const replica = await new TestReplica({ cleanupPolicy: { compact, delete: !compact } }).start();
      replica.transact("dc|dada|dc").log.flush();
      await act(replica);
      // An entry is no longer needed once compaction has removed its records.
      const stored = Buffer.concat([...replica.batches()]);
      const aborted = () =>
        replica.log
          .abortedTransactions(0 as Offset, 8 as Offset)
          .filter(({ firstOffset }) => stored.includes(`k${firstOffset}`));
      const before = aborted();
      replica.log.release();
      for (const path of [0, 2].map((base) => fileOf(base, ".txnindex"))) {
        if (replica.disk.status(path) === null) continue;
        if (keptBytes === null) replica.disk.removeFile(path);
        else replica.disk.open(path, "append").truncate(keptBytes);
      }
      await replica.start();
      expect(aborted(), `${compact} ${keptBytes}`).toEqual(before);
    }
});

/** Kills the replica before it has saved any offset. */
async function kill(replica: TestReplica, meanwhile: () => void = () => {}): Promise<void> {
  replica.log.release();
  meanwhile();
  await replica.start();
}

test("the sizes from before a truncation do not turn a power failure into damage", async () => {
  const replica = await TestReplica.filled();
  replica.log.flush();
  await replica.manager.checkpointTick();
  replica.log.truncateTo(10 as Offset);
  for (let count = 0; count < 3; count++) replica.append();
  replica.log.roll();
  replica.append();
  await replica.manager.highWatermarkTick();
  await kill(replica, () => replica.disk.open(fileOf(8), "append").truncate(2 * pairBytes));
  expect([replica.log.logEndOffset, replica.ranges]).toEqual([12, []]);
});

test.each([0, 3, 5])("a last batch whose offset has risen in bit %i is not believed", async (bit) => {
  for (const tornBytes of [0, 30]) {
    const replica = await TestReplica.filled();
    await kill(replica, () => {
      replica.flip(fileOf(16), 3 * pairBytes + 7, bit);
      replica.disk.open(fileOf(16), "append").truncate(4 * pairBytes + tornBytes);
    });
    expect([replica.log.logEndOffset, replica.ranges]).toEqual([22, []]);
  }
});

test.each([0, 6, 7, 8, 10, 11, 16, 18, 21, 26, pairBytes - 1])(
  "a flip in byte %i above the saved high watermark costs one batch",
  async (at) => {
    for (const offset of [8, 14, 20]) {
      const replica = await TestReplica.filled();
      await kill(replica, () => replica.flip(fileOf(offset - (offset % 8)), ((offset % 8) / 2) * pairBytes + at, 1));
      expect([replica.log.logEndOffset, replica.ranges]).toEqual([24, [[offset, offset + 2]]]);
    }
  },
);

test("a follower keeps its last batch behind a real gap, and one snapshot for that", async () => {
  const replica = await new TestReplica().start();
  for (const offset of [2n, 7n]) {
    const batch = batchOf([{ key: "a" }]);
    batch.writeBigInt64BE(offset);
    replica.log.append(batch, { origin: "replication", leaderEpoch: 4, nowMs: 2000 });
    replica.log.writePending();
  }
  expect(replica.log.forCleaner.snapshots).toEqual([8]);
  await kill(replica);
  expect(replica.log.logEndOffset).toBe(8);
});

test("a promoted copy keeps its last batch behind a real gap", async () => {
  const replica = await new TestReplica({ follows: "origin" }).start();
  const batch = batchOf([{ key: "a" }]);
  batch.writeBigInt64BE(2n);
  replica.log.append(batch, { origin: "copy", leaderEpoch: 4, nowMs: 2000 });
  replica.log.writePending();
  replica.config = { ...replica.config, follows: "" };
  replica.log.updateConfig(replica.config);
  await kill(replica);
  expect(replica.log.logEndOffset).toBe(3);
});

test.each([
  ["its content", 1000, 512],
  ["its offset", 504, 8],
])("an unwritten sector that changes one bit of a batch, in %s, is a torn write", async (_name, position, size) => {
  const replica = await new TestReplica().start();
  replica.append(batchOf([{ key: "a", value: "x".repeat(433) }]));
  expect(replica.log.sizeBytes).toBe(504);
  replica.append(batchOf([{ key: "a", value: `${"\0".repeat(600)}\x01${"\0".repeat(600)}` }]));
  replica.append();
  await kill(replica, () => replica.disk.open(fileOf(0), "append").write([Buffer.alloc(size)], position));
  expect([replica.log.logEndOffset, replica.ranges]).toEqual([1, []]);
});

test("the batches around a flipped bit are served as they were written", async () => {
  expect(await flipBits(await makeDamageSubject(3), 24, 3)).toMatchObject({ findings: [] });
});

test("a torn end is truncated behind a flipped bit", async () => {
  const replica = await TestReplica.filled();
  await kill(replica, () => {
    replica.flip(fileOf(16), 70);
    replica.disk.open(fileOf(16), "append").truncate(4 * pairBytes - 1);
  });
  expect([replica.log.logEndOffset, replica.ranges]).toEqual([22, [[16, 18]]]);
});

test.each([
  ["rising", [1, 2, 3], false],
  ["equal", [1, 1, 1], false],
  ["falling", [3, 2, 1], true],
])("a synced segment of a compacted log with %s times is cut between batches", async (_name, times, isRestarted) => {
  const replica = new TestReplica({ cleanupPolicy: { compact: true, delete: false }, indexIntervalBytes: 4096 });
  await replica.start();
  const batches = times.map((timestamp) => batchOf([{ key: "a", timestamp }]));
  for (const batch of batches) replica.append(batch);
  if (isRestarted) await replica.restart("stop");
  replica.log.roll();
  replica.append();
  await replica.restart("crash");
  expect([replica.ranges, await replica.scrub()]).toEqual([[], []]);
  await replica.restart("crash", () => replica.disk.open(fileOf(0), "append").truncate(2 * batches[0]!.length));
  expect(replica.ranges).toEqual([[2, 3]]);
});

test.each([
  ["its records", 62, 6, 0x55],
  ["its header", 0, 30, 0x55],
  ["its length", 8, 4, 0xff],
])("many wrong bits above the saved high watermark cost one batch, in %s", async (_name, at, size, byte) => {
  const replica = await TestReplica.filled();
  await kill(replica, () => replica.disk.open(fileOf(16), "append").write([Buffer.alloc(size, byte)], pairBytes + at));
  const { forCleaner, logEndOffset } = replica.log;
  expect([logEndOffset, replica.ranges, forCleaner.damage.truncatedOffset]).toEqual([24, [[18, 20]], null]);
});

test.each([
  ["overwritten", 0x55, 0, 22],
  ["unwritten", 0, 0, null],
  ["cut", 0x55, 1, null],
])("a last batch whose end is %s is truncated, and reported unless it is torn", async (_name, byte, cut, offset) => {
  const replica = await TestReplica.filled();
  await kill(replica, () => {
    const file = replica.disk.open(fileOf(16), "append");
    file.write([Buffer.alloc(9, byte)], 4 * pairBytes - 9);
    file.truncate(4 * pairBytes - cut);
  });
  expect([replica.log.logEndOffset, replica.log.forCleaner.damage.truncatedOffset]).toEqual([22, offset]);
});

test("a scrub completes the index of a compacted segment from another release, so that a cut is found", async () => {
  const replica = await new TestReplica({ indexIntervalBytes: 4096 }).start();
  for (let count = 0; count < 3; count++) replica.append();
  replica.log.roll();
  for (let count = 0; count < 2; count++) replica.append();
  expect([await replica.scrub(), replica.disk.readFile(fileOf(0, ".index")).length]).toEqual([[], 0]);
  replica.config = { ...replica.config, cleanupPolicy: { compact: true, delete: false } };
  await replica.restart("stop");
  expect([await replica.scrub(), replica.log.segmentCount]).toEqual([[], 2]);
  await replica.restart("crash", () => replica.disk.open(fileOf(0), "append").truncate(2 * pairBytes));
  expect(replica.ranges).toEqual([[4, 6]]);
});

test("an unsynced sector with other bytes ends the log, which is reported", async () => {
  const replica = await new TestReplica().start();
  replica.append();
  replica.append(batchOf([{ key: "a", value: "x".repeat(1000) }]));
  replica.append();
  await kill(replica, () => replica.disk.open(fileOf(0), "append").write([Buffer.alloc(512, 7)], 512));
  expect([replica.log.logEndOffset, replica.ranges, replica.log.forCleaner.damage.truncatedOffset]).toEqual([2, [], 2]);
});
