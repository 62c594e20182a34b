// Tests how logs behave when a device fails: after a failed sync, with one failed directory among several, and at a start with an unreadable directory. Also
// tests group commit, where records count as written only once they are on the device.

import { FaultyDisk } from "@blumfeld/host/simulated";
import { servedRecords } from "@blumfeld/testing/support/log/crash-run.ts";
import {
  asClient,
  batchOf,
  logWorld,
  manualTimers,
  plainBatch,
  quietLogger,
} from "@blumfeld/testing/support/log/fixtures.ts";
import { describe, expect, test } from "vitest";
import { type DiskError, seededRandom } from "../base/index.ts";
import { controlKey, endTxnMarkerValue, type Offset, partitionIndexOf, RecordBatchBuilder } from "../model/index.ts";
import { type LogConfig, LogManager, type LogManagerOptions, logConfigDefaults, type PartitionLog } from "./index.ts";

const nowMs = 1_700_000_000_000;
const place = (partition: number) => ({ topic: "t", partition: partitionIndexOf(partition) });

function open(
  disk: FaultyDisk,
  options: Partial<LogManagerOptions> = {},
  config: Partial<LogConfig> = {},
): Promise<LogManager> {
  return LogManager.open({
    disk,
    clock: { wallMs: () => nowMs, monotonicMs: () => 0 },
    timers: manualTimers(),
    random: seededRandom(1),
    logger: quietLogger,
    directories: ["/one", "/two"],
    configOf: () => ({ ...logConfigDefaults, ...config }),
    ...options,
  });
}

function append(log: PartitionLog, count = 3): void {
  expect(log.append(plainBatch(count, nowMs), { origin: "client", leaderEpoch: 0, nowMs }).kind).toBe("appended");
}

