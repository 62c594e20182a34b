// Turns the error of a source's producer into the failure of its task.
import { KafkaError, SendListError } from "@blumfeld/client";
import { isCollateral } from "@blumfeld/core/base";
import { RecordFailure } from "../../api/connector.ts";

/**
 * The errors that the same record would get again after a restart. CLIENT_INVALID_ARGUMENT is not among them, because
 * it may be about a partition that exists by then.
 */
const recordCodes: ReadonlySet<string> = new Set([
  "CLIENT_RECORD_TOO_LARGE",
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
]);

/** A RecordFailure if a record is to blame, so that the task is not restarted. Otherwise the error itself. */
export function taskFailureOf(error: unknown, nextStep: string): unknown {
  const results = error instanceof SendListError ? error.results : [error];
  const errors = results.filter((result) => result instanceof KafkaError);
  const refusal = errors.find((each) => recordCodes.has(each.code) && !isCollateral(each));
  if (refusal === undefined) return error;
  return new RecordFailure(`A record cannot be written to Kafka: ${refusal.message}. ${nextStep}`, { cause: error });
}
