// A FileDisk on systems whose fsync refuses directories or read-only descriptors. The files are real; only the answer
// of fsync is replaced.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { FileDisk } from "./index.ts";

const { platform } = process;
const disk = new FileDisk();
let root: string;
/** The inodes of the files that fsync has accepted. */
let synced: number[];

beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), "blumfeld-sync-"));
  synced = [];
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  Object.defineProperty(process, "platform", { value: platform });
  fs.rmSync(root, { recursive: true, force: true });
});

function pretend(system: NodeJS.Platform, code: string, isRefused: (descriptor: number) => boolean): void {
  const answer = (descriptor: number): Error | null => {
    if (isRefused(descriptor)) return Object.assign(new Error(code), { code, syscall: "fsync" });
    synced.push(fs.fstatSync(descriptor).ino);
    return null;
  };
  vi.spyOn(fs, "fsync").mockImplementation((descriptor, done) => done(answer(descriptor)));
  vi.spyOn(fs, "fsyncSync").mockImplementation((descriptor) => {
    const error = answer(descriptor);
    if (error !== null) throw error;
  });
  syncBuiltinESMExports();
  Object.defineProperty(process, "platform", { value: system });
}

const isDirectory = (descriptor: number): boolean => fs.fstatSync(descriptor).isDirectory();

function isReadOnly(descriptor: number): boolean {
  try {
    fs.ftruncateSync(descriptor, fs.fstatSync(descriptor).size);
    return false;
  } catch {
    return true;
  }
}

test.each([
  ["win32", "EPERM"],
  ["win32", "EISDIR"],
  ["linux", "EINVAL"],
  ["linux", "ENOSYS"],
  ["darwin", "ENOTSUP"],
] as const)("where %s answers %s for a directory, files are written and synced", async (system, code) => {
  pretend(system, code, isDirectory);
  disk.syncDirectory(root);
  await disk.syncDirectoryAsync(root);
  const path = join(root, "file");
  disk.writeFileAtomic(path, Buffer.from("whole"));
  expect(fs.readFileSync(path, "utf8")).toBe("whole");
  expect(synced).toEqual([fs.statSync(path).ino]);
});

test.each([
  ["win32", "EIO"],
  ["linux", "EIO"],
  ["linux", "ENOSPC"],
  ["linux", "EPERM"],
] as const)("where %s answers %s for a directory, the sync fails", async (system, code) => {
  pretend(system, code, isDirectory);
  const failure = expect.objectContaining({ code });
  expect(() => disk.syncDirectory(root)).toThrow(failure);
  await expect(disk.syncDirectoryAsync(root)).rejects.toThrow(failure);
  expect(() => disk.writeFileAtomic(join(root, "file"), Buffer.from("whole"))).toThrow(failure);
});

test("a missing directory is an error on Windows too", async () => {
  pretend("win32", "EPERM", isDirectory);
  const failure = expect.objectContaining({ code: "ENOENT" });
  expect(() => disk.syncDirectory(join(root, "missing"))).toThrow(failure);
  await expect(disk.syncDirectoryAsync(join(root, "missing"))).rejects.toThrow(failure);
});

test("on Windows a file that is open for reading is really synced", async () => {
  const path = join(root, "file");
  fs.writeFileSync(path, "whole");
  pretend("win32", "EPERM", isReadOnly);
  const file = disk.open(path, "read");
  file.sync();
  await file.syncAsync();
  file.close();
  expect(synced).toEqual([fs.statSync(path).ino, fs.statSync(path).ino]);
  expect(fs.readFileSync(path, "utf8")).toBe("whole");
});

test.each([
  ["win32", "EPERM", "read"],
  ["win32", "EPERM", "append"],
  ["linux", "EINVAL", "append"],
] as const)("where %s answers %s for a file that is open to %s, the sync fails", async (system, code, mode) => {
  fs.writeFileSync(join(root, "file"), "whole");
  pretend(system, code, () => true);
  const file = disk.open(join(root, "file"), mode);
  expect(() => file.sync()).toThrow(expect.objectContaining({ code }));
  await expect(file.syncAsync()).rejects.toThrow(expect.objectContaining({ code }));
  file.close();
});
