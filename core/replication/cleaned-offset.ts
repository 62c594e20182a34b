// Judges another replica's report of how far it has compacted a partition. The report is about the other replica's log
// and metadata, so it counts only as far as these agree with this replica's.
import type { PartitionLog } from "../log/index.ts";

export interface CleanedOffsetReport {
  /** The partition epoch in the reporting broker's metadata. */
  readonly partitionEpoch: number;
  /** The replica is compacted below this offset, and has these records on its device. */
  readonly cleanedOffset: number;
  /** The leader epoch of the offset before `cleanedOffset`; -1 if the replica knows none. */
  readonly leaderEpoch: number;
}

/** The offset of `log` below which the reporting replica is known to be compacted. */
export function agreedCleanedOffset(
  report: CleanedOffsetReport,
  log: Pick<PartitionLog, "endOffsetForEpoch">,
  partitionEpoch: number,
): number {
  // Newer metadata may name a further replica, which may have copied records before they were compacted.
  if (report.partitionEpoch > partitionEpoch) return 0;
  if (report.leaderEpoch < 0) return report.cleanedOffset;
  // After an unclean election the other replica may have other records at the same offsets, until it truncates them.
  const { endOffset, epoch } = log.endOffsetForEpoch(report.leaderEpoch);
  return epoch === report.leaderEpoch ? Math.min(report.cleanedOffset, endOffset) : 0;
}
