// One user's share of the gateway's thread and heap. A piece of work that takes too much fails alone. After a long
// piece, all work of that user pauses for as long again, so the other users get at least half of the thread.
import { type Clock, sleep, type Timers } from "@blumfeld/core/base";
import { type Heap, TimeLimitExceeded } from "@blumfeld/host/process";
import { SqlError } from "../../errors.ts";
import { metered, type WorkBudget, type WorkMeter } from "../../operators/base/work-meter.ts";

export const cpuSetting = "blumfeld.budget.cpu.ms";
export const memorySetting = "blumfeld.budget.memory.bytes";

export interface UserBudgetParts {
  readonly cpuMsMax: number;
  readonly valueBytesMax: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly heap: Heap;
  readonly cpuMs: () => number;
  readonly runWithinTime: <Result>(msMax: number, work: () => Result) => Result;
}

/** Shorter pieces cause no pause. */
const longPieceMsMin = 100;
/** Planning may take so many steps, and so many more for each character. The first part is for the views that it uses. */
const planning = { stepsMin: 1_000_000, stepsPerCharacter: 100 };
/** Planning that counts no steps is ended by the wall clock, which also runs while the process waits for a core. */
const wallClockFactor = 5;
/** A piece that has taken fewer steps, and has made no large value, is not what has filled the heap. */
const guiltyStepsMin = 50_000;
/** Nor is a piece that has added less than this share of the heap. */
const guiltyShareMin = 0.02;
/** Below the shares at which jobs are stopped for their state, so that the piece fails and not the job of another user. */
const heapShares = { collected: 0.76, full: 0.7 };

export class UserBudget implements WorkBudget {
  readonly #parts: UserBudgetParts;
  #pausedUntilMs = 0;

  constructor(parts: UserBudgetParts) {
    this.#parts = parts;
  }

  ready(): Promise<void> | null {
    const leftMs = this.#pausedUntilMs - this.#parts.clock.monotonicMs();
    return leftMs > 0 ? sleep(this.#parts.timers, leftMs) : null;
  }

  run<Result>(work: () => Result): Result {
    return this.#within(new Piece(this.#parts, Number.POSITIVE_INFINITY), work);
  }

  plan<Result>(characters: number, work: () => Result): Result {
    const { cpuMsMax, runWithinTime } = this.#parts;
    const piece = new Piece(this.#parts, planning.stepsMin + planning.stepsPerCharacter * characters);
    try {
      return this.#within(piece, () => runWithinTime(wallClockFactor * cpuMsMax, work));
    } catch (error) {
      throw error instanceof TimeLimitExceeded ? tooSlow(cpuMsMax) : error;
    }
  }

  #within<Result>(piece: Piece, work: () => Result): Result {
    try {
      const result = metered(piece, work);
      // Some callers go on after an SqlError, as constant folding does.
      if (piece.failure !== null) throw piece.failure;
      return result;
    } finally {
      const nowMs = this.#parts.clock.monotonicMs();
      const tookMs = nowMs - piece.startedMs;
      if (tookMs >= longPieceMsMin) this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs) + tookMs;
    }
  }
}

/** The stage "plan" keeps a job from being restarted, after which it would take as much again. */
const exceeded = (problem: string): SqlError => new SqlError("plan", problem);

const tooSlow = (msMax: number): SqlError =>
  exceeded(
    `The statement has computed for more than ${msMax} ms without a pause, which is the budget of one user (${cpuSetting}). Make its joins and windows more selective, or ask an administrator to raise the limit.`,
  );

class Piece implements WorkMeter {
  readonly startedMs: number;
  failure: SqlError | null = null;
  readonly #parts: UserBudgetParts;
  readonly #stepsMax: number;
  #steps = 0;
  #valueBytes = 0;
  /** The least that the heap has held at a check of this piece. What it holds beyond that, the piece has added. */
  #heapBytesMin: number | null = null;
  /** The process's CPU time when the piece was first checked. Most pieces never are, and so need not ask for it. */
  #firstCpuMs: number | null = null;

  constructor(parts: UserBudgetParts, stepsMax: number) {
    this.#parts = parts;
    this.#stepsMax = stepsMax;
    this.startedMs = parts.clock.monotonicMs();
  }

  onSteps(count: number): void {
    this.#steps += count;
    if (this.#steps > this.#stepsMax)
      this.#fail(
        exceeded(
          `The statement is too complex: planning it takes more than ${this.#stepsMax} steps, which is the budget for its length. Use each view, named query and computed column fewer times.`,
        ),
      );
    this.#checkTime();
    this.#heapBytesMin ??= this.#parts.heap.oldBytes();
    if (this.#steps >= guiltyStepsMin) this.#checkHeap(0);
  }

  onLargeValue(bytes: number): void {
    const { valueBytesMax } = this.#parts;
    this.#valueBytes += bytes;
    if (this.#valueBytes > valueBytesMax)
      this.#fail(
        exceeded(
          `The statement would make ${this.#valueBytes} bytes of large values at once, and the budget of one user is ${valueBytesMax} (${memorySetting}). Make them smaller, or ask an administrator to raise the limit.`,
        ),
      );
    this.#checkTime();
    this.#checkHeap(bytes);
  }

  #checkTime(): void {
    const { clock, cpuMs, cpuMsMax } = this.#parts;
    this.#firstCpuMs ??= cpuMs();
    if (clock.monotonicMs() - this.startedMs > cpuMsMax && cpuMs() - this.#firstCpuMs > cpuMsMax)
      this.#fail(tooSlow(cpuMsMax));
  }

  #checkHeap(dueBytes: number): void {
    const { heap } = this.#parts;
    if (!this.#hasFilled(heapShares.collected, dueBytes)) return;
    heap.collect();
    if (!this.#hasFilled(heapShares.full, dueBytes)) return;
    const megabytes = Math.round(heap.bytesMax / 2 ** 20);
    this.#fail(
      exceeded(
        `The statement makes more rows or values than fit into the gateway's heap of ${megabytes} MB, which all users share. Make it more selective, or ask an administrator for a larger heap (NODE_OPTIONS=--max-old-space-size).`,
      ),
    );
  }

  #hasFilled(share: number, dueBytes: number): boolean {
    const { heap } = this.#parts;
    const usedBytes = heap.usedBytes();
    this.#heapBytesMin = Math.min(this.#heapBytesMin ?? heap.oldBytes(), usedBytes);
    if (usedBytes + dueBytes < share * heap.bytesMax) return false;
    return heap.oldBytes() + dueBytes - this.#heapBytesMin >= guiltyShareMin * heap.bytesMax;
  }

  #fail(error: SqlError): never {
    this.failure ??= error;
    throw this.failure;
  }
}
