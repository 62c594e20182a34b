// Runs asynchronous functions one after another, in the order of the calls.

/** A function's failure goes to its caller alone, and the next function still runs. */
export class OneAtATime {
  private last: Promise<void> = Promise.resolve();

  run<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    const result = this.last.then(work);
    this.last = result.then(ignore, ignore);
    return result;
  }

  /** Resolves when all functions that were passed until now have ended, whether they have succeeded or not. */
  settled(): Promise<void> {
    return this.last;
  }
}

function ignore(): void {}

/**
 * After a failure no function runs any more, and every call rejects with that error. This is for steps that build on
 * each other: a sink must not commit after a write has failed.
 */
export class OneAtATimeUntilFailure {
  private last: Promise<unknown> = Promise.resolve();

  run<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    const result = this.last.then(() => work());
    this.last = result;
    return result;
  }

  /** Resolves when all functions that were passed until now have succeeded, or rejects with the failure. */
  succeeded(): Promise<void> {
    return this.last.then(ignore);
  }
}

/** Runs functions for the same key one after another, and those for different keys side by side. */
export class OneAtATimePerKey<Key> {
  private readonly last = new Map<Key, Promise<void>>();

  run<Result>(key: Key, work: () => Promise<Result>): Promise<Result> {
    const result = this.settled(key).then(work);
    const forget = (): void => {
      if (this.last.get(key) === settled) this.last.delete(key);
    };
    const settled: Promise<void> = result.then(forget, forget);
    this.last.set(key, settled);
    return result;
  }

  /** Resolves when all functions that were passed for this key until now have ended, whether they have succeeded or not. */
  settled(key: Key): Promise<void> {
    return this.last.get(key) ?? Promise.resolve();
  }

  /** Resolves when all functions that were passed until now, for any key, have ended, whether they have succeeded or not. */
  async allSettled(): Promise<void> {
    await Promise.all(this.last.values());
  }
}
