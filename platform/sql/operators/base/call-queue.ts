// Asynchronous work for the rows of an operator, such as requests to a database. Several calls run at the same time, and their results are sent in the order of
// the input, or as they come. Failed calls are tried again. The queue has no timers: its owner calls `onClock` now and then.

export interface CallLimits {
  /**
   * Whether results are sent in the order of the input. If not, each result is sent as soon as it is there, but it never overtakes a signal, such as a
   * watermark, and no signal overtakes it.
   */
  readonly isOrdered: boolean;
  /** How many calls may run at the same time. */
  readonly callsMax: number;
  /** A call that takes longer counts as failed. 0: there is no limit. */
  readonly callMsMax: number;
  /** How long the first call and its repetitions may take together. After that the job fails. 0: there is no limit. */
  readonly totalMsMax: number;
  /** How often a failed call is tried again. Before each new attempt there is a pause of `retryDelayMs`. */
  readonly retriesMax: number;
  readonly retryDelayMs: number;
}

/**
 * Begins a call. When the call has ended, this function has to call one of its arguments: `answer` with a function that sends the results, `fail` with the
 * error, or `again` to repeat the call after a pause, although it has not failed.
 */
export type BeginCall = (
  answer: (send: () => void) => void,
  fail: (error: unknown) => void,
  again: (delayMs: number) => void,
) => void;

interface Waiting {
  /** Begins the asynchronous call for a row. Null if the entry is a signal, such as a watermark, which needs no call. */
  readonly begin: BeginCall | null;
  /** Passes on the rows that the call has returned. Null until the call has ended. */
  send: (() => void) | null;
  /** When the first attempt of this call began. */
  firstAt: number;
  /** When the present attempt began; null while none is running. */
  startedAt: number | null;
  /** How many attempts have failed. */
  failures: number;
  /** When the next attempt begins; null if none is planned. */
  retryAt: number | null;
}

export class CallQueue {
  readonly #limits: CallLimits;
  readonly #now: () => number;
  readonly #queue: Waiting[] = [];
  /** The entries of the queue whose call has not begun. */
  readonly #unstarted: Waiting[] = [];
  #callCount = 0;
  #failure: { readonly error: unknown } | null = null;

  constructor(limits: CallLimits, now: () => number) {
    this.#limits = limits;
    this.#now = now;
  }

  /**
   * How many entries the queue has: calls whose results were not sent yet, and signals that wait behind them. Throws the error of a call that has failed for
   * good.
   */
  get waitingCount(): number {
    this.#throwFailure();
    return this.#queue.length;
  }

  /** Adds a call. It begins at once or, if too many calls are running, when others have ended. */
  add(begin: BeginCall): void {
    const waiting: Waiting = { begin, send: null, firstAt: 0, startedAt: null, failures: 0, retryAt: null };
    this.#queue.push(waiting);
    this.#unstarted.push(waiting);
    this.#startCalls();
    this.#sendReady();
  }

  /** Sends something that needs no call, such as a watermark, after the results of all calls that were added before it. */
  signal(send: () => void): void {
    if (this.#queue.length === 0) return send();
    this.#queue.push({ begin: null, send, firstAt: 0, startedAt: null, failures: 0, retryAt: null });
    this.#sendReady();
  }

  /** Treats calls that take too long as failed, and repeats failed calls. Must also be called while a checkpoint waits for the results. */
  onClock(now: number): void {
    const { callMsMax, totalMsMax } = this.#limits;
    for (const waiting of [...this.#queue]) {
      const { firstAt, retryAt, startedAt } = waiting;
      if (startedAt === null && retryAt === null) continue;
      if (totalMsMax > 0 && now - firstAt >= totalMsMax) this.#giveUp(waiting, late(totalMsMax));
      else if (callMsMax > 0 && startedAt !== null && now - startedAt >= callMsMax)
        this.#onFailed(waiting, late(callMsMax));
      else if (retryAt !== null && now >= retryAt) this.#call(waiting);
    }
    this.#startCalls();
    this.#sendReady();
    this.#throwFailure();
  }

  #throwFailure(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }

  #startCalls(): void {
    while (this.#callCount < this.#limits.callsMax && this.#unstarted.length > 0) {
      this.#callCount++;
      const waiting = this.#unstarted.shift()!;
      waiting.firstAt = this.#now();
      this.#call(waiting);
    }
  }

  #call(waiting: Waiting): void {
    waiting.retryAt = null;
    waiting.startedAt = this.#now();
    const { failures } = waiting;
    /** Whether the answer of this call still counts. It does not after the call has timed out. */
    const isCurrent = (): boolean => waiting.startedAt !== null && waiting.failures === failures;
    let isBeginning = true;
    const answer = (send: () => void): void => {
      if (!isCurrent()) return;
      waiting.startedAt = null;
      waiting.send = send;
      this.#callCount--;
      // The result has come before `begin` has returned. So it is not sent here, but by the code that has started the call. That code also handles the errors
      // of sending it.
      if (isBeginning) return;
      try {
        this.#sendReady();
        this.#startCalls();
        this.#sendReady();
      } catch (error) {
        // Nobody would catch the error here. So it is kept, and thrown when the job asks for the count of waiting entries.
        this.#failure ??= { error };
      }
    };
    const fail = (error: unknown): void => {
      if (isCurrent()) this.#onFailed(waiting, error);
    };
    const again = (delayMs: number): void => {
      if (!isCurrent()) return;
      waiting.startedAt = null;
      waiting.retryAt = this.#now() + delayMs;
    };
    waiting.begin!(answer, fail, again);
    isBeginning = false;
  }

  #onFailed(waiting: Waiting, error: unknown): void {
    const { retriesMax, retryDelayMs } = this.#limits;
    waiting.startedAt = null;
    waiting.failures++;
    if (waiting.failures > retriesMax) this.#giveUp(waiting, error);
    else waiting.retryAt = this.#now() + retryDelayMs;
  }

  #giveUp(waiting: Waiting, error: unknown): void {
    waiting.startedAt = null;
    waiting.retryAt = null;
    this.#failure ??= { error };
  }

  #sendReady(): void {
    const { isOrdered } = this.#limits;
    while (this.#queue.length > 0) {
      const first = this.#queue[0]!;
      if (first.send !== null) {
        this.#queue.shift();
        first.send();
        continue;
      }
      if (isOrdered) return;
      const end = this.#queue.findIndex(({ begin }) => begin === null);
      const open = end < 0 ? this.#queue.length : end;
      const next = this.#queue.findIndex(({ send }, index) => index < open && send !== null);
      if (next < 0) return;
      const [ready] = this.#queue.splice(next, 1);
      ready!.send!();
    }
  }
}

const late = (ms: number): Error => new Error(`an asynchronous function has not responded for ${ms} ms`);
