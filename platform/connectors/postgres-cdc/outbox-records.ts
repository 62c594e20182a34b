// Treats the changes of the outbox table as events: names their rows for errors, skips those that are set aside, and
// unpacks the rows that the client's `Outbox` has written.
import { type Config, type SourceRecord, schemaOf } from "@blumfeld/connect";
import { outboxOf } from "./base/settings.ts";

interface Row {
  readonly id: unknown;
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** JSON with pairs of a name and a value in Base64. */
  readonly headers: string;
  readonly timestamp_ms: bigint | number;
}

interface Change {
  readonly op?: string;
  readonly source?: { readonly schema?: string; readonly table?: string };
  readonly after?: Row | null;
}

const bytes = schemaOf("bytes", { isOptional: true });

/** Returns what replaces each record of the connector, or undefined if it has no outbox. */
export function outboxRewriter(config: Config): ((record: SourceRecord) => SourceRecord) | undefined {
  const outbox = outboxOf(config);
  if (outbox === null) return undefined;
  return (record) => {
    const { after, op, source } = (record.value ?? {}) as Change;
    if (`${source?.schema}.${source?.table}` !== outbox.table) return record;
    if (after == null || op === "u") return outbox.hasRecords ? { ...record, isOffsetOnly: true } : record;
    if (outbox.skippedIds.includes(String(after.id))) return { ...record, isOffsetOnly: true };
    const origin = {
      name: `row ${after.id} of ${outbox.table}`,
      nextStep: `To set this row aside, add ${after.id} to blumfeld.outbox.skip.ids.`,
    };
    if (!outbox.hasRecords) return { ...record, origin };
    return {
      origin,
      sourcePartition: record.sourcePartition,
      sourceOffset: record.sourceOffset,
      topic: after.topic,
      partition: null,
      timestamp: Number(after.timestamp_ms),
      keySchema: bytes,
      key: after.key,
      valueSchema: bytes,
      value: after.value,
      headers: headersOf(after, origin),
    };
  };
}

function headersOf(row: Row, origin: NonNullable<SourceRecord["origin"]>): SourceRecord["headers"] {
  try {
    const pairs = JSON.parse(row.headers) as [string, string | null][];
    return pairs.map(([name, value]) => ({
      name,
      schema: bytes,
      value: value === null ? null : Buffer.from(value, "base64"),
    }));
  } catch (cause) {
    throw new Error(`The ${origin.name} has invalid headers. ${origin.nextStep}`, { cause });
  }
}
