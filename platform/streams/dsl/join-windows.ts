// JoinWindows: how close the times of two records must be for a join. All durations are in milliseconds.

const dayMs = 24 * 60 * 60 * 1000;

export class JoinWindows {
  /** How much older than the left record the right one may be. */
  readonly beforeMs: number;
  /** How much newer than the left record the right one may be. */
  readonly afterMs: number;
  /** How long after the end of the window late records can still be joined. */
  readonly graceMs: number;
  #isEager = false;

  private constructor(beforeMs: number, afterMs: number, graceMs: number) {
    if (!(beforeMs + afterMs >= 0))
      throw new RangeError(
        `a join window from ${beforeMs} ms before to ${afterMs} ms after a record is empty: the sum must be at least 0`,
      );
    if (!(graceMs >= 0)) throw new RangeError(`a grace period of ${graceMs} ms: it must be at least 0`);
    this.beforeMs = beforeMs;
    this.afterMs = afterMs;
    this.graceMs = graceMs;
  }

  /**
   * Kafka Streams' older kind of join. Records match if their times differ by at most `timeDifferenceMs`. A left or
   * outer join sends a record without a match at once, and again with each match that comes later. The grace period is
   * 24 hours less the window's length.
   */
  static of(timeDifferenceMs: number): JoinWindows {
    const windows = JoinWindows.ofTimeDifferenceAndGrace(timeDifferenceMs, Math.max(dayMs - 2 * timeDifferenceMs, 0));
    windows.#isEager = true;
    return windows;
  }

  /** Records match if their times differ by at most `timeDifferenceMs`, whichever is older. */
  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): JoinWindows {
    return JoinWindows.ofTimeDifferenceAndGrace(timeDifferenceMs, 0);
  }

  /** Records match if their times differ by at most `timeDifferenceMs`, whichever is older. Records that come late still match for `graceMs`. */
  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, graceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, graceMs);
  }

  /** Whether a left or outer join sends a record without a match at once, instead of when its window has closed. */
  get isEager(): boolean {
    return this.#isEager;
  }

  /** Changes how much older the right record may be. A negative value means that it must be newer. */
  before(timeDifferenceMs: number): JoinWindows {
    return this.#withBounds(timeDifferenceMs, this.afterMs);
  }

  /** Changes how much newer the right record may be. A negative value means that it must be older. */
  after(timeDifferenceMs: number): JoinWindows {
    return this.#withBounds(this.beforeMs, timeDifferenceMs);
  }

  #withBounds(beforeMs: number, afterMs: number): JoinWindows {
    const windows = new JoinWindows(beforeMs, afterMs, this.graceMs);
    windows.#isEager = this.#isEager;
    return windows;
  }
}
