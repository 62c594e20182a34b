// Reads the Kafka topics with messages, from their present ends on, for all clients of the gateway together. It reads only committed records, because messages
// of QoS 2 are written in transactions.

import { type ClientOptions, Consumer, type MessageBatch } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, mebibyte, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { keepMarking } from "@blumfeld/core/freshness";
import { systemTimers } from "@blumfeld/host/process";
import type { Places } from "../base/places.ts";
import type { RecordBatch } from "../gateway/ports.ts";
import { FeedPace } from "./feed-pace.ts";
import { feedRewinds, type Rewind } from "./feed-rewinds.ts";

export interface MessageFeedOptions {
  readonly client: ClientOptions;
  readonly topics: readonly string[];
  readonly places: Places;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly fail: (error: unknown) => void;
}

/** How often the metadata is renewed, and how often it is searched for new partitions. So they are found within 30 s. */
export const partitionCheckMsOf = ({
  metadataAgeMsMax = housekeepingMs(systemTimers, 15_000),
}: ClientOptions): number => Math.min(15_000, metadataAgeMsMax);
const fetchBytesMax = 8 * mebibyte;

export class MessageFeed {
  /** The feed has passed on all messages that its partitions had at this time. Null: nothing is proven yet. */
  completeUpToMs: number | null = null;
  readonly #options: MessageFeedOptions;
  readonly #consumer: Consumer;
  #pace: FeedPace | null = null;
  /** The rewinds that have come before `read` was called. */
  readonly #earlyRewinds: Parameters<Rewind>[] = [];
  #onRewind: Rewind = (...rewind) => void this.#earlyRewinds.push(rewind);
  readonly #stop = new AbortController();
  #timer: TimerHandle | null = null;

  constructor(options: MessageFeedOptions) {
    this.#options = options;
    this.#consumer = new Consumer({
      // A new record ends the wait at once, so a long one only saves CPU time.
      fetchWaitMsMax: 2_500,
      ...options.client,
      metadataAgeMsMax: partitionCheckMsOf(options.client),
      autoOffsetReset: "earliest",
      isolationLevel: "read_committed",
      fetchBytesMax,
      bufferBytes: 2 * fetchBytesMax,
      ...feedRewinds(options.places, (place, offset) => this.#onRewind(place, offset)),
    });
  }

  /** Finds the partitions and their ends, from which `read` will begin. */
  async open(): Promise<Float64Array> {
    const partitions = await this.#partitions();
    const ends = await this.#consumer.endOffsets(partitions);
    const { places } = this.#options;
    places.logOf = (topic) => this.#consumer.topicInfo(topic);
    for (const { partition, topic } of partitions) places.numberOf(topic, partition);
    const start = new Float64Array(places.all.length);
    for (const { offset, partition, topic } of ends) start[places.numberOf(topic, partition)] = offset;
    this.#consumer.assign(ends.map(({ offset, partition, topic }) => ({ topic, partition, startAt: { offset } })));
    return start;
  }

  /** Calls back with each batch until the feed is closed. While `hasSubscribers` returns false, batches may come a little later. */
  read(onBatch: (batch: RecordBatch) => void, hasSubscribers: () => boolean, onRewind: Rewind): void {
    this.#onRewind = onRewind;
    for (const rewind of this.#earlyRewinds.splice(0)) onRewind(...rewind);
    const { clock, timers } = this.#options;
    this.#pace = new FeedPace({ clock, timers, consumer: this.#consumer, hasSubscribers });
    this.#watchPartitions();
    this.#keepProving();
    this.#run(onBatch).catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.#options.fail(error);
    });
  }

  async close(): Promise<void> {
    this.#stop.abort();
    this.#timer?.cancel();
    this.#pace?.close();
    await this.#consumer.close();
  }

  async #run(onBatch: (batch: RecordBatch) => void): Promise<void> {
    const { places } = this.#options;
    for await (const batch of this.#consumer.batches()) {
      onBatch(recordBatch(batch, places));
      this.#pace?.onBatch(batch.records.length);
    }
  }

  #keepProving(): void {
    const { clock, logger, timers } = this.#options;
    const { signal } = this.#stop;
    void keepMarking(
      { clock, timers, signal },
      async () => {
        this.completeUpToMs = (await this.#consumer.completeUpToMs({ signal })) ?? this.completeUpToMs;
      },
      (error) => logger.warn({ err: error }, "could not look up the ends of the topics"),
    );
  }

  async #partitions(): Promise<{ topic: string; partition: number }[]> {
    const found = this.#options.topics.map(async (topic) =>
      (await this.#consumer.partitionsFor(topic)).map(({ partition }) => ({ topic, partition })),
    );
    return (await Promise.all(found)).flat();
  }

  #watchPartitions(): void {
    this.#timer = this.#options.timers.after(partitionCheckMsOf(this.#options.client), () => {
      this.#addPartitions()
        .catch((error: unknown) => this.#options.logger.warn({ err: error }, "could not look for new partitions"))
        .finally(() => {
          if (!this.#stop.signal.aborted) this.#watchPartitions();
        });
    });
  }

  async #addPartitions(): Promise<void> {
    const partitions = await this.#partitions();
    const known = this.#consumer.assignment();
    if (this.#stop.signal.aborted || partitions.length <= known.length) return;
    const isNew = (one: { topic: string; partition: number }): boolean =>
      !known.some(({ partition, topic }) => topic === one.topic && partition === one.partition);
    // Partitions that were known before keep their positions. New ones are read from their beginning, so that none of their records is missed.
    this.#consumer.assign(partitions.map((one) => (isNew(one) ? { ...one, startAt: "beginning" as const } : one)));
  }
}

export function recordBatch(batch: MessageBatch, places: Places): RecordBatch {
  return {
    place: places.numberOf(batch.topic, batch.partition),
    nextOffset: batch.nextOffset,
    bytes: batch.records.length,
    cursor: () => batch.cursor(),
  };
}
