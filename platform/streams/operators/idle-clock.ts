// Moves the time of an operator forward by the wall clock while no record comes, so that the windows of a quiet input close too.
import type { Timers } from "./timers.ts";

/** How many times the clock looks for new records while it waits for `idleMs`. */
const looksPerWait = 4;
/** A look that is this much too late shows that the process was stopped or paused. */
const stallMs = 1000;

export interface IdleOptions {
  /** How long no record must come before the wall clock moves the time. */
  readonly waitMs: number;
  readonly timers: Timers;
  /** Whether the task has got all records that its topics have. */
  readonly isCaughtUp: () => boolean;
  /** Whether a jump of the wall clock means that the task could not fetch. A test moves its clock in jumps. */
  readonly hasRealClock: boolean;
}

export class IdleClock {
  /** The highest time of all records so far; -1 before the first record. */
  #time = -1;
  #isNew = false;
  /** Whether the time is from before a restart or a stall. The input then counts as idle only when nothing is left to fetch. */
  #isResumed = false;
  /** The wall clock's time at which this object last noticed a new record. */
  #noticedAt = 0;
  #lookedAt = Number.POSITIVE_INFINITY;

  /**
   * When no record has come for `idleMs`, calls `advance` again and again until the next record comes. `advance` gets the highest time of the records so far,
   * plus the wall-clock time since the last record.
   */
  constructor({ hasRealClock, isCaughtUp, timers, waitMs: idleMs }: IdleOptions, advance: (time: number) => void) {
    const lookMs = Math.ceil(idleMs / looksPerWait);
    timers.schedule(0, lookMs, (now) => {
      // The records that were written during a stall have not been fetched yet. They must not become late.
      if (hasRealClock && now - this.#lookedAt > lookMs + stallMs) this.resume(this.#time);
      this.#lookedAt = now;
      if (this.#isNew || (this.#isResumed && !isCaughtUp())) {
        this.#isNew = false;
        this.#noticedAt = now;
      } else if (this.#time >= 0 && now - this.#noticedAt >= idleMs) advance(this.#time + now - this.#noticedAt);
    });
  }

  /** Goes on from the highest time of the records before a restart. */
  resume(time: number): void {
    this.onRecord(time);
    this.#isResumed = true;
  }

  /** Tells the clock that a record with this time has come. */
  onRecord(time: number): void {
    this.#isNew = true;
    this.#isResumed = false;
    if (time > this.#time) this.#time = time;
  }
}
