// Tests logs that begin with a segment of old messages (magic 0 and 1), followed by a segment of record batches. Such logs must be opened, searched, replicated
// and deleted as in Apache Kafka 4.

import {
  asClient,
  type LogWorld,
  logWorld,
  manualTimers,
  plainBatch,
  quietLogger,
} from "@blumfeld/testing/support/log/fixtures.ts";
import { type OldMessages, oldMessages, recordsFrom } from "@blumfeld/testing/support/log/old-messages.ts";
import { describe, expect, test } from "vitest";
import type { Offset } from "../../model/index.ts";
import { cleanerSettingsDefault, type LoadOptions, LogCleaner, type PartitionLog } from "../index.ts";

const folder = "/data/topic-0";
const name = (offset: number, suffix: string): string => `${folder}/${String(offset).padStart(20, "0")}${suffix}`;
const start = 100 as Offset;
const end = 107 as Offset;
const newTimestamp = 1_600_000_000_000;
const cases = oldMessages.map((messages) => [messages.name, messages] as const);

/** A log with two segments: the first has the old messages, the second has two new batches with the offsets 105 and 106. */
function folderOf({ bytes }: OldMessages): LogWorld {
  const world = logWorld();
  const source = world.create();
  for (const timestamp of [newTimestamp, newTimestamp + 1]) source.append(plainBatch(1, timestamp), asClient(world));
  source.writePending();
  source.release();
  const log = world.disk.readFile(name(0, ".log"));
  const batchBytes = log.length / 2;
  log.writeBigInt64BE(105n, 0);
  log.writeBigInt64BE(106n, batchBytes);
  for (const file of world.disk.listDirectory(folder)) world.disk.removeFile(`${folder}/${file.name}`);
  world.disk.writeFileAtomic(name(100, ".log"), bytes);
  world.disk.writeFileAtomic(name(105, ".log"), log);
  return world;
}

const clean: Partial<LoadOptions> = { hadCleanShutdown: true, recoveryPoint: end, logStartOffset: start };
const starts: Record<string, Partial<LoadOptions>> = {
  "a clean stop": clean,
  "an unclean stop": { hadCleanShutdown: false, logStartOffset: start },
  "an unclean stop, flushed before": { hadCleanShutdown: false, logStartOffset: start, recoveryPoint: 105 as Offset },
};

describe.each(cases)("a segment of %s", (_name, messages) => {
  const timeOf = (log: PartitionLog, timestamp: number) => log.offsetForTimestamp(timestamp)?.offset ?? null;

  test.each(Object.entries(starts))(
    "without its indexes is read whole after %s, and nothing is cut",
    (_how, options) => {
      const world = folderOf(messages);
      const log = world.load(options);
      expect([log.logStartOffset, log.logEndOffset]).toEqual([100, 107]);
      expect(world.disk.readFile(name(100, ".log")).equals(messages.bytes)).toBe(true);
      expect(recordsFrom(log, 100).slice(0, -2)).toEqual(messages.records);
      expect(recordsFrom(log, 103).map(({ offset }) => offset)).toEqual([103, 104, 105, 106]);
      log.close();
      expect(recordsFrom(world.load(clean), 100)).toHaveLength(6);
    },
  );

  test("is found by time as its records say", () => {
    const log = folderOf(messages).load(clean);
    const times = [...messages.records.map(({ timestamp }) => timestamp), newTimestamp];
    for (const wanted of new Set(times.flatMap((timestamp) => [timestamp, timestamp + 1]))) {
      if (wanted < 0) continue;
      const first = recordsFrom(log, 100).find(({ timestamp }) => timestamp >= wanted);
      expect([wanted, timeOf(log, wanted)]).toEqual([wanted, first?.offset ?? null]);
    }
    expect(log.maxTimestampOffset()?.offset).toBe(106);
  });

  test("is copied by a follower as it lies there", () => {
    const world = logWorld();
    const follower = world.create();
    follower.truncateFullyAndStartAt(start);
    const bytes = Buffer.concat([messages.bytes, messages.bytes.subarray(0, 20)]);
    const how = { origin: "replication", leaderEpoch: 3, nowMs: world.nowMs } as const;
    expect(follower.append(bytes, how)).toMatchObject({ kind: "appended", lastOffset: 104 });
    follower.writePending();
    expect(recordsFrom(follower, 100)).toEqual(messages.records);
    expect(follower.latestLeaderEpoch).toBe(-1);
    const damaged = Buffer.from(messages.bytes);
    damaged[30]! ^= 1;
    expect(follower.append(damaged, how)).toMatchObject({ kind: "refused", errorCode: 2 });
  });

  test("is given up by DeleteRecords and by its age", () => {
    const world = folderOf(messages);
    const log = world.load({ ...clean, highWatermark: end });
    expect(log.deleteRecordsBefore(103 as Offset)).toMatchObject({ kind: "deleted" });
    expect(recordsFrom(log, 103)[0]?.offset).toBe(103);
    const { timestamp } = messages.records[0]!;
    // If no message has a timestamp, retention uses the time when the file was last changed.
    const age =
      timestamp < 0 ? world.disk.status(name(100, ".log"))!.modifiedMs : log.forCleaner.segments[0]!.maxTimestamp;
    log.updateConfig({ ...world.config, retentionMs: 1000 });
    expect(log.deleteOldSegments(age + 900)).toEqual([]);
    expect(log.deleteOldSegments(age + 1100)[0]).toMatchObject({ baseOffset: 100, reason: "retention-ms" });
  });
});

describe("compaction of old segments", () => {
  async function compacted(messages: OldMessages): Promise<PartitionLog> {
    const world = folderOf(messages);
    world.config = { ...world.config, cleanupPolicy: { compact: true, delete: false }, minCleanableDirtyRatio: 0 };
    const log = world.load({ ...clean, highWatermark: end });
    const cleaner = new LogCleaner({
      clock: world.environment.clock,
      timers: manualTimers(),
      logger: quietLogger,
      settings: () => cleanerSettingsDefault,
      logs: () => [log],
      saveOffsets() {},
    });
    await cleaner.tick();
    expect(cleaner.figures.passCount).toBe(1);
    return log;
  }

  test.each(cases)("%s: the latest record of each key stays, as it was", async (_name, messages) => {
    const log = await compacted(messages);
    // Compaction removes the record at offset 100, which has no key, and the one at 101, whose key the record at 103 has too.
    const left = messages.records.filter(({ offset }) => offset >= 103);
    expect(recordsFrom(log, 100).slice(0, -2)).toEqual(left);
    log.close();
  });
});
