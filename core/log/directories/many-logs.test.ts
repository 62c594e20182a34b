import { MemoryDisk } from "@blumfeld/host/disk";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { asClient, logWorld, manualTimers, plainBatch, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { describe, expect, test } from "vitest";
import { type Disk, DiskError, seededRandom } from "../../base/index.ts";
import type { TopicPartition } from "../../model/index.ts";
import {
  type LoadProgress,
  LogManager,
  type LogManagerOptions,
  logConfigDefaults,
  type PartitionLog,
} from "../index.ts";
import type { LogDirectory } from "./log-directory.ts";
import { closeLogs, closingLogsMax, FoldersAhead } from "./many-logs.ts";

const world = logWorld();
const nowMs = 1_700_000_000_000;

function open(disk: Disk, more: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  return LogManager.open({
    disk,
    clock: { wallMs: () => nowMs, monotonicMs: () => nowMs },
    timers: manualTimers(),
    random: seededRandom(3),
    logger: quietLogger,
    directories: ["/one"],
    configOf: () => logConfigDefaults,
    ...more,
  });
}

function logsOf(manager: LogManager, count: number): PartitionLog[] {
  return Array.from({ length: count }, (_, partition) =>
    manager.getOrCreate({ topic: "t", partition } as TopicPartition, { topicId: null }),
  );
}

/** Wraps the disk, and collects in `changes` every change below a partition's folder, but no reads. */
function recorded(disk: FaultyDisk): { disk: Disk; changes: string[] } {
  const changes: string[] = [];
  const noted = new Set(["writeFileAtomic", "syncDirectory", "syncDirectoryAsync", "rename", "removeFile"]);
  const proxy = new Proxy<Disk>(disk, {
    get(target, name: keyof Disk) {
      const method = target[name] as (...parameters: unknown[]) => unknown;
      return (...parameters: unknown[]) => {
        const isWrite = noted.has(name) || (name === "open" && parameters[1] !== "read");
        if (isWrite && String(parameters[0]).startsWith("/one/t-")) changes.push(`${name} ${String(parameters[0])}`);
        return method.apply(target, parameters);
      };
    },
  });
  return { disk: proxy, changes };
}

describe("very many logs", () => {
  test("a stop after an election, with nothing appended, writes its epochs and nothing else; they are right at the next start", async () => {
    const faulty = new FaultyDisk({ seed: 5 });
    const { changes, disk } = recorded(faulty);
    let manager = await open(disk);
    for (const log of logsOf(manager, 3)) {
      log.assignLeaderEpoch(4, log.logEndOffset);
      log.append(plainBatch(2), { ...asClient(world), leaderEpoch: 4 });
      log.writePending();
      log.setHighWatermark(log.logEndOffset);
    }
    await manager.close({ brokerEpoch: 1 });
    for (const epoch of [5, 6]) {
      manager = await open(disk);
      changes.length = 0;
      for (const log of logsOf(manager, 3)) log.assignLeaderEpoch(epoch, log.logEndOffset);
      await manager.checkpointTick();
      await manager.close({ brokerEpoch: epoch });
      // For each partition, a new leader epoch without records changes only two things on the disk, once each: the leader-epoch file is written, and the
      // partition's folder is synced. As in Kafka, the epoch is written although the next start removes it again.
      const isSync = (change: string): boolean => change.startsWith("syncDirectoryAsync");
      expect(changes.filter(isSync)).toHaveLength(3);
      expect(changes.filter((change) => !isSync(change)).length).toBeLessThanOrEqual(2 * 3);
      expect(changes.filter((change) => !isSync(change) && !change.includes("leader-epoch-checkpoint"))).toEqual([]);
    }
    faulty.crash({ writes: "all", names: "all" });
    manager = await open(disk);
    for (const log of logsOf(manager, 3)) {
      expect([log.logEndOffset, log.latestLeaderEpoch]).toEqual([2, 4]);
      log.assignLeaderEpoch(7, log.logEndOffset);
      log.append(plainBatch(1), { ...asClient(world), leaderEpoch: 7 });
      log.writePending();
    }
    await manager.close({ brokerEpoch: 7 });
    faulty.crash({ writes: "all", names: "all" });
    for (const log of logsOf(await open(disk), 3)) {
      expect([log.logEndOffset, log.latestLeaderEpoch]).toEqual([3, 7]);
      expect(log.recoveryPoint).toBe(3);
    }
  });

  test.each(["writeEpochs", "writeEpochsAsync"] as const)(
    "%s syncs the epochs of a log with records, although a roll has not made its new segment yet",
    async (write) => {
      const disk = new FaultyDisk({ seed: 7 });
      const log = logsOf(await open(disk), 1)[0]!;
      log.append(plainBatch(2), { ...asClient(world), leaderEpoch: 4 });
      log.writePending();
      log.roll();
      expect(log.forCleaner.active.isOnDisk).toBe(false);
      await log.forCleaner[write]();
      disk.crash({ writes: "all" });
      expect(disk.readFile("/one/t-0/leader-epoch-checkpoint").toString()).toBe("0\n1\n4 0\n");
    },
  );

  test("a clean stop that loses power at once loses no record, whatever was not synced", async () => {
    const disk = new FaultyDisk({ seed: 6 });
    const manager = await open(disk);
    for (const [index, log] of logsOf(manager, 2 * closingLogsMax + 1).entries()) {
      log.append(plainBatch(index + 1), asClient(world));
      log.writePending();
    }
    await manager.close({ brokerEpoch: 9 });
    disk.crash({ writes: "all", names: "all" });
    const again = await open(disk);
    expect(again.directories[0]!.previousBrokerEpoch).toBe(9);
    const ends = logsOf(again, 2 * closingLogsMax + 1).map((log) => log.logEndOffset);
    expect(ends).toEqual(ends.map((_, index) => index + 1));
  });

  test("one log that cannot be synced keeps the mark away", async () => {
    const disk = new FaultyDisk({ seed: 7 });
    const manager = await open(disk);
    for (const log of logsOf(manager, 30)) {
      log.append(plainBatch(1), asClient(world));
      log.writePending();
    }
    disk.failNext("sync", /t-17\/.*\.log$/, "EIO");
    await manager.close({ brokerEpoch: 9 });
    expect(disk.status("/one/.kafka_cleanshutdown")).toBeNull();
  });

  test("after an unclean stop they are read through several at a time, and it is known how much there is to do", async () => {
    const disk = new MemoryDisk();
    const logs = logsOf(await open(disk), 9);
    for (const log of logs) {
      for (let batch = 0; batch < 5 + log.topicPartition.partition; batch++) log.append(plainBatch(3), asClient(world));
      log.writePending();
    }
    const bytes = logs.reduce((sum, log) => sum + disk.status(`${log.path}/00000000000000000000.log`)!.sizeBytes, 0);
    const underWay = new Set<string>();
    let most = 0;
    const openFile = disk.open.bind(disk);
    disk.open = (path, mode) => {
      const file = openFile(path, mode);
      const readAsync = file.readAsync.bind(file);
      file.readAsync = async (target, position) => {
        underWay.add(path);
        most = Math.max(most, underWay.size);
        await new Promise((resolve) => setImmediate(resolve));
        underWay.delete(path);
        return readAsync(target, position);
      };
      return file;
    };
    const seen: LoadProgress[] = [];
    // The first log manager was not closed, so its lock files are still there. With `areLocksHeld`, the second manager does not try to take them.
    const parts = { areLocksHeld: true, recoveringLogsMax: 3 };
    const manager = await open(disk, { ...parts, onProgress: (progress) => seen.push(progress) });
    expect(most).toBe(3);
    expect(logsOf(manager, 9).map((log) => log.logEndOffset)).toEqual(logs.map((log) => log.logEndOffset));
    expect(seen.find(({ bytesToCheck }) => bytesToCheck > 0)).toMatchObject({ loaded: 0, total: 9, logsToCheck: 9 });
    const done = { loaded: 9, total: 9, logsToCheck: 0, checkedBytes: bytes, bytesToCheck: bytes };
    expect(seen.at(-1)).toEqual({ directory: "/one", ...done });
  });

  test("never more are closed at a time than the bound, and all have settled when it rejects", async () => {
    let underWay = 0;
    let most = 0;
    const logs = Array.from({ length: 50 }, (_, index) => ({
      isFolderNew: false,
      closeAsync: async () => {
        most = Math.max(most, ++underWay);
        await new Promise((resolve) => setImmediate(resolve));
        underWay--;
        if (index === 20) throw new DiskError("EIO", "/x", "sync");
      },
    }));
    const closing = closeLogs(new FaultyDisk({ seed: 1 }), { path: "/" } as LogDirectory, logs as never);
    await expect(closing).rejects.toThrow(DiskError);
    expect([most, underWay]).toEqual([closingLogsMax, 0]);
  });

  test("a folder is listed once, before it is asked for; one that cannot be is told to who asks", async () => {
    const disk = new FaultyDisk({ seed: 8 });
    disk.makeDirectory("/d/t-0");
    disk.makeDirectory("/d/t-0.0123456789abcdef0123456789abcdef-delete");
    disk.open("/d/t-0/a", "create").close();
    const ahead = new FoldersAhead(disk, "/d", ["t-0", "t-0.0123456789abcdef0123456789abcdef-delete", "t-1"]);
    expect(await ahead.listing(0)).toEqual([{ name: "a", isDirectory: false }]);
    expect(ahead.listing(1)).toBeUndefined();
    await expect(ahead.listing(2)).rejects.toThrow("ENOENT");
  });
});
