// Decides by Kafka's rules what compaction does with one batch: drop it, keep it, keep only its header, or rewrite it with the remaining records. Synchronous;
// the caller decompresses the records and compresses the result. Never changes offsets, nor the fields from which the producers' state is rebuilt.
import {
  attributeBits,
  batchAt,
  batchBaseTimestamp,
  batchDeleteHorizon,
  batchHeaderBytes,
  batchIsControl,
  batchIsGivenUp,
  batchIsLogAppendTime,
  batchLastOffset,
  batchLogOverheadBytes,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
  batchRefreshCrc,
  RecordCursor,
  varintEnd,
  varlongBytes,
  writeInt64,
  writeVarint,
  writeVarlong,
} from "../../model/index.ts";
import type { CleanedTransactions } from "./cleaned-transactions.ts";
import type { OffsetMap } from "./offset-map.ts";
import type { RemovalGate } from "./removal-gate.ts";

/**
 * The offset of a producer's last data batch, and the producer's epoch. Compaction must keep that batch's header while the producer is active, because the
 * producer's state is rebuilt from it.
 */
export interface LastOfProducer {
  /** The offset of the producer's last data batch; -1 if only markers of the producer are left. */
  readonly dataOffset: number;
  readonly epoch: number;
}

export interface FilterRound {
  readonly map: OffsetMap;
  readonly transactions: CleanedTransactions;
  readonly lastOf: (producerId: number) => LastOfProducer | undefined;
  /** Compaction ends at this offset. At least the header of the last batch before it is kept, so that the log does not lose its last offset. */
  readonly endOffset: number;
  readonly nowMs: number;
  /** New delete horizons count from this time, so that a leap that proves right does not shorten them. */
  readonly wallMs: number;
  readonly deleteRetentionMs: number;
  /** Holds back the tombstones and markers that other replicas still need. */
  readonly gate: RemovalGate;
  /**
   * Below this offset, the control records of delayed delivery are no longer needed, and compaction drops them. They are Blumfeld's own control records, not
   * transaction markers.
   */
  readonly deliveryFloor: number;
}

export type BatchOutcome =
  | { readonly kind: "dropped" }
  /** The batch stays in the log as it is, byte for byte. */
  | { readonly kind: "kept" }
  /**
   * Compaction removes all records of the batch and keeps its header. It does so for the last batch of a producer, and for the last batch before the offset at
   * which the compaction ends.
   */
  | { readonly kind: "emptied"; readonly bytes: Buffer }
  /**
   * The batch must be written again. `header` does not have the correct length and checksum yet. `records` are the remaining records, uncompressed, and valid
   * until the next batch is filtered.
   */
  | { readonly kind: "rewritten"; readonly header: Buffer; readonly records: Buffer };

const dropped: BatchOutcome = { kind: "dropped" };
const kept: BatchOutcome = { kind: "kept" };

/** Thrown if the records of a batch do not match what the batch's header says about them. */
export class DamagedRecords extends Error {
  override name = "DamagedRecords";
}

/** The positions and timestamps of the records that compaction keeps in a batch. One object is reused for every batch. */
class Retained {
  count = 0;
  starts = new Int32Array(1024);
  ends = new Int32Array(1024);
  timestamps = new Float64Array(1024);

  add(start: number, end: number, timestamp: number): void {
    if (this.count === this.starts.length) this.grow();
    this.starts[this.count] = start;
    this.ends[this.count] = end;
    this.timestamps[this.count++] = timestamp;
  }

  private grow(): void {
    const size = this.starts.length * 2;
    const larger = <T extends Int32Array | Float64Array>(made: T, from: T): T => {
      made.set(from as never);
      return made;
    };
    this.starts = larger(new Int32Array(size), this.starts);
    this.ends = larger(new Int32Array(size), this.ends);
    this.timestamps = larger(new Float64Array(size), this.timestamps);
  }
}

export class BatchFilter {
  /** How many records this filter has read, and how many of them it has kept. For the cleaner's metrics. */
  recordsRead = 0;
  recordsKept = 0;
  private readonly round: FilterRound;
  private readonly cursor = new RecordCursor();
  private readonly retained = new Retained();
  /** Holds the records of a rewritten batch. Reused, because a new buffer for each batch would cause a full garbage collection every few megabytes. */
  private body = Buffer.allocUnsafeSlow(16 * 1024);

  constructor(round: FilterRound) {
    this.round = round;
  }

