// The folder for the records that one run of a job has evicted from memory. It is created when it is first needed.
import { type Disk, DiskError, mebibyte } from "@blumfeld/core/base";
import { BlockCache, type DiskStoreOptions, openDiskStore, type StateStore } from "@blumfeld/state";
import { SqlError } from "../errors.ts";
import { type ObjectForms, ScratchStore } from "../operators/index.ts";
import type { ScratchSpace } from "./state-cache.ts";
import type { TemporaryFolder } from "./temporary-folders.ts";

export interface ScratchFolderOptions {
  readonly disk: Disk;
  /** The folder in which `createFolder` creates one. */
  readonly directory: string;
  readonly createFolder: () => TemporaryFolder;
  /** The memory that the scratch stores of all jobs share. */
  readonly memory: Pick<DiskStoreOptions, "cache" | "memtableBytes">;
}

/** The space that is left for checkpoints and for whatever else uses the disk. Queries give way before jobs do. */
const freeBytesMin = { passing: 512 * mebibyte, lasting: 128 * mebibyte } as const;

/** The memory for the scratch store of a subtask that runs in another thread: once for reading, and once for writing. */
const subtaskMemoryBytes = 16 * mebibyte;

/** `directory` is what `directoryForSubtasks` has returned. The first subtask removes it. */
export const subtaskScratch = (disk: Disk, directory: string, index: number): ScratchFolderOptions => ({
  disk,
  directory,
  createFolder() {
    disk.makeDirectory(`${directory}/${index}`);
    return { path: `${directory}/${index}`, remove: async () => {} };
  },
  memory: { cache: new BlockCache(subtaskMemoryBytes), memtableBytes: subtaskMemoryBytes },
});

export class ScratchFolder implements ScratchSpace {
  readonly #options: ScratchFolderOptions;
  readonly #forms: ObjectForms;
  #folder: TemporaryFolder | null = null;
  #ofSubtasks: TemporaryFolder | null = null;
  #store: StateStore | null = null;
  #scratch: ScratchStore | null = null;

  constructor(options: ScratchFolderOptions, forms: ObjectForms) {
    this.#options = options;
    this.#forms = forms;
  }

  open(bytes: number, isPassing: boolean): ScratchStore | string {
    const { createFolder, directory, disk, memory } = this.#options;
    try {
      this.#folder ??= createFolder();
      const { path } = this.#folder;
      // Merging the store's files may need as much space again.
      const storeBytes = this.#store?.approximateBytes() ?? 0;
      const neededBytes = bytes + storeBytes + freeBytesMin[isPassing ? "passing" : "lasting"];
      const freeBytes = disk.freeBytes(path);
      if (freeBytes < neededBytes)
        return `the disk of ${directory} has ${megabytes(freeBytes)} free, and the state needs ${megabytes(neededBytes)} there`;
      if (this.#store === null) {
        disk.makePrivate?.(path);
        this.#store = openDiskStore(path, { disk, ...memory });
      }
      this.#scratch ??= new ScratchStore(this.#store, this.#forms);
      return this.#scratch;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return `the folder ${directory} cannot be written (${error.message})`;
    }
  }

  /** Like `open`, for a sink that cannot keep its rows in memory instead. */
  openStore(bytes: number): ScratchStore["store"] {
    const opened = this.open(bytes, false);
    if (typeof opened !== "string") return opened.store;
    throw new SqlError("run", `The table's new rows cannot be kept until they are complete, because ${opened}.`);
  }

  /** Creates the folder for the other subtasks. If that fails, their records stay in memory. */
  directoryForSubtasks(): string | undefined {
    try {
      this.#ofSubtasks = this.#options.createFolder();
      return this.#ofSubtasks.path;
    } catch (error) {
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  async remove(): Promise<void> {
    await this.#store?.close();
    await this.#folder?.remove();
    await this.#ofSubtasks?.remove();
    this.#store = null;
    this.#scratch = null;
    this.#folder = null;
    this.#ofSubtasks = null;
  }
}

const megabytes = (bytes: number): string => `${Math.round(bytes / mebibyte)} MB`;
