// Frees space in a log directory that is close to its reserve, without giving up any record that should be kept. In this
// order, until there is enough: it removes deleted files without waiting for file.delete.delay.ms, applies retention
// without waiting for its interval, and evicts the oldest segments that are already in remote storage.
import type { Logger } from "../../base/index.ts";
import type { LogSpace } from "../base/log-space.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { DelayedRemoval } from "../retention/delayed-removal.ts";
import { evictableSegment } from "../retention/log-retention.ts";

/** Retention looks at every log, so it is applied only in one of this many runs. */
const runsPerRetention = 5;
const evictionsPerRunMax = 256;

export interface SpaceReliefParts {
  readonly directory: string;
  readonly space: LogSpace;
  readonly removal: DelayedRemoval;
  readonly logger: Logger;
  /** The logs of all directories. */
  readonly logs: () => Iterable<PartitionLog>;
  readonly retain: (log: PartitionLog) => void;
  /** Runs `work`, and only logs a failure of the disk. */
  readonly guard: (log: PartitionLog, work: () => void) => void;
}

export class SpaceRelief {
  private readonly parts: SpaceReliefParts;
  private isRunning = false;
  private runCount = 0;

  constructor(parts: SpaceReliefParts) {
    this.parts = parts;
  }

  /** Call this about once a second. Does nothing while there is enough room. */
  async run(): Promise<void> {
    if (this.isRunning || this.parts.space.missingBytes === 0) return;
    this.isRunning = true;
    try {
      if (!(await this.isShortAfterRemoval())) return;
      if (this.runCount++ % runsPerRetention === 0) this.retain();
      if (!(await this.isShortAfterRemoval())) return;
      this.evict(await this.confirmedEnds());
      await this.isShortAfterRemoval();
    } finally {
      this.isRunning = false;
    }
  }

  /** False too while deleted files are left, because the space that they hold would be freed a second time. */
  private async isShortAfterRemoval(): Promise<boolean> {
    const { directory, removal, space } = this.parts;
    if (removal.hasAnyIn(directory)) {
      if (!(await removal.removeAllIn(directory))) return false;
      space.measure();
    }
    return space.missingBytes > 0;
  }

  private get logs(): PartitionLog[] {
    return [...this.parts.logs()].filter(({ directory }) => directory === this.parts.directory);
  }

  private retain(): void {
    const { guard, retain } = this.parts;
    for (const log of this.logs)
      guard(log, () => {
        closeDeletedSegment(log);
        retain(log);
      });
  }

  /** A local segment is the last copy if its object has vanished, so remote storage is asked first. */
  private async confirmedEnds(): Promise<Map<PartitionLog, number>> {
    const { missingBytes } = this.parts.space;
    const evictable = this.logs.filter((log) => evictableSegment(log.forCleaner) !== null);
    const confirm = async (log: PartitionLog) =>
      [log, (await log.forCleaner.confirmTiered?.(missingBytes)) ?? Number.POSITIVE_INFINITY] as const;
    return new Map(await Promise.all(evictable.map(confirm)));
  }

  private evict(confirmedEnds: ReadonlyMap<PartitionLog, number>): void {
    const { directory, guard, logger, space } = this.parts;
    const oldestMs = new Map<PartitionLog, number>();
    const look = (log: PartitionLog): void => {
      const segment = evictableSegment(log.forCleaner);
      if (segment !== null && segment.baseOffset < (confirmedEnds.get(log) ?? 0))
        oldestMs.set(log, segment.largestTimestamp);
    };
    for (const log of this.logs) guard(log, () => look(log));
    let bytes = 0;
    for (let count = 0; count < evictionsPerRunMax && oldestMs.size > 0 && bytes < space.missingBytes; count++) {
      const [log] = [...oldestMs].reduce((oldest, other) => (other[1] < oldest[1] ? other : oldest));
      oldestMs.delete(log);
      guard(log, () => {
        const evicted = log.evictSegment();
        if (evicted === null) return;
        bytes += evicted.sizeBytes;
        look(log);
      });
    }
    if (bytes > 0)
      logger.info({ directory, bytes }, "the disk is nearly full: segments that are in remote storage were evicted");
  }
}

/** Retention keeps the active segment even if DeleteRecords has deleted all its records. It may be all that fills the disk. */
function closeDeletedSegment(log: PartitionLog): void {
  if (log.logStartOffset < log.logEndOffset || log.sizeBytes === 0 || log.hasPending) return;
  log.roll();
  log.writePending();
}
