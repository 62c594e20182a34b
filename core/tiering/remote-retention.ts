// Decides which segments to delete from remote storage, and what the log start offset is after that. Deletes only whole segments, the oldest first. Segments
// with records that are not in the leader's log are deleted only when they are too old: a leader that has lost its history must not delete records that another
// replica may still need.
import { sum, type Uuid } from "../base/index.ts";
import type { LeaderEpochEntry } from "../log/index.ts";
import type { Offset } from "../model/index.ts";
import { type RemoteSegment, sharedEnd } from "./remote-segment.ts";
import type { RemoteSegments } from "./remote-segments.ts";

export interface RetainedLog {
  readonly logStartOffset: Offset;
  readonly epochs: readonly LeaderEpochEntry[];
  /** The topic's retention.ms; -1 means no limit by time. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** How far ahead the topic accepts timestamps. Default: any distance. */
  readonly aheadMsMax?: number;
  /** The bytes of the local segments that begin at `remoteEndOffset` or later, and so are not in remote storage. */
  readonly localOnlyBytes: (remoteEndOffset: Offset) => number;
  /** Whether this leader is currently copying the segment. */
  readonly isCopying: (id: Uuid) => boolean;
}

export interface RemoteDeletions {
  readonly segments: readonly RemoteSegment[];
  /** The log start offset after the deletion. It must be raised before the segments are deleted, so that consumers no longer request records from them. */
  readonly logStartOffset: Offset;
}

/** The monotonic time at which a segment was first seen to lie in the future. It ages from then, as a local one does. */
const futureSeenMs = new WeakMap<RemoteSegment, number>();

/** `nowMs` is the time of expiry, which is behind `wallMs` after a leap of the clock. */
export function remoteDeletions(
  remote: RemoteSegments,
  log: RetainedLog,
  nowMs: number,
  wallMs = nowMs,
  monotonicMs = wallMs,
): RemoteDeletions {
  const { aheadMsMax = Number.POSITIVE_INFINITY, epochs, retentionBytes, retentionMs } = log;
  for (const segment of remote.all()) {
    if (segment.maxTimestampMs <= wallMs + aheadMsMax) futureSeenMs.delete(segment);
    else if (!futureSeenMs.has(segment)) futureSeenMs.set(segment, monotonicMs);
  }
  const chain = remote.chain(log.logStartOffset, epochs);
  const ageMsOf = (segment: RemoteSegment): number =>
    futureSeenMs.has(segment) ? monotonicMs - futureSeenMs.get(segment)! : nowMs - segment.maxTimestampMs;
  const isOld = (segment: RemoteSegment): boolean => retentionMs >= 0 && ageMsOf(segment) > retentionMs;
  const sizes = countedSizes(chain.segments, log);
  const remoteBytes = sum(sizes);
  let surplus = retentionBytes < 0 ? -1 : remoteBytes + log.localOnlyBytes(chain.endOffset) - retentionBytes;
  let logStartOffset = log.logStartOffset;
  for (const [at, segment] of chain.segments.entries()) {
    if (!isOld(segment) && surplus < sizes[at]!) break;
    surplus -= sizes[at]!;
    logStartOffset = sharedEnd(segment, logStartOffset, epochs);
  }
  const used = new Set(chain.segments);
  const mayGo = (segment: RemoteSegment): boolean => {
    switch (segment.state) {
      // An earlier deletion was interrupted, so the segment is deleted now.
      case "deleting":
        return true;
      // Unless this leader is copying the segment now, the leader that began to copy it has gone. The incomplete copy is then deleted.
      case "copying":
        return !log.isCopying(segment.id);
      case "copied":
        if (segment.endOffset <= logStartOffset) return true;
        // A copied segment that the log does not use may be deleted if it is old. It may also be deleted if its records were copied twice and the log uses the
        // other copy.
        return !used.has(segment) && (isOld(segment) || isDouble(segment, chain.endOffset, logStartOffset, epochs));
      default:
        return false;
    }
  };
  return { logStartOffset, segments: [...remote.all()].filter(mayGo) };
}

/**
 * What each segment adds to the log's size. A segment of which only a part belongs to the log adds nothing. With such segments, the log would seem larger than
 * it is, and retention.bytes would delete too much.
 */
function countedSizes(segments: readonly RemoteSegment[], { epochs, logStartOffset }: RetainedLog): number[] {
  const sizes: number[] = [];
  let from: number = logStartOffset;
  for (const segment of segments) {
    const endOffset = sharedEnd(segment, from, epochs);
    const isWhole = segment.startOffset >= from && endOffset === segment.endOffset;
    sizes.push(isWhole ? segment.sizeBytes : 0);
    from = endOffset;
  }
  return sizes;
}

function isDouble(
  segment: RemoteSegment,
  chainEnd: number,
  logStart: number,
  epochs: readonly LeaderEpochEntry[],
): boolean {
  const from = Math.max(segment.startOffset, logStart);
  return segment.endOffset <= chainEnd && sharedEnd(segment, from, epochs) === segment.endOffset;
}
