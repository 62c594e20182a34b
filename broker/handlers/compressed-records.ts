// Decompresses the batches of produce requests before they are appended. Small batches are decompressed synchronously, because that costs less than handing
// them to the thread pool. Large ones go to the thread pool, so that they do not block the event loop, however many there are.
import { type Clock, kibibyte, type Timers } from "@blumfeld/core/base";
import { codecById, type DecompressionOptions, DecompressionProblem } from "@blumfeld/core/compression";
import { batchCodecId, batchHeaderBytes } from "@blumfeld/core/model";

/** The largest decompressed size of a batch that is decompressed synchronously. */
export const decompressedAtOnceBytesMax = 512 * kibibyte;
/** How much time one round of the event loop may spend on synchronous decompression. After that, batches go to the thread pool. */
export const decompressTurnMsMax = 10;
/**
 * What it costs the event loop to hand a batch to the thread pool and to take it back. Only the time that a batch needs beyond this counts against
 * `decompressTurnMsMax`, so that many small batches do not go to the thread pool.
 */
export const handOverMs = 0.03;
/** How many batches the thread pool decompresses in parallel: each may take `decompressedRecordsBytesMax` bytes, and the pool has other work too. */
const decompressAsyncCountMax = 2;

/** The decompressed records. Undefined if they were not decompressed: the log then checks the batch itself, and reports what is wrong with it. */
export type Decompressed = Buffer | undefined;

export class BatchDecompressor {
  private readonly clock: Clock;
  private readonly timers: Timers;
  private options: Required<DecompressionOptions> | null = null;
  private turnMs = 0;
  private runningCount = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.clock = parts.clock;
    this.timers = parts.timers;
  }

  /**
   * Decompresses a small batch synchronously and returns its records. Returns undefined if the batch is not compressed or cannot be decompressed. Returns
   * "later" if it is too large, or if this round of the event loop has no time left: then call `decompressAsync`.
   * The next call overwrites the records: see `keep`.
   */
  decompressAtOnce(batch: Buffer): Decompressed | "later" {
    if (batch.length < batchHeaderBytes) return undefined;
    const codecId = batchCodecId(batch, 0);
    const codec = codecId === 0 ? null : codecById(codecId);
    if (codec === null) return undefined;
    if (this.turnMs >= decompressTurnMsMax) return "later";
    this.options ??= {
      outputBytesMax: decompressedAtOnceBytesMax,
      reusedOutput: Buffer.allocUnsafeSlow(decompressedAtOnceBytesMax),
    };
    const startedMs = this.clock.monotonicMs();
    const records = codec.decompress(batch.subarray(batchHeaderBytes), this.options);
    if (this.turnMs === 0) this.timers.atTurnEnd(this.endTurn);
    this.turnMs += Math.max(this.clock.monotonicMs() - startedMs - handOverMs, Number.MIN_VALUE);
    if (!(records instanceof DecompressionProblem)) return records;
    return records.code === "too-large" ? "later" : undefined;
  }

  /** Returns records that stay valid after the next `decompressAtOnce`, for a batch that has to wait. */
  keep(records: Decompressed): Decompressed {
    return records !== undefined && records.buffer === this.options?.reusedOutput.buffer
      ? Buffer.from(records)
      : records;
  }

  private readonly endTurn = (): void => {
    this.turnMs = 0;
  };

  /** Decompresses on the thread pool, a few batches at a time, in order of arrival. `batch` must not change until the promise settles. */
  async decompressAsync(batch: Buffer, outputBytesMax: number): Promise<Decompressed | "too-large"> {
    if (this.runningCount >= decompressAsyncCountMax) await new Promise<void>((go) => this.waiting.push(go));
    else this.runningCount++;
    try {
      const codec = codecById(batchCodecId(batch, 0))!;
      const records = await codec.decompressAsync(batch.subarray(batchHeaderBytes), { outputBytesMax });
      if (!(records instanceof DecompressionProblem)) return records;
      return records.code === "too-large" ? "too-large" : undefined;
    } finally {
      // When a batch has been decompressed, the thread pool may begin with the next waiting one.
      const next = this.waiting.shift();
      if (next === undefined) this.runningCount--;
      else next();
    }
  }
}
