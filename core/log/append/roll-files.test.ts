// Tests a roll on the thread pool. Something else happens to the log before each of the roll's calls in turn.
import { MemoryDisk } from "@blumfeld/host/disk";
import { asClient, type LogWorld, logWorld, plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Disk } from "../../base/index.ts";
import type { PartitionLog } from "../index.ts";

const folder = "/data/topic-0";

/** The batch with offset 3 waits to be written as the first of a new segment. */
function rolledLog(): { readonly world: LogWorld; readonly log: PartitionLog } {
  const world = logWorld({ indexIntervalBytes: 1 }, new MemoryDisk());
  const log = world.create();
  for (let count = 0; count < 4; count++) {
    if (count === 3) log.roll();
    log.append(plainBatch(1, 1000 + count, { producerId: 7, producerEpoch: 0, baseSequence: count }), asClient(world));
    if (count < 3) log.writePending();
  }
  return { world, log };
}

function filesOf(disk: Disk): Record<string, string> {
  const names = disk.listDirectory(folder).map(({ name }) => name);
  return Object.fromEntries(names.map((name) => [name, disk.readFile(`${folder}/${name}`).toString("hex")]));
}

/** Calls `work` when this call has been handed to the thread pool, but has not run yet. */
function beforeCall(disk: Disk, number: number, work: () => void): void {
  const { openAsync, renameAsync } = disk;
  let count = 0;
  const queue = async (): Promise<void> => {
    await Promise.resolve();
    if (count++ === number) work();
  };
  disk.openAsync = (path, mode) => queue().then(() => openAsync.call(disk, path, mode));
  disk.renameAsync = (from, to) => queue().then(() => renameAsync.call(disk, from, to));
}

/** The segment and the snapshot are created and renamed, and two indexes are opened. */
const calls = [0, 1, 2, 3, 4, 5];

const meanwhile: Readonly<Record<string, (log: PartitionLog) => void>> = {
  "a write on the event loop": (log) => log.writePending(),
  "a flush": (log) => log.flush(),
  "a reader that opens the new segment": (log) => void log.forCleaner.active.log,
};

test.each(Object.keys(meanwhile).flatMap((name) => calls.map((call) => [name, call] as const)))(
  "despite %s before call %i, the files are those of a roll on the event loop",
  async (name, call) => {
    const plain = rolledLog();
    const { log, world } = rolledLog();
    plain.log.writePending();
    let isReached = false;
    beforeCall(world.disk, call, () => {
      isReached = true;
      meanwhile[name]!(log);
    });
    await log.writePendingAsync();
    for (const each of [plain.log, log]) each.flush();
    expect([isReached, filesOf(world.disk)]).toEqual([true, filesOf(plain.world.disk)]);
  },
);

test.each(calls)("a topic that is created again before call %i gets nothing of the old log", async (call) => {
  const { log, world } = rolledLog();
  beforeCall(world.disk, call, () => {
    log.renameFolder(`${folder}-delete`);
    log.release();
    world.create();
  });
  await expect(log.writePendingAsync()).rejects.toMatchObject({ code: "EBADF" });
  const strays = Object.entries(filesOf(world.disk)).filter(([name, bytes]) => bytes !== "" || !name.endsWith("index"));
  expect([strays, log.isOffline, log.hasPending]).toEqual([[], false, false]);
});
