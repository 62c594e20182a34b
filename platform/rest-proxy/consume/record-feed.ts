// Returns a consumer's records one by one, and remembers which was the last. So a read can end in the middle of a batch, and only the offsets of returned
// records are committed. Only one read may run at a time.
import type { CommittedOffset, Consumer, MessageBatch, RebalanceListener, TopicPartitionInput } from "@blumfeld/client";
import type { RecordCursor } from "@blumfeld/core/model";

const keyOf = ({ partition, topic }: TopicPartitionInput): string => `${topic}-${partition}`;

/** A batch of which some records have not been returned yet. */
class OpenBatch {
  readonly batch: MessageBatch;
  readonly cursor: RecordCursor;

  constructor(batch: MessageBatch) {
    this.batch = batch;
    this.cursor = batch.cursor();
  }

  /** Moves to the next record of the batch. Returns false if there is none. */
  next(): boolean {
    while (this.cursor.next()) if (this.cursor.offset >= this.batch.firstOffset) return true;
    const { problem } = this.cursor;
    if (problem === null) return false;
    const { partition, topic } = this.batch;
    throw new Error(`${topic}-${partition} has a damaged record after offset ${this.cursor.offset}: ${problem}`);
  }
}

export class RecordFeed {
  readonly consumer: Consumer;
  #open: OpenBatch | null = null;
  /** Whether `peek` has returned the current record of the open batch, and `take` was not called for it yet. */
  #isHeld = false;
  /** The offset after the last record that was taken from the batch that is being read. */
  #openNext = 0;
  /** True if `#begun` already has the offset at which the current read began in the partition of this batch. This saves a lookup for each record. */
  #isNoted = false;
  /** For each partition from which the current read has taken records: the offset at which the read began there. */
  readonly #begun = new Map<string, CommittedOffset>();
  /** The read that is in progress. */
  #read: { readonly stop: () => void; readonly onEnd: (() => void)[] } | null = null;

  constructor(consumer: Consumer) {
    this.consumer = consumer;
  }

  /**
   * The offsets to commit: for each partition the one after the last record that was handed out, or where reading will begin. The records of a read that is
   * in progress do not count, because its client may never get them.
   */
  positions(): CommittedOffset[] {
    const open = this.#open?.batch;
    return this.consumer.positions().map((place) => {
      const isOpen = open !== undefined && keyOf(place) === keyOf(open);
      // The consumer's own position is after the whole batch, although some of its records may not be handed out yet.
      const reached = isOpen ? { topic: place.topic, partition: place.partition, offset: this.#openNext } : place;
      return this.#begun.get(keyOf(place)) ?? reached;
    });
  }

  /** Call this when a read begins, and `end` when it is over. `stop` makes the read end without waiting for further records. */
  begin(stop: () => void): void {
    this.#read = { stop, onEnd: [] };
    this.#isNoted = false;
  }

  /** `isDelivered`: whether the whole answer was passed to the connection. If not, the feed goes back to where it was at `begin`, for the next read. */
  end(isDelivered: boolean): void {
    const begun = [...this.#begun.values()];
    const onEnd = this.#read?.onEnd ?? [];
    this.#begun.clear();
    this.#read = null;
    for (const tell of onEnd) tell();
    if (isDelivered) return;
    const assigned = new Set(this.consumer.assignment().map(keyOf));
    for (const place of begun) if (assigned.has(keyOf(place))) this.seek(place, place.offset);
  }

  /** If a read is in progress that has taken records, makes it end without waiting for more, and resolves when it is over. */
  finishRead(): Promise<void> {
    const read = this.#read;
    if (read === null || this.#begun.size === 0) return Promise.resolve();
    read.stop();
    return new Promise((resolve) => read.onEnd.push(resolve));
  }

  /** Returns the next record if it is already fetched, or else null. The record counts as handed out once `take` is called. */
  peek(): RecordCursor | null {
    if (this.#open === null) return null;
    if (!this.#isHeld && !this.#open.next()) {
      this.#open = null;
      return null;
    }
    this.#isHeld = true;
    return this.#open.cursor;
  }

  /** The topic and partition of the record that `peek` has returned. */
  get place(): TopicPartitionInput {
    return this.#open!.batch;
  }

  take(): void {
    // The consumer has lost the partition while the record was being written into the response.
    if (this.#open === null) return;
    const { batch, cursor } = this.#open;
    if (!this.#isNoted) {
      const { partition, topic } = batch;
      const key = keyOf(batch);
      if (!this.#begun.has(key)) this.#begun.set(key, { topic, partition, offset: cursor.offset });
      this.#isNoted = true;
    }
    this.#isHeld = false;
    this.#openNext = cursor.offset + 1;
  }

  /** Waits for more records. Rejects with the signal's reason when it aborts, and with errors of the consumer. */
  async more(signal: AbortSignal): Promise<void> {
    const next = await this.consumer.batches({ signal }).next();
    if (next.done === true) throw new Error("the consumer is closed");
    this.#open = new OpenBatch(next.value);
    this.#openNext = next.value.firstOffset;
    this.#isHeld = false;
    this.#isNoted = false;
  }

  /** Subscribes the consumer to these topics. If the open batch is of another topic, its records that were not handed out count as not read. */
  subscribe(topics: readonly string[], listener: RebalanceListener): void {
    const open = this.#open?.batch;
    if (open !== undefined && !topics.includes(open.topic)) this.seek(open, this.#openNext);
    this.consumer.subscribe(topics, listener);
  }

  /** Assigns these partitions to the consumer. Drops the open batch if its partition is not among them. */
  assign(partitions: readonly TopicPartitionInput[]): void {
    const kept = new Set(partitions.map(keyOf));
    this.forget(this.consumer.assignment().filter((where) => !kept.has(keyOf(where))));
    this.consumer.assign(partitions);
  }

  seek(where: TopicPartitionInput, offset: number): void {
    this.forget([where]);
    this.consumer.seek(where, offset);
  }

  /** For these partitions, drops the open batch and forgets where the current read began. Their positions were changed, or another member has them now. */
  forget(partitions: readonly TopicPartitionInput[]): void {
    const open = this.#open?.batch;
    if (open !== undefined && partitions.some((where) => keyOf(where) === keyOf(open))) this.#open = null;
    for (const where of partitions) this.#begun.delete(keyOf(where));
  }

  /** Drops records that were fetched and not handed out, so that an idle consumer needs no memory for them. They are fetched again. */
  dropFetched(): void {
    for (const { leaderEpoch, offset, partition, topic } of this.positions())
      this.consumer.seek({ topic, partition }, offset, leaderEpoch === undefined ? {} : { leaderEpoch });
    this.#open = null;
  }
}
