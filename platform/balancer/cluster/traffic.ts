// Measures the bytes per second into and out of partitions, from their sizes, their end offsets and the groups' offsets.
import { type Admin, KafkaError } from "@blumfeld/client";
import { type PartitionName, PartitionRates, partitionName } from "@blumfeld/core/balance";
import { assert } from "@blumfeld/core/base";
import { brokerCall } from "./reassignments.ts";

export interface Measured extends PartitionName {
  readonly topicId: string;
  readonly leader: number;
  /** The size of the leader's log; null if the leader has not told it. */
  leaderBytes: number | null;
  bytesInPerSecond: number;
  bytesOutPerSecond: number;
}

export class Traffic {
  readonly #admin: Admin;
  /** By the topic's id, so that a topic that is created again begins without rates. */
  #rates = new Map<string, PartitionRates[]>();
  #committed = new Map<string, number>();

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /** Sets the rates of `partitions`. One whose leader does not respond keeps those that it had. */
  async measure(partitions: readonly Measured[], atMs: number, windowMs: number): Promise<void> {
    // The rates come from the differences between this sample and the last, and are kept by topic id and partition.
    const earlier = this.#rates;
    const earlierRatesOf = ({ partition, topicId }: Measured) => earlier.get(topicId)?.[partition];
    // Only a log whose size has changed can have a new end offset.
    const changed = partitions.filter(
      (one) => one.leaderBytes !== null && one.leaderBytes !== earlierRatesOf(one)?.last.sizeBytes,
    );
    const asked = changed.map(({ partition, topic }) => ({ topic, partition, spec: "latest" as const }));
    const found = asked.length === 0 ? [] : await this.#admin.findOffsets(asked, brokerCall);
    assert(found.length === changed.length, "each partition that was asked for has a result");
    const newEndOffsets = new Map(changed.map((one, at) => [one, found[at]!.offset]));
    const recordsReadByPartition = await this.#recordsRead();
    this.#rates = new Map();
    for (const measured of partitions) {
      const { leader, leaderBytes, partition, topicId } = measured;
      let rates = earlierRatesOf(measured);
      const endOffset = newEndOffsets.get(measured) ?? rates?.last.endOffset ?? -1;
      if (leaderBytes !== null && endOffset >= 0) {
        const recordsRead =
          recordsReadByPartition.size === 0 ? 0 : (recordsReadByPartition.get(partitionName(measured)) ?? 0);
        const sample = { atMs, leader, sizeBytes: leaderBytes, endOffset, recordsRead };
        if (rates === undefined) rates = new PartitionRates(sample);
        else rates.add(sample, windowMs);
      }
      if (rates === undefined) continue;
      const ofTopic = this.#rates.get(topicId) ?? [];
      ofTopic[partition] = rates;
      this.#rates.set(topicId, ofTopic);
      measured.bytesInPerSecond = rates.bytesInPerSecond;
      measured.bytesOutPerSecond = rates.bytesOutPerSecond;
    }
  }

  /**
   * How many records all groups together have consumed in each partition since the last call, by their committed
   * offsets.
   */
  async #recordsRead(): Promise<Map<string, number>> {
    const read = new Map<string, number>();
    const committed = new Map<string, number>();
    try {
      const ids = (await this.#admin.listGroups(brokerCall)).map(({ groupId }) => groupId);
      for (const { groupId, offsets } of await this.#admin.listOffsetsOfGroups(ids, brokerCall))
        for (const one of offsets) {
          const name = partitionName(one);
          const key = `${name} ${groupId}`;
          // An offset that is seen for the first time is only a starting point, and one that was reset backwards counts
          // as nothing.
          const advance = one.offset - (this.#committed.get(key) ?? one.offset);
          if (one.offset >= 0) committed.set(key, one.offset);
          if (advance > 0) read.set(name, (read.get(name) ?? 0) + advance);
        }
      this.#committed = committed;
    } catch (error) {
      // A coordinator is unavailable. That must not delay repairs, and the next call counts these records too.
      if (!(error instanceof KafkaError)) throw error;
    }
    return read;
  }
}
