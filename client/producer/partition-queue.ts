// The unacknowledged batches of one partition, in order, and their sequence numbers. Decides which batch the sender may send next. Retries of an idempotent
// producer keep the order, as in Kafka's client: a batch is sent again only when no earlier one is in flight.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import type { ProducerFields } from "@blumfeld/core/model";
import { sequencePlus } from "@blumfeld/core/model";
import type { ProducerBatch } from "./batch.ts";

/** The producer id and epoch that brokers know the producer by. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * A partition's leader remembers only this many batches of each producer, and recognises a repeated batch only if it is one of them. The oldest unacknowledged
 * batch may be in the log already, with only its response lost. If the leader forgot this batch, it would refuse every retry of it as out of sequence. So the
 * producer never sends more than this many batches, counted from the oldest unacknowledged one.
 */
const rememberedBatchCount = 5;

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  /** Batches that are not in flight, in the order to send them. The last one may still take records. */
  readonly waiting: ProducerBatch[] = [];
  /** Whether the sender has this queue in its set of partitions that have batches for their leader. */
  isReady = false;
  /** The topic id in the metadata when the latest record was added. */
  topicId: Uuid = uuidZero;
  /** When the partition was first found to be missing from the metadata, in monotonic milliseconds; null while it is not missing. */
  missingSinceMs: number | null = null;
  /** Batches in flight, in the order of their sequences. */
  readonly onWire: ProducerBatch[] = [];
  /** The sequence number that follows the last acknowledged batch. */
  #sequenceAcknowledged = 0;
  /** The producer id of that batch. */
  #acknowledgedId: number | undefined;
  #identity: ProducerIdentity | null = null;
  #sequenceNext = 0;
  /** How many batches have got a sequence number. */
  #sequencedCount = 0;
  #orderNext = 0;
  /**
   * Whether the producer epoch was raised because this partition has a gap in its sequences. Its batches then get new sequences, from 0, once none is in
   * flight.
   */
  #mustRenumber = false;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get isIdle(): boolean {
    return this.waiting.length === 0 && this.onWire.length === 0;
  }

  nextOrder(): number {
    return this.#orderNext++;
  }

  /** The batch that still takes records; null: none does. */
  get open(): ProducerBatch | null {
    const last = this.waiting[this.waiting.length - 1];
    return last === undefined || last.isClosed ? null : last;
  }

  /** Whether the first waiting batch may be sent now without breaking the order. `identity` null: the producer is not idempotent. */
  mayGo(identity: ProducerIdentity | null): boolean {
    const first = this.waiting[0];
    if (first === undefined) return false;
    if (identity === null) return true;
    if (this.onWire.length === 0) return true;
    // A leader accepts any sequence from a producer that it does not know, so a second batch could overtake the first.
    if (this.#mustRenumber || this.#acknowledgedId !== identity.producerId) return false;
    const [oldest] = this.onWire;
    if (first.hasSequence) return oldest!.order > first.order;
    return (
      sameIdentity(this.#identity, identity) && this.#sequencedCount - oldest!.sequencedBefore < rememberedBatchCount
    );
  }

  /** Takes the first waiting batch for the next request: marks it as in flight and assigns its sequence number. Call this only if `mayGo` has returned true. */
  take(identity: ProducerIdentity | null): { readonly batch: ProducerBatch; readonly producer: ProducerFields | null } {
    if (identity !== null && this.onWire.length === 0) this.#settleIdentity(identity);
    const batch = this.waiting.shift()!;
    let at = this.onWire.length;
    while (at > 0 && this.onWire[at - 1]!.order > batch.order) at--;
    this.onWire.splice(at, 0, batch);
    batch.isOnWire = true;
    batch.attempts++;
    if (identity === null || this.#identity === null) return { batch, producer: null };
    if (!batch.hasSequence) {
      batch.baseSequence = this.#sequenceNext;
      batch.sequencedBefore = this.#sequencedCount++;
      this.#sequenceNext = sequencePlus(this.#sequenceNext, batch.recordCount);
    }
    return { batch, producer: { ...this.#identity, baseSequence: batch.baseSequence } };
  }

  /** Call this when the request that contains `batch` has been answered or has failed: the batch is then no longer in flight. */
  leftWire(batch: ProducerBatch): void {
    batch.isOnWire = false;
    const at = this.onWire.indexOf(batch);
    if (at >= 0) this.onWire.splice(at, 1);
  }

  acknowledged(batch: ProducerBatch): void {
    this.#acknowledgedId = this.#identity?.producerId;
    if (batch.hasSequence) this.#sequenceAcknowledged = sequencePlus(batch.baseSequence, batch.recordCount);
  }

  /** Returns a batch to the waiting ones, before all later batches. */
  putBack(batch: ProducerBatch): void {
    let at = 0;
    while (at < this.waiting.length && this.waiting[at]!.order < batch.order) at++;
    this.waiting.splice(at, 0, batch);
  }

  remove(batch: ProducerBatch): void {
    const at = this.waiting.indexOf(batch);
    if (at >= 0) this.waiting.splice(at, 1);
  }

  /**
   * Whether every batch before `batch` has been acknowledged. If so, an out-of-sequence error means that the broker lost records, not that batches were
   * reordered.
   */
  isNextToAcknowledge(batch: ProducerBatch): boolean {
    return batch.baseSequence === this.#sequenceAcknowledged;
  }

  /**
   * Call this when a batch with a sequence has failed for good, or the broker has lost the producer's state: the next batches need new sequences under a new
   * epoch.
   */
  requireRenumbering(): void {
    this.#mustRenumber = true;
  }

  get mustRenumber(): boolean {
    return this.#mustRenumber;
  }

  /** Restarts the sequences at 0 if the identity changed or the partition must renumber. Call this only when no batch is in flight. */
  #settleIdentity(identity: ProducerIdentity): void {
    const isSame = sameIdentity(this.#identity, identity);
    if (isSame && !this.#mustRenumber) return;
    // Some waiting batches may already have sequences of the old epoch, and the broker may already have stored these batches. So they keep their sequences: the
    // broker can then recognize and acknowledge them as repeats. They get new sequences only if this partition must renumber.
    if (!this.#mustRenumber && this.#identity !== null && this.waiting[0]!.hasSequence) return;
    this.#identity = identity;
    this.#mustRenumber = false;
    this.#sequenceNext = 0;
    this.#sequenceAcknowledged = 0;
    for (const batch of this.waiting) batch.baseSequence = -1;
  }
}

function sameIdentity(one: ProducerIdentity | null, other: ProducerIdentity): boolean {
  return one !== null && one.producerId === other.producerId && one.producerEpoch === other.producerEpoch;
}
