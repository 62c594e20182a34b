// Turns values into cells for `blum verify`: strings that are equal if the values mean the same, in whatever type a
// database or a copy holds them. A value that has no such meaning gets a cell that no source has. Does no I/O.
import { type Cell, Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { decimalParts, decimalText, isoDate } from "@blumfeld/core/java";
import { isJsonArray, isJsonObject, type Json, JsonNumber, parseJson } from "@blumfeld/core/json";
import { dayNanos, meaningOf } from "../base/meanings.ts";
import { infinityOf, readIsoNanos } from "../base/nanos.ts";
import { isoTimestamp, timeText } from "../cdc/types/time-text.ts";

export type Kind =
  | ("number" | "float" | "boolean" | "string" | "bytes" | "json" | "uuid" | "document")
  | ("date" | "time" | "timestamp" | "instant")
  | ("array" | "map" | "struct");

/** What a value does not say of itself. */
export interface Storage {
  /** Of a time that is a number. */
  readonly unitNanos?: bigint | undefined;
  /** Of a decimal that is given as its digits. */
  readonly scale?: number;
}

export type CellOf = (value: unknown) => string;

/** Of a field of MongoDB's documents that has parts or several types. Each of its values says what it is. */
export const documentSchema: Schema = { type: "string", name: "blumfeld.Document", isOptional: true };

const kinds: Readonly<Record<string, Kind>> = {
  day: "date",
  time: "time",
  zonedTime: "time",
  timestamp: "timestamp",
  zonedTimestamp: "instant",
  variableDecimal: "number",
  json: "json",
  uuid: "uuid",
  [documentSchema.name!]: "document",
  [logicalNames.decimal]: "number",
  [logicalNames.date]: "date",
  [logicalNames.time]: "time",
  [logicalNames.timestamp]: "timestamp",
};

export function kindOf(schema: Schema): Kind {
  const { name = "", type } = schema;
  const meant = kinds[meaningOf(schema)?.kind ?? name];
  return meant ?? (type === "float32" ? "float" : /^(int|float)/.test(type) ? "number" : (type as Kind));
}

export const isTime = (kind: Kind): boolean => /^(date|time|instant)/.test(kind);

/** The unit in which records of this schema count a time. */
export const unitOf = (schema: Schema): bigint =>
  meaningOf(schema)?.unitNanos ?? (kindOf(schema) === "date" ? dayNanos : 1_000_000n);

/** Half of a surrogate pair, which no string from a database has. */
const foreignMark = "\udc00";
export function foreign(value: unknown): string {
  if (value instanceof Uint8Array) return foreignMark + bytesCell(value);
  return foreignMark + (typeof value === "object" ? documentText(value) : String(value));
}

const exponentMax = 200_000;
const plainNumber = /^(?:0|-?[1-9]\d*|-?(?:0|[1-9]\d*)\.\d*[1-9])$/;

/** `1.50`, `+1.5` and `15e-1` all become `1.5`. */
export function numberCell(text: string): string {
  if (plainNumber.test(text) || /^(NaN|-?Infinity)$/.test(text)) return text;
  const parts = decimalParts(text, exponentMax);
  if (parts === null) return foreign(text);
  const { digits, exponent, fractionLength, isNegative } = parts;
  let [start, end] = [0, digits.length];
  while (digits[start] === "0") start++;
  while (end > start && digits[end - 1] === "0") end--;
  if (start === end) return "0";
  const [own, point] = [digits.slice(start, end), digits.length - fractionLength + exponent - start];
  const sign = isNegative ? "-" : "";
  if (point <= 0) return `${sign}0.${"0".repeat(-point)}${own}`;
  return sign + (point >= own.length ? own.padEnd(point, "0") : `${own.slice(0, point)}.${own.slice(point)}`);
}

function numberOf(value: unknown, scale = 0): string {
  if (typeof value === "bigint") return scale === 0 ? String(value) : numberCell(decimalText(value, scale));
  if (typeof value === "number") return Number.isSafeInteger(value) ? String(value) : numberCell(String(value));
  if (typeof value === "boolean") return String(Number(value));
  if (typeof value === "string" || value instanceof Decimal) return numberCell(String(value));
  if (value instanceof JsonNumber) return numberCell(value.text);
  const { scale: digits, value: bytes } = value as { readonly scale?: unknown; readonly value?: unknown };
  return bytes instanceof Uint8Array ? numberOf(Decimal.fromBytes(bytes, Number(digits))) : foreign(value);
}

/** So many digits tell all floats of 32 bits apart. */
const floatDigitsMax = 9;

/** The shortest digits of a float of 32 bits. A wider number is that float if it is exact, or has no more digits. */
function floatOf(value: unknown, scale?: number): string {
  const cell = numberOf(value, scale);
  const [number, float] = [Number(cell), Math.fround(Number(cell))];
  if (!Number.isFinite(float) || (number !== float && number !== Number(number.toPrecision(floatDigitsMax))))
    return cell;
  for (let digits = 1; ; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return numberOf(short);
  }
}

const booleans = new Map([
  ...["true", "t", "1"].map((text) => [text, "true"] as const),
  ...["false", "f", "0"].map((text) => [text, "false"] as const),
]);

const bytesCell = ({ buffer, byteLength, byteOffset }: Uint8Array): string =>
  `0x${Buffer.from(buffer, byteOffset, byteLength).toString("hex")}`;

/** JSON without a schema has bytes in base64. */
function bytesOf(value: unknown): string {
  if (value instanceof Uint8Array) return bytesCell(value);
  const bytes = Buffer.from(String(value), "base64");
  return bytes.toString("base64") === value ? bytesCell(bytes) : foreign(value);
}

function uuidOf(value: unknown): string {
  if (typeof value === "string") return value.toLowerCase();
  if (!(value instanceof Uint8Array) || value.length !== 16) return foreign(value);
  return bytesCell(value).replace(/^0x(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function jsonText(json: Json): string {
  if (json instanceof JsonNumber) return numberCell(json.text);
  if (isJsonArray(json)) return `[${json.map(jsonText).join(",")}]`;
  if (!isJsonObject(json)) return JSON.stringify(json);
  const members = [...json].map(([name, value]) => `${JSON.stringify(name)}:${jsonText(value)}`);
  return `{${members.sort().join(",")}}`;
}

function jsonOf(value: unknown): string {
  if (typeof value !== "string") return foreign(value);
  try {
    return jsonText(parseJson(value));
  } catch {
    // What is not valid JSON, or too deep for the parser, is equal only to the same string.
    return value;
  }
}

/**
 * JSON with sorted members, and without those that are null: a column cannot tell them from missing ones. Objects are
 * Maps and times are milliseconds. Bytes become base64, as in the JSON that sinks write.
 */
function documentText(value: unknown): string {
  if (value === null || typeof value === "string" || typeof value === "boolean") return JSON.stringify(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (Array.isArray(value)) return `[${value.map(documentText).join(",")}]`;
  // The digits of a double depend on who has printed it.
  if (value instanceof JsonNumber && /e/i.test(value.text)) return numberOf(Number(value.text));
  if (typeof value !== "object" || value instanceof Decimal || value instanceof JsonNumber) return numberOf(value);
  const members = (value instanceof Map ? [...value] : Object.entries(value)).filter(([, item]) => item !== null);
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${documentText(item)}`).sort()}}`;
}

/** Below these, a count of days or microseconds stands for no infinity. */
export const daysFinite = 100_000_000;
const microsFinite = 8_000_000_000_000_000_000n;

/** A date counts days, and the others count microseconds, in UTC. */
function timeOf(kind: Kind, { unitNanos = 1000n }: Storage): CellOf {
  const own = kind === "date" ? dayNanos : 1000n;
  const bound = kind === "date" ? daysFinite : microsFinite;
  const highest = unitNanos === dayNanos ? 2n ** 31n - 1n : 2n ** 63n - 1n;
  return (value) => {
    const isCount = typeof value === "bigint" || (typeof value === "number" && Number.isInteger(value));
    if (isCount && unitNanos === own && value < bound && value > -bound) return String(value);
    // The lake has the ends of a type's range for infinity.
    if (isCount && (value >= highest || value <= -highest)) return value > 0 ? "infinity" : "-infinity";
    const nanos = isCount ? BigInt(value) * unitNanos : typeof value === "string" ? nanosOfText(value) : null;
    if (nanos === null) return foreign(value);
    return infinityOf(nanos) ?? (nanos % own === 0n ? String(nanos / own) : foreign(value));
  };
}

function nanosOfText(text: string): bigint | null {
  const [, year, rest] = /^(\d+)(-.*) BC$/.exec(text) ?? [];
  return readIsoNanos(year === undefined ? text : `-${String(Number(year) - 1).padStart(4, "0")}${rest}`);
}

/** For the kinds that have no parts. */
export function plainCellOf(kind: Kind, storage: Storage): CellOf {
  if (isTime(kind)) return timeOf(kind, storage);
  if (kind === "number") return (value) => numberOf(value, storage.scale);
  if (kind === "float") return (value) => floatOf(value, storage.scale);
  if (kind === "boolean") return (value) => booleans.get(String(value)) ?? foreign(value);
  if (kind === "bytes") return bytesOf;
  if (kind === "uuid") return uuidOf;
  if (kind === "json") return jsonOf;
  if (kind === "document") return documentText;
  return (value) => (typeof value === "string" ? value : foreign(value));
}

export const orNull =
  (cellOf: CellOf) =>
  (value: unknown): Cell =>
    value === null || value === undefined ? null : cellOf(value);

export function arrayCellOf(element: CellOf): CellOf {
  const cellOf = orNull(element);
  return (value) => (Array.isArray(value) ? JSON.stringify(value.map(cellOf)) : foreign(value));
}

/** Takes a Map, or a list of pairs. */
export function mapCellOf(key: CellOf, value: CellOf): CellOf {
  const pairOf = ([name, item]: readonly unknown[]): string => JSON.stringify([key(name), orNull(value)(item)]);
  return (map) => `[${Array.from(map as Iterable<readonly unknown[]>, pairOf).sort()}]`;
}

/** `members`: where each field of the schema is in a value, and its cell. */
export function structCellOf(members: readonly (readonly [place: string | number, cellOf: CellOf])[]): CellOf {
  return (value) =>
    JSON.stringify(members.map(([place, cellOf]) => orNull(cellOf)((value as Record<string, unknown>)[place])));
}

/** For values of Connect with this schema. */
export function recordCellOf(schema: Schema): CellOf {
  const kind = kindOf(schema);
  if (kind === "array") return arrayCellOf(recordCellOf(schema.valueSchema!));
  if (kind === "map") return mapCellOf(recordCellOf(schema.keySchema!), recordCellOf(schema.valueSchema!));
  if (kind === "struct") return structCellOf(schema.fields!.map((field) => [field.name, recordCellOf(field.schema)]));
  return plainCellOf(kind, { unitNanos: unitOf(schema) });
}

/** Writes a cell for people. */
export function showCell(kind: Kind, cell: string): string {
  if (cell.startsWith(foreignMark)) return `${cell.slice(1)} (not a valid ${kind})`;
  if (!isTime(kind) || cell.endsWith("infinity")) return cell;
  if (kind === "date") return isoDate(Number(cell));
  if (kind === "time") return timeText(Number(cell));
  return isoTimestamp(BigInt(cell), null).replace(/Z$/, kind === "instant" ? "Z" : "");
}
