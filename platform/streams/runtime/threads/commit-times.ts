// Decides when a thread commits: at the end of its interval, or early when it has caught up.
import { type Clock, Gathering } from "@blumfeld/core/base";

export class CommitTimes {
  /** Whether records were processed since the last commit. */
  hasUncommitted = false;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #early: Gathering | null;
  #intervalMs = 0;
  #nextMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, earlyCommitMs: number | undefined) {
    this.#clock = clock;
    this.#early = earlyCommitMs === undefined ? null : new Gathering(earlyCommitMs);
  }

  /** The interval follows from the guarantee, which is known only when the thread has reached the cluster. */
  start(intervalMs: number): void {
    this.#intervalMs = intervalMs;
    this.#nextMs = this.#clock.monotonicMs() + intervalMs;
  }

  isDue(tasks: { readonly needsCommit: boolean; readonly isCaughtUp: boolean }): boolean {
    if (this.#clock.monotonicMs() >= this.#nextMs || tasks.needsCommit) return true;
    return this.#untilEarlyMs <= 0 && tasks.isCaughtUp;
  }

  onCommitted(tookMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#nextMs = nowMs + this.#intervalMs;
    if (this.hasUncommitted) this.#early?.onBatch(nowMs, tookMs);
    this.hasUncommitted = false;
  }

  /** Shortens a rest so that it ends with the next commit. Only for an early one does it get shorter than `pollMs`. */
  limit(restMs: number, pollMs: number): number {
    const untilNextMs = this.hasUncommitted ? this.#nextMs - this.#clock.monotonicMs() : restMs;
    const untilEarlyMs = Math.ceil(this.#untilEarlyMs);
    // An early commit that is overdue waits for records that the brokers are known to have.
    if (untilEarlyMs <= 0) return pollMs;
    return Math.min(Math.max(pollMs, Math.min(restMs, untilNextMs)), untilEarlyMs);
  }

  get #untilEarlyMs(): number {
    if (this.#early === null || !this.hasUncommitted) return Number.POSITIVE_INFINITY;
    return this.#early.endMs - this.#clock.monotonicMs();
  }
}
