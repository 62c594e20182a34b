// Tests that compaction keeps tombstones and transaction markers until the other replicas have compacted far enough.
import {
  asClient,
  type LogWorld,
  logWorld,
  manualTimers,
  quietLogger,
} from "@blumfeld/testing/support/log/fixtures.ts";
import { beforeEach, expect, test } from "vitest";
import { controlKey, endTxnMarkerValue, iterateBatches, type Offset, RecordBatchBuilder } from "../../model/index.ts";
import type { PartitionLog } from "../index.ts";
import { cleanerSettingsDefault, LogCleaner } from "./log-cleaner.ts";

const deleteRetentionMs = 1_000;
let world: LogWorld;
let log: PartitionLog;
let cleaner: LogCleaner;
let floor: number;
let isMoving: boolean;

beforeEach(() => {
  world = logWorld({ cleanupPolicy: { delete: false, compact: true }, deleteRetentionMs, minCleanableDirtyRatio: 0 });
  log = world.create();
  floor = 0;
  isMoving = false;
  cleaner = new LogCleaner({
    clock: world.environment.clock,
    timers: manualTimers(),
    logger: quietLogger,
    settings: () => cleanerSettingsDefault,
    logs: () => [log],
    isMoving: () => isMoving,
    saveOffsets: () => {},
  });
  cleaner.replicasCleanedOffset = () => floor;
});

function put(key: string, value: string | null, baseSequence?: number): void {
  const builder = new RecordBatchBuilder();
  builder.append(world.nowMs, key, value);
  const producer =
    baseSequence === undefined ? {} : { transactional: true, producerId: 7, producerEpoch: 0, baseSequence };
  expect(log.append(builder.build(producer), asClient(world)).kind).toBe("appended");
}

function end(type: "commit" | "abort"): void {
  const builder = new RecordBatchBuilder();
  builder.append(world.nowMs, controlKey(type), endTxnMarkerValue(0));
  const batch = builder.build({
    transactional: true,
    control: true,
    producerId: 7,
    producerEpoch: 0,
    baseSequence: -1,
  });
  expect(log.append(batch, asClient(world, { origin: "coordinator" })).kind).toBe("appended");
}

/** Lets delete.retention.ms pass, closes a segment with one more record, and compacts. */
async function pass(): Promise<void> {
  world.nowMs += deleteRetentionMs;
  put("tick", "1");
  log.roll();
  log.writePending();
  log.setHighWatermark(log.logEndOffset);
  await cleaner.tick();
}

function has(offset: number): boolean {
  const batches = log.forCleaner.segments.flatMap(({ log: file }) => [
    ...iterateBatches(world.disk.readFile(file.path)),
  ]);
  return batches.some(({ baseOffset }) => baseOffset === offset);
}

async function withExpiredTombstone(): Promise<void> {
  put("alice", "active");
  put("alice", null);
  await pass();
  await pass();
}

test("a tombstone stays until all replicas are compacted past it, and then goes without further writes", async () => {
  floor = 1;
  await withExpiredTombstone();
  expect([has(0), has(1)]).toEqual([false, true]);
  await cleaner.tick();
  expect(cleaner.figures.passCount).toBe(2);
  floor = 2;
  await cleaner.tick();
  expect([has(1), cleaner.figures.passCount, log.heldRemovals]).toEqual([false, 3, null]);
});

test("a tombstone that a later record replaces is not kept", async () => {
  await withExpiredTombstone();
  put("alice", "back");
  await pass();
  expect([has(1), log.heldRemovals]).toEqual([false, null]);
});

test("a copy on its way to another directory is waited for, and is reported as not compacted", async () => {
  floor = Number.POSITIVE_INFINITY;
  isMoving = true;
  await withExpiredTombstone();
  expect([has(1), cleaner.cleanedOffsetOf(log)]).toEqual([true, 0]);
  isMoving = false;
  await cleaner.tick();
  expect([has(1), cleaner.cleanedOffsetOf(log)]).toEqual([false, 4]);
});

test("a truncation forgets what was held", async () => {
  await withExpiredTombstone();
  log.truncateTo(1 as Offset);
  expect(log.heldRemovals).toBeNull();
});

/** The marker at offset 1 ends a transaction whose only record is gone after the first pass, which ends at offset 5. */
async function withExpiredMarker(type: "commit" | "abort"): Promise<void> {
  put("order", "first", 0);
  end(type);
  put("order", "second", 1);
  end("commit");
  for (let count = 0; count < 3; count++) await pass();
  expect([has(0), has(1)]).toEqual([false, true]);
}

test.each(["commit", "abort"] as const)("a marker (%s) stays while a replica may have its records", async (type) => {
  // A replica that is compacted up to here has the marker, but may not have seen the record that replaces offset 0.
  floor = 2;
  await withExpiredMarker(type);
  floor = 5;
  await cleaner.tick();
  expect(has(1)).toBe(true);
  floor = 6;
  await cleaner.tick();
  expect(has(1)).toBe(false);
});

test("a marker stays for a replica that does not have it, and goes when that has caught up", async () => {
  await withExpiredMarker("abort");
  expect(log.heldRemovals).toEqual({ firstOffset: 1, markersOf: null });
  floor = log.cleanedOffset!;
  await cleaner.tick();
  expect(has(1)).toBe(false);
});

test("a marker goes although the other replicas are always some passes behind", async () => {
  floor = 2;
  await withExpiredMarker("abort");
  for (let count = 0; count < 4; count++) {
    floor = log.cleanedOffset! - 3;
    await pass();
  }
  expect(has(1)).toBe(false);
});

test.each([99, Number.POSITIVE_INFINITY])(
  "a replica that is added during a pass with the floor %d keeps the tombstone",
  async (first) => {
    put("key", null);
    await pass();
    const floors = [first];
    cleaner.replicasCleanedOffset = () => floors.shift() ?? 0;
    await pass();
    expect([has(0), log.forCleaner.removals.endOffset]).toEqual([true, 0]);
  },
);
