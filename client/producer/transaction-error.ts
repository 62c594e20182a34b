// Decides what an error means for a transaction, depending on the request that failed: retry, abort, or give up the producer. The rules are those of Kafka's
// TransactionManager.
import { withFailureClass } from "@blumfeld/core/base";
import { ErrorCode, type ErrorName } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";

export type TransactionCall = "init" | "addPartitions" | "addOffsets" | "commitOffsets" | "end" | "produce";

export type Fate =
  /** Retry at the same coordinator. */
  | "repeat"
  /** Find the coordinator again, then retry. */
  | "repeat-elsewhere"
  /** The transaction has to be aborted; the producer can be used after that. */
  | "abort"
  /** The transaction has to be aborted. The coordinator no longer knows the producer, which therefore needs a new producer id afterwards. */
  | "abort-and-renew"
  /** The producer cannot be used any more. */
  | "fatal";

/** An error of a transaction. If `fate` is "abort", abort the transaction and retry it if you like; otherwise close the producer. */
export class TransactionError extends KafkaError {
  override name = "TransactionError";
  /**
   * Whether the producer can be used again. "abort": yes, after the transaction was aborted. "fatal": no, it can only be
   * closed. "unknown": the same, and the transaction may have been committed, so do not simply run its work again.
   */
  readonly fate: "abort" | "fatal" | "unknown";

  constructor(cause: KafkaError, fate: "abort" | "fatal" | "unknown") {
    const isFenced = fate === "fatal" && fencedCodes.has(cause.code);
    super({
      code: isFenced ? "PRODUCER_FENCED" : cause.code,
      message: `${cause.message}${isFenced ? fencedHint : cause.code === "INVALID_TXN_STATE" ? notOpenHint : ""}`,
      retriable: false,
      recovery: "none",
      nextStep: fate === "fatal" ? fatalStep(isFenced, cause) : nextSteps[fate],
      cause,
    });
    this.fate = fate;
    // The cause may be an outage, but no wait makes this producer usable again.
    if (fate !== "abort") withFailureClass(this, "configuration");
  }
}

const nextSteps = {
  abort: "Abort the transaction; it can then be tried again.",
  unknown:
    "Close this producer. A new one with its transactional id completes the transaction; then look whether it was committed.",
};
const fencedHint = ": another producer with this transactional id has started, or the transaction exceeded its timeout";
const notOpenHint =
  ": the coordinator has no open transaction of this producer; it aborts transactions that exceed their timeout";
const fencedCodes: ReadonlySet<string> = new Set(["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"]);

function fatalStep(isFenced: boolean, cause: KafkaError): string {
  return isFenced
    ? "Close this producer: another producer has taken over its transactional id."
    : `Close this producer. ${cause.nextStep}`;
}

/** What to do after an error, by its error code. After a network error it is always "repeat-elsewhere". */
export function fateOf(call: TransactionCall, error: KafkaError): Fate {
  const code = error.code as ErrorName;
  const common = commonFates[code];
  if (call === "produce") return produceFates[code] ?? "abort";
  if (code === "INVALID_PRODUCER_EPOCH" || code === "PRODUCER_FENCED") return "fatal";
  const own = ownFates[call][code] ?? common;
  if (own !== undefined) return own;
  if (error.errorCode === null || error.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) return "fatal";
  return error.retriable ? "repeat" : "fatal";
}

type Fates = Readonly<Partial<Record<ErrorName, Fate>>>;

const commonFates: Fates = {
  NOT_COORDINATOR: "repeat-elsewhere",
  COORDINATOR_NOT_AVAILABLE: "repeat-elsewhere",
  REQUEST_TIMED_OUT: "repeat-elsewhere",
  NETWORK_EXCEPTION: "repeat-elsewhere",
  BROKER_NOT_AVAILABLE: "repeat-elsewhere",
  COORDINATOR_LOAD_IN_PROGRESS: "repeat",
  CONCURRENT_TRANSACTIONS: "repeat",
  TRANSACTION_ABORTABLE: "abort",
};

/**
 * What an error of a Produce request means for the transaction. After any error that is not listed here, the transaction has to be aborted. This also applies
 * to INVALID_PRODUCER_EPOCH. This error may mean that another producer has taken over. If so, the coordinator refuses the abort, and the error of that refusal
 * is fatal.
 */
const produceFates: Fates = {
  CLUSTER_AUTHORIZATION_FAILED: "fatal",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "fatal",
  PRODUCER_FENCED: "fatal",
  UNSUPPORTED_VERSION: "fatal",
  INVALID_PRODUCER_ID_MAPPING: "abort-and-renew",
};

const ownFates: Readonly<Record<Exclude<TransactionCall, "produce">, Fates>> = {
  init: {
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "abort",
    CLUSTER_AUTHORIZATION_FAILED: "abort",
  },
  addPartitions: {
    UNKNOWN_TOPIC_OR_PARTITION: "repeat",
    TOPIC_AUTHORIZATION_FAILED: "abort",
    OPERATION_NOT_ATTEMPTED: "abort",
    INVALID_PRODUCER_ID_MAPPING: "abort-and-renew",
    UNKNOWN_PRODUCER_ID: "abort-and-renew",
  },
  addOffsets: {
    GROUP_AUTHORIZATION_FAILED: "abort",
    INVALID_PRODUCER_ID_MAPPING: "abort-and-renew",
    UNKNOWN_PRODUCER_ID: "abort-and-renew",
  },
  commitOffsets: {
    UNKNOWN_TOPIC_OR_PARTITION: "repeat",
    GROUP_AUTHORIZATION_FAILED: "abort",
    FENCED_INSTANCE_ID: "abort",
    UNKNOWN_MEMBER_ID: "abort",
    ILLEGAL_GENERATION: "abort",
    STALE_MEMBER_EPOCH: "abort",
    REBALANCE_IN_PROGRESS: "abort",
  },
  end: {
    INVALID_PRODUCER_ID_MAPPING: "abort-and-renew",
    UNKNOWN_PRODUCER_ID: "abort-and-renew",
  },
};

/** Whether the cluster has forgotten a producer that was idle for `transactional.id.expiration.ms`. */
export const isExpiredProducer = (error: unknown): boolean =>
  error instanceof KafkaError && error.code === "INVALID_PRODUCER_ID_MAPPING";
