// Finds out whether a call comes from one of the program's own callbacks.

const framesMax = 200;
let scopeCount = 0;

/**
 * Tells whether the running code was called by one of a client's callbacks, also after an `await`. A call such as
 * `close` must not wait for the callback that waits for it.
 *
 * It looks for a function with a unique name in V8's stack trace, which follows `await` chains. AsyncLocalStorage would
 * do the same, but on Node 20 it slows down every promise of the process. This costs nothing until somebody asks.
 */
export class CallbackScope {
  readonly #name: string;

  /** Each package has its own copy of this class and of its counter, so each passes its own `prefix`. */
  constructor(prefix = "clientCallback") {
    this.#name = `${prefix}${scopeCount++}`;
  }

  /** Marks a function that calls or awaits a callback. It must be a new function, because its name is replaced. */
  mark<Marked extends (...args: never[]) => unknown>(marked: Marked): Marked {
    return Object.defineProperty(marked, "name", { value: this.#name });
  }

  get isInside(): boolean {
    const { prepareStackTrace, stackTraceLimit } = Error;
    // With --frozen-intrinsics these cannot be set. The caller then waits for the callback until its deadline.
    if (Object.isFrozen(Error)) return false;
    try {
      Error.stackTraceLimit = framesMax;
      Error.prepareStackTrace = (_, frames) => frames.some((frame) => frame.getFunctionName() === this.#name);
      return (new Error().stack as unknown) === true;
    } finally {
      Error.prepareStackTrace = prepareStackTrace;
      Error.stackTraceLimit = stackTraceLimit;
    }
  }
}
