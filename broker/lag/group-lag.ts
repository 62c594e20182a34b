// Computes the lag of groups, in records and in seconds. Covers the groups that this broker coordinates, and the partitions that have a replica on this broker.
// Computes the lag on request, in slices: between them the event loop handles other work. Timestamps that were read from a log are cached by partition and
// offset.

import { type Clock, DiskError, type Logger, sleep, type Timers } from "@blumfeld/core/base";
import type { Group, GroupShard } from "@blumfeld/core/coordinator";
import { isCheckpointCommit } from "@blumfeld/core/model";
import type { PartitionManager } from "../partition/partition-manager.ts";
import { type NextRecord, nextRecord } from "./next-record.ts";

/** One reading of the lag covers at most this many partitions. Those beyond it are left out, and only counted. */
export const lagPartitionCountMax = 10_000;
/**
 * The maximum number of cached timestamps. The cache has the timestamp of the record that a group reads next, so the log is not read again while the group's
 * committed offset stays the same.
 */
const lagCacheCountMax = 20_000;
/** How long the computation of the lag may block the event loop before it pauses for other work. */
const lagStallMsMax = 10;

export interface PartitionLag {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The lag in records, from the committed offset to the high watermark; null if this broker does not have the partition. */
  readonly records: number | null;
  /** The lag in seconds: the age of the next record that the group will read. 0 if there is no next record, null if its age is not known. */
  readonly seconds: number | null;
}

export interface GroupLag {
  readonly groupId: string;
  readonly memberCount: number;
  readonly partitions: readonly PartitionLag[];
}

interface GroupsSource {
  /**
   * The states of the consumer groups that this broker coordinates: one `GroupShard` for each partition of `__consumer_offsets` that the broker leads and has
   * loaded.
   */
  shards(): Iterable<GroupShard>;
}

export interface GroupLagParts {
  readonly groups: GroupsSource;
  readonly partitions: PartitionManager;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class GroupLags {
  private readonly parts: GroupLagParts;
  /** A cache of the records that groups will read next, by partition and committed offset. The least recently used one comes first. */
  private readonly known = new Map<string, NextRecord>();
  private sliceStartMs = 0;

  constructor(parts: GroupLagParts) {
    this.parts = parts;
  }

  /**
   * Reads the lag of all groups that have members or committed offsets, up to the partition limit. `onLeftOut` gets the number of partitions beyond the limit.
   */
  async *read(onLeftOut: (partitionCount: number) => void = () => {}): AsyncGenerator<GroupLag> {
    this.sliceStartMs = this.parts.clock.monotonicMs();
    let count = 0;
    for (const shard of [...this.parts.groups.shards()]) {
      // Each group is looked up again, because it may have been deleted since this list of ids was made. A group that was created since then is in the next
      // reading of the lag.
      for (const groupId of namesOf(shard)) {
        await this.giveWay();
        const group = shard.group(groupId);
        if (group === undefined) continue;
        const offsets = offsetsOf(shard, groupId);
        const room = Math.max(0, lagPartitionCountMax - count);
        if (offsets.length > room) onLeftOut(offsets.length - room);
        count += Math.min(offsets.length, room);
        const partitions: PartitionLag[] = [];
        for (const { topic, partition, offset } of offsets.slice(0, room)) {
          partitions.push(await this.of(topic, partition, offset));
          await this.giveWay();
        }
        yield { groupId, memberCount: group.members.size, partitions };
      }
    }
  }

  private async of(topic: string, partition: number, offset: number): Promise<PartitionLag> {
    const found = this.parts.partitions.get(topic, partition);
    const log = found?.log ?? null;
    const unknown = { topic, partition, offset, records: null, seconds: null };
    if (found === null || log === null) return unknown;
    const end = log.highWatermark;
    const records = Math.max(0, end - offset);
    if (records === 0) return { topic, partition, offset, records, seconds: 0 };
    const from = Math.max(offset, log.logStartOffset);
    const key = `${found.topicId}/${partition}/${found.leaderEpoch}/${from}`;
    try {
      const next = this.known.get(key) ?? (await nextRecord(log, from, end));
      if (next === null) return { topic, partition, offset, records, seconds: 0 };
      this.keep(key, next);
      if (next.timestampMs < 0) return { ...unknown, records };
      const seconds = Math.max(0, this.parts.clock.wallMs() - next.timestampMs) / 1000;
      return { topic, partition, offset, records, seconds };
    } catch (error) {
      // A DiskError is no surprise here, because the log may be deleted while it is read. The lag in seconds is then unknown.
      if (!(error instanceof DiskError)) throw error;
      this.parts.logger.debug(
        { partition: found.name, code: error.code },
        `the lag cannot be determined: ${error.message}`,
      );
      return { ...unknown, records };
    }
  }

  private keep(key: string, next: NextRecord): void {
    this.known.delete(key);
    this.known.set(key, next);
    if (this.known.size > lagCacheCountMax) this.known.delete(this.known.keys().next().value!);
  }

  private async giveWay(): Promise<void> {
    const { clock, timers } = this.parts;
    if (clock.monotonicMs() - this.sliceStartMs < lagStallMsMax) return;
    await sleep(timers, 0);
    this.sliceStartMs = clock.monotonicMs();
  }
}

/** The ids of all groups except share groups, which store their state elsewhere and have no committed offsets. */
function namesOf(shard: GroupShard): string[] {
  const names: string[] = [];
  for (const group of shard.groups as Iterable<Group>) if (group.type !== "share") names.push(group.groupId);
  return names;
}

/**
 * Returns a copy of the group's offsets, because the originals may change while the lag is computed. A group has so few offsets that they can be copied without
 * a pause.
 */
function offsetsOf(shard: GroupShard, groupId: string): { topic: string; partition: number; offset: number }[] {
  const found: { topic: string; partition: number; offset: number }[] = [];
  for (const [topic, partitions] of shard.store.ofGroup(groupId) ?? [])
    for (const [partition, stored] of partitions)
      if (!isCheckpointCommit(stored)) found.push({ topic, partition, offset: Number(stored.offset) });
  return found;
}
