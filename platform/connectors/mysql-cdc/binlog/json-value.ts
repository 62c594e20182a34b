// Reads MySQL's binary format of JSON into arrays, maps and the JSON texts of its scalars, so that numbers keep all their digits. A PARTIAL_UPDATE_ROWS event
// may have only the differences from the old document; `applyJsonDiffs` makes the new one from them.
import type { Decimal } from "@blumfeld/connect";
import { readDecimal } from "./decimal-value.ts";
import { columnTypes } from "./event-types.ts";
import { LittleEndianReader, MalformedEvent } from "./little-endian-reader.ts";

/** A JSON document. A scalar is kept as its JSON text. */
export type JsonNode = string | JsonNode[] | Map<string, JsonNode>;

/** How deep a document may be nested. MySQL has the same limit. */
const depthMax = 100;

const types = {
  smallObject: 0,
  largeObject: 1,
  smallArray: 2,
  largeArray: 3,
  literal: 4,
  int16: 5,
  uint16: 6,
  int32: 7,
  uint32: 8,
  int64: 9,
  uint64: 10,
  double: 11,
  string: 12,
  opaque: 15,
} as const;
const literals = ["null", "true", "false"];

export function readJson(bytes: Buffer): JsonNode {
  // MySQL stores an empty value if a NOT NULL column got no document. It counts as JSON's null.
  if (bytes.length === 0) return "null";
  return new JsonReader(bytes).value(bytes[0]!, 1, depthMax);
}

