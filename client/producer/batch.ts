// One batch of one partition: it collects records, then holds the sealed bytes until they are acknowledged. Keeps track of the calls that wait for it.
//
//   open → sealed: taken to be sent     sealed → in flight → sealed: an error that is retried     any → done: the calls are settled
//
// While a request is in flight the connection uses the batch's bytes. A batch that expires then settles its calls at once, but keeps its memory until the
// request ends, because the socket may still read it.
import type { TimerHandle } from "@blumfeld/core/base";
import { assert } from "@blumfeld/core/base";
import { batchRecordsBytes, type Codec, DecompressionProblem } from "@blumfeld/core/compression";
import {
  type BatchCompressor,
  batchSetProducer,
  iterateRecords,
  type ProducerFields,
  RecordBatchBuilder,
  RecordBatchView,
  type RecordBytes,
  type RecordHeaderInput,
} from "@blumfeld/core/model";
import { type BatchOutcome, Joined, type Run, type SendCall } from "./calls.ts";

export interface SealOptions {
  readonly codec: Codec | null;
  /** Batches of at least this size are compressed on the thread pool. */
  readonly compressedAsyncBytesMin: number;
  readonly compressionLevel: number | undefined;
  readonly isTransactional: boolean;
}

export class ProducerBatch {
  readonly topic: string;
  readonly partition: number;
  /** The batch's place in the order of its partition. Sequence numbers are assigned in this order. */
  readonly order: number;
  readonly createdMs: number;
  reservedBytes: number;
  recordCount = 0;
  /** How often the batch was sent. */
  attempts = 0;
  /** What the broker said about its disk, if that is why it refused the last attempt. A timeout alone would hide a full disk. */
  storageProblem: string | null = null;
  /** If the batch has to be retried, it is not sent before this time. */
  notBeforeMs = 0;
  /** Whether the batch accepts no more records. */
  isClosed = false;
  isOnWire = false;
  /** Whether the batch is finished: the `send` calls of its records have been resolved or rejected. */
  isDone = false;
  baseSequence = -1;
  /** How many batches of the partition had got a sequence number before this one did. */
  sequencedBefore = 0;
  splitDepth = 0;
  expiry: TimerHandle | null = null;
  #builder: RecordBatchBuilder | null;
  #bytes: Buffer | null = null;
  #uncompressedBytes = 0;
  #runs: Run[] = [];
  #last: Run | null = null;
  /** The records as compressed by the thread pool. Undefined: not tried yet; null: compression failed. */
  #compressed: Uint8Array | null | undefined;
  /** Whether the thread pool is compressing the batch. Meanwhile the batch can neither be sent nor take records. */
  isPacking = false;
  #onDone: ((outcome: BatchOutcome) => void)[] = [];

  constructor(
    where: { readonly topic: string; readonly partition: number; readonly order: number },
    builder: RecordBatchBuilder | null,
    createdMs: number,
    reservedBytes: number,
  ) {
    this.topic = where.topic;
    this.partition = where.partition;
    this.order = where.order;
    this.#builder = builder;
    this.createdMs = createdMs;
    this.reservedBytes = reservedBytes;
  }

  get hasSequence(): boolean {
    return this.baseSequence >= 0;
  }

  /** The size of the batch before compression, with its header. */
  get uncompressedBytes(): number {
    return this.#builder?.sizeBytes ?? this.#uncompressedBytes;
  }

  /** The batch's size in a request; an upper bound until the batch is sealed. */
  get sizeBytes(): number {
    return this.#bytes?.length ?? this.uncompressedBytes;
  }

  append(
    timestamp: number,
    key: RecordBytes,
    keyBytes: number,
    value: RecordBytes,
    valueBytes: number,
    headers: readonly RecordHeaderInput[],
    call: SendCall,
    index: number,
  ): void {
    this.#builder!.append(timestamp, key, value, headers, keyBytes, valueBytes);
    this.place(call, this.recordCount++, index, 1, timestamp);
  }

  /** Adds a record like the builder's `appendAlike`, and returns the batch's new size. Call `place` after the last of such records. */
  appendAlike(key: RecordBytes, keyBytes: number, value: RecordBytes, valueBytes: number): number {
    const bytes = this.#builder!.appendAlike(key, keyBytes, value, valueBytes);
    this.recordCount++;
    return bytes;
  }

