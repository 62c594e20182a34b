// Implements the DiskFile interface (core/base/ports.ts) for one file of the operating system. Opens its descriptor when needed. FileDisk may close it between
// two operations; the next one opens it again. Reads and writes use the caller's buffers directly, without a copy.

import {
  constants,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  renameSync,
  rmSync,
  writeSync,
  writev,
  writevSync,
} from "node:fs";
import { dirname } from "node:path";
import { DiskError, type DiskFile, type FileBytes, mebibyte } from "@blumfeld/core/base";
import { fileRulesOf } from "../system/file-rules.ts";
import type { Descriptors } from "./descriptors.ts";
import { diskFailure } from "./disk-failure.ts";
import { OpenFile } from "./open-file.ts";
import { renamePatiently } from "./refused-rename.ts";
import { syncDirectory } from "./sync-directory.ts";
import { syncPath, syncPathAsync } from "./sync-path.ts";
import { readUncached } from "./uncached-read.ts";

export type OpenMode = "read" | "append" | "create";

/** The most chunks in one system call (IOV_MAX). */
const chunkCountMax = 1024;
/** If a truncation replaces the file by a shorter copy, this many bytes are copied at a time. */
const copiedPieceBytes = mebibyte;

const noChunks: readonly Uint8Array[] = [];

const flagsOf: Record<OpenMode, number> = {
  read: constants.O_RDONLY,
  append: constants.O_RDWR | constants.O_CREAT,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
};

export class SystemFile implements DiskFile {
  path: string;
  private file: OpenFile;
  /**
   * Connections send bytes directly from this file, without a copy. `lentEnd` is the position after the last byte that a connection was ever given to send. If
   * the file is truncated below it, a shorter copy replaces the file, because a connection may still be sending the removed bytes.
   */
  private lentEnd = 0;
  private readonly descriptors: Descriptors;
  private readonly flagsAgain: number;
  private isClosed = false;

  constructor(path: string, mode: OpenMode, descriptors: Descriptors, opened?: OpenFile) {
    this.path = path;
    this.descriptors = descriptors;
    this.flagsAgain = mode === "read" ? constants.O_RDONLY : constants.O_RDWR;
    this.file = opened ?? this.open(flagsOf[mode]);
  }

  static async openAsync(path: string, mode: OpenMode, descriptors: Descriptors): Promise<SystemFile> {
    try {
      return new SystemFile(path, mode, descriptors, await OpenFile.openAsync(path, flagsOf[mode], descriptors));
    } catch (error) {
      throw diskFailure(error, path, "open");
    }
  }

  sizeBytes(): number {
    const status = this.attempt("stat", (descriptor) => fstatSync(descriptor));
    // On Windows a folder has the size 0, so its reader would take it for an empty file.
    if (status.isDirectory()) throw new DiskError("EISDIR", this.path, "read");
    return status.size;
  }

  read(target: Uint8Array, position: number): number {
    const file = this.acquire();
    try {
      return file.read(target, position);
    } catch (error) {
      throw diskFailure(error, this.path, "read");
    }
  }

  readAsync(target: Uint8Array, position: number): Promise<number> {
    return this.later("read", (file, settle) => file.readAsync(target, position, settle));
  }

  async readUncached(target: Uint8Array, position: number): Promise<number> {
    const inode = this.attempt("stat", (descriptor) => fstatSync(descriptor).ino);
    return (await readUncached(this.path, inode, target, position)) ?? this.readAsync(target, position);
  }

  write(chunks: readonly Uint8Array[], position: number): void {
    const { descriptor } = this.acquire();
    try {
      let rest = chunks;
      let at = position;
      while (rest.length > 0) {
        const count =
          rest.length === 1
            ? writeSync(descriptor, rest[0]!, 0, rest[0]!.length, at)
            : writevSync(descriptor, rest.slice(0, chunkCountMax), at);
        rest = chunksAfter(rest, count);
        if (count === 0 && rest.length > 0) throw new DiskError("EIO", this.path, "write");
        at += count;
      }
    } catch (error) {
      throw diskFailure(error, this.path, "write");
    }
  }

  writeAsync(chunks: readonly Uint8Array[], position: number): Promise<void> {
    return this.later<void>("write", ({ descriptor }, settle) => {
      let rest = chunksAfter(chunks, 0);
      let at = position;
      const step = (): void => {
        if (rest.length === 0) return settle(null, undefined);
        writev(descriptor, rest.slice(0, chunkCountMax), at, (error, count) => {
          if (error !== null) return settle(error, undefined);
          if (count === 0) return settle(new DiskError("EIO", this.path, "write"), undefined);
          rest = chunksAfter(rest, count);
          at += count;
          step();
        });
      };
      step();
    });
  }

  sync(): void {
    this.attempt("sync", this.needsWritableDescriptor() ? () => syncPath(this.path, "r+") : fsyncSync);
  }

