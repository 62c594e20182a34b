// The options of a log manager, the intervals of its background work, and the state that it reports. Plain types and Kafka's defaults.
import type { Clock, Disk, DiskError, Logger, Random, Timers, Uuid } from "../../base/index.ts";
import type { TopicPartition } from "../../model/index.ts";
import type { LogConfig } from "../base/log-config.ts";
import type { LogSpace } from "../base/log-space.ts";
import type { CleanerSettings } from "../cleaner/log-cleaner.ts";
import type { PartitionLog } from "../partition-log.ts";

export interface LogManagerOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** log.dirs. Missing directories are created. */
  readonly directories: readonly string[];
  /**
   * The log manager's caller has already taken the lock files of the log directories, and releases them after `close`. By default the log manager takes and
   * releases them itself.
   */
  readonly areLocksHeld?: boolean;
  /** The current settings of a topic's logs. */
  readonly configOf: (topic: string) => LogConfig;
  /** producer.id.expiration.ms. A function is called at each use. */
  readonly producerIdExpirationMs?: number | (() => number);
  /** Group commit: records count as written only once they are on the device. */
  readonly isGroupCommit?: boolean;
  /** blumfeld.log.only.replica.sync.enable. Default: true. */
  readonly syncsOnlyReplica?: boolean;
  /** The space of each directory. Default: no reserve, so logs write until the disk is full. */
  readonly spaceOf?: (directory: string) => LogSpace;
  readonly indexCacheBytesMax?: number;
  readonly intervals?: Partial<LogIntervals>;
  /** The settings for compaction, read at each use. Default: Kafka's defaults. */
  readonly cleaner?: () => CleanerSettings;
  /**
   * Called for each partition found at start-up. Returns true if this broker should not have the partition; its folder is then renamed to `-stray` and kept.
   */
  readonly isStray?: (topicPartition: TopicPartition, topicId: Uuid | null) => boolean;
  /** The name of the existing topic that differs from `topic` at most in case. Some disks list all names in lower case. */
  readonly spellingOf?: (topic: string) => string | undefined;
  readonly onProgress?: (progress: LoadProgress) => void;
  /** num.recovery.threads.per.data.dir: how many logs of a directory are checked at a time after an unclean shutdown. */
  readonly recoveringLogsMax?: number;
  /** replica.alter.log.dirs.io.max.bytes.per.second: how fast replicas are copied to another directory. Read at each use. Default: no limit. */
  readonly moveBytesPerSecond?: () => number;
  /** cordoned.log.dirs (KIP-1066), read at each use: these directories get no new logs as long as there are other directories. Default: none. */
  readonly cordonedDirectories?: () => readonly string[];
  /** Called when a replica has moved to another directory: `next` has everything that `previous` had, and `previous` is closed. */
  readonly onMoved?: (previous: PartitionLog, next: PartitionLog) => void;
  /** Called when the device under a directory has failed: its logs are offline and the manager has dropped them. */
  readonly onDirectoryFailure?: (directory: string, error: DiskError) => void;
}

/** The intervals of background work, with Kafka's defaults. */
export interface LogIntervals {
  /** log.retention.check.interval.ms: how often old segments are looked for and deleted. */
  readonly retentionMs: number;
  /**
   * How often the manager looks for logs whose flush.ms has passed. In Kafka this is log.flush.scheduler.interval.ms, and the default is never. Here the
   * default is one second, so that flush.ms works without a second setting. Logs without flush.ms are not affected.
   */
  readonly flushMs: number;
  /** log.flush.offset.checkpoint.interval.ms: how often recovery points are written. Log start offsets are written at the same time. */
  readonly checkpointMs: number;
  /** replica.high.watermark.checkpoint.interval.ms: how often high watermarks are written to their checkpoint files. */
  readonly highWatermarkMs: number;
  /** producer.id.expiration.check.interval.ms: how often producers that have been idle too long are forgotten. */
  readonly producerExpirationMs: number;
  /** How often the manager looks for deleted files whose file.delete.delay.ms has passed, and removes them. */
  readonly removalMs: number;
}

export const logIntervalsDefault: LogIntervals = {
  retentionMs: 300_000,
  flushMs: 1_000,
  checkpointMs: 60_000,
  highWatermarkMs: 5_000,
  producerExpirationMs: 600_000,
  removalMs: 1_000,
};

export interface LoadProgress {
  readonly directory: string;
  /** How many of the directory's `total` partitions are open. */
  readonly loaded: number;
  readonly total: number;
  /** How many logs are still to be checked after an unclean shutdown. This number is known once every folder has been looked at. */
  readonly logsToCheck: number;
  readonly checkedBytes: number;
  readonly bytesToCheck: number;
}

export interface LogDirectoryStatus {
  readonly path: string;
  readonly isOffline: boolean;
  readonly hadCleanShutdown: boolean;
  /** The broker epoch at the last shutdown, if that was clean and the clean-shutdown file has the epoch; otherwise -1. */
  readonly previousBrokerEpoch: number;
}

/** How many logs one step of the background work handles before it lets other work run. */
export const logsPerStepMax = 64;
/** How many files and folders the background work removes before it lets other work run. */
export const removalsPerStepMax = 64;
/** How long writing leader-epoch files may block the event loop at a time, if the files need no sync. */
export const epochsSliceMs = 5;
/** A changed log.cleaner.backoff.ms takes effect after at most this time. */
export const backoffLookMs = 1_000;
