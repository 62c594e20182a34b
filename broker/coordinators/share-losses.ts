// Remembers for the doctor which share groups have passed over unprocessed records. Their stored state does not show it,
// so the broker keeps a file of its own.
import { type Clock, type Disk, DiskError, type Logger } from "@blumfeld/core/base";
import type { OffsetSpan } from "@blumfeld/core/coordinator";
import { dayMs } from "@blumfeld/core/java";
import { encodeSealed, type LogManager, ReplacedFile, readSealed } from "@blumfeld/core/log";

export interface ShareLoss {
  readonly groupId: string;
  readonly partition: string;
  readonly lostCount: bigint;
  readonly givenUpOffsets: readonly bigint[];
}

interface StoredLoss extends Pick<ShareLoss, "groupId" | "partition"> {
  readonly lostCount: number;
  readonly givenUpOffsets: readonly number[];
  readonly lastMs: number;
}

export interface ShareLossesParts {
  readonly clock: Pick<Clock, "wallMs">;
  readonly disk: Disk;
  readonly logManager: Pick<LogManager, "directories">;
  readonly logger: Logger;
}

const fileName = "share-losses-checkpoint";
const lossCountMax = 1000;
const offsetCountMax = 100;
const keptMs = 7 * dayMs;

export class ShareLosses {
  private readonly parts: ShareLossesParts;
  private readonly file: ReplacedFile;
  /** The latest comes last. Null until the file is read. */
  private losses: readonly StoredLoss[] | null = null;
  private isSaving = false;

  constructor(parts: ShareLossesParts) {
    this.parts = parts;
    this.file = new ReplacedFile(parts.disk, "new");
  }

  /** `givenUp` are the records that have used up their deliveries. The others were deleted. */
  add(groupId: string, partition: string, count: number, givenUp: readonly OffsetSpan[] = []): void {
    const kept = this.kept();
    const before = kept.find((loss) => loss.groupId === groupId && loss.partition === partition);
    const offsets = givenUp.flatMap(({ first, last }) =>
      Array.from({ length: last - first + 1 }, (_, at) => first + at),
    );
    const loss = {
      groupId,
      partition,
      lostCount: (before?.lostCount ?? 0) + count,
      givenUpOffsets: [...(before?.givenUpOffsets ?? []), ...offsets].slice(-offsetCountMax),
      lastMs: this.parts.clock.wallMs(),
    };
    this.losses = [...kept.filter((other) => other !== before), loss].slice(-lossCountMax);
    if (!this.isSaving) void this.save();
  }

  recent(): ShareLoss[] {
    return this.kept().map(({ givenUpOffsets, groupId, lostCount, partition }) => ({
      groupId,
      partition,
      lostCount: BigInt(lostCount),
      givenUpOffsets: givenUpOffsets.map(BigInt),
    }));
  }

  private get path(): string | null {
    const directory = this.parts.logManager.directories.find(({ isOffline }) => !isOffline);
    return directory === undefined ? null : `${directory.path}/${fileName}`;
  }

  private kept(): StoredLoss[] {
    this.losses ??= this.load();
    return this.losses.filter(({ lastMs }) => this.parts.clock.wallMs() - lastMs < keptMs);
  }

  private load(): readonly StoredLoss[] {
    const { parts, path } = this;
    try {
      if (path === null || parts.disk.status(path) === null) return [];
      return readSealed<{ losses: StoredLoss[] }>(parts.disk, path)?.losses ?? [];
    } catch (error) {
      this.onFailure(error);
      return [];
    }
  }

  private async save(): Promise<void> {
    const { path } = this;
    if (path === null) return;
    this.isSaving = true;
    try {
      for (let saved = null; saved !== this.losses;) {
        saved = this.losses;
        await this.file.replaceAsync(path, encodeSealed({ losses: saved }), () => true);
      }
    } catch (error) {
      this.onFailure(error);
    } finally {
      this.isSaving = false;
    }
  }

  private onFailure(error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    this.parts.logger.warn({ code: error.code }, `the losses of share groups are not kept on disk: ${error.message}`);
  }
}
