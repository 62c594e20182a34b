// The jobs of a service or program: starts them, finds them, and keeps their state in folders.

import { itemsToEvict, mebibyte } from "@blumfeld/core/base";
import { systemHeap } from "@blumfeld/host/process";
import { BlockCache, MemtableRoom, openDiskStore } from "@blumfeld/state";
import { SqlError } from "../errors.ts";
import { beginState } from "./beginning.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { StoredOwnership } from "./job-guard.ts";
import { movedHome, withHome } from "./job-home.ts";
import type { MirroredJob } from "./job-mirror.ts";
import { replacedIdIn } from "./job-replacement.ts";
import type { JobSettings } from "./job-settings.ts";
import { JobStore } from "./job-store.ts";
import { JobSwaps } from "./job-swaps.ts";
import type { JobBeginning, JobsOptions, NewJob } from "./new-job.ts";
import { RunningJob } from "./running-job.ts";
import { bulkMemtableBytes, noSavepointIn, openSavepoint } from "./savepoint.ts";
import type { ScratchFolderOptions } from "./scratch-folder.ts";
import { TemporaryFolders } from "./temporary-folders.ts";

export type { DroppedRows, JobState, JobStatus } from "./job-status.ts";
export type { JobsOptions, NewJob } from "./new-job.ts";
export type { RunningJob } from "./running-job.ts";

/** A job that was running when its process ended, and that can be planned again from its script. */
export interface StoredJob {
  readonly id: string;
  readonly script: string;
  readonly ownership: StoredOwnership | null;
  /** The positions of its sources, and their notes. */
  readonly positions?: ReadonlyMap<string, number>;
}

/**
 * All jobs of the process share this memory for their evicted records: `cacheBytes` for what was read, and `changesBytes`
 * for their newest changes. It is outside of the heap, but a process with a small heap usually has little memory too.
 */
const cacheBytes = (): number => Math.min(64 * mebibyte, systemHeap.bytesMax / 16);
const changesBytes = 64 * mebibyte;
/** Jobs read their checkpoints only from one end to the other, and share this smaller cache. */
const bulkCacheBytes = mebibyte;
/** How many jobs are still listed after they have ended. */
const endedJobsMax = 100;

const scratchDirectoryIn = (directory: string): string => `${directory}/evicted`;

export class Jobs {
  readonly swaps: JobSwaps;
  readonly #options: JobsOptions;
  readonly #jobs = new Map<string, RunningJob>();
  readonly #memory = { cache: new BlockCache(cacheBytes()), memtableBytes: new MemtableRoom(changesBytes) };
  readonly #bulkMemory = { cache: new BlockCache(bulkCacheBytes), memtableBytes: bulkMemtableBytes };
  readonly #temporaryFolders: TemporaryFolders;

  constructor(options: JobsOptions) {
    this.#options = options;
    this.swaps = new JobSwaps(options, (id) => this.find(id));
    this.#temporaryFolders = new TemporaryFolders(options);
  }

  /** Starts a job. Its id has 32 hexadecimal digits, as in Flink. `stored` is the id of the stored job that this one continues; null for a new job. */
  start(job: NewJob, stored: string | null = null): RunningJob {
    const { home } = this.#options;
    // A stored job keeps its home until the cluster has said its id.
    const keepsHome = stored !== null && !home?.clusterId;
    const placed =
      home === undefined || keepsHome || !job.script ? job : { ...job, script: withHome(job.script, home) };
    return this.#start(placed, stored ?? this.#options.random.bytes(16).toString("hex"), stored !== null, false);
  }

