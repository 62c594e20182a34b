// Compacts one log in two passes. The first finds the latest offset of each key in the dirty part. The second rewrites each group of segments, leaves out the
// outdated records, and swaps the new segment in. Compaction takes many rounds of the event loop, with reads and writes on the thread pool, and is aborted if
// the log is truncated, moved or closed in the meantime. Never touches the active segment, nor records of open transactions.
import { DiskError } from "../../base/index.ts";
import { batchRecordsBytes, batchRecordsBytesAsync, codecById, DecompressionProblem } from "../../compression/index.ts";
import {
  attributeBits,
  batchAt,
  batchCodecId,
  batchHeaderBytes,
  batchIsControl,
  batchLastOffset,
  batchProducerId,
  batchRecordCount,
  batchSize,
  deliveryRecordTypes,
  messageAt,
  type Offset,
  parseControlKey,
  RecordBatchView,
  RecordCursor,
  readInt64,
} from "../../model/index.ts";
import { decompressedBytesMax } from "../append/append-validation.ts";
import { discardSegment, swapSegments } from "../append/segment-swap.ts";
import { fileSuffix } from "../files/file-names.ts";
import type { LogState } from "../log-state.ts";
import { abortedEntries } from "../read/log-read.ts";
import { Segment } from "../segment/segment.ts";
import { BatchFilter, type BatchOutcome, DamagedRecords, type LastOfProducer } from "./batch-filter.ts";
import { BatchSource, type Chunk, UncleanableSegment } from "./batch-source.ts";
import { ChunkOutput } from "./chunk-output.ts";
import { type CleanableRange, segmentGroups } from "./cleanable-range.ts";
import { CleanedTransactions } from "./cleaned-transactions.ts";
import { OffsetMap, offsetMapSlotBytes } from "./offset-map.ts";
import type { CleanerPace } from "./pace.ts";
import { RemovalGate } from "./removal-gate.ts";

/** Thrown if the log was truncated, moved or closed during the compaction. Nothing is lost: the next compaction begins again. */
export class CleaningAborted extends Error {
  override name = "CleaningAborted";
}

export interface CleaningOptions {
  readonly dedupeBytes: number;
  readonly loadFactor: number;
  /** How many bytes are read at a time. */
  readonly chunkBytes: number;
  readonly pace: CleanerPace;
  readonly nowMs: number;
  /** The wall clock, which is ahead of `nowMs` after a leap. Default: `nowMs`. */
  readonly wallMs?: number;
  /** All other replicas are compacted below this offset. Default: there are no other replicas. */
  readonly removalFloor?: () => number;
  /** Whether the cleaner is being stopped. */
  readonly isStopping: () => boolean;
}

/** What one compaction did, counted as in Kafka's cleaner. */
export interface CleaningReport {
  /** The log is now compacted below this offset. */
  readonly endOffset: Offset;
  readonly recordsMapped: number;
  readonly bytesMapped: number;
  readonly recordsRead: number;
  readonly bytesRead: number;
  readonly recordsWritten: number;
  readonly bytesWritten: number;
  /** The used share of the dedupe buffer, 0 to 1. */
  readonly bufferUtilization: number;
}

const decompressOptions = { outputBytesMax: decompressedBytesMax };
/** The thread pool decompresses batches, and compresses records, of at least this size. Smaller ones are handled at once, on the event loop. */
const poolBytesMin = 64 * 1024;

/**
 * Compacts the part of a log that `range` describes. Rejects with CleaningAborted, UncleanableSegment or DiskError; the log is then unchanged or partly
 * compacted.
 */
export function cleanPartition(
  state: LogState,
  range: CleanableRange,
  options: CleaningOptions,
): Promise<CleaningReport> {
  return new PartitionCleaner(state, range, options).run();
}

