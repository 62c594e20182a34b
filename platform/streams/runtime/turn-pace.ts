// Decides how long tasks may process records before the thread lets heartbeats, fetches and commits run. The program's
// functions are synchronous, so nothing else in the thread runs while they do.
import type { Clock } from "@blumfeld/core/base";

/** After this time, each task processes only a few more records in the same turn. */
const turnMsMax = 50;
/** After this time, the remaining tasks wait for the next turn. */
const overdueMs = 200;
/** Reading the clock costs a tenth of a simple record, so it is read once for this many, as long as all are fast. */
const recordsPerLookMax = 8;
/** How many records a task may process in a turn that is over, if they are fast. */
const recordsPerTaskMin = 64;
/** After slow records, the clock is read after every record for this long. */
const waryMs = 600_000;
/** If it takes longer than this to flush the cache, later commits come after fewer records. */
const flushMsMax = 5000;

export class TurnPace {
  readonly #clock: Clock;
  #beginMs = 0;
  #lookedMs = 0;
  /** Starts at 1, and grows while records are fast. */
  #recordsPerLook = 1;
  #recordsUntilLook = 1;
  #waryUntilMs = Number.NEGATIVE_INFINITY;
  #taskRecords = 0;
  #uncommitted = 0;
  #uncommittedMax = Number.POSITIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  beginTurn(): void {
    this.#beginMs = this.#clock.monotonicMs();
  }

  beginTask(): void {
    this.#lookedMs = this.#clock.monotonicMs();
    this.#taskRecords = 0;
  }

  /** Whether no further task may begin in this turn. */
  get isOverdue(): boolean {
    return this.needsCommit || this.#clock.monotonicMs() - this.#beginMs >= overdueMs;
  }

  /** Whether the cache may hold so many updates that the program's functions would need too long for them. */
  get needsCommit(): boolean {
    return this.#uncommitted >= this.#uncommittedMax;
  }

  /** Call this after each record. Returns whether the task has to stop for this turn. */
  isOverAfterRecord(): boolean {
    this.#taskRecords++;
    if (++this.#uncommitted >= this.#uncommittedMax) return true;
    if (--this.#recordsUntilLook > 0) return false;
    const now = this.#clock.monotonicMs();
    // A garbage collection makes a record slow too, but rarely this slow.
    if (now - this.#lookedMs >= overdueMs) this.#waryUntilMs = now + waryMs;
    this.#lookedMs = now;
    this.#recordsPerLook = now < this.#waryUntilMs ? 1 : Math.min(this.#recordsPerLook + 1, recordsPerLookMax);
    this.#recordsUntilLook = this.#recordsPerLook;
    return now - this.#beginMs >= (this.#taskRecords >= recordsPerTaskMin ? turnMsMax : overdueMs);
  }

  /** Runs the flush of the cache, which cannot be interrupted, and learns from its duration. */
  flush<Result>(flush: () => Result): Result {
    const beginMs = this.#clock.monotonicMs();
    const result = flush();
    const tookMs = this.#clock.monotonicMs() - beginMs;
    if (tookMs > flushMsMax) this.#uncommittedMax = Math.ceil(((this.#uncommitted || 1) * flushMsMax) / tookMs / 4);
    else if (this.needsCommit && tookMs < flushMsMax / 8) this.#uncommittedMax *= 2;
    this.#uncommitted = 0;
    return result;
  }
}
