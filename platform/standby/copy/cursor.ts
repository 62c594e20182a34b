// How far one partition is copied. A cursor is in one of these states:
//
//   state       meaning                                          next
//   unlocated   where the copy ends is unknown                   uncompared, when that has been read
//   uncompared  the copy's last batch may not be the source's    agreed, shorter or diverged
//   agreed      it was the source's in `agreedEpoch`             uncompared or unlocated after an error; shorter; diverged
//   shorter     the source has fewer records than the copy       uncompared if it grows in time, or else diverged
//   diverged    the source has lost records that were copied     none: nothing is copied any more

import type { KafkaError } from "@blumfeld/client";
import type { Uuid } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import type { Fingerprint, TopicPartition } from "../base/index.ts";

type Agreement =
  | { readonly state: "uncompared" | "diverged" }
  | { readonly state: "agreed"; readonly epoch: number }
  | { readonly state: "shorter"; readonly sinceMs: number };

export type CursorState = "unlocated" | Agreement["state"];

/**
 * How long the source may have fewer records than the copy before they count as lost. A replaced leader that does not
 * know it yet also reports fewer, but only for a short time.
 */
const shorterMsMax = 30_000;

export class Cursor implements TopicPartition {
  readonly topic: string;
  /** The topic's id in the source. */
  readonly topicId: Uuid;
  readonly partition: number;
  /** Where the copy ends; -1 while that is unknown. */
  endOffset = -1;
  lastBatch: Fingerprint | null = null;
  /** How many of the offsets before `endOffset` are only in memory, because they wait for a cut. */
  withheldCount = 0;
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
  /** Why the last attempt has failed, and since when attempts have failed, on the monotonic clock. */
  failure: { readonly error: KafkaError; readonly sinceMs: number } | null = null;
  #agreement: Agreement = { state: "uncompared" };
  /** Earlier ends of the source. A copy that is always somewhat behind still reaches these in turn. */
  readonly #marks = new PendingMarks<Mark & { readonly offset: number }>();

  constructor(topic: string, topicId: Uuid, partition: number) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
  }

  get state(): CursorState {
    return this.endOffset < 0 && !this.hasDiverged ? "unlocated" : this.#agreement.state;
  }

  /** Where the copy ends without what is withheld. */
  get storedEnd(): number {
    return this.endOffset - this.withheldCount;
  }

  get hasDiverged(): boolean {
    return this.#agreement.state === "diverged";
  }

  /** The source's leader epoch in which it was last known to agree with the copy. Null: it must be compared first. */
  get agreedEpoch(): number | null {
    return this.#agreement.state === "agreed" ? this.#agreement.epoch : null;
  }

  /** How many of the offsets that the source still has are not fetched yet. */
  get behindCount(): number {
    return Math.max(0, this.sourceEnd - Math.max(this.endOffset, this.sourceStart));
  }

  /** Whether the partition cannot go on without a person. Others do not wait for it. */
  get isStopped(): boolean {
    return this.hasDiverged || this.failure?.error.retriable === false;
  }

  agree(epoch: number): void {
    if (!this.hasDiverged) this.#agreement = { state: "agreed", epoch };
  }

  /** The copy is compared with the source before it continues. */
  doubt(): void {
    if (this.#agreement.state === "agreed") this.#agreement = { state: "uncompared" };
  }

  diverge(): void {
    this.#agreement = { state: "diverged" };
  }

  forgetEnd(): void {
    this.endOffset = -1;
    this.withheldCount = 0;
    this.doubt();
  }

  /** Compares the copy's end with the source's, and returns whether copying can go on. The time is monotonic. */
  checkEnds(nowMs: number): boolean {
    const agreement = this.#agreement;
    if (this.state === "unlocated" || this.state === "diverged") return false;
    if (this.sourceEnd >= this.endOffset) {
      if (agreement.state === "shorter") this.#agreement = { state: "uncompared" };
      return true;
    }
    if (agreement.state !== "shorter") this.#agreement = { state: "shorter", sinceMs: nowMs };
    else if (nowMs - agreement.sinceMs >= shorterMsMax) this.diverge();
    return false;
  }

  /** Notes a failed attempt. The copy is compared with the source before it continues. */
  fail(error: KafkaError, nowMs: number): void {
    this.failure = { error, sinceMs: this.failure?.sinceMs ?? nowMs };
    this.doubt();
  }

  /**
   * Call this after an attempt to copy. Unless the copy may differ from the source, this clears the failure and
   * advances `completeMs`, the time up to which the copy has everything.
   */
  noteProgress(): void {
    if (this.state !== "agreed") return;
    this.failure = null;
    this.#marks.add({ timeMs: this.sourceEndMs, offset: this.sourceEnd });
    this.completeMs = this.#marks.take(({ offset }) => offset <= this.storedEnd)?.timeMs ?? this.completeMs;
  }
}