class PartitionCleaner {
  private readonly state: LogState;
  private readonly range: CleanableRange;
  private readonly options: CleaningOptions;
  private readonly source: BatchSource;
  private readonly out: ChunkOutput;
  private readonly map: OffsetMap;
  private readonly gate: RemovalGate;
  private readonly cursor = new RecordCursor();
  private readonly reshapeCount: number;
  /**
   * Delayed delivery keeps its state in control records. Those below this offset are no longer needed, and compaction drops them. The offset comes from the
   * log, so that all replicas compact alike.
   */
  private deliveryFloor = 0;
  private recordsMapped = 0;
  private bytesMapped = 0;
  private bytesRead = 0;
  private bytesWritten = 0;
  private recordsRead = 0;
  private recordsWritten = 0;

  constructor(state: LogState, range: CleanableRange, options: CleaningOptions) {
    this.state = state;
    this.range = range;
    this.options = options;
    this.reshapeCount = state.reshapeCount;
    this.source = new BatchSource(options.chunkBytes);
    this.out = new ChunkOutput(options.chunkBytes, state.config.indexIntervalBytes);
    const { firstDirtyOffset, firstUncleanableOffset } = range;
    // The dirty part of the log has at most one key for each offset, and the map gets no more slots than these keys need. So most logs need only a small part
    // of the dedupe buffer.
    const keysMax = Math.ceil((firstUncleanableOffset - firstDirtyOffset) / options.loadFactor) + 2;
    const slotsMax = Math.floor(options.dedupeBytes / offsetMapSlotBytes);
    this.map = new OffsetMap(Math.min(keysMax, slotsMax), options.loadFactor, state.environment.random.uint32());
    const { nowMs } = options;
    this.gate = new RemovalGate(this.removalFloor, { cleanedOffset: firstDirtyOffset, nowMs }, state.heldRemovals);
  }

  async run(): Promise<CleaningReport> {
    const { map, range, state } = this;
    await this.fillMap();
    const endOffset = (map.latestOffset + 1) as Offset;
    const tools: GroupTools = {
      transactions: new CleanedTransactions((entry) => tools.keepAborted(entry)),
      keepAborted: () => {},
    };
    for (const group of segmentGroups(state, endOffset, range.firstUncleanableOffset))
      await this.cleanGroup(group, tools);
    // The last swap has waited for the device. If the log was truncated meanwhile, its new records are not compacted.
    if (state.reshapeCount !== this.reshapeCount) throw new CleaningAborted("the log was truncated, moved or closed");
    state.cleanedOffset = endOffset;
    state.heldRemovals = this.gate.held;
    return {
      endOffset,
      recordsMapped: this.recordsMapped,
      bytesMapped: this.bytesMapped,
      recordsRead: this.recordsRead,
      bytesRead: this.bytesRead,
      recordsWritten: this.recordsWritten,
      bytesWritten: this.bytesWritten,
      bufferUtilization: map.utilization,
    };
  }

  // --- first pass: find the latest offset of each key ------------------------------------------

  private async fillMap(): Promise<void> {
    const { map, range, state } = this;
    const { firstDirtyOffset, firstUncleanableOffset } = range;
    const transactions = new CleanedTransactions();
    transactions.add(abortedEntries(state, firstDirtyOffset, firstUncleanableOffset));
    map.latestOffset = firstDirtyOffset - 1;
    const first = Math.max(state.segmentIndexFor(firstDirtyOffset), 0);
    const dirty = state.segments.slice(first).filter((segment) => segment.baseOffset < firstUncleanableOffset);
    for (const [index, segment] of dirty.entries()) {
      if (!(await this.mapSegment(segment, transactions))) return;
      // Count the segment as processed up to the beginning of the next one, because earlier compaction may have left a gap at its end.
      const end = dirty[index + 1]?.baseOffset ?? firstUncleanableOffset;
      map.latestOffset = Math.max(map.latestOffset, end - 1);
    }
  }

