// The error with which a service stops if a part of its own state cannot be read.
import { type CorruptBatchError, KafkaError } from "@blumfeld/client";

const nextStep =
  "Start a broker that has a sound replica, or restore the topic from a backup. On Blumfeld, `blum cluster scrub` shows the damage and how to give the records up. That needs a running broker: if this service runs inside it, start it without --with first.";

export function damagedStateError(cause: CorruptBatchError): KafkaError {
  const message = `${cause.message}. No in-sync replica has given these records, and the state would be wrong without them. ${nextStep}`;
  return new KafkaError({ code: cause.code, message, retriable: false, nextStep, cause });
}
