// The time from which a segment's age counts. A timestamp that the topic would refuse today was accepted under a wrong
// clock. Such a segment ages from its last write, or it would keep itself and all later segments until that date.
import type { LogConfig } from "../base/log-config.ts";
import type { Segment } from "./segment.ts";

/**
 * When a segment's last write was first seen to lie in the future. The write really happened before that. The time is
 * monotonic, because the wall clock may itself be far behind, and its correction must make nothing old.
 */
const futureWrites = new WeakMap<Segment, { readonly modifiedMs: number; readonly seenMs: number }>();

/** The monotonic time at which retention first saw each segment. */
const firstSights = new WeakMap<Segment, number>();

export function lastWriteMs(segment: Segment, wallMs: number, monotonicMs: number): number {
  if (!firstSights.has(segment)) firstSights.set(segment, monotonicMs);
  const { modifiedMs } = segment;
  if (modifiedMs <= wallMs) {
    futureWrites.delete(segment);
    return modifiedMs;
  }
  if (futureWrites.get(segment)?.modifiedMs !== modifiedMs)
    futureWrites.set(segment, { modifiedMs, seenMs: monotonicMs });
  return wallMs - (monotonicMs - futureWrites.get(segment)!.seenMs);
}

export function agesFromMs(
  segment: Segment,
  { config, segments }: { readonly config: LogConfig; readonly segments: readonly Segment[] },
  wallMs: number,
  monotonicMs: number,
): number {
  const timestampMax = wallMs + config.messageTimestampAfterMsMax;
  if (segment.largestTimestamp <= timestampMax) return segment.largestTimestamp;
  const writtenMs = lastWriteMs(segment, wallMs, monotonicMs);
  if (segment.writtenBytes > segment.recentFrom) return writtenMs;
  // This process has not seen the write, and a copy or a file server's clock can give a file any date. So the date needs
  // a second witness: the time for which the segment has been here, or the age of records that were written after it.
  const seenMs = wallMs - (monotonicMs - firstSights.get(segment)!);
  const later = segments.find(
    (other) => other.baseOffset > segment.baseOffset && other.maxTimestamp >= 0 && other.maxTimestamp <= timestampMax,
  );
  return Math.max(writtenMs, Math.min(seenMs, later?.maxTimestamp ?? seenMs));
}
