// The form in which the recording of Kafka's batches has their records.
import type { LogRecord } from "../index.ts";

export interface GoldenRecord {
  offset: string;
  timestamp: string;
  key: string | null;
  value: string | null;
  headers: [string, string | null][];
}

export function asGolden(record: LogRecord): GoldenRecord {
  return {
    offset: String(record.offset),
    timestamp: String(record.timestamp),
    key: record.key?.toString("hex") ?? null,
    value: record.value?.toString("hex") ?? null,
    headers: record.headers.map((header) => [header.key, header.value?.toString("hex") ?? null]),
  };
}
