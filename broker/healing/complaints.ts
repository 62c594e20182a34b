// Checks the places about which readers complain. A follower of Apache Kafka or of an earlier release cannot complain,
// but it shows that it refuses a batch by fetching the same offset again and again.
import { type Clock, DiskError, OneAtATime } from "@blumfeld/core/base";
import { offsetOf } from "@blumfeld/core/model";
import type { FetchItem } from "../fetch/fetch-item.ts";
import type { Partition } from "../partition/partition.ts";
import { damageAt, overlap, readSound } from "./sound-batches.ts";

export type Verdict = "sound" | "damaged" | "lost" | "busy";

/** For all consumers together. Each complaint costs a read of one MiB. */
export const complaintsPerSecondMax = 10;
/** A lost response, or a question about a gap, makes a follower fetch an offset twice. */
export const suspiciousRepeatCount = 3;

export class Complaints {
  private readonly clock: Pick<Clock, "monotonicMs">;
  private readonly spawn: (work: Promise<void>) => void;
  /** A follower with a full disk repeats its fetches of all partitions at once. */
  private readonly turns = new OneAtATime();
  private second = -1;
  private countInSecond = 0;
  /** By the follower: the offset from which it last got records of each partition, and how often in a row. */
  private readonly served = new Map<number, WeakMap<Partition, { offset: number; count: number }>>();

  constructor(clock: Pick<Clock, "monotonicMs">, spawn: (work: Promise<void>) => void) {
    this.clock = clock;
    this.spawn = spawn;
  }

  /** Whether a consumer's complaint is within the limit. */
  admit(): boolean {
    const second = Math.floor(this.clock.monotonicMs() / 1000);
    this.countInSecond = second === this.second ? this.countInSecond + 1 : 1;
    this.second = second;
    return this.countInSecond <= complaintsPerSecondMax;
  }

  /** Reads what a fetch at this offset gets. Only if that is damaged does the log check the whole segment. */
  async check(partition: Partition, offset: number, bytesMax?: number): Promise<Verdict> {
    const { log } = partition;
    if (log === null) return "busy";
    try {
      if ((await readSound(log, offset, bytesMax))?.length !== 0) return "sound";
      const damage = damageAt(log, offset);
      if (damage === null) return "busy";
      return partition.lostRanges.some((lost) => overlap(lost, damage)) ? "lost" : "damaged";
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      await log.suspect(offsetOf(offset));
      return "busy";
    }
  }

  onFollowerAnswer(
    replicaId: number,
    items: readonly Pick<FetchItem, "partition" | "recordsBytes" | "fetchOffset">[],
  ): void {
    for (const { fetchOffset, partition, recordsBytes } of items) {
      if (partition === null || recordsBytes === 0) continue;
      const served = this.served.get(replicaId) ?? this.served.set(replicaId, new WeakMap()).get(replicaId)!;
      const last = served.get(partition) ?? served.set(partition, { offset: -1, count: 0 }).get(partition)!;
      last.count = last.offset === fetchOffset ? last.count + 1 : 1;
      last.offset = fetchOffset;
      if (last.count !== suspiciousRepeatCount) continue;
      this.spawn(this.turns.run(async () => void (await this.check(partition, fetchOffset, recordsBytes))));
    }
  }
}
