// The folder with an application's stores on disk: a folder for each task, and in it one for each store. Beside the stores is a file with the time at which
// this instance last had the task's whole state, and for each store one with the id of its changelog topic.

import { type Disk, type DiskLock, housekeepingMs, isRenameRefused } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { fileRulesOf } from "@blumfeld/host/system";
import { MemoryStore, openDiskStore, StateDamagedError, type StateStore } from "@blumfeld/state";
import { StreamsError } from "../errors.ts";
import type { StoreType } from "../stores/options.ts";
import { StreamsMemory } from "./streams-memory.ts";

const usedFile = "last-used";
/** No store's name has an `@`. */
const storesFile = "@stores";
const changelogIdSuffix = "@changelog-id";
/** The file `last-used` of a task is written again after this time at the earliest. */
const markEveryMs = 60_000;
const taskFolder = /^\d+_\d+$/;
const deletedSuffix = ".deleted";

export class StateDirectory {
  readonly #parent: string;
  readonly #applicationId: string;
  readonly #path: string;
  readonly #disk: Disk;
  readonly #shared: StreamsMemory["ofStores"];
  /** For each task, the time in its file `last-used`. */
  readonly #marked = new Map<string, number>();
  readonly #thread: string | null;
  #isClaimed = false;
  #lock: DiskLock | null = null;

  /**
   * `thread`: the name of the worker thread to which this object belongs. The threads of an application share the folder, and the application's main thread
   * locks it for all of them. Null: this object locks the folder.
   */
  constructor(
    parent: string,
    applicationId: string,
    disk: Disk,
    thread: string | null = null,
    memory = new StreamsMemory(),
  ) {
    this.#shared = memory.ofStores;
    this.#parent = parent;
    this.#applicationId = applicationId;
    this.#path = `${parent}/${applicationId}`;
    this.#disk = disk;
    this.#thread = thread;
  }

  /** The folder for the global tables. Each thread has its own copy of these tables, in a folder of its own. */
  get globalFolder(): string {
    return this.#thread === null ? "global" : `global-${this.#thread}`;
  }

  /**
   * Opens the byte store in which a store keeps its entries. `isRebuilt`: what is on disk is not trusted, and is deleted. A damaged store begins empty, too,
   * if it has a changelog. Without one, its content is nowhere else, and this method throws a StreamsError.
   */
  open(taskId: string, store: string, type: StoreType, isRebuilt: boolean, hasChangelog = true): StateStore {
    if (type === "memory") return new MemoryStore();
    this.claim();
    const folder = this.#folderOf(taskId, store);
    this.#requireOwnFolder(taskId, folder, store);
    this.#disk.makeDirectory(folder);
    const options = { disk: this.#disk, ...this.#shared, isOnlyCopy: !hasChangelog };
    try {
      return openDiskStore(folder, { ...options, isRebuilt });
    } catch (error) {
      if (!(error instanceof StateDamagedError)) throw error;
      if (hasChangelog) return openDiskStore(folder, { ...options, isRebuilt: true });
      throw new StreamsError(
        `the file ${error.path} of the store ${store} is damaged, and the store has no changelog to restore it from: delete the folder ${folder} to continue with an empty store`,
      );
    }
  }

  #folderOf(taskId: string, store: string): string {
    const folder = `${this.#path}/${taskId}/${store}`;
    const isOwnFile = store.toLowerCase() === usedFile && this.#disk.status(folder)?.isDirectory !== true;
    return isOwnFile ? `${folder}@store` : folder;
  }

