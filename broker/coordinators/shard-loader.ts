// Loads a coordinator's partition into memory, from start to end, in slices: between them the event loop handles other work.
import { type Clock, type Logger, mebibyte, sleep, type Timers } from "@blumfeld/core/base";
import { batchRecordsBytesAsync, DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import type { Shard, ShardRuntime, TransactionalWriter } from "@blumfeld/core/coordinator";
import { type Offset, parseControlKey, type RecordBatchView, RecordCursor, wholeSizeAt } from "@blumfeld/core/model";
import { readSoundSlice } from "../base/sound-slice.ts";
import type { Partition } from "../partition/partition.ts";

/** How many bytes of the log are read at a time when a coordinator loads its state. */
const loadSliceBytesMax = mebibyte;
/** How long loading may block the event loop before it pauses for other work. */
const loadStallMsMax = 15;
/** The largest size in bytes that a batch may have after decompression when a coordinator loads it. With a larger batch, loading fails. */
const loadBatchBytesMax = 64 * mebibyte;

interface LoadPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

type Runtime = ShardRuntime<Shard<unknown, unknown>, unknown, unknown>;

/** Loads the coordinator's partition into its shard. Rejects if a batch is damaged. Stops early if the shard is closed before everything is loaded. */
export async function loadShard<S extends Shard<Entry, Timer>, Entry, Timer>(
  runtime: ShardRuntime<S, Entry, Timer>,
  partition: Partition,
  ports: LoadPorts,
): Promise<void> {
  const { log } = partition;
  if (log === null) throw new Error(`${partition.name} is offline`);
  const { clock, timers, logger } = ports;
  const startedMs = clock.monotonicMs();
  const endOffset = log.logEndOffset;
  const load = new Load(runtime as unknown as Runtime, clock, timers);
  let offset = log.logStartOffset;
  while (offset < endOffset) {
    const slice = log.read(offset, { bytesMax: loadSliceBytesMax, upTo: endOffset, minOneBatch: true });
    if (slice.kind === "out-of-range" || slice.kind === "tiered")
      throw new Error(`${partition.name} does not contain offset ${offset}`);
    if (slice.kind === "empty") break;
    const bytes = await readSoundSlice(log, slice);
    if (runtime.currentState !== "loading") return;
    const next = await load.batches(bytes, offset, endOffset);
    if (runtime.currentState !== "loading") return;
    offset = next;
  }
  const loadMs = Math.round(clock.monotonicMs() - startedMs);
  if (load.recordCount > 0)
    logger.info({ partition: partition.name, records: load.recordCount, loadMs }, "the coordinator has loaded its log");
  runtime.finishLoading(log.highWatermark);
}

class Load {
  recordCount = 0;
  private readonly runtime: Runtime;
  private readonly clock: Clock;
  private readonly timers: Timers;
  private readonly cursor = new RecordCursor();
  private sliceStartMs: number;

  constructor(runtime: Runtime, clock: Clock, timers: Timers) {
    this.runtime = runtime;
    this.clock = clock;
    this.timers = timers;
    this.sliceStartMs = clock.monotonicMs();
  }

  /** Applies the complete batches in `bytes` to the coordinator's state. Returns the offset after the last of them. */
  async batches(bytes: Buffer, from: Offset, endOffset: Offset): Promise<Offset> {
    let next = from;
    let position = 0;
    for (;;) {
      const size = wholeSizeAt(bytes, position);
      if (size < 0) return next;
      const batch = storedBatch(bytes, position, { outputBytesMax: loadBatchBytesMax });
      if (batch instanceof DecompressionProblem) throw batch;
      if (batch.baseOffset >= endOffset) return endOffset;
      await this.batch(batch, from);
      if (this.runtime.currentState !== "loading") return next;
      next = batch.nextOffset;
      position += size;
    }
  }

  private async batch(batch: RecordBatchView, from: Offset): Promise<void> {
    const { cursor, runtime } = this;
    if (batch.codecId === 0) cursor.openBatch(batch.buffer, batch.position);
    else {
      const records = await batchRecordsBytesAsync(batch, { outputBytesMax: loadBatchBytesMax });
      if (records instanceof DecompressionProblem) throw records;
      cursor.openRecords(batch, records);
    }
    const { isControl, isTransactional } = batch;
    const writer: TransactionalWriter | null = isTransactional
      ? { producerId: batch.producerId, producerEpoch: batch.producerEpoch }
      : null;
    while (cursor.next()) {
      if (cursor.offset < from) continue;
      if (isControl) this.marker(cursor.key, writer);
      else if (cursor.keyLength >= 0) {
        if (writer !== null || !runtime.loadInPlace(cursor))
          runtime.load(cursor.key!, cursor.value, cursor.timestamp, writer);
        this.recordCount++;
      }
      if ((this.recordCount & 63) === 0 && this.clock.monotonicMs() - this.sliceStartMs > loadStallMsMax) {
        await this.giveWay();
        if (runtime.currentState !== "loading") return;
      }
    }
    if (cursor.problem !== null) throw cursor.problem;
  }

  private marker(key: Buffer | null, writer: TransactionalWriter | null): void {
    const type = key === null ? null : (parseControlKey(key)?.type ?? null);
    if (writer !== null && (type === "commit" || type === "abort"))
      this.runtime.loadTransactionEnd(writer, type === "commit");
  }

  private async giveWay(): Promise<void> {
    await sleep(this.timers, 0);
    this.sliceStartMs = this.clock.monotonicMs();
  }
}
