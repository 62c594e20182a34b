// Takes the marks of a Kafka table, and tells the job which of them the delivered records have passed.
import type { Consumer } from "@blumfeld/client";
import { InputProgress, keepMarking } from "@blumfeld/core/freshness";
import type { ConnectorHost, SourceOutput } from "../connector.ts";

export interface KafkaMarksOptions {
  readonly consumer: Pick<Consumer, "inputEnds" | "positions">;
  readonly host: Pick<ConnectorHost, "now" | "timers">;
  readonly report: NonNullable<SourceOutput["report"]>;
  readonly lookUpTopics: () => Promise<readonly string[]>;
  /** Starts to read the partitions that were added. */
  readonly search: () => Promise<void>;
}

/** A busy source delivers batches far more often than checkpoints need marks. */
const spacingMsMin = 100;

export class KafkaMarks {
  readonly #options: KafkaMarksOptions;
  readonly #stop = new AbortController();
  readonly #state = { waitReason: null as string | null, onProgress: () => void this.#moveCount++ };
  readonly #input = new InputProgress(this.#state);
  #moveCount = 0;
  #isDelivering = false;
  #lookedMs = Number.NEGATIVE_INFINITY;
  /** The topics and the number of their partitions at the last search. */
  #searched = "";

  constructor(options: KafkaMarksOptions) {
    this.#options = options;
  }

  start(): void {
    const { now, timers } = this.#options.host;
    void keepMarking(
      { clock: { wallMs: now, monotonicMs: now }, timers, signal: this.#stop.signal },
      async () => {
        await this.takeMark();
        // A quiet topic brings no batch after which to look. By the next turn, a batch under way counts as being delivered.
        timers.nextTurn(() => void (this.#stop.signal.aborted || this.look()));
      },
      (error) => {
        this.#input.onError(error);
        this.#report();
      },
    );
  }

  stop(): void {
    this.#stop.abort();
  }

  async takeMark(): Promise<void> {
    const { consumer, host, lookUpTopics, report, search } = this.#options;
    // The time comes first, because a pattern may match a further topic right after the lookup.
    const timeMs = host.now();
    const topics = await lookUpTopics();
    const ends = await consumer.inputEnds({ topics, signal: this.#stop.signal });
    this.#input.onMark({ ...ends, timeMs }, consumer.positions());
    report({ topics });
    this.#report();
    const found = `${topics} ${ends.partitions?.all}`;
    if (found !== this.#searched) await search();
    this.#searched = found;
  }

  /** From now on, the consumer's positions are ahead of what the query has. */
  onBatch(): void {
    this.#isDelivering = true;
  }

  onDelivered(): void {
    this.#isDelivering = false;
    if (Math.abs(this.#options.host.now() - this.#lookedMs) >= spacingMsMin) this.look();
  }

  /** Reports the newest mark that was passed. The consumer's positions count, since they also pass transaction markers. */
  look(): void {
    if (this.#isDelivering || !this.#input.hasPending) return;
    const { consumer, host, report } = this.#options;
    this.#lookedMs = host.now();
    const mark = this.#input.passed(consumer.positions());
    if (mark !== null) report({ mark, waitReason: this.#state.waitReason });
  }

  #report(): void {
    this.#options.report({ moveCount: this.#moveCount, waitReason: this.#state.waitReason });
  }
}
