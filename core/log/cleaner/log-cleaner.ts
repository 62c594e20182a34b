// Compacts a broker's logs, one at a time, the dirtiest first, until none needs compaction. Belongs to the log manager, which calls `tick`. Keeps the metrics
// of Kafka's cleaner, and skips logs that it could not clean.

import { type Clock, DiskError, expiryNowMs, type Logger, mebibyte, type Timers } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { noteFailure } from "../append/pending-writes.ts";
import { isFull } from "../base/environment.ts";
import { checkSegment } from "../health/segment-check.ts";
import type { PartitionLog } from "../partition-log.ts";
import { DamagedSegment } from "../segment/damaged-segment.ts";
import { UncleanableSegment } from "./batch-source.ts";
import { type CleanableRange, cleanableRange, dirtyFrom, isWorthCleaning } from "./cleanable-range.ts";
import { CleanerPace } from "./pace.ts";
import { CleaningAborted, type CleaningReport, cleanPartition } from "./partition-cleaner.ts";
import { isReleased } from "./removal-gate.ts";

/** Kafka's settings for the log cleaner, with their current values. */
export interface CleanerSettings {
  /** log.cleaner.enable: whether logs are compacted at all. */
  readonly isEnabled: boolean;
  /** log.cleaner.dedupe.buffer.size: the memory for the map from keys to their latest offsets. */
  readonly dedupeBufferBytes: number;
  /** log.cleaner.io.buffer.size: the memory for reading and writing segments. */
  readonly ioBufferBytes: number;
  /** log.cleaner.io.buffer.load.factor: the share of the dedupe buffer that may be used, 0 to 1. */
  readonly loadFactor: number;
  /** log.cleaner.io.max.bytes.per.second: how many bytes a second compaction may read and write. */
  readonly ioBytesPerSecondMax: number;
  /** log.cleaner.backoff.ms: the time between two searches for dirty logs. */
  readonly backoffMs: number;
}

export const cleanerSettingsDefault: CleanerSettings = {
  isEnabled: true,
  dedupeBufferBytes: 128 * mebibyte,
  ioBufferBytes: 512 * 1024,
  loadFactor: 0.9,
  ioBytesPerSecondMax: Number.POSITIVE_INFINITY,
  backoffMs: 15_000,
};

/** The log cleaner reads at least this many bytes at a time, whatever log.cleaner.io.buffer.size is. */
export const cleanerChunkBytesMin = 4096;

export interface CleanerParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly settings: () => CleanerSettings;
  readonly logs: () => Iterable<PartitionLog>;
  /** Whether the log is being copied to another directory. Default: none is. */
  readonly isMoving?: (log: PartitionLog) => boolean;
  /** Writes the directory's cleaner-offset-checkpoint. Throws DiskError if the disk fails. */
  readonly saveOffsets: (directory: string) => void;
}

/** The metrics of Kafka's LogCleaner and LogCleanerManager. */
export interface CleanerFigures {
  /**
   * Figures of the last compaction of a log: how full its offset map was and how much of the data it wrote again, both in percent, and how many seconds it
   * took.
   */
  maxBufferUtilizationPercent: number;
  cleanerRecopyPercent: number;
  maxCleanTimeSecs: number;
  /** Figures of the last search for dirty logs: the longest time by which a log exceeds max.compaction.lag.ms, and the largest dirty share of a log. */
  maxCompactionDelaySecs: number;
  maxDirtyPercent: number;
  /** Totals since the start: the number of compactions, and the bytes that they have read and written. */
  passCount: number;
  bytesRead: number;
  bytesWritten: number;
}

interface Candidate {
  readonly log: PartitionLog;
  readonly range: CleanableRange;
}

export class LogCleaner {
  readonly figures: CleanerFigures = {
    maxBufferUtilizationPercent: 0,
    cleanerRecopyPercent: 0,
    maxCleanTimeSecs: 0,
    maxCompactionDelaySecs: 0,
    maxDirtyPercent: 0,
    passCount: 0,
    bytesRead: 0,
    bytesWritten: 0,
  };
  /**
   * Returns the offset below which all other replicas of a log are compacted. Tombstones and transaction markers are removed only below it. A broker with peers
   * sets this function.
   */
  replicasCleanedOffset: (log: PartitionLog) => number = () => Number.POSITIVE_INFINITY;
  private readonly parts: CleanerParts;
  private readonly uncleanable = new Set<PartitionLog>();
  private lastRunMs: number;
  private running: Promise<void> | null = null;
  private isStopping = false;
  /** Limits the speed of the current or last compaction; null before the first. */
  private pace: CleanerPace | null = null;

