// Tells this broker's cleaner how far the other replicas of its partitions are compacted, so that it removes no tombstone
// or transaction marker that one of them needs. Every replica asks every other one, whoever leads. Nothing is stored: a
// replica that has not responded counts as not compacted at all. The requests are apart from fetches, and cost them nothing.
import type { Logger, Meter, TimerHandle, Timers, Uuid } from "@blumfeld/core/base";
import type { MetadataImage, PartitionImage } from "@blumfeld/core/controller";
import type { LogManager, PartitionLog } from "@blumfeld/core/log";
import { ApiKey, type DescribeLogDirsResponse, ErrorCode } from "@blumfeld/core/protocol";
import { agreedCleanedOffset, type CleanedOffsetReport } from "@blumfeld/core/replication";
import type { PeerAddress, Peers } from "../peers/peers.ts";

/** The other brokers are asked every log.cleaner.backoff.ms, but within these bounds. */
const askIntervalMsMin = 250;
const askIntervalMsMax = 15_000;
const askTimeoutMs = 10_000;
const lane = "compaction";

export interface CleanedOffsetsParts {
  readonly nodeId: number;
  readonly image: () => MetadataImage;
  readonly logManager: Pick<LogManager, "cleaner" | "logs">;
  readonly peers: Pick<Peers, "request">;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  /** log.cleaner.backoff.ms */
  readonly backoffMs: () => number;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

export interface PartitionReport extends CleanedOffsetReport {
  readonly topicId: Uuid;
  readonly partitionIndex: number;
}

/** A broker for which compaction waits, with the partitions whose tombstones and markers stay because of it. */
export interface CompactionWait {
  readonly brokerId: number;
  /** False if the broker responds, but has not compacted these partitions far enough. */
  readonly isAbsent: boolean;
  readonly partitions: string[];
}

/** What the last request to a broker has shown. "foreign": it is Apache Kafka or an earlier release, which report nothing. */
type PeerState = { readonly brokerEpoch: number | undefined } & (
  | { readonly kind: "absent" | "foreign" }
  | { readonly kind: "reporting"; readonly reports: ReadonlyMap<string, CleanedOffsetReport> }
);

export class CleanedOffsets {
  private readonly parts: CleanedOffsetsParts;
  private readonly states = new Map<number, PeerState>();
  private readonly asked = new Set<number>();
  private timer: TimerHandle | null = null;

  constructor(parts: CleanedOffsetsParts) {
    this.parts = parts;
    parts.logManager.cleaner.replicasCleanedOffset = (log) => this.floorOf(log);
    parts.meter.gauge(
      "blumfeld_compaction_paused_partitions",
      "Compacted partitions that keep their tombstones and transaction markers because another replica is absent or has not compacted.",
      () => new Set(this.waits().flatMap(({ partitions }) => partitions)).size,
    );
  }

  start(): void {
    const { backoffMs, timers } = this.parts;
    const intervalMs = Math.min(Math.max(backoffMs(), askIntervalMsMin), askIntervalMsMax);
    this.timer = timers.after(intervalMs, () => {
      this.start();
      void this.askAll();
    });
  }

