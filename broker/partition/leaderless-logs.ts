// What a broker tells the controller about its replicas of partitions without a leader, so that it can elect the best.
import { leaderNone, type ReportedLog } from "@blumfeld/core/controller";
import type { PartitionLog } from "@blumfeld/core/log";
import type { Offset } from "@blumfeld/core/model";
import type { Partition } from "./partition.ts";

export function leaderlessLogs(partitions: Iterable<Partition>): ReportedLog[] {
  const reports: ReportedLog[] = [];
  for (const { index, leaderEpoch, leaderId, log, partitionEpoch, replicas, topicId } of partitions) {
    if (leaderId !== leaderNone || log === null || replicas.length === 1) continue;
    const endOffset = log.logEndOffset;
    const lastEpoch = lastEpochOf(log);
    reports.push({ topicId, partitionId: index, leaderEpoch, lastEpoch, endOffset, partitionEpoch });
  }
  return reports;
}

/** An epoch in which the replica has led without writing does not count. */
function lastEpochOf(log: PartitionLog): number {
  const { logEndOffset, logStartOffset } = log;
  return logEndOffset === logStartOffset ? -1 : log.epochForOffset((logEndOffset - 1) as Offset);
}
