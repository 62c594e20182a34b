// Passes committed batches of the metadata log to the quorum's listeners, in log order, each batch once. Batches that this node appended itself are still in
// memory in decoded form; all others are read back from the log's tail or its files.
import { mebibyte } from "../base/index.ts";
import { type Offset, RecordBatchView } from "../model/index.ts";
import type { CommittedBatch } from "./base/metadata-quorum.ts";
import type { QuorumLog } from "./base/quorum-log.ts";
import {
  decodeMetadataBatch,
  type MetadataBatch,
  readMetadataBatches,
  SnapshotDamaged,
} from "./base/snapshot-reader.ts";
import type { LogTail } from "./log-tail.ts";

/** How many bytes of the log are read at a time. */
const feedPieceBytes = 4 * mebibyte;

export class CommitFeed {
  private readonly log: QuorumLog;
  private readonly tail: LogTail;
  private readonly deliver: (batches: readonly CommittedBatch[]) => void;
  /** Consecutive batches that this node has appended and not yet passed to the quorum's listeners. They are passed on when they are committed. */
  private appended: CommittedBatch[] = [];
  /** Every record before this offset has been passed to the quorum's listeners. */
  nextOffset: number;

  constructor(
    log: QuorumLog,
    tail: LogTail,
    nextOffset: number,
    deliver: (batches: readonly CommittedBatch[]) => void,
  ) {
    this.log = log;
    this.tail = tail;
    this.nextOffset = nextOffset;
    this.deliver = deliver;
  }

  /** Keeps a batch that this node has just appended, until it is committed. For a control batch, the list `records` is empty. */
  onAppended(batch: CommittedBatch): void {
    this.appended.push(batch);
  }

  /** Forgets the batches in memory, because a new leader may truncate them. A batch that is committed nevertheless is read back from the log. */
  forgetAppended(): void {
    this.appended = [];
  }

  /** Continues at `offset`, after the quorum's listeners have received a snapshot that ends there. */
  jumpTo(offset: number): void {
    this.appended = [];
    this.nextOffset = offset;
  }

  /** Passes every batch below `highWatermark` to the quorum's listeners. */
  advance(highWatermark: number): void {
    while (this.nextOffset < highWatermark) {
      const batches = this.takeAppended(highWatermark) ?? this.readBatches(highWatermark);
      if (batches.length === 0) return;
      this.nextOffset = batches.at(-1)!.lastOffset + 1;
      const withRecords = batches.filter(({ records }) => records.length > 0);
      if (withRecords.length > 0) this.deliver(withRecords);
    }
  }

  private takeAppended(highWatermark: number): CommittedBatch[] | null {
    const { appended } = this;
    if (appended[0]?.baseOffset !== this.nextOffset) return null;
    const after = appended.findIndex(({ lastOffset }) => lastOffset >= highWatermark);
    return appended.splice(0, after === -1 ? appended.length : after);
  }

  private readBatches(highWatermark: number): CommittedBatch[] {
    const { nextOffset } = this;
    const end = Math.min(highWatermark, this.appended[0]?.baseOffset ?? highWatermark);
    const batches: CommittedBatch[] = [];
    for (const batch of this.batchesUpTo(end)) {
      const expected = (batches.at(-1)?.lastOffset ?? nextOffset - 1) + 1;
      if (batches.length === 0 ? batch.baseOffset > expected : batch.baseOffset !== expected)
        throw new SnapshotDamaged(this.log.path, 0, `there is no batch with offset ${expected}`);
      if (batch.lastOffset >= end) break;
      if (batch.lastOffset < nextOffset) continue;
      batches.push(nextOffset > batch.baseOffset ? batchFrom(batch, nextOffset) : batch);
    }
    return batches;
  }

  /** The next piece of the log. It may go beyond `end`. */
  private *batchesUpTo(end: number): Generator<MetadataBatch> {
    const { log, nextOffset } = this;
    const inMemory = this.tail.read(nextOffset, feedPieceBytes);
    if (inMemory !== null && inMemory.length > 0) {
      for (const bytes of inMemory) yield decodeMetadataBatch(new RecordBatchView(bytes, 0), log.path, 0);
      return;
    }
    const slice = log.read(nextOffset as Offset, { bytesMax: feedPieceBytes, upTo: end as Offset, minOneBatch: true });
    if (slice.kind !== "slice")
      throw new SnapshotDamaged(log.path, nextOffset, `there are no records from offset ${nextOffset} on`);
    const { file, position, sizeBytes } = slice;
    // The part of the log that was read may end inside a batch. Only the whole batches before that one are used.
    yield* readMetadataBatches(file, position, position + sizeBytes, file.path, true);
  }
}

/**
 * Returns the batch without its records before `offset`. A snapshot may end inside a batch, and the records that are in the snapshot are not replayed again.
 */
function batchFrom(batch: MetadataBatch, offset: number): CommittedBatch {
  return { ...batch, baseOffset: offset, records: batch.records.slice(offset - batch.baseOffset) };
}
