// What counts as a promise, and what happens to one that nothing can wait for.
import { isPromise } from "@blumfeld/core/base";

/** A value, or a promise of it. The task waits for the promise before it processes the next record. */
export type Awaitable<T> = T | PromiseLike<T>;

/** Keeps the rejection of a promise from ending the process. The caller reports it later, or reports another error. */
export function markHandled(value: unknown): void {
  if (value instanceof Promise) value.catch(() => {});
}

/** Returns the result of a function that is called where nothing can wait. Throws a TypeError for a promise. */
export function refusePromise<Result>(result: Result, what: string, nextStep: string): Result {
  if (!isPromise(result)) return result;
  markHandled(result);
  throw new TypeError(`${what} returned a promise. ${nextStep}`);
}

/** Returns a function that calls `call`, and refuses a promise as its result. */
export function synchronous<Args extends unknown[], Result>(
  call: (...args: Args) => Result,
  what: string,
  nextStep: string,
): (...args: Args) => Result {
  return (...args) => refusePromise(call(...args), what, nextStep);
}

/** The next step for a function of a table that a join reads. */
export const storeTheTable =
  'A join reads the rows of this table, and cannot wait for them: give the operation the option "store"';

/** The next step for a function that decides where a record goes, or which time it has. */
export const computeBefore = "It must be synchronous: compute what it needs in an operation before it";
