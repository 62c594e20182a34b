// What all logs of one log manager share: disk, clock, random numbers and logger, the index cache, and the callbacks to the manager.
import type { Clock, Disk, DiskError, Logger, Random } from "../../base/index.ts";
import type { Offset, TopicPartition } from "../../model/index.ts";
import { IndexCache } from "./index-cache.ts";
import { type LogSpace, unlimitedSpace } from "./log-space.ts";

export interface Flushable {
  flushAsync(upTo?: Offset): Promise<void>;
}

export interface LogEnvironment {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly indexCache: IndexCache;
  /** A producer that has been idle for this long is forgotten, unless it has an open transaction. */
  readonly producerIdExpirationMs: number;
  /** True with group commit (blumfeld.log.group.commit.enable): an append counts as written only once it is on the device. */
  readonly isGroupCommit: boolean;
  /** Whether `PartitionLog.requireSync` has an effect (blumfeld.log.only.replica.sync.enable). */
  readonly syncsOnlyReplica: boolean;
  /** The space of a log directory, which its logs ask before they write. */
  spaceOf(directory: string): LogSpace;
  /**
   * Removes files (already renamed to `.deleted`) after `delayMs`, because readers may still have them open. `release` is called first, to close the log's own
   * descriptors.
   */
  removeAfterDelay(paths: readonly string[], delayMs: number, release?: () => void): void;
  /** Called after a roll, which closes a segment and begins the next: the records before `upTo` should reach the device soon. */
  flushSoon(log: Flushable, upTo: Offset): void;
  /**
   * Called when a log's recovery point has become lower. Writes the checkpoints of the log's directory at once, for all its logs. Throws DiskError if the disk
   * fails.
   */
  saveRecoveryPoints(directory: string): void;
  /** Like `saveRecoveryPoints`, for the offsets below which the logs are compacted. */
  saveCleanedOffsets(directory: string): void;
  /** Called when the device under `directory` has failed, but not when it is only full, because it may have room again. */
  onStorageFailure(directory: string, error: DiskError): void;
  /** Called when a log's damaged ranges have changed. */
  onDamage(topicPartition: TopicPartition): void;
  /** Called when a damaged file was rebuilt without a peer. */
  onRebuilt(): void;
}

export const producerIdExpirationMsDefault = 24 * 60 * 60 * 1000;

const quiet: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => quiet,
};

/** An environment for a single log without a manager: files are removed at once, and nothing is flushed in the background. */
export function standaloneEnvironment(
  parts: Pick<LogEnvironment, "disk" | "clock" | "random"> & Partial<LogEnvironment>,
): LogEnvironment {
  return {
    logger: quiet,
    indexCache: new IndexCache(),
    producerIdExpirationMs: producerIdExpirationMsDefault,
    isGroupCommit: false,
    syncsOnlyReplica: true,
    spaceOf: () => unlimitedSpace,
    removeAfterDelay: (paths, _delayMs, release) => {
      release?.();
      for (const path of paths) if (parts.disk.status(path) !== null) parts.disk.removeFile(path);
    },
    flushSoon() {},
    saveRecoveryPoints() {},
    saveCleanedOffsets() {},
    onStorageFailure() {},
    onDamage() {},
    onRebuilt() {},
    ...parts,
  };
}

/** Whether the device works but has no room. The same operation may then succeed later. */
export function isFull(error: DiskError): boolean {
  return error.code === "ENOSPC" || error.code === "EDQUOT";
}
