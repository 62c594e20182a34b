// Tests which folders a flush syncs. A synced file is lost in a power failure unless its name is synced too.
import { FaultyDisk } from "@blumfeld/host/simulated";
import { asClient, logWorld, manualTimers, plainBatch, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import { seededRandom } from "../../base/index.ts";
import type { TopicPartition } from "../../model/index.ts";
import { LogManager, logConfigDefaults, type PartitionLog } from "../index.ts";

const world = logWorld();

async function openLog(disk: FaultyDisk): Promise<PartitionLog> {
  const manager = await LogManager.open({
    disk,
    clock: { wallMs: () => 1_700_000_000_000, monotonicMs: () => 0 },
    timers: manualTimers(),
    random: seededRandom(3),
    logger: quietLogger,
    directories: ["/one"],
    configOf: () => logConfigDefaults,
  });
  return manager.getOrCreate({ topic: "t", partition: 0 } as TopicPartition, { topicId: null });
}

function append(log: PartitionLog): void {
  log.append(plainBatch(2), asClient(world));
  log.writePending();
}

test.each(["flush", "flushAsync"] as const)(
  "%s saves the names of a new folder and of a later segment",
  async (flush) => {
    const disk = new FaultyDisk({ seed: 1 });
    const log = await openLog(disk);
    append(log);
    await log[flush]();
    log.roll();
    append(log);
    await log[flush]();
    disk.crash({ writes: "all", names: "all" });
    expect((await openLog(disk)).logEndOffset).toBe(4);
  },
);

test("flushAsync syncs no folder on the event loop", async () => {
  const disk = new FaultyDisk({ seed: 2 });
  const log = await openLog(disk);
  append(log);
  const onThreadPool = vi.spyOn(disk, "syncDirectoryAsync");
  // The simulated disk calls this for both kinds of sync.
  const all = vi.spyOn(disk, "syncDirectory");
  await log.flushAsync();
  expect(log.recoveryPoint).toBe(2);
  expect(onThreadPool.mock.calls).toEqual([["/one"], ["/one/t-0"]]);
  expect(all.mock.calls).toEqual(onThreadPool.mock.calls);
});

test.each(["flush", "flushAsync"] as const)(
  "%s syncs the epochs that were written before the first record",
  async (flush) => {
    const disk = new FaultyDisk({ seed: 4 });
    const log = await openLog(disk);
    log.assignLeaderEpoch(4, log.logEndOffset);
    log.writeEpochs();
    log.append(plainBatch(2), { ...asClient(world), leaderEpoch: 4 });
    log.writePending();
    await log[flush]();
    disk.crash({ writes: "all" });
    expect(disk.readFile("/one/t-0/leader-epoch-checkpoint").toString()).toBe("0\n1\n4 0\n");
  },
);

test("a flush syncs the epochs that an earlier process wrote before the first record", async () => {
  const disk = new FaultyDisk({ seed: 5 });
  const earlier = await openLog(disk);
  earlier.assignLeaderEpoch(4, earlier.logEndOffset);
  earlier.writeEpochs();
  disk.crash();
  const log = await openLog(disk);
  log.append(plainBatch(2), { ...asClient(world), leaderEpoch: 4 });
  log.writePending();
  const writes = vi.spyOn(disk, "writeFileAtomic");
  log.flush();
  expect(writes.mock.calls.map(([path]) => path)).toContain("/one/t-0/leader-epoch-checkpoint");
});

test("a log without records does not wait for the device", async () => {
  const disk = new FaultyDisk({ seed: 3 });
  const log = await openLog(disk);
  const syncs = [vi.spyOn(disk, "syncDirectory"), vi.spyOn(disk, "writeFileAtomic")];
  log.assignLeaderEpoch(4, log.logEndOffset);
  log.writeEpochs();
  log.flush();
  expect(disk.readFile("/one/t-0/leader-epoch-checkpoint").toString()).toBe("0\n1\n4 0\n");
  for (const sync of syncs) expect(sync).not.toHaveBeenCalled();
});

test("epochs that are synced are not written again, neither by the same process nor by the next", async () => {
  const disk = new FaultyDisk({ seed: 6 });
  const log = await openLog(disk);
  log.assignLeaderEpoch(4, log.logEndOffset);
  log.writeEpochs();
  log.append(plainBatch(2), { ...asClient(world), leaderEpoch: 4 });
  log.writePending();
  const writes = vi.spyOn(disk, "writeFileAtomic");
  await log.flushAsync();
  disk.crash();
  (await openLog(disk)).writeEpochs();
  expect(writes.mock.calls.map(([path]) => path)).not.toContain("/one/t-0/leader-epoch-checkpoint");
});
