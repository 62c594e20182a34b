// Remote storage in a directory: a mounted share, a second disk, or a local directory for trials. Uses the directory through the Disk interface
// (core/base/ports.ts). The layout is the same as in a bucket, so that the files can be copied from one to the other.

import { dirname } from "node:path";
import { type Disk, DiskError, type DiskFile, mebibyte } from "@blumfeld/core/base";
import { type RemoteSource, type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";
import { fittedName } from "../system/file-names.ts";

const copyPieceBytes = mebibyte;
const unfinished = ".part";

export class DirectoryStorage implements RemoteStorage {
  readonly place: string;
  private readonly disk: Disk;
  /** The file system that the last object was written to; null if that is unknown. */
  private mount: string | null = null;

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.place = directory;
  }

  async put(key: string, source: RemoteSource, signal?: AbortSignal): Promise<void> {
    await this.reported("write", key, async () => {
      const path = this.path(key);
      const folder = path.slice(0, path.lastIndexOf("/"));
      this.expectMounted();
      this.disk.makeDirectory(folder);
      const file = this.disk.open(path + unfinished, "append");
      try {
        file.truncate(0);
        await copy(source, file, signal);
        await file.syncAsync();
      } finally {
        file.close();
      }
      this.disk.rename(path + unfinished, path);
      await this.disk.syncDirectoryAsync(folder);
      this.mount = this.mountOf(this.place);
    });
  }

  read(key: string, target: Buffer, position: number): Promise<number> {
    return this.reported("read", key, async () => {
      const file = this.disk.open(this.path(key), "read");
      try {
        return await file.readAsync(target, position);
      } finally {
        file.close();
      }
    });
  }

  readWhole(key: string, bytesMax: number): Promise<Buffer> {
    return this.reported("read", key, async () => this.disk.readFile(this.path(key), bytesMax));
  }

  remove(keys: readonly string[]): Promise<void> {
    return this.reported("remove", keys[0] ?? "", async () => {
      for (const key of keys)
        for (const path of [this.path(key), this.path(key) + unfinished])
          if (this.disk.status(path) !== null) this.disk.removeFile(path);
    });
  }

  async *list(folder: string): ReturnType<RemoteStorage["list"]> {
    const path = this.path(folder.slice(0, -1));
    if (this.disk.status(path) === null) return;
    for (const { name } of await this.reported("list", folder, () => this.disk.listDirectoryAsync(path))) {
      const status = this.disk.status(`${path}/${name}`);
      if (status?.isDirectory === true) yield* this.list(`${folder}${name}/`);
      else if (status !== null) yield { key: folder + name, modifiedMs: status.modifiedMs };
    }
  }

  close(): void {}

  /**
   * Objects in a bare mount point would vanish when the share is back, after their local copies were deleted. A share
   * that is mounted again may count as another file system too, but it is not empty.
   */
  private expectMounted(): void {
    const { disk, mount, place } = this;
    if (mount === null || this.mountOf(place) === mount) return;
    if (disk.status(place) !== null && disk.listDirectory(place).length > 0) return;
    throw new RemoteStorageError(`${place} is empty and on another file system than before; mount its volume again`);
  }

  /** The file system of the folder or, if that does not exist, of the nearest one above it. */
  private mountOf(folder: string): string | null {
    let existing = folder;
    while (this.disk.status(existing) === null && dirname(existing) !== existing) existing = dirname(existing);
    return this.disk.identityOf?.(existing)?.mount ?? null;
  }

  private path(key: string): string {
    // A long topic's name and its id together exceed what a folder's name may have.
    return [this.place, ...key.split("/").map((name) => fittedName(name))].join("/");
  }

  private async reported<Result>(what: string, key: string, work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new RemoteStorageError(`cannot ${what} ${this.path(key)}: ${error.code}`, {
        isMissing: error.code === "ENOENT",
        cause: error,
      });
    }
  }
}

async function copy(source: RemoteSource, to: DiskFile, signal: AbortSignal | undefined): Promise<void> {
  const piece = Buffer.allocUnsafeSlow(Math.min(copyPieceBytes, source.sizeBytes));
  for (let at = 0; at < source.sizeBytes;) {
    signal?.throwIfAborted();
    const count = await source.readAsync(piece.subarray(0, Math.min(piece.length, source.sizeBytes - at)), at);
    if (count === 0)
      throw new RemoteStorageError(
        `the source of the copy to ${to.path} ends at byte ${at} instead of ${source.sizeBytes}`,
      );
    await to.writeAsync([piece.subarray(0, count)], at);
    at += count;
  }
}
