// Tests damage in a closed segment: a reader gets an error instead of the next segment's records. Gaps that compaction leaves are not damage.

import {
  asClient,
  batchOf,
  type LogWorld,
  logWorld,
  manualTimers,
  plainBatch,
  quietLogger,
} from "@blumfeld/testing/support/log/fixtures.ts";
import { describe, expect, test } from "vitest";
import type { Offset } from "../../model/index.ts";
import {
  checkClosedSegment,
  cleanerSettingsDefault,
  closedSegments,
  DamagedSegment,
  type LoadOptions,
  LogCleaner,
  type PartitionLog,
} from "../index.ts";

const name = (offset: number, suffix: string): string => `/data/topic-0/${String(offset).padStart(20, "0")}${suffix}`;
const batchesPerSegment = 8;

/** Three segments of eight batches, two records each: offsets 0 to 47. */
function threeSegments(world: LogWorld): PartitionLog {
  const log = world.create();
  for (let index = 0; index < 3 * batchesPerSegment; index++) {
    if (index > 0 && index % batchesPerSegment === 0) log.roll();
    const timestamp = 1000 + 10 * index;
    const keys = [`key ${2 * index}`, `key ${2 * index + 1}`];
    log.append(batchOf(keys.map((key) => ({ key, timestamp }))), asClient(world));
    log.writePending();
  }
  return log;
}

function damage(world: LogWorld, change: (bytes: Buffer, batchBytes: number) => Buffer): void {
  const bytes = world.disk.readFile(name(16, ".log"));
  world.disk.writeFileAtomic(name(16, ".log"), change(bytes, bytes.length / batchesPerSegment));
}

const withLength = (length: number) => (bytes: Buffer, batchBytes: number) => {
  bytes.writeInt32BE(length, 2 * batchBytes + 8);
  return bytes;
};

/**
 * The ways in which the tests damage the second segment, each with the first offset that is lost. They damage it from its third batch (offsets 20 and 21) on,
 * or as a whole.
 */
const damages: [what: string, change: (bytes: Buffer, batchBytes: number) => Buffer, lostFrom: number][] = [
  ["a length of 0", withLength(0), 20],
  ["a length of -1", withLength(-1), 20],
  ["a length below a header's", withLength(48), 20],
  ["a length past the file's end", withLength(1 << 20), 20],
  ["zeros", (bytes, batchBytes) => bytes.fill(0, 2 * batchBytes), 20],
  ["a file that is cut within a batch", (bytes, batchBytes) => bytes.subarray(0, 2 * batchBytes + 30), 20],
  ["a file that is cut to nothing", () => Buffer.alloc(0), 16],
];

const clean: Partial<LoadOptions> = { hadCleanShutdown: true, recoveryPoint: 48 as Offset };
const readAt = (log: PartitionLog, offset: number) =>
  log.read(offset as Offset, { bytesMax: 10_000, upTo: log.logEndOffset, minOneBatch: true });

