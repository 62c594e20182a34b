// Single values: their order, their bytes in bounds, and their hash for buckets.
import { bytesOfInteger, integerOfBytes } from "@blumfeld/core/java";
import { kindOf } from "./types.ts";

const longKinds = new Set(["long", "time", "timestamp", "timestamptz"]);

/** Orders two values of one type: strings by their code points, and -0 before 0. Neither may be NaN. */
export function compareValues(one: unknown, other: unknown): number {
  if (typeof one === "string") return compareCodePoints(one, other as string);
  if (typeof one === "object") return Buffer.compare(one as Uint8Array, other as Uint8Array);
  if (one === 0 && other === 0) return Number(Object.is(other, -0)) - Number(Object.is(one, -0));
  if (one === other) return 0;
  return (one as number) < (other as number) ? -1 : 1;
}

/** Orders strings as their UTF-8 bytes are ordered. JavaScript's `<` compares UTF-16 units, which differs. */
function compareCodePoints(one: string, other: string): number {
  const end = Math.min(one.length, other.length);
  let at = 0;
  while (at < end && one.charCodeAt(at) === other.charCodeAt(at)) at++;
  return (one.codePointAt(at) ?? -1) - (other.codePointAt(at) ?? -1);
}

/** The specification's binary form of a single value. */
export function valueBytes(type: string, value: unknown): Buffer {
  const kind = kindOf(type);
  if (kind === "decimal") return bytesOfInteger(value as bigint);
  if (kind === "boolean") return Buffer.of(Number(value));
  if (typeof value === "string" || value instanceof Uint8Array) return Buffer.from(value as string);
  const bytes = Buffer.alloc(kind === "double" || longKinds.has(kind) ? 8 : 4);
  if (longKinds.has(kind)) bytes.writeBigInt64LE(BigInt(value as bigint));
  else if (kind === "double") bytes.writeDoubleLE(value as number);
  else if (kind === "float") bytes.writeFloatLE(value as number);
  else bytes.writeInt32LE(value as number);
  return bytes;
}

/**
 * Returns the function that converts what Avro or Parquet has stored to a value of this type. It also takes what was
 * stored before the type was widened.
 */
export function storedValueReader(type: string): (stored: unknown) => unknown {
  if (kindOf(type) !== "decimal" && !longKinds.has(type)) return (stored) => stored;
  return (stored) => (stored instanceof Uint8Array ? integerOfBytes(stored) : BigInt(stored as number));
}

/**
 * A string that is equal for equal values, also after a type was widened. It serves as the key of a map, for a row's
 * key or its partition. Each value is preceded by its length, so `["ab", "c"]` gives `2:ab1:c` and cannot be confused
 * with `["a", "bc"]`. A null gives `-`.
 */
export function identityOf(values: readonly unknown[]): string {
  let identity = "";
  for (const value of values) {
    const text = identityTextOf(value);
    identity += value === null ? "-" : `${text.length}:${text}`;
  }
  return identity;
}

function identityTextOf(value: unknown): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  return Object.is(value, -0) ? "-0" : String(value);
}

/** The first `length` code points or bytes. */
export function truncated<Value extends string | Uint8Array>(value: Value, length: number): Value {
  if (value.length <= length) return value;
  if (typeof value !== "string") return value.subarray(0, length) as Value;
  // A code point has at most two UTF-16 units, so the rest of a long string need not be split.
  return [...value.slice(0, 2 * length)].slice(0, length).join("") as Value;
}

/**
 * Shortens a column's upper bound for a manifest: returns a value of at most `length` code points or bytes that is not
 * below `value`. With the length 2, "abc" becomes "ac". Returns null if there is no such value.
 */
export function roundedUp(value: string | Uint8Array, length: number): string | Uint8Array | null {
  const start = truncated(value, length);
  if (start.length === value.length) return value;
  const isText = typeof start === "string";
  const units = isText ? [...start].map((character) => character.codePointAt(0)!) : [...start];
  // The last unit that is below the maximum is increased by one, and those after it are dropped.
  while (units.at(-1) === (isText ? 0x10ffff : 0xff)) units.pop();
  const last = units.pop();
  if (last === undefined) return null;
  // The code points from 0xd800 to 0xdfff are surrogates, which a string cannot have alone.
  return isText ? String.fromCodePoint(...units, last === 0xd7ff ? 0xe000 : last + 1) : Buffer.of(...units, last + 1);
}

const rotated = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));
const scrambled = (word: number): number => Math.imul(rotated(Math.imul(word, 0xcc9e2d51), 15), 0x1b873593);

/** MurmurHash3 with 32 bits. An int is hashed as a long, so that widening it moves no row. */
export function hashOf(type: string, value: unknown): number {
  const bytes = valueBytes(type === "int" || type === "date" ? "long" : type, value);
  const rest = bytes.length % 4;
  let hash = 0;
  for (let at = 0; at < bytes.length - rest; at += 4)
    hash = (Math.imul(rotated(hash ^ scrambled(bytes.readInt32LE(at)), 13), 5) + 0xe6546b64) | 0;
  if (rest > 0) hash ^= scrambled(bytes.readUIntLE(bytes.length - rest, rest));
  hash ^= bytes.length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** Counts the values of a column, and keeps the lowest and the highest. */
export class ValueRange {
  nulls = 0;
  nans = 0;
  lowest: unknown = null;
  highest: unknown = null;

  add(value: unknown): void {
    if (value === null) this.nulls++;
    else if (Number.isNaN(value)) this.nans++;
    else if (this.lowest === null) {
      this.lowest = value;
      this.highest = value;
    } else if (compareValues(value, this.highest) > 0) this.highest = value;
    else if (compareValues(value, this.lowest) < 0) this.lowest = value;
  }
}