  /**
   * Adds the keys of one segment to the map, with the latest offset of each. Returns false if the map is full: the remaining records are left to the next
   * compaction.
   */
  private async mapSegment(segment: Segment, transactions: CleanedTransactions): Promise<boolean> {
    const endOffset = this.endOf(segment);
    let position = segment.positionFor(this.range.firstDirtyOffset);
    for (;;) {
      const chunk = await this.read(segment, position);
      if (chunk === null) return true;
      for (let at = 0; at < chunk.end;) {
        const size = this.source.check(segment, chunk, at, endOffset);
        const source = this.source.readable(segment, chunk, at);
        const from = source === chunk ? at : 0;
        // Small batches are decompressed synchronously: a promise for each would cost more than the batch itself.
        const records =
          this.decompressNow(segment, source, from) ?? (await this.decompressAsync(segment, source, from));
        if (!this.mapBatch(source.bytes, from, records, transactions)) return false;
        at += size;
        if (this.options.pace.isSliceOver) await this.giveWay();
      }
      this.bytesMapped += chunk.end;
      position += chunk.end;
    }
  }

  private mapBatch(
    bytes: Buffer,
    at: number,
    records: DecompressedRecords,
    transactions: CleanedTransactions,
  ): boolean {
    const { cursor, map } = this;
    const { firstDirtyOffset } = this.range;
    cursor.open(bytes, at, records.bytes, records.start, records.end);
    if (batchIsControl(bytes, at)) {
      transactions.onControl(bytes, at, cursor);
      if (batchProducerId(bytes, at) < 0) this.noteDelivery(bytes, at, records);
    } else if (!transactions.onData(bytes, at)) {
      while (cursor.next()) {
        if (cursor.keyLength < 0 || cursor.offset < firstDirtyOffset) continue;
        if (map.isFull) return false;
        map.put(cursor.buffer, cursor.keyPosition, cursor.keyLength, cursor.offset);
      }
      if (cursor.problem !== null) throw new UncleanableSegment(`records cannot be read: ${cursor.problem.code}`);
    }
    this.recordsMapped += batchRecordCount(bytes, at);
    map.latestOffset = Math.max(map.latestOffset, batchLastOffset(bytes, at));
    return true;
  }

  private noteDelivery(bytes: Buffer, at: number, records: DecompressedRecords): void {
    const cursor = this.cursor.open(bytes, at, records.bytes, records.start, records.end);
    if (!cursor.next() || cursor.valueLength < 8) return;
    const typeId = parseControlKey(cursor.buffer, cursor.keyPosition, cursor.keyLength)?.typeId;
    if (typeId !== deliveryRecordTypes.checkpoint) return;
    this.deliveryFloor = Math.max(this.deliveryFloor, readInt64(cursor.buffer, cursor.valuePosition));
  }

  // --- second pass: rewrite the segments -------------------------------------------------------

  private async cleanGroup(group: readonly Segment[], tools: GroupTools): Promise<void> {
    const { state } = this;
    const cleaned = new Segment(state.environment, state.folder, group[0]!.baseOffset, null, fileSuffix.cleaned);
    try {
      discardSegment(state, cleaned);
      tools.keepAborted = (entry) => cleaned.indexes.addAborted(entry);
      const filter = this.filterOf(tools.transactions);
      for (const [index, segment] of group.entries()) {
        const end = group[index + 1]?.baseOffset ?? this.endOf(segment);
        tools.transactions.add(abortedEntries(state, segment.baseOffset, end));
        await this.cleanInto(cleaned, segment, filter);
      }
      this.recordsRead += filter.recordsRead;
      this.recordsWritten += filter.recordsKept;
      cleaned.closeTimeIndex();
      cleaned.indexLastBatch(state.config);
      await this.sync(cleaned);
      this.checkStill(group);
      state.removals.raiseTo(this.gate.releasedEndOffset);
      cleaned.modifiedMs = group.at(-1)!.modifiedMs;
      cleaned.recentFrom = cleaned.writtenBytes;
    } catch (error) {
      discardSegment(state, cleaned);
      throw error;
    }
    await swapSegments(state, cleaned, group, () => this.checkStill(group));
    cleaned.indexes.close();
  }

  private endOf(segment: Segment): number {
    const index = this.state.segments.indexOf(segment);
    return index < 0 ? Number.POSITIVE_INFINITY : this.state.segmentEnd(index);
  }

