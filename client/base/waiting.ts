// How a program gets the result of a call, such as `send` or `commit`: a signal can end the wait, or a callback gets
// the result instead of a promise. Neither stops the operation itself.

import type { Logger } from "@blumfeld/core/base";
import { callObserver } from "./callbacks.ts";
import type { KafkaError } from "./errors.ts";

/** How to stop waiting for a call. */
export interface WaitOptions {
  /** When the signal aborts, the call rejects with the signal's reason. The operation may still be carried out. */
  readonly signal?: AbortSignal;
}

/** Called once, with either an error or a result; the other argument is null. */
export type Callback<Result> = (error: KafkaError | null, result: Result | null) => void;

/** Calls back when `promise` has settled. The program need not await the promise then. If the callback throws, the error is logged and has no other effect. */
export function callBack<Result>(promise: Promise<Result>, callback: Callback<Result>, logger: Logger): void {
  const notify = (error: KafkaError | null, result: Result | null): void => {
    callObserver("a callback", logger, () => callback(error, result));
  };
  promise.then(
    (result) => notify(null, result),
    (error: KafkaError) => notify(error, null),
  );
}
