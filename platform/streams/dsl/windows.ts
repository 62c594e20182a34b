// The windows that a program can group records by, with the names of Kafka Streams' classes. All times are in milliseconds.
//
// A window still takes late records during its grace period. Then it closes. Records that come for a closed window are dropped and counted.
import type { FixedWindows, SessionBounds, SlidingWindowBounds } from "../operators/index.ts";

/** Windows of a fixed size: tumbling ones, of which each begins where the last one ends, or hopping ones, which overlap. The end is not part of a window. */
export class TimeWindows implements FixedWindows {
  readonly sizeMs: number;
  readonly advanceMs: number;
  readonly graceMs: number;

  private constructor(sizeMs: number, advanceMs: number, graceMs: number) {
    if (!(Number.isSafeInteger(sizeMs) && sizeMs > 0))
      throw new RangeError(`a window of ${sizeMs} ms: its size must be an integer of at least 1`);
    if (!(Number.isSafeInteger(advanceMs) && advanceMs > 0 && advanceMs <= sizeMs))
      throw new RangeError(
        `windows of ${sizeMs} ms that advance by ${advanceMs} ms: they must advance by an integer from 1 to their size`,
      );
    checkDuration("a grace", graceMs);
    this.sizeMs = sizeMs;
    this.advanceMs = advanceMs;
    this.graceMs = graceMs;
  }

  /** Tumbling windows that close at their end. */
  static ofSizeWithNoGrace(sizeMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, 0);
  }

  /** Tumbling windows that close `graceMs` after their end. */
  static ofSizeAndGrace(sizeMs: number, graceMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, graceMs);
  }

  /** Hopping windows: one begins every `advanceMs`. */
  advanceBy(advanceMs: number): TimeWindows {
    return new TimeWindows(this.sizeMs, advanceMs, this.graceMs);
  }

  /** Returns the start of the first window that contains this time. */
  firstStart(time: number): number {
    const { advanceMs, sizeMs } = this;
    return Math.floor(Math.max(0, time - sizeMs + advanceMs) / advanceMs) * advanceMs;
  }
}

/** The end of a window that never ends. In Java this is the largest long, 2^63 − 1, which a JavaScript number can only hold rounded. */
const endless = 2 ** 63;

/** One window without an end. It never closes. */
export class UnlimitedWindows implements FixedWindows {
  readonly startMs: number;
  readonly sizeMs = endless;
  readonly advanceMs = endless;
  readonly graceMs = 0;

  private constructor(startMs: number) {
    if (!(Number.isSafeInteger(startMs) && startMs >= 0))
      throw new RangeError(`a window that starts at ${startMs}: its start must be a time in milliseconds from 0`);
    this.startMs = startMs;
  }

  static of(): UnlimitedWindows {
    return new UnlimitedWindows(0);
  }

  /** Makes the window begin at this time. Records with an earlier timestamp belong to no window. */
  startOn(startMs: number): UnlimitedWindows {
    return new UnlimitedWindows(startMs);
  }

  /** The start of the only window, which has no end. */
  firstStart(): number {
    return this.startMs;
  }
}

/** Windows around records: one for each set of records whose times differ by at most `timeDifferenceMs`. Both bounds are part of a window. */
export class SlidingWindows implements SlidingWindowBounds {
  readonly timeDifferenceMs: number;
  readonly graceMs: number;

  private constructor(timeDifferenceMs: number, graceMs: number) {
    checkDuration("a time difference", timeDifferenceMs);
    checkDuration("a grace", graceMs);
    this.timeDifferenceMs = timeDifferenceMs;
    this.graceMs = graceMs;
  }

  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, 0);
  }

  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, graceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, graceMs);
  }
}

/** Sessions: the records of a key belong together while the time between two of them is at most `inactivityGapMs`. */
export class SessionWindows implements SessionBounds {
  readonly inactivityGapMs: number;
  readonly graceMs: number;

  private constructor(inactivityGapMs: number, graceMs: number) {
    checkDuration("an inactivity gap", inactivityGapMs);
    checkDuration("a grace", graceMs);
    this.inactivityGapMs = inactivityGapMs;
    this.graceMs = graceMs;
  }

  static ofInactivityGapWithNoGrace(inactivityGapMs: number): SessionWindows {
    return new SessionWindows(inactivityGapMs, 0);
  }

  static ofInactivityGapAndGrace(inactivityGapMs: number, graceMs: number): SessionWindows {
    return new SessionWindows(inactivityGapMs, graceMs);
  }
}

function checkDuration(what: string, durationMs: number): void {
  if (Number.isSafeInteger(durationMs) && durationMs >= 0) return;
  throw new RangeError(`${what} of ${durationMs} ms: it must be an integer of at least 0`);
}
