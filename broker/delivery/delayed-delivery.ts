// Delayed delivery on this broker: consumers see a record with the header `deliver-at` only at that time. There is one PartitionDelivery for each partition
// that this broker leads and whose topic sets `blumfeld.delivery.delay.enable`. For all other partitions, only that setting is checked.
import {
  type Clock,
  housekeepingMs,
  type Logger,
  type Meter,
  sum,
  type TimerHandle,
  type Timers,
  within,
} from "@blumfeld/core/base";
import type { BatchDivider } from "@blumfeld/core/log";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager, PartitionObserver } from "../partition/partition-manager.ts";
import { PartitionDelivery } from "./partition-delivery.ts";

/** How often partitions are checked for changed topic settings, and for segments that retention wants to delete. */
const lookIntervalMs = 10_000;

export interface DelayedDeliveryParts {
  readonly partitions: PartitionManager;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

export class DelayedDelivery implements PartitionObserver {
  private readonly parts: DelayedDeliveryParts;
  private readonly running = new Map<Partition, PartitionDelivery>();
  private readonly onDelivered: (count: number) => void;
  private timer: TimerHandle | null = null;
  private isClosed = false;

  constructor(parts: DelayedDeliveryParts) {
    this.parts = parts;
    const { meter } = parts;
    const delivered = meter.counter(
      "blumfeld_delayed_records_delivered_total",
      "Records that were delivered with a delay.",
    );
    this.onDelivered = (count) => delivered.add(count);
    meter.gauge(
      "blumfeld_delayed_records",
      "Records that wait for their delivery time, in partitions that this broker leads.",
      () => sum([...this.running.values()], ({ waiting }) => waiting.size),
    );
    meter.gauge(
      "blumfeld_delayed_record_overdue_seconds",
      "Time by which the oldest overdue record has exceeded its delivery time.",
      () => {
        const due = [...this.running.values()].map(({ waiting }) => waiting.nextDueMs ?? Number.POSITIVE_INFINITY);
        return Math.max(0, parts.clock.wallMs() - Math.min(...due, parts.clock.wallMs())) / 1000;
      },
    );
    parts.partitions.everyTopic = this;
  }

  start(): void {
    this.timer = this.parts.timers.after(housekeepingMs(this.parts.timers, lookIntervalMs), () => {
      for (const partition of this.parts.partitions.all()) this.of(partition)?.wake();
      if (!this.isClosed) this.start();
    });
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    for (const partition of [...this.running.keys()]) this.onResigned(partition);
  }

  /**
   * The function that the log uses to split client batches into records that are delivered now and delayed ones; undefined if the topic has no delayed
   * delivery.
   */
  dividerOf(partition: Partition): BatchDivider | undefined {
    return partition.log?.config.delayedDelivery?.isOpen === true ? this.of(partition)?.divide : undefined;
  }

  /**
   * Moves the delayed records below `offset` to the log's end, so that `offset` can become the log start offset. Resolves when none is left below `offset`, or
   * after `timeoutMs`.
   */
  async makeRoom(partition: Partition, offset: number, timeoutMs: number): Promise<void> {
    const delivery = this.of(partition);
    if (delivery === null) return;
    await within(this.parts.timers, timeoutMs, new Promise<void>((resolve) => delivery.makeRoom(offset, resolve)));
  }

  onLeader(partition: Partition): void {
    this.onResigned(partition);
    this.of(partition);
  }

  onResigned(partition: Partition): void {
    this.running.get(partition)?.close();
    this.running.delete(partition);
  }

  onHighWatermark(partition: Partition): void {
    if (partition.log !== null && partition.log.config.delayedDelivery !== null)
      this.running.get(partition)?.onHighWatermark();
  }

  /**
   * Returns the object that delivers this partition's delayed records, and creates it if needed. Null if this broker does not lead the partition, or its topic
   * has no delayed delivery.
   */
  private of(partition: Partition): PartitionDelivery | null {
    const known = this.running.get(partition);
    if (known?.isCurrent === true) return known;
    this.onResigned(partition);
    if (this.isClosed || !partition.isLeader || partition.log === null) return null;
    const { delayedDelivery, follows } = partition.log.config;
    // A log that follows another one gets the delivered records as copies.
    if (delayedDelivery === null || follows !== "") return null;
    const delivery = new PartitionDelivery(partition, { ...this.parts, onDelivered: this.onDelivered });
    this.running.set(partition, delivery);
    delivery.wake();
    return delivery;
  }
}
