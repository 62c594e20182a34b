// What brokers have said in their heartbeats about their replicas of partitions without a leader. Only the active
// controller has these reports, and every heartbeat repeats them, so a new controller soon has them too.
import type { Uuid } from "../base/index.ts";
import type { ReplicaReport } from "./decide/best-replica.ts";
import type { PartitionEpochs, ReplicaReports } from "./decide/decision.ts";
import type { BrokerRegistration } from "./image/index.ts";

export interface ReportedLog {
  readonly topicId: Uuid;
  readonly partitionId: number;
  /** The partition's leader epoch. The log cannot change while the partition has no leader in this epoch. */
  readonly leaderEpoch: number;
  readonly lastEpoch: number;
  readonly endOffset: number;
  /** The wait for other replicas begins again whenever the partition changes. */
  readonly partitionEpoch: number;
}

interface BrokerReports {
  /** A broker that starts again may have lost records, so its earlier reports do not count. */
  readonly brokerEpoch: number;
  /** Null if the broker does not report its logs. */
  readonly logs: ReadonlyMap<string, { readonly log: ReportedLog; readonly sinceMs: number }> | null;
}

export interface ReportedLogsOptions {
  readonly monotonicMs: () => number;
  /** blumfeld.unclean.recovery.wait.ms; -1 means no limit. */
  readonly waitMs: () => number;
}

const keyOf = (topicId: Uuid, partitionId: number, leaderEpoch: number): string =>
  `${topicId} ${partitionId} ${leaderEpoch}`;

export class ReportedLogs implements ReplicaReports {
  readonly #options: ReportedLogsOptions;
  readonly #brokers = new Map<number, BrokerReports>();

  constructor(options: ReportedLogsOptions) {
    this.#options = options;
  }

  /** Replaces the broker's reports. Returns whether these are the first of its registration. */
  onHeartbeat({ epoch, id }: Pick<BrokerRegistration, "epoch" | "id">, logs: readonly ReportedLog[] | null): boolean {
    const known = this.#brokers.get(id);
    const isFirst = known?.brokerEpoch !== epoch;
    const nowMs = this.#options.monotonicMs();
    const entries = logs?.map((log) => {
      const key = keyOf(log.topicId, log.partitionId, log.leaderEpoch);
      const before = isFirst ? undefined : known?.logs?.get(key);
      const sinceMs = before?.log.partitionEpoch === log.partitionEpoch ? before.sinceMs : nowMs;
      return [key, { log, sinceMs }] as const;
    });
    this.#brokers.set(id, { brokerEpoch: epoch, logs: entries === undefined ? null : new Map(entries) });
    return isFirst;
  }

  reportOf(
    broker: Pick<BrokerRegistration, "epoch" | "id">,
    topicId: Uuid,
    partitionId: number,
    { leaderEpoch, partitionEpoch }: PartitionEpochs,
  ): ReplicaReport {
    const reports = this.#brokers.get(broker.id);
    if (reports?.brokerEpoch !== broker.epoch) return "unknown";
    if (reports.logs === null) return "unsupported";
    const entry = reports.logs.get(keyOf(topicId, partitionId, leaderEpoch));
    if (entry === undefined) return "unknown";
    const { monotonicMs, waitMs } = this.#options;
    const { endOffset, lastEpoch } = entry.log;
    const waitedMs = entry.log.partitionEpoch === partitionEpoch ? monotonicMs() - entry.sinceMs : 0;
    return { lastEpoch, endOffset, isOverdue: waitMs() >= 0 && waitedMs >= waitMs() };
  }

  clear(): void {
    this.#brokers.clear();
  }
}
