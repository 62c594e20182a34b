// Lets the consumer of all messages fetch less often while no client subscribes to them. A consumer that keeps up sends one fetch for each produce request, and
// that costs the gateway and the broker almost as much as writing the messages. Without subscribers, the gateway only needs to know where the partitions end.
import type { Clock, Timers } from "@blumfeld/core/base";

/** How long one pause lasts. While the consumer makes pauses, it is up to twice this time behind the ends of the partitions. */
export const pauseMs = 10;
/** The consumer makes a pause only after this many batches have come within `pauseMs`. So a gateway with few messages is not behind. */
export const batchCountMin = 3;
/** The consumer makes no pause after more bytes than this have come within `pauseMs`. It could otherwise fall further and further behind. */
export const batchBytesMax = 256 * 1024;

export interface FeedPaceParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly consumer: { pause(): void; resume(): void };
  /** Whether any client has a subscription for which the consumer reads. */
  readonly hasSubscribers: () => boolean;
}

export class FeedPace {
  readonly #parts: FeedPaceParts;
  /** The batches that have come since `sinceMs`. */
  #recent = { sinceMs: Number.NEGATIVE_INFINITY, count: 0, bytes: 0 };
  #isPauseDue = false;
  #isClosed = false;

  constructor(parts: FeedPaceParts) {
    this.#parts = parts;
  }

  /** Call this for each batch that the consumer has read. */
  onBatch(bytes: number): void {
    const { clock, hasSubscribers, timers } = this.#parts;
    if (hasSubscribers()) return;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#recent.sinceMs >= pauseMs) this.#recent = { sinceMs: nowMs, count: 0, bytes: 0 };
    this.#recent.count++;
    this.#recent.bytes += bytes;
    if (this.#isPauseDue || this.#recent.count < batchCountMin) return;
    this.#isPauseDue = true;
    // A paused consumer also holds back the batches that it has fetched already. So let it hand them out first.
    timers.atTurnEnd(() => this.#pause());
  }

  close(): void {
    this.#isClosed = true;
  }

  #pause(): void {
    const { consumer, timers } = this.#parts;
    this.#isPauseDue = false;
    if (this.#isClosed || this.#recent.bytes > batchBytesMax) return;
    consumer.pause();
    timers.after(pauseMs, () => {
      if (!this.#isClosed) consumer.resume();
    });
  }
}
