// Converts SQL values to plain JSON. BIGINT, DECIMAL and intervals of milliseconds are strings, so that no digit is lost. Dates and times are strings
// too, TIMESTAMP_LTZ in UTC. Bytes are hexadecimal. A MAP is a list of pairs, sorted by their JSON text.

import { decimalText, isoDate } from "@blumfeld/core/java";
import type { SqlType } from "../types/index.ts";
import { timestampText, timeText } from "./date-time-text.ts";
import { hexOf } from "./print.ts";
import type { MapValue, Value, Whole } from "./value.ts";

export type PlainJson = null | boolean | number | string | readonly PlainJson[];

export function toPlainJson(value: Value, type: SqlType): PlainJson {
  if (value === null) return null;
  switch (type.kind) {
    case "BIGINT":
    case "INTERVAL_TIME":
      return String(value);
    case "FLOAT":
    case "DOUBLE":
      return Number.isFinite(value) ? (value as number) : String(value);
    case "DECIMAL":
      return decimalText(value as Whole, type.scale);
    case "DATE":
      return isoDate(value as number);
    case "TIME":
      return `${timeText(value as number, 0)}.${String((((value as number) % 1000) + 1000) % 1000).padStart(3, "0")}`;
    case "TIMESTAMP":
      return timestampText(value as Whole, type.precision);
    case "TIMESTAMP_LTZ":
      return `${timestampText(value as Whole, type.precision)}Z`;
    case "BINARY":
    case "VARBINARY":
      return hexOf(value as Uint8Array);
    case "ARRAY":
      return (value as readonly Value[]).map((each) => toPlainJson(each, type.element));
    case "ROW":
    case "STRUCTURED":
      return (value as readonly Value[]).map((each, index) => toPlainJson(each, type.fields[index]!.type));
    case "MAP":
      return pairs(value as MapValue, type.key, type.value);
    case "MULTISET":
      return pairs(value as MapValue, type.element, { kind: "INT", nullable: false });
    case "VARIANT":
    case "BITMAP":
      return String(value);
    default:
      return value as PlainJson;
  }
}

function pairs({ keys, values }: MapValue, keyType: SqlType, valueType: SqlType): PlainJson {
  const entries = keys.map((key, index) => [toPlainJson(key, keyType), toPlainJson(values[index]!, valueType)]);
  const text = (entry: PlainJson): string => JSON.stringify(entry);
  return entries.sort((left, right) => (text(left) < text(right) ? -1 : 1));
}
