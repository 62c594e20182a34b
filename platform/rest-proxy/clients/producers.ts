// The producers of the proxy: one for each Kafka user, so that the cluster applies the user's own permissions and quotas. Requests of one user share the
// producer, so that their records share batches.
import { Producer, type ProducerOptions } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, type TimerHandle, type Timers } from "@blumfeld/core/base";
import type { User } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";

export interface ProducersParts {
  readonly options: Partial<ProducerOptions>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface CachedProducer {
  readonly producer: Promise<Producer>;
  /** How many requests are using this producer now. */
  useCount: number;
  usedMs: number;
}

export class Producers {
  readonly #parts: ProducersParts;
  /** The producers by their users, the least recently used first. */
  readonly #kept = new Map<User, CachedProducer>();
  #timer: TimerHandle | null = null;

  constructor(parts: ProducersParts) {
    this.#parts = parts;
  }

  /** Lets `work` use the user's producer, which stays open until `work` has ended. */
  async use<Result>(user: User, work: (producer: Producer) => Promise<Result>): Promise<Result> {
    const kept = this.#keptFor(user);
    kept.useCount++;
    try {
      return await work(await kept.producer);
    } finally {
      kept.useCount--;
      kept.usedMs = this.#parts.clock.monotonicMs();
    }
  }

  /** Like `use`, for work that yields one result after another. */
  async *iterate<Item>(user: User, work: (producer: Producer) => AsyncIterable<Item>): AsyncGenerator<Item> {
    const kept = this.#keptFor(user);
    kept.useCount++;
    try {
      yield* work(await kept.producer);
    } finally {
      kept.useCount--;
      kept.usedMs = this.#parts.clock.monotonicMs();
    }
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    const all = [...this.#kept.values()];
    this.#kept.clear();
    await Promise.all(all.map((kept) => this.#close(kept)));
  }

  #keptFor(user: User): CachedProducer {
    const known = this.#kept.get(user);
    const kept = known ?? this.#open(user);
    this.#kept.delete(user);
    this.#kept.set(user, kept);
    return kept;
  }

  #open(user: User): CachedProducer {
    const { clock, options } = this.#parts;
    const producer = user.clientOptions().then((own) => new Producer({ ...options, ...own }));
    // If the producer cannot be opened, the requests that wait for it get the error, and the next request opens a new producer.
    producer.catch(() => this.#kept.delete(user));
    if (this.#kept.size >= restLimits.producerCountMax) this.#closeIdle(0, 1);
    this.#arm();
    return { producer, useCount: 0, usedMs: clock.monotonicMs() };
  }

  /** Closes up to `countMax` producers that nobody has used for `idleMs`. */
  #closeIdle(idleMs: number, countMax: number): void {
    let left = countMax;
    const beforeMs = this.#parts.clock.monotonicMs() - idleMs;
    for (const [user, kept] of this.#kept) {
      if (left === 0) return;
      if (kept.useCount > 0 || kept.usedMs > beforeMs) continue;
      this.#kept.delete(user);
      left--;
      void this.#close(kept);
    }
  }

  #arm(): void {
    this.#timer ??= this.#parts.timers.after(housekeepingMs(this.#parts.timers, restLimits.producerIdleMsMax), () => {
      this.#timer = null;
      this.#closeIdle(restLimits.producerIdleMsMax, Number.POSITIVE_INFINITY);
      if (this.#kept.size > 0) this.#arm();
    });
  }

  async #close({ producer }: CachedProducer): Promise<void> {
    try {
      await (await producer).close();
    } catch (err) {
      this.#parts.logger.warn({ err }, "a producer did not close");
    }
  }
}
