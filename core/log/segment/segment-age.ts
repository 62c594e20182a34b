// The time from which a segment's age counts. A timestamp that the topic would refuse today was accepted under a wrong
// clock. Such a segment ages from its last write, or it would keep itself and all later segments until that date.
import type { LogConfig } from "../base/log-config.ts";
import type { Segment } from "./segment.ts";

/**
 * When a segment's last write was first seen to lie in the future. The write really happened before that. The time is
 * monotonic, because the wall clock may itself be far behind, and its correction must make nothing old.
 */
const futureWrites = new WeakMap<Segment, { readonly modifiedMs: number; readonly seenMs: number }>();

export function lastWriteMs(segment: Segment, wallMs: number, monotonicMs: number): number {
  const { modifiedMs } = segment;
  if (modifiedMs <= wallMs) {
    futureWrites.delete(segment);
    return modifiedMs;
  }
  if (futureWrites.get(segment)?.modifiedMs !== modifiedMs)
    futureWrites.set(segment, { modifiedMs, seenMs: monotonicMs });
  return wallMs - (monotonicMs - futureWrites.get(segment)!.seenMs);
}

export function agesFromMs(segment: Segment, config: LogConfig, wallMs: number, monotonicMs: number): number {
  const { largestTimestamp } = segment;
  return largestTimestamp > wallMs + config.messageTimestampAfterMsMax
    ? lastWriteMs(segment, wallMs, monotonicMs)
    : largestTimestamp;
}
