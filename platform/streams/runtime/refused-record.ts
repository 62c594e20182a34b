// Says in the error of a record that was too large which key it had, and from which store it came.
import { KafkaError, SendListError } from "@blumfeld/client";
import type { TaskRecord } from "./task-record.ts";

const tooLargeCodes: ReadonlySet<string> = new Set(["CLIENT_RECORD_TOO_LARGE", "MESSAGE_TOO_LARGE"]);
const keyBytesShown = 100;

/** The key as a string. Bytes that are not printable, such as the time of a window, are escaped. */
function shown(key: Buffer | string | null): string {
  if (key === null) return "null";
  const bytes = Buffer.from(key);
  return `${JSON.stringify(bytes.toString("utf8", 0, keyBytesShown))}${bytes.length > keyBytesShown ? "…" : ""}`;
}

/** Extends the message of an error about the size of one of these records. Returns the same error. */
export function namingRecord(
  records: readonly TaskRecord[],
  error: unknown,
  storeOf: (topic: string) => string | undefined,
): unknown {
  if (!(error instanceof SendListError)) return error;
  const { results } = error;
  const sizeOf = (index: number) => Buffer.byteLength(records[index]!.value ?? "");
  const refused = [...results.keys()].filter((index) => {
    const result = results[index];
    return result instanceof KafkaError && tooLargeCodes.has(result.code);
  });
  if (refused.length === 0) return error;
  // A broker refuses a whole batch for its largest record.
  const largest = refused.reduce((one, other) => (sizeOf(other) > sizeOf(one) ? other : one));
  const { key, topic } = records[largest]!;
  const store = storeOf(topic);
  const place = store === undefined ? `for the topic ${topic}` : `in the store ${store}`;
  const note = `. The key ${shown(key)} has a value of ${sizeOf(largest)} bytes ${place}`;
  const first = results[refused[0]!] as KafkaError;
  for (const each of new Set([error, first, results[largest] as KafkaError])) each.message += note;
  return error;
}
