// Writes values as Java's `toString` does.
import { clockText, Decimal, decimalText, javaDoubleText } from "@blumfeld/core/java";
import type { MapValue, Row, Value, Whole } from "@blumfeld/sql/values";
import type { SqlType } from "../../base/types.ts";
import { bufferOf } from "./bytes.ts";
import { checkLength } from "./limits.ts";
import { hashedEntriesOf } from "./maps.ts";
import { dateText, timestampText, timeText } from "./times.ts";

export const doubleText = (value: number): string => javaDoubleText(value, "java17");

/** Joins strings, but first throws if the result would be longer than `lengthMax`. */
export function joinWithinLimit(parts: readonly string[], separator: string): string {
  checkLength(parts.reduce((length, part) => length + part.length + separator.length, -separator.length));
  return parts.join(separator);
}

/** A value that is not null, as CAST writes it. BYTES are in base64. */
export function valueText(value: Value, type: SqlType): string {
  switch (type.kind) {
    case "DOUBLE":
      return doubleText(value as number);
    case "DECIMAL":
      return decimalText(value as Whole, type.scale);
    case "VARBINARY":
      return bufferOf(value as Uint8Array).toString("base64");
    case "DATE":
      return dateText(value as number);
    case "TIME":
      return timeText(value as number);
    case "TIMESTAMP":
      return timestampText(value as Whole);
    case "ARRAY": {
      const elements = (value as Row).map((element) => memberText(element, type.element));
      return `[${joinWithinLimit(elements, ", ")}]`;
    }
    case "MAP": {
      const entries = hashedEntriesOf(value as MapValue).map(
        ([key, member]) => `${memberText(key, type.key)}=${memberText(member, type.value)}`,
      );
      return `{${joinWithinLimit(entries, ", ")}}`;
    }
    case "ROW": {
      const fields = type.fields.flatMap((field, index) => {
        const member = (value as Row)[index]!;
        return member === null ? [] : `${field.name}=${memberText(member, field.type)}`;
      });
      return `Struct{${joinWithinLimit(fields, ",")}}`;
    }
    default:
      return String(value);
  }
}

/**
 * Writes a member of an array, a map or a struct. ksqlDB prints those with Java's `toString`, so they differ from a
 * value that stands alone: a TIME always has its seconds, and a TIMESTAMP looks like `2026-01-31 08:00:00.0`.
 */
export function memberText(value: Value, type: SqlType): string {
  if (value === null) return "null";
  if (type.kind === "DECIMAL") return new Decimal(BigInt(value as Whole), type.scale).toJavaString();
  if (type.kind === "TIME") return clockText(value as number);
  const text = valueText(value, type);
  return type.kind === "TIMESTAMP" ? text.replace("T", " ").replace(/0{1,2}$/, "") : text;
}
