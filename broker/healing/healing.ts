// Puts together what finds and repairs damage in a broker's replicas, with its metrics. docs/internals/design/self-healing.md has
// the design.
import { sum } from "@blumfeld/core/base";
import type { BrokerParts } from "../parts.ts";
import { Complaints } from "./complaints.ts";
import { HealingJournal, type ReportedRange } from "./healing-journal.ts";
import { Repairs } from "./repairs.ts";
import { Scrubber } from "./scrubber.ts";

export type HealingParts = Pick<
  BrokerParts,
  | "config"
  | "cluster"
  | "metadata"
  | "logManager"
  | "partitions"
  | "peers"
  | "replication"
  | "disk"
  | "clock"
  | "timers"
  | "logger"
  | "meter"
>;

export class Healing {
  readonly journal: HealingJournal;
  readonly scrubber: Scrubber;
  readonly repairs: Repairs;
  readonly complaints: Complaints;
  /** Is called when a replica has become damaged or whole, which the controller should learn at once. */
  onFitness: () => void = () => {};
  private readonly parts: HealingParts;
  private readonly closing = new AbortController();
  private metadataCheckCount = 0;
  private forgetDamage: (() => void) | null = null;

  constructor(parts: HealingParts) {
    this.parts = parts;
    this.journal = new HealingJournal(parts);
    const common = {
      ...parts,
      journal: this.journal,
      signal: this.closing.signal,
      spawn: (work: Promise<void>) => this.spawn(work),
    };
    this.scrubber = new Scrubber({ ...common, settings: parts.cluster.settings });
    this.repairs = new Repairs({
      ...common,
      nodeId: parts.config.nodeId,
      image: () => parts.metadata.image,
      addressOf: (brokerId) => parts.replication?.addressOf(brokerId) ?? null,
      onFitness: () => this.onFitness(),
    });
    this.complaints = new Complaints(parts.clock, common.spawn);
    this.registerMetrics();
  }

  /** Call this before the partitions are opened. */
  start(): void {
    const { logManager, partitions } = this.parts;
    this.journal.load();
    partitions.onApplied = (partition) => this.repairs.look(partition);
    this.forgetDamage = logManager.health.onDamage(({ partition: index, topic }) => {
      const partition = partitions.get(topic, index);
      if (partition !== null) this.repairs.look(partition);
    });
    this.spawn(this.scrubber.run());
  }

  /** A broker that has returned may have what a repair waits for. */
  onBrokersChanged(): void {
    for (const partition of this.repairs.damaged) this.repairs.look(partition);
  }

  get isScrubbing(): boolean {
    return this.scrubber.progress.isScrubbing || this.metadataCheckCount > 0;
  }

  /** Begins to check these topics; null: all of them, and the metadata log. */
  scrub(topics: readonly string[] | null): void {
    this.scrubber.request(topics);
    const check = topics === null ? this.parts.cluster.checkMetadata?.() : undefined;
    if (check === undefined) return;
    this.metadataCheckCount++;
    this.spawn(check.finally(() => this.metadataCheckCount--));
  }

  private spawn(work: Promise<void>): void {
    work.catch((error: unknown) => {
      if (!this.closing.signal.aborted)
        this.parts.logger.error({ error: String(error) }, "a check or a repair of replicas failed");
    });
  }

  private registerMetrics(): void {
    const { journal, repairs, scrubber } = this;
    const { meter } = this.parts;
    const lostCount = ({ endOffset, startOffset, state }: ReportedRange): number =>
      state === "lost" ? endOffset - startOffset : 0;
    meter.gauge(
      "blumfeld_replicas_damaged",
      "Replicas with offsets that cannot be read.",
      () =>
        new Set([...repairs.ranges(), ...scrubber.failures()].map(({ partition, topic }) => `${topic}-${partition}`))
          .size,
    );
    meter.gauge("blumfeld_replica_lost_offsets", "Damaged offsets of which no sound copy exists.", () =>
      sum(repairs.ranges(), lostCount),
    );
    meter.gauge(
      "blumfeld_replica_repairs_total",
      "Damaged ranges that were replaced with a sound copy.",
      () => repairs.repairCount,
    );
    meter.gauge(
      "blumfeld_replica_repaired_bytes_total",
      "Bytes that repairs have copied.",
      () => repairs.repairedBytes,
    );
    meter.gauge("blumfeld_scrub_bytes_total", "Bytes that the scrubber has checked.", () => scrubber.scrubbedBytes);
    meter.gauge(
      "blumfeld_scrub_last_pass_timestamp_seconds",
      "When the scrubber last finished checking all replicas; 0 if it never has.",
      () => Math.max(0, journal.lastPassMs) / 1000,
    );
  }

  /** Does not wait for a peer's response. A repair that is in progress ends at its next step, or when its log is closed. */
  close(): void {
    this.closing.abort();
    this.forgetDamage?.();
    this.repairs.close();
    this.journal.close();
  }
}
