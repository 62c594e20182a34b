// One assigned partition: its position, the fetched records that are not handed out yet, and their decoding. The fetcher sends the requests and adds the
// records that it gets; the consumer takes them.
//
// `position` is the next offset to hand out. `fetchOffset` is the next offset to fetch, ahead of `position` by the buffered records. Each seek raises
// `generation`, and answers to fetches of an older generation are dropped.

import type { Uuid } from "@blumfeld/core/base";
import { batchRecordsBytes, DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import {
  batchAt,
  batchIsGivenUp,
  fetchedOrder,
  isEpochAboveNext,
  misplacedReason,
  type RecordBatchView,
  storedDamage,
  storedNextOffset,
  wholeSizeAt,
} from "@blumfeld/core/model";
import type { ClientFacts } from "../base/client-facts.ts";
import { missingCodecError } from "../base/compression.ts";
import type { KafkaError } from "../base/errors.ts";
import { type AbortedTransaction, AbortedTransactions } from "../log/aborted-transactions.ts";
import { CorruptBatchError } from "../log/corrupt-batch.ts";
import { EpochTrail } from "./epoch-trail.ts";
import { type BatchIterator, type Message, MessageBatch, type PartitionProgress } from "./message.ts";
import { OffsetTracker } from "./offset-tracker.ts";
import type { GivenUpOffsets, LostPosition } from "./position-gap.ts";

/** Where to continue. `beforeEnd`: this many offsets before the end of the log, but not before its beginning. */
export type ResetTarget = "earliest" | "latest" | { readonly timestamp: number } | { readonly beforeEnd: number };

/** The records that one answer to a fetch contains for this partition. */
interface Chunk {
  buffer: Buffer;
  at: number;
  readonly aborted: AbortedTransactions;
  readonly progress: PartitionProgress;
  readonly nodeId: number;
  /** Where the batches with doubtful offsets begin; -1 if there are none. */
  readonly misplacedAt: number;
}

/** Who has given a response, and how far its headers are trusted. */
export interface RecordsOrigin {
  readonly nodeId: number;
  readonly checksOrder: boolean;
  /** A later epoch in a batch is damaged, and must not get into commits and position checks. */
  readonly leaderEpochMax: number;
}

const trustedOrigin: RecordsOrigin = { nodeId: -1, checksOrder: false, leaderEpochMax: Number.POSITIVE_INFINITY };

/** Without transactions it has no state, so chunks can share it. */
const noneAborted = new AbortedTransactions([]);

/** Node takes buffers below this size from pooled blocks of twice the size. */
const pooledBytesMax = 4096;

/**
 * Copies a few batches that have to wait behind others. They would keep a whole pooled block or a whole response alive,
 * so a consumer that is behind on small records would hold many times the bytes that it counts.
 */
function withoutSurroundings(batches: Buffer): Buffer {
  return batches.length >= pooledBytesMax ? batches : unpooledCopy(batches);
}

function unpooledCopy(batches: Buffer): Buffer {
  const copy = Buffer.allocUnsafeSlow(batches.length);
  batches.copy(copy);
  return copy;
}

export interface DecodeOptions {
  readonly isReadCommitted: boolean;
  readonly checkCrcs: boolean;
  readonly decompressedBytesMax: number;
  readonly onGivenUp?: ((offsets: GivenUpOffsets) => void) | undefined;
}

export class AssignedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly key: string;
  /** The consumer that reads the partition. */
  readonly client: ClientFacts;
  readonly tracker = new OffsetTracker();
  fetchOffset = -1;
  /** The id of the topic from which the position stems; null until it is known. A topic that is created again has another. */
  topicId: Uuid | null = null;
  deletedTopicId: Uuid | null = null;
  /** The `generation` in which the position was found to be ahead of the topic's copy. The program has to seek. */
  divergedGeneration: number | null = null;
  /** Where reading starts: the beginning, the end or a time. This is set while the offset of that place still has to be looked up, and null afterwards. */
  reset: ResetTarget | null = null;
  isResetting = false;
  /** Set together with `reset` if the consumer itself has given the position up. */
  lost: LostPosition | null = null;
  /**
   * Whether the place where reading starts is still undecided, for example because the group's committed offset is being looked up. Until it is decided,
   * nothing is fetched.
   */
  isStarting = false;
  isPaused = false;
  /**
   * Whether `run` has paused the partition, because messages that were taken from it have to wait: before a retry, or because they are from a retry topic and
   * their delay is not over.
   */
  isHeld = false;
  /** Whether the program no longer subscribes to the topic. The partition stays until the group has rebalanced. */
  isUnsubscribed = false;
  /** Whether the partition was added to its topic while this member was subscribed. */
  isAdded = false;
  /** Whether the group has no offset here, and its other offsets do not tell if the partition was added since. */
  mayBeAdded = false;
  /** Below this offset, `eachBatch` gets the batches as the producers have sent them. */
  unjoinedUntil = 0;
  /** How many records `eachBatch` handles in time, judged by its last call. */
  joinedCountMax = 0;
  /** Whether the partition starts at its end only because nobody has chosen a start. */
  isStartUnchosen = false;
  /** How many partitions the topic had when the group began to read it; null if commits need not say so. */
  firstCount: number | null = null;
  /** The metadata for commits, as long as an added partition has to wait for the earlier ones. */
  growthMark: string | null = null;
  /** Batches from this offset on are not buffered yet, because older records of their keys may not be done. */
  fetchLimit = Number.POSITIVE_INFINITY;
  /** The position at which a loop with the option `until` has stopped reading. */
  loopEnd: number | null = null;
  /** Set while such a loop takes an item. Markers or a gap may be all that lies before this offset. */
  takeLimit = Number.POSITIVE_INFINITY;
  generation = 0;
  isFetching = false;
  notBeforeMs = 0;
  /** The size of the records that were fetched but not yet handed out to the program. */
  bufferedBytes = 0;
  progress: PartitionProgress | null = null;
  /** The leader epochs of the records that were read. With them, a new leader can be asked whether its log still contains these records. */
  readonly epochs = new EpochTrail();
  /**
   * The epoch of the latest leader whose log is known to contain every record read so far; -1: none. If the partition gets a leader with another epoch, that
   * leader is asked whether its log contains them too, before more is fetched.
   */
  leaderEpochChecked = -1;
  /** Whether a leader is being asked if its log still contains the position. Nothing is handed out until the leader answers. */
  isChecking = false;
  /**
   * Whether the leader has answered OFFSET_OUT_OF_RANGE for the position. The reason may be an election that has truncated the log. So it is first checked
   * whether the leader's log contains the records that were read, and only then is the position reset.
   */
  isOutOfRange = false;
  /** The id of the follower to fetch from until `preferredReplicaUntilMs` (KIP-392). -1: fetch from the leader. */
  preferredReplica = -1;
  preferredReplicaUntilMs = 0;
  /** The last leader epoch from a batch for which the consumer has waited until the metadata would name its leader. */
  awaitedEpoch = -1;
  /**
   * Whether fetches begin in the batch before `fetchOffset`, because the one after it had a wrong offset. If that is too
   * low, a broker passes over the batch, which would look like a gap from compaction.
   */
  isOverlapping = false;
  readonly #chunks: Chunk[] = [];
  #batch: MessageBatch | null = null;
  /** Where `#batch` begins in the first chunk. */
  #batchAt = 0;
  #iterator: BatchIterator | null = null;

  constructor(topic: string, partition: number, key: string, client: ClientFacts) {
    this.topic = topic;
    this.partition = partition;
    this.key = key;
    this.client = client;
  }

  /** The next offset to hand out; -1 while it has to be looked up. */
  get position(): number {
    return this.tracker.position;
  }

  /** Whether the partition is no longer assigned. Answers for it are then dropped. */
  get isRevoked(): boolean {
    return this.tracker.ownership === "revoked";
  }

  /** Whether the program may get the partition's messages now. */
  get isReadable(): boolean {
    const isStopped = this.isPaused || this.isHeld || this.isChecking || this.isUnsubscribed;
    return !isStopped && this.tracker.ownership === "owned";
  }

  get hasData(): boolean {
    return this.#batch !== null || this.#chunks.length > 0;
  }

  /** The offset that the next fetch asks for. */
  get requestOffset(): number {
    return this.isOverlapping ? this.fetchOffset - 1 : this.fetchOffset;
  }

  /** Whether the buffered records end in a batch with a wrong offset, behind which nothing may be fetched. */
  get endsInDamage(): boolean {
    return (this.#chunks.at(-1)?.misplacedAt ?? -1) >= 0;
  }

  /** The broker that has given the records which are being handed out. */
  get sourceNodeId(): number {
    return this.#chunks[0]?.nodeId ?? -1;
  }

  /** From how many responses the buffered records are. */
  get chunkCount(): number {
    return this.#chunks.length;
  }

  get buffers(): Buffer[] {
    return this.#chunks.map(({ buffer }) => buffer);
  }

  /** The memory that the batch which is being handed out takes besides its chunk, because it was decompressed. */
  get decompressedBytes(): number {
    const records = this.#batch?.records;
    return records === undefined || records.buffer === this.#chunks[0]!.buffer.buffer ? 0 : records.length;
  }

  /** Lets go of the batch that is being handed out. It is decoded again for its remaining messages. */
  releaseBatch(): void {
    if (this.#batch === null) return;
    this.#chunks[0]!.at = this.#batchAt;
    this.#batch = null;
    this.#iterator = null;
  }

  /** Copies the buffered records that lie in the chosen blocks of memory, so that those can be collected. */
  copyOutOf(isChosen: (memory: ArrayBufferLike) => boolean): void {
    for (const chunk of this.#chunks) {
      if (!isChosen(chunk.buffer.buffer)) continue;
      if (chunk === this.#chunks[0]) this.releaseBatch();
      chunk.buffer = unpooledCopy(chunk.buffer);
    }
  }

  /**
   * Moves to `offset` and drops the buffered records. Returns the number of bytes freed. `leaderEpoch`: usually the epoch of the record before `offset`. But if
   * a leader has looked up the offset (`isLookedUp`), it is the epoch in the leader's answer. -1: unknown.
   */
  seek(offset: number, leaderEpoch = -1, isLookedUp = false): number {
    const freed = this.#drop();
    this.epochs.begin(offset, leaderEpoch, isLookedUp);
    this.tracker.moveTo(offset);
    this.fetchOffset = offset;
    this.reset = null;
    this.mayBeAdded = false;
    this.isStartUnchosen = false;
    return freed;
  }

  /**
   * Call this when the leader's log turns out to have been truncated at `offset`: it may have other records from there on. If the program has already read
   * further, the position moves back to `offset`. `leaderEpoch`: the epoch of the record before `offset`. Returns the number of bytes freed.
   */
  truncate(offset: number, leaderEpoch: number): number {
    const freed = offset < this.position ? this.#drop() : this.#empty();
    // Messages below the truncation that are not done yet have to come again too.
    if (offset < this.position) this.tracker.moveTo(Math.min(offset, this.tracker.committable));
    this.isOverlapping &&= this.fetchOffset === this.position;
    this.fetchOffset = this.position;
    this.epochs.cut(this.position, leaderEpoch);
    return freed;
  }

  /** Drops the buffered records and those in flight, so that they are fetched again. Returns the number of bytes freed. */
  refetch(): number {
    this.generation++;
    this.isFetching = false;
    return this.truncate(this.position, -1);
  }

  /** Drops the buffered records and the position. The new position is looked up later, as `target` says. Returns the number of bytes freed. */
  requireReset(target: ResetTarget, lost: LostPosition | null = null): number {
    const freed = this.#drop();
    this.lost = lost;
    this.epochs.begin(-1, -1);
    this.tracker.moveTo(-1);
    this.fetchOffset = -1;
    this.reset = target;
    return freed;
  }

  /** Drops the buffered records and the position; the caller sets a new position. Returns the number of bytes freed. */
  restart(): number {
    const freed = this.#drop();
    this.epochs.begin(-1, -1);
    this.tracker.moveTo(-1);
    this.fetchOffset = -1;
    this.reset = null;
    this.isStarting = true;
    return freed;
  }

  /**
   * Buffers the records of a fetch answer and returns their size. Returns an error if there is no complete batch, or if all records are before `fetchOffset`:
   * otherwise the consumer would fetch the same bytes again and again.
   */
  addRecords(
    buffer: Buffer,
    aborted: readonly AbortedTransaction[],
    progress: PartitionProgress,
    origin = trustedOrigin,
  ): number | CorruptBatchError {
    this.progress = progress;
    if (buffer.length === 0 || this.fetchOffset >= this.fetchLimit) return 0;
    const order = origin.checksOrder ? fetchedOrder(buffer, this.requestOffset, progress.highWatermark) : null;
    let at = 0;
    let next = this.fetchOffset;
    for (;;) {
      const size = wholeSizeAt(buffer, at, order?.sizeBytes);
      if (size < 0 || next >= this.fetchLimit) break;
      const epoch = leaderEpochAt(buffer, at);
      if (epoch <= origin.leaderEpochMax && !isEpochAboveNext(buffer, at)) this.epochs.note(epoch, next);
      next = storedNextOffset(buffer, at);
      at += size;
    }
    const misplacedAt = order?.isMisplaced && next < this.fetchLimit ? at : -1;
    if (misplacedAt >= 0) {
      this.isOverlapping ||= at > 0;
      next = Math.max(next, this.fetchOffset);
      at = buffer.length;
    } else {
      if (at === 0) return this.#corrupt("the broker's response does not contain a complete batch", null);
      const wasOverlapping = this.isOverlapping;
      this.isOverlapping = false;
      if (wasOverlapping && next === this.fetchOffset) return 0;
      if (!Number.isSafeInteger(next) || next <= this.fetchOffset) {
        return this.#corrupt(
          `the broker's response ends at offset ${next} and does not continue from offset ${this.fetchOffset}`,
          null,
        );
      }
    }
    const batches = this.#chunks.length === 0 ? buffer.subarray(0, at) : withoutSurroundings(buffer.subarray(0, at));
    this.#chunks.push({
      buffer: batches,
      at: 0,
      aborted: aborted.length === 0 ? noneAborted : new AbortedTransactions(aborted),
      progress,
      nodeId: origin.nodeId,
      misplacedAt,
    });
    this.fetchOffset = next;
    this.bufferedBytes += at;
    return at;
  }

  /**
   * Returns the next batch with records to hand out, and moves the position past it. Null if no such batch is buffered. Throws a KafkaError if the batch is
   * damaged or its codec is not installed.
   */
  takeBatch(options: DecodeOptions): MessageBatch | null {
    const batch = this.#openBatch(options);
    if (batch === null) return null;
    const { position } = this;
    this.#closeBatch(batch.nextOffset);
    return position > batch.firstOffset
      ? new MessageBatch(this, batch.view, batch.records, position, batch.progress)
      : batch;
  }

  /**
   * Returns the next message, and moves the position past it. Null if no message is buffered. Throws a KafkaError if its batch is damaged or the batch's codec
   * is not installed.
   */
  takeMessage(options: DecodeOptions): Message | null {
    for (;;) {
      const batch = this.#batch ?? this.#openBatch(options);
      if (batch === null) return null;
      this.#iterator ??= batch[Symbol.iterator]();
      const message = this.#iterator.nextMessage();
      if (message === null) {
        this.#closeBatch(batch.nextOffset);
        continue;
      }
      if (message.offset >= this.takeLimit) {
        this.releaseBatch();
        this.tracker.position = Math.max(this.position, this.takeLimit);
        return null;
      }
      this.tracker.position = message.offset + 1;
      return message;
    }
  }

  #openBatch(options: DecodeOptions): MessageBatch | null {
    while (this.#batch === null) {
      const chunk = this.#chunks[0];
      if (chunk === undefined) return null;
      if (chunk.at >= chunk.buffer.length) {
        this.#chunks.shift();
        this.bufferedBytes -= chunk.buffer.length;
        continue;
      }
      if (chunk.at === chunk.misplacedAt) throw this.#corrupt(misplacedReason, chunk);
      const damage = storedDamage(chunk.buffer, chunk.at);
      if (damage !== null && (damage !== "crc-mismatch" || options.checkCrcs)) throw this.#corrupt(damage, chunk);
      const size = wholeSizeAt(chunk.buffer, chunk.at);
      // Messages in the old formats (magic 0 and 1) are converted to a batch.
      const view = storedBatch(chunk.buffer, chunk.at, { outputBytesMax: options.decompressedBytesMax });
      if (view instanceof DecompressionProblem) throw this.#decompressionError(view, chunk);
      if (!this.#isWanted(view, chunk, options)) {
        this.#tellIfGivenUp(view, options);
        chunk.at += size;
        this.tracker.position = Math.max(this.position, view.nextOffset);
        continue;
      }
      if (view.baseOffset >= this.takeLimit) {
        this.tracker.position = Math.max(this.position, this.takeLimit);
        return null;
      }
      const records = batchRecordsBytes(view, { outputBytesMax: options.decompressedBytesMax });
      if (records instanceof DecompressionProblem) throw this.#decompressionError(records, chunk);
      this.#batchAt = chunk.at;
      chunk.at += size;
      this.#batch = new MessageBatch(this, view, records, this.position, chunk.progress);
    }
    return this.#batch;
  }

  #tellIfGivenUp(view: RecordBatchView, { onGivenUp }: DecodeOptions): void {
    if (view.lastOffset < this.position || !batchIsGivenUp(view.buffer, view.position)) return;
    onGivenUp?.({ topic: this.topic, partition: this.partition, offset: view.baseOffset, nextOffset: view.nextOffset });
  }

  #closeBatch(nextOffset: number): void {
    this.tracker.position = Math.max(this.position, nextOffset);
    this.#batch = null;
    this.#iterator = null;
    const chunk = this.#chunks[0];
    if (chunk !== undefined && chunk.at >= chunk.buffer.length) {
      this.#chunks.shift();
      this.bufferedBytes -= chunk.buffer.length;
    }
  }

  /** Whether to hand out the batch. False for control batches, batches before the position and, with read_committed, batches of aborted transactions. */
  #isWanted(view: RecordBatchView, chunk: Chunk, options: DecodeOptions): boolean {
    if (options.isReadCommitted && view.producerId >= 0 && chunk.aborted.includes(view)) return false;
    return !view.isControl && view.recordCount > 0 && view.lastOffset >= this.position;
  }

  #empty(): number {
    const freed = this.bufferedBytes;
    this.#chunks.length = 0;
    this.#batch = null;
    this.#iterator = null;
    this.bufferedBytes = 0;
    return freed;
  }

  #drop(): number {
    const freed = this.#empty();
    this.leaderEpochChecked = -1;
    this.isChecking = false;
    this.isOutOfRange = false;
    this.isOverlapping = false;
    this.generation++;
    this.lost = null;
    this.isResetting = false;
    this.isStarting = false;
    this.isFetching = false;
    this.notBeforeMs = 0;
    return freed;
  }

  /** Distinguishes a valid batch whose codec is not installed from a damaged batch. */
  #decompressionError(problem: DecompressionProblem, chunk: Chunk): KafkaError {
    const at = `${this.key} at offset ${this.position}`;
    return missingCodecError(at, problem) ?? this.#corrupt(problem.toString(), chunk);
  }

  /** The error for damaged records. They are in the next batch of `chunk` or, if `chunk` is null, in the response to a fetch. */
  #corrupt(reason: string, chunk: Chunk | null): CorruptBatchError {
    const { partition, topic } = this;
    const offset = Math.max(chunk === null ? this.fetchOffset : this.position, 0);
    const end = chunk === null || chunk.at === chunk.misplacedAt ? -1 : storedNextOffset(chunk.buffer, chunk.at);
    const nextOffset = Number.isSafeInteger(end) && end > offset ? end : offset + 1;
    return new CorruptBatchError({ topic, partition, offset, nextOffset }, reason, "CLIENT_CORRUPT_BATCH");
  }
}

/** The leader epoch of the batch at `at`; -1 if its format has none. */
export function leaderEpochAt(buffer: Buffer, at: number): number {
  return buffer[at + batchAt.magic] === 2 ? buffer.readInt32BE(at + batchAt.partitionLeaderEpoch) : -1;
}
