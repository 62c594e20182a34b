// Deletes old segments: those below the log start offset, over retention.bytes, or older than retention.ms. Deletes only whole segments, the oldest first, and
// none that has records above the high watermark. In a tiered log (KIP-405) this is local retention: the segments are also in remote storage, and the log start
// offset stays.
import type { Offset } from "../../model/index.ts";
import type { LogConfig } from "../base/log-config.ts";
import type { SegmentDeletion } from "../base/outcomes.ts";
import type { LogState } from "../log-state.ts";
import type { Segment } from "../segment/segment.ts";
import { agesFromMs, lastWriteMs } from "../segment/segment-age.ts";

export interface RetentionActions {
  /** Closes the active segment and begins a new one, so that the old one can be deleted. */
  roll(): void;
  raiseLogStartOffset(offset: Offset): void;
  /**
   * True if the segment was closed by a roll and the file of the next segment is not written yet. Such a segment must not be deleted: if the write fails, it
   * becomes the active segment again.
   */
  isClosing(segment: Segment): boolean;
}

export function deleteOldSegments(state: LogState, nowMs: number, actions: RetentionActions): SegmentDeletion[] {
  state.waitingFloor.wantedOffset = 0;
  const wallMs = Math.max(nowMs, state.environment.clock.wallMs());
  const monotonicMs = state.environment.clock.monotonicMs();
  // All segments that were written under a fast clock begin to age now, not each when it has become the oldest.
  for (const segment of state.segments) lastWriteMs(segment, wallMs, monotonicMs);
  const deletions = deletePrefix(state, "log-start-offset", actions, (_segment, end, isLast) => {
    return !isLast && end <= state.logStartOffset;
  });
  // With remote.log.copy.disable there are no new copies in remote storage, so a segment that is deleted here is lost. The retention settings of the whole log
  // then apply, not those for the broker's own disk.
  const isLocal = state.isTiered && !state.config.remoteLogCopyDisable;
  // An empty cleanup.policy keeps all records, but not on the broker's own disk.
  if (!state.config.cleanupPolicy.delete && !isLocal) return deletions;
  const { retentionBytes, retentionMs } = isLocal ? localRetention(state.config) : state.config;
  const isOld = (segment: Segment): boolean =>
    retentionMs >= 0 && nowMs - agesFromMs(segment, state, wallMs, monotonicMs) > retentionMs;
  // Only closed segments are copied to remote storage. Without a roll, the last segment of an idle topic would stay on the broker's disk forever.
  if (isLocal && state.active.sizeBytes > 0 && isOld(state.active)) actions.roll();
  if (retentionBytes >= 0) {
    let surplus = totalBytes(state) - retentionBytes;
    deletions.push(
      ...deletePrefix(state, isLocal ? "local-retention-bytes" : "retention-bytes", actions, (segment, end) => {
        if (surplus < segment.sizeBytes || (isLocal && end > evictableEnd(state))) return false;
        surplus -= segment.sizeBytes;
        return true;
      }),
    );
  }
  if (retentionMs >= 0) {
    deletions.push(
      ...deletePrefix(state, isLocal ? "local-retention-ms" : "retention-ms", actions, (segment, end) => {
        return isOld(segment) && (!isLocal || end <= evictableEnd(state));
      }),
    );
  }
  return deletions;
}

/** The segments from a blind spot on stay on the disk, because their repair replays them. */
function evictableEnd({ damage, tieredEndOffset }: LogState): number {
  return Math.min(tieredEndOffset, damage.blindSpot?.offset ?? tieredEndOffset);
}

/** The oldest local segment, if it is in remote storage and may be deleted before local retention says so; otherwise null. */
export function evictableSegment(state: LogState): Segment | null {
  const [first, next] = state.segments;
  if (!state.isTiered || state.config.remoteLogCopyDisable || next === undefined) return null;
  return next.baseOffset <= evictableEnd(state) && !state.waitingFloor.isBelow(next.baseOffset) ? first! : null;
}

export function evictSegment(state: LogState, actions: RetentionActions): SegmentDeletion | null {
  const evictable = evictableSegment(state);
  return deletePrefix(state, "local-retention-bytes", actions, (segment) => segment === evictable)[0] ?? null;
}

/** The retention settings for the broker's own disk. If one of them is -2, the setting for the whole log applies. */
export function localRetention(config: LogConfig): Pick<LogConfig, "retentionBytes" | "retentionMs"> {
  const { localRetentionBytes, localRetentionMs, retentionBytes, retentionMs } = config;
  return {
    retentionBytes: localRetentionBytes === -2 ? retentionBytes : localRetentionBytes,
    retentionMs: localRetentionMs === -2 ? retentionMs : localRetentionMs,
  };
}

/** The limits beyond which records are given up, also in remote storage. Only the policy `delete` has any. */
export function wholeRetention(config: LogConfig): Pick<LogConfig, "retentionBytes" | "retentionMs"> {
  const { cleanupPolicy, retentionBytes, retentionMs } = config;
  return cleanupPolicy.delete ? { retentionBytes, retentionMs } : { retentionBytes: -1, retentionMs: -1 };
}

export function totalBytes(state: LogState): number {
  let bytes = 0;
  for (const segment of state.segments) bytes += segment.sizeBytes;
  return bytes;
}

function deletePrefix(
  state: LogState,
  reason: SegmentDeletion["reason"],
  actions: RetentionActions,
  mayGo: (segment: Segment, end: number, isLast: boolean) => boolean,
): SegmentDeletion[] {
  const gone: Segment[] = [];
  for (const [index, segment] of state.segments.entries()) {
    const isLast = index === state.segments.length - 1;
    // The last segment ends at the log end offset: it also has the appended records that are not written yet, and deleting the segment would delete them.
    const end = isLast ? state.logEndOffset : state.segments[index + 1]!.baseOffset;
    if (isLast && segment.sizeBytes === 0) break;
    if (state.highWatermark < end || actions.isClosing(segment) || !mayGo(segment, end, isLast)) break;
    if (reason !== "log-start-offset" && state.waitingFloor.holdsUp(end)) continue;
    gone.push(segment);
  }
  if (gone.length === 0) return [];
  // A log always has an active segment. If all segments are to be deleted, a new one is needed first.
  if (gone.length === state.segments.length) actions.roll();
  const next = state.segments[gone.length]!;
  const isKept = reason === "local-retention-bytes" || reason === "local-retention-ms";
  // Local retention does not raise the log start offset: the records of the segments that it deletes must still be in remote storage. If they are not, the
  // segments are kept, because deleting them would lose records unnoticed.
  if (isKept && next.baseOffset > state.tieredEndOffset) {
    const { logger } = state.environment;
    const fields = { ...state.topicPartition, upTo: next.baseOffset, tieredEndOffset: state.tieredEndOffset };
    logger.error(fields, "local retention would delete segments that are not in remote storage: they are kept");
    return [];
  }
  // A log finds its records in remote storage by its leader epochs. After a restart, the epochs could not be restored from segments that are gone. So write the
  // epochs to their file before the segments are deleted.
  if (isKept) state.writeEpochs();
  else actions.raiseLogStartOffset(next.baseOffset);
  state.deleteSegments(gone);
  return gone.map((segment) => ({ baseOffset: segment.baseOffset, sizeBytes: segment.sizeBytes, reason }));
}
