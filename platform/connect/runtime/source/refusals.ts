// Turns the error of a source's producer into the failure of its task.
import { isRefusedRecord, KafkaError, SendListError } from "@blumfeld/client";
import { isCollateral } from "@blumfeld/core/base";
import { RecordFailure } from "../../api/connector.ts";

/** A RecordFailure if a record is to blame, so that the task is not restarted. Otherwise the error itself. */
export function taskFailureOf(error: unknown, nextStep: string): unknown {
  const results = error instanceof SendListError ? error.results : [error];
  const errors = results.filter((result) => result instanceof KafkaError);
  const refusal = errors.find((each) => isRefusedRecord(each) && !isCollateral(each));
  if (refusal === undefined) return error;
  return new RecordFailure(`A record cannot be written to Kafka: ${refusal.message}. ${nextStep}`, { cause: error });
}
