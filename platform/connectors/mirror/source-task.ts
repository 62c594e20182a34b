// Copies records from partitions of the source to the same partitions of the mirrored topics. Key, value and headers
// stay as they are, and so does a timestamp that the target accepts.

import { type Consumer, KafkaError, type Message } from "@blumfeld/client";
import {
  type Position,
  RetriableError,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
  type TopicPartition,
  type WrittenPlace,
} from "@blumfeld/connect";
import { housekeepingMs, sleep } from "@blumfeld/core/base";
import { InputProgress } from "@blumfeld/core/freshness";
import { replacedTimesNotice, TimestampLimits, topicAheadMsMax } from "@blumfeld/core/model";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { ConsumerWatch } from "@blumfeld/service/notices";
import { startMarking } from "../base/marking.ts";
import { partitionsIn } from "./assignment.ts";
import { offsetSyncsPlace, policyFrom } from "./choice.ts";
import { adminOf, consumerOf, producerOf } from "./clients.ts";
import { withAcceptedTimes } from "./copied-times.ts";
import type { ReplicationPolicy } from "./policy.ts";
import type { sourceSettings } from "./settings.ts";
import { nextOffset, sourcePosition } from "./source-offsets.ts";
import { SyncWriter } from "./sync-writer.ts";

/** The name of the setting that tells a task its partitions. */
export const assignedPartitions = "task.assigned.partitions";

/** One call of `poll` waits at most this long. */
const pollMsMax = 1000;
/** How often the task notes how far its consumer is, so that deleted transaction markers are not taken for a gap. */
const markMs = 10_000;
const bytes = schemaOf("bytes", { isOptional: true });

/**
 * What all records of a source partition have in common. They share one `position` object, because the worker compares positions faster if they are the same
 * object.
 */
interface Origin {
  readonly topic: string;
  readonly position: Position;
  /** The offset after the last record that was read. */
  recordsEnd: number;
}

export class MirrorSourceTask implements SourceTask {
  readonly #context: SourceTaskContext<typeof sourceSettings>;
  readonly #policy: ReplicationPolicy;
  readonly #alias: string;
  readonly #pollMs: number;
  readonly #times: TimestampLimits;
  readonly #syncs: SyncWriter | null;
  readonly #origins = new Map<string, Origin[]>();
  readonly #watch: ConsumerWatch | null;
  /** The worker sees the task's progress by its records, so only the marks are used. */
  readonly #input = new InputProgress({ onProgress() {}, waitReason: null });
  #completeUpToMs: number | null = null;
  #stopMarking: (() => void) | null = null;
  #consumer: Consumer | null = null;
  /** Messages that wait until the notice of a gap before them is stored. */
  #held: readonly Message[] = [];
  #markedMs = performance.now();

