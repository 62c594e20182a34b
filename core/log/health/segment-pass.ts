// Asynchronous reading of a log's segments, which ends if the log changes underneath.
import { DiskError } from "../../base/index.ts";
import type { LogState } from "../log-state.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { ProducerEntry } from "../producers/producer-row.ts";
import type { Hole } from "../segment/holes.ts";
import type { Segment } from "../segment/segment.ts";
import { type PieceRead, readAsync } from "../segment/segment-reader.ts";
import { type BatchVisitor, type Survey, surveySegment } from "../segment/segment-survey.ts";
import { readUncached, SectorReader } from "./sector-reader.ts";
import { ProducerReplay, snapshotEntries } from "./transaction-check.ts";

/** Is awaited after each piece that was read. `batchCount`: the batches that were checked since the last call. */
export type ReadPace = (bytes: number, batchCount: number) => Promise<unknown>;

export class LogChanged extends Error {
  override name = "LogChanged";
}

export class SegmentPass {
  readonly log: PartitionLog;
  readonly state: LogState;
  readonly segment: Segment;
  bytesRead = 0;
  private readonly reshapeCount: number;
  private readonly pace: ReadPace | undefined;
  private readonly used: Set<Segment>;

  constructor(log: PartitionLog, segment: Segment, pace?: ReadPace) {
    this.log = log;
    this.state = log.forCleaner;
    this.segment = segment;
    this.reshapeCount = this.state.reshapeCount;
    this.pace = pace;
    this.used = new Set([segment]);
  }

  private get isOver(): boolean {
    const { isOffline, reshapeCount, segments } = this.state;
    if (this.log.isClosed || isOffline || reshapeCount !== this.reshapeCount) return true;
    return [...this.used].some((segment) => !segments.includes(segment));
  }

  checkStill(): void {
    if (this.isOver) throw new LogChanged();
  }

  /** Whether the error only means that the log was truncated, compacted, moved or closed. */
  isInterruption(error: unknown): boolean {
    return error instanceof LogChanged || (error instanceof DiskError && this.isOver);
  }

  /** Where the written records of a segment end. */
  endOf(segment: Segment): number {
    const { state } = this;
    return Math.min(state.segmentEnd(state.segments.indexOf(segment)), state.writtenEndOffset);
  }

  /** Reads what is written of the segment at the time of the call. */
  async survey(segment: Segment, visit: BatchVisitor): Promise<Survey> {
    this.used.add(segment);
    this.checkStill();
    const { baseOffset, writtenBytes: sizeBytes } = segment;
    if (sizeBytes === 0) return { holes: [], nextOffset: baseOffset, hasGaps: false };
    const { isGapless } = this.state;
    const subject = { file: segment.log, sizeBytes, baseOffset, endOffset: this.endOf(segment), isGapless };
    let batchCount = 0;
    const onBatch: BatchVisitor = (head, position, batchBytes) => {
      batchCount++;
      visit(head, position, batchBytes);
    };
    const onRead = async (bytes: number): Promise<void> => {
      this.bytesRead += bytes;
      if (bytes > 0) {
        await this.pace?.(bytes, batchCount);
        batchCount = 0;
      }
      this.checkStill();
    };
    const sectors = new SectorReader();
    // The quorum has its own repair for a metadata log that cannot be read.
    const read = isGapless ? readUncached : (piece: PieceRead) => sectors.read(piece);
    const survey = await readAsync(surveySegment(subject, onBatch), onRead, read);
    if (batchCount > 0) await this.pace?.(0, batchCount);
    this.checkStill();
    // If nothing can be read, the fault is probably not that of a sector.
    if (survey.nextOffset === baseOffset && survey.holes.some((hole) => sectors.hasBadSector(hole)))
      throw new DiskError("EIO", subject.file.path, "read");
    const holes = survey.holes.map(
      (hole): Hole => (sectors.hasBadSector(hole) ? { ...hole, cause: "unreadable" } : hole),
    );
    return { ...survey, holes };
  }

  /** The producers at the start of the segment, from the nearest sound snapshot and the batches behind it; null if a hole is in between. */
  async producersAtStart(): Promise<ProducerEntry[] | null> {
    const { segment, state } = this;
    const segments = state.segments.slice(0, state.segments.indexOf(segment) + 1);
    const first = Math.max(
      segments.findLastIndex(({ baseOffset }) => snapshotEntries(state, baseOffset) !== null),
      0,
    );
    const replay = new ProducerReplay(snapshotEntries(state, segments[first]!.baseOffset) ?? []);
    for (const earlier of segments.slice(first, -1)) {
      const { holes } = await this.survey(earlier, (head) => replay.visit(head));
      if (holes.length + earlier.holes.length > 0) return null;
    }
    return [...replay.producers.entries()];
  }

  /** Makes the segment a closed one that is on the device. Throws LogChanged if writes are in the way. */
  async closeSegment(): Promise<void> {
    const { log, segment, state } = this;
    if (segment === state.active) {
      const isIdle = !log.hasPending && !log.isWriting;
      log.roll();
      // Queued batches are written by their owner, who must learn of a failure.
      if (isIdle) log.writePending();
    }
    await log.flushAsync();
    this.checkStill();
    if (segment === state.active || log.isClosing(segment)) throw new LogChanged();
    await log.flushAsync();
    this.checkStill();
  }
}
