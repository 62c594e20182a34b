// Source partitions and offsets as JSON, the way Kafka Connect stores them. Integers beyond 2^53, such as positions in a database's log, stay exact: they
// are bigints.
import { parseExact } from "@blumfeld/core/json";
import type { Position } from "../../api/record.ts";

/**
 * Converts a source partition or a source offset to JSON text. The fields keep the order in which the connector gave them, because Kafka Connect finds a stored
 * offset by the exact text of its source partition.
 */
export function positionText(position: Position): string {
  return jsonText(position);
}

/** Returns a key for comparing positions: it is the same for two positions that differ only in the order of their fields. */
export function positionKey(position: Position): string {
  return jsonText(position, true);
}

/**
 * Fields of an offset whose names begin with this text exist only in this project's connectors. They are stored in a header of the record, so that the offset
 * itself is the same as Java's, and users do not see them.
 */
const ownPrefix = "blumfeld.";
export const ownFieldsHeader = "blumfeld.offset";

/** Divides an offset into the fields that Java's connector has too (`shared`) and the others (`own`). `own` is null if there are no others. */
export function dividedOffset(offset: Position): { readonly shared: Position; readonly own: Position | null } {
  const entries = Object.entries(offset);
  const own = entries.filter(([name]) => name.startsWith(ownPrefix));
  if (own.length === 0) return { shared: offset, own: null };
  const shared = entries.filter(([name]) => !name.startsWith(ownPrefix));
  return { shared: Object.fromEntries(shared), own: Object.fromEntries(own) };
}

/** The key of a source partition's record in the offsets topic. */
export function offsetRecordKey(connector: string, partition: Position): string {
  return `[${JSON.stringify(connector)},${positionText(partition)}]`;
}

/** Reads the key of a record in the offsets topic. Returns null if Kafka Connect cannot have written it. */
export function readOffsetRecordKey(text: string): { readonly connector: string; readonly partition: Position } | null {
  const parsed = parseExact(text);
  if (!Array.isArray(parsed) || parsed.length !== 2) return null;
  const [connector, partition] = parsed as [unknown, unknown];
  return typeof connector === "string" && isPosition(partition) ? { connector, partition } : null;
}

/** Reads a record's value. Throws a TypeError or SyntaxError if it is not an object in JSON. */
export function readPosition(text: string): Position {
  const parsed = parseExact(text);
  if (isPosition(parsed)) return parsed;
  throw new TypeError("an offset has to be an object");
}

function isPosition(value: unknown): value is Position {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function jsonText(value: unknown, isSorted = false): string {
  if (typeof value === "bigint") return value.toString();
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  if (Array.isArray(value)) return `[${value.map((item) => jsonText(item, isSorted)).join(",")}]`;
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  if (isSorted) entries.sort(([left], [right]) => (left < right ? -1 : 1));
  const fields = entries
    .filter(([, item]) => item !== undefined)
    .map(([name, item]) => `${JSON.stringify(name)}:${jsonText(item, isSorted)}`);
  return `{${fields.join(",")}}`;
}
