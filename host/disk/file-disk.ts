// Implements the Disk interface (core/base/ports.ts) with node:fs. Keeps a limited number of descriptors open, and no file contents in memory.
import {
  chmodSync,
  closeSync,
  type Dirent,
  fstatSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdir,
  readdirSync,
  readFileSync,
  readSync,
  rename,
  statfsSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import {
  type DirectoryEntry,
  type DirectoryIdentity,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type FileStatus,
} from "@blumfeld/core/base";
import { type DescriptorBudget, processBudget } from "../process/descriptor-budget.ts";
import { Descriptors } from "./descriptors.ts";
import { directoryIdentity } from "./directory-identity.ts";
import { isPageCacheBusy, isPageCacheCongested } from "./dirty-pages.ts";
import { diskFailure } from "./disk-failure.ts";
import { lockHolder, takeLock } from "./file-lock.ts";
import { restrictAccessList } from "./private-files.ts";
import { removePatiently, removePatientlyAsync, renamePatiently, renamePatientlyAsync } from "./refused-rename.ts";
import { syncDirectory, syncDirectoryAsync } from "./sync-directory.ts";
import { type OpenMode, SystemFile } from "./system-file.ts";
import { removeTree, Unlinker } from "./unlink.ts";

/** Half of the number of files that a process may usually open (the soft limit); sockets need the rest. */
export const descriptorCountMaxDefault = 512;

/** How many bytes the first read of a file requests. Most checkpoints of a partition are shorter, so they are read without first asking for the file's size. */
const smallFileBytes = 4096;
const smallFile = Buffer.allocUnsafeSlow(smallFileBytes);

const readdirAsync = promisify(readdir);

export interface FileDiskOptions {
  /** The most descriptors open at a time. Exceeded only while more operations than this are running. */
  readonly descriptorCountMax?: number;
  /** Gives the limit instead of `descriptorCountMax`, and changes it as sockets are opened and closed. */
  readonly budget?: DescriptorBudget;
}

export class FileDisk implements Disk {
  private readonly descriptors: Descriptors;
  private readonly unlinker = new Unlinker();

  constructor({ budget, descriptorCountMax = descriptorCountMaxDefault }: FileDiskOptions = {}) {
    this.descriptors = new Descriptors(() => budget?.fileCountMax ?? descriptorCountMax);
    if (budget !== undefined) budget.onShrunk = () => this.descriptors.evict();
  }

  /** The number of open descriptors, for metrics and tests. */
  get descriptorCount(): number {
    return this.descriptors.openCount;
  }

  listDirectory(path: string): DirectoryEntry[] {
    return attempt(path, "list", () => entriesOf(path, readdirSync(path, { withFileTypes: true })));
  }

  async listDirectoryAsync(path: string): Promise<DirectoryEntry[]> {
    try {
      return entriesOf(path, await readdirAsync(path, { withFileTypes: true }));
    } catch (error) {
      throw diskFailure(error, path, "list");
    }
  }

  status(path: string): FileStatus | null {
    try {
      const status = statSync(path, { throwIfNoEntry: false });
      if (status === undefined) return null;
      return { sizeBytes: status.size, modifiedMs: status.mtimeMs, isDirectory: status.isDirectory() };
    } catch (error) {
      if ((error as { code?: string }).code === "ENOTDIR") return null;
      throw diskFailure(error, path, "stat");
    }
  }

  makeDirectory(path: string): void {
    try {
      mkdirSync(path);
      return;
    } catch (error) {
      const { code } = error as { code?: string };
      if (code !== "ENOENT" && code !== "EEXIST") throw diskFailure(error, path, "make directory");
    }
    attempt(path, "make directory", () => mkdirSync(path, { recursive: true }));
  }

  makePrivate(path: string): void {
    attempt(path, "change the permissions of", () => chmodSync(path, 0o700));
    restrictAccessList(path);
  }

  removeFile(path: string): void {
    attempt(path, "remove", () =>
      removePatiently({ path, descriptors: this.descriptors }, () => this.unlinker.file(path)),
    );
  }

  async removeAsync(path: string): Promise<void> {
    try {
      await removePatientlyAsync({ path, descriptors: this.descriptors }, removeTree);
    } catch (error) {
      throw diskFailure(error, path, "remove");
    }
  }

  rename(from: string, to: string): void {
    attempt(from, "rename", () => this.renameNow(from, to));
  }

  private renameNow(from: string, to: string): void {
    renamePatiently({ from, to, descriptors: this.descriptors }, () => this.unlinker.rename(from, to));
  }

  async renameAsync(from: string, to: string): Promise<void> {
    try {
      await renamePatientlyAsync({ from, to, descriptors: this.descriptors }, promisify(rename));
    } catch (error) {
      throw diskFailure(error, from, "rename");
    }
  }

  syncDirectory(path: string): void {
    attempt(path, "sync directory", () => syncDirectory(path));
  }

  async syncDirectoryAsync(path: string): Promise<void> {
    try {
      await syncDirectoryAsync(path);
    } catch (error) {
      throw diskFailure(error, path, "sync directory");
    }
  }

  readFile(path: string, bytesMax = Number.POSITIVE_INFINITY): Buffer {
    return attempt(path, "read", () => {
      if (bytesMax === Number.POSITIVE_INFINITY) return readFileSync(path);
      const descriptor = openSync(path, "r");
      try {
        return readBounded(descriptor, path, bytesMax);
      } finally {
        closeSync(descriptor);
      }
    });
  }

  writeFileAtomic(path: string, bytes: Uint8Array): void {
    const temporary = `${path}.tmp`;
    attempt(path, "write", () => {
      const descriptor = openSync(temporary, "w", 0o644);
      try {
        for (let done = 0; done < bytes.length;) done += writeSync(descriptor, bytes, done);
        fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
      this.renameNow(temporary, path);
    });
    this.syncDirectory(dirname(path));
  }

  open(path: string, mode: OpenMode): DiskFile {
    return new SystemFile(path, mode, this.descriptors);
  }

  openAsync(path: string, mode: OpenMode): Promise<DiskFile> {
    return SystemFile.openAsync(path, mode, this.descriptors);
  }

  isCongested(): boolean {
    return isPageCacheCongested();
  }

  isBusy(): boolean {
    return isPageCacheBusy();
  }

  identityOf(directory: string): DirectoryIdentity {
    return attempt(directory, "status", () => directoryIdentity(directory));
  }

  freeBytes(path: string): number {
    return attempt(path, "free bytes", () => {
      const { bavail, bsize } = statfsSync(path);
      return bavail * bsize;
    });
  }

  totalBytes(path: string): number {
    return attempt(path, "total bytes", () => {
      const { blocks, bsize } = statfsSync(path);
      return blocks * bsize;
    });
  }

  lock(path: string, silentMs?: number): DiskLock | null {
    return takeLock(path, silentMs);
  }

  lockHolder(path: string): string | null {
    return lockHolder(path);
  }
}

let shared: FileDisk | undefined;

/**
 * The disk that all brokers of this process share. It keeps as many files open as the process's limit allows beside its
 * sockets, so that a write to one of thousands of partitions need not open its file again.
 */
export function brokerDisk(): FileDisk {
  shared ??= new FileDisk({ budget: processBudget });
  return shared;
}

function attempt<T>(path: string, operation: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw diskFailure(error, path, operation);
  }
}

function entriesOf(path: string, entries: readonly Dirent[]): DirectoryEntry[] {
  return entries.map((entry) => ({
    name: entry.name,
    isDirectory: entry.isDirectory() || (entry.isSymbolicLink() && isDirectory(`${path}/${entry.name}`)),
  }));
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Reads a whole file, and allocates only as much memory as the file's size. If the file is larger than `bytesMax`, allocates nothing and throws DiskError. */
function readBounded(descriptor: number, path: string, bytesMax: number): Buffer {
  const start = readSync(descriptor, smallFile, 0, smallFileBytes, 0);
  if (start < smallFileBytes && start <= bytesMax) return Buffer.from(smallFile.subarray(0, start));
  const { size } = fstatSync(descriptor);
  if (size > bytesMax) throw new DiskError("EFBIG", path, "read");
  const bytes = Buffer.allocUnsafe(size);
  let done = 0;
  while (done < size) {
    const count = readSync(descriptor, bytes, done, size - done, done);
    if (count === 0) break;
    done += count;
  }
  return bytes.subarray(0, done);
}
