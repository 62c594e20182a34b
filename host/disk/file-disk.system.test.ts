import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { diskCompliance } from "@blumfeld/testing/support/compliance/disk.ts";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { DescriptorBudget } from "../process/descriptor-budget.ts";
import { fileRulesOf } from "../system/file-rules.ts";
import { isNearThrottling, isWritingBack } from "./dirty-pages.ts";
import { FileDisk } from "./index.ts";
import { takeKernelLock } from "./kernel-lock.ts";

const isLockMandatory = fileRulesOf().openLock?.isMandatory === true;
const mayLend = !fileRulesOf().pinsOpenFiles;
const makeRoot = (): string => mkdtempSync(join(tmpdir(), "blumfeld-disk-"));
const removeRoot = (root: string): void => rmSync(root, { recursive: true, force: true });

diskCompliance("files", () => {
  const root = makeRoot();
  return { disk: new FileDisk(), root, mayLend, dispose: () => removeRoot(root) };
});

diskCompliance("files, one descriptor at a time", () => {
  const root = makeRoot();
  return { disk: new FileDisk({ descriptorCountMax: 1 }), root, mayLend, dispose: () => removeRoot(root) };
});

describe("a file disk", () => {
  let root: string;
  beforeEach(() => {
    root = makeRoot();
  });
  afterEach(() => removeRoot(root));

  test.each([
    { limit: 20_000, socketCount: 100, fileCountMax: 14_900 },
    { limit: 20_000, socketCount: 19_000, fileCountMax: 512 },
    { limit: 256, socketCount: 100, fileCountMax: 128 },
    { limit: Number.POSITIVE_INFINITY, socketCount: 100, fileCountMax: 65_536 },
    { limit: null, socketCount: 300, fileCountMax: 512 },
  ])("with a limit of $limit and $socketCount sockets, $fileCountMax files may be open", (each) => {
    const budget = new DescriptorBudget(() => each.limit);
    for (let count = 0; count < each.socketCount; count++) budget.socketOpened();
    expect(budget.fileCountMax).toBe(each.fileCountMax);
  });

  test("sees from Linux's counters when writers are about to be throttled", () => {
    const vmstat = (dirty: number): string =>
      `nr_free_pages 7\nnr_dirty ${dirty}\nnr_writeback 100\nnr_dirtied 9999\nnr_dirty_threshold 2000\nnr_dirty_background_threshold 1000\n`;
    expect([vmstat(1_000), vmstat(1_300), "nr_free_pages 7\nnr_dirty 5\n"].map(isNearThrottling)).toEqual([
      false,
      true,
      false,
    ]);
  });

  test.each([
    { dirty: 100_000, queued: 50, isBusy: false },
    { dirty: 100_000, queued: 20_000, isBusy: true },
    { dirty: 480_000, queued: 0, isBusy: true },
  ])("with $dirty dirty and $queued queued pages, the devices are busy: $isBusy", ({ dirty, isBusy, queued }) => {
    const vmstat = `nr_free_pages 7\nnr_dirty ${dirty}\nnr_writeback ${queued}\nnr_dirty_background_threshold 500000\n`;
    expect(isWritingBack(vmstat)).toBe(isBusy);
  });

  test("closes files to make room for sockets, and takes the room back when they are closed", () => {
    const budget = new DescriptorBudget(() => 40);
    const disk = new FileDisk({ budget });
    const files = Array.from({ length: 35 }, (_unused, index) => disk.open(`${root}/${index}`, "create"));
    expect(disk.descriptorCount).toBe(30);
    for (let count = 0; count < 7; count++) budget.socketOpened();
    expect(disk.descriptorCount).toBe(23);
    for (let count = 0; count < 7; count++) budget.socketClosed();
    for (const file of files) file.write([Buffer.from("x")], 0);
    expect(disk.descriptorCount).toBe(30);
    for (const file of files) file.close();
    expect(disk.descriptorCount).toBe(0);
  });

  test("holds no more descriptors than it may, and every handle goes on working", async () => {
    const disk = new FileDisk({ descriptorCountMax: 4 });
    const files = Array.from({ length: 20 }, (_unused, index) => disk.open(`${root}/${index}`, "create"));
    for (let round = 0; round < 3; round++) {
      for (const [index, file] of files.entries()) file.write([Buffer.from(`${index}.`)], file.sizeBytes());
    }
    expect(disk.descriptorCount).toBeLessThanOrEqual(4);
    await Promise.all(files.map((file) => file.syncAsync()));
    for (const [index, file] of files.entries()) {
      const target = Buffer.alloc(100);
      const count = await file.readAsync(target, 0);
      expect(target.toString("latin1", 0, count)).toBe(`${index}.`.repeat(3));
      file.close();
    }
    expect(disk.descriptorCount).toBe(0);
  });

  test("large files go by name at once, and give their blocks back soon after", async () => {
    const disk = new FileDisk();
    const names = Array.from({ length: 200 }, (_unused, index) => `${root}/topic/${index}.log`);
    disk.makeDirectory(`${root}/topic/inner`);
    for (const name of names) writeFileSync(name, Buffer.alloc(1024 * 1024));
    writeFileSync(`${root}/kept`, "a link that was not followed");
    // Windows lets only administrators create symbolic links.
    if (process.platform !== "win32") symlinkSync(`${root}/kept`, `${root}/topic/inner/link`);
    for (const name of names) {
      disk.removeFile(name);
      expect(disk.status(name)).toBeNull();
    }
    await disk.removeAsync(`${root}/topic`);
    expect(disk.status(`${root}/topic`)).toBeNull();
    expect(existsSync(`${root}/kept`)).toBe(true);
    if (process.platform !== "linux") return;
    await expect.poll(() => deletedFilesHeldOpen(root)).toBe(0);
  });

  test("a folder does not pass for a file", () => {
    const folder = new FileDisk().open(root, "read");
    expect(() => folder.sizeBytes()).toThrow("EISDIR");
    folder.close();
  });

  test("the lock of a process that has died is free", () => {
    const dead = spawnSync(process.execPath, ["-e", ""]).pid;
    writeFileSync(`${root}/.lock`, `${dead} 12345\n`);
    const lock = new FileDisk().lock(`${root}/.lock`);
    expect(lock).not.toBeNull();
    lock!.release();
  });

  test("the lock of a living process is held, unless its id belongs to a later process by now", () => {
    writeFileSync(`${root}/.lock`, `${process.ppid}\n`);
    expect(new FileDisk().lock(`${root}/.lock`)).toBeNull();
    if (process.platform === "linux") {
      writeFileSync(`${root}/.lock`, `${process.ppid} 1\n`);
      expect(new FileDisk().lock(`${root}/.lock`)).not.toBeNull();
    }
  });

  test("an empty lock file, as Kafka leaves it, is free", () => {
    writeFileSync(`${root}/.lock`, "");
    const lock = new FileDisk().lock(`${root}/.lock`);
    expect(lock).not.toBeNull();
    lock!.release();
  });

  test.skipIf(!hasKernelLock())(
    "the system keeps the lock, by whatever path and whatever process id the file is reached",
    () => {
      mkdirSync(`${root}/data`);
      const again = process.platform === "win32" ? `${root}/DATA` : `${root}/again`;
      if (!existsSync(again)) symlinkSync(`${root}/data`, again);
      const lock = new FileDisk().lock(`${root}/data/.lock`)!;
      // The lock file's text names a process id, but that id may come from another container, where it means another process. So only the system's lock may
      // decide whether the file is locked.
      expect(new FileDisk().lock(`${again}/.lock`)).toBeNull();
      for (const text of isLockMandatory ? [] : ["", `${process.pid} 12345\n`]) {
        writeFileSync(`${root}/data/.lock`, text);
        expect(new FileDisk().lock(`${again}/.lock`), text).toBeNull();
      }
      lock.release();
      const next = new FileDisk().lock(`${again}/.lock`);
      expect(next).not.toBeNull();
      next!.release();
    },
  );

  test("a holder shows that it is alive to those who cannot see the system's lock", async () => {
    const path = `${root}/.lock`;
    const lock = new FileDisk().lock(path)!;
    if (isLockMandatory) expect(() => readFileSync(path)).toThrow("EBUSY");
    else if (hasKernelLock()) {
      const own = readFileSync(path, "latin1");
      writeFileSync(path, `${own}?`);
      await expect.poll(() => readFileSync(path, "latin1")).toBe(own);
    } else {
      const before = statSync(path).mtimeMs;
      await expect.poll(() => statSync(path).mtimeMs).not.toBe(before);
    }
    lock.release();
  });

  test("without the system's lock a holder in another container lives as long as it touches the file", async () => {
    const path = `${root}/.lock`;
    const touching = `const { utimesSync } = require("node:fs"); let at = 1;
      setInterval(() => utimesSync(${JSON.stringify(path)}, at, at++), 200); console.log("ready");`;
    writeFileSync(path, `${process.pid} 12345 another-boot/pid:[1]\n`);
    const other = spawn(process.execPath, ["-e", touching], { stdio: ["ignore", "pipe", "inherit"] });
    await once(other.stdout!, "data");
    expect(new FileDisk().lock(path)).toBeNull();
    expect(new FileDisk().lockHolder(path)).toBe(`process ${process.pid} of another container or machine`);
    other.kill();
    await once(other, "exit");
    const lock = new FileDisk().lock(path);
    expect(lock).not.toBeNull();
    lock!.release();
  }, 30_000);
});

function hasKernelLock(): boolean {
  const outcome = takeKernelLock(join(mkdtempSync(join(tmpdir(), "blumfeld-lock-")), ".lock"));
  if (typeof outcome === "object") closeSync(outcome.descriptor);
  return typeof outcome === "object";
}

function deletedFilesHeldOpen(root: string): number {
  const targets = readdirSync("/proc/self/fd").map((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`);
    } catch {
      return ""; // `readdirSync`'s own descriptor, closed by now
    }
  });
  return targets.filter((target) => target.startsWith(root) && target.endsWith("(deleted)")).length;
}