  private filterOf(transactions: CleanedTransactions): BatchFilter {
    const { nowMs, wallMs = nowMs } = this.options;
    const { config, producers } = this.state;
    const last = new Map<number, LastOfProducer>();
    for (const { producerId, epoch, batches } of producers.entries())
      last.set(producerId, { dataOffset: batches.at(-1)?.lastOffset ?? -1, epoch });
    return new BatchFilter({
      map: this.map,
      transactions,
      lastOf: (producerId) => last.get(producerId),
      endOffset: this.range.firstUncleanableOffset,
      nowMs,
      wallMs,
      deleteRetentionMs: config.deleteRetentionMs,
      gate: this.gate,
      deliveryFloor: this.deliveryFloor,
    });
  }

  private async cleanInto(cleaned: Segment, segment: Segment, filter: BatchFilter): Promise<void> {
    const endOffset = this.endOf(segment);
    for (let position = 0; ;) {
      const chunk = await this.read(segment, position);
      if (chunk === null) return;
      this.out.begin(cleaned);
      for (let at = 0; at < chunk.end;) {
        const size = this.source.check(segment, chunk, at, endOffset);
        const source = this.source.readable(segment, chunk, at);
        const from = source === chunk ? at : 0;
        const records =
          this.decompressNow(segment, source, from) ?? (await this.decompressAsync(segment, source, from));
        const outcome = filtered(segment, () =>
          filter.filter(source.bytes, from, records.bytes, records.start, records.end),
        );
        // The message had magic 0 or 1 and has been converted to a record batch. The batch's header gets the message's codec, with which the batch is then
        // compressed.
        if (source !== chunk && outcome.kind === "rewritten")
          outcome.header[batchAt.attributes + 1]! |= chunk.bytes[at + messageAt.attributes]! & attributeBits.codecMask;
        const rewritten = this.putOut(outcome, chunk, at, size);
        if (rewritten !== null) await this.packAsync(rewritten);
        at += size;
        if (this.options.pace.isSliceOver) await this.giveWay();
      }
      this.bytesRead += chunk.end;
      position += chunk.end;
      await this.write(cleaned);
    }
  }

  /**
   * Adds what compaction leaves of the batch to the output, and returns null. If the remaining records are large and must be compressed, returns the batch
   * instead, and the caller compresses it on the thread pool.
   */
  private putOut(outcome: BatchOutcome, chunk: Chunk, at: number, size: number): RewrittenBatch | null {
    const { out } = this;
    if (outcome.kind === "kept") out.keep(chunk.bytes, at, size);
    else if (outcome.kind === "emptied") out.add(outcome.bytes);
    else if (outcome.kind === "rewritten") {
      const codecId = batchCodecId(outcome.header, 0);
      if (codecId !== 0 && outcome.records.length >= poolBytesMin) return outcome;
      const compressed = codecId === 0 ? outcome.records : codecById(codecId)!.compress(outcome.records);
      out.assemble(outcome.header, compressed);
    }
    return null;
  }

  // --- reading, compressing, writing -----------------------------------------------------------

  private async read(segment: Segment, position: number): Promise<Chunk | null> {
    this.checkGoOn();
    const chunk = await this.source.read(segment, position);
    this.options.pace.beginSlice();
    this.checkGoOn();
    if (chunk !== null) await this.options.pace.spend(chunk.end, () => this.checkGoOn());
    return chunk;
  }

  private async write(cleaned: Segment): Promise<void> {
    const { chunks } = this.out;
    if (chunks.length === 0) return;
    const bytes = cleaned.sizeBytes - cleaned.writtenBytes;
    // The copy of a large segment could take the whole reserve, and leave nothing for the metadata.
    if (!this.state.space.admits("cleaner", bytes)) throw new DiskError("ENOSPC", this.state.folder, "compact");
    await cleaned.log.writeAsync(chunks, cleaned.writtenBytes);
    cleaned.writtenBytes = cleaned.sizeBytes;
    this.bytesWritten += bytes;
    await this.options.pace.spend(bytes, () => this.checkGoOn());
  }

