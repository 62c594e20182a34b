import { MemoryDisk } from "@blumfeld/host/disk";
import { manualTimers, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import { DiskError } from "../../base/index.ts";
import { offsetFileName } from "../../log/index.ts";
import { Lineage } from "../base/lineage.ts";
import { readCommitMark } from "../storage/commit-mark.ts";
import { MetadataHealer } from "./metadata-healer.ts";

const segment = `/log/${offsetFileName(0, ".log")}`;
const settled = () => new Promise(setImmediate);

/** The node has applied five of its seven records. */
function healing(isIncomplete = false) {
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  const lineage = new Lineage();
  lineage.add({ epoch: 2, startOffset: 0, endOffset: 5, crc: 1, timestampMs: 1 });
  lineage.commit(isIncomplete ? 9 : 5);
  const core = {
    isIncomplete,
    isRunning: true,
    lineage,
    run: (work: () => void) => work(),
    feed: { nextOffset: 5 },
    log: { path: "/log", logEndOffset: 7, segmentBaseOffsets: [0], roll: vi.fn() },
    syncer: { write: vi.fn() },
    memory: { mark: { lineage } },
    keeper: { has: () => false, writeNow: vi.fn(async () => true), startAt: vi.fn(() => true) },
    scrubber: { checkSnapshot: vi.fn(async () => true) },
    options: { disk, timers: manualTimers(), logger: quietLogger, clock: { wallMs: () => 1 } },
  };
  return { core, disk, healer: new MetadataHealer(core as never) };
}

test("the log is removed only when its snapshot is written and has been checked", async () => {
  const { core, healer } = healing();
  const retry = () => {
    core.options.timers.advance(1000);
    return settled();
  };
  core.keeper.writeNow.mockRejectedValueOnce(new DiskError("ENOSPC", "/log", "write")).mockResolvedValueOnce(false);
  core.scrubber.checkSnapshot.mockResolvedValueOnce(false);
  for (const offset of [4, 2]) healer.onDamagedLog(segment, offset);
  await settled();
  await retry();
  await retry();
  expect(core.keeper.startAt).not.toHaveBeenCalled();
  await retry();
  expect([healer.isWhole, healer.damage]).toMatchObject([
    false,
    [{ startOffset: 4, endOffset: 7, state: "repairing" }],
  ]);
  expect([core.log.roll.mock.calls.length, core.syncer.write.mock.calls.length]).toEqual([2, 2]);
  core.log.segmentBaseOffsets = [7];
  await retry();
  await retry();
  expect([healer.isWhole, healer.damage]).toMatchObject([true, [{ state: "repaired" }]]);
  expect(core.keeper.startAt.mock.calls).toEqual(Array(2).fill([{ endOffset: 5, epoch: 2 }]));
});

test("damage in a record that is not applied stops the node, which remembers that it had the record", () => {
  const { disk, healer } = healing();
  expect(() => healer.onDamagedLog(segment, 5)).toThrow(`${segment} is damaged at offset 5`);
  expect(readCommitMark(disk, "/log")).toMatchObject({ storedEnd: 7 });
});

test.each([{ isRunning: false }, { feed: { nextOffset: 0 } }])("a node with %j writes no snapshot", async (more) => {
  const { core, healer } = healing();
  Object.assign(core, more);
  healer.onDamagedSnapshot("/log/old", { endOffset: 3, epoch: 2 });
  await healer.close();
  expect([core.keeper.writeNow.mock.calls, healer.damage]).toMatchObject([[], [{ startOffset: 0, endOffset: 3 }]]);
});

test("what a start has lost waits until the node has caught up", () => {
  const { core, healer } = healing(true);
  expect([healer.isWhole, healer.damage]).toMatchObject([false, [{ startOffset: 7, endOffset: 9, state: "waiting" }]]);
  core.isIncomplete = false;
  expect([healer.isWhole, healer.damage]).toMatchObject([true, [{ state: "repaired" }]]);
});
