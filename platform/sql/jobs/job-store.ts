// The stored state of one job: in a folder of its own, or in a temporary store that ends with the process.

import { dirname } from "node:path";
import { type Disk, DiskError, type Logger, type Timers } from "@blumfeld/core/base";
import { type DiskStoreOptions, openDiskStore, type StateStore } from "@blumfeld/state";
import { Checkpoints, scriptChange } from "./checkpoints.ts";
import type { MirroredJob } from "./job-mirror.ts";
import { type Turn, writeSavepoint } from "./savepoint.ts";
import type { ScratchFolderOptions } from "./scratch-folder.ts";
import { SpillingStore } from "./spilling-store.ts";
import { StepMarker } from "./step-marker.ts";
import type { TemporaryFolder } from "./temporary-folders.ts";

export interface JobStoreOptions {
  readonly id: string;
  /** The folder with the states of all jobs. Null: the state is lost when the process ends. */
  readonly directory: string | null;
  /** Creates the folder for a state that ends with the process. Null: such a state stays in memory. */
  readonly createTemporaryFolder: (() => TemporaryFolder) | null;
  /** Where the job's runs evict records to. Missing: all stay in memory. */
  readonly scratch?: ScratchFolderOptions | undefined;
  readonly mirrored?: MirroredJob | undefined;
  readonly logger: Logger;
  readonly disk: Disk;
  readonly timers: Timers;
  /** The memory that the states of all jobs share. */
  readonly memory: Pick<DiskStoreOptions, "cache" | "memtableBytes">;
}

export class JobStore {
  readonly #options: JobStoreOptions;
  #folder: string | null;
  #temporaryFolder: TemporaryFolder | null = null;
  readonly #turn: Turn;
  /** The copies of the state that are being written. */
  readonly #copies = new Set<Promise<void>>();
  #state: StateStore;
  /** What `keep` has returned. */
  #kept: string | null = null;
  #isLeft = false;

