import { FaultyDisk } from "@blumfeld/host/simulated";
import { fileOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { asClient, type LogWorld, logWorld, plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Offset } from "../model/index.ts";
import {
  checkClosedSegment,
  closedSegmentFiles,
  closedSegments,
  isCopyDue,
  type LogConfig,
  localBytesFrom,
  type PartitionLog,
  wholeRetention,
} from "./index.ts";

const at = (offset: number): Offset => offset as Offset;
const tiered: Partial<LogConfig> = { remoteStorageEnable: true, segmentBytes: 200, fileDeleteDelayMs: 0 };

/** Six segments of two records each. */
function fill(world: LogWorld): PartitionLog {
  const log = world.create();
  for (let index = 0; index < 6; index++) {
    log.append(plainBatch(2), asClient(world, { leaderEpoch: index < 3 ? 1 : 4 }));
    log.writePending();
    log.setHighWatermark(log.logEndOffset);
    log.roll();
  }
  log.writePending();
  return log;
}
const kindAt = (log: PartitionLog, offset: number): string =>
  log.read(at(offset), { bytesMax: 1000, upTo: log.logEndOffset, minOneBatch: true }).kind;

test("local retention takes only what remote storage has, and the log keeps its start", () => {
  const world = logWorld({ ...tiered, localRetentionBytes: 0, retentionMs: -1 });
  const log = fill(world);
  expect(log.deleteOldSegments(Date.now())).toEqual([]);
  log.noteTiered(at(7));
  expect(log.deleteOldSegments(Date.now()).map(({ baseOffset, reason }) => [baseOffset, reason])).toEqual([
    [0, "local-retention-bytes"],
    [2, "local-retention-bytes"],
    [4, "local-retention-bytes"],
  ]);
  expect([log.logStartOffset, log.localLogStartOffset, log.logEndOffset]).toEqual([0, 6, 12]);
  expect([0, 5, 6, 11, 12].map((offset) => kindAt(log, offset))).toEqual([
    "tiered",
    "tiered",
    "slice",
    "slice",
    "empty",
  ]);
  expect(log.endOffsetForEpoch(1)).toEqual({ epoch: 1, endOffset: 6 });
  log.raiseLogStartOffset(at(3));
  expect(kindAt(log, 2)).toBe("out-of-range");
  expect(kindAt(log, 3)).toBe("tiered");
});

test.each([{ ...tiered, localRetentionBytes: 1 }, { retentionBytes: 1 }])(
  "retention leaves the records that wait for their write: %o",
  (config) => {
    const world = logWorld({ ...config, segmentBytes: 1_000, retentionMs: -1 });
    const log = world.create();
    for (let round = 0; round < 2; round++) {
      log.append(plainBatch(4), asClient(world));
      expect(log.deleteOldSegments(world.nowMs)).toEqual([]);
      log.writePending();
      log.setHighWatermark(log.logEndOffset);
    }
    expect([log.logStartOffset, log.localLogStartOffset, log.segmentCount]).toEqual([0, 0, 1]);
  },
);

test("a segment stays until what follows it is written: a full disk makes it the last one again", () => {
  const world = logWorld({ segmentBytes: 200, retentionBytes: 1, retentionMs: -1 }, new FaultyDisk());
  const log = world.create();
  log.append(plainBatch(2), asClient(world));
  log.writePending();
  log.setHighWatermark(log.logEndOffset);
  log.append(plainBatch(4), asClient(world));
  expect(log.segmentCount).toBe(2);
  expect(log.deleteOldSegments(world.nowMs)).toEqual([]);
  (world.disk as FaultyDisk).failNext("write", /\.log$/, "ENOSPC");
  expect(() => log.writePending()).toThrow("ENOSPC");
  expect([log.segmentCount, log.logEndOffset, kindAt(log, 0)]).toEqual([1, 2, "slice"]);
});

test("a topic that nobody writes to closes its last segment once local retention is over", () => {
  const world = logWorld({ ...tiered, localRetentionMs: 1000 });
  const log = world.create();
  log.append(plainBatch(2), asClient(world));
  log.writePending();
  log.setHighWatermark(log.logEndOffset);
  expect(closedSegments(log, at(0), log.highWatermark, 9)).toEqual([]);
  expect(log.deleteOldSegments(Date.now() + 60_000)).toEqual([]);
  expect(closedSegments(log, at(0), log.highWatermark, 9)).toMatchObject([{ baseOffset: 0, endOffset: 2 }]);
  log.noteTiered(at(2));
  expect(log.deleteOldSegments(Date.now() + 60_000)).toHaveLength(1);
  expect([log.logStartOffset, log.localLogStartOffset]).toEqual([0, 2]);
});

test("closed segments come with their files and epochs, those that reach past the bound do not", () => {
  const world = logWorld(tiered);
  const log = fill(world);
  const found = closedSegments(log, at(3), at(9), 9);
  expect(found.map(({ baseOffset, endOffset, epochs }) => [baseOffset, endOffset, epochs])).toEqual([
    [2, 4, [{ epoch: 1, startOffset: 2 }]],
    [4, 6, [{ epoch: 1, startOffset: 4 }]],
    [6, 8, [{ epoch: 4, startOffset: 6 }]],
  ]);
  const files = closedSegmentFiles(log, found[2]!)!;
  expect(files.log.sizeBytes()).toBe(found[2]!.sizeBytes);
  expect(files.leaderEpochs.toString()).toBe("0\n2\n1 0\n4 6\n");
  expect(files.transactionIndex).toBeNull();
  expect(localBytesFrom(log, at(8))).toBe(2 * found[0]!.sizeBytes);
});

test("a log that goes on behind remote storage knows its start and epochs, also after a restart", () => {
  const world = logWorld(tiered);
  const log = world.create();
  const epochs = [
    { epoch: 1, startOffset: 0 },
    { epoch: 4, startOffset: 50 },
  ] as never;
  log.truncateFullyAndStartAt(at(100), { logStartOffset: at(20), epochs, producers: null });
  expect([log.logStartOffset, log.localLogStartOffset, log.logEndOffset, log.highWatermark]).toEqual([
    20, 100, 100, 100,
  ]);
  log.append(plainBatch(2), asClient(world, { leaderEpoch: 5 }));
  log.writePending();
  expect(log.endOffsetForEpoch(1)).toEqual({ epoch: 1, endOffset: 50 });
  expect(log.endOffsetForEpoch(4)).toEqual({ epoch: 4, endOffset: 100 });
  log.truncateTo(at(70));
  const ends = (one: PartitionLog) => [
    one.logStartOffset,
    one.localLogStartOffset,
    one.logEndOffset,
    one.latestLeaderEpoch,
  ];
  expect(ends(log)).toEqual([20, 70, 70, 4]);
  log.close();
  const offsets = { recoveryPoint: at(70), logStartOffset: at(20), highWatermark: at(70) };
  expect(ends(world.load({ hadCleanShutdown: true, ...offsets }))).toEqual([20, 70, 70, 4]);
});

test.each([
  [{}, 6],
  [{ remoteCopyLagMs: 1000 }, 6],
  [{ remoteCopyLagMs: 1001 }, 0],
  [{ remoteCopyLagMs: 1001, remoteCopyLagBytes: 2 * plainBatch(2).length }, 4],
  [{ remoteCopyLagMs: -1, localRetentionMs: 5000, localRetentionBytes: 1 }, 5],
  [{ remoteCopyLagMs: -1, retentionMs: -1 }, 6],
])("with %o, %i segments are due for a copy after a second", (config, count) => {
  const log = fill(logWorld({ ...tiered, ...config }));
  const closed = closedSegments(log, at(0), log.logEndOffset, 10);
  expect(closed.filter((one) => isCopyDue(log, one, one.largestTimestamp + 1000))).toHaveLength(count);
});

test.each([false, true])(
  "an empty cleanup.policy gives up no record (copying disabled: %s)",
  (remoteLogCopyDisable) => {
    const limits = { retentionBytes: 1, retentionMs: 2 };
    const cleanupPolicy = { delete: false, compact: false };
    const world = logWorld({ ...tiered, ...limits, cleanupPolicy, remoteLogCopyDisable });
    const log = fill(world);
    log.noteTiered(at(6));
    log.deleteOldSegments(world.nowMs);
    expect([log.logStartOffset, log.localLogStartOffset]).toEqual([0, remoteLogCopyDisable ? 0 : 6]);
    expect(wholeRetention(log.config)).toEqual({ retentionBytes: -1, retentionMs: -1 });
    expect(wholeRetention({ ...log.config, cleanupPolicy: { delete: true, compact: false } })).toEqual(limits);
  },
);

const firstClosed = (log: PartitionLog) => closedSegments(log, 0 as Offset, log.logEndOffset, 1)[0]!;

test("damage below the log start offset does not hold back an upload, which needs the new size", async () => {
  const replica = await TestReplica.filled();
  const { log } = replica;
  const listed = firstClosed(log);
  replica.flip(fileOf(0), 70);
  await expect(checkClosedSegment(log, listed)).rejects.toMatchObject({ offset: 0 });
  expect(closedSegmentFiles(log, listed)).toBeNull();
  log.deleteRecordsBefore(2 as Offset);
  await checkClosedSegment(log, listed);
  expect(closedSegmentFiles(log, listed)).toBeNull();
  expect(closedSegmentFiles(log, firstClosed(log))).not.toBeNull();
});

test("a segment is not uploaded with what a damaged index had said about it", async () => {
  const { log } = (await new TestReplica().start()).transact("da|d");
  const isOffered = (wrong: object) => closedSegmentFiles(log, { ...firstClosed(log), ...wrong }) !== null;
  expect([{}, { hasAborted: false }, { largestTimestamp: 1 }].map(isOffered)).toEqual([true, false, false]);
});
