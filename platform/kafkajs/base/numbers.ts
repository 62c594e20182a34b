// Reads the numbers in a program's settings. kafkajs does not check them, so programs pass strings from the
// environment, fractions, null and Infinity. Blumfeld's client takes only integers.
import { KafkaJSNonRetriableError } from "./errors.ts";

/** The largest number in most fields of Kafka's protocol, and the longest delay of a timer in Node.js. */
export const int32Max = 0x7fff_ffff;

/**
 * Returns undefined for a setting that is not set. NaN counts as not set, because `Number(process.env.NAME)` gives it
 * for a missing variable. Throws for any other value that is not a number.
 */
export function numberOf(name: string, given: unknown): number | undefined {
  if (given == null || given === "" || given === false || Number.isNaN(given)) return undefined;
  const value = Number(given);
  if (Number.isNaN(value)) throw new KafkaJSNonRetriableError(`${name}=${String(given)} is not a number`);
  return value;
}

/** Like `numberOf`, but rounds up to an integer of at most `int32Max`. A value below `minimum` counts as not set. */
export function integerOf(name: string, given: unknown, minimum = 1): number | undefined {
  const value = numberOf(name, given);
  return value === undefined || value < minimum ? undefined : Math.min(Math.ceil(value), int32Max);
}