describe("a log directory that fails", () => {
  test("takes its own logs along and leaves the others at work", async () => {
    const disk = new FaultyDisk();
    const failed: string[] = [];
    const manager = await open(disk, { onDirectoryFailure: (directory) => failed.push(directory) });
    const first = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
    const second = manager.getOrCreate(place(1), { topicId: null, directory: "/two" });
    for (const log of [first, second]) {
      append(log);
      log.writePending();
    }
    disk.failNext("write", /^\/one\/t-0\/.*\.log$/, "EIO");
    append(first);
    expect(() => first.writePending()).toThrow("EIO");
    expect(failed).toEqual(["/one"]);
    expect(manager.directories.map(({ isOffline }) => isOffline)).toEqual([true, false]);
    expect(first.append(plainBatch(1), { origin: "client", leaderEpoch: 0, nowMs })).toMatchObject({ kind: "refused" });
    expect(manager.log(place(0))).toBeNull();
    append(second);
    second.writePending();
    expect(second.writtenEndOffset).toBe(6);
    // The other directory has failed, so a new partition goes to the one that works.
    expect(manager.getOrCreate(place(2), { topicId: null }).directory).toBe("/two");
    await manager.close({ brokerEpoch: 1 });
    expect(disk.status("/one/.kafka_cleanshutdown")).toBeNull();
    expect(disk.status("/two/.kafka_cleanshutdown")).not.toBeNull();
  });

  test("after a failed sync nothing of the file is acknowledged, and the directory is offline", async () => {
    for (const isLater of [false, true]) {
      const disk = new FaultyDisk();
      const failed: string[] = [];
      const manager = await open(
        disk,
        { onDirectoryFailure: (directory) => failed.push(directory) },
        { flushMessages: 1 },
      );
      const log = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
      append(log);
      log.writePending();
      disk.failNext("sync", /\.log$/, "EIO");
      append(log);
      const outcome = isLater ? log.writePendingAsync() : Promise.resolve().then(() => log.writePending());
      await expect(outcome).rejects.toThrow("EIO");
      expect(failed).toEqual(["/one"]);
      expect(log.isOffline).toBe(true);
      expect(log.append(plainBatch(1), { origin: "client", leaderEpoch: 0, nowMs })).toMatchObject({ kind: "refused" });
      await manager.close({ brokerEpoch: 1 });
      disk.crash({ writes: "all", names: "none" });
      const again = await open(disk);
      expect(again.log(place(0))!.logEndOffset).toBe(3);
    }
  });

  test("is left out of a start while another can be used; a start without any is refused", async () => {
    const disk = new FaultyDisk();
    const manager = await open(disk);
    append(manager.getOrCreate(place(0), { topicId: null, directory: "/one" }));
    append(manager.getOrCreate(place(1), { topicId: null, directory: "/two" }));
    await manager.close({ brokerEpoch: 1 });
    disk.failNext("read", /^\/one\/recovery/, "EIO");
    const failed: string[] = [];
    const half = await open(disk, { onDirectoryFailure: (directory) => failed.push(directory) });
    expect(failed).toEqual(["/one"]);
    expect(half.log(place(0))).toBeNull();
    expect(half.log(place(1))!.logEndOffset).toBe(3);
    await half.close({ brokerEpoch: 1 });
    disk.failNext("read", /^\/one\/recovery/, "EIO");
    disk.failNext("read", /^\/two\/recovery/, "EIO");
    await expect(open(disk)).rejects.toThrow("EIO");
  });

  test("a device without room refuses what comes, serves what is there, and goes on when there is room", async () => {
    const disk = new FaultyDisk();
    const manager = await open(disk);
    const log = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
    append(log);
    log.writePending();
    disk.bytesMax = disk.usedBytes + 20;
    append(log);
    expect(() => log.writePending()).toThrow("ENOSPC");
    expect([log.isOffline, log.logEndOffset, servedRecords(log).length]).toEqual([false, 3, 3]);
    await manager.checkpointTick();
    expect(manager.directories.some(({ isOffline }) => isOffline)).toBe(false);
    disk.bytesMax = Number.POSITIVE_INFINITY;
    append(log);
    log.writePending();
    expect(servedRecords(log).map(({ offset }) => offset)).toEqual([0, 1, 2, 3, 4, 5]);
  });

  test("what is kept while there is no room is written whole, and once, wherever the room ended", async () => {
    const offsets = Array.from({ length: 18 }, (_, offset) => offset);
    for (let room = 0; room < 560; room += 37) {
      const disk = new FaultyDisk();
      // Each segment has room for two batches, so the queued writes include rolls.
      const manager = await open(disk, {}, { segmentBytes: 300 });
      const log = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
      disk.bytesMax = disk.usedBytes + room;
      let isWritten = true;
      for (let batch = 0; batch < 6; batch++) {
        append(log);
        isWritten = await log.writePendingAsyncOrKeep();
      }
      expect([isWritten, log.logEndOffset, log.isOffline]).toEqual([false, 18, false]);
      disk.bytesMax = Number.POSITIVE_INFINITY;
      expect([await log.writePendingAsyncOrKeep(), log.writtenEndOffset]).toEqual([true, 18]);
      expect(servedRecords(log).map(({ offset }) => offset)).toEqual(offsets);
      disk.crash();
      const again = (await open(disk)).log(place(0))!;
      expect(servedRecords(again).map(({ offset }) => offset)).toEqual(offsets);
    }
  });
});

