// What a consumer hands out: batches, whose records are decoded one by one during iteration, and messages, which are views of the fetched or decompressed
// bytes. Key, value and headers become objects only when they are asked for.
//
// A message's bytes stay valid as long as the message is referenced. The message keeps its whole batch in memory, so copy small values that you keep for long.
import {
  headerCountAt,
  headersAt,
  lastHeaderAt,
  type RecordBatchView,
  RecordCursor,
  type RecordHeader,
  type RecordProblem,
  type TimestampType,
} from "@blumfeld/core/model";
import { loggedOffset } from "../base/logged-offset.ts";
import { CorruptBatchError } from "../log/corrupt-batch.ts";
import { BatchColumns } from "./batch-columns.ts";

/** The name of the method that `console.log` calls to print an object. */
const inspected = Symbol.for("nodejs.util.inspect.custom");
/** The size of the smallest record: one without key, value and headers. */
const recordBytesMin = 7;

/** What all messages of a batch share, stored once. */
export class MessageOrigin {
  readonly topic: string;
  readonly partition: number;
  /** The fetched or decompressed bytes that each message's positions refer to. */
  readonly buffer: Buffer;
  readonly baseOffset: number;
  readonly baseTimestamp: number;
  /** The time when the broker appended the batch, if the records have this time as their timestamp. NaN: each record has its own timestamp. */
  readonly appendTime: number;

  /** `cursor` must already have been opened on the records of the batch. */
  constructor(topic: string, partition: number, cursor: RecordCursor) {
    this.topic = topic;
    this.partition = partition;
    this.buffer = cursor.buffer;
    this.baseOffset = cursor.baseOffset;
    this.baseTimestamp = cursor.baseTimestamp;
    this.appendTime = cursor.appendTime;
  }
}

/**
 * A message. Its fields are one object reference (`#origin`) and small integers, because V8 allocates a heap object for any other number, and a consumer
 * creates millions of messages a second.
 */
export class Message {
  /** Length of the value; -1 for null. */
  readonly valueLength: number;
  /** Length of the key; -1 for null. */
  readonly keyLength: number;
  readonly #origin: MessageOrigin;
  readonly #offsetDelta: number;
  readonly #timestampDelta: number;
  readonly #keyPosition: number;
  readonly #valuePosition: number;

  constructor(origin: MessageOrigin, cursor: RecordCursor) {
    this.valueLength = cursor.valueLength;
    this.keyLength = cursor.keyLength;
    this.#origin = origin;
    this.#offsetDelta = cursor.offsetDelta;
    this.#timestampDelta = cursor.timestampDelta;
    this.#keyPosition = cursor.keyPosition;
    this.#valuePosition = cursor.valuePosition;
  }

  get topic(): string {
    return this.#origin.topic;
  }

  get partition(): number {
    return this.#origin.partition;
  }

  get offset(): number {
    return this.#origin.baseOffset + this.#offsetDelta;
  }

  /** Milliseconds since 1970: the producer's time, or the broker's if the topic has message.timestamp.type=LogAppendTime. */
  get timestamp(): number {
    const { appendTime, baseTimestamp } = this.#origin;
    return Number.isNaN(appendTime) ? baseTimestamp + this.#timestampDelta : appendTime;
  }

