// What the simple sources and sinks do with single records.
import { RecordFailure, type Schema, type SinkRecord, type SinkTaskContext } from "@blumfeld/connect";
import { jsonText } from "./json.ts";

/** Bytes and strings stay as they are, and everything else becomes JSON. */
export function bytesOf(value: unknown, schema: Schema | null): Buffer {
  return Buffer.isBuffer(value) ? value : Buffer.from(typeof value === "string" ? value : jsonText(value, schema));
}

/** Sends the record to the dead letter queue. Without one, `errors.tolerance` says whether the task fails. */
export async function refuse(
  { config, logger, report }: Pick<SinkTaskContext, "config" | "logger" | "report">,
  record: SinkRecord,
  why: string,
): Promise<void> {
  const { offset, partition, topic } = record.original;
  const error = new RecordFailure(`the record at offset ${offset} of ${topic}-${partition} cannot be written: ${why}`);
  if (report !== null) return report(record, error);
  if (config["errors.tolerance"]?.trim().toLowerCase() !== "all") throw error;
  logger.warn({ error: error.message }, "a record was skipped");
}