  /**
   * Decides what to do with the batch at `at` in `bytes`. Its decompressed records are in `records`, from `start` to `end`. Throws DamagedRecords if they do
   * not match the batch's header.
   */
  filter(bytes: Buffer, at: number, records: Buffer, start: number, end: number): BatchOutcome {
    // Readers could not tell the gap that it would leave from one of compaction.
    if (batchIsGivenUp(bytes, at)) return kept;
    const { round, cursor } = this;
    const isControl = batchIsControl(bytes, at);
    cursor.open(bytes, at, records, start, end);
    const canDiscard = isControl
      ? round.transactions.onControl(bytes, at, cursor)
      : round.transactions.onData(bytes, at);
    const horizon = batchDeleteHorizon(bytes, at);
    // A control batch without a producer id has Blumfeld's own control records for delayed delivery. It is dropped once it is below `deliveryFloor`. All other
    // control batches have transaction markers. A marker is dropped when no records of its transaction are left in the log and its delete horizon has passed.
    const isOver = isControl && batchProducerId(bytes, at) < 0 && batchLastOffset(bytes, at) < round.deliveryFloor;
    const isDiscarded = isOver || (canDiscard && (!isControl || this.isMarkerOver(bytes, at, horizon)));
    const keepsHeader = batchLastOffset(bytes, at) + 1 === round.endOffset || this.isLastOfProducer(bytes, at);
    if (isDiscarded) {
      this.recordsRead += batchRecordCount(bytes, at);
      return keepsHeader ? emptied(bytes, at) : dropped;
    }
    cursor.open(bytes, at, records, start, end);
    const hasTombstone = isControl ? this.retainAll() : this.retainRecords(horizon);
    const { count } = this.retained;
    this.recordsKept += count;
    if (count === 0) return keepsHeader ? emptied(bytes, at) : dropped;
    const needsHorizon = horizon === null && (hasTombstone || (isControl && canDiscard));
    if (count === batchRecordCount(bytes, at) && !needsHorizon) return kept;
    return this.rewritten(bytes, at, records, needsHorizon ? round.wallMs + round.deleteRetentionMs : horizon);
  }

  private isMarkerOver(bytes: Buffer, at: number, horizon: number | null): boolean {
    const { gate, nowMs } = this.round;
    return horizon !== null && horizon <= nowMs && gate.releasesMarker(batchLastOffset(bytes, at), horizon);
  }

  private isLastOfProducer(bytes: Buffer, at: number): boolean {
    const producerId = batchProducerId(bytes, at);
    const last = producerId < 0 ? undefined : this.round.lastOf(producerId);
    if (last === undefined) return false;
    if (last.dataOffset >= 0) return batchLastOffset(bytes, at) === last.dataOffset;
    return batchIsControl(bytes, at) && batchProducerEpoch(bytes, at) === last.epoch;
  }

  /** Collects in `retained` the current batch's records that compaction keeps. Returns whether one of them is a tombstone. */
  private retainRecords(horizon: number | null): boolean {
    const { cursor, retained, round } = this;
    const { map } = round;
    const keepsTombstones = horizon === null || round.nowMs < horizon;
    let hasTombstone = false;
    retained.count = 0;
    while (cursor.next()) {
      this.recordsRead++;
      const isTombstone = cursor.valueLength < 0;
      if (cursor.offset <= map.latestOffset) {
        // As in Kafka, records without a key are dropped: no later record could ever replace them.
        if (cursor.keyLength < 0) continue;
        if (cursor.offset < map.get(cursor.buffer, cursor.keyPosition, cursor.keyLength)) continue;
        if (isTombstone && !keepsTombstones && round.gate.releasesTombstone(cursor.offset)) continue;
      }
      retained.add(cursor.recordPosition, cursor.recordEnd, cursor.timestamp);
      hasTombstone ||= isTombstone;
    }
    if (cursor.problem !== null) throw new DamagedRecords(cursor.problem.code);
    return hasTombstone;
  }

  private retainAll(): boolean {
    const { cursor, retained } = this;
    retained.count = 0;
    while (cursor.next()) {
      this.recordsRead++;
      retained.add(cursor.recordPosition, cursor.recordEnd, cursor.timestamp);
    }
    if (cursor.problem !== null) throw new DamagedRecords(cursor.problem.code);
    return false;
  }

