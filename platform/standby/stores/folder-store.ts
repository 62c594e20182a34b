// A backup in a folder. A file is written under a temporary name, synced, and only then renamed, so a crash leaves no
// partly written one.
import { posix } from "node:path";
import { type Disk, DiskError, type DiskLock } from "@blumfeld/core/base";
import { CopyFailure } from "../base/failure.ts";
import { type BackupStore, fileBytesMax, StoreFailure } from "./store.ts";

const draftName = "draft.tmp";

export class FolderStore implements BackupStore {
  readonly place: string;
  readonly #disk: Disk;
  #lock: DiskLock | null = null;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.place = folder;
  }

  /** Creates the folder if it is missing, and locks it. Throws if another backup has the lock. */
  prepareWriting(): Promise<void> {
    return this.#run(async (disk) => {
      // The folder is private, because its files have every record and ACL of the cluster.
      if (disk.status(this.place) === null) await this.#makeFolder(this.place, { isPrivate: true });
      const path = `${this.place}/.lock`;
      this.#lock = disk.lock(path);
      if (this.#lock !== null) return;
      const holder = disk.lockHolder?.(path) ?? "another process";
      throw new CopyFailure(
        `another backup is writing to ${this.place}: ${holder}`,
        "stop it, or choose another place",
      );
    });
  }

  /**
   * Writes and syncs the file under a temporary name, and then renames it. Returns false, and writes nothing, if the
   * name is taken.
   */
  create(name: string, pieces: readonly Buffer[]): Promise<boolean> {
    return this.#run(async (disk) => {
      const path = `${this.place}/${name}`;
      const folder = posix.dirname(path);
      if (disk.status(folder) === null) await this.#makeFolder(folder, { isPrivate: false });
      const isFree = disk.status(path) === null;
      if (isFree) {
        const draft = `${this.place}/${draftName}`;
        await disk.removeAsync(draft);
        const file = await disk.openAsync(draft, "create");
        try {
          await file.writeAsync(pieces, 0);
          await file.syncAsync();
        } finally {
          file.close();
        }
        await disk.renameAsync(draft, path);
      }
      // The folder is synced also if the file exists, because an earlier attempt may have failed at this step.
      await disk.syncDirectoryAsync(folder);
      return isFree;
    });
  }

  /**
   * Returns the file's first `bytesMax` bytes, or null if it does not exist. They are read into `memory` if they fit,
   * which saves an allocation.
   */
  read(name: string, bytesMax = fileBytesMax, memory?: Buffer): Promise<Buffer | null> {
    return this.#run(async (disk) => {
      const path = `${this.place}/${name}`;
      if (disk.status(path) === null) return null;
      const file = disk.open(path, "read");
      try {
        const size = Math.min(bytesMax, file.sizeBytes());
        const bytes =
          memory !== undefined && size <= memory.length ? memory.subarray(0, size) : Buffer.allocUnsafe(size);
        return bytes.subarray(0, await file.readAsync(bytes, 0));
      } finally {
        file.close();
      }
    });
  }

  folders(): Promise<string[]> {
    return this.#list(this.place, true);
  }

  files(folder: string): Promise<string[]> {
    return this.#list(`${this.place}/${folder}`, false);
  }

  remove(name: string): Promise<void> {
    return this.#run((disk) => disk.removeAsync(`${this.place}/${name}`));
  }

  close(): void {
    this.#lock?.release();
    this.#lock = null;
  }

  /** Creates a folder, and syncs its parent so that it survives a crash. Only its owner may enter a private one. */
  async #makeFolder(path: string, { isPrivate }: { readonly isPrivate: boolean }): Promise<void> {
    this.#disk.makeDirectory(path);
    if (isPrivate) this.#disk.makePrivate?.(path);
    await this.#disk.syncDirectoryAsync(posix.dirname(path));
  }

  /** Returns the sorted names of a folder's subfolders or files. */
  #list(path: string, wantsFolders: boolean): Promise<string[]> {
    return this.#run(async (disk) => {
      const entries = disk.status(path) === null ? [] : await disk.listDirectoryAsync(path);
      return entries
        .filter(({ isDirectory }) => isDirectory === wantsFolders)
        .map(({ name }) => name)
        .sort();
    });
  }

  /** Runs `work`, and turns the disk's errors into a StoreFailure. */
  async #run<Result>(work: (disk: Disk) => Promise<Result>): Promise<Result> {
    try {
      return await work(this.#disk);
    } catch (error) {
      throw error instanceof DiskError ? new StoreFailure(this.place, error) : error;
    }
  }
}
