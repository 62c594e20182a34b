// Chooses a leader by comparing the replicas' logs, when none of them is known to have every committed record (the
// unclean recovery of KIP-966). Decision 0065 has the reasons.

/** Where a replica's log ends, as its broker has reported it since the partition lost its leader. */
export interface ReplicaLog {
  /** The leader epoch of the last record; -1 if the log is empty. */
  readonly lastEpoch: number;
  readonly endOffset: number;
  /** Whether the report has waited for those of the other replicas for blumfeld.unclean.recovery.wait.ms. */
  readonly isOverdue: boolean;
}

/** "unknown": no report has arrived. "unsupported": the broker is Apache Kafka or an earlier release, and sends none. */
export type ReplicaReport = ReplicaLog | "unknown" | "unsupported";

export interface Replicas {
  readonly ids: readonly number[];
  readonly reportOf: (replica: number) => ReplicaReport;
  readonly mayLead: (replica: number) => boolean;
}

/**
 * Those of these replicas that no other one surpasses, in their order. A later epoch has replaced the tail of an earlier
 * one, so it beats a longer log. A known log surpasses an unknown one.
 */
function bestOf(ids: readonly number[], reportOf: Replicas["reportOf"]): readonly number[] {
  const logs = ids.flatMap((id) => {
    const report = reportOf(id);
    return typeof report === "string" ? [] : [{ id, ...report }];
  });
  if (logs.length === 0) return ids;
  const epochMax = Math.max(...logs.map(({ lastEpoch }) => lastEpoch));
  // A log that retention has emptied has no epoch, but its offsets must not be given out again.
  const latest = logs.filter(({ lastEpoch }) => lastEpoch === epochMax || lastEpoch === -1);
  const endMax = Math.max(...latest.map(({ endOffset }) => endOffset));
  return latest.filter(({ endOffset }) => endOffset === endMax).map(({ id }) => id);
}

/**
 * The replica that may lead without giving up a record that another one has. Null: the partition has to wait.
 *
 * A replica that stays away must not block the partition for ever. So after the wait, the last leader leads again if
 * no known log is better. It can only lack what a power cut has taken from it. An empty log may be on a new disk.
 */
export function completeReplica({ ids, mayLead, reportOf }: Replicas, lastLeader: number | null): number | null {
  const best = bestOf(ids, reportOf).filter(mayLead);
  if (ids.every((id) => typeof reportOf(id) !== "string")) return best[0] ?? null;
  if (lastLeader === null || !best.includes(lastLeader)) return null;
  const report = reportOf(lastLeader);
  return typeof report !== "string" && report.isOverdue && report.endOffset > 0 ? lastLeader : null;
}

/**
 * The best of the replicas that can lead now, for an election that accepts a loss. Null if there is none or, with
 * `waitsForReports`, if a report that could change the choice is on its way.
 */
export function bestAvailableReplica({ ids, mayLead, reportOf }: Replicas, waitsForReports: boolean): number | null {
  const available = ids.filter(mayLead);
  const isReportDue = available.length > 1 && available.some((id) => reportOf(id) === "unknown");
  if (waitsForReports && isReportDue) return null;
  const best = bestOf(available, reportOf)[0];
  // A log that cannot be compared is still better than one that is known to be empty.
  const report = best === undefined ? "unknown" : reportOf(best);
  const isEmpty = typeof report !== "string" && report.endOffset === 0;
  return (isEmpty ? available.find((id) => typeof reportOf(id) === "string") : undefined) ?? best ?? null;
}
