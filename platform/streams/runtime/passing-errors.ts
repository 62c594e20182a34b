// Tells which errors are temporary, so that the tasks may succeed if they begin again from their last commit.

import { KafkaError } from "@blumfeld/client";
import { isUnavailable } from "@blumfeld/core/base";
import { StateDamagedError } from "@blumfeld/state";
import { missingSchemaOf } from "../task/fetching-serdes.ts";

/** After these errors, the thread replaces its producer. */
const spentProducerCodes: ReadonlySet<string> = new Set([
  // The thread has given up its producer, because it has lost its tasks or has to stop at once.
  "CLIENT_CLOSED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_TXN_STATE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "PRODUCER_FENCED",
]);

/**
 * Whether the tasks may succeed if they begin again. An error of the program itself would come again, and so would one that brokers give to every attempt, such
 * as a missing permission or a record that is too large.
 */
export function isCuredByRestart(error: unknown): boolean {
  if (missingSchemaOf(error) !== null) return true;
  if (!(error instanceof KafkaError)) return false;
  // If a transaction has failed, the error that ended it is the `cause` of this one.
  return error.retriable || isUnavailable(error) || spentProducerCodes.has(error.code) || isCuredByRestart(error.cause);
}

/** The error that says that the brokers are unavailable, if that has caused this one. */
export function brokerOutageOf(error: unknown): KafkaError | null {
  if (!(error instanceof KafkaError)) return null;
  return error.retriable && isUnavailable(error) ? error : brokerOutageOf(error.cause);
}

/** The damaged files that a thread's stores have found. A damaged store is restored from its changelog when its task begins again. */
export class DamagedFiles {
  readonly #paths = new Set<string>();

  /** Whether a damaged file has caused the error, for the first time. If the same file is damaged again, beginning again has not helped. */
  isNew(error: unknown): boolean {
    if (!(error instanceof StateDamagedError)) return error instanceof Error && this.isNew(error.cause);
    const isNew = !this.#paths.has(error.path);
    this.#paths.add(error.path);
    return isNew;
  }
}
