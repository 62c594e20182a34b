// What a log knows about its damage. The segments have the holes; this class reports them, and keeps them across restarts.
import { DiskError } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { damageFileName } from "../files/file-names.ts";
import { encodeSealed, readSealed } from "../files/sealed-file.ts";
import type { LogState } from "../log-state.ts";
import type { DamagedRange } from "../segment/holes.ts";
import type { Segment } from "../segment/segment.ts";

/** The state of the producers was rebuilt across a hole, so it lacks what happened there. */
export interface BlindSpot {
  /** The base offset of the hole's segment. */
  readonly offset: number;
  /** The first offset of the transactions that were open at the hole, whose outcome is unknown; null if none was. */
  readonly unstableOffset: number | null;
}

interface DamageFile {
  readonly ranges: readonly DamagedRange[];
  readonly blindSpot: BlindSpot | null;
}

const noRanges: readonly DamagedRange[] = [];
const nothingSaved = JSON.stringify({ ranges: [], blindSpot: null });

export class KnownDamage {
  ranges = noRanges;
  blindSpot: BlindSpot | null = null;
  /** Has a segment checked in the background. PartitionLog sets this function. */
  suspect: (segment: Segment) => void = () => {};
  isRepairing = false;
  /** Where the start has cut off damage that does not look like a torn write. Null once that is reported. */
  truncatedOffset: number | null = null;
  private readonly state: LogState;
  private saved = nothingSaved;

  constructor(state: LogState) {
    this.state = state;
  }

  /** The ranges that the previous process knew. The caller finds their holes again. */
  recall(): readonly DamagedRange[] {
    const file = readSealed<DamageFile>(this.state.environment.disk, this.path);
    this.saved = JSON.stringify(file);
    this.blindSpot = file?.blindSpot ?? null;
    return file?.ranges ?? noRanges;
  }

  /** Call this when a replay of the producers' batches comes to a hole. */
  noteBlindSpot({ baseOffset }: Segment): void {
    const open = [...this.state.producers.entries()].map((entry) => entry.transactionFirstOffset);
    const unstable = [...open, this.blindSpot?.unstableOffset ?? -1].filter((offset) => offset >= 0);
    this.blindSpot = {
      offset: Math.min(baseOffset, this.blindSpot?.offset ?? baseOffset),
      unstableOffset: unstable.length === 0 ? null : unstable.reduce((one, other) => Math.min(one, other)),
    };
  }

  noteRebuilt(path: string): void {
    const { environment } = this.state;
    environment.logger.warn({ path }, "a file of the log was damaged or missing, and is rebuilt");
    environment.onRebuilt();
  }

  /** Call this when holes may have gone, with segments or below the log start offset. */
  review(): void {
    if (this.ranges.length > 0 || this.saved !== nothingSaved) this.publish();
  }

  /** Call this when holes have changed. */
  publish(): void {
    const { environment, folder, logStartOffset, segments, topicPartition } = this.state;
    const before = this.ranges;
    const ranges = segments
      .flatMap((segment) => segment.holes)
      .map(({ cause, endOffset, startOffset }) => ({
        startOffset: Math.max(startOffset, logStartOffset) as Offset,
        endOffset,
        cause,
      }))
      .filter(({ endOffset, startOffset }) => startOffset < endOffset);
    // A truncation takes the blind spot with it. If the log's start has passed it, the producers still need their replay.
    if (ranges.length === 0 && (this.blindSpot?.offset ?? 0) >= logStartOffset) this.blindSpot = null;
    // A start reads the saved ranges, and an unreadable one would take the whole directory offline.
    this.save({ ranges: ranges.filter(({ cause }) => cause !== "unreadable"), blindSpot: this.blindSpot });
    if (JSON.stringify(ranges) === JSON.stringify(before)) return;
    this.ranges = ranges;
    for (const range of ranges) {
      if (before.some((old) => old.startOffset <= range.startOffset && old.endOffset >= range.endOffset)) continue;
      const offsets = `offsets ${range.startOffset} to ${range.endOffset - 1}`;
      environment.logger.error({ folder, ...range }, `the log is damaged: ${offsets} cannot be read from this replica`);
    }
    environment.onDamage(topicPartition);
  }

  private save(file: DamageFile): void {
    const { disk, logger } = this.state.environment;
    const text = JSON.stringify(file);
    if (text === this.saved) return;
    try {
      if (text !== nothingSaved) disk.writeFileAtomic(this.path, encodeSealed(file));
      else if (disk.status(this.path) !== null) {
        disk.removeFile(this.path);
        disk.syncDirectory(this.state.folder);
      }
      this.saved = text;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn(
        { path: this.path, code: error.code },
        "the damaged ranges could not be saved; the next check tries again",
      );
    }
  }

  private get path(): string {
    return `${this.state.folder}/${damageFileName}`;
  }
}