  constructor(options: JobStoreOptions) {
    const { directory, disk, id, timers } = options;
    this.#options = options;
    this.#folder = directory === null ? null : `${directory}/${id}`;
    this.#turn = () => new Promise((resolve) => void timers.nextTurn(resolve));
    if (directory !== null && this.#folder !== null && disk.status(this.#folder) === null) {
      const isFirst = disk.status(directory) === null;
      disk.makeDirectory(this.#folder);
      // Syncs the parent folder. Otherwise the new folder could be gone after a power failure.
      disk.syncDirectory(directory);
      if (isFirst) disk.syncDirectory(dirname(directory));
    }
    this.#state = this.#open();
  }

  /** Lets only the owner read the job's folder, because the job's script has the passwords of its tables. */
  makePrivate(): void {
    if (this.#folder !== null) this.#options.disk.makePrivate?.(this.#folder);
  }

  /** Whether the state ends with the process. */
  get isTemporary(): boolean {
    return this.#options.directory === null;
  }

  get mirrored(): MirroredJob | undefined {
    return this.#options.mirrored;
  }

  get scratch(): ScratchFolderOptions | undefined {
    return this.#options.scratch;
  }

  /** Missing: no later process continues the job. */
  openStepMarker(): StepMarker | undefined {
    const { disk, id, logger } = this.#options;
    return this.isTemporary ? undefined : new StepMarker(disk, `${this.#folder}/step`, logger.child({ id }));
  }

  get state(): StateStore {
    return this.#state;
  }

  /**
   * Closes the state on disk and opens it again. After a failed write, it takes no more changes until this is done. Does nothing if the state is in memory.
   */
  async reopen(): Promise<void> {
    if (this.#folder === null) return;
    await this.#state.close();
    this.#state = this.#open();
  }

  /** Copies the state as it is now into a new folder. The job may go on changing its state meanwhile. */
  async copyTo(folder: string): Promise<void> {
    const { disk } = this.#options;
    const snapshot = this.#state.snapshot();
    const copy = writeSavepoint(snapshot, folder, disk, this.#turn).finally(() => snapshot.close());
    const settled = copy.catch(() => {});
    this.#copies.add(settled);
    try {
      await copy;
    } catch (error) {
      await disk.removeAsync(folder).catch(() => {});
      throw error;
    } finally {
      this.#copies.delete(settled);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#copies);
    await this.#state.close();
  }

  /**
   * Keeps the last checkpoint in a folder from which a new job can begin as from a savepoint. Returns that folder; null if there is no checkpoint, or no place
   * for it. `directory`: where to keep it. Null: beside the states of the jobs.
   */
  async keep(directory: string | null): Promise<string | null> {
    const { directory: own, disk, id } = this.#options;
    const root = directory ?? (own === null ? null : `${own}/checkpoints`);
    const checkpoints = new Checkpoints(this.#state);
    if (root === null || !checkpoints.hasAny) return null;
    // If the job has failed while a transaction was committed, nobody knows yet whether the newest checkpoint counts. The next job finds out.
    const kept = `${root}/${id}/chk-${checkpoints.heldNumber() ?? checkpoints.last}`;
    try {
      // The copy leaves out the job's script, which may have passwords.
      await this.copyTo(kept);
    } catch (error) {
      if (this.#folder === null || !(error instanceof DiskError)) throw error;
      // The disk may have no room for a copy of the checkpoint. So close the store and move its folder instead.
      await this.close();
      disk.makeDirectory(`${root}/${id}`);
      disk.rename(this.#folder, kept);
    }
    this.#kept = kept;
    return kept;
  }

  /** Keeps the job from resuming. Unlike the removal of its folder, this is atomic and survives a power failure. */
  async retire(): Promise<void> {
    if (this.#folder !== null && this.#options.disk.status(this.#folder) !== null) {
      this.#state.write([scriptChange(null)]);
      await this.#state.flush();
    }
    await this.mirrored?.end(this.#kept);
  }

  /** Closes the state, and leaves it for the next process. No other process can use a state in a temporary folder, so that one is deleted. */
  async leave(): Promise<void> {
    await this.close();
    await this.#temporaryFolder?.remove();
    this.#isLeft = !this.isTemporary;
  }

  /** Whether the state is closed, and waits for the next process. */
  get isLeft(): boolean {
    return this.#isLeft;
  }

  /** Like `keep`, after `leave`. */
  async keepLeft(directory: string): Promise<string | null> {
    this.#state = this.#open();
    return this.keep(directory).finally(() => this.close());
  }

  /** Retires and deletes the state of an ended job, if it was left for the next process. */
  async retireLeft(): Promise<void> {
    if (!this.#isLeft) return;
    this.#state = this.#open();
    await this.retire().finally(() => this.close());
    this.#isLeft = false;
    await this.remove();
  }

  /** Deletes the state, which must be closed. */
  async remove(): Promise<void> {
    await this.mirrored?.end(this.#kept);
    if (this.#temporaryFolder !== null) await this.#temporaryFolder.remove();
    else if (this.#folder !== null) await this.#options.disk.removeAsync(this.#folder);
  }

  #createTemporaryFolder(): void {
    this.#temporaryFolder = this.#options.createTemporaryFolder?.() ?? null;
    this.#folder = this.#temporaryFolder?.path ?? null;
  }

  #open(): StateStore {
    const { directory, disk, memory } = this.#options;
    if (this.#folder === null) return new SpillingStore(() => this.#spill());
    const store = openDiskStore(this.#folder, { disk, ...memory, isOnlyCopy: directory !== null });
    return this.mirrored?.wrap(store) ?? store;
  }

  /** Opens the store on disk for a state that has become too large for memory. Null: it has to stay in memory. */
  #spill(): StateStore | null {
    const { id, logger } = this.#options;
    try {
      this.#createTemporaryFolder();
      this.makePrivate();
      return this.#folder === null ? null : this.#open();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#folder = null;
      logger.warn(
        { id, err: error },
        "a job's checkpoints stay in memory: set io.tmp.dirs to a folder that it can write",
      );
      return null;
    }
  }
}
