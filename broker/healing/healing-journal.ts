// What a broker remembers across restarts: where the scrubber is, and the latest repairs. The damage itself is kept by
// each log. So losing this file only costs reports and the scrubber's place, and it is written without a sync.
import { type Clock, type Disk, DiskError, type Logger } from "@blumfeld/core/base";
import { dayMs } from "@blumfeld/core/java";
import { encodeSealed, type LogManager, ReplacedFile, readSealed } from "@blumfeld/core/log";
import type { OffsetRange } from "./sound-batches.ts";

export interface ReportedRange extends OffsetRange {
  readonly topic: string;
  readonly partition: number;
  readonly state: "repairing" | "waiting" | "lost" | "repaired" | "given-up";
  readonly sinceMs: number;
  readonly detail: string;
}

export interface ForcedRange extends OffsetRange {
  readonly topicId: string;
  readonly partition: number;
}

export interface JournalParts {
  readonly disk: Disk;
  readonly logManager: Pick<LogManager, "directories">;
  readonly clock: Clock;
  readonly logger: Logger;
}

const fileName = "scrub-checkpoint";
const endedCountMax = 200;
const endedKeptMs = 7 * dayMs;

type Saved = Pick<HealingJournal, "cursor" | "lastPassMs"> & {
  readonly ended: ReportedRange[];
  readonly forced?: ForcedRange[];
};

export class HealingJournal {
  /** The partition and the offset at which the scrubber continues; null between two passes. */
  cursor: { readonly name: string; readonly offset: number } | null = null;
  lastPassMs = -1;
  /** The ranges that were given up by force, and that not all other replicas have been compared with. */
  forced: ForcedRange[] = [];
  private ended: ReportedRange[] = [];
  private readonly parts: JournalParts;
  private readonly file: ReplacedFile;
  private isFailing = false;
  private isClosed = false;
  private isSaveDeferred = false;

  constructor(parts: JournalParts) {
    this.parts = parts;
    this.file = new ReplacedFile(parts.disk, "new", { isSynced: false });
  }

  private get path(): string | null {
    const directory = this.parts.logManager.directories.find(({ isOffline }) => !isOffline);
    return directory === undefined ? null : `${directory.path}/${fileName}`;
  }

  load(): void {
    const { parts, path } = this;
    try {
      if (path === null || parts.disk.status(path) === null) return;
      const saved = readSealed<Saved>(parts.disk, path);
      if (saved !== null)
        ({ cursor: this.cursor, ended: this.ended, forced: this.forced = [], lastPassMs: this.lastPassMs } = saved);
      else parts.logger.info({ path }, "the scrubber's checkpoint is incomplete, so the scrubber starts over");
    } catch (error) {
      this.onFailure(error);
    }
  }

  /** The ranges that were recently repaired or given up. */
  recent(): ReportedRange[] {
    return this.ended.filter(({ sinceMs }) => this.parts.clock.wallMs() - sinceMs < endedKeptMs);
  }

  add(range: ReportedRange): void {
    this.ended = [...this.recent(), range].slice(-endedCountMax);
    void this.save();
  }

  saveAtClose(): void {
    this.isSaveDeferred = true;
  }

  async save(): Promise<void> {
    const { path } = this;
    if (path === null) return;
    try {
      await this.file.replaceAsync(path, this.encode(), () => !this.isClosed);
      this.isFailing = false;
    } catch (error) {
      this.onFailure(error);
    }
  }

  private encode(): Uint8Array {
    const { cursor, ended, forced, lastPassMs } = this;
    return encodeSealed({ cursor, lastPassMs, ended, forced });
  }

  private onFailure(error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    if (!this.isFailing)
      this.parts.logger.warn({ code: error.code }, `the scrubber works without its checkpoint: ${error.message}`);
    this.isFailing = true;
  }

  close(): void {
    this.isClosed = true;
    const { path } = this;
    if (!this.isSaveDeferred || path === null) return;
    this.isSaveDeferred = false;
    try {
      this.parts.disk.writeFileAtomic(path, this.encode());
    } catch (error) {
      this.onFailure(error);
    }
  }
}
