// The client's only error class: a code, whether a retry may succeed, what the client does before it retries, and what the caller can do. Brokers' codes have
// Kafka's names; the client's own codes begin with CLIENT_.

import type { FailureClass } from "@blumfeld/core/base";
import { ErrorCode, type ErrorName, errorOf } from "@blumfeld/core/protocol";
import { nextSteps } from "./next-steps.ts";

/** The errors that the client itself detects. For each: whether the same call may succeed later, and what the caller can do. */
const clientErrors = {
  CLIENT_CLOSED: [false, "Create a new client: a closed client cannot be opened again."],
  CLIENT_TIMEOUT: [true, "Check that the brokers are running and reachable; raise the timeout if they are only slow."],
  CLIENT_DELIVERY_TIMEOUT: [
    true,
    "The record may or may not be in the log. Find out why the brokers are slow, or raise deliveryTimeoutMs.",
  ],
  CLIENT_WITHDRAWN: [false, "The signal of this send was aborted. Send the record again if it is still needed."],
  CLIENT_BUFFER_FULL: [true, "Send more slowly, or raise bufferBytes or blockMsMax."],
  CLIENT_RECORD_TOO_LARGE: [false, "Send smaller records, or raise requestBytesMax and the topic's max.message.bytes."],
  CLIENT_INVALID_OPTION: [false, "Correct the option."],
  CLIENT_INVALID_ARGUMENT: [false, "Correct the argument."],
  CLIENT_NO_POSITION: [false, "Seek to an offset, or set autoOffsetReset to earliest or latest."],
  CLIENT_LOG_TRUNCATED: [
    false,
    "Seek to the offset in the error message, where the new records begin, or set autoOffsetReset to earliest or latest.",
  ],
  CLIENT_NOT_ASSIGNED: [false, "Assign the partition first."],
  CLIENT_MALFORMED_MESSAGE: [
    false,
    "The message was written in another format: skip it, or send it to a dead-letter topic (option retry.deadLetter of run).",
  ],
  CLIENT_SERDE_FAILED: [
    true,
    "Find out why the serde could not fetch what it needs, such as a schema; then send the record again.",
  ],
  CLIENT_KEY_UNAVAILABLE: [
    false,
    "Give the key provider the key that the message names, or leave the message to a program that has this key.",
  ],
  CLIENT_TLS_FAILED: [
    false,
    "Check that the broker's certificate was issued by an authority that this client trusts, and that it contains the host name that the client connects to. If the listener does not use TLS, set security.protocol=PLAINTEXT or SASL_PLAINTEXT.",
  ],
  CLIENT_CODEC_UNAVAILABLE: [
    false,
    "Install the package that the message names, and restart the program. The records are not damaged.",
  ],
  CLIENT_CORRUPT_BATCH: [
    false,
    "No in-sync replica has given the batch whole. Read again after a repair, which `blum cluster scrub` shows, or seek past the batch.",
  ],
} as const;

/** The codes of errors that the client itself detects. */
export type ClientErrorCode = keyof typeof clientErrors;

/** What the client does before it retries a request that failed with this error. */
export type Recovery =
  | "none"
  | "retry"
  | "refresh-metadata"
  | "find-coordinator"
  | "rejoin-group"
  | "bump-producer-epoch"
  | "reset-offset"
  | "rebootstrap";

const recoveries: Partial<Record<ErrorName, Recovery>> = {
  UNKNOWN_TOPIC_OR_PARTITION: "refresh-metadata",
  UNKNOWN_TOPIC_ID: "refresh-metadata",
  INCONSISTENT_TOPIC_ID: "refresh-metadata",
  LEADER_NOT_AVAILABLE: "refresh-metadata",
  NOT_LEADER_OR_FOLLOWER: "refresh-metadata",
  REPLICA_NOT_AVAILABLE: "refresh-metadata",
  FENCED_LEADER_EPOCH: "refresh-metadata",
  UNKNOWN_LEADER_EPOCH: "refresh-metadata",
  KAFKA_STORAGE_ERROR: "refresh-metadata",
  LISTENER_NOT_FOUND: "refresh-metadata",
  NETWORK_EXCEPTION: "refresh-metadata",
  NOT_CONTROLLER: "refresh-metadata",
  BROKER_NOT_AVAILABLE: "refresh-metadata",
  COORDINATOR_NOT_AVAILABLE: "find-coordinator",
  NOT_COORDINATOR: "find-coordinator",
  ILLEGAL_GENERATION: "rejoin-group",
  UNKNOWN_MEMBER_ID: "rejoin-group",
  REBALANCE_IN_PROGRESS: "rejoin-group",
  MEMBER_ID_REQUIRED: "rejoin-group",
  OUT_OF_ORDER_SEQUENCE_NUMBER: "bump-producer-epoch",
  UNKNOWN_PRODUCER_ID: "bump-producer-epoch",
  OFFSET_OUT_OF_RANGE: "reset-offset",
  REBOOTSTRAP_REQUIRED: "rebootstrap",
};

