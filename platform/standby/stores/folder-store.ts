// A backup in a folder. A file is written under a temporary name, synced, and only then renamed, so a crash leaves no
// partly written one.
import { dirname } from "node:path";
import { type Disk, DiskError, type DiskLock, OneAtATime } from "@blumfeld/core/base";
import { CopyFailure } from "../base/failure.ts";
import { type BackupStore, fileBytesMax, StoreFailure } from "./store.ts";

const draftName = "draft.tmp";

export class FolderStore implements BackupStore {
  readonly place: string;
  readonly #disk: Disk;
  /** All files are written under the same temporary name. */
  readonly #drafts = new OneAtATime();
  #lock: DiskLock | null = null;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.place = folder;
  }

  /** Creates the folder if it is missing, and locks it. Throws if another backup has the lock. */
  prepareWriting(): Promise<void> {
    return this.#run(async (disk) => {
      await this.#makePlace();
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
    return this.#drafts.run(() => this.#create(name, pieces));
  }

  #create(name: string, pieces: readonly Buffer[]): Promise<boolean> {
    return this.#run(async (disk) => {
      const path = `${this.place}/${name}`;
      const folder = dirname(path);
      await this.#makePlace();
      if (disk.status(folder) === null) await this.#makeFolder(folder, { isPrivate: false });
      const isFree = disk.status(path) === null;
      // An empty file cannot be partly written. `blum backup remove` creates one while a backup uses the draft.
      if (isFree && pieces.length === 0) (await disk.openAsync(path, "append")).close();
      else if (isFree) {
        const draft = `${this.place}/${draftName}`;
        await disk.removeAsync(draft);
        await this.#writeDraft(draft, pieces).catch(async (error: unknown) => {
          // What was written would keep a full disk full.
          await disk.removeAsync(draft);
          throw error;
        });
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

  sizes(folder: string): Promise<Map<string, number>> {
    return this.#run(async (disk) => {
      const names = await this.files(folder);
      return new Map(names.map((name) => [name, disk.status(`${this.place}/${folder}/${name}`)?.sizeBytes ?? 0]));
    });
  }

  remove(name: string): Promise<void> {
    return this.#run((disk) => disk.removeAsync(`${this.place}/${name}`));
  }

  close(): void {
    this.#lock?.release();
    this.#lock = null;
  }

  async #writeDraft(path: string, pieces: readonly Buffer[]): Promise<void> {
    const file = await this.#disk.openAsync(path, "create");
    try {
      await file.writeAsync(pieces, 0);
      await file.syncAsync();
    } finally {
      file.close();
    }
  }

  /** Creates only the last folder of the path. If more is missing, the backup would most likely go to the wrong disk. */
  async #makePlace(): Promise<void> {
    if (this.#disk.status(this.place) !== null) return;
    const parent = dirname(this.place);
    if (this.#disk.status(parent) === null)
      throw new StoreFailure(
        this.place,
        new Error(`the folder ${parent} does not exist; mount its disk, or create it`),
      );
    // The folder is private, because its files have every record and ACL of the cluster.
    await this.#makeFolder(this.place, { isPrivate: true });
  }

  /** Creates a folder, and syncs its parent so that it survives a crash. Only its owner may enter a private one. */
  async #makeFolder(path: string, { isPrivate }: { readonly isPrivate: boolean }): Promise<void> {
    this.#disk.makeDirectory(path);
    if (isPrivate) this.#disk.makePrivate?.(path);
    await this.#disk.syncDirectoryAsync(dirname(path));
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