  /**
   * Starts a job whose id is the same each time that its program runs. If the job has stored state from an earlier process, it continues from there. @throws
   * SqlError if the job is running in this process already, or if the stored state does not fit its steps.
   */
  startAgain(job: NewJob, id: string): RunningJob {
    if (this.#jobs.get(id)?.status.endedMs === null)
      throw new SqlError(
        "run",
        `A job named ${job.name} is running already. Give each job a name of its own with the setting 'pipeline.name'.`,
      );
    return this.#start(job, id, this.isStored(id), true);
  }

  isStored(id: string): boolean {
    const { directory, disk } = this.#options;
    return directory !== null && disk.status(`${directory}/${id}`) !== null;
  }

  #scratchIn(directory: string | undefined): ScratchFolderOptions | undefined {
    if (directory === undefined) return undefined;
    const createFolder = () => this.#temporaryFolders.create(directory);
    return { directory, createFolder, disk: this.#options.disk, memory: this.#memory };
  }

  #start({ onStored, ...job }: NewJob, id: string, isStored: boolean, outlivesFailure: boolean): RunningJob {
    const { directory, disk, logger, timers } = this.#options;
    const { temporaryDirectory } = job.settings;
    const createTemporaryFolder =
      temporaryDirectory === undefined ? null : () => this.#temporaryFolders.create(temporaryDirectory);
    const mirrored = this.#mirrorOf(job, id);
    const store = new JobStore({
      id,
      mirrored,
      directory,
      createTemporaryFolder,
      scratch: this.#scratchIn(directory === null ? temporaryDirectory : scratchDirectoryIn(directory)),
      disk,
      logger,
      timers,
      memory: this.#bulkMemory,
    });
    try {
      store.makePrivate();
    } catch (error) {
      logger.warn(
        { id, err: error },
        "other users of this machine may be able to read the passwords in a job's folder",
      );
    }
    const checkpoints = new Checkpoints(store.state);
    // A program may have changed since it stored its job. Any other stored job was planned from its stored script.
    const isSame = !outlivesFailure || checkpoints.script === (job.script ?? null);
    const isContinued = isStored && (isSame || checkpoints.hasAny);
    let copy: JobBeginning["copy"];
    try {
      if (isContinued && !isSame)
        throw new SqlError(
          "run",
          `The job ${job.name} cannot continue, because its steps with state have changed. Give it a new name to start over, or delete ${directory}/${id}.`,
        );
      // This comes before the script, because a stored job without an owner runs without limits.
      if (job.guard !== undefined && !isStored) checkpoints.ownership = { ...job.guard.ownership, id, name: job.name };
      if (!isContinued) {
        checkpoints.limitWatermarks();
        if (job.settings.savepoint === null) checkpoints.useNewDefaults();
      }
      copy = beginState(job, store.state, disk);
    } catch (error) {
      store
        .close()
        .then(() => (isContinued ? undefined : store.remove()))
        .catch((failure: unknown) =>
          logger.warn({ id, err: failure }, "the state of a refused job could not be removed"),
        );
      throw error;
    }
    // Writes the job's script to the disk now, so that the job can go on even if the process is killed before the first checkpoint.
    store.state
      .flush()
      .catch((error: unknown) => logger.warn({ id, err: error }, "a job's script could not be stored"));
    if (onStored !== undefined) copy = thenStored(copy, store, onStored);
    const hasEnded = (other: string) => /^(CANCELED|FAILED)$/.test(this.#jobs.get(other)?.status.state ?? "");
    const beginning = { store, copy, isContinued, outlivesFailure };
    const running = new RunningJob(id, job, beginning, { ...this.#options, hasEnded });
    this.#jobs.set(id, running);
    this.swaps.onStarted(running);
    this.#forgetOldest();
    return running;
  }

  #mirrorOf({ name, script, settings }: NewJob, id: string): MirroredJob | undefined {
    const { mirror } = this.#options;
    const { checkpointBucket, checkpointDirectory = null } = settings;
    if (mirror === undefined && checkpointBucket !== undefined)
      throw new SqlError(
        "validate",
        `execution.checkpointing.dir is '${checkpointBucket}': it must be a folder on this machine, except in a gateway with state.dir`,
      );
    return script ? mirror?.open({ id, name, place: checkpointBucket ?? checkpointDirectory }) : undefined;
  }

  /** The jobs that were running when an earlier process ended, and that this process has not started again. */
  async stored(onDiscarded?: (id: string) => void): Promise<readonly StoredJob[]> {
    const { directory, disk, home, logger } = this.#options;
    if (directory === null || disk.status(directory) === null) return [];
    if (disk.status(scratchDirectoryIn(directory)) !== null)
      this.#temporaryFolders.cleanUp(scratchDirectoryIn(directory));
    const found: StoredJob[] = [];
    for (const { isDirectory, name: id } of disk.listDirectory(directory)) {
      // The name of a job's folder is the job's id, which has 32 hexadecimal digits. Skip everything else, and the jobs that run in this process.
      if (!isDirectory || !/^[0-9a-f]{32}$/.test(id) || this.#jobs.has(id)) continue;
      try {
        const store = openDiskStore(`${directory}/${id}`, { disk, ...this.#memory, isOnlyCopy: true });
        const { ownership, script } = new Checkpoints(store);
        const positions = store.offsets();
        await store.close();
        if (script === null) await disk.removeAsync(`${directory}/${id}`);
        else found.push({ id, ownership, positions, script: home === undefined ? script : movedHome(script, home) });
      } catch (error) {
        logger.error({ id, err: error }, "the state of a stored job cannot be read: it stays where it is");
      }
    }
    const unfinished = found.filter(({ script }) => found.some(({ id }) => id === replacedIdIn(script)));
    for (const { id } of unfinished) {
      logger.warn({ id }, "the replacement of a job was interrupted, so the old job resumes: apply the script again");
      await this.#options.mirror?.open({ id, name: id, place: null }).end(null);
      await disk.removeAsync(`${directory}/${id}`);
      disk.syncDirectory(directory);
      onDiscarded?.(id);
    }
    return found.filter((job) => !unfinished.includes(job));
  }

  /**
   * The time zone of the checkpoint that a job would begin with; null if there is none. `id`: the job's id, if it is one
   * that `startAgain` continues.
   */
  storedZone({ savepoint }: Pick<JobSettings, "savepoint">, id: string | null): string | null {
    const { directory, disk } = this.#options;
    const previous = id === null ? undefined : this.#jobs.get(id);
    // The store of a running job must not be opened again. `startAgain` refuses such a job.
    if (previous !== undefined && previous.status.endedMs === null) return null;
    const own = id === null || directory === null ? null : `${directory}/${id}`;
    for (const folder of [own, savepoint]) {
      if (folder === null || disk.status(`${folder}/manifest`) === null) continue;
      const store = openDiskStore(folder, { disk, ...this.#bulkMemory, isOnlyCopy: folder === own });
      try {
        const { hasAny, timeZone } = new Checkpoints(store);
        if (hasAny) return timeZone;
      } finally {
        void store.close();
      }
    }
    return null;
  }

  /** Who has started the job of the savepoint or checkpoint in this folder. @throws SqlError if there is none. */
  async ownershipIn(folder: string): Promise<StoredOwnership | null> {
    const { disk } = this.#options;
    // Opening a store creates its files, and the user may have only the right to read the folder.
    if (disk.status(`${folder}/manifest`) === null) throw noSavepointIn(folder);
    const savepoint = openSavepoint(folder, disk);
    try {
      return new Checkpoints(savepoint).ownership;
    } finally {
      await savepoint.close();
    }
  }

  /** Where a job leaves its state for this successor. */
  handOverDirectory({ settings }: NewJob): string {
    const { directory } = this.#options;
    return directory === null ? `${settings.temporaryDirectory}/blumfeld-sql-handover` : `${directory}/checkpoints`;
  }

  all(): readonly RunningJob[] {
    return [...this.#jobs.values()];
  }

  find(id: string): RunningJob | null {
    return this.#jobs.get(id) ?? null;
  }

  /** A user's cancellation also ends a failed job that the next process would resume, beside its replacement. */
  async cancelForGood(id: string): Promise<void> {
    const job = this.find(id);
    await job?.cancel();
    if (job?.status.state !== "FAILED" || job.definition.standing !== undefined) return;
    await Promise.allSettled([job.done]);
    await job.retire();
  }

  /** Ends all jobs in this process. Jobs that the next process can continue take a last checkpoint before. */
  async close(): Promise<void> {
    await Promise.allSettled(this.all().map((job) => job.suspend()));
  }

  /** Ends and forgets all jobs, because another process has taken them over. */
  async abandon(): Promise<void> {
    await Promise.allSettled(this.all().map((job) => job.abandon()));
    this.#jobs.clear();
  }

  #forgetOldest(): void {
    // Each full refresh of a materialized table cancels a job. These would push the failed jobs out of the list.
    for (const job of this.all())
      if (job.definition.standing && job.status.state === "CANCELED") this.#jobs.delete(job.id);
    const ended = this.all().filter(({ status }) => status.endedMs !== null);
    for (const { id } of itemsToEvict(ended, endedJobsMax, ({ owner }) => owner)) this.#jobs.delete(id);
  }
}

function thenStored(copy: JobBeginning["copy"], store: JobStore, onStored: () => Promise<void>): JobBeginning["copy"] {
  return async (turn) => {
    await copy?.(turn);
    await store.state.flush();
    await onStored();
  };
}
