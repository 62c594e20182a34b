// Moves the clocks of all processes of the world, through a file that `preload.ts` reads. The check's own stay real.
import { appendFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { letTimePass } from "../../../support/real-time.ts";
import { shiftOpensslClock } from "./openssl-clock.ts";

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;
export const yearMs = 365 * dayMs;

export interface Shift {
  readonly wallMs: number;
  readonly monotonicMs: number;
  /** When this grows, all connections break. */
  readonly sleepCount: number;
}

/** A change is announced ahead, so that it takes effect in all processes at the same real time. */
export interface ShiftChange {
  readonly before: Shift;
  readonly after: Shift;
  readonly atMs: number;
  /** The real time over which the change is spread evenly. */
  readonly overMs: number;
}

const announcementMs = 300;
const strideMs = 12_000;
const strideRealMs = 2000;

export class Clocks {
  /** Whether the wall clock has ever moved by about a day or more at once. */
  hasSkippedDay = false;
  readonly #file: string;
  #shift: Shift = { wallMs: 0, monotonicMs: 0, sleepCount: 0 };
  #errorMs = 0;

  constructor(folder: string) {
    this.#file = join(folder, "clocks.json");
    this.#announce(this.#shift);
  }

  /** What the machine's clock shows. */
  get wallMs(): number {
    return Date.now() + this.#shift.wallMs;
  }

  /** What a correct clock would show. */
  get trueMs(): number {
    return this.wallMs - this.#errorMs;
  }

  /** Moves both clocks, and fires the timers that become due. */
  pass(ms: number): Promise<void> {
    return this.#move({ wallMs: ms, monotonicMs: ms });
  }

  /** Makes both clocks run about six times as fast, without a jump, for `ms` or until `isOver`. */
  async stride(ms: number, isOver = () => false): Promise<void> {
    for (let passedMs = 0; passedMs < ms && !isOver(); passedMs += strideMs)
      await this.#move({ wallMs: strideMs, monotonicMs: strideMs }, strideRealMs);
  }

  /** As on Linux, the monotonic clock stands still while the machine sleeps. */
  sleep(ms: number): Promise<void> {
    return this.#move({ wallMs: ms, sleepCount: 1 });
  }

  /** Makes the wall clock fast by so much. Zero corrects it. */
  setError(errorMs: number): Promise<void> {
    const wallMs = errorMs - this.#errorMs;
    this.#errorMs = errorMs;
    return this.#move({ wallMs });
  }

  async #move({ monotonicMs = 0, sleepCount = 0, wallMs = 0 }: Partial<Shift>, overMs = 0): Promise<void> {
    this.hasSkippedDay ||= wallMs > 0.9 * dayMs;
    const after = {
      wallMs: this.#shift.wallMs + wallMs,
      monotonicMs: this.#shift.monotonicMs + monotonicMs,
      sleepCount: this.#shift.sleepCount + sleepCount,
    };
    this.#announce(after, overMs);
    await letTimePass(announcementMs + Math.max(announcementMs, overMs), "the change takes effect, and timers fire");
  }

  #announce(after: Shift, overMs = 0): void {
    const change: ShiftChange = { before: this.#shift, after, overMs, atMs: Date.now() + announcementMs };
    appendFileSync(`${this.#file}.history`, `${JSON.stringify(change)}\n`);
    writeFileSync(`${this.#file}.new`, JSON.stringify(change));
    renameSync(`${this.#file}.new`, this.#file);
    shiftOpensslClock(after.wallMs);
    this.#shift = after;
  }
}
