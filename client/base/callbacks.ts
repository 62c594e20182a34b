// What the client needs around the program's own functions. docs/client/callbacks.md has the contract.

import { isPromise, type Logger } from "@blumfeld/core/base";
import { thrownText } from "./thrown.ts";

/**
 * Calls a function that only observes, such as an interceptor. If it throws or its promise rejects, that is logged as
 * "WHAT threw" and has no other effect. Nobody waits for its promise, so the result is then undefined.
 */
export function callObserver<Result>(what: string, logger: Logger, call: () => Result): Result | undefined {
  const log = (error: unknown): void => logger.warn({ error: thrownText(error) }, `${what} threw`);
  try {
    const result = call();
    if (!isPromise(result)) return result;
    result.then(undefined, log);
  } catch (error) {
    log(error);
  }
  return undefined;
}

/** Returns the result of a function that has to be synchronous. For a promise it throws, and its rejection is handled. */
export function synchronous<Result>(what: string, result: Result): Result {
  if (!isPromise(result)) return result;
  result.then(undefined, () => {});
  throw new TypeError(`${what} has returned a promise, but it must be synchronous`);
}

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
  readonly #name = `clientCallback${scopeCount++}`;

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
