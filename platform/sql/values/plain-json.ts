// Converts SQL values to plain JSON and back. BIGINT, DECIMAL and intervals of milliseconds are strings, so that no digit is lost. Dates and times are strings
// too, TIMESTAMP_LTZ in UTC. Bytes are hexadecimal. A MAP is a list of pairs, sorted by their JSON text.

import { dayOf, decimalText, isoDate } from "@blumfeld/core/java";
import type { SqlType } from "../types/index.ts";
import { Bitmap } from "./bitmap.ts";
import { timestampOf } from "./calendar.ts";
import { parseTime, parseTimestamp, timestampText, timeText } from "./date-time-text.ts";
import { parseDecimal } from "./decimal.ts";
import { hexOf } from "./print.ts";
import type { MapValue, Value, Whole } from "./value.ts";
import { parseVariant } from "./variant.ts";
import { whole } from "./whole.ts";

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

/** Reads what `toPlainJson` wrote. Times may also have fewer digits after the second. */
export function fromPlainJson(json: PlainJson, type: SqlType): Value {
  if (json === null) return null;
  switch (type.kind) {
    case "BIGINT":
    case "INTERVAL_TIME":
      return whole(BigInt(json as string));
    case "FLOAT":
      return Math.fround(Number(json));
    case "DOUBLE":
      return Number(json);
    case "DECIMAL":
      return parseDecimal(String(json), type.precision, type.scale) ?? null;
    case "DATE": {
      const [year, month, day] = (json as string).split("-").map(Number);
      return dayOf(year!, month!, day!);
    }
    case "TIME":
      return parseTime(json as string);
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ": {
      const found = parseTimestamp((json as string).replace(/Z$/, ""));
      return found === null ? null : timestampOf(found.ms, found.nanos, type.precision);
    }
    case "BINARY":
    case "VARBINARY":
      return Buffer.from(json as string, "hex");
    case "ARRAY":
      return (json as readonly PlainJson[]).map((each) => fromPlainJson(each, type.element));
    case "ROW":
    case "STRUCTURED":
      return (json as readonly PlainJson[]).map((each, index) => fromPlainJson(each, type.fields[index]!.type));
    case "MAP":
      return mapOf(json as readonly PlainJson[], type.key, type.value);
    case "MULTISET":
      return mapOf(json as readonly PlainJson[], type.element, { kind: "INT", nullable: false });
    case "VARIANT":
      return parseVariant(json as string);
    case "BITMAP":
      return Bitmap.of((json as string).replace(/[{}]/g, "").split(",").filter(Boolean).map(Number));
    default:
      return json as Value;
  }
}

function mapOf(entries: readonly PlainJson[], keyType: SqlType, valueType: SqlType): Value {
  const parts = entries as readonly (readonly [PlainJson, PlainJson])[];
  return {
    keys: parts.map(([key]) => fromPlainJson(key, keyType)),
    values: parts.map(([, value]) => fromPlainJson(value, valueType)),
  };
}
