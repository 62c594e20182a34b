import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test, vi } from "vitest";
import { DiskError } from "../../base/index.ts";
import { Lineage } from "../base/lineage.ts";
import { readCommitMark } from "../storage/commit-mark.ts";
import { CommitMemory } from "./commit-memory.ts";

const settled = () => new Promise((resolve) => setImmediate(resolve));

function remembering(isController = true) {
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  const pauses: (() => void)[] = [];
  const cancel = vi.fn();
  const after = (_ms: number, end: () => void) => {
    pauses.push(end);
    return { cancel };
  };
  const core = {
    epoch: 3,
    isIncomplete: false,
    isRunning: true,
    failure: null,
    fail: vi.fn(),
    lineage: new Lineage(),
    peerIds: [2],
    log: { path: "/log", logEndOffset: 9 },
    syncer: { syncedOffset: 7, sync: vi.fn(async () => {}) },
    stateWriter: { unfinished: Promise.resolve() },
    options: { disk, isController, timers: { after }, logger: { warn: vi.fn() } },
  };
  const memory = new CommitMemory(core as never, 2);
  const commit = (endOffset: number) => {
    core.lineage.commit(endOffset);
    memory.store();
    return settled();
  };
  const storedEnd = () => {
    const mark = readCommitMark(disk, "/log");
    return typeof mark === "string" ? null : mark.storedEnd;
  };
  return { cancel, commit, core, disk, memory, pauses, storedEnd };
}

test.each([true, false])("the mark claims only what is committed and synced (controller: %s)", async (isController) => {
  const { commit, core, memory, pauses, storedEnd } = remembering(isController);
  expect([memory.hasWritten, memory.mark.storedEnd]).toEqual([false, 2]);
  await commit(5);
  await commit(20);
  expect([memory.hasWritten, storedEnd()]).toEqual([true, 5]);
  for (const pauseCount of [1, 0]) {
    pauses.pop()!();
    await settled();
    expect([storedEnd(), pauses.length]).toEqual([7, pauseCount]);
  }
  expect(core.syncer.sync).toHaveBeenCalledTimes(isController ? 2 : 0);
  await memory.storeLast();
  expect(storedEnd()).toBe(9);
});

test("a write waits for the vote's, and a stop waits for the write", async () => {
  const { commit, core, memory, pauses, storedEnd } = remembering();
  let finish = (): void => {};
  core.stateWriter.unfinished = new Promise((resolve) => {
    finish = resolve;
  });
  await commit(4);
  await commit(5);
  expect(storedEnd()).toBeNull();
  core.isRunning = false;
  finish();
  await memory.stop();
  expect(storedEnd()).toBe(4);
  await commit(6);
  expect([storedEnd(), pauses]).toEqual([4, []]);
});

test("a node that is empty or has failed leaves no last mark", async () => {
  const { cancel, commit, core, memory, storedEnd } = remembering();
  await memory.storeLast();
  expect(storedEnd()).toBeNull();
  await commit(20);
  Object.assign(core, { failure: new Error("failed") });
  await memory.stop();
  await memory.storeLast();
  expect([storedEnd(), cancel.mock.calls.length]).toEqual([7, 1]);
});

test("a failing disk is reported once for each outage, and a bug ends the node", async () => {
  const { core, disk, memory } = remembering();
  core.lineage.commit(5);
  const full = new DiskError("ENOSPC", "/log", "sync");
  const bug = new Error("bug");
  const sync = vi.spyOn(disk, "syncDirectoryAsync");
  for (const error of [full, full, null, full, bug]) {
    if (error !== null) sync.mockRejectedValueOnce(error);
    await memory.storeLast();
  }
  expect([core.options.logger.warn.mock.calls.length, core.fail.mock.calls]).toEqual([2, [[bug]]]);
});
