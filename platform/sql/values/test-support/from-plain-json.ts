// Reads the SQL values of golden cases, which are written as plain JSON.
import { dayOf } from "@blumfeld/core/java";
import type { SqlType } from "../../types/index.ts";
import { Bitmap } from "../bitmap.ts";
import { timestampOf } from "../calendar.ts";
import { parseTime, parseTimestamp } from "../date-time-text.ts";
import { parseDecimal } from "../decimal.ts";
import type { PlainJson } from "../plain-json.ts";
import type { Value } from "../value.ts";
import { parseVariant } from "../variant.ts";
import { whole } from "../whole.ts";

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
