// Gives the present time to mirrored records whose target would refuse their own as too far ahead. One such record
// would otherwise stop the mirror for good.
import { originalTimestampHeader } from "@blumfeld/client";
import { type SourceRecord, schemaOf } from "@blumfeld/connect";
import type { TimestampLimits } from "@blumfeld/core/model";

export async function withAcceptedTimes(records: SourceRecord[], limits: TimestampLimits): Promise<SourceRecord[]> {
  if (!limits.isAnyAhead(records)) return records;
  const accepted: SourceRecord[] = [];
  for (const record of records) {
    const own = record.timestamp ?? 0;
    const timestamp = await limits.accepted(record.topic, own);
    const header = { name: originalTimestampHeader, schema: schemaOf("bytes"), value: Buffer.from(String(own)) };
    accepted.push(timestamp === own ? record : { ...record, timestamp, headers: [...(record.headers ?? []), header] });
  }
  return accepted;
}
