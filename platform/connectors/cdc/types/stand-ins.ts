// Values for records where the database has given none: it has not sent the value, or the value is null and the schema allows no null.
import { createHash } from "node:crypto";
import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";

/**
 * The value for a column that the change did not touch and that the database therefore left out of its log (`unavailable.value.placeholder`). Null if the type
 * cannot hold the placeholder.
 */
export function placeholderOf(schema: Schema, placeholder: Buffer): unknown {
  const text = placeholder.toString("utf8");
  switch (schema.type) {
    case "string":
      return text;
    case "bytes":
      return schema.name === logicalNames.decimal ? null : placeholder;
    case "map":
      return new Map([[text, text]]);
    case "array":
      return elementsOf(schema.valueSchema!, placeholder);
    default:
      return null;
  }
}

function elementsOf(schema: Schema, placeholder: Buffer): unknown {
  if (schema.name?.startsWith("org.apache.kafka.connect.data.") === true) return null;
  // The placeholder is a text. An array of numbers cannot hold a text, so each byte of the text becomes an element.
  if (schema.type === "int64") return [...placeholder].map(BigInt);
  if (schema.type === "int32" || schema.type === "int16") return [...placeholder];
  if (schema.name === "io.debezium.data.Uuid") return [uuidOf(placeholder)];
  const element = placeholderOf(schema, placeholder);
  return element === null ? null : [element];
}

/** The UUID of version 3 that Java's `UUID.nameUUIDFromBytes` makes of these bytes. */
function uuidOf(name: Buffer): string {
  const hash = createHash("md5").update(name).digest();
  hash[6] = (hash[6]! & 0x0f) | 0x30;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/**
 * The value for a column that allows no null but has no value, for example because the database logs only the key of a deleted row. As in Debezium, this is the
 * column's default, or else zero in the column's type.
 */
export function zeroOf(schema: Schema): unknown {
  if (schema.defaultValue !== undefined && schema.defaultValue !== null) return schema.defaultValue;
  if (schema.name === logicalNames.decimal) return new Decimal(0n, Number(schema.parameters?.scale ?? 0));
  if (schema.name === logicalNames.date || schema.name === logicalNames.time || schema.name === logicalNames.timestamp)
    return new Date(0);
  switch (schema.type) {
    case "string":
      return textZeros.get(schema.name ?? "") ?? "";
    case "bytes":
      return Buffer.alloc(0);
    case "boolean":
      return false;
    case "int64":
      return 0n;
    case "array":
      return [];
    case "map":
      return new Map();
    case "struct":
      return Object.fromEntries(
        schema.fields!.map((field) => [field.name, field.schema.isOptional ? null : zeroOf(field.schema)]),
      );
    default:
      return 0;
  }
}

const textZeros = new Map([
  ["io.debezium.time.ZonedTimestamp", "1970-01-01T00:00:00Z"],
  ["io.debezium.time.IsoTimestamp", "1970-01-01T00:00:00Z"],
  ["io.debezium.time.IsoDate", "1970-01-01Z"],
  ["io.debezium.time.IsoTime", "00:00:00Z"],
]);
