// Finds the producers whose throughput is limited by replication through a bucket, where each request waits for an
// upload. Such a producer is "held back": all its requests wait, and its batches are full but small.
import type { Clock } from "@blumfeld/core/base";

/** An idempotent producer has at most this many requests in flight. */
const requestsInFlightMax = 5;
/** Around Java's default of 16 KiB. Smaller batches were not full, and larger ones carry enough. */
const batchBytesMin = 8 * 1024;
const batchBytesMax = 64 * 1024;
const shownMs = 60_000;
const namesMax = 20;

interface ProduceRequest {
  readonly isWaiting: boolean;
}

export class HeldBackProducers {
  private readonly clock: Clock;
  /** By connection: its last requests with full but small batches. */
  private readonly requests = new WeakMap<object, readonly ProduceRequest[]>();
  /** When each client id was last held back. */
  private readonly seenMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** The producers that were held back within the last minute. */
  get clientIds(): string[] {
    for (const [clientId, atMs] of this.seenMs)
      if (atMs < this.clock.monotonicMs() - shownMs) this.seenMs.delete(clientId);
    return [...this.seenMs.keys()];
  }

  /**
   * Notes a produced batch of `bytes` bytes, and updates `seenMs`, which lists the clients that are held back. A client
   * is listed when the waiting requests of its connection, counting those with full but small batches, are exactly as
   * many as an idempotent producer may have in flight. A larger batch, or more requests, take it off the list.
   */
  onBatch(connection: object, clientId: string, request: ProduceRequest, bytes: number): void {
    if (bytes > batchBytesMax) this.seenMs.delete(clientId);
    const earlier = this.requests.get(connection) ?? [];
    const isFullButSmall = bytes >= batchBytesMin && bytes <= batchBytesMax;
    if (!isFullButSmall || earlier.includes(request)) return;
    const waiting = [...earlier.slice(-requestsInFlightMax).filter(({ isWaiting }) => isWaiting), request];
    this.requests.set(connection, waiting);
    if (waiting.length > requestsInFlightMax) this.seenMs.delete(clientId);
    else if (waiting.length === requestsInFlightMax && this.clientIds.length < namesMax)
      this.seenMs.set(clientId, this.clock.monotonicMs());
  }
}