  constructor(parts: CleanerParts) {
    this.parts = parts;
    this.lastRunMs = parts.clock.wallMs();
  }

  get timeSinceLastRunMs(): number {
    return this.parts.clock.wallMs() - this.lastRunMs;
  }

  /** How many partitions of a directory could not be compacted, and how many bytes in them are due for compaction. */
  uncleanableIn(directory: string): { readonly partitionCount: number; readonly bytes: number } {
    let partitionCount = 0;
    let bytes = 0;
    for (const log of new Set([...this.uncleanable, ...this.parts.logs()])) {
      if (log.directory !== directory || log.isOffline || !this.isUncleanable(log)) continue;
      partitionCount++;
      bytes += this.rangeOf(log)?.cleanableBytes ?? 0;
    }
    return { partitionCount, bytes };
  }

  /** The offset below which this broker's replica is compacted. A copy on its way to another directory is not compacted, and will replace the log. */
  cleanedOffsetOf(log: PartitionLog): Offset {
    return this.parts.isMoving?.(log) === true ? (0 as Offset) : dirtyFrom(log.forCleaner);
  }

  /** Compacts until no log needs it. Calls during that time return the same promise. Disk errors do not reject it. */
  tick(): Promise<void> {
    if (this.isStopping || !this.parts.settings().isEnabled) return this.running ?? Promise.resolve();
    this.running ??= this.run().finally(() => {
      this.running = null;
    });
    return this.running;
  }

  /** Aborts the current compaction. Resolves when no file is in use any more. */
  async stop(): Promise<void> {
    this.isStopping = true;
    this.pace?.stop();
    await this.running;
  }

  private async run(): Promise<void> {
    while (!this.isStopping) {
      this.lastRunMs = this.parts.clock.wallMs();
      const next = this.dirtiest();
      if (next === null) return;
      if (!(await this.clean(next))) return;
    }
  }

  private isUncleanable(log: PartitionLog): boolean {
    return this.uncleanable.has(log) || (log.config.cleanupPolicy.compact && log.damage.length > 0);
  }

  /**
   * Checks the segments of a range. Without `isAll`, only those with damage that compaction would not notice, and would
   * make permanent: an end that was lost before this process began, or a wrong transaction index. Returns whether it found any.
   */
  private async findDamage({ log, range }: Candidate, isAll: boolean): Promise<boolean> {
    const goOn = async (): Promise<void> => {
      if (this.isStopping) throw new CleaningAborted("the cleaner stops");
    };
    let isMended = false;
    for (const { baseOffset, indexes, isChecked } of log.forCleaner.segments) {
      if (baseOffset >= range.firstUncleanableOffset || !(isAll || !isChecked || indexes.mayHaveAborted)) continue;
      if ((await checkSegment(log, baseOffset, goOn)).rebuiltFiles.length > 0) isMended = true;
    }
    return isMended || log.damage.length > 0;
  }

  private dirtiest(): Candidate | null {
    let best: Candidate | null = null;
    let delayMs = 0;
    let dirtyRatio = 0;
    for (const log of this.parts.logs()) {
      if (!log.config.cleanupPolicy.compact || log.isOffline || this.isUncleanable(log)) continue;
      const isRepeated = log.heldRemovals !== null && isReleased(log.heldRemovals, this.removalFloorOf(log));
      const range = this.rangeOf(log, isRepeated);
      if (range === null) continue;
      delayMs = Math.max(delayMs, range.overdueMs);
      dirtyRatio = Math.max(dirtyRatio, range.dirtyRatio);
      // A log with unwritten batches is skipped. To write them, the log may have closed a segment and begun a new one. If the write fails, the new segment is
      // removed, and the closed one becomes the active segment again, which must not be compacted.
      if (!(isRepeated || isWorthCleaning(range, log.config)) || log.hasPending) continue;
      if (best === null || range.dirtyRatio > best.range.dirtyRatio) best = { log, range };
    }
    this.figures.maxCompactionDelaySecs = Math.floor(delayMs / 1000);
    this.figures.maxDirtyPercent = Math.floor(dirtyRatio * 100);
    return best;
  }

