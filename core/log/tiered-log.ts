// What a log and remote storage need from each other (KIP-405): remote storage needs the files of closed segments, and a log needs to know about earlier
// records that are only in remote storage. This module only says which files and bytes to upload; the upload itself is done elsewhere.
import { type DiskFile, sum } from "../base/index.ts";
import type { LeaderEpoch, Offset } from "../model/index.ts";
import { encodeLeaderEpochs, type LeaderEpochEntry } from "./files/checkpoint-files.ts";
import { checkSegment } from "./health/segment-check.ts";
import type { LogState } from "./log-state.ts";
import type { PartitionLog } from "./partition-log.ts";
import { localRetention } from "./retention/log-retention.ts";
import { DamagedSegment } from "./segment/damaged-segment.ts";
import { isSuperfluous } from "./segment/holes.ts";
import type { Segment } from "./segment/segment.ts";

/** What a log must know about its earlier records, those before its first local offset, which are only in remote storage. */
export interface EarlierLog {
  readonly logStartOffset: Offset;
  /** The leader epochs of the records before the first local offset. */
  readonly epochs: readonly LeaderEpochEntry[];
  /** The state of the producers at the first local offset, in the format of a `.snapshot` file; null if unknown. */
  readonly producers: Buffer | null;
}

/** A segment that gets no more records. */
export interface ClosedSegment {
  readonly baseOffset: Offset;
  /** One past the segment's last offset: the base offset of the next segment. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The latest timestamp of the segment's records. If no record has a timestamp, the time when the segment's file was last changed. */
  readonly largestTimestamp: number;
  /** The leader epochs of the segment's records. The first entry begins at the base offset. */
  readonly epochs: readonly LeaderEpochEntry[];
  readonly hasAborted: boolean;
}

/**
 * The files of a closed segment, for the upload. The indexes are complete, even if their files still lack entries. `log` is not copied but read in place, and
 * may be deleted in the meantime.
 */
export interface ClosedSegmentFiles {
  readonly log: DiskFile;
  readonly offsetIndex: Buffer;
  readonly timeIndex: Buffer;
  /** The segment's transaction index; null if no transaction was aborted. */
  readonly transactionIndex: Buffer | null;
  /** The state of the producers at the segment's end, as a `.snapshot` file; null if this file no longer exists. */
  readonly producerSnapshot: Buffer | null;
  /** The content of a leader-epoch-checkpoint file, with all epochs up to the segment's end. */
  readonly leaderEpochs: Buffer;
}

/** Returns the closed segments that end at `upTo` or earlier, beginning with the one that holds `from`: the oldest first, and at most `countMax`. */
export function closedSegments(log: PartitionLog, from: Offset, upTo: Offset, countMax: number): ClosedSegment[] {
  const state = log.forCleaner;
  const found: ClosedSegment[] = [];
  for (let index = Math.max(0, state.segmentIndexFor(from)); index < state.segments.length - 1; index++) {
    const segment = state.segments[index]!;
    const endOffset = state.segmentEnd(index) as Offset;
    if (endOffset > upTo || found.length >= countMax) break;
    found.push({
      baseOffset: segment.baseOffset,
      endOffset,
      sizeBytes: segment.writtenBytes,
      largestTimestamp: segment.largestTimestamp,
      epochs: epochsOf(state, segment.baseOffset, endOffset),
      hasAborted: segment.indexes.mayHaveAborted,
    });
  }
  return found;
}

/** Whether the segment has reached remote.copy.lag.ms or remote.copy.lag.bytes. If neither is a limit, it is due at once. */
export function isCopyDue(log: PartitionLog, closed: ClosedSegment, nowMs: number): boolean {
  const { config, segments } = log.forCleaner;
  const { retentionBytes, retentionMs } = localRetention(config);
  const lagMs = config.remoteCopyLagMs === -1 ? retentionMs : config.remoteCopyLagMs;
  const lagBytes = config.remoteCopyLagBytes === -1 ? retentionBytes : config.remoteCopyLagBytes;
  if (lagMs === 0 || (lagMs < 0 && lagBytes < 0)) return true;
  // A timestamp in the future must not hold back this segment and all later ones.
  const ageMs = nowMs - closed.largestTimestamp;
  if (lagMs > 0 && (ageMs < 0 || ageMs >= lagMs)) return true;
  const newer = segments.filter(({ baseOffset }) => baseOffset > closed.baseOffset);
  return lagBytes >= 0 && sum(newer, ({ sizeBytes }) => sizeBytes) >= lagBytes;
}