  /** Whether `timestamp` is the producer's time or the broker's, by the topic's message.timestamp.type. */
  get timestampType(): TimestampType {
    return Number.isNaN(this.#origin.appendTime) ? "CreateTime" : "LogAppendTime";
  }

  /** The key as a view of the fetched bytes, not a copy. */
  get key(): Buffer | null {
    const { keyLength } = this;
    return keyLength < 0 ? null : this.#origin.buffer.subarray(this.#keyPosition, this.#keyPosition + keyLength);
  }

  /** The value as a view of the fetched bytes, not a copy. */
  get value(): Buffer | null {
    const { valueLength } = this;
    return valueLength < 0
      ? null
      : this.#origin.buffer.subarray(this.#valuePosition, this.#valuePosition + valueLength);
  }

  /** The key as text; faster than `key` followed by `toString`. */
  keyText(): string | null {
    const { keyLength } = this;
    return keyLength < 0
      ? null
      : this.#origin.buffer.toString(undefined, this.#keyPosition, this.#keyPosition + keyLength);
  }

  /** The value as text; faster than `value` followed by `toString`. */
  valueText(): string | null {
    const { valueLength } = this;
    return valueLength < 0
      ? null
      : this.#origin.buffer.toString(undefined, this.#valuePosition, this.#valuePosition + valueLength);
  }

  /** The headers in their order; a name may occur more than once. Values are views, not copies. Decoded again at each use. */
  get headers(): readonly RecordHeader[] {
    return headersAt(this.#origin.buffer, this.#headersAt);
  }

  get headerCount(): number {
    return headerCountAt(this.#origin.buffer, this.#headersAt);
  }

  /** Where the headers begin in the fetched or decompressed bytes: right after the value. */
  get #headersAt(): number {
    return this.#valuePosition + Math.max(this.valueLength, 0);
  }

  /** The value of the last header with this name, like Kafka's `lastHeader`; undefined if there is none. */
  header(name: string): Buffer | null | undefined {
    return lastHeaderAt(this.#origin.buffer, this.#headersAt, name);
  }

  /** For logs: the message's topic, partition, offset and sizes, never its content. */
  toJSON(): object {
    const { keyLength, partition, timestamp, topic, valueLength } = this;
    return { topic, partition, offset: loggedOffset(this), timestamp, keyLength, valueLength };
  }

  /** What `console.log` shows. */
  [inspected](): object {
    return this.toJSON();
  }
}

/** How far the partition's log went when the batch was fetched, and where it began. */
export interface PartitionProgress {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
}

/** A batch as the producer sent it. Its messages are decoded during iteration. */
export class MessageBatch implements Iterable<Message> {
  readonly topic: string;
  readonly partition: number;
  /** The offset of the first message handed out; records of the batch before the consumer's position are skipped. */
  readonly firstOffset: number;
  /** The offset after the batch, where the partition continues. */
  readonly nextOffset: number;
  readonly progress: PartitionProgress;
  readonly view: RecordBatchView;
  /** The decompressed records. `view` has the batch's header. Together they contain everything that `columns()` returns. */
  readonly records: Buffer;

  constructor(
    where: { readonly topic: string; readonly partition: number },
    view: RecordBatchView,
    records: Buffer,
    position: number,
    progress: PartitionProgress,
  ) {
    this.topic = where.topic;
    this.partition = where.partition;
    this.view = view;
    this.records = records;
    this.firstOffset = Math.max(position, view.baseOffset);
    this.nextOffset = view.nextOffset;
    this.progress = progress;
  }

  /** The number of records in the batch. Fewer are handed out if the consumer's position is inside the batch. */
  get recordCount(): number {
    return this.view.recordCount;
  }

  /** The number of offsets from the end of this batch to the high watermark, as of the fetch. */
  get lag(): number {
    return Math.max(0, this.progress.highWatermark - this.nextOffset);
  }

  /** A cursor before the first record, for reading without creating an object per record. The cursor also returns records before `firstOffset`. */
  cursor(): RecordCursor {
    return new RecordCursor().openRecords(this.view, this.records);
  }

  /**
   * Reads the records from `firstOffset` on into arrays with one entry for each record, such as `offsets` and `timestamps`. Throws CLIENT_CORRUPT_BATCH at an
   * invalid record.
   */
  columns(): BatchColumns {
    const cursor = this.cursor();
    // The record count in the batch's header may be wrong. So it is limited by the size of the batch, since each record has a minimum size.
    const countMax = Math.min(this.recordCount, Math.floor(this.records.length / recordBytesMin));
    const columns = new BatchColumns(cursor, this.firstOffset, countMax);
    if (cursor.problem !== null) throw corruptRecord(this, cursor.problem);
    return columns;
  }

  /** Iterates over the messages. */
  [Symbol.iterator](): BatchIterator {
    return new BatchIterator(this);
  }
}

function corruptRecord({ partition, topic, view }: MessageBatch, problem: RecordProblem): CorruptBatchError {
  const place = { topic, partition, offset: view.baseOffset, nextOffset: view.nextOffset };
  return new CorruptBatchError(place, problem.toString(), "CLIENT_CORRUPT_BATCH");
}

/** Iterates over the messages of a batch. */
export class BatchIterator implements IterableIterator<Message> {
  readonly #batch: MessageBatch;
  readonly #cursor: RecordCursor;
  readonly #origin: MessageOrigin;

  constructor(batch: MessageBatch) {
    this.#batch = batch;
    this.#cursor = batch.cursor();
    this.#origin = new MessageOrigin(batch.topic, batch.partition, this.#cursor);
  }

  /** Returns itself, for `for … of`. */
  [Symbol.iterator](): this {
    return this;
  }

  /** The next message; null after the last. Throws CLIENT_CORRUPT_BATCH at an invalid record. */
  nextMessage(): Message | null {
    const cursor = this.#cursor;
    const batch = this.#batch;
    while (cursor.next()) {
      if (cursor.offset >= batch.firstOffset) return new Message(this.#origin, cursor);
    }
    if (cursor.problem !== null) throw corruptRecord(batch, cursor.problem);
    return null;
  }

  /** The next message, for `for … of`. */
  next(): IteratorResult<Message, undefined> {
    const value = this.nextMessage();
    return value === null ? { done: true, value: undefined } : { done: false, value };
  }
}