  private async sync(cleaned: Segment): Promise<void> {
    const { disk } = this.state.environment;
    const { log } = cleaned;
    cleaned.indexes.write();
    await log.syncAsync();
    for (const path of cleaned.indexes.filePaths()) {
      const file = disk.open(path, "append");
      try {
        await file.syncAsync();
      } finally {
        file.close();
      }
    }
  }

  /**
   * Returns the batch's records, which are decompressed at once if necessary. Returns null if a compressed batch is so large that the thread pool should
   * decompress it.
   */
  private decompressNow(segment: Segment, { bytes, position }: Chunk, at: number): DecompressedRecords | null {
    const size = batchSize(bytes, at);
    if (batchCodecId(bytes, at) === 0) return { bytes, start: at + batchHeaderBytes, end: at + size };
    if (size === batchHeaderBytes) return { bytes, start: 0, end: 0 };
    if (size >= poolBytesMin) return null;
    return decompressed(segment, position + at, batchRecordsBytes(new RecordBatchView(bytes, at), decompressOptions));
  }

  private async decompressAsync(
    segment: Segment,
    { bytes, position }: Chunk,
    at: number,
  ): Promise<DecompressedRecords> {
    const records = await batchRecordsBytesAsync(new RecordBatchView(bytes, at), decompressOptions);
    this.options.pace.beginSlice();
    return decompressed(segment, position + at, records);
  }

  private async packAsync({ header, records }: RewrittenBatch): Promise<void> {
    const compressed = await codecById(batchCodecId(header, 0))!.compressAsync(records);
    this.options.pace.beginSlice();
    this.out.assemble(header, compressed);
  }

  private async giveWay(): Promise<void> {
    await this.options.pace.turn();
    this.checkGoOn();
  }

  private checkGoOn(): void {
    const { state } = this;
    if (this.options.isStopping()) throw new CleaningAborted("the cleaner stops");
    if (state.damage.ranges.length > 0) throw new CleaningAborted("the log is damaged");
    if (state.isOffline) throw new CleaningAborted("the log directory is offline");
    if (state.reshapeCount !== this.reshapeCount) throw new CleaningAborted("the log was truncated, moved or closed");
  }

  /**
   * Throws CleaningAborted if this compaction must not continue. `group` has the segments that are rewritten together; the compaction must end if retention has
   * deleted one of them.
   */
  private checkStill(group: readonly Segment[]): void {
    this.checkGoOn();
    const first = this.state.segments.indexOf(group[0]!);
    const isThere = first >= 0 && group.every((segment, index) => this.state.segments[first + index] === segment);
    if (!isThere) throw new CleaningAborted("segments were deleted");
    // A replica that was added during this pass may have copied the records that a released tombstone cancels.
    if (this.gate.exceeds(this.removalFloor)) throw new CleaningAborted("another replica needs the tombstones");
  }

  private get removalFloor(): number {
    return this.options.removalFloor?.() ?? Number.POSITIVE_INFINITY;
  }
}

interface GroupTools {
  readonly transactions: CleanedTransactions;
  /** Called for each aborted transaction whose marker stays in the log: adds its entry to the transaction index of the new segment. */
  keepAborted: ConstructorParameters<typeof CleanedTransactions>[0] & object;
}

type RewrittenBatch = BatchOutcome & { readonly kind: "rewritten" };

interface DecompressedRecords {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

function decompressed(segment: Segment, position: number, records: Buffer | DecompressionProblem): DecompressedRecords {
  if (records instanceof DecompressionProblem)
    throw new UncleanableSegment(`the batch at byte ${position} of ${segment.log.path}: ${records}`);
  return { bytes: records, start: 0, end: records.length };
}

function filtered<T>(segment: Segment, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof DamagedRecords)
      throw new UncleanableSegment(`a batch of ${segment.log.path} cannot be read: ${error.message}`);
    throw error;
  }
}