/**
 * Returns the files of a closed segment; null if the segment no longer exists, or if a check or a repair has changed it since
 * it was listed. Throws DiskError if the disk fails.
 */
export function closedSegmentFiles(
  log: PartitionLog,
  { baseOffset, endOffset, hasAborted, largestTimestamp, sizeBytes }: ClosedSegment,
): ClosedSegmentFiles | null {
  const state = log.forCleaner;
  const segment = state.segments.find((one) => one.baseOffset === baseOffset);
  if (segment === undefined || segment === state.active || log.isClosed) return null;
  if (segment.holes.length > 0 || segment.writtenBytes !== sizeBytes) return null;
  if (segment.largestTimestamp !== largestTimestamp || (segment.indexes.mayHaveAborted && !hasAborted)) return null;
  const { aborted, offsets, times } = segment.indexes.image();
  return {
    log: segment.log,
    offsetIndex: Buffer.from(offsets),
    timeIndex: Buffer.from(times),
    transactionIndex: aborted.length === 0 ? null : Buffer.from(aborted),
    producerSnapshot: snapshotAt(state, endOffset),
    leaderEpochs: encodeLeaderEpochs(state.epochs.entriesBefore(endOffset)),
  };
}

/**
 * Checks all batches of a closed segment on the thread pool, before its upload: after the upload, every replica deletes its own copy. Rejects with
 * DamagedSegment if a batch is damaged.
 */
export async function checkClosedSegment(log: PartitionLog, { baseOffset }: ClosedSegment): Promise<void> {
  const find = (): Segment | undefined => log.forCleaner.segments.find((one) => one.baseOffset === baseOffset);
  // The check removes holes that the log start offset has passed.
  if (find()?.holes.every((hole) => isSuperfluous(hole, log.logStartOffset))) await checkSegment(log, baseOffset);
  const segment = find();
  const hole = segment?.holes[0];
  if (hole !== undefined) throw new DamagedSegment(segment!.log.path, hole.position, hole.startOffset);
}

/**
 * How many bytes of the log are only on the broker's own disk: the size of the local segments that begin at `offset` or later, where `offset` is the end of the
 * copy in remote storage.
 */
export function localBytesFrom(log: PartitionLog, offset: Offset): number {
  const isLater = (segment: Segment): boolean => segment.baseOffset >= offset;
  return sum(log.forCleaner.segments.filter(isLater), (segment) => segment.sizeBytes);
}

/**
 * What a copy of this log must know about earlier records that are only in remote storage; null if all records are on the broker's disk. Used when the log is
 * moved to another directory of the same broker.
 */
export function earlierLogOf(log: PartitionLog): EarlierLog | null {
  const { localLogStartOffset, logStartOffset } = log;
  if (localLogStartOffset === logStartOffset) return null;
  const state = log.forCleaner;
  const epochs = state.epochs.entriesBefore(localLogStartOffset);
  return { logStartOffset, epochs, producers: snapshotAt(state, localLogStartOffset) };
}

function epochsOf(state: LogState, from: Offset, to: Offset): LeaderEpochEntry[] {
  const epochs = state.epochs.entriesBefore(to);
  const first = epochs.findLast((entry) => entry.startOffset <= from);
  const later = epochs.filter((entry) => entry.startOffset > from);
  // The records were written before Kafka had leader epochs. They count as written in epoch 0.
  if (first === undefined && later.length === 0) return [{ epoch: 0 as LeaderEpoch, startOffset: from }];
  return [...(first === undefined ? [] : [{ epoch: first.epoch, startOffset: from }]), ...later];
}

function snapshotAt(state: LogState, offset: Offset): Buffer | null {
  return state.snapshots.includes(offset) ? state.environment.disk.readFile(state.snapshotPath(offset)) : null;
}
