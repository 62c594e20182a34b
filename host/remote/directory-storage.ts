// Remote storage in a directory: a mounted share, a second disk, or a local directory for trials. Uses the directory through the Disk interface
// (core/base/ports.ts). The layout is the same as in a bucket, so that the files can be copied from one to the other.
import { type Disk, DiskError, type DiskFile } from "@blumfeld/core/base";
import { type RemoteSource, type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";

export const copyPieceBytes = 1024 * 1024;
const unfinished = ".part";

export class DirectoryStorage implements RemoteStorage {
  readonly place: string;
  private readonly disk: Disk;

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.place = directory;
  }

  async put(key: string, source: RemoteSource, signal?: AbortSignal): Promise<void> {
    await this.reported("write", key, async () => {
      const path = this.path(key);
      const folder = path.slice(0, path.lastIndexOf("/"));
      this.disk.makeDirectory(folder);
      const file = this.disk.open(path + unfinished, "append");
      try {
        file.truncate(0);
        await copy(source, file, signal);
        await file.syncLater();
      } finally {
        file.close();
      }
      this.disk.rename(path + unfinished, path);
      await this.disk.syncDirectoryLater(folder);
    });
  }

  read(key: string, target: Buffer, position: number): Promise<number> {
    return this.reported("read", key, async () => {
      const file = this.disk.open(this.path(key), "read");
      try {
        return await file.readLater(target, position);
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
    for (const { name } of await this.reported("list", folder, () => this.disk.listDirectoryLater(path))) {
      const status = this.disk.status(`${path}/${name}`);
      if (status?.isDirectory === true) yield* this.list(`${folder}${name}/`);
      else if (status !== null) yield { key: folder + name, modifiedMs: status.modifiedMs };
    }
  }

  close(): void {}

  private path(key: string): string {
    return `${this.place}/${key}`;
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
  for (let at = 0; at < source.sizeBytes; ) {
    signal?.throwIfAborted();
    const count = await source.readLater(piece.subarray(0, Math.min(piece.length, source.sizeBytes - at)), at);
    if (count === 0)
      throw new RemoteStorageError(
        `the source of the copy to ${to.path} ends at byte ${at} instead of ${source.sizeBytes}`,
      );
    await to.writeLater([piece.subarray(0, count)], at);
    at += count;
  }
}
