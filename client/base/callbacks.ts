// What the client needs around the program's own functions. docs/reference/client.md has the contract.

import { isPromise, type Logger } from "@blumfeld/core/base";
import { thrownText } from "./thrown.ts";

export { CallbackScope } from "@blumfeld/core/base";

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