  private rewritten(bytes: Buffer, at: number, records: Buffer, horizon: number | null): BatchOutcome {
    const { retained } = this;
    // The base timestamp is chosen as in Kafka: the delete horizon or, without one, the timestamp of the first remaining record.
    const baseTimestamp = horizon ?? retained.timestamps[0]!;
    const isShifted = batchIsLogAppendTime(bytes, at) || baseTimestamp !== batchBaseTimestamp(bytes, at);
    const body = isShifted ? this.shifted(records, baseTimestamp) : this.copied(records);
    const header = Buffer.from(bytes.subarray(at, at + batchHeaderBytes));
    let maxTimestamp: number = batchMaxTimestamp(bytes, at);
    if (!batchIsLogAppendTime(bytes, at)) {
      maxTimestamp = -1;
      for (let index = 0; index < retained.count; index++)
        maxTimestamp = Math.max(maxTimestamp, retained.timestamps[index]!);
    }
    if (horizon !== null) header[batchAt.attributes + 1]! |= attributeBits.deleteHorizon;
    writeInt64(header, batchAt.baseTimestamp, baseTimestamp);
    writeInt64(header, batchAt.maxTimestamp, maxTimestamp);
    header.writeInt32BE(retained.count, batchAt.recordCount);
    return { kind: "rewritten", header, records: body };
  }

  /** Returns the remaining records unchanged, one after another. Records that were next to each other are copied in one step. */
  private copied(records: Buffer): Buffer {
    const { retained } = this;
    let size = 0;
    for (let index = 0; index < retained.count; index++) size += retained.ends[index]! - retained.starts[index]!;
    const body = this.bodyOf(size);
    let to = 0;
    for (let index = 0; index < retained.count;) {
      const start = retained.starts[index]!;
      let end = retained.ends[index++]!;
      while (index < retained.count && retained.starts[index] === end) end = retained.ends[index++]!;
      to += records.copy(body, to, start, end);
    }
    return body.subarray(0, to);
  }

  /** Returns the remaining records with timestamps relative to `baseTimestamp`, otherwise unchanged. */
  private shifted(records: Buffer, baseTimestamp: number): Buffer {
    const { retained } = this;
    let sizeMax = 0;
    // A record may become longer: its timestamp delta by up to nine bytes, and its length field by up to four. So 14 more bytes per record are always enough.
    for (let index = 0; index < retained.count; index++)
      sizeMax += retained.ends[index]! - retained.starts[index]! + 14;
    const body = this.bodyOf(sizeMax);
    let to = 0;
    for (let index = 0; index < retained.count; index++) {
      const end = retained.ends[index]!;
      const attributesAt = varintEnd(records, retained.starts[index]!);
      const restAt = varintEnd(records, attributesAt + 1);
      const delta = retained.timestamps[index]! - baseTimestamp;
      to = writeVarint(body, to, 1 + varlongBytes(delta) + end - restAt);
      body[to++] = records[attributesAt]!;
      to = writeVarlong(body, to, delta);
      to += records.copy(body, to, restAt, end);
    }
    return body.subarray(0, to);
  }

  private bodyOf(bytesMin: number): Buffer {
    // A quarter larger than needed now, so that a slightly larger batch later needs no new buffer.
    if (this.body.length < bytesMin) this.body = Buffer.allocUnsafeSlow(bytesMin + (bytesMin >>> 2));
    return this.body;
  }
}

/** Joins the header and the compressed records in `batch`, which has exactly their total length. Sets length and checksum; the header's codec bits stay. */
export function assembleBatch(batch: Buffer, header: Buffer, compressed: Buffer): void {
  header.copy(batch, 0);
  compressed.copy(batch, batchHeaderBytes);
  batch.writeInt32BE(batch.length - batchLogOverheadBytes, batchAt.batchLength);
  batchRefreshCrc(batch, 0);
}

/** The header of a batch without its records. Offsets, epoch, producer, sequences and the latest timestamp stay. */
function emptied(bytes: Buffer, at: number): BatchOutcome {
  const batch = Buffer.from(bytes.subarray(at, at + batchHeaderBytes));
  batch.writeInt32BE(batchHeaderBytes - batchLogOverheadBytes, batchAt.batchLength);
  batch[batchAt.attributes + 1]! &= ~(attributeBits.codecMask | attributeBits.deleteHorizon);
  writeInt64(batch, batchAt.baseTimestamp, -1);
  batch.writeInt32BE(0, batchAt.recordCount);
  batchRefreshCrc(batch, 0);
  return { kind: "emptied", bytes: batch };
}
