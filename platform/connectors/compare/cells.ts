// Turns values into cells for `blum verify`: strings that are equal if the values mean the same, in whatever type a
// database or a copy holds them. A value that is invalid for its column, such as "abc" for a number, gets a specially
// marked cell, so that it differs from every valid value. Does no I/O.
import { type Cell, Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { decimalParts, decimalText, isoDate } from "@blumfeld/core/java";
import { isJsonArray, isJsonObject, type Json, JsonNumber, parseJson } from "@blumfeld/core/json";
import { dayNanos, meaningOf } from "../base/meanings.ts";
import { infinityOf, readIsoNanos } from "../base/nanos.ts";
import { isoTimestamp, timeText } from "../cdc/types/time-text.ts";

/** What a column's values mean, which decides how their cells are written. */
export type Kind =
  | ("number" | "float" | "boolean" | "string" | "bytes" | "json" | "uuid" | "document")
  | ("date" | "time" | "timestamp" | "instant")
  | ("array" | "map" | "struct");

/** How a database or a copy stores a column, as far as the values themselves do not show it. */
export interface Storage {
  /** The unit of a time that is stored as a number. */
  readonly unitNanos?: bigint | undefined;
  /** The scale of a decimal that is stored as its unscaled digits. */
  readonly scale?: number;
}

export type CellOf = (value: unknown) => string;

/** The schema of a MongoDB field that is nested, or has values of several types. Each value shows its own type. */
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

/**
 * Returns the kind of a schema's values. A logical type wins over its underlying type, so a date that is sent as an
 * int32 has the kind "date".
 */
export function kindOf(schema: Schema): Kind {
  const { name = "", type } = schema;
  const logicalKind = kinds[meaningOf(schema)?.kind ?? name];
  if (logicalKind !== undefined) return logicalKind;
  if (type === "float32") return "float";
  return /^(int|float)/.test(type) ? "number" : (type as Kind);
}

export const isTime = (kind: Kind): boolean => /^(date|time|instant)/.test(kind);

/** The unit in which records of this schema count a time. */
export const unitOf = (schema: Schema): bigint =>
  meaningOf(schema)?.unitNanos ?? (kindOf(schema) === "date" ? dayNanos : 1_000_000n);

/** Begins the cell of an invalid value. It is half of a surrogate pair, which no string from a database has. */
const invalidMark = "\udc00";
/** Returns the cell of a value that is invalid for its column's kind. It equals the cell of no valid value. */
export function invalidCell(value: unknown): string {
  if (value instanceof Uint8Array) return invalidMark + bytesCell(value);
  return invalidMark + (typeof value === "object" ? documentText(value) : String(value));
}

const exponentMax = 200_000;
/** Matches the numbers that are already in the form of a cell. */
const plainNumber = /^(?:0|-?[1-9]\d*|-?(?:0|[1-9]\d*)\.\d*[1-9])$/;

/** Writes a number without an exponent and without needless zeros. `1.50`, `+1.5` and `15e-1` all become `1.5`. */
export function numberCell(text: string): string {
  if (plainNumber.test(text) || /^(NaN|-?Infinity)$/.test(text)) return text;
  const parts = decimalParts(text, exponentMax);
  if (parts === null) return invalidCell(text);
  const { digits, exponent, fractionLength, isNegative } = parts;
  let start = 0;
  let end = digits.length;
  while (digits[start] === "0") start++;
  while (end > start && digits[end - 1] === "0") end--;
  if (start === end) return "0";
  const significant = digits.slice(start, end);
  // How many of the significant digits precede the decimal point. Below 0, zeros follow the point first.
  const point = digits.length - fractionLength + exponent - start;
  const sign = isNegative ? "-" : "";
  if (point <= 0) return `${sign}0.${"0".repeat(-point)}${significant}`;
  if (point >= significant.length) return sign + significant.padEnd(point, "0");
  return `${sign}${significant.slice(0, point)}.${significant.slice(point)}`;
}

/**
 * Returns the cell of a number in any of the forms that drivers and records use. A bigint is taken as the unscaled
 * digits of a decimal with `scale` digits after the point.
 */
function anyNumberCell(value: unknown, scale = 0): string {
  if (typeof value === "bigint") return scale === 0 ? String(value) : numberCell(decimalText(value, scale));
  if (typeof value === "number") return Number.isSafeInteger(value) ? String(value) : numberCell(String(value));
  if (typeof value === "boolean") return String(Number(value));
  if (typeof value === "string" || value instanceof Decimal) return numberCell(String(value));
  if (value instanceof JsonNumber) return numberCell(value.text);
  // What is left is Debezium's decimal without a fixed scale: a struct with the scale and the bytes.
  const { scale: ownScale, value: bytes } = value as { readonly scale?: unknown; readonly value?: unknown };
  return bytes instanceof Uint8Array ? anyNumberCell(Decimal.fromBytes(bytes, Number(ownScale))) : invalidCell(value);
}

/** So many digits tell all floats of 32 bits apart. */
const floatDigitsMax = 9;

/**
 * Returns the cell of a 32-bit float: the fewest digits that identify it. A copy may hold the float as a double or a
 * decimal, such as 0.10000000149011612 for 0.1, and must get the same cell. A number that cannot have come from a float
 * keeps all its digits, and so shows as different.
 */
function floatCell(value: unknown, scale?: number): string {
  const cell = anyNumberCell(value, scale);
  const number = Number(cell);
  const float = Math.fround(Number(cell));
  const isExactFloat = number === float;
  const mayBePrintedFloat = number === Number(number.toPrecision(floatDigitsMax));
  if (!Number.isFinite(float) || !(isExactFloat || mayBePrintedFloat)) return cell;
  for (let digits = 1; ; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return anyNumberCell(short);
  }
}

const booleans = new Map([
  ...["true", "t", "1"].map((text) => [text, "true"] as const),
  ...["false", "f", "0"].map((text) => [text, "false"] as const),
]);

const bytesCell = ({ buffer, byteLength, byteOffset }: Uint8Array): string =>
  `0x${Buffer.from(buffer, byteOffset, byteLength).toString("hex")}`;

/** Returns the cell of binary data, which may also be given in base64, as JSON without a schema has it. */
function binaryCell(value: unknown): string {
  if (value instanceof Uint8Array) return bytesCell(value);
  const bytes = Buffer.from(String(value), "base64");
  return bytes.toString("base64") === value ? bytesCell(bytes) : invalidCell(value);
}

/** Returns a UUID in lower case with hyphens, whether it is given as a string or as 16 bytes. */
function uuidCell(value: unknown): string {
  if (typeof value === "string") return value.toLowerCase();
  if (!(value instanceof Uint8Array) || value.length !== 16) return invalidCell(value);
  return bytesCell(value).replace(/^0x(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** Writes JSON in one canonical form: members are sorted, and numbers are written as cells. */
function jsonText(json: Json): string {
  if (json instanceof JsonNumber) return numberCell(json.text);
  if (isJsonArray(json)) return `[${json.map(jsonText).join(",")}]`;
  if (!isJsonObject(json)) return JSON.stringify(json);
  const members = [...json].map(([name, value]) => `${JSON.stringify(name)}:${jsonText(value)}`);
  return `{${members.sort().join(",")}}`;
}

/** Returns the cell of a string with JSON. */
function jsonCell(value: unknown): string {
  if (typeof value !== "string") return invalidCell(value);
  try {
    return jsonText(parseJson(value));
  } catch {
    // What is not valid JSON, or too deep for the parser, is equal only to the same string.
    return value;
  }
}

/**
 * Returns the cell of a document: JSON with sorted members, and without those that are null, because a column cannot
 * tell them from missing ones. In `value`, objects are Maps and times are milliseconds. Bytes become base64, as in the
 * JSON that sinks write.
 */
function documentText(value: unknown): string {
  if (value === null || typeof value === "string" || typeof value === "boolean") return JSON.stringify(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (Array.isArray(value)) return `[${value.map(documentText).join(",")}]`;
  // Java and JavaScript may print one double with different digits, so a number with an exponent is read as a double
  // and printed again.
  if (value instanceof JsonNumber && /e/i.test(value.text)) return anyNumberCell(Number(value.text));
  if (typeof value !== "object" || value instanceof Decimal || value instanceof JsonNumber) return anyNumberCell(value);
  const members = (value instanceof Map ? [...value] : Object.entries(value)).filter(([, item]) => item !== null);
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${documentText(item)}`).sort()}}`;
}

/** Counts of days or microseconds below these bounds never stand for infinity. */
export const daysFinite = 100_000_000;
const microsFinite = 8_000_000_000_000_000_000n;

/**
 * Returns the function that makes the cells of a time column, from counts of `unitNanos` or from ISO 8601 strings. The
 * cell of a date counts days, and the others count microseconds, in UTC. A value that is more precise than that gets an
 * invalid cell, which equals no valid one, so that rounding hides no difference.
 */
function timeCellOf(kind: Kind, { unitNanos = 1000n }: Storage): CellOf {
  const cellUnitNanos = kind === "date" ? dayNanos : 1000n;
  const finiteBound = kind === "date" ? daysFinite : microsFinite;
  const storedTypeMax = unitNanos === dayNanos ? 2n ** 31n - 1n : 2n ** 63n - 1n;
  return (value) => {
    let nanos: bigint | null = null;
    if (typeof value === "bigint" || (typeof value === "number" && Number.isInteger(value))) {
      // Fast path: the count already has the cell's unit, and is too small to stand for infinity.
      if (unitNanos === cellUnitNanos && value < finiteBound && value > -finiteBound) return String(value);
      // The lake stores infinity as the ends of the type's range.
      if (value >= storedTypeMax || value <= -storedTypeMax) return value > 0 ? "infinity" : "-infinity";
      nanos = BigInt(value) * unitNanos;
    } else if (typeof value === "string") nanos = nanosOfText(value);
    if (nanos === null) return invalidCell(value);
    const isWholeUnits = nanos % cellUnitNanos === 0n;
    return infinityOf(nanos) ?? (isWholeUnits ? String(nanos / cellUnitNanos) : invalidCell(value));
  };
}

/** Parses a time in ISO 8601, or with PostgreSQL's suffix `BC`. The year 1 BC is the year 0 in ISO 8601. */
function nanosOfText(text: string): bigint | null {
  const [, year, rest] = /^(\d+)(-.*) BC$/.exec(text) ?? [];
  return readIsoNanos(year === undefined ? text : `-${String(Number(year) - 1).padStart(4, "0")}${rest}`);
}

/** Returns the function that makes the cells of any kind other than array, map and struct. */
export function plainCellOf(kind: Kind, storage: Storage): CellOf {
  if (isTime(kind)) return timeCellOf(kind, storage);
  if (kind === "number") return (value) => anyNumberCell(value, storage.scale);
  if (kind === "float") return (value) => floatCell(value, storage.scale);
  if (kind === "boolean") return (value) => booleans.get(String(value)) ?? invalidCell(value);
  if (kind === "bytes") return binaryCell;
  if (kind === "uuid") return uuidCell;
  if (kind === "json") return jsonCell;
  if (kind === "document") return documentText;
  return (value) => (typeof value === "string" ? value : invalidCell(value));
}

/** Extends a cell function to null and undefined, whose cell is null. */
export const orNull =
  (cellOf: CellOf) =>
  (value: unknown): Cell =>
    value === null || value === undefined ? null : cellOf(value);

export function arrayCellOf(element: CellOf): CellOf {
  const cellOf = orNull(element);
  return (value) => (Array.isArray(value) ? JSON.stringify(value.map(cellOf)) : invalidCell(value));
}

/**
 * Returns the cell function for maps, which takes a Map or a list of pairs. The order of the entries does not count.
 */
export function mapCellOf(key: CellOf, value: CellOf): CellOf {
  const pairOf = ([name, item]: readonly unknown[]): string => JSON.stringify([key(name), orNull(value)(item)]);
  return (map) => `[${Array.from(map as Iterable<readonly unknown[]>, pairOf).sort()}]`;
}

/**
 * Returns the cell function for structs. `members` has, for each field, its name or index in a value and its cell
 * function.
 */
export function structCellOf(members: readonly (readonly [place: string | number, cellOf: CellOf])[]): CellOf {
  return (value) =>
    JSON.stringify(members.map(([place, cellOf]) => orNull(cellOf)((value as Record<string, unknown>)[place])));
}

/** Returns the cell function for Connect's values of this schema. */
export function recordCellOf(schema: Schema): CellOf {
  const kind = kindOf(schema);
  // The schema of an array, a map or a struct always has the schemas of its parts.
  if (kind === "array") return arrayCellOf(recordCellOf(schema.valueSchema!));
  if (kind === "map") return mapCellOf(recordCellOf(schema.keySchema!), recordCellOf(schema.valueSchema!));
  if (kind === "struct") return structCellOf(schema.fields!.map((field) => [field.name, recordCellOf(field.schema)]));
  return plainCellOf(kind, { unitNanos: unitOf(schema) });
}

/**
 * Turns a cell into a readable value for a report. The cell of a time is a count of days or microseconds, and is shown
 * in ISO 8601. The cell of an invalid value begins with `invalidMark`, which is removed.
 */
export function showCell(kind: Kind, cell: string): string {
  if (cell.startsWith(invalidMark)) return `${cell.slice(1)} (not a valid ${kind})`;
  if (!isTime(kind) || cell.endsWith("infinity")) return cell;
  if (kind === "date") return isoDate(Number(cell));
  if (kind === "time") return timeText(Number(cell));
  return isoTimestamp(BigInt(cell), null).replace(/Z$/, kind === "instant" ? "Z" : "");
}