  /** Notes that the batch's `count` records from `delta` on are those of `call` from `index` on, so that the call gets their results. */
  place(call: SendCall, delta: number, index: number, count: number, timestamp: number): void {
    const run = call.place(this.#last, delta, index, timestamp, count);
    if (run === this.#last) return;
    this.#runs.push(run);
    // Only a run that ends with the batch's last record can be continued.
    this.#last = delta + count === this.recordCount ? run : null;
  }

  /** Whether the batch is so large that compressing it on the event loop would block the loop for too long. */
  shouldPack({ codec, compressedAsyncBytesMin }: SealOptions): boolean {
    if (codec === null || this.#builder === null || this.#compressed !== undefined) return false;
    return this.uncompressedBytes >= compressedAsyncBytesMin;
  }

  /** Compresses the records on the thread pool, so that `seal` need not compress them on the event loop. Never rejects. */
  async pack({ codec, compressionLevel }: SealOptions): Promise<void> {
    this.isClosed = true;
    this.isPacking = true;
    try {
      this.#compressed = await codec!.compressAsync(this.#builder!.recordsBytes, compressionLevel);
    } catch {
      // This attempt on the thread pool has failed. `seal` compresses the records again on the event loop, and reports the error if that fails too.
      this.#compressed = null;
    }
    this.isPacking = false;
  }

  /**
   * Closes the batch and writes the producer's id, epoch and sequence into its bytes. Returns the batch's builder, which can now be reused, or null if the
   * batch was already sealed.
   */
  seal(options: SealOptions, producer: ProducerFields | null): RecordBatchBuilder | null {
    this.isClosed = true;
    const builder = this.#builder;
    if (builder === null) {
      if (producer !== null && producer.baseSequence !== this.#stampedSequence(producer)) this.#stamp(producer);
      return null;
    }
    this.#uncompressedBytes = builder.sizeBytes;
    this.#bytes = builder.build({
      compressor: this.#compressor(options.codec),
      level: options.compressionLevel,
      transactional: options.isTransactional,
      producerId: producer?.producerId,
      producerEpoch: producer?.producerEpoch,
      baseSequence: producer?.baseSequence,
    });
    this.#builder = null;
    this.#compressed = undefined;
    return builder;
  }

  #compressor(codec: Codec | null): BatchCompressor | undefined {
    const compressed = this.#compressed;
    return codec === null || compressed == null ? (codec ?? undefined) : { id: codec.id, compress: () => compressed };
  }

  get bytes(): Buffer {
    assert(this.#bytes !== null, "a batch is closed before it is sent");
    return this.#bytes;
  }

  /** Calls back when the batch's outcome is known. */
  whenDone(callback: (outcome: BatchOutcome) => void): void {
    this.#onDone.push(callback);
  }

  /** Reports the outcome to every `send` call that waits for this batch. Has no effect if the batch is already finished. */
  finish(outcome: BatchOutcome): void {
    if (this.isDone) return;
    this.isDone = true;
    this.expiry?.cancel();
    const runs = this.#runs;
    this.#runs = [];
    this.#last = null;
    for (const run of runs) run.settle(outcome);
    for (const callback of this.#onDone) callback(outcome);
    this.#onDone = [];
  }

  /**
   * Splits a batch that the broker has refused as too large into two with the same records and sequence numbers. This batch is done when both halves are.
   * Returns null for a single record, or if the batch's own bytes cannot be decompressed.
   */
  split(options: SealOptions): [ProducerBatch, ProducerBatch] | null {
    if (this.recordCount < 2 || this.#bytes === null) return null;
    const view = new RecordBatchView(this.#bytes);
    const records = batchRecordsBytes(view, { outputBytesMax: this.#uncompressedBytes });
    if (records instanceof DecompressionProblem) return null;
    const firstCount = Math.ceil(this.recordCount / 2);
    const builders = [new RecordBatchBuilder(), new RecordBatchBuilder()] as const;
    let index = 0;
    for (const record of iterateRecords(view, records)) {
      builders[index++ < firstCount ? 0 : 1].append(record.timestamp, record.key, record.value, record.headers);
    }
    const half = (builder: RecordBatchBuilder, order: number, reservedBytes: number): ProducerBatch => {
      const batch = new ProducerBatch({ ...this, order }, builder, this.createdMs, reservedBytes);
      batch.recordCount = builder.recordCount;
      batch.attempts = this.attempts;
      batch.splitDepth = this.splitDepth + 1;
      batch.sequencedBefore = this.sequencedBefore;
      batch.seal(options, null);
      return batch;
    };
    const firstReserved = Math.ceil(this.reservedBytes / 2);
    const first = half(builders[0], this.order, firstReserved);
    // The order of an unsplit batch is an integer, and each split adds a smaller fraction. So even after repeated splits, the halves come before the next
    // batch.
    const secondOrder = this.order + 2 ** -(this.splitDepth + 1);
    const second = half(builders[1], secondOrder, this.reservedBytes - firstReserved);
    if (this.hasSequence) {
      first.baseSequence = this.baseSequence;
      second.baseSequence = this.baseSequence + firstCount;
    }
    const outcomes: (BatchOutcome | null)[] = [null, null];
    const reported = (at: number, outcome: BatchOutcome): void => {
      outcomes[at] = outcome;
      const [one, other] = outcomes;
      if (one != null && other != null) this.finish(new Joined(one, firstCount, other));
    };
    first.whenDone((outcome) => reported(0, outcome));
    second.whenDone((outcome) => reported(1, outcome));
    return [first, second];
  }

  #stampedSequence(producer: ProducerFields): number {
    const view = new RecordBatchView(this.#bytes!);
    const same = view.producerId === producer.producerId && view.producerEpoch === producer.producerEpoch;
    return same ? view.baseSequence : -2;
  }

  #stamp(producer: ProducerFields): void {
    batchSetProducer(this.#bytes!, 0, producer);
  }
}