const configurationCodes = /_(AUTHORIZATION|AUTHENTICATION|TLS)_FAILED|CLIENT_CODEC_UNAVAILABLE/;

/** These are retriable, but one record can cause them forever, for example by naming a topic that does not exist. */
const ambiguousCodes: ReadonlySet<string> = new Set([
  "CLIENT_SERDE_FAILED",
  "CORRUPT_MESSAGE",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

/** The cluster has ended a membership or a transaction. The request must not be repeated, but the work can be. */
const interruptionCodes: ReadonlySet<string> = new Set([
  "FENCED_MEMBER_EPOCH",
  "ILLEGAL_GENERATION",
  "INVALID_PRODUCER_ID_MAPPING",
  "REBALANCE_IN_PROGRESS",
  "STALE_MEMBER_EPOCH",
  "TRANSACTION_ABORTABLE",
  "UNKNOWN_MEMBER_ID",
  "UNKNOWN_PRODUCER_ID",
]);

export interface KafkaErrorOptions {
  readonly code: ErrorName | ClientErrorCode;
  readonly message: string;
  readonly retriable: boolean;
  readonly recovery?: Recovery;
  readonly nextStep?: string;
  readonly cause?: unknown;
  readonly isCollateral?: boolean;
}

/** Every error of this client, whether it comes from a broker or from the client itself. */
export class KafkaError extends Error {
  override name = "KafkaError";
  /** Kafka's name of the error, or one of the client's own codes. */
  readonly code: ErrorName | ClientErrorCode;
  /** Kafka's error number; null for the client's own errors. */
  readonly errorCode: number | null;
  /** Whether the call that failed may succeed if you repeat it later. */
  readonly retriable: boolean;
  /** What the client does before it retries a request that failed with this error. */
  readonly recovery: Recovery;
  /** What you can do about the error. */
  readonly nextStep: string;
  /** Whether the record itself is valid, and has failed only because the broker refused another record of its batch. */
  readonly isCollateral: boolean;
  /** For an error of a producer's records: their topic, if the error is about one. */
  declare readonly topic?: string;

  constructor(options: KafkaErrorOptions) {
    super(options.message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = options.code;
    this.errorCode = (ErrorCode as Readonly<Record<string, number>>)[options.code] ?? null;
    this.retriable = options.retriable;
    this.recovery = options.recovery ?? (options.retriable ? "retry" : "none");
    this.nextStep = options.nextStep ?? stepFor(options.code);
    this.isCollateral = options.isCollateral ?? false;
  }

  /** Whose fault the error is. Null: the code does not tell, but the error's cause may. */
  get failureClass(): FailureClass | null {
    if (configurationCodes.test(this.code)) return "configuration";
    if (interruptionCodes.has(this.code)) return "unavailable";
    return this.retriable && !ambiguousCodes.has(this.code) ? "unavailable" : null;
  }
}

/** Notes the topic whose records have failed, unless the error has one already. */
export const ofTopic = (error: KafkaError, topic: string): KafkaError =>
  Object.assign(error, { topic: error.topic ?? topic });

/** CLIENT_INVALID_ARGUMENT is not among these, because it may be about a partition that exists later. */
const recordCodes: ReadonlySet<string> = new Set([
  "CLIENT_RECORD_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
]);

/** Whether a producer's record was refused for what it contains, so that the next one may be accepted. */
export const isRefusedRecord = ({ code }: KafkaError): boolean => recordCodes.has(code);

function stepFor(code: ErrorName | ClientErrorCode): string {
  return code in clientErrors ? clientErrors[code as ClientErrorCode][1] : nextSteps[code as ErrorName];
}

/** Creates the error for an error code in a broker's answer. `what`: what the request was about, such as "topic orders". `detail`: the broker's own message. */
export function errorFromCode(code: number, what: string, detail?: string | null): KafkaError {
  const row = errorOf(code);
  const isUnknown = row.code !== code;
  const text = detail === undefined || detail === null || detail === "" ? row.message : detail;
  return new KafkaError({
    code: row.name,
    message: `${what}: ${isUnknown ? `error ${code}, which this client does not know` : text} (${row.name})`,
    retriable: row.retriable,
    recovery: recoveries[row.name],
  });
}

/** Creates the error for a problem that the client itself has detected, not a broker. */
export function clientError(
  code: ClientErrorCode | ErrorName,
  message: string,
  cause?: unknown,
  retriable?: boolean,
  nextStep?: string,
): KafkaError {
  const own = (clientErrors as Readonly<Record<string, readonly [boolean, string]>>)[code];
  if (own !== undefined) {
    return new KafkaError({
      code,
      message: `${message} (${code})`,
      retriable: retriable ?? own[0],
      nextStep,
      cause,
    });
  }
  const row = errorOf((ErrorCode as Readonly<Record<string, number>>)[code]!);
  return new KafkaError({
    code,
    message: `${message} (${code})`,
    retriable: retriable ?? row.retriable,
    recovery: recoveries[row.name],
    nextStep,
    cause,
  });
}