  /** On a disk that ignores case, a file names the task's stores, also those of earlier runs. */
  #requireOwnFolder(taskId: string, folder: string, store: string): void {
    // Only a disk that ignores case finds the lock file under this name.
    if (this.#disk.status(`${this.#path}/.LOCK`) === null) return;
    const file = `${this.#path}/${taskId}/${storesFile}`;
    const names = this.#disk.status(file) === null ? [] : this.#disk.readFile(file).toString().split("\n");
    if (names.includes(store)) return;
    const other = names.find((name) => name.toLowerCase() === store.toLowerCase());
    if (other !== undefined && this.#disk.status(folder) !== null)
      throw new StreamsError(
        `the stores ${other} and ${store} would share the folder ${folder}, because the disk ignores case: rename one of them, or delete the folder if ${other} is no longer used`,
      );
    this.#disk.makeDirectory(`${this.#path}/${taskId}`);
    this.#disk.writeFileAtomic(file, Buffer.from([...names.filter((name) => name !== other), store].join("\n")));
  }

  /** The id of the topic to which a store's changelog offset belongs. Empty if it is unknown, as in the folders of release 0.5. */
  changelogIdOf(taskId: string, store: string): string {
    const file = `${this.#path}/${taskId}/${store}${changelogIdSuffix}`;
    return this.#disk.status(file) === null ? "" : this.#disk.readFile(file).toString();
  }

  /** Call this while the store is open, and has nothing that the topic with this id lacks. */
  markChangelog(taskId: string, store: string, topicId: string): void {
    if (topicId === this.changelogIdOf(taskId, store)) return;
    this.#disk.writeFileAtomic(`${this.#path}/${taskId}/${store}${changelogIdSuffix}`, Buffer.from(topicId));
  }

  /** When this instance last had the whole state of a task, in milliseconds since 1970. Null: it has none on disk. */
  lastUsedMs(taskId: string): number | null {
    const folder = `${this.#path}/${taskId}`;
    if (this.#disk.status(folder) === null) return null;
    const file = `${folder}/${usedFile}`;
    const time = this.#disk.status(file) === null ? Number.NaN : Number(this.#disk.readFile(file).toString());
    return Number.isSafeInteger(time) && time > 0 ? time : this.#newestFileMs(folder);
  }

  /** Notes on disk at which time the state of a task last had everything in its changelogs. */
  markComplete(taskId: string, completeMs: number): void {
    this.#marked.set(taskId, completeMs);
    const folder = `${this.#path}/${taskId}`;
    if (!this.#isClaimed || this.#disk.status(folder) === null) return;
    const file = this.#disk.open(`${folder}/${usedFile}`, "append");
    const text = Buffer.from(String(completeMs));
    file.write([text], 0);
    file.truncate(text.length);
    file.close();
  }

  /** Calls `markComplete` for those of these open tasks whose time on disk is more than a minute behind. */
  markOpen(tasks: readonly { readonly name: string; readonly completeMs: number | null }[]): void {
    for (const { completeMs, name } of tasks)
      if (
        completeMs !== null &&
        completeMs - (this.#marked.get(name) ?? 0) >= housekeepingMs(systemTimers, markEveryMs)
      )
        this.markComplete(name, completeMs);
  }

  /** Deletes the state of tasks that are not in use and were last used before this time. Their changelogs have all of it. */
  async removeUnused(isUsed: (taskId: string) => boolean, beforeMs: number): Promise<void> {
    // A worker thread deletes nothing, because it does not know which tasks the other threads have.
    if (!this.#isClaimed || this.#thread !== null) return;
    for (const { isDirectory, name } of this.#disk.listDirectory(this.#path)) {
      const path = `${this.#path}/${name}`;
      if (!isDirectory) continue;
      if (name.endsWith(deletedSuffix)) await this.#disk.removeAsync(path);
      if (!taskFolder.test(name) || isUsed(name) || this.lastUsedMs(name)! >= beforeMs) continue;
      // An instance that was paused notes an old time, but has had the task until it wrote the file.
      if ((this.#disk.status(`${path}/${usedFile}`)?.modifiedMs ?? 0) >= beforeMs) continue;
      // Renamed first, because the task may come back while its files are being deleted.
      try {
        this.#disk.rename(path, `${path}${deletedSuffix}`);
      } catch (error) {
        // Another program has a file of the task open. The next call tries again.
        if (isRenameRefused(error) && fileRulesOf().pinsOpenFiles) continue;
        throw error;
      }
      await this.#disk.removeAsync(`${path}${deletedSuffix}`);
    }
  }

  /** Deletes the state of all tasks. Throws a StreamsError if an instance uses it. */
  async removeAll(): Promise<void> {
    if (this.#disk.status(this.#path) === null) return;
    this.claim();
    try {
      for (const { isDirectory, name } of this.#disk.listDirectory(this.#path))
        if (isDirectory) await this.#disk.removeAsync(`${this.#path}/${name}`);
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#isClaimed = false;
    this.#lock?.release();
    this.#lock = null;
  }

  /** Returns the time at which any file in this folder was last changed. Used for folders in which the file `last-used` is missing. */
  #newestFileMs(folder: string): number {
    let newest = this.#disk.status(folder)!.modifiedMs;
    for (const { isDirectory, name } of this.#disk.listDirectory(folder)) {
      if (!isDirectory) continue;
      for (const file of this.#disk.listDirectory(`${folder}/${name}`))
        newest = Math.max(newest, this.#disk.status(`${folder}/${name}/${file.name}`)?.modifiedMs ?? 0);
    }
    return newest;
  }

  /** On a disk that ignores case, a file names the folder's owner, because some drivers list all names in lower case. */
  #requireOwnName(): void {
    const id = this.#applicationId;
    const spellings = [id.toLowerCase(), id.toUpperCase()];
    if (spellings.some((name) => this.#disk.status(`${this.#parent}/${name}`) === null)) return;
    const file = `${this.#path}/.application-id`;
    const owner = this.#disk.status(file) === null ? null : this.#disk.readFile(file).toString();
    // An entirely different name means that a user has renamed the folder.
    if (owner?.toLowerCase() !== id.toLowerCase()) this.#disk.writeFileAtomic(file, Buffer.from(id));
    else if (owner !== id)
      throw new StreamsError(
        `the applications ${owner} and ${id} would share the folder ${this.#path}, because the disk ignores case: give ${id} a stateDirectory of its own`,
      );
  }

  /** Locks the folder, because two instances must not write the same files. Throws a StreamsError if another one has it. */
  claim(): void {
    if (this.#isClaimed) return;
    this.#disk.makeDirectory(this.#path);
    this.#isClaimed = this.#thread !== null;
    if (this.#isClaimed) return;
    this.#requireOwnName();
    const file = `${this.#path}/.lock`;
    this.#lock = this.#disk.lock(file);
    this.#isClaimed = this.#lock !== null;
    if (this.#isClaimed) return;
    const holder = this.#disk.lockHolder?.(file) ?? "another process";
    throw new StreamsError(
      `the state in ${this.#path} is in use by ${holder}: give each instance on this machine a stateDirectory of its own`,
    );
  }
}
