// Collects records into batches, one open batch per partition, within `bufferBytes`. Tells the sender which partitions have batches to send.
//
// If the records of a `send` call cannot be put into a batch yet, the call waits. Calls that need a topic's metadata wait in a queue of that topic. Calls that
// need buffer space wait in one queue for all topics. While a record of a topic waits, later records of that topic wait behind it. So a later record never
// overtakes an earlier one of its partition.

import { RecordBatchBuilder, recordBytesMax, recordInputBytes } from "@blumfeld/core/model";
import { synchronous } from "../base/callbacks.ts";
import { packingError } from "../base/compression.ts";
import { produceChannel } from "../base/diagnostics.ts";
import { clientError, KafkaError, ofTopic } from "../base/errors.ts";
import { headerInputs, isBytes, type ProducerRecord } from "../base/records.ts";
import { thrownText } from "../base/thrown.ts";
import type { ClientContext } from "../connection/context.ts";
import { type Metadata, missingTopic, type TopicInfo } from "../connection/metadata.ts";
import { ProducerBatch } from "./batch.ts";
import { BatchBuffers } from "./batch-buffers.ts";
import { type BatchOutcome, Failed, type SendCall } from "./calls.ts";
import type { ResolvedProducerOptions } from "./options.ts";
import { PartitionQueue } from "./partition-queue.ts";
import { hasKey, type PartitionLoad, partitionOf, StickyPartition } from "./partitioner.ts";
import { badPartition, badTimestamp, malformed, tooLarge, topicless, withMessages } from "./record-errors.ts";
import { appendSeries, continuesSeries } from "./series.ts";
import { type AddRecords, type Waiting, WaitingCalls } from "./waiting-calls.ts";

/** What the accumulator reports to the sender. */
export interface AccumulatorListener {
  /** Called when the queue has a batch to send. `isFull`: the batch need not wait for more records. */
  onBatch(queue: PartitionQueue, isFull: boolean): void;
  onExpired(batch: ProducerBatch, queue: PartitionQueue): void;
  /** Called when a record has to wait for buffer space. The sender then sends batches without lingering, so that space becomes free. */
  onPressure(): void;
}

interface TopicState {
  readonly name: string;
  info: TopicInfo | null;
  readonly sticky: StickyPartition;
  roundRobin: number;
  /** The number of partitions with which the last key was placed; 0 before the first. */
  keyedCount: number;
  readonly queues: PartitionQueue[];
  /** Calls that wait for the topic's metadata. */
  readonly waiting: Waiting[];
  isLoading: boolean;
  /**
   * Whether a batch may become larger than `batchBytes` while earlier batches of its partition wait to be sent. False once the broker has refused a batch of
   * this topic as too large.
   */
  mayGrow: boolean;
  /** Compressed size divided by uncompressed size of this topic's batches; 1 until it is known. */
  compressionRatio: number;
}

/**
 * How many batch builders are kept for reuse, which saves creating one for each batch. A builder can be reused once its batch is sealed, that is, has its final
 * bytes: the batch keeps the buffer with these bytes, and the builder gets a new one.
 */
const buildersKeptMax = 64;
/**
 * A batch's limit applies to its compressed size. If its records are expected to fit after compression, their uncompressed size may be up to this many times
 * the limit.
 */
const compressionExpansionMax = 8;
const ratioMargin = 1.05;

export class Accumulator {
  readonly #context: ClientContext;
  readonly #options: ResolvedProducerOptions;
  readonly #metadata: Metadata;
  readonly #listener: AccumulatorListener;
  readonly #topics = new Map<string, TopicState>();
  readonly #calls: WaitingCalls;
  readonly #forRoom: Waiting[] = [];
  readonly #builders: RecordBatchBuilder[] = [];
  readonly #buffers: BatchBuffers;
  readonly #incomplete = new Set<ProducerBatch>();
  readonly #abort = new AbortController();
  #bytesFree: number;
  #lastTopic: TopicState | null = null;
  /** The time of the current call of `add`. Its records get this timestamp if they have none of their own. NaN: the clock has to be read first. */
  #nowMs = Number.NaN;
  /** The error for every new record: the producer is closed, or the compression codec is not available. Null while records are accepted. */
  #closed: KafkaError | null;

