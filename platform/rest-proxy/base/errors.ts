// The error codes of Confluent's REST Proxy, and the conversion of errors of Kafka, schemas and the registry to them. The first three digits are the HTTP
// status.
import { KafkaError } from "@blumfeld/client";
import { JsonProblem } from "@blumfeld/core/json";
import { RegistryCallError, RuleError } from "@blumfeld/registry/client";
import { SchemaError, ValueError } from "@blumfeld/schemas";
import { HttpError } from "@blumfeld/service";

export const restCodes = {
  kafkaAuthentication: 40101,
  kafkaAuthorization: 40301,
  kafkaRefuses: 40002,
  topicNotFound: 40401,
  partitionNotFound: 40402,
  /** v2: there is no such consumer instance. v3: Kafka knows no such topic or partition. */
  notFound: 40403,
  leaderNotAvailable: 40404,
  groupNotFound: 40405,
  formatMismatch: 40601,
  registryTimeout: 40801,
  instanceExists: 40902,
  illegalState: 40903,
  keySchemaMissing: 42201,
  valueSchemaMissing: 42202,
  dataConversion: 42203,
  invalidConsumerSetting: 42204,
  invalidSchema: 42205,
  invalidPayload: 42206,
  serialization: 42207,
  invalidBatch: 42208,
  quotaExceeded: 42901,
  kafka: 50002,
  kafkaRetriable: 50003,
  brokerNotAvailable: 50302,
} as const;

/**
 * The codes of errors that come from Kafka. In the v3 API, a client can produce many records with one HTTP request, and gets a result for each record. For an
 * error from Kafka, this result contains all five digits of the code; for any other error, it contains an HTTP status.
 */
const kafkasOwn: ReadonlySet<number> = new Set([
  restCodes.kafkaAuthentication,
  restCodes.kafkaAuthorization,
  restCodes.kafkaRefuses,
  restCodes.notFound,
  restCodes.leaderNotAvailable,
  restCodes.quotaExceeded,
  restCodes.kafka,
  restCodes.kafkaRetriable,
  restCodes.brokerNotAvailable,
]);

/** Creates the error with which a request is refused. `code`: one of `restCodes`, or an HTTP status. */
export const refusal = (code: number, message: string, cause?: unknown): HttpError =>
  new HttpError(code < 1_000 ? code : Math.floor(code / 100), message, { code, cause });

/** The error for a body that lacks something or has something of the wrong kind. */
export const unprocessable = (message: string): HttpError => new HttpError(422, message);

/** Converts any error to the response that Confluent's REST Proxy gives. An error of the proxy itself becomes 500, and its text goes only to the log. */
export function restErrorOf(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof JsonProblem) return new HttpError(400, `The body is not valid JSON: ${error.message}`);
  if (error instanceof ValueError)
    return refusal(restCodes.dataConversion, `The data does not fit its schema: ${error.message}`);
  if (error instanceof SchemaError)
    return refusal(restCodes.invalidSchema, `The schema is not valid: ${error.message}`);
  if (error instanceof RuleError) return refusal(restCodes.serialization, error.message);
  if (error instanceof RegistryCallError) return registryError(error);
  if (error instanceof KafkaError) return kafkaError(error);
  // The client has disconnected, so the work for its request was aborted. Nobody receives this response.
  if ((error as Partial<Error> | null)?.name === "AbortError") return new HttpError(400, "The client has gone");
  return new HttpError(500, "Internal Server Error", { cause: error });
}

function registryError(error: RegistryCallError): HttpError {
  const { message, status } = error;
  if (status === 401) return refusal(restCodes.kafkaAuthentication, message, error);
  if (status === 403) return refusal(restCodes.kafkaAuthorization, message, error);
  if (status === 0 || status === 429 || status >= 500) return refusal(restCodes.registryTimeout, message, error);
  return refusal(restCodes.invalidSchema, message, error);
}

/** The names of Kafka's errors for requests that ask for something wrong, such as a new topic whose name exists already. */
const refusedByKafka: ReadonlySet<string> = new Set([
  "TOPIC_ALREADY_EXISTS",
  "INVALID_TOPIC_EXCEPTION",
  "INVALID_PARTITIONS",
  "INVALID_REPLICATION_FACTOR",
  "INVALID_REPLICA_ASSIGNMENT",
  "INVALID_CONFIG",
  "INVALID_REQUEST",
  "POLICY_VIOLATION",
  "SECURITY_DISABLED",
  "TOPIC_DELETION_DISABLED",
  "UNSUPPORTED_VERSION",
  "INVALID_TIMESTAMP",
  "INVALID_RECORD",
  "NON_EMPTY_GROUP",
  "CLIENT_INVALID_ARGUMENT",
  "CLIENT_INVALID_OPTION",
]);

export function isAuthError({ code }: KafkaError): boolean {
  return code.endsWith("_AUTHORIZATION_FAILED") || code === "SASL_AUTHENTICATION_FAILED";
}

function kafkaError(error: KafkaError): HttpError {
  const { code, message, retriable } = error;
  if (code.endsWith("_AUTHORIZATION_FAILED")) return refusal(restCodes.kafkaAuthorization, message, error);
  if (code === "SASL_AUTHENTICATION_FAILED") return refusal(restCodes.kafkaAuthentication, message, error);
  if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "UNKNOWN_TOPIC_ID")
    return refusal(restCodes.notFound, "This server does not host this topic-partition.", error);
  if (code === "GROUP_ID_NOT_FOUND") return refusal(restCodes.groupNotFound, message, error);
  if (code === "LEADER_NOT_AVAILABLE") return refusal(restCodes.leaderNotAvailable, message, error);
  if (code === "THROTTLING_QUOTA_EXCEEDED") return refusal(restCodes.quotaExceeded, message, error);
  if (code === "MESSAGE_TOO_LARGE" || code === "RECORD_LIST_TOO_LARGE" || code === "CLIENT_RECORD_TOO_LARGE")
    return new HttpError(413, message, { cause: error });
  if (refusedByKafka.has(code)) return refusal(restCodes.kafkaRefuses, message, error);
  if (code === "CLIENT_TIMEOUT" || code === "BROKER_NOT_AVAILABLE" || code === "NETWORK_EXCEPTION")
    return refusal(restCodes.brokerNotAvailable, message, error);
  return refusal(retriable ? restCodes.kafkaRetriable : restCodes.kafka, message, error);
}

/** The code with which an error is reported inside a v3 stream. A record with wrong data gets 400 there. */
export const streamCodeOf = ({ code, status }: HttpError): number =>
  kafkasOwn.has(code) ? code : status === 422 && code !== 422 ? 400 : status;
