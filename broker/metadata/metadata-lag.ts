// Notices that a broker's metadata has stopped following the controller's, although its heartbeats are accepted. Each
// response names the controller's committed offset, which the broker must reach within a session.

export class MetadataLag {
  /** Whether the metadata has been behind for a session. It ends when the broker is at most one heartbeat behind. */
  isStale = false;
  readonly #sessionMs: number;
  #goal = { offset: -1, sinceMs: 0 };
  #respondedMs = 0;

  constructor(sessionMs: number) {
    this.#sessionMs = sessionMs;
  }

  /** `committedOffset` is -1 if the controller names none, as Apache Kafka's and those of earlier releases do not. */
  onResponse(committedOffset: number, appliedOffset: number, nowMs: number): void {
    // While no controller responded, there may have been none to fetch from either.
    const wasInterrupted = nowMs - this.#respondedMs > this.#sessionMs;
    this.#respondedMs = nowMs;
    const hasReached = appliedOffset >= this.#goal.offset;
    if (hasReached) this.isStale = false;
    else if (!wasInterrupted && nowMs - this.#goal.sinceMs >= this.#sessionMs) this.isStale = true;
    // A stale broker must also get the records that have taken its partitions away meanwhile.
    if (hasReached || wasInterrupted || this.isStale)
      this.#goal = { offset: Math.max(committedOffset, this.#goal.offset), sinceMs: nowMs };
  }
}
