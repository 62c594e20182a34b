// Finds the instance of a service that leads, for requests that only the leader can handle. During an election these requests wait instead of failing.
import type { Timers } from "@blumfeld/core/base";
import type { Leader } from "./leader-election.ts";

/** How long a write waits for a leader. After a crash, an election takes as long as the group's session timeout. */
const electionMsMax = 15_000;

export class Leadership {
  readonly #timers: Timers;
  readonly #waiting = new Set<(leader: Leader) => void>();
  #leader: Leader | null = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The instance that leads. Null while there is none. */
  get leader(): Leader | null {
    return this.#leader?.signal.aborted === false ? this.#leader : null;
  }

  /** Called with a leader when it is ready for writes, and with null when it no longer leads. */
  change(leader: Leader | null): void {
    this.#leader = leader;
    if (leader === null) return;
    for (const resolve of this.#waiting) resolve(leader);
    this.#waiting.clear();
  }

  /**
   * Returns the leader, or waits for one. Resolves with null if that takes too long. `gone`: a leader that the caller could not reach, and which therefore does
   * not count.
   */
  current(gone: Leader | null = null): Promise<Leader | null> {
    const { leader } = this;
    if (leader !== null && leader !== gone) return Promise.resolve(leader);
    return new Promise((resolve) => {
      const found = (next: Leader): void => {
        deadline.cancel();
        resolve(next);
      };
      const deadline = this.#timers.after(electionMsMax, () => {
        this.#waiting.delete(found);
        resolve(null);
      });
      this.#waiting.add(found);
    });
  }
}
