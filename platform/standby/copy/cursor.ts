// How far one partition is copied.

import type { KafkaError } from "@blumfeld/client";
import type { Uuid } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import type { Fingerprint, TopicPartition } from "../base/index.ts";

export class Cursor implements TopicPartition {
  readonly topic: string;
  /** The topic's id in the source. */
  readonly topicId: Uuid;
  readonly partition: number;
  /** Where the copy ends; -1 while that is unknown. */
  endOffset = -1;
  lastBatch: Fingerprint | null = null;
  /** The source's leader epoch in which it was last known to agree with the copy. Null: it must be compared first. */
  agreedEpoch: number | null = null;
  /** True until the first copy has begun. What the source has deleted before that is no loss. */
  isNew = false;
  mayBeCompacted = true;
  /** The source's log start offset and high watermark when they were last read; -1 before that. */
  sourceStart = -1;
  sourceEnd = -1;
  /** When `sourceEnd` was asked for, on the wall clock. */
  sourceEndMs = 0;
  /** The copy has all that the source had at this time. Null if it has never been complete. */
  completeMs: number | null = null;
  /**
   * The value of `completeMs` when batches came from which compaction had removed records. `takeTombstoneProblem`
   * resets it to null.
   */
  compactedSinceMs: number | null = null;
  /** Since when the source has had fewer records than the copy, on the monotonic clock. */
  shorterSinceMs: number | null = null;
  /** Why the last attempt has failed, and since when attempts have failed, on the monotonic clock. */
  failure: { readonly error: KafkaError; readonly sinceMs: number } | null = null;
  /** True once the source is known to have other records than the copy. Nothing is copied any more. */
  hasDiverged = false;
  /** Earlier ends of the source. A copy that is always somewhat behind still reaches these in turn. */
  readonly #marks = new PendingMarks<Mark & { readonly offset: number }>();

  constructor(topic: string, topicId: Uuid, partition: number) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
  }

  /** How many of the offsets that the source still has are not copied yet. */
  get behindCount(): number {
    return Math.max(0, this.sourceEnd - Math.max(this.endOffset, this.sourceStart));
  }

  /** Whether the partition cannot go on without a person. Others do not wait for it. */
  get isStopped(): boolean {
    return this.hasDiverged || this.failure?.error.retriable === false;
  }

  /** Notes a failed attempt. The copy is compared with the source before it continues. */
  fail(error: KafkaError, nowMs: number): void {
    this.failure = { error, sinceMs: this.failure?.sinceMs ?? nowMs };
    this.agreedEpoch = null;
  }

  /**
   * Call this after an attempt to copy. Unless the copy may differ from the source, this clears the failure and
   * advances `completeMs`, the time up to which the copy has everything.
   */
  noteProgress(): void {
    if (this.agreedEpoch === null || this.hasDiverged || this.shorterSinceMs !== null) return;
    this.failure = null;
    this.#marks.add({ timeMs: this.sourceEndMs, offset: this.sourceEnd });
    this.completeMs = this.#marks.take(({ offset }) => offset <= this.endOffset)?.timeMs ?? this.completeMs;
  }
}
