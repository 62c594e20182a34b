// Creates the empty first segment file of partitions without records, because Kafka's tools expect it. Creating a file can cost more than everything else that
// a new partition needs, and nobody waits for this one. So these files are created a little later, for a few milliseconds at a time.
import { type Clock, type Disk, DiskError, type Logger } from "../../base/index.ts";
import { fileSuffix, offsetFileName } from "../files/file-names.ts";
import { writePlainFile } from "../log-state.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { BackgroundTimers } from "./background-timers.ts";

/** How long after a partition's creation its first segment file is created. Nobody waits for this file, so it is not created at once. */
export const firstFileDelayMs = 500;
/** How long the creation of first segment files may block the event loop at a time. */
const firstFilesMsMax = 10;
/** After `firstFilesMsMax`, the creation of first segment files pauses for this long. */
const firstFilesPauseMs = 20;

const nothing = Buffer.alloc(0);

export interface FirstSegmentFilesParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: BackgroundTimers;
  readonly logger: Logger;
}

export class FirstSegmentFiles {
  private readonly parts: FirstSegmentFilesParts;
  private readonly isCurrent: (log: PartitionLog) => boolean;
  private waiting: PartitionLog[] = [];

  /** `isCurrent` tells whether a log is still in use. A partition may have been deleted before its first segment file is created. */
  constructor(parts: FirstSegmentFilesParts, isCurrent: (log: PartitionLog) => boolean) {
    this.parts = parts;
    this.isCurrent = isCurrent;
  }

  add(log: PartitionLog): void {
    if (this.waiting.length === 0) this.parts.timers.after(firstFileDelayMs, () => this.makeSome());
    this.waiting.push(log);
  }

  makeAll(): void {
    this.make(() => false);
  }

  /** Stops after `firstFilesMsMax` and continues after a pause, if partitions are left. */
  private makeSome(): void {
    const { clock, timers } = this.parts;
    const untilMs = clock.monotonicMs() + firstFilesMsMax;
    this.make(() => clock.monotonicMs() >= untilMs);
    if (this.waiting.length > 0) timers.after(firstFilesPauseMs, () => this.makeSome());
  }

  /** Creates the files one after another until `isOver` returns true. A failure is only logged: the partition will report it at its first append. */
  private make(isOver: () => boolean): void {
    let made = 0;
    try {
      while (made < this.waiting.length && !isOver()) this.makeFor(this.waiting[made++]!);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.parts.logger.warn({ path: error.path, code: error.code }, "an empty segment could not be created");
    } finally {
      this.waiting = this.waiting.slice(made);
    }
  }

  private makeFor(log: PartitionLog): void {
    if (!this.isCurrent(log) || log.isOffline || log.logEndOffset > 0) return;
    writePlainFileOnce(this.parts.disk, `${log.path}/${offsetFileName(0, fileSuffix.log)}`);
  }
}

function writePlainFileOnce(disk: Disk, path: string): void {
  if (disk.status(path) === null) writePlainFile(disk, path, nothing);
}
