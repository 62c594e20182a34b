// What the simple sources and sinks do with single records.
import { RecordFailure, type Schema, type SinkRecord, type SinkTaskContext } from "@blumfeld/connect";
import { jsonText } from "./json.ts";

/** Bytes and strings stay as they are, and everything else becomes JSON. */
export function bytesOf(value: unknown, schema: Schema | null): Buffer {
  return Buffer.isBuffer(value) ? value : Buffer.from(typeof value === "string" ? value : jsonText(value, schema));
}

/** Sends the record to the dead letter queue, or fails the task. */
export async function refuse(
  { report }: Pick<SinkTaskContext, "report">,
  record: SinkRecord,
  why: string,
): Promise<void> {
  const { offset, partition, topic } = record.original;
  const error = new RecordFailure(`${topic}-${partition}@${offset}: ${why}`);
  if (report === null) throw error;
  await report(record, error);
}
