// Logs and counts the elections of leaders that were neither in sync nor eligible, because these may lose records.
import type { Logger } from "@blumfeld/core/base";
import { type DecideContext, leaderRecovering, replicaReports } from "@blumfeld/core/controller";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";

/** One decision can elect thousands of leaders, and only so many get a line of their own. */
const linesMax = 20;

export class UncleanElections {
  count = 0;
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Call this before the records are replayed. */
  onDecided(context: DecideContext, records: readonly MetadataRecordInit[]): void {
    let count = 0;
    for (const { type, value } of records) {
      if (type !== "PartitionChangeRecord" || value.leaderRecoveryState !== leaderRecovering) continue;
      const topic = context.image.topics.byId.get(value.topicId!)!;
      const partitionId = value.partitionId!;
      const { replicas } = topic.partitions[partitionId]!;
      // The only replica has whatever is left of its partition.
      if (replicas.length === 1 || ++count > linesMax) continue;
      const reports = replicas.map(replicaReports(context, topic, partitionId));
      const logs = replicas.map((id, index) => {
        const report = reports[index]!;
        return `${id}: ${typeof report === "string" ? report : `offset ${report.endOffset}, epoch ${report.lastEpoch}`}`;
      });
      const fields = { partition: `${topic.name}-${partitionId}`, leader: value.leader, logs: logs.join("; ") };
      this.#logger.warn(fields, `unclean leader election: ${explanationOf(reports)}`);
    }
    if (count > linesMax) this.#logger.warn({}, `unclean leader elections for ${count - linesMax} more partitions`);
    this.count += count;
  }
}

function explanationOf(reports: readonly unknown[]): string {
  if (reports.includes("unsupported"))
    return "a replica is on Apache Kafka or an earlier release, so Kafka's rule applies, and records may be lost";
  if (reports.includes("unknown")) return "not every replica has reported its log, so records may be lost";
  return "the logs of all replicas were compared, and the best one that is available leads";
}
