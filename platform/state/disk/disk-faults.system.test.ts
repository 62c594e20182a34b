// Tests a store whose process is killed, or whose disk fails, at each single operation on the disk in turn. Nothing that was committed may be lost.
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import type { StateStore } from "../base/store.ts";
import { StateWriteError } from "../base/write-error.ts";
import { openDiskStore } from "./open-disk-store.ts";

const commitCount = 20;
const input = "input";
const open = (disk: FaultyDisk): StateStore => openDiskStore("state", { disk, memtableBytes: 400 });
const keyOf = (number: number): Buffer => Buffer.from(`key ${number % 17}`);
const formatEntries = (store: StateStore): string =>
  [...store.range()].map(({ key, value }) => `${key}=${value}`).join(" ");

/** Makes the changes of one commit: new values, a deleted key, and now and then a deleted range. */
function change(store: StateStore, commit: number): void {
  for (const step of [0, 1, 2]) store.put(keyOf(commit * 5 + step), Buffer.from(`value ${commit}.${step}`));
  store.delete(keyOf(commit * 3));
  if (commit % 7 === 0) store.deleteRange({ from: Buffer.from("key 1"), to: Buffer.from("key 14") });
  store.commit(new Map([[input, commit]]));
}

/** The contents after each commit, as a store on a faultless disk has them. The first is that of an empty store. */
const contents = [""];
{
  const store = open(new FaultyDisk());
  for (let commit = 1; commit <= commitCount; commit++) {
    change(store, commit);
    contents.push(formatEntries(store));
  }
}

/** Commits until the disk fails. Returns the last commit that has succeeded. */
function run(disk: FaultyDisk, from = 0): number {
  let done = from;
  try {
    const store = open(disk);
    done = store.offsets().get(input) ?? 0;
    for (let commit = done + 1; commit <= commitCount; commit++) {
      change(store, commit);
      done = commit;
    }
  } catch (error) {
    if (!(error instanceof StateWriteError) && !disk.hasStopped && !/ENOSPC|EIO/.test(String(error))) throw error;
  }
  return done;
}

/** Opens the store as a new process does, and compares it with what was committed. The commit that was in progress may be there or not, but only as a whole. */
function check(disk: FaultyDisk, done: number): void {
  const after = open(disk);
  const offset = after.offsets().get(input) ?? 0;
  expect([done, done + 1]).toContain(offset);
  expect(formatEntries(after)).toBe(contents[offset]);
}

test("the process is killed at any operation on the disk, and again while the store is opened", () => {
  for (let operations = 1, isOver = false; !isOver; operations++) {
    const disk = new FaultyDisk();
    disk.stopAfter(operations);
    const done = run(disk);
    isOver = !disk.hasStopped;
    disk.crash();
    disk.stopAfter(operations % 13);
    const later = Math.max(done, run(disk, done));
    disk.crash();
    check(disk, later);
  }
});

test("the power fails at any operation, and a store that is the only copy has at least what was flushed", async () => {
  for (let operations = 1, isOver = false; !isOver; operations++) {
    const disk = new FaultyDisk({ seed: operations });
    const openOnly = () => openDiskStore("state", { disk, memtableBytes: 400, isOnlyCopy: true });
    disk.makeDirectory("state");
    disk.syncDirectory(".");
    disk.stopAfter(operations);
    let flushed = 0;
    try {
      const store = openOnly();
      for (let commit = 1; commit <= commitCount; commit++) {
        change(store, commit);
        if (commit % 3 > 0) continue;
        await store.flush();
        flushed = commit;
      }
    } catch (error) {
      if (!disk.hasStopped) throw error;
    }
    isOver = !disk.hasStopped;
    disk.crash({ writes: "any", names: "any" });
    if (flushed === 0) continue;
    for (const again of [1, 2]) {
      const store = openOnly();
      const offset = store.offsets().get(input) ?? 0;
      expect(offset, `operation ${operations}, opened ${again} times`).toBeGreaterThanOrEqual(flushed);
      expect(formatEntries(store)).toBe(contents[offset]);
      await store.close();
    }
  }
});

test("the disk is full at any size", () => {
  for (let bytesMax = 200, isOver = false; !isOver; bytesMax += 97) {
    const disk = new FaultyDisk({ bytesMax });
    const done = run(disk);
    isOver = done === commitCount;
    disk.bytesMax = Number.POSITIVE_INFINITY;
    check(disk, done);
    expect(run(disk, done)).toBe(commitCount);
  }
});
