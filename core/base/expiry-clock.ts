// The time by which old things are deleted. It follows a forward leap of the wall clock only after a delay, so a wrong
// date that is corrected meanwhile deletes nothing.
import type { Clock, Logger } from "./ports.ts";
import { sum } from "./sum.ts";

/** Smaller steps are the ordinary work of time synchronization. */
const leapMsMin = 60_000;

/** The present time for a decision to delete something because of its age. Never store it as a timestamp. */
export function expiryNowMs(clock: Clock): number {
  return clock.expiryMs?.() ?? clock.wallMs();
}

interface Leap {
  sizeMs: number;
  /** By the monotonic clock. */
  readonly seenMs: number;
}

export class ExpiryClock {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #delayMs: number;
  /** The forward leaps that are not believed yet, oldest first. Each has its own delay, so new ones prolong nothing. */
  readonly #leaps: Leap[] = [];
  #offsetMs: number;

  constructor(clock: Clock, logger: Logger, delayMs: number) {
    this.#clock = clock;
    this.#logger = logger;
    this.#delayMs = delayMs;
    this.#offsetMs = clock.wallMs() - clock.monotonicMs();
  }

  /** How far this clock was behind the wall clock at the last call of `nowMs`. */
  get behindMs(): number {
    return sum(this.#leaps, ({ sizeMs }) => sizeMs);
  }

  /** Compares the two clocks at each call, so no deletion can come between a leap and its detection. */
  nowMs(): number {
    const wallMs = this.#clock.wallMs();
    const monotonicMs = this.#clock.monotonicMs();
    const stepMs = Math.round(wallMs - monotonicMs - this.#offsetMs);
    this.#offsetMs = wallMs - monotonicMs;
    if (stepMs >= leapMsMin) this.#onForward(stepMs, monotonicMs);
    else if (stepMs <= -leapMsMin) this.#onBack(-stepMs);
    while (this.#leaps.length > 0 && monotonicMs - this.#leaps[0]!.seenMs >= this.#delayMs) {
      const { sizeMs } = this.#leaps.shift()!;
      this.#logger.info({}, `retention and expiry now follow the wall clock's leap of ${sizeMs} ms`);
    }
    return wallMs - this.behindMs;
  }

  #onForward(sizeMs: number, seenMs: number): void {
    this.#leaps.push({ sizeMs, seenMs });
    this.#logger.warn(
      {},
      `the wall clock has leapt ${sizeMs} ms ahead, or the machine has slept. Retention and expiry ignore the leap for blumfeld.clock.leap.delay.ms=${this.#delayMs}; if the date is wrong, correct it before then, and before any restart`,
    );
  }

  #onBack(sizeMs: number): void {
    this.#logger.warn({}, `the wall clock has stepped ${sizeMs} ms back; check the machine's time synchronization`);
    let leftMs = sizeMs;
    while (leftMs > 0 && this.#leaps.length > 0) {
      const last = this.#leaps.at(-1)!;
      last.sizeMs -= leftMs;
      leftMs = -last.sizeMs;
      if (last.sizeMs < leapMsMin) this.#leaps.pop();
    }
  }
}
