// Finds the dirty part of a log, how urgently it needs compaction, and which segments are rewritten together. Decides by offsets, sizes and timestamps.
import { batchHeaderBytes, type Offset } from "../../model/index.ts";
import type { LogConfig } from "../base/log-config.ts";
import type { LogState } from "../log-state.ts";
import { relativeOffsetMax, type Segment } from "../segment/segment.ts";
import { agesFromMs } from "../segment/segment-age.ts";
import { offsetEntryBytes, timeEntryBytes } from "../segment/segment-indexes.ts";

export interface CleanableRange {
  /** The log is already compacted below this offset. */
  readonly firstDirtyOffset: Offset;
  /** The base offset of the first segment that must not be compacted yet. */
  readonly firstUncleanableOffset: Offset;
  readonly cleanableBytes: number;
  /** The bytes that have not been compacted yet, as a share (0 to 1) of all bytes that may be compacted. */
  readonly dirtyRatio: number;
  /** How many milliseconds ago the oldest dirty segment should have been compacted according to max.compaction.lag.ms; 0 if it is not overdue. */
  readonly overdueMs: number;
}

/**
 * Finds the part of a log that may be compacted now. Returns null if there is none. With `isRepeated` the range may have no dirty records, for a pass that only
 * removes what an earlier one had to keep.
 */
export function cleanableRange(
  state: LogState,
  lastStableOffset: Offset,
  nowMs: number,
  isRepeated = false,
): CleanableRange | null {
  const { active, config, segments } = state;
  const firstDirtyOffset = dirtyFrom(state);
  let limit = Math.min(lastStableOffset, active.baseOffset);
  const dirty = closedSegments(state, firstDirtyOffset);
  if (config.minCompactionLagMs > 0) {
    const wallMs = Math.max(nowMs, state.environment.clock.wallMs());
    const monotonicMs = state.environment.clock.monotonicMs();
    const young = dirty.find(
      (segment) => agesFromMs(segment, state, wallMs, monotonicMs) > nowMs - config.minCompactionLagMs,
    );
    if (young !== undefined) limit = Math.min(limit, young.baseOffset);
  }
  limit = Math.max(limit, firstDirtyOffset);
  // Only whole segments are compacted, so the segment that contains the offset `limit` stays as it is.
  const firstKept = closedSegments(state, limit)[0] ?? active;
  const firstUncleanableOffset = firstKept.baseOffset;
  let cleanBytes = 0;
  let cleanableBytes = 0;
  const dirtyIndex = Math.max(state.segmentIndexFor(Math.min(firstDirtyOffset, firstUncleanableOffset)), 0);
  for (const [index, segment] of segments.entries()) {
    if (index < dirtyIndex) cleanBytes += segment.writtenBytes;
    else if (segment.baseOffset < firstUncleanableOffset) cleanableBytes += segment.writtenBytes;
  }
  const totalBytes = cleanBytes + cleanableBytes;
  const hasWork = cleanableBytes > 0 || (isRepeated && firstUncleanableOffset >= firstDirtyOffset);
  if (totalBytes === 0 || !hasWork) return null;
  return {
    firstDirtyOffset,
    firstUncleanableOffset,
    cleanableBytes,
    dirtyRatio: cleanableBytes / totalBytes,
    overdueMs: overdueMs(dirty, config, nowMs),
  };
}

/**
 * Returns the offset from which the log has not been compacted yet. This is the log start offset if it is unknown how far the log was compacted, or if that
 * offset is no longer in the log.
 */
export function dirtyFrom({ cleanedOffset, logStartOffset, logEndOffset }: LogState): Offset {
  const isKnown = cleanedOffset !== null && cleanedOffset >= logStartOffset && cleanedOffset <= logEndOffset;
  return isKnown ? cleanedOffset : logStartOffset;
}

/** All closed segments, beginning with the one that holds `offset`. */
function closedSegments({ segments, active }: LogState, offset: number): Segment[] {
  return segments.filter(
    (segment, index) => segment !== active && (segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY) > offset,
  );
}

function overdueMs(dirty: readonly Segment[], config: LogConfig, nowMs: number): number {
  if (!Number.isFinite(config.maxCompactionLagMs)) return 0;
  let earliest = Number.POSITIVE_INFINITY;
  for (const segment of dirty) {
    if (segment.writtenBytes < batchHeaderBytes) continue;
    const { firstTimestamp } = segment;
    if (firstTimestamp > 0) earliest = Math.min(earliest, firstTimestamp);
  }
  return Math.max(nowMs - Math.max(config.maxCompactionLagMs, 0) - earliest, 0);
}

/** Whether the log should be compacted now. */
export function isWorthCleaning(range: CleanableRange, config: LogConfig): boolean {
  return range.overdueMs > 0 || range.dirtyRatio > config.minCleanableDirtyRatio;
}

/**
 * Groups the segments before `endOffset`: neighbours whose bytes, indexes and offsets fit into one segment are merged, so that compaction does not leave many
 * small segments.
 */
export function segmentGroups(state: LogState, endOffset: number, firstUncleanableOffset: number): Segment[][] {
  const { config, segments } = state;
  const groups: Segment[][] = [];
  let group: Segment[] = [];
  let bytes = 0;
  let offsetBytes = 0;
  let timeBytes = 0;
  for (const [index, segment] of segments.entries()) {
    if (segment.baseOffset >= endOffset) break;
    const first = group[0];
    const ownOffsetBytes = segment.indexes.offsetCount * offsetEntryBytes;
    const ownTimeBytes = segment.indexes.timeCount * timeEntryBytes;
    const next = segments[index + 1];
    const end = next !== undefined && next.baseOffset < endOffset ? next.baseOffset : firstUncleanableOffset;
    const fits =
      first !== undefined &&
      bytes + segment.writtenBytes <= config.segmentBytes &&
      offsetBytes + ownOffsetBytes <= config.segmentIndexBytes &&
      timeBytes + ownTimeBytes <= config.segmentIndexBytes &&
      (segment.writtenBytes === 0 || end - 1 - first.baseOffset <= relativeOffsetMax);
    if (!fits) {
      group = [];
      groups.push(group);
      bytes = offsetBytes = timeBytes = 0;
    }
    group.push(segment);
    bytes += segment.writtenBytes;
    offsetBytes += ownOffsetBytes;
    timeBytes += ownTimeBytes;
  }
  return groups;
}