describe.each(damages)("%s in a closed segment", (_what, change, lostFrom) => {
  function damaged(config = {}): PartitionLog {
    const world = logWorld({ indexIntervalBytes: 100, ...config });
    threeSegments(world).close();
    damage(world, change);
    return world.load(clean);
  }

  test("is told to who reads there; before and in the next segment records are served", () => {
    for (const cleanupPolicy of [
      { compact: false, delete: true },
      { compact: true, delete: false },
    ]) {
      const log = damaged({ cleanupPolicy });
      expect(() => readAt(log, lostFrom)).toThrow(DamagedSegment);
      expect(() => readAt(log, lostFrom + 1)).toThrow(expect.objectContaining({ offset: lostFrom }));
      expect(readAt(log, 15)).toMatchObject({ kind: "slice", firstBatchOffset: 14 });
      if (lostFrom > 16) expect(readAt(log, 18)).toMatchObject({ kind: "slice", firstBatchOffset: 18 });
      expect(readAt(log, 32)).toMatchObject({ kind: "slice", firstBatchOffset: 32 });
    }
  });

  test("is told to who looks for a time that may have been there", () => {
    const log = damaged();
    // A search for the timestamp of offset 20 must fail, because that record may have been in the damaged part.
    expect(() => log.offsetForTimestamp(1000 + 10 * 10)).toThrow(DamagedSegment);
    expect(log.offsetForTimestamp(1000 + 10 * 5)).toMatchObject({ offset: 10 });
  });

  test("leaves the log as it is when it is to be cut behind the damage, and is gone with a cut before it", () => {
    const log = damaged();
    expect(() => log.truncateTo((lostFrom + 2) as Offset)).toThrow(DamagedSegment);
    expect([log.logEndOffset, log.segmentCount]).toEqual([48, 3]);
    expect(log.truncateTo(lostFrom as Offset)).toBe(true);
    expect(log.logEndOffset).toBe(lostFrom);
    expect(readAt(log, lostFrom)).toEqual({ kind: "empty" });
  });

  test("keeps the segment from remote storage, and from being compacted", async () => {
    const log = damaged({ cleanupPolicy: { compact: true, delete: false }, minCleanableDirtyRatio: 0 });
    log.setHighWatermark(log.logEndOffset);
    const [first, second] = closedSegments(log, 0 as Offset, log.logEndOffset, 9);
    await checkClosedSegment(log, first!);
    await expect(checkClosedSegment(log, second!)).rejects.toThrow(DamagedSegment);
    const bytesBefore = log.sizeBytes;
    const cleaner = new LogCleaner({
      clock: { wallMs: Date.now, monotonicMs: Date.now },
      timers: manualTimers(),
      logger: quietLogger,
      settings: () => cleanerSettingsDefault,
      logs: () => [log],
      saveOffsets() {},
    });
    await cleaner.tick();
    expect(cleaner.uncleanableIn(log.directory).partitionCount).toBe(1);
    expect([log.sizeBytes, log.isOffline]).toEqual([bytesBefore, false]);
  });

  test("stays where the segment lacks its indexes and is known to have been on the device", () => {
    const world = logWorld();
    threeSegments(world).close();
    damage(world, change);
    const before = world.disk.readFile(name(16, ".log"));
    world.disk.removeFile(name(16, ".index"));
    const log = world.load(clean);
    expect(world.disk.readFile(name(16, ".log")).equals(before)).toBe(true);
    expect(log.logEndOffset).toBe(48);
    if (before.length > 0) expect(() => readAt(log, lostFrom)).toThrow(DamagedSegment);
  });
});

test.each(damages)("%s in the last segment: what comes after a start goes into another", (_what, change, lostFrom) => {
  const world = logWorld();
  const log = threeSegments(world);
  log.truncateTo(32 as Offset);
  log.close();
  damage(world, change);
  const again = world.load({ ...clean, recoveryPoint: 32 as Offset });
  expect(again.append(plainBatch(2, 5000), asClient(world))).toMatchObject({ kind: "appended", firstOffset: 32 });
  again.writePending();
  expect(() => readAt(again, lostFrom)).toThrow(DamagedSegment);
  expect(readAt(again, 32)).toMatchObject({ kind: "slice", firstBatchOffset: 32 });
  again.close();
  const third = world.load({ ...clean, recoveryPoint: 34 as Offset });
  expect(() => readAt(third, lostFrom)).toThrow(DamagedSegment);
  expect(readAt(third, 32)).toMatchObject({ kind: "slice", firstBatchOffset: 32 });
});

test("a segment that compaction emptied is passed over", () => {
  const world = logWorld();
  threeSegments(world).close();
  // Apache Kafka keeps the index files of a segment that compaction has emptied; they have no entries.
  for (const suffix of [".log", ".index", ".timeindex"]) world.disk.writeFileAtomic(name(16, suffix), Buffer.alloc(0));
  const log = world.load(clean);
  for (const offset of [16, 20, 31]) expect(readAt(log, offset)).toMatchObject({ kind: "slice", firstBatchOffset: 32 });
  expect(log.offsetForTimestamp(1000 + 10 * 10)).toMatchObject({ offset: 32 });
});

test("a file that is cut while the log is open is noticed by the next read", () => {
  const world = logWorld();
  const log = threeSegments(world);
  world.disk.open(name(16, ".log"), "append").truncate(0);
  expect(() => readAt(log, 16)).toThrow(DamagedSegment);
});

test("behind a damaged batch whose neighbours the index names, the rest of the segment is read", () => {
  const world = logWorld({ indexIntervalBytes: 1 });
  threeSegments(world).close();
  damage(world, withLength(0));
  const log = world.load(clean);
  expect(() => readAt(log, 20)).toThrow(DamagedSegment);
  expect(readAt(log, 24)).toMatchObject({ kind: "slice", firstBatchOffset: 24 });
});