describe("group commit", () => {
  test("acknowledges nothing that is not on the device, and all of a turn with one sync", async () => {
    const syncs: string[] = [];
    const disk = new FaultyDisk({
      onOperation: (operation, path) => {
        if (operation === "sync" && path.endsWith(".log")) syncs.push(path);
      },
    });
    const manager = await open(disk, { isGroupCommit: true });
    const log = manager.getOrCreate(place(0), { topicId: null });
    for (let index = 0; index < 5; index++) append(log, 2);
    log.writePending();
    expect(log.setHighWatermark(10 as Offset)).toBe(0);
    expect([log.writtenEndOffset, log.awaitsCommit, log.hasPending]).toEqual([0, true, false]);
    await log.commitAsync();
    expect([log.writtenEndOffset, log.awaitsCommit, syncs.length]).toEqual([10, false, 1]);
    expect(log.setHighWatermark(10 as Offset)).toBe(10);
    append(log);
    log.writePending();
    expect(log.setHighWatermark(13 as Offset)).toBe(10);
    disk.crash({ writes: "all", names: "all" });
    const again = await open(disk, { isGroupCommit: true });
    expect(again.log(place(0))!.writtenEndOffset).toBe(10);
  });

  test("what an earlier process left in the page cache is brought to the device by the start", async () => {
    const disk = new FaultyDisk();
    const log = (await open(disk)).getOrCreate(place(0), { topicId: null });
    append(log);
    log.writePending();
    disk.crash();
    const manager = await open(disk, { isGroupCommit: true });
    expect(manager.log(place(0))!.writtenEndOffset).toBe(3);
    disk.crash({ writes: "all", names: "all" });
    expect((await open(disk)).log(place(0))!.logEndOffset).toBe(3);
  });

  test("what a failed sync left in the page cache alone is on the device once a later process has acknowledged more", async () => {
    const disk = new FaultyDisk();
    const log = (await open(disk, { isGroupCommit: true })).getOrCreate(place(0), { topicId: null });
    append(log);
    log.writePending();
    disk.failNext("sync", /\.log$/, "EIO");
    await expect(log.commitAsync()).rejects.toMatchObject({ code: "EIO" } satisfies Partial<DiskError>);
    // Restarts only the process, not the machine: the page cache still has the records.
    disk.crash();
    const again = (await open(disk, { isGroupCommit: true })).log(place(0))!;
    append(again);
    again.writePending();
    await again.commitAsync();
    expect(again.writtenEndOffset).toBe(6);
    disk.crash({ writes: "all", names: "all" });
    expect((await open(disk)).log(place(0))!.logEndOffset).toBe(6);
  });

  test("a failed sync is a failed append", async () => {
    const disk = new FaultyDisk();
    const log = (await open(disk, { isGroupCommit: true })).getOrCreate(place(0), { topicId: null });
    append(log);
    log.writePending();
    disk.failNext("sync", /\.log$/, "ENOSPC");
    await expect(log.commitAsync()).rejects.toMatchObject({ code: "ENOSPC" } satisfies Partial<DiskError>);
    expect([log.isOffline, log.writtenEndOffset]).toEqual([true, 0]);
  });
});

describe("records that require a sync", () => {
  async function withDurableBatch(options = {}) {
    const disk = new FaultyDisk();
    const log = (await open(disk, options)).getOrCreate(place(0), { topicId: null });
    append(log);
    append(log);
    log.requireSync(3 as Offset);
    append(log);
    log.writePending();
    return { disk, log };
  }

  test("hold back themselves and later records until the device has them", async () => {
    const { disk, log } = await withDurableBatch();
    log.requireSync(6 as Offset);
    expect([log.writtenEndOffset, log.awaitsCommit]).toEqual([3, true]);
    await log.commitAsync();
    append(log);
    log.writePending();
    expect([log.writtenEndOffset, log.awaitsCommit]).toEqual([12, false]);
    disk.crash({ writes: "all", names: "all" });
    expect((await open(disk)).log(place(0))!.logEndOffset).toBe(9);
  });

  test("do not wait if the broker's setting is off", async () => {
    const { log } = await withDurableBatch({ syncsOnlyReplica: false });
    expect([log.writtenEndOffset, log.awaitsCommit]).toEqual([9, false]);
  });
});

describe("preallocate", () => {
  test("gives the segment that is written to its full length, and takes back what is left at a roll and a stop", async () => {
    const disk = new FaultyDisk();
    const config = { preallocate: true, segmentBytes: 4096 };
    const size = (base: number): number => disk.status(`/one/t-0/${String(base).padStart(20, "0")}.log`)!.sizeBytes;
    const manager = await open(disk, {}, config);
    const log = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
    append(log);
    log.writePending();
    expect(size(0)).toBe(4096);
    log.roll();
    append(log);
    log.writePending();
    expect([size(0), size(3)]).toEqual([log.forCleaner.segments[0]!.writtenBytes, 4096]);
    const expected = servedRecords(log);
    disk.crash();
    const killed = await open(disk, {}, config);
    expect(servedRecords(killed.log(place(0))!)).toEqual(expected);
    append(killed.log(place(0))!);
    await killed.close({ brokerEpoch: 1 });
    expect(size(3)).toBe(2 * size(0));
    expect((await open(disk, {}, config)).log(place(0))!.logEndOffset).toBe(9);
  });
});

