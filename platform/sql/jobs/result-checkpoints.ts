// Takes a checkpoint soon after a job has written into its transaction, because readers see those results only then.
import type { Clock, TimerHandle, Timers } from "@blumfeld/core/base";

const pauseMsMin = 400;
/** After a checkpoint, the job works at least this many times as long as the checkpoint has taken. */
const pauseFactor = 8;
/** One slow sync does not make checkpoints expensive, so the quickest of this many counts. */
const recentCount = 3;

export interface ResultCheckpointsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Takes a checkpoint. It does not reject. */
  readonly take: () => Promise<void>;
}

export class ResultCheckpoints {
  readonly #options: ResultCheckpointsOptions;
  #earliestMs = 0;
  #recentMs: readonly number[] = [];
  #timer: TimerHandle | null = null;
  #isEnded = false;

  constructor(options: ResultCheckpointsOptions) {
    this.#options = options;
  }

  /** Call this when results wait for a commit. */
  onResults(): void {
    if (this.#timer !== null || this.#isEnded) return;
    const { clock, take, timers } = this.#options;
    const timer = timers.after(Math.max(0, this.#earliestMs - clock.monotonicMs()), async () => {
      await take();
      // No checkpoint was possible, as during a snapshot. The next results ask again.
      if (this.#timer === timer) this.#pause(pauseMsMin);
    });
    this.#timer = timer;
  }

  /** Call this after each checkpoint, whatever has caused it. It has committed all results so far. */
  onCheckpoint(tookMs: number): void {
    this.#recentMs = [...this.#recentMs, tookMs].slice(-recentCount);
    this.#pause(Math.max(pauseMsMin, pauseFactor * Math.min(...this.#recentMs)));
  }

  #pause(pauseMs: number): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#earliestMs = this.#options.clock.monotonicMs() + pauseMs;
  }

  cancel(): void {
    this.#isEnded = true;
    this.#timer?.cancel();
  }
}
