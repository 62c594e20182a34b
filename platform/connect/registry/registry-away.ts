// Tells an outage of the Schema Registry from a record that a converter refuses.
import { RetriableError } from "../api/connector.ts";

/** Thrown by a converter if the Schema Registry is away or busy. The record is not faulty, so it is never skipped, whatever `errors.tolerance` says. */
export class RegistryAway extends RetriableError {
  override name = "RegistryAway";
}
