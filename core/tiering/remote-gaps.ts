// Segments that the metadata counts on although their objects are gone, and the ranges of offsets that they leave.
import type { LeaderEpochEntry } from "../log/index.ts";
import type { RemoteSegment } from "./remote-segment.ts";
import type { RemoteSegments } from "./remote-segments.ts";
import { remoteKey } from "./remote-storage.ts";

export interface MissingSegment {
  readonly segment: RemoteSegment;
  /** The key of the object that is gone. */
  readonly object: string;
}

export interface RemoteGap {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  /** The offset after the last missing record. */
  readonly endOffset: number;
  readonly segmentCount: number;
  /** The first of the objects that are gone. */
  readonly object: string;
}

/** The keys of the objects without which a segment cannot be served. All other files can be done without. */
export function neededKeys(segment: RemoteSegment): string[] {
  return [remoteKey(segment, ".log"), ...(segment.hasAborted ? [remoteKey(segment, ".txnindex")] : [])];
}

/** The segments that need an object that `keys` lacks. */
export function missingSegments(segments: readonly RemoteSegment[], keys: ReadonlySet<string>): MissingSegment[] {
  return segments.flatMap((segment) => {
    const object = neededKeys(segment).find((key) => !keys.has(key));
    return object === undefined ? [] : [{ segment, object }];
  });
}

/** Joins the missing segments of one partition, which are in the order of their offsets, where they touch. */
export function gapsOf(missing: readonly MissingSegment[]): RemoteGap[] {
  const gaps: RemoteGap[] = [];
  for (const { object, segment } of missing) {
    const { endOffset, of, startOffset } = segment;
    const last = gaps.at(-1);
    if (last !== undefined && startOffset <= last.endOffset)
      gaps[gaps.length - 1] = { ...last, endOffset, segmentCount: last.segmentCount + 1 };
    else gaps.push({ topic: of.topic, partition: of.partition, startOffset, endOffset, segmentCount: 1, object });
  }
  return gaps;
}

/** The first offset from `from` on that is in no skipped segment. */
export function skippedEnd(remote: RemoteSegments, from: number, logEpochs: readonly LeaderEpochEntry[]): number {
  let end = from;
  for (let found = remote.find(end, logEpochs); found?.segment.isSkipped === true; found = remote.find(end, logEpochs))
    end = found.endOffset;
  return end;
}
