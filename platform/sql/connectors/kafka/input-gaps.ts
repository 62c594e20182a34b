// Finds the gaps in what a Kafka table reads, and moves the job's position past a gap only when its notice is stored.
//
// These numbers for each partition are part of the job's checkpoints: a hash of the topic's id, the offset up to which
// the consumer had passed transaction markers and aborted records, and the leader epoch of the last batch.
import { createHash } from "node:crypto";
import type { Consumer, CopiedPartition, PositionGap, TopicPartitionInput } from "@blumfeld/client";
import { OneAtATimeUntilFailure, unlessAborted, uuidZero } from "@blumfeld/core/base";
import { divergenceOf, familyOf, idOfCopy, isAnotherLog, type LogIdentity } from "@blumfeld/core/model";
import type { ConnectorHost, SourceOutput } from "../connector.ts";
import { splitName } from "./split-places.ts";

export interface InputGapsOptions {
  readonly host: ConnectorHost;
  readonly output: SourceOutput;
  readonly signal: AbortSignal;
  /** The offset at which the table ends in a partition; Infinity if it has no end. */
  readonly endOf: (split: string) => number;
}

export class InputGaps {
  readonly #options: InputGapsOptions;
  readonly #failed = new AbortController();
  /** Passes batches and gaps on in their order. */
  readonly #deliveries = new OneAtATimeUntilFailure();
  #waitingCount = 0;

  constructor(options: InputGapsOptions) {
    this.#options = options;
  }

  /** Aborts when a notice could not be stored. `settled` then rejects. */
  get failed(): AbortSignal {
    return this.#failed.signal;
  }

  settled(): Promise<void> {
    return this.#deliveries.succeeded();
  }

  /** Runs the delivery of a batch after the gaps before it. */
  inOrder(work: () => Promise<void>): Promise<void> {
    this.#waitingCount++;
    return this.#deliveries.run(async () => {
      await work();
      this.#waitingCount--;
    });
  }

  /** For the consumer's option `onGap`. */
  onGap(consumer: Consumer, gap: PositionGap): void {
    this.inOrder(() => this.#pass(consumer, gap)).catch((error: unknown) => this.#failed.abort(error));
  }

  /** For the consumer's option `onCopy`. */
  onCopy(copied: CopiedPartition): void {
    const note = async () => this.#noteTopic(splitName(copied), copied.topicId);
    this.inOrder(note).catch((error: unknown) => this.#failed.abort(error));
  }

  /**
   * Returns where the job goes on in an open split: at `offset`, where a copy that lacks it has parted from the job's
   * topic, or at the beginning of a topic that is a new one.
   */
  async resumeAt(consumer: Consumer, place: TopicPartitionInput, offset: number): Promise<number> {
    const split = splitName(place);
    const topic = consumer.topicInfo(place.topic);
    if (topic === null || topic.id === uuidZero) return offset;
    const stored = { topicId: this.#notedTopic(split, topic), partition: place.partition };
    const divergence = divergenceOf({ ...stored, offset }, topic);
    if (divergence !== null) {
      await this.#pass(consumer, { ...place, reason: "diverged", ...divergence });
      return divergence.nextOffset;
    }
    if (!isAnotherLog(stored.topicId, topic)) {
      this.#noteTopic(split, topic.id);
      return offset;
    }
    const [first] = await consumer.beginningOffsets([place]);
    await this.#pass(consumer, { ...place, reason: "recreated", offset, nextOffset: first!.offset });
    return first!.offset;
  }

  /** Call this while a batch is delivered, with the position after it. */
  noteEpoch(split: string, offset: number, leaderEpoch: number): void {
    const { notes } = this.#options.output;
    notes?.set(`epoch/${split}`, leaderEpoch + 1);
    // Release 0.5 moves a position without its epoch.
    notes?.set(`epoch-at/${split}`, offset);
  }

  /** The leader epoch of the record before the job's position, or -1. Call this after `resumeAt`. */
  epochBefore(split: string, offset: number): number {
    const { notes } = this.#options.output;
    return notes?.get(`epoch-at/${split}`) === offset ? (notes.get(`epoch/${split}`) ?? 0) - 1 : -1;
  }

  /** Call this when a checkpoint begins. */
  notePassed(consumer: Consumer): void {
    if (this.#waitingCount > 0) return;
    const { notes } = this.#options.output;
    for (const position of consumer.positions()) {
      const name = `passed/${splitName(position)}`;
      // After a restart, the consumer begins before the markers that it had passed.
      if (position.offset > (notes?.get(name) ?? 0)) notes?.set(name, position.offset);
    }
  }

  #noteTopic(split: string, topicId: string): void {
    const { notes } = this.#options.output;
    // A copy of a topic has epochs of its own.
    const isOtherTopic = notes?.get(`topic/${split}`) !== topicIdHash(topicId);
    if (isOtherTopic && notes?.get(`epoch/${split}`)) notes.set(`epoch/${split}`, 0);
    notes?.set(`topic/${split}`, topicIdHash(topicId));
    notes?.set(`family/${split}`, topicIdHash(familyOf(topicId)));
  }

  /** The id that a checkpoint's hash stands for. If the topic knows no such id, a relative's or a foreign one is made up. */
  #notedTopic(split: string, topic: LogIdentity): string {
    const { notes } = this.#options.output;
    const hash = notes?.get(`topic/${split}`) ?? null;
    if (hash === null) return "";
    const known = [topic, ...(topic.ancestors ?? [])].find(({ id }) => topicIdHash(id) === hash);
    if (known !== undefined) return known.id;
    return notes?.get(`family/${split}`) === topicIdHash(familyOf(topic.id))
      ? idOfCopy(topic.id, uuidZero)
      : String(hash);
  }

  async #pass(consumer: Consumer, gap: PositionGap): Promise<void> {
    const { endOf, host, output, signal } = this.#options;
    const split = splitName(gap);
    const nextOffset = Math.min(gap.nextOffset, endOf(split));
    const isDeleted = gap.reason === "deleted";
    const offset = Math.max(gap.offset, isDeleted ? (output.notes?.get(`passed/${split}`) ?? 0) : 0);
    const isNeeded = offset < (isDeleted ? nextOffset : endOf(split)) || gap.reason === "diverged";
    if (isNeeded && host.onGap !== undefined) await unlessAborted(host.onGap({ ...gap, offset, nextOffset }), signal);
    const topicId = consumer.topicInfo(gap.topic)?.id ?? uuidZero;
    const hasNewId = gap.reason === "recreated" || gap.reason === "diverged";
    await output.deliver(split, nextOffset, () => {
      output.notes?.set(`passed/${split}`, nextOffset);
      if (hasNewId && topicId !== uuidZero) this.#noteTopic(split, topicId);
    });
  }
}

/** 48 bits of a hash, because a checkpoint has only numbers for a partition. */
export const topicIdHash = (topicId: string): number => createHash("sha256").update(topicId).digest().readUIntBE(0, 6);