  /** The copy in another directory needs the tombstones and markers as a replica on another broker does. */
  private removalFloorOf(log: PartitionLog): number {
    return this.parts.isMoving?.(log) === true ? 0 : this.replicasCleanedOffset(log);
  }

  private rangeOf(log: PartitionLog, isRepeated = false): CleanableRange | null {
    try {
      return cleanableRange(log.forCleaner, log.lastStableOffset, expiryNowMs(this.parts.clock), isRepeated);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!isLostFile(error)) noteFailure(log.forCleaner, error);
      return null;
    }
  }

  /** Compacts one log. Returns false if another attempt right after this one would fail for the same reason. */
  private async clean({ log, range }: Candidate): Promise<boolean> {
    const { clock, timers, logger, settings } = this.parts;
    const { dedupeBufferBytes, ioBufferBytes, loadFactor } = settings();
    const { topic, partition } = log.topicPartition;
    const startMs = clock.monotonicMs();
    const { reshapeCount } = log.forCleaner;
    try {
      // Compaction removes a record because there is a newer one with its key. The newer one must be on the device first, otherwise a power failure could lose
      // both.
      await log.flushAsync(range.firstUncleanableOffset);
      await this.findDamage({ log, range }, false);
      if (log.isClosed || log.forCleaner.reshapeCount !== reshapeCount) return false;
      this.pace = new CleanerPace(clock, timers, () => settings().ioBytesPerSecondMax);
      if (this.isStopping) this.pace.stop();
      const report = await cleanPartition(log.forCleaner, range, {
        dedupeBytes: dedupeBufferBytes,
        loadFactor,
        chunkBytes: Math.max(Math.floor(ioBufferBytes / 2), cleanerChunkBytesMin),
        pace: this.pace,
        nowMs: expiryNowMs(clock),
        wallMs: clock.wallMs(),
        removalFloor: () => this.removalFloorOf(log),
        isStopping: () => this.isStopping,
      });
      this.note(report, (clock.monotonicMs() - startMs) / 1000);
      logger.info({ topic, partition, ...report }, `compacted up to offset ${report.endOffset}`);
      this.parts.saveOffsets(log.directory);
      return true;
    } catch (error) {
      if (!(error instanceof UncleanableSegment || isLostFile(error))) return this.onFailure(log, error);
      // Known damage holds compaction back only until it is repaired.
      return this.findDamage({ log, range }, true).then(
        (isFound) => (isFound || isLostFile(error) ? log.damage.length > 0 : this.onFailure(log, error)),
        (failure: unknown) => this.onFailure(log, failure),
      );
    }
  }

  private onFailure(log: PartitionLog, error: unknown): boolean {
    const { logger } = this.parts;
    const { topic, partition } = log.topicPartition;
    if (error instanceof CleaningAborted) {
      logger.debug({ topic, partition }, `compaction was cancelled: ${error.message}`);
      return !this.isStopping;
    }
    if (error instanceof UncleanableSegment) {
      this.uncleanable.add(log);
      const next = "the partition is no longer compacted; run blum fsck to see the damage";
      logger.error({ topic, partition }, `compaction found damage: ${error.message}; ${next}`);
      return true;
    }
    if (!(error instanceof DiskError)) throw error;
    if (isFull(error))
      logger.warn(
        { topic, partition, code: error.code },
        `there is not enough disk space for compaction: ${error.message}`,
      );
    else noteFailure(log.forCleaner, error);
    return false;
  }

  private note(report: CleaningReport, seconds: number): void {
    const { figures } = this;
    figures.maxBufferUtilizationPercent = Math.floor(report.bufferUtilization * 100);
    figures.cleanerRecopyPercent =
      report.bytesRead === 0 ? 0 : Math.floor((100 * report.bytesWritten) / report.bytesRead);
    figures.maxCleanTimeSecs = seconds;
    figures.passCount++;
    figures.bytesRead += report.bytesMapped + report.bytesRead;
    figures.bytesWritten += report.bytesWritten;
  }
}

/** Whether a file is damaged or removed, while the device works. */
function isLostFile(error: unknown): boolean {
  return error instanceof DamagedSegment || (error instanceof DiskError && error.code === "ENOENT");
}