test("after a loss of power a log that was cut and went on has nothing back of what was cut off", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const disk = new FaultyDisk({ seed });
    const world = logWorld({}, disk);
    const log = world.create();
    const write = (value: string, leaderEpoch: number): void => {
      log.append(batchOf([{ value }]), asClient(world, { leaderEpoch }));
      log.writePending();
    };
    for (let index = 0; index < 40; index++) write(`old ${index % 10}`, 0);
    log.flush();
    log.truncateTo(10 as Offset);
    for (let index = 0; index < 30; index++) write(`new ${index % 10}`, 1);
    disk.crash({ writes: "any" });
    const returned = servedRecords(world.load()).filter(({ offset, value }) => offset >= 10 && value.startsWith("old"));
    expect([seed, returned]).toEqual([seed, []]);
  }
});

test("a loss of power right after a clean stop leaves what readers of committed records pass over", async () => {
  const disk = new FaultyDisk();
  const manager = await open(disk);
  const log = manager.getOrCreate(place(0), { topicId: null, directory: "/one" });
  const producer = { producerId: 7, producerEpoch: 0, transactional: true };
  const how = { origin: "coordinator", leaderEpoch: 0, nowMs } as const;
  expect(log.append(plainBatch(2, nowMs, { ...producer, baseSequence: 0 }), how).kind).toBe("appended");
  const marker = new RecordBatchBuilder();
  marker.append(nowMs, controlKey("abort"), endTxnMarkerValue(0));
  expect(log.append(marker.build({ ...producer, control: true }), how).kind).toBe("appended");
  log.writePending();
  const reported = log.abortedTransactions(0 as Offset, 3 as Offset);
  expect(reported).toHaveLength(1);
  await manager.close({ brokerEpoch: 1 });
  disk.crash({ writes: "all", names: "all" });
  const again = (await open(disk)).log(place(0))!;
  expect(again.abortedTransactions(0 as Offset, 3 as Offset)).toEqual(reported);
});

describe("while a flush in the background syncs the indexes of closed segments", () => {
  /** Opens a log with several segments. Calls `change` when the flush is about to sync the first index. */
  async function withFlush(
    change: (manager: LogManager, log: PartitionLog) => void,
  ): Promise<[FaultyDisk, LogManager]> {
    let isDone = false;
    const disk = new FaultyDisk({
      async later(operation, path) {
        if (operation !== "sync" || !path.endsWith(".index") || isDone) return;
        isDone = true;
        change(manager, log);
      },
    });
    const manager = await open(disk, { directories: ["/one"] }, { segmentBytes: 300 });
    const log = manager.getOrCreate(place(0), { topicId: null });
    for (let batch = 0; batch < 12; batch++) append(log);
    log.writePending();
    await log.flushAsync();
    expect(isDone).toBe(true);
    return [disk, manager];
  }

  test("the topic may be deleted, and other topics in the directory go on", async () => {
    const [, manager] = await withFlush((logs) => logs.delete(place(0)));
    expect(manager.directories.map(({ isOffline }) => isOffline)).toEqual([false]);
    append(manager.getOrCreate(place(1), { topicId: null }));
  });

  test("the log may be truncated, and the records that come in the place of the old ones count as flushed only when they are", async () => {
    const [disk, manager] = await withFlush((_, log) => {
      log.truncateTo(3 as Offset);
      for (let batch = 0; batch < 11; batch++) append(log, 2);
      log.writePending();
    });
    const { recoveryPoint } = manager.log(place(0))!;
    expect(recoveryPoint).toBeGreaterThan(3);
    disk.crash({ writes: "all", names: "all" });
    const again = (await open(disk, { directories: ["/one"] })).log(place(0))!;
    expect(again.logEndOffset).toBeGreaterThanOrEqual(recoveryPoint);
  });
});

test.each([0, 3, 6])("a power loss right after a truncation to %i brings no later segment back", async (offset) => {
  const disk = new FaultyDisk({ seed: 1 });
  const manager = await open(disk, { directories: ["/one"] });
  const log = manager.getOrCreate(place(0), { topicId: null });
  for (let count = 1; count <= 6; count++) {
    append(log);
    if (count % 2 === 0) log.roll();
  }
  log.writePending();
  log.flush();
  await manager.checkpointTick();
  log.truncateTo(offset as Offset);
  disk.crash({ writes: "none", names: "all" });
  const recovered = (await open(disk, { directories: ["/one"] })).getOrCreate(place(0), { topicId: null });
  expect(recovered.logEndOffset).toBe(offset);
  expect(servedRecords(recovered)).toHaveLength(offset);
});