class JsonReader {
  readonly #bytes: Buffer;
  /**
   * How many more elements the document may have. At first this is the number of the document's bytes, because each element takes at least one. Without this
   * limit, damaged offsets could lead to the same bytes again and again, and the result would become huge.
   */
  #elementsLeft: number;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#elementsLeft = bytes.length;
  }

  value(type: number, start: number, depthLeft: number): JsonNode {
    const reader = new LittleEndianReader(this.#bytes, start);
    if (type <= types.largeArray) return this.#container(type, start, depthLeft);
    if (type === types.literal) return literalText(reader.uint8());
    if (type === types.int16) return String((reader.uint16() << 16) >> 16);
    if (type === types.uint16) return String(reader.uint16());
    if (type === types.int32) return String(reader.uint32() | 0);
    if (type === types.uint32) return String(reader.uint32());
    if (type === types.int64) return String(BigInt.asIntN(64, reader.uint64()));
    if (type === types.uint64) return String(reader.uint64());
    if (type === types.double) return doubleText(this.#bytes.readDoubleLE(reader.take(8)));
    if (type === types.string) return JSON.stringify(reader.utf8(readLength(reader)));
    if (type === types.opaque) return opaqueText(reader.uint8(), reader.view(readLength(reader)));
    throw new MalformedEvent(`JSON has a value of the unknown type ${type}`);
  }

  #container(type: number, start: number, depthLeft: number): JsonNode {
    if (depthLeft === 0) throw new MalformedEvent(`JSON is deeper than ${depthMax} levels`);
    const isLarge = type === types.largeObject || type === types.largeArray;
    const isObject = type === types.smallObject || type === types.largeObject;
    const numberBytes = isLarge ? 4 : 2;
    const reader = new LittleEndianReader(this.#bytes, start);
    const count = reader.uint(numberBytes);
    reader.take(numberBytes);
    this.#elementsLeft -= count;
    if (this.#elementsLeft < 0) throw new MalformedEvent("JSON has more elements than bytes");
    const keys: string[] = [];
    for (let index = 0; isObject && index < count; index++) {
      const offset = reader.uint(numberBytes);
      keys.push(new LittleEndianReader(this.#bytes, start + offset).utf8(reader.uint16()));
    }
    const values: JsonNode[] = [];
    for (let index = 0; index < count; index++) {
      const valueType = reader.uint8();
      const at = reader.take(numberBytes);
      const isInline =
        (valueType >= types.literal && valueType <= types.uint16) ||
        (isLarge && (valueType === types.int32 || valueType === types.uint32));
      const place = isInline ? at : start + this.#bytes.readUIntLE(at, numberBytes);
      values.push(this.value(valueType, place, depthLeft - 1));
    }
    return isObject ? new Map(keys.map((key, index) => [key, values[index]!])) : values;
  }
}

function literalText(literal: number): string {
  const text = literals[literal];
  if (text === undefined) throw new MalformedEvent(`JSON has the unknown literal ${literal}`);
  return text;
}

/** Reads a length, which is stored in groups of seven bits, the lowest first. */
function readLength(reader: LittleEndianReader): number {
  let length = 0;
  for (let factor = 1; factor <= 2 ** 28; factor *= 128) {
    const byte = reader.uint8();
    length += (byte & 0x7f) * factor;
    if (byte < 0x80) return length;
  }
  throw new MalformedEvent("JSON has a length of more than five bytes");
}

/** The text of a double as the server prints it: always with a point or an exponent, so that it is read as a double again. */
function doubleText(value: number): string {
  if (!Number.isInteger(value)) return String(value).replace("e+", "e");
  return Math.abs(value) < 1e15 ? `${Object.is(value, -0) ? "-0" : value}.0` : value.toExponential().replace("e+", "e");
}

const pad = (value: number, width = 2): string => String(value).padStart(width, "0");

/** The text of a value whose type JSON itself does not have, such as a date, as the server prints it. */
function opaqueText(type: number, bytes: Buffer): string {
  if (type === columnTypes.newDecimal) {
    const number: Decimal = readDecimal(new LittleEndianReader(bytes, 2), bytes[0]!, bytes[1]!);
    return number.toString();
  }
  const isDate = type === columnTypes.date || type === columnTypes.datetime || type === columnTypes.timestamp;
  if (!isDate && type !== columnTypes.time) return JSON.stringify(`base64:type${type}:${bytes.toString("base64")}`);
  const packed = BigInt.asIntN(64, new LittleEndianReader(bytes).uint64());
  const size = packed < 0n ? -packed : packed;
  const micros = pad(Number(size & 0xff_ffffn), 6);
  const rest = Number(size >> 24n);
  if (type === columnTypes.time) {
    const clock = `${pad((rest >> 12) & 1023)}:${pad((rest >> 6) & 63)}:${pad(rest & 63)}.${micros}`;
    return JSON.stringify(`${packed < 0n ? "-" : ""}${clock}`);
  }
  const day = Math.floor(rest / 0x2_0000);
  const date = `${pad(Math.floor((day >> 5) / 13), 4)}-${pad((day >> 5) % 13)}-${pad(day & 31)}`;
  if (type === columnTypes.date) return JSON.stringify(date);
  const clock = rest % 0x2_0000;
  return JSON.stringify(`${date} ${pad(clock >> 12)}:${pad((clock >> 6) & 63)}:${pad(clock & 63)}.${micros}`);
}

/** The JSON text of a document, without spaces. */
export function jsonText(node: JsonNode): string {
  if (typeof node === "string") return node;
  if (Array.isArray(node)) return `[${node.map(jsonText).join(",")}]`;
  return `{${[...node].map(([key, value]) => `${JSON.stringify(key)}:${jsonText(value)}`).join(",")}}`;
}

const diffKinds = { replace: 0, insert: 1, remove: 2 } as const;

/** Applies the differences in `diffs`, one after another, to a document. Returns the new document. */
export function applyJsonDiffs(document: JsonNode, diffs: Buffer): JsonNode {
  const reader = new LittleEndianReader(diffs);
  let changed = document;
  while (reader.rest > 0) {
    const kind = reader.uint8();
    const path = parsePath(reader.utf8(reader.varint()));
    const value = kind === diffKinds.remove ? null : readJson(reader.view(reader.varint()));
    const last = path.pop();
    if (last === undefined) {
      if (kind !== diffKinds.replace) throw new MalformedEvent("a JSON difference has an empty path");
      changed = value!;
      continue;
    }
    let parent: JsonNode | undefined = changed;
    for (const leg of path) parent = childOf(parent, leg);
    if (Array.isArray(parent) && typeof last === "number") {
      if (kind === diffKinds.replace) parent[last] = value!;
      else parent.splice(last, kind === diffKinds.remove ? 1 : 0, ...(value === null ? [] : [value]));
    } else if (parent instanceof Map && typeof last === "string") {
      if (value === null) parent.delete(last);
      else setMember(parent, last, value);
    } else throw new MalformedEvent("a JSON difference changes a value that the old document does not have");
  }
  return changed;
}

function childOf(parent: JsonNode | undefined, leg: string | number): JsonNode | undefined {
  if (typeof leg === "number") return Array.isArray(parent) ? parent[leg] : undefined;
  return parent instanceof Map ? parent.get(leg) : undefined;
}

/** MySQL keeps the members of an object in the order of their keys' lengths, and keys of the same length in the order of their bytes. */
function setMember(members: Map<string, JsonNode>, key: string, value: JsonNode): void {
  const isNew = !members.has(key);
  members.set(key, value);
  if (!isNew) return;
  const sorted = [...members].map(([name, member]) => ({ name: Buffer.from(name), entry: [name, member] as const }));
  sorted.sort((one, other) => one.name.length - other.name.length || one.name.compare(other.name));
  members.clear();
  for (const { entry } of sorted) members.set(...entry);
}

/** Reads a path such as `$.name[3]."other name"`. */
function parsePath(path: string): (string | number)[] {
  const legs: (string | number)[] = [];
  const leg = /\.("(?:[^"\\]|\\.)*"|[^."[\]]+)|\[(\d+)\]/y;
  leg.lastIndex = 1;
  while (leg.lastIndex < path.length) {
    const match = leg.exec(path);
    if (match === null || !path.startsWith("$"))
      throw new MalformedEvent("a JSON difference has a path that cannot be read");
    const [, name, index] = match;
    if (index !== undefined) legs.push(Number(index));
    else legs.push(name!.startsWith('"') ? (JSON.parse(name!) as string) : name!);
  }
  return legs;
}
