// Lets an operator pause in the middle of a row or watermark that makes many rows. The operator then keeps the rest of
// that work and all further input as its backlog, and the job resumes it when its sinks have room.
import { fromPresentOrigin } from "./row-error.ts";

/** Operators pause when they have together made this many rows beyond one for each row of their input. */
const stepsMaxDefault = 4096;
/**
 * So much input comes only from an operator that cannot pause. The backlog is then worked off at once, because the
 * heap's guard sees the rows that wait in sinks, but not those that wait here.
 */
const heldMax = 50_000;

/** Turning to another key may mean a search on disk, which takes as long as several rows. */
const stepsPerKey = 4;

/** Work that yields after each row, so that its operator can pause. */
export type Work = Generator<unknown, void>;

/** Work yields this at a point at which it refers to no record. If it pauses there, the operator's tables can be evicted. */
export const holdsNoRecord = Symbol("holdsNoRecord");

/** Does work without a pause. */
export function finish(work: Iterable<unknown> | null): void {
  if (work !== null) for (const _step of work);
}

/** The backlogs of a job's operators. It counts rows and not time, so the pauses are the same on each machine. */
export class Backlogs {
  readonly #stepsMax: number;
  #stepCount = 0;
  /** In the order in which they are resumed: an operator comes before those from which it gets rows. */
  #paused: Backlog[] = [];
  /** Those that have paused or got input since the last call of `resumeNext`. The inner call of two ends first. */
  readonly #latest = new Set<Backlog>();

  constructor(stepsMax = stepsMaxDefault) {
    this.#stepsMax = stepsMax;
  }

  get isEmpty(): boolean {
    return this.#paused.length === 0 && this.#latest.size === 0;
  }

  /** Call this when the sinks have had the chance to hold the job back. */
  resetCount(): void {
    this.#stepCount = 0;
  }

  /** Lets one operator work until it pauses again. Call this only if there is a backlog. */
  resumeNext(): void {
    this.#paused = [...this.#latest, ...this.#paused.filter((backlog) => !this.#latest.has(backlog))];
    this.#latest.clear();
    this.resetCount();
    this.#paused.shift()!.resume();
  }

  /** Returns whether the operator should pause now. */
  spend(stepCount: number): boolean {
    this.#stepCount += stepCount;
    return this.#stepCount >= this.#stepsMax;
  }

  onWaiting(backlog: Backlog): void {
    this.#latest.add(backlog);
  }
}

export class Backlog {
  /** Null: the operator never pauses. */
  all: Backlogs | null = null;
  /** Whether the operator must pass its input to `hold`. */
  isPaused = false;
  #rest: (() => void) | null = null;
  #held: (() => void)[] = [];
  #heldAt = 0;
  #heldRecordsInLastPause = false;

  /** Whether the operator has paused within a row or watermark, and may hold any of its records. */
  get isInMiddle(): boolean {
    return this.#rest !== null && this.#heldRecordsInLastPause;
  }

  /** Keeps the call that repeats an input until the operator has done all that came before. */
  hold(input: () => void): void {
    const later = fromPresentOrigin();
    this.#held.push(() => later(input));
    const all = this.all!;
    all.onWaiting(this);
    if (this.#held.length - this.#heldAt < heldMax) return;
    this.all = null;
    this.resume();
    this.all = all;
  }

  /** Does work that yields after each row. It must be the last thing that the operator does for its present input. */
  run(work: Iterator<unknown>): void {
    for (let step = work.next(); step.done !== true; step = work.next()) {
      const holdsRecords = step.value !== holdsNoRecord;
      // The last pause allowed no eviction, so the first one that does is taken.
      if (holdsRecords) this.spend(1);
      else this.spend(this.#heldRecordsInLastPause ? Number.POSITIVE_INFINITY : stepsPerKey);
      if (!this.isPaused) continue;
      this.#heldRecordsInLastPause = holdsRecords;
      const later = fromPresentOrigin();
      this.#rest = () => later(() => this.run(work));
      return;
    }
  }

  /** Counts rows that the operator has made. It may pause before its next input. */
  spend(stepCount: number): void {
    if (this.all?.spend(stepCount) !== true) return;
    this.isPaused = true;
    this.all.onWaiting(this);
  }

  resume(): void {
    const rest = this.#rest;
    this.#rest = null;
    this.isPaused = false;
    rest?.();
    while (!this.isPaused && this.#heldAt < this.#held.length) {
      this.#held[this.#heldAt++]!();
      if (!this.isPaused) this.spend(1);
    }
    if (this.#heldAt < this.#held.length) return;
    this.#held = [];
    this.#heldAt = 0;
  }
}
