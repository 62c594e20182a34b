// The loss after a change was too large for Kafka, and what has to happen before its table is read again.
import { changeBytesMax, type Oversize, type SourceRecord } from "@blumfeld/connect";
import { shellWord } from "@blumfeld/core/base";
import { memberOf, operationOf, sourceTableOf } from "../../base/log-position.ts";
import type { PreparedLoss } from "./notices.ts";

/** Null if the record is not the change of a table. */
export function oversizeLoss({ value }: SourceRecord, oversize: Oversize): PreparedLoss | null {
  const { bytes, bytesMax, setting, topic } = oversize;
  const table = sourceTableOf(memberOf(value, "source"));
  const operation = operationOf(value);
  if (!table || operation === null || operation === "m") return null;
  const loss = { table, about: "size", needs: operation === "d" ? "truncate" : "rows", kind: "missing" } as const;
  const start = `A change of ${table} was skipped: its record has ${bytes} bytes, and ${topic} takes ${bytesMax} (${setting}).`;
  if (bytes > changeBytesMax)
    return { ...loss, text: `${start} First make the row smaller, or exclude its largest column from the capture.` };
  const preparation = `blum topic alter ${shellWord(topic)} --set max.message.bytes=${changeBytesMax}`;
  if (setting === "max.message.bytes") return { ...loss, text: start, preparation };
  return {
    ...loss,
    text: `${start} First give the connector producer.override.${setting}=${changeBytesMax}.`,
    preparation,
  };
}