  close(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  /** How far this broker has compacted the partitions that it shares with the broker `replicaId`. */
  reportsFor(replicaId: number): PartitionReport[] {
    const reports: PartitionReport[] = [];
    for (const [log, { partitionEpoch, replicas }] of this.compactedLogs()) {
      if (!replicas.includes(replicaId)) continue;
      const cleanedOffset = this.parts.logManager.cleaner.cleanedOffsetOf(log);
      reports.push({
        topicId: log.topicId!,
        partitionIndex: log.topicPartition.partition,
        partitionEpoch,
        cleanedOffset,
        leaderEpoch: log.epochForOffset((cleanedOffset - 1) as typeof cleanedOffset),
      });
    }
    return reports;
  }

  waits(): CompactionWait[] {
    const waits = new Map<number, CompactionWait>();
    for (const [log, partition, brokerId] of this.otherReplicas()) {
      const kind = this.stateOf(brokerId)?.kind;
      if (kind === "foreign") continue;
      const isAbsent = kind === "absent" || !this.parts.image().cluster.isUnfenced(brokerId);
      const isBehind = kind === "reporting" && this.cleanedOffsetAt(brokerId, log, partition) <= firstHeldOffset(log);
      if (!isAbsent && !isBehind) continue;
      const wait = waits.get(brokerId) ?? { brokerId, isAbsent, partitions: [] };
      wait.partitions.push(`${log.topicPartition.topic}-${log.topicPartition.partition}`);
      waits.set(brokerId, wait);
    }
    return [...waits.values()];
  }

  /** Asks each broker that has a replica of a log with something to compact. Resolves when all have responded or failed. */
  async askAll(): Promise<void> {
    const brokerIds = new Set<number>();
    for (const [, , brokerId] of this.otherReplicas()) brokerIds.add(brokerId);
    for (const brokerId of this.states.keys()) if (!brokerIds.has(brokerId)) this.states.delete(brokerId);
    // A broker becomes another release only by a restart, which gives it a new epoch.
    const due = [...brokerIds].filter((id) => !this.asked.has(id) && this.stateOf(id)?.kind !== "foreign");
    await Promise.all(due.map((brokerId) => this.ask(brokerId)));
  }

  private floorOf(log: PartitionLog): number {
    const partition = this.imageOf(log);
    if (partition === undefined) return 0;
    const others = partition.replicas.filter((id) => id !== this.parts.nodeId);
    return Math.min(...others.map((brokerId) => this.cleanedOffsetAt(brokerId, log, partition)));
  }

  private cleanedOffsetAt(brokerId: number, log: PartitionLog, { partitionEpoch }: PartitionImage): number {
    const state = this.stateOf(brokerId);
    if (state?.kind === "foreign") return Number.POSITIVE_INFINITY;
    if (state?.kind !== "reporting") return 0;
    const report = state.reports.get(keyOf(log.topicId!, log.topicPartition.partition));
    return report === undefined ? 0 : agreedCleanedOffset(report, log, partitionEpoch);
  }

  /** Undefined if the broker has registered again since it was asked, because it may have another disk now. */
  private stateOf(brokerId: number): PeerState | undefined {
    const state = this.states.get(brokerId);
    return state?.brokerEpoch === this.parts.image().cluster.broker(brokerId)?.epoch ? state : undefined;
  }

  private async ask(brokerId: number): Promise<void> {
    const brokerEpoch = this.parts.image().cluster.broker(brokerId)?.epoch;
    this.asked.add(brokerId);
    const response = await this.request(brokerId);
    this.asked.delete(brokerId);
    const state = stateFrom(response, brokerEpoch);
    if (this.timer !== null) this.logChange(brokerId, this.states.get(brokerId)?.kind, state.kind);
    this.states.set(brokerId, state);
  }

  private async request(brokerId: number): Promise<DescribeLogDirsResponse | null> {
    const { addressOf, image, nodeId, peers } = this.parts;
    const address = image().cluster.isUnfenced(brokerId) ? addressOf(brokerId) : null;
    if (address === null) return null;
    const request = { topics: [], replicaId: nodeId };
    return peers.request(address, ApiKey.DescribeLogDirs, request, { timeoutMs: askTimeoutMs, lane }).catch(() => null);
  }

  private logChange(brokerId: number, before: PeerState["kind"] | undefined, kind: PeerState["kind"]): void {
    const { logger } = this.parts;
    const fields = { replica: brokerId };
    if (kind === "foreign")
      logger.warn(
        fields,
        `broker ${brokerId} is Apache Kafka or an earlier release, so compaction falls back to Kafka's rule for its replicas: tombstones and transaction markers are removed after delete.retention.ms without waiting for it`,
      );
    else if (kind === "absent" && before !== "absent")
      logger.warn(
        fields,
        `broker ${brokerId} is unavailable, so compaction keeps the tombstones and transaction markers of its partitions until it returns or its replicas are moved`,
      );
    else if (kind === "reporting" && before === "absent")
      logger.info(fields, `broker ${brokerId} reports its compaction again`);
  }

  private imageOf({ topicId, topicPartition }: PartitionLog): PartitionImage | undefined {
    if (topicId === null) return undefined;
    return this.parts.image().topics.byId.get(topicId)?.partitions[topicPartition.partition];
  }

  private *compactedLogs(): Generator<[PartitionLog, PartitionImage]> {
    for (const log of this.parts.logManager.logs()) {
      const partition = log.config.cleanupPolicy.compact ? this.imageOf(log) : undefined;
      if (partition !== undefined) yield [log, partition];
    }
  }

  /** The other replicas of the compacted logs. A log with a single segment has nothing to compact, and waits for nobody. */
  private *otherReplicas(): Generator<[PartitionLog, PartitionImage, number]> {
    for (const [log, partition] of this.compactedLogs()) {
      if (log.segmentCount === 1) continue;
      for (const brokerId of partition.replicas) if (brokerId !== this.parts.nodeId) yield [log, partition, brokerId];
    }
  }
}

function stateFrom(response: DescribeLogDirsResponse | null, brokerEpoch: number | undefined): PeerState {
  if (response === null) return { kind: "absent", brokerEpoch };
  if (response.cleanedOffsets === null) {
    // Apache Kafka may refuse the request for want of a permission. Any other error says nothing about the broker's kind.
    const { errorCode } = response;
    const isForeign = errorCode === ErrorCode.NONE || errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    return { kind: isForeign ? "foreign" : "absent", brokerEpoch };
  }
  const reports = new Map<string, CleanedOffsetReport>();
  for (const { cleanedOffset, leaderEpoch, partitionEpoch, partitionIndex, topicId } of response.cleanedOffsets)
    reports.set(keyOf(topicId, partitionIndex), { cleanedOffset: Number(cleanedOffset), leaderEpoch, partitionEpoch });
  return { kind: "reporting", brokerEpoch, reports };
}

/** The first tombstone or marker that is due for removal but not below the floor; -1 if there is none. */
function firstHeldOffset({ heldRemovals }: PartitionLog): number {
  return heldRemovals !== null && Number.isFinite(heldRemovals.firstOffset) ? heldRemovals.firstOffset : -1;
}

function keyOf(topicId: Uuid, partitionIndex: number): string {
  return `${topicId} ${partitionIndex}`;
}
