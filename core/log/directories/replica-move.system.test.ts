// Tests how a replica moves to another directory while it is written to or truncated, and across restarts, crashes and device failures.

import { FaultyDisk } from "@blumfeld/host/simulated";
import { servedRecords } from "@blumfeld/testing/support/log/crash-run.ts";
import { manualTimers, plainBatch, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { describe, expect, test } from "vitest";
import { seededRandom } from "../../base/index.ts";
import { type Offset, partitionIndexOf } from "../../model/index.ts";
import { throttleLookMs } from "../cleaner/pace.ts";
import { LogManager, type LogManagerOptions, logConfigDefaults, type PartitionLog } from "../index.ts";

const nowMs = 1_700_000_000_000;
const place = { topic: "t", partition: partitionIndexOf(0) };

function open(disk: FaultyDisk, options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  return LogManager.open({
    disk,
    clock: { wallMs: () => nowMs, monotonicMs: () => performance.now() },
    timers: {
      ...manualTimers(),
      after: (ms, callback) => {
        const timer = setTimeout(callback, Math.min(ms, 5));
        return { cancel: () => clearTimeout(timer) };
      },
    },
    random: seededRandom(1),
    logger: quietLogger,
    directories: ["/one", "/two"],
    configOf: () => ({ ...logConfigDefaults, segmentBytes: 3000, fileDeleteDelayMs: 0 }),
    ...options,
  });
}

function append(log: PartitionLog, batches: number, producer = false): void {
  for (let index = 0; index < batches; index++) {
    const sequence = log.activeProducers()[0]?.lastSequence ?? -1;
    const options = producer ? { producerId: 5, producerEpoch: 0, baseSequence: sequence + 1 } : {};
    expect(log.append(plainBatch(3, nowMs, options), { origin: "client", leaderEpoch: 2, nowMs }).kind).toBe(
      "appended",
    );
  }
  log.writePending();
  log.setHighWatermark(log.writtenEndOffset);
}

/** Waits until the copy in `/two` has its first bytes. */
async function untilCopying(disk: FaultyDisk): Promise<void> {
  const hasBytes = (folder: string): boolean =>
    disk
      .listDirectory(folder)
      .some(({ name }) => name.endsWith(".log") && disk.status(`${folder}/${name}`)!.sizeBytes > 0);
  while (!disk.listDirectory("/two").some(({ name }) => name.endsWith("-future") && hasBytes(`/two/${name}`)))
    await new Promise((resolve) => setImmediate(resolve));
}

const slowDisk = () => new FaultyDisk({ later: () => letTimePass(1, "the disk is slow") });

async function settled(manager: LogManager): Promise<void> {
  while ([...manager.replicaMoves()].length > 0) await new Promise((resolve) => setTimeout(resolve, 2));
}

describe("a replica that moves", () => {
  test("of a tiered topic takes along what is here, and where the log begins in remote storage", async () => {
    const tiered = { remoteStorageEnable: true, localRetentionBytes: 1_000, retentionMs: -1, segmentBytes: 3000 };
    const configOf = () => ({ ...logConfigDefaults, ...tiered, fileDeleteDelayMs: 0 });
    const manager = await open(new FaultyDisk(), { configOf });
    const first = manager.getOrCreate(place, { topicId: null, directory: "/one" });
    append(first, 100, true);
    first.noteTiered(200 as Offset);
    first.deleteOldSegments(nowMs);
    const { leaderEpochs, localLogStartOffset } = first;
    expect(localLogStartOffset).toBeGreaterThan(100);
    manager.moveReplica(place, "/two");
    await settled(manager);
    const log = manager.log(place)!;
    expect(log.directory).toBe("/two");
    expect(log).toMatchObject({ logStartOffset: 0, localLogStartOffset, logEndOffset: 300, leaderEpochs });
    append(log, 1, true);
    await manager.close({ brokerEpoch: 1 });
  });

  test("takes everything along, while it is written to", async () => {
    const disk = slowDisk();
    const moved: PartitionLog[] = [];
    const manager = await open(disk, { onMoved: (_previous, next) => moved.push(next) });
    const first = manager.getOrCreate(place, { topicId: "AAAAAAAAAAAAAAAAAAAAAg" as never, directory: "/one" });
    first.assignLeaderEpoch(2, 0 as Offset);
    append(first, 200, true);
    manager.moveReplica(place, "/two");
    expect([...manager.replicaMoves()].map(({ lag }) => lag)).toEqual([600]);
    for (let round = 0; round < 5; round++) {
      append(first, 3, true);
      await letTimePass(1, "the move copies between the appends");
    }
    const expected = servedRecords(first);
    await settled(manager);
    const log = manager.log(place)!;
    expect(moved).toEqual([log]);
    expect([log.directory, log.path]).toEqual(["/two", "/two/t-0"]);
    expect(servedRecords(log)).toEqual(expected);
    expect([log.highWatermark, log.topicId, log.latestLeaderEpoch]).toEqual([645, first.topicId, 2]);
    // The producer can continue after the move. If it repeats its last batches, they are recognised as duplicates.
    const again = plainBatch(3, nowMs, { producerId: 5, producerEpoch: 0, baseSequence: 642 });
    expect(log.append(again, { origin: "client", leaderEpoch: 2, nowMs })).toMatchObject({ kind: "duplicate" });
    append(log, 1, true);
    await manager.close({ brokerEpoch: 1 });
    const restarted = await open(disk);
    expect(restarted.log(place)).toMatchObject({ directory: "/two", logEndOffset: 648 });
    await restarted.removalTick();
    expect(disk.listDirectory("/one").filter(({ isDirectory }) => isDirectory)).toEqual([]);
    await restarted.close({ brokerEpoch: 1 });
  });

  test("starts over when the log is cut meanwhile", async () => {
    const disk = slowDisk();
    const manager = await open(disk);
    const log = manager.getOrCreate(place, { topicId: null, directory: "/one" });
    append(log, 100);
    manager.moveReplica(place, "/two");
    await untilCopying(disk);
    log.truncateTo(30 as Offset);
    append(log, 10);
    const expected = servedRecords(log);
    await settled(manager);
    expect(manager.log(place)!.directory).toBe("/two");
    expect(servedRecords(manager.log(place)!)).toEqual(expected);
    await manager.close({ brokerEpoch: 1 });
  });

  test("stays where it is when one of its closed segments is damaged", async () => {
    const disk = new FaultyDisk();
    const manager = await open(disk);
    const log = manager.getOrCreate(place, { topicId: null, directory: "/one" });
    append(log, 100);
    const { log: file } = log.forCleaner.segments[1]!;
    file.write([Buffer.alloc(4, 0xff)], 8);
    manager.moveReplica(place, "/two");
    await settled(manager);
    expect(manager.log(place)).toMatchObject({ directory: "/one", logEndOffset: 300, isOffline: false });
    await manager.close({ brokerEpoch: 1 });
  });

  test("goes on after a restart, stays where it was when the other device fails, and can be called back", async () => {
    const disk = slowDisk();
    const manager = await open(disk, { moveBytesPerSecond: () => 10 });
    append(manager.getOrCreate(place, { topicId: null, directory: "/one" }), 100);
    manager.moveReplica(place, "/two");
    await untilCopying(disk);
    await manager.close({ brokerEpoch: 1 });
    expect(disk.listDirectory("/two").some(({ name }) => name.endsWith("-future"))).toBe(true);
    const again = await open(disk);
    await expect.poll(() => again.log(place)!.directory).toBe("/two");
    await settled(again);
    expect(again.log(place)).toMatchObject({ directory: "/two", logEndOffset: 300 });
    disk.failNext("write", /^\/one\/.*future.*\.log$/, "EIO");
    again.moveReplica(place, "/one");
    await settled(again);
    expect(again.log(place)!.directory).toBe("/two");
    expect(again.directories.map(({ isOffline }) => isOffline)).toEqual([true, false]);
    await again.close({ brokerEpoch: 1 });
    const third = await open(disk, { moveBytesPerSecond: () => 10 });
    third.moveReplica(place, "/one");
    third.moveReplica(place, "/two");
    await settled(third);
    expect(third.log(place)).toMatchObject({ directory: "/two", logEndOffset: 300 });
    third.moveReplica(place, "/one");
    third.delete(place);
    await settled(third);
    await third.close({ brokerEpoch: 1 });
  });

  test("hears of another bound at once, and keeps no stop waiting", async () => {
    let bytesPerSecond = 1;
    let throttledCount = 0;
    const timers = {
      ...manualTimers(),
      after: (ms: number, callback: () => void) => {
        if (ms === throttleLookMs) throttledCount++;
        const timer = setTimeout(callback, ms);
        return { cancel: () => clearTimeout(timer) };
      },
    };
    const manager = await open(new FaultyDisk(), { timers, moveBytesPerSecond: () => bytesPerSecond });
    append(manager.getOrCreate(place, { topicId: null, directory: "/one" }), 100);
    manager.moveReplica(place, "/two");
    await expect.poll(() => throttledCount).toBeGreaterThan(0);
    expect([...manager.replicaMoves()]).toHaveLength(1);
    bytesPerSecond = Number.POSITIVE_INFINITY;
    await settled(manager);
    expect(manager.log(place)!.directory).toBe("/two");
    bytesPerSecond = 1;
    throttledCount = 0;
    manager.moveReplica(place, "/one");
    await expect.poll(() => throttledCount).toBeGreaterThan(0);
    // At one byte per second the move would take hours, so `close` must end it.
    await manager.close({ brokerEpoch: 1 });
  });

  test("is whole in one directory after a crash at any step", async () => {
    for (let steps = 5; steps < 400; steps += 7) {
      const disk = new FaultyDisk({ seed: steps });
      const manager = await open(disk);
      const log = manager.getOrCreate(place, { topicId: null, directory: "/one" });
      append(log, 40);
      log.flush();
      await manager.checkpointTick();
      disk.stopAfter(steps);
      try {
        manager.moveReplica(place, "/two");
        for (let turn = 0; turn < 40 && !disk.hasStopped; turn++) await new Promise(setImmediate);
        await settled(manager);
      } catch {
        // This error is expected: the simulated disk has stopped.
      }
      await manager.cleaner.stop();
      disk.crash({ writes: "any", names: "tail" });
      const again = await open(disk);
      expect(again.log(place)?.logEndOffset, `after ${steps} operations`).toBe(120);
      expect(servedRecords(again.log(place)!).length).toBe(120);
      await settled(again);
      await again.close({ brokerEpoch: 1 });
    }
  }, 30_000);
});