  constructor(
    context: ClientContext,
    options: ResolvedProducerOptions,
    metadata: Metadata,
    listener: AccumulatorListener,
  ) {
    this.#context = context;
    this.#options = options;
    this.#metadata = metadata;
    this.#listener = listener;
    this.#calls = new WaitingCalls(context.deadlines, options.blockMsMax);
    this.#bytesFree = options.bufferBytes;
    this.#buffers = new BatchBuffers(context.deadlines, () => {
      this.#builders.length = 0;
    });
    this.#closed = packingError(options.codec);
    metadata.onUpdate(() => {
      for (const topic of this.#topics.values()) topic.info = metadata.topic(topic.name) ?? null;
    });
  }

  /** How many bytes of the buffer are in use. */
  get bufferedBytes(): number {
    return this.#options.bufferBytes - this.#bytesFree;
  }

  /** Whether calls wait for metadata or buffer space. */
  get hasWaiting(): boolean {
    return !this.#calls.isEmpty;
  }

  /** Whether a call waits for buffer space. Batches should then not linger. */
  get isFull(): boolean {
    return this.#forRoom.length > 0;
  }

  get incomplete(): ReadonlySet<ProducerBatch> {
    return this.#incomplete;
  }

  /** Puts records into batches or queues them. An invalid record fails through `call`, not by an exception. */
  add(records: readonly ProducerRecord[], call: SendCall): void {
    this.#nowMs = this.#context.clock.wallMs();
    for (let index = 0; index < records.length;) index += this.#addFrom(records, index, records.length, call);
    this.#nowMs = Number.NaN;
  }

  addSingle(record: ProducerRecord, call: SendCall): void {
    this.#addFrom([record], 0, 1, call);
  }

  /** Resolves when no call waits for metadata or buffer space any more: all their records have been put into batches or refused. */
  admitted(): Promise<void> {
    return this.#calls.admitted();
  }

  /**
   * Call this before you encode records. `admitted` then also waits for these records, although no queue has them yet. Call the returned function when the
   * records are encoded.
   */
  hold(): () => void {
    return this.#calls.hold();
  }

  /** Releases the buffer space of a batch, and settles the promises of the `send` calls whose records are in it. */
  finish(batch: ProducerBatch, outcome: BatchOutcome): void {
    if (produceChannel.hasSubscribers && !batch.isDone) this.#publish(batch, outcome);
    batch.finish(outcome);
    this.release(batch);
  }

  /**
   * Like `finish`, for a batch that the broker has acknowledged. Its buffer is then used for other batches. No socket reads the buffer any more: each request
   * with this batch was answered, or its connection was closed.
   */
  delivered(batch: ProducerBatch, outcome: BatchOutcome): void {
    this.finish(batch, outcome);
    this.#buffers.give(batch.bytes);
  }

  release(batch: ProducerBatch): void {
    if (!this.#incomplete.delete(batch)) return;
    this.#bytesFree += batch.reservedBytes;
    if (this.#forRoom.length > 0) this.#admitForRoom();
  }

  /** Call this after a batch has been sealed. Keeps the builder for reuse, and frees the buffer space that compression saved. */
  sealed(batch: ProducerBatch, builder: RecordBatchBuilder | null): void {
    if (builder === null) return;
    if (this.#builders.length < buildersKeptMax) this.#builders.push(builder);
    const actual = Math.max(batch.sizeBytes, 1);
    if (actual < batch.reservedBytes) {
      this.#bytesFree += batch.reservedBytes - actual;
      batch.reservedBytes = actual;
    }
    if (this.#options.codec === null) return;
    const topic = this.#topics.get(batch.topic)!;
    const ratio = batch.sizeBytes / Math.max(1, batch.uncompressedBytes);
    // The compression ratio predicts how large the next batches will be. A worse ratio is used at once, a better one only gradually: if a batch turns out
    // larger than expected and the broker refuses it, that costs a round trip.
    topic.compressionRatio = ratio > topic.compressionRatio ? ratio : topic.compressionRatio * 0.9 + ratio * 0.1;
  }

  /** Call this when a batch was split into two halves. The accumulator then waits for the halves instead of the batch. */
  replaced(batch: ProducerBatch, halves: readonly ProducerBatch[]): void {
    if (!this.#incomplete.delete(batch)) return;
    for (const half of halves) this.#incomplete.add(half);
    const topic = this.#topics.get(batch.topic)!;
    topic.compressionRatio = 1;
    topic.mayGrow = false;
  }

  /** Removes the call's records that are not in a batch yet, and fails them with `error`. */
  withdraw(call: SendCall, error: KafkaError): void {
    for (const line of [this.#forRoom, ...[...this.#topics.values()].map(({ waiting }) => waiting)]) {
      for (const entry of line.filter((one) => one.call === call)) {
        line.splice(line.indexOf(entry), 1);
        this.#calls.refuse(entry, error);
      }
    }
    this.#admitForRoom();
  }

  /** Fails every record that is not in a request in flight. Returns the batches that failed. */
  failUnsent(error: KafkaError): ProducerBatch[] {
    const waiting = [...this.#forRoom.splice(0)];
    const batches: ProducerBatch[] = [];
    for (const topic of this.#topics.values()) {
      waiting.push(...topic.waiting.splice(0));
      for (const queue of topic.queues) batches.push(...(queue?.waiting.splice(0) ?? []));
    }
    for (const entry of waiting) this.#calls.refuse(entry, error);
    for (const batch of batches) this.finish(batch, new Failed(error));
    return batches;
  }

  /** Fails every waiting record and every later call. */
  close(error: KafkaError): void {
    this.#closed = error;
    this.#abort.abort(error);
    const waiting = [...this.#forRoom.splice(0)];
    for (const topic of this.#topics.values()) waiting.push(...topic.waiting.splice(0));
    for (const entry of waiting) this.#calls.refuse(entry, error);
    for (const batch of [...this.#incomplete]) this.finish(batch, new Failed(error));
  }

  #publish(
    { attempts, createdMs, partition, recordCount, sizeBytes, topic }: ProducerBatch,
    outcome: BatchOutcome,
  ): void {
    const { clock, options } = this.#context;
    produceChannel.publish({
      clientId: options.clientId,
      topic,
      partition,
      recordCount,
      bytes: sizeBytes,
      attempts,
      durationMs: clock.monotonicMs() - createdMs,
      error: outcome instanceof Failed ? outcome.error : null,
    });
  }

  /** Adds, queues or refuses the record at `index`. Records after it, up to `end`, may be added with it. Returns how many records were dealt with. */
  #addFrom(records: readonly ProducerRecord[], index: number, end: number, call: SendCall): number {
    const record = records[index]!;
    if (this.#closed !== null || typeof record?.topic !== "string" || record.topic === "") {
      call.failRecord(index, this.#closed ?? topicless(record));
      return 1;
    }
    const topic = this.#lastTopic?.name === record.topic ? this.#lastTopic : this.#topicOf(record.topic);
    this.#lastTopic = topic;
    if (topic.info === null || topic.waiting.length > 0) {
      this.#waitForTopic(topic, records, index, call);
      return 1;
    }
    const count = this.#forRoom.length > 0 ? 0 : this.#tryAppend(topic, records, index, end, call);
    if (count > 0) return count;
    this.#waitForRoom(topic, records, index, call);
    return 1;
  }

  #waitForRoom(topic: TopicState, records: readonly ProducerRecord[], index: number, call: SendCall): void {
    this.#calls.enqueue(this.#forRoom, records, index, call, () =>
      clientError(
        "CLIENT_BUFFER_FULL",
        `there was no room for a record of topic ${topic.name} within ${this.#options.blockMsMax} ms: ` +
          ([...this.#topics.values()].some((each) => this.#isGrowing(each))
            ? "a topic has got more partitions, and its earlier records are not acknowledged yet"
            : `${this.bufferedBytes} of bufferBytes=${this.#options.bufferBytes} are in use`),
      ),
    );
    this.#listener.onPressure();
    // The sender may have failed every batch just before the record began to wait. No later release would then admit the record.
    if (this.bufferedBytes === 0) this.#admitForRoom();
  }

  /**
   * Puts the record at `index` into a batch, with the records before `end` that continue its series, or refuses it if it is invalid. Returns how many records
   * were dealt with: 0 if the buffer has no space, or if the record has to wait for earlier batches.
   */
  #tryAppend(
    topic: TopicState,
    records: readonly ProducerRecord[],
    index: number,
    end: number,
    call: SendCall,
  ): number {
    const record = records[index]!;
    const key = record.key ?? null;
    const value = record.value ?? null;
    const headers = headerInputs(record.headers);
    if (!isBytes(key) || !isBytes(value) || headers === null) {
      call.failRecord(index, malformed(topic.name, !isBytes(key) ? "key" : !isBytes(value) ? "value" : "headers"));
      return 1;
    }
    if (record.value === undefined && "messages" in record) {
      call.failRecord(index, withMessages(topic.name));
      return 1;
    }
    // Measuring a string reads all of it, so it is done only once.
    const keyBytes = recordInputBytes(key);
    const valueBytes = recordInputBytes(value);
    const bytes = recordBytesMax(key, value, headers, keyBytes, valueBytes);
    if (bytes > this.#options.requestBytesMax || bytes > this.#options.bufferBytes) {
      call.failRecord(index, tooLarge(record.topic, bytes, this.#options));
      return 1;
    }
    const timestamp = record.timestamp ?? (Number.isNaN(this.#nowMs) ? this.#context.clock.wallMs() : this.#nowMs);
    const isSticky = record.partition === undefined && !hasKey(record.key);
    if (!isSticky && record.partition === undefined) {
      if (this.#isGrowing(topic)) return 0;
      topic.keyedCount = topic.info!.partitions.length;
    }
    let partition: number | null;
    try {
      partition = this.#partitionOf(topic, record);
    } catch (error) {
      const message = `the partitioner failed for a record of topic ${topic.name}: ${thrownText(error)}`;
      call.failRecord(index, clientError("CLIENT_INVALID_ARGUMENT", message, error));
      return 1;
    }
    const isTimestampValid = Number.isSafeInteger(timestamp) && timestamp >= 0;
    if (partition === null || !isTimestampValid) {
      call.failRecord(index, isTimestampValid ? badPartition(topic.info!, record) : badTimestamp(timestamp));
      return 1;
    }
    const queue = this.#queueOf(topic, partition);
    queue.topicId = topic.info!.id;
    let batch = queue.open;
    let isFull = false;
    if (batch !== null && !this.#fits(topic, queue, batch, bytes)) {
      batch.isClosed = true;
      batch = null;
      isFull = true;
    }
    if (batch === null) {
      const reserve = Math.max(this.#options.batchBytes, bytes);
      if (reserve > this.#bytesFree && this.bufferedBytes > 0) {
        if (isFull) this.#listener.onBatch(queue, true);
        return 0;
      }
      batch = this.#openBatch(queue, reserve);
    }
    batch.append(timestamp, key, keyBytes, value, valueBytes, headers, call, index);
    const delta = batch.recordCount;
    this.#accountFor(batch);
    if (isSticky) topic.sticky.added(bytes, isFull);
    this.#listener.onBatch(queue, isFull || batch.uncompressedBytes >= this.#options.batchBytes);
    if (index + 1 === end) return 1;
    const isPartitionKept = isSticky ? this.#options.partitioner === "default" : record.partition !== undefined;
    if (!isPartitionKept || !continuesSeries(record, records[index + 1])) return 1;
    return 1 + this.#appendSeries(topic, queue, batch, delta, records, index, end, call, timestamp);
  }

  /** Appends the records that continue the series of `records[index]`, which has just been put into `batch` before `delta`. Returns how many they are. */
  #appendSeries(
    topic: TopicState,
    queue: PartitionQueue,
    batch: ProducerBatch,
    delta: number,
    records: readonly ProducerRecord[],
    index: number,
    end: number,
    call: SendCall,
    timestamp: number,
  ): number {
    // The sender may have failed the batch at once, because its partition no longer exists.
    if (queue.open !== batch) return 0;
    const { batchBytes, bufferBytes } = this.#options;
    const batchBytesMax = Math.min(
      this.#batchBytesMax(topic, queue),
      batch.reservedBytes + this.#bytesFree,
      bufferBytes,
    );
    // A batch that will be compressed may be past this size. `#fits` then decides about each record.
    if (batch.uncompressedBytes >= batchBytesMax) return 0;
    const isSticky = records[index]!.partition === undefined;
    const stickyBytesLeft = isSticky ? topic.sticky.bytesLeft : bufferBytes;
    const { bytes, count } = appendSeries(batch, records, index, { delta, end, batchBytesMax, stickyBytesLeft });
    if (count === 0) return 0;
    batch.place(call, delta, index + 1, count, timestamp);
    this.#accountFor(batch);
    if (isSticky) topic.sticky.added(bytes, false);
    this.#listener.onBatch(queue, batch.uncompressedBytes >= batchBytes);
    return count;
  }

  #openBatch(queue: PartitionQueue, reserve: number): ProducerBatch {
    this.#metadata.touch(queue.topic);
    const { batchBytes } = this.#options;
    const builder =
      this.#builders.pop() ?? new RecordBatchBuilder({ bytesInitial: batchBytes, allocate: this.#buffers.allocate });
    const now = this.#context.clock.monotonicMs();
    const batch = new ProducerBatch({ ...place(queue), order: queue.nextOrder() }, builder, now, reserve);
    this.#bytesFree -= reserve;
    this.#incomplete.add(batch);
    queue.waiting.push(batch);
    batch.expiry = this.#context.deadlines.after(this.#options.deliveryTimeoutMs, () => {
      if (!batch.isDone) this.#listener.onExpired(batch, queue);
    });
    return batch;
  }

  /** The size up to which the queue's open batch may grow. */
  #batchBytesMax(topic: TopicState, queue: PartitionQueue): number {
    const { batchBytes, batchBytesBacklogged } = this.#options;
    return queue.waiting.length > 1 && topic.mayGrow ? batchBytesBacklogged : batchBytes;
  }

  #fits(topic: TopicState, queue: PartitionQueue, batch: ProducerBatch, bytes: number): boolean {
    const { batchBytes, codec } = this.#options;
    const after = batch.uncompressedBytes + bytes;
    if (after <= batchBytes) return true;
    // A batch has reserved some buffer space from the beginning. It may grow beyond that only if the buffer still has free space.
    if (after > batch.reservedBytes && this.#bytesFree <= 0) return false;
    const limit = this.#batchBytesMax(topic, queue);
    if (after <= limit) return true;
    if (codec === null || after > limit * compressionExpansionMax) return false;
    return after * Math.min(1, topic.compressionRatio * ratioMargin) <= limit;
  }

  /**
   * Reserves more buffer space for a batch that has grown beyond its reservation. It gets the space even if the buffer has less left, so one batch may exceed
   * the buffer's limit.
   */
  #accountFor(batch: ProducerBatch): void {
    const more = batch.uncompressedBytes - batch.reservedBytes;
    if (more <= 0) return;
    batch.reservedBytes += more;
    this.#bytesFree -= more;
  }

  /** Whether a key's next record could overtake an unacknowledged one, because the key may have a new partition. */
  #isGrowing({ info, keyedCount, name }: TopicState): boolean {
    if (keyedCount === 0 || info === null || info.partitions.length <= keyedCount) return false;
    for (const batch of this.#incomplete) if (batch.topic === name) return true;
    return false;
  }

  #partitionOf(topic: TopicState, record: ProducerRecord): number | null {
    const count = topic.info!.partitions.length;
    if (record.partition !== undefined) {
      return Number.isInteger(record.partition) && record.partition >= 0 && record.partition < count
        ? record.partition
        : null;
    }
    const { partitioner } = this.#options;
    if (typeof partitioner === "function") {
      const chosen = synchronous("the partitioner", partitioner(record, count));
      if (chosen !== null) return Number.isInteger(chosen) && chosen >= 0 && chosen < count ? chosen : null;
    } else if (partitioner === "round-robin") return topic.roundRobin++ % count;
    if (hasKey(record.key)) return partitionOf(record.key, count);
    const current = topic.sticky.current(count);
    return current >= 0 ? current : topic.sticky.choose(count, (partition) => this.#loadOf(topic, partition));
  }

  #loadOf(topic: TopicState, partition: number): PartitionLoad {
    const leaderId = topic.info!.partitions[partition]?.leaderId ?? -1;
    const { preferredRack } = this.#options;
    return {
      hasLeader: leaderId >= 0,
      isNear: preferredRack !== null && this.#metadata.brokers.get(leaderId)?.rack === preferredRack,
      queueLength: topic.queues[partition]?.waiting.length ?? 0,
    };
  }

  #queueOf(topic: TopicState, partition: number): PartitionQueue {
    topic.queues[partition] ??= new PartitionQueue(topic.name, partition);
    return topic.queues[partition];
  }

  #topicOf(name: string): TopicState {
    const known = this.#topics.get(name);
    if (known !== undefined) return known;
    const { batchBytes, partitionerAdaptive } = this.#options;
    const topic: TopicState = {
      name,
      info: this.#metadata.topic(name) ?? null,
      sticky: new StickyPartition(this.#context.random, batchBytes, partitionerAdaptive),
      roundRobin: this.#context.random.uint32() % 1024,
      keyedCount: 0,
      queues: [],
      waiting: [],
      isLoading: false,
      mayGrow: true,
      compressionRatio: 1,
    };
    this.#topics.set(name, topic);
    return topic;
  }

  #waitForTopic(topic: TopicState, records: readonly ProducerRecord[], index: number, call: SendCall): void {
    this.#calls.enqueue(topic.waiting, records, index, call, () =>
      missingTopic(topic.name, this.#metadata.refusal(topic.name) ?? this.#metadata.lastFailure),
    );
    if (!topic.isLoading) void this.#loadTopic(topic);
  }

  async #loadTopic(topic: TopicState): Promise<void> {
    topic.isLoading = true;
    const deadlineMs = this.#context.clock.monotonicMs() + this.#options.blockMsMax;
    try {
      topic.info = await this.#metadata.waitForTopic(topic.name, deadlineMs, this.#abort.signal);
    } catch (error) {
      const refusal = error instanceof KafkaError ? error : clientError("CLIENT_TIMEOUT", thrownText(error), error);
      for (const entry of topic.waiting.splice(0)) this.#calls.refuse(entry, ofTopic(refusal, topic.name));
    }
    topic.isLoading = false;
    if (this.#closed !== null) return;
    this.#calls.drain(topic.waiting, (records, index, end, call) => this.#addFrom(records, index, end, call));
  }

  #admitForRoom(): void {
    this.#calls.admit(this.#forRoom, this.#addWaiting);
  }

  readonly #addWaiting: AddRecords = (records, index, end, call) => {
    const topic = this.#topicOf(records[index]!.topic);
    if (topic.info !== null && topic.waiting.length === 0) return this.#tryAppend(topic, records, index, end, call);
    this.#waitForTopic(topic, records, index, call);
    return 1;
  };
}

function place(queue: PartitionQueue): { topic: string; partition: number } {
  return { topic: queue.topic, partition: queue.partition };
}