  syncAsync(): Promise<void> {
    return this.later<void>("sync", ({ descriptor }, settle) => {
      const done = (error: Error | null): void => settle(error, undefined);
      if (this.needsWritableDescriptor()) syncPathAsync(this.path, "r+").then(() => done(null), done);
      else fsync(descriptor, done);
    });
  }

  /** Windows syncs a file only through a descriptor that may write. */
  private needsWritableDescriptor(): boolean {
    return this.flagsAgain === constants.O_RDONLY && fileRulesOf().syncNeedsWriteAccess;
  }

  truncate(sizeBytes: number): void {
    if (sizeBytes >= this.lentEnd) this.attempt("truncate", (descriptor) => ftruncateSync(descriptor, sizeBytes));
    else this.replace(sizeBytes);
  }

  /**
   * Truncates the file by putting a shorter copy in its place. Bytes that are to be removed may still be on their way to a client. The system sends them from
   * its page cache without copying them, so if the file itself were truncated or written again, the client would receive other bytes.
   */
  private replace(sizeBytes: number): void {
    // The next start removes files with this suffix. So the copy does not stay if the process ends before the copy is renamed.
    const path = `${this.path}.truncated.deleted`;
    let copy: OpenFile | null = null;
    try {
      copy = OpenFile.open(path, flagsOf.append | constants.O_TRUNC, this.descriptors);
      copyStart(this.acquire(), copy, sizeBytes);
      fsyncSync(copy.descriptor);
      renamePatiently({ from: path, to: this.path, descriptors: this.descriptors }, renameSync);
      copy.path = this.path;
    } catch (error) {
      copy?.close();
      rmSync(path, { force: true });
      throw diskFailure(error, this.path, "truncate");
    }
    // The shorter copy now has this file's name, so use it from here on, even if syncing the directory fails below.
    this.file.close();
    this.file = copy;
    this.lentEnd = 0;
    try {
      syncDirectory(dirname(this.path));
    } catch (error) {
      throw diskFailure(error, this.path, "truncate");
    }
  }

  lend(position: number, length: number, isCached: boolean): FileBytes | null {
    // A truncation could not replace the file while a connection has it open.
    if (fileRulesOf().pinsOpenFiles) return null;
    const lent = this.acquire().lend(this.path, position, length, isCached);
    if (lent !== null) this.lentEnd = Math.max(this.lentEnd, position + length);
    return lent;
  }

  renameTo(path: string): void {
    try {
      renamePatiently({ from: this.path, to: path, descriptors: this.descriptors }, renameSync);
    } catch (error) {
      throw diskFailure(error, this.path, "rename");
    }
    this.path = path;
    this.file.path = path;
  }

  close(): void {
    this.isClosed = true;
    this.file.close();
  }

  async closeAsync(): Promise<void> {
    this.isClosed = true;
    try {
      await this.file.closeAsync();
    } catch (error) {
      throw diskFailure(error, this.path, "close");
    }
  }

  private open(flags: number): OpenFile {
    try {
      return OpenFile.open(this.path, flags, this.descriptors);
    } catch (error) {
      throw diskFailure(error, this.path, "open");
    }
  }

  private acquire(): OpenFile {
    if (this.isClosed) throw new DiskError("EBADF", this.path, "use");
    if (this.file.descriptor < 0) this.file = this.open(this.flagsAgain);
    this.file.wasUsed = true;
    return this.file;
  }

  private attempt<T>(operation: string, work: (descriptor: number) => T): T {
    const { descriptor } = this.acquire();
    try {
      return work(descriptor);
    } catch (error) {
      throw diskFailure(error, this.path, operation);
    }
  }

  private later<T>(
    operation: string,
    start: (file: OpenFile, settle: (error: Error | null, value: T) => void) => void,
  ): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const file = this.acquire();
      file.begin();
      start(file, (error, value) => {
        file.end();
        if (error === null) resolve(value);
        else reject(diskFailure(error, this.path, operation));
      });
    });
  }
}

/** Copies the first `sizeBytes` bytes of a file. If the file is shorter, the rest of the copy is zeros. */
function copyStart(from: OpenFile, to: OpenFile, sizeBytes: number): void {
  const piece = Buffer.allocUnsafe(Math.min(sizeBytes, copiedPieceBytes));
  for (let position = 0; position < sizeBytes;) {
    const count = from.read(piece.subarray(0, sizeBytes - position), position);
    if (count === 0) break;
    for (let done = 0; done < count;) done += writeSync(to.descriptor, piece, done, count - done, position + done);
    position += count;
  }
  ftruncateSync(to.descriptor, sizeBytes);
}

/**
 * Returns the bytes of a write that are left after `count` of them have been written. Also drops empty chunks at the beginning. If a system call got only empty
 * chunks, it would write 0 bytes, as if the write could make no progress.
 */
function chunksAfter(chunks: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let index = 0;
  let left = count;
  while (index < chunks.length && left >= chunks[index]!.length) left -= chunks[index++]!.length;
  if (index === chunks.length) return noChunks;
  if (left === 0) return index === 0 ? chunks : chunks.slice(index);
  return [chunks[index]!.subarray(left), ...chunks.slice(index + 1)];
}
