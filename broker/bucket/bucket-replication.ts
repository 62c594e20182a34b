// Replication through an S3 bucket (docs/internals/design/replication.md), which avoids the cost of traffic between zones.
// Leaders upload new records and send pointers to them; followers read the bucket and write ordinary logs. A broker
// without remote storage has none of this.

import { expiryNowMs, housekeepingMs, sideBySide, sleep } from "@blumfeld/core/base";
import { hourMs } from "@blumfeld/core/java";
import { isReplicatedViaBucket } from "@blumfeld/core/model/settings";
import { HeldBackProducers } from "./held-back-producers.ts";
import { type BucketOptions, type BucketParts, bucketParts } from "./parts.ts";
import { PointerReads } from "./pointer-reads.ts";
import { Shipper } from "./shipper.ts";

/** Leaves most of the connections to the uploads, for which producers wait. */
const sweptAtOnce = 16;

export class BucketReplication {
  readonly shipper: Shipper;
  readonly reads: PointerReads;
  readonly heldBack: HeldBackProducers;
  private readonly parts: BucketParts;
  /** Whether each topic is replicated through the bucket. A cache of the topics' settings. */
  private readonly topics = new Map<string, boolean>();
  private isSweeping = false;

  constructor(options: BucketOptions) {
    this.parts = bucketParts(options);
    this.shipper = new Shipper(this.parts);
    this.reads = new PointerReads(this.parts);
    this.heldBack = new HeldBackProducers(options.clock);
    options.meter.gauge(
      "blumfeld_bucket_failing",
      "1 while uploads or reads for replication fail again and again.",
      () => Number(this.problem !== null),
    );
  }

  /** Why uploads or reads fail again and again. Null if they work. */
  get problem(): string | null {
    const { health, problem } = this.shipper.uploader;
    return health.isFailing ? problem : this.reads.problem;
  }

  /** Whether the topic is replicated through the bucket. The first such topic starts the sweep of old objects. */
  isUsedBy(topic: string): boolean {
    const isUsed =
      this.topics.get(topic) ??
      isReplicatedViaBucket(this.parts.settings, topic, this.parts.image().configs.topic(topic));
    this.topics.set(topic, isUsed);
    if (isUsed && !this.isSweeping) void this.sweep();
    return isUsed;
  }

  /** Whether traffic to this broker may cost money. Brokers without racks count as apart. */
  isApartFrom(brokerId: number): boolean {
    const rackOf = (id: number) => this.parts.image().brokers.get(id)?.rack ?? null;
    return rackOf(brokerId) === null || rackOf(brokerId) !== rackOf(this.parts.nodeId);
  }

  /** Call this when the settings of topics may have changed. */
  forgetTopics(): void {
    this.topics.clear();
  }

  close(): void {
    this.parts.closing.abort();
    this.shipper.close();
  }

  /**
   * Once an hour, the broker with the lowest id deletes the objects that dead brokers have left. Objects only carry
   * records to followers, so any that is older than `keepMs` can go. A broker that may only read the bucket deletes
   * nothing.
   */
  private async sweep(): Promise<void> {
    const { clock, closing, image, keepMs, logger, nodeId, ownership, root, storage, timers } = this.parts;
    const removeIfOld = async ({ key, modifiedMs }: { key: string; modifiedMs: number }): Promise<void> => {
      if (modifiedMs < expiryNowMs(clock) - keepMs) await storage.remove([key]);
    };
    this.isSweeping = true;
    for (let pauseMs = keepMs; ; pauseMs = hourMs) {
      await sleep(timers, housekeepingMs(timers, pauseMs), closing.signal);
      if (closing.signal.aborted) return;
      if (ownership.isReadOnly) continue;
      const hasLowerBroker = [...image().brokers].some(([id, { fenced }]) => id < nodeId && !fenced);
      if (hasLowerBroker) continue;
      try {
        await sideBySide(storage.list(root), removeIfOld, { countMax: sweptAtOnce });
      } catch (error) {
        if (!closing.signal.aborted)
          logger.warn({ error: String(error) }, `old objects below ${root} were not deleted`);
      }
    }
  }
}
