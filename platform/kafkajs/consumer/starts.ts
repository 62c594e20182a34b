// Keeps the offsets at which a group starts in topics without `fromBeginning`. "The end" moves, so if it were looked up
// again after a restart or a rebalance, the messages in between would be lost. With autoCommit a start is committed,
// which tells other members too. Without it, only this consumer remembers the start.
import type { Consumer as Client } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import type { ResolvedRetry } from "../base/retry.ts";
import { timers } from "../base/timers.ts";
import type { ConsumerRunConfig } from "../types/consumer.ts";
import type { TopicPartition } from "../types/metadata.ts";
import { keyOf, type NextOffset, type ResolvedOffsets, whereOf } from "./offsets.ts";

interface StartParts {
  readonly client: Client;
  readonly config: ConsumerRunConfig;
  readonly retry: ResolvedRetry;
  /** The start of each partition that had no committed offset. It outlives a run. */
  readonly startOffsets: Map<string, number>;
}

export class Starts {
  readonly #parts: StartParts;
  readonly #offsets: ResolvedOffsets;
  readonly #unknown = new Set<string>();
  #assignment = new AbortController();

  constructor(parts: StartParts, offsets: ResolvedOffsets) {
    this.#parts = parts;
    this.#offsets = offsets;
  }

  /** Whether the partition's start is being looked up. Nothing may be read from it until then. */
  isUnknown(where: TopicPartition): boolean {
    return this.#unknown.has(keyOf(where));
  }

  /** Leaves the start of this partition to the program's seek. */
  skip(where: TopicPartition): void {
    this.#unknown.delete(keyOf(where));
  }

  /** Ends all look-ups. kafkajs's assigners are eager, so a rebalance takes away every partition. */
  cancel(): void {
    this.#assignment.abort();
    this.#assignment = new AbortController();
    this.#unknown.clear();
  }

  /**
   * Finds and keeps the starts of newly assigned partitions. A rebalance must not wait for this, because the
   * coordinator may answer only when an open transaction has ended.
   */
  async find(partitions: readonly TopicPartition[]): Promise<void> {
    const { signal } = this.#assignment;
    for (const where of partitions) this.#unknown.add(keyOf(where));
    while (!signal.aborted && partitions.some((where) => this.isUnknown(where))) {
      try {
        await this.#lookUp(partitions, signal);
      } catch (error) {
        if (signal.aborted) return;
        if ((error as { retriable?: boolean }).retriable !== true) throw error;
        // The client gives up at once if its next backoff would outlast the call's timeout, so wait here.
        await sleep(timers, this.#parts.retry.initialRetryTime, signal);
      }
    }
  }

  async #lookUp(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const { client, config, startOffsets } = this.#parts;
    const committed = await client.committed(partitions, { signal });
    signal.throwIfAborted();
    const fresh: TopicPartition[] = [];
    for (const [index, where] of partitions.entries()) {
      if (!this.isUnknown(where)) continue;
      const offset = committed[index]?.offset;
      const kept = startOffsets.get(keyOf(where));
      if (offset === undefined) {
        if (kept !== undefined) client.seek(where, kept);
        fresh.push(where);
        continue;
      }
      startOffsets.delete(keyOf(where));
      this.#offsets.expect({ ...whereOf(where), offset });
      this.skip(where);
    }
    const positions = await Promise.all(fresh.map((where) => client.position(where, { signal })));
    signal.throwIfAborted();
    const found = fresh.map((where, index) => ({ ...whereOf(where), offset: positions[index]! }));
    const starts = found.filter((where) => this.isUnknown(where));
    for (const start of starts) {
      startOffsets.set(keyOf(start), start.offset);
      this.skip(start);
    }
    if (config.autoCommit !== false && starts.length > 0) this.#commit(starts);
  }

  /** The program has handled nothing yet, so it gets no event for this commit. */
  #commit(starts: readonly NextOffset[]): void {
    for (const start of starts) this.#offsets.begin(start);
    const { signal } = this.#assignment;
    this.#parts.client.commit(starts).catch(() => {
      // The next commit of resolved offsets includes these, and logs its failure.
      if (!signal.aborted) this.#offsets.committed(starts.map((start) => ({ ...start, offset: -1 })));
    });
  }
}
