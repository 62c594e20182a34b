// Folders for state on disk that ends with its process. If the process is killed, its folders stay, and a later process removes them.
//
// Beside each folder is a lock file, which the process holds for as long as it uses the folder. So a folder whose lock is free belongs to no living process,
// also if several containers share the directory.

import type { Disk, DiskLock, Logger, Random } from "@blumfeld/core/base";
import { fileRulesOf } from "@blumfeld/host/system";

const namePattern = /^blumfeld-sql-[0-9a-f]{32}\.lock$/;

/** A folder of another container is removed only after this time without a sign of life, because its process may only have been paused. */
const silentMs = 3_600_000;

export interface TemporaryFolder {
  readonly path: string;
  /** Removes the folder. */
  remove(): Promise<void>;
}

export interface TemporaryFoldersOptions {
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
}

export class TemporaryFolders {
  readonly #options: TemporaryFoldersOptions;
  /** The directories that this process has searched for folders of killed processes. */
  readonly #searched = new Set<string>();

  constructor(options: TemporaryFoldersOptions) {
    this.#options = options;
  }

  /** Creates a new folder in this directory. Before the first one, starts to remove the folders that killed processes have left there. */
  create(directory: string): TemporaryFolder {
    const { disk, random } = this.#options;
    disk.makeDirectory(directory);
    this.cleanUp(directory);
    for (;;) {
      // The folder's name is random, and not made from the job's id. A program's job has the same id in each process, and another process may be running it.
      const path = `${directory}/blumfeld-sql-${random.bytes(16).toString("hex")}`;
      // Take the lock before the folder exists. Otherwise another process could find the folder without a lock, and remove it.
      const lock = disk.lock(`${path}.lock`);
      // Another process may have taken the new lock file for that of a killed process. It removes the file then, so try another name.
      if (lock === null) continue;
      disk.makeDirectory(path);
      return { path, remove: () => this.#remove(path, lock) };
    }
  }

  /** Starts to remove the folders that killed processes have left in this directory, unless it has done so before. */
  cleanUp(directory: string): void {
    if (this.#searched.has(directory)) return;
    this.#searched.add(directory);
    void this.#removeAbandoned(directory);
  }

  async #removeAbandoned(directory: string): Promise<void> {
    const { disk, logger } = this.#options;
    const warn = (error: unknown): void =>
      logger.warn({ directory, err: error }, "a folder that a killed process has left could not be removed");
    const listed = await disk.listDirectoryAsync(directory).catch((error: unknown) => {
      warn(error);
      return [];
    });
    for (const { name } of listed) {
      if (!namePattern.test(name)) continue;
      const path = `${directory}/${name.slice(0, -".lock".length)}`;
      try {
        const lock = disk.lock(`${path}.lock`, silentMs);
        if (lock !== null) await this.#remove(path, lock);
      } catch (error) {
        warn(error);
      }
    }
  }

  async #remove(path: string, lock: DiskLock): Promise<void> {
    const { disk } = this.#options;
    try {
      await disk.removeAsync(path);
      // Windows deletes no file that is locked.
      if (fileRulesOf().openLock?.isMandatory) lock.release();
      // Without its lock file, no process would find the folder again. So remove this file last.
      await disk.removeAsync(`${path}.lock`);
    } finally {
      lock.release();
    }
  }
}