  constructor(context: SourceTaskContext<typeof sourceSettings>) {
    const { inputMarks, notices, settings } = context;
    this.#context = context;
    this.#watch = notices && inputMarks ? new ConsumerWatch(notices, inputMarks, () => performance.now()) : null;
    this.#times = new TimestampLimits({
      async aheadMsMaxOf(topic) {
        await using admin = adminOf(context, "target");
        return await topicAheadMsMax(admin, topic);
      },
      wallMs: () => systemClock.wallMs(),
      warn: (message) => notices?.raise(replacedTimesNotice(message)),
    });
    this.#policy = policyFrom(settings);
    this.#alias = settings.get("source.cluster.alias");
    this.#pollMs = Math.min(pollMsMax, settings.get("consumer.poll.timeout.ms"));
    const { cluster, topic } = offsetSyncsPlace(settings);
    this.#syncs = settings.get("emit.offset-syncs.enabled")
      ? new SyncWriter({
          producer: producerOf(context, cluster),
          topic,
          lagMax: settings.get("offset.lag.max"),
          logger: context.logger,
        })
      : null;
  }

  async poll(): Promise<SourceRecord[]> {
    const { signal } = this.#context;
    try {
      this.#consumer ??= await this.#startReading();
      if (performance.now() - this.#markedMs >= housekeepingMs(systemTimers, markMs)) this.#markProgress(false);
      if (this.#held.length === 0) this.#held = await this.#consumer.poll(this.#pollMs, { signal });
      if (this.#watch?.isDue) await this.#noticeGaps(this.#watch, this.#consumer);
      if (this.#watch?.isStopped) {
        await sleep(systemTimers, pollMsMax, signal);
        return [];
      }
      const records = await withAcceptedTimes(
        this.#held.map((message) => this.#recordOf(message)),
        this.#times,
      );
      this.#held = [];
      const mark = this.#input.hasPending ? this.#input.passed(this.#consumer.positions()) : null;
      if (mark !== null) this.#completeUpToMs = mark.timeMs;
      return records;
    } catch (error) {
      if (signal.aborted) return [];
      if (error instanceof KafkaError && error.retriable) throw new RetriableError(error.message, { cause: error });
      throw error;
    }
  }

  completeUpToMs(): number | null {
    return this.#completeUpToMs;
  }

  committed({ sourceOffset, sourcePartition }: SourceRecord, place: WrittenPlace | null): void {
    // A negative offset means that the broker has stored the record but has not returned its offset.
    if (place === null || place.offset < 0) return;
    const { partition, topic } = sourcePartition as { readonly topic: string; readonly partition: number };
    this.#syncs?.mirrored({ topic, partition }, sourceOffset.offset as number, place.offset);
  }

  commit(): void {
    this.#syncs?.writeWaiting();
  }

  async close(): Promise<void> {
    this.#stopMarking?.();
    this.#markProgress(true);
    await Promise.all([this.#consumer?.close(), this.#syncs?.close()]);
  }

  async #startReading(): Promise<Consumer> {
    const partitions = partitionsIn(this.#context.config[assignedPartitions] ?? "");
    const stored = await this.#storedOffsets(partitions);
    const consumer = consumerOf(this.#context, "source", this.#watch);
    consumer.assign(partitions.map((each, at) => (stored[at] == null ? each : { ...each, startAt: stored[at] })));
    this.#watch?.onAssigned(partitions);
    this.#stopMarking = startMarking(this.#context.logger, async (signal) =>
      this.#input.onMark(await consumer.inputEnds({ signal }), consumer.positions()),
    );
    return consumer;
  }

  async #storedOffsets(partitions: readonly TopicPartition[]): Promise<(number | null)[]> {
    const stored = await this.#context.offsets(partitions.map((each) => sourcePosition(this.#alias, each)));
    return stored.map(nextOffset);
  }

  /** A topic that was created again is copied from its beginning, whatever offset the old one had. */
  async #noticeGaps(watch: ConsumerWatch, consumer: Consumer): Promise<void> {
    const recreated = await watch.settle(consumer, (wanted) => this.#storedOffsets(wanted));
    const rewinds = watch.takeRewinds();
    for (const place of recreated) consumer.seekToBeginning([place]);
    for (const rewind of rewinds) consumer.seek(rewind, rewind.offset);
    for (const { partition, topic } of [...recreated, ...rewinds]) {
      delete this.#origins.get(topic)?.[partition];
      this.#held = this.#held.filter((message) => message.topic !== topic || message.partition !== partition);
    }
  }

  #markProgress(isLast: boolean): void {
    this.#markedMs = performance.now();
    if (this.#consumer === null || this.#held.length > 0) return;
    const progress = this.#consumer.assignment().map(({ partition, topic }) => {
      return { topic, partition, offset: null, recordsEnd: this.#origins.get(topic)?.[partition]?.recordsEnd ?? null };
    });
    this.#watch?.advance(this.#consumer.positions(), progress, isLast);
  }

  #recordOf(message: Message): SourceRecord {
    const { headers, key, offset, partition, timestamp, value } = message;
    const origin = this.#originOf(message);
    origin.recordsEnd = offset + 1;
    return {
      topic: origin.topic,
      partition,
      timestamp: timestamp < 0 ? null : timestamp,
      keySchema: bytes,
      key,
      valueSchema: bytes,
      value,
      headers: headers.map((header) => ({ name: header.key, schema: bytes, value: header.value })),
      sourcePartition: origin.position,
      sourceOffset: { offset },
    };
  }

  #originOf({ partition, topic }: Message): Origin {
    let ofTopic = this.#origins.get(topic);
    if (ofTopic === undefined) {
      ofTopic = [];
      this.#origins.set(topic, ofTopic);
    }
    ofTopic[partition] ??= {
      topic: this.#policy.remoteTopic(topic),
      position: sourcePosition(this.#alias, { topic, partition }),
      recordsEnd: 0,
    };
    return ofTopic[partition];
  }
}
