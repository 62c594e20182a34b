// Tests the limits of a store on disk: how much work a single write does, and how many files it keeps and leaves open. Also tests which changes a flush
// includes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DiskError } from "@blumfeld/core/base";
import { FileDisk, MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { StateDamagedError } from "../base/damaged.ts";
import { StateWriteError } from "../base/write-error.ts";
import { MemtableRoom, openDiskStore } from "./open-disk-store.ts";

const directory = "state";
const offsetAt = (offset: number) => new Map([["input", offset]]);
const keyOf = (number: number): Buffer => Buffer.from(String(number).padStart(6, "0"));
const namesOn = (disk: MemoryDisk): string[] => disk.listDirectory(directory).map(({ name }) => name);

/** Counts the bytes that are written. */
class CountingDisk extends MemoryDisk {
  written = 0;

  override writeContent(...[content, path, chunks, position]: Parameters<MemoryDisk["writeContent"]>): void {
    for (const chunk of chunks) this.written += chunk.length;
    super.writeContent(content, path, chunks, position);
  }
}

test("no single write waits for the merge of large entries", () => {
  const disk = new CountingDisk();
  const store = openDiskStore(directory, { disk, memtableBytes: 256 * 1024 });
  let most = 0;
  for (let number = 0; number < 2500; number++) {
    const before = disk.written;
    store.write([{ key: keyOf(number), value: Buffer.alloc(8000, number) }]);
    most = Math.max(most, disk.written - before);
  }
  expect(most).toBeLessThan(6_000_000);
  expect([...store.range()].length).toBe(2500);
});

test("a restore spreads its merges over its writes, and they keep up", () => {
  const disk = new CountingDisk();
  const store = openDiskStore(directory, { disk, memtableBytes: 1024 * 1024 });
  const entryCount = 1000;
  const entryBytes = 106;
  let most = 0;
  for (let piece = 0; piece < 500; piece++) {
    const before = disk.written;
    const keys = Array.from({ length: entryCount }, (_, at) => keyOf(piece * entryCount + at));
    store.restore(
      keys.map((key) => ({ key, value: Buffer.alloc(entryBytes - key.length) })),
      offsetAt(piece),
    );
    most = Math.max(most, disk.written - before);
  }
  expect(most / (entryCount * entryBytes)).toBeLessThan(40);
  expect(namesOn(disk).filter((name) => name.startsWith("run-")).length).toBeLessThan(36);
});

test("a store that is opened often keeps few logs", async () => {
  const disk = new MemoryDisk();
  for (let round = 1; round <= 50; round++) {
    const store = openDiskStore(directory, { disk, memtableBytes: 50_000 });
    expect(store.offsets().get("input") ?? 0).toBe(round - 1);
    store.write([{ key: keyOf(1), value: keyOf(round) }], offsetAt(round));
    await store.close();
  }
  expect(namesOn(disk).filter((name) => name.startsWith("log-")).length).toBeLessThan(10);
});

test("a flush includes what an earlier process committed", async () => {
  const disk = new MemoryDisk();
  openDiskStore(directory, { disk }).write([{ key: keyOf(1), value: keyOf(1) }], offsetAt(1));
  const store = openDiskStore(directory, { disk });
  store.write([{ key: keyOf(2), value: keyOf(2) }], offsetAt(2));
  await store.flush();
  disk.crash();
  const after = openDiskStore(directory, { disk });
  expect([after.offsets().get("input"), [...after.range()].length]).toEqual([2, 2]);
});

test("a flush does not include changes that wait for a commit", async () => {
  const disk = new MemoryDisk();
  const store = openDiskStore(directory, { disk });
  store.restore([{ key: keyOf(1), value: keyOf(1) }], offsetAt(1));
  store.put(keyOf(2), keyOf(2));
  await store.flush();
  const after = openDiskStore(directory, { disk });
  expect([...after.range()].length).toBe(after.offsets().get("input") ?? 0);
});

test("a commit that is much larger than a log should be goes into a run", () => {
  const disk = new MemoryDisk();
  const store = openDiskStore(directory, { disk, memtableBytes: 1 });
  const changes = [1, 2, 3].map((number) => ({ key: keyOf(number), value: Buffer.alloc(500_000, number) }));
  store.write(changes, offsetAt(1));
  expect(namesOn(disk).filter((name) => name.startsWith("log-"))).toEqual([]);
  const after = openDiskStore(directory, { disk });
  expect(after.offsets().get("input")).toBe(1);
  for (const { key, value } of changes) expect(after.get(key)?.equals(value)).toBe(true);
});

test("deleted ranges are forgotten when no file has keys of them", () => {
  const disk = new MemoryDisk();
  const store = openDiskStore(directory, { disk, memtableBytes: 1 });
  for (let number = 0; number < 50; number++) {
    store.write([{ key: keyOf(number), value: keyOf(number) }]);
    store.deleteRange({ from: keyOf(number), to: keyOf(number + 1) });
    store.commit();
  }
  const manifest = JSON.parse(String(disk.readFile(`${directory}/manifest`)).split("\n")[1]!);
  expect(manifest.deletedRanges.length).toBeLessThan(5);
  expect([...store.range()]).toEqual([]);
});

test("a damaged store leaves no file open", async () => {
  const path = mkdtempSync(join(tmpdir(), "blumfeld-damaged-"));
  try {
    const disk = new FileDisk();
    const store = openDiskStore(path, { disk, memtableBytes: 1 });
    for (let number = 0; number < 3; number++) store.write([{ key: keyOf(number), value: keyOf(number) }]);
    await store.flush();
    await store.close();
    const runs = disk.listDirectory(path).filter(({ name }) => name.startsWith("run-"));
    expect(runs.length).toBe(3);
    expect(disk.descriptorCount).toBe(0);
    const oldest = disk.open(`${path}/${runs.map(({ name }) => name).sort()[0]}`, "append");
    oldest.truncate(oldest.sizeBytes() - 1);
    oldest.close();
    expect(() => openDiskStore(path, { disk })).toThrow(StateDamagedError);
    expect(disk.descriptorCount).toBe(0);
  } finally {
    rmSync(path, { recursive: true });
  }
});

/** Renames files `renamesLeft` times, and then refuses to rename any more, as a full disk may. */
class RefusingDisk extends FileDisk {
  renamesLeft = Number.POSITIVE_INFINITY;

  override rename(from: string, to: string): void {
    if (this.renamesLeft-- <= 0) throw new DiskError("ENOSPC", from, "rename");
    super.rename(from, to);
  }
}

test("if a manifest cannot be written, the store has every commit, and leaves no file open", async () => {
  const path = mkdtempSync(join(tmpdir(), "blumfeld-full-"));
  try {
    for (let renames = 1; renames <= 12; renames++) {
      const disk = new RefusingDisk();
      const folder = `${path}/${renames}`;
      const store = openDiskStore(folder, { disk, memtableBytes: 1 });
      disk.renamesLeft = renames;
      let count = 0;
      const fill = (): void => {
        for (; ; count++) store.write([{ key: keyOf(count), value: keyOf(count) }], offsetAt(count + 1));
      };
      expect(fill).toThrow(StateWriteError);
      expect([...store.range()].length).toBeGreaterThanOrEqual(count);
      await store.close();
      expect(disk.descriptorCount).toBe(0);
      const after = openDiskStore(folder);
      expect(after.offsets().get("input")).toBeGreaterThanOrEqual(count);
      expect([...after.range()].length).toBe(after.offsets().get("input"));
      await after.close();
    }
  } finally {
    rmSync(path, { recursive: true });
  }
});

test("damage is reported as damage, also if the disk is full", async () => {
  const disk = new MemoryDisk();
  const store = openDiskStore(directory, { disk });
  store.restore([{ key: keyOf(1), value: keyOf(1) }], offsetAt(1));
  store.commit();
  const run = disk.open(`${directory}/${namesOn(disk).find((name) => name.startsWith("run-"))}`, "append");
  run.write([Buffer.of(0xff)], 3);
  disk.setBytesMax(disk.usedBytes);
  expect(() => store.get(keyOf(1))).toThrow(StateDamagedError);
  await store.close();
});

test("stores that share the room for changes write their files earlier, the more of them are open", async () => {
  const disk = new MemoryDisk();
  const memtableBytes = new MemtableRoom(4 * 1024 * 1024);
  const open = (name: string) => openDiskStore(name, { disk, memtableBytes });
  const fill = (name: string): number => {
    const store = open(name);
    for (let round = 0; round < 3; round++) store.write([{ key: Buffer.of(round), value: Buffer.alloc(600_000) }]);
    return disk.listDirectory(name).filter((file) => file.name.startsWith("run-")).length;
  };
  expect(fill("alone")).toBe(0);
  const others = ["one", "two", "three"].map(open);
  expect(fill("fifth")).toBeGreaterThan(0);
  await Promise.all(others.map((store) => store.close()));
  expect(memtableBytes.bytesPerStore).toBe(2 * 1024 * 1024);
});

test("a flush writes only if something has changed since the last one", async () => {
  const disk = new CountingDisk();
  const store = openDiskStore(directory, { disk, isOnlyCopy: true });
  for (const offset of [1, 2]) {
    store.write([{ key: keyOf(offset), value: keyOf(offset) }], offsetAt(offset));
    await store.flush();
    const before = disk.written;
    await store.flush();
    expect(disk.written).toBe(before);
  }
  disk.crash();
  expect(openDiskStore(directory, { disk, isOnlyCopy: true }).offsets()).toEqual(offsetAt(2));
});
