// Tells which errors are temporary, so that the tasks may succeed if they begin again from their last commit.
import { KafkaError } from "@blumfeld/client";
import { StateDamagedError } from "@blumfeld/state";
import { missingSchemaOf } from "../task/fetching-serdes.ts";

/** Codes of errors that end a membership or a transaction, but not the application. */
const passingErrors: ReadonlySet<string> = new Set([
  // The thread has given up its producer, because it has lost its tasks or has to stop at once.
  "CLIENT_CLOSED",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "FENCED_MEMBER_EPOCH",
  "STALE_MEMBER_EPOCH",
  "REBALANCE_IN_PROGRESS",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "PRODUCER_FENCED",
  "TRANSACTION_ABORTABLE",
  "UNKNOWN_PRODUCER_ID",
]);

/**
 * Whether the tasks may succeed if they begin again. An error of the program itself would come again, and so would one that brokers give to every attempt, such
 * as a missing permission or a record that is too large.
 */
export function mayPass(error: unknown): boolean {
  if (missingSchemaOf(error) !== null) return true;
  if (!(error instanceof KafkaError)) return false;
  // If a transaction has failed, the error that ended it is the `cause` of this one.
  return error.retriable || passingErrors.has(error.code) || mayPass(error.cause);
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
