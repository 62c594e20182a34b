// One open descriptor of a file, and the bytes that connections are sending from it. The descriptor stays open until the last of its users is done, whatever
// happens to the file in the meantime: it may be closed by its owner, replaced or removed.
import { constants, open, openSync, read, readSync } from "node:fs";
import { promisify } from "node:util";
import { DiskError, type FileBytes } from "@blumfeld/core/base";
import type { DescriptorHolder, Descriptors } from "./descriptors.ts";
import { diskFailure } from "./disk-failure.ts";

export class OpenFile implements DescriptorHolder {
  path: string;
  descriptor: number;
  wasUsed = false;
  operationCount = 0;
  slot = -1;
  private readonly descriptors: Descriptors;
  private isClosing = false;
  private lentCount = 0;
  /**
   * True once a part of this file could not be read for a connection. Normally, connections read the file themselves while they send it (see `lend`). An error
   * then comes too late to be reported to the client. So after the first error, the broker reads the bytes into memory before it answers, and can report
   * further errors.
   */
  private hasFailed = false;

  private constructor(path: string, descriptor: number, descriptors: Descriptors) {
    this.path = path;
    this.descriptors = descriptors;
    this.descriptor = descriptor;
    descriptors.add(this);
  }

  /** Throws the system's error if the file cannot be opened. */
  static open(path: string, flags: number, descriptors: Descriptors): OpenFile {
    return new OpenFile(path, openWithoutAccessTime(path, flags), descriptors);
  }

  /** Like `open`, but on the thread pool. */
  static async openAsync(path: string, flags: number, descriptors: Descriptors): Promise<OpenFile> {
    return new OpenFile(path, await openWithoutAccessTimeAsync(path, flags), descriptors);
  }

  /** Returns the number of bytes read. It is smaller than the length of `target` only at the end of the file. Throws the system's error. */
  read(target: Uint8Array, position: number): number {
    let done = 0;
    while (done < target.length) {
      const count = readSync(this.descriptor, target, done, target.length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  /** Like `read`, but on the thread pool. Calls `settle` with the system's error, or with null and the number of bytes read. */
  readAsync(target: Uint8Array, position: number, settle: (error: Error | null, count: number) => void): void {
    let done = 0;
    const step = (): void => {
      read(this.descriptor, target, done, target.length - done, position + done, (error, count) => {
        if (error !== null) return settle(error, 0);
        done += count;
        if (count === 0 || done === target.length) return settle(null, done);
        step();
      });
    };
    if (target.length === 0) settle(null, 0);
    else step();
  }

  /** Call this before the descriptor is used. It then stays open until `end` is called. */
  begin(): void {
    this.operationCount++;
  }

  end(): void {
    this.operationCount--;
    if (this.isClosing) this.close();
  }

  /** Closes the descriptor as soon as nobody uses it. */
  close(): void {
    this.isClosing = true;
    if (this.operationCount === 0 && this.descriptor >= 0) this.descriptors.close(this);
  }

  /** Like `close`, but on the thread pool if nobody uses the descriptor now. */
  async closeAsync(): Promise<void> {
    this.isClosing = true;
    if (this.operationCount === 0 && this.descriptor >= 0) await this.descriptors.closeAsync(this);
  }

  /**
   * Lends a part of the file to a connection that sends it. Returns null if a read of this file has failed, or if connections already keep too many other
   * descriptors open.
   */
  lend(path: string, position: number, length: number, isCached: boolean): FileBytes | null {
    if (this.hasFailed || (this.lentCount === 0 && !this.descriptors.mayLend)) return null;
    if (this.lentCount === 0) this.descriptors.lentCount++;
    this.lentCount++;
    this.begin();
    const failed = (error: unknown): DiskError => {
      this.hasFailed = true;
      return diskFailure(error, path, "read");
    };
    const checkCount = (count: number, wanted: number): void => {
      if (count < wanted) throw failed(new DiskError("EIO", path, "read past the end of"));
    };
    return {
      length,
      descriptor: this.descriptor,
      position,
      isCached,
      read: (target, at) => {
        let count = 0;
        try {
          count = this.read(target, position + at);
        } catch (error) {
          throw failed(error);
        }
        checkCount(count, target.length);
      },
      readAsync: (target, at) =>
        new Promise((resolve, reject) => {
          // The file may be closed when nobody uses it any more. The caller may call `release` while the thread pool is still reading, so the read itself also
          // counts as a use of the file.
          this.begin();
          this.readAsync(target, position + at, (error, count) => {
            this.end();
            if (error !== null) reject(failed(error));
            else resolve(checkCount(count, target.length));
          });
        }),
      release: () => {
        this.lentCount--;
        if (this.lentCount === 0) this.descriptors.lentCount--;
        this.end();
      },
    };
  }
}

/**
 * By default, Linux updates a file's access time at the first read after each write. That is a change in the file
 * system's journal, so a read from the page cache would wait for a busy disk. Only a file's owner may turn it off.
 */
function openWithoutAccessTime(path: string, flags: number): number {
  try {
    return openSync(path, flags | (constants.O_NOATIME ?? 0), 0o644);
  } catch (error) {
    if ((error as { code?: string }).code !== "EPERM") throw error;
    return openSync(path, flags, 0o644);
  }
}

async function openWithoutAccessTimeAsync(path: string, flags: number): Promise<number> {
  try {
    return await promisify(open)(path, flags | (constants.O_NOATIME ?? 0), 0o644);
  } catch (error) {
    if ((error as { code?: string }).code !== "EPERM") throw error;
    return promisify(open)(path, flags, 0o644);
  }
}
