// Proves that partitions are quiet. Silence alone does not: it may be a backlog, an open transaction or an outage. So
// the brokers are asked where the partitions end, and only those that were delivered up to there are reported.
import type { Consumer } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import type { ConnectorHost, SourceOutput } from "../connector.ts";
import { splitName } from "./split-places.ts";

export interface CatchUpWatchOptions {
  readonly consumer: Pick<Consumer, "inputEnds" | "positions">;
  readonly host: Pick<ConnectorHost, "logger" | "now" | "timers">;
  readonly output: Pick<SourceOutput, "onCaughtUp">;
  readonly idleMs: number;
  /** Whether a batch is on its way to the job. The consumer's position is past that batch already. */
  readonly isDelivering: (split: string) => boolean;
  /** Starts to read the partitions that were added. */
  readonly search: () => Promise<void>;
}

const intervalMsMin = 50;
const intervalMsMax = 1000;
/** A longer time between two responses counts as an outage. */
const silenceMsMax = 3000;

export class CatchUpWatch {
  readonly #options: CatchUpWatchOptions;
  readonly #stop = new AbortController();
  #respondedMs = Number.NEGATIVE_INFINITY;
  #reachableSinceMs = 0;

  constructor(options: CatchUpWatchOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { host, idleMs } = this.#options;
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.look().catch((err: unknown) => {
        if (!signal.aborted) host.logger.warn({ err }, "event time waits, because the end of a topic is not known");
      });
      await sleep(host.timers, Math.min(Math.max(idleMs / 4, intervalMsMin), intervalMsMax), signal);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async look(): Promise<void> {
    const { consumer, host, idleMs, isDelivering, output, search } = this.#options;
    const timeMs = host.now();
    const { ends, partitions } = await consumer.inputEnds({ signal: this.#stop.signal });
    if (host.now() - this.#respondedMs > silenceMsMax) this.#reachableSinceMs = host.now();
    this.#respondedMs = host.now();
    if (partitions?.own !== partitions?.all) return search();
    // After an outage, producers need time to send what they have kept.
    if (timeMs - this.#reachableSinceMs < idleMs) return;
    // By the next turn, a batch that the consumer has just handed out counts for `isDelivering`.
    await new Promise<void>((resolve) => void host.timers.nextTurn(resolve));
    const positions = new Map(consumer.positions().map((each) => [splitName(each), each.offset]));
    const read = ends.filter((end) => (positions.get(splitName(end)) ?? -1) >= end.offset).map(splitName);
    for (const split of read.filter((each) => !isDelivering(each))) await output.onCaughtUp?.(split, timeMs);
  }
}
