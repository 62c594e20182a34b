// Takes a checkpoint soon after a job has written into its transaction, because readers see those results only then.
import { type Clock, Gathering, type TimerHandle, type Timers } from "@blumfeld/core/base";

const pauseMs = 400;

export interface ResultCheckpointsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Takes a checkpoint. It does not reject. */
  readonly take: () => Promise<void>;
}

export class ResultCheckpoints {
  readonly #options: ResultCheckpointsOptions;
  /** Each checkpoint syncs the disk, so there are no bursts. */
  readonly #gathering = new Gathering(pauseMs, 0);
  #timer: TimerHandle | null = null;
  #isEnded = false;

  constructor(options: ResultCheckpointsOptions) {
    this.#options = options;
  }

  /** Call this when results wait for a commit. */
  onResults(): void {
    if (this.#timer !== null || this.#isEnded) return;
    const { clock, take, timers } = this.#options;
    const timer = timers.after(Math.max(0, this.#gathering.endMs - clock.monotonicMs()), async () => {
      await take();
      // No checkpoint was possible, as during a snapshot. The next results ask again.
      if (this.#timer === timer) this.#pause();
    });
    this.#timer = timer;
  }

  /** Call this after each checkpoint, whatever has caused it. It has committed all results so far. */
  onCheckpoint(tookMs: number): void {
    this.#pause(tookMs);
  }

  #pause(tookMs?: number): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#gathering.onBatch(this.#options.clock.monotonicMs(), tookMs);
  }

  cancel(): void {
    this.#isEnded = true;
    this.#timer?.cancel();
  }
}
