// Writes dead letters to their topics, and chooses the partition for each. Limits how many batches of source records are read at the same time.
import { TopicWriter, type TopicWriterParts } from "../coordinators/topic-writer.ts";

/** How many reads of source records may run at the same time, for all share partitions together. */
const deadLetterReadCountMax = 4;

export class DeadLetterTopics {
  private readonly writer: TopicWriter;
  private readCount = 0;
  private readonly waitingReads: (() => void)[] = [];

  constructor(parts: TopicWriterParts) {
    this.writer = new TopicWriter(parts);
  }

  /** Resolves once the controller has responded, whether or not it has created the topic. A new topic appears in the metadata. */
  create(name: string, retentionMs: number | null): Promise<void> {
    const retention = retentionMs !== null && { "retention.ms": String(retentionMs) };
    return this.writer.create(name, { configs: { "errors.deadletterqueue.group.enable": "true", ...retention } });
  }

  /**
   * Calls `read` as soon as fewer than `deadLetterReadCountMax` reads are running, so that the source records of many share partitions are not all in memory at
   * once.
   */
  async inTurn<Found>(read: () => Promise<Found>): Promise<Found> {
    if (this.readCount >= deadLetterReadCountMax) await new Promise<void>((go) => this.waitingReads.push(go));
    else this.readCount++;
    try {
      return await read();
    } finally {
      const next = this.waitingReads.shift();
      if (next === undefined) this.readCount--;
      else next();
    }
  }

  /**
   * Writes one batch to the dead-letter partition for `sourcePartition`. Resolves with an error code, which is 0 if the batch is committed. With any other
   * code, the batch may still have been written.
   */
  write(topic: string, sourcePartition: number, batch: Buffer): Promise<number> {
    const count = this.writer.partitionCountOf(topic);
    return this.writer.write(topic, count === 0 ? 0 : sourcePartition % count, batch);
  }
}
