// Compares, hashes and copies short pieces of bytes. For pieces as short as most keys, loops are several times faster than native calls.

/** The bytes from `start` to `end` of a larger buffer. */
export interface Piece {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export class MovingPiece implements Piece {
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
}

/**
 * Compares `key` with the bytes from `start` to `end`. The result is less than 0 if `key` sorts before them, 0 if both are equal, and more than 0 if `key`
 * sorts after them.
 */
export function compareKey(key: Uint8Array, bytes: Uint8Array, start: number, end: number): number {
  const { length } = key;
  const common = Math.min(length, end - start);
  for (let at = 0; at < common; at++) {
    const difference = key[at]! - bytes[start + at]!;
    if (difference !== 0) return difference;
  }
  return length - (end - start);
}

/**
 * Compares the bytes of two pieces of buffers. The result is less than 0 if `one` sorts first, 0 if both are equal, and more than 0 if `other` sorts first.
 */
export function comparePieces(one: Piece, other: Piece): number {
  const { bytes, start } = one;
  const { bytes: otherBytes, start: otherStart } = other;
  const length = one.end - start;
  const otherLength = other.end - otherStart;
  const common = Math.min(length, otherLength);
  for (let at = 0; at < common; at++) {
    const difference = bytes[start + at]! - otherBytes[otherStart + at]!;
    if (difference !== 0) return difference;
  }
  return length - otherLength;
}

/** A 32-bit hash of the bytes from `start` to `end`. The Bloom filters in files depend on it, so it must not change. */
export function hashBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = (end - start) | 0;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return mixBits(hash);
}

export function mixBits(value: number): number {
  let hash = value ^ (value >>> 16);
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** Pieces of up to this length are copied by a loop. For longer ones the native copy is faster. */
const loopBytesMax = 64;

export function copyBytes(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  targetStart: number,
): void {
  if (end - start > loopBytesMax) target.set(source.subarray(start, end), targetStart);
  else for (let at = start; at < end; at++) target[targetStart + at - start] = source[at]!;
}

/** Returns a copy of the bytes from `start` to `end`. */
export function ownBytes(source: Uint8Array, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  copyBytes(source, start, end, copy, 0);
  return copy;
}

/** Writes an unsigned number of up to 32 bits in groups of 7, the lowest first. Returns the position after it. */
export function writeVarint(target: Uint8Array, value: number, at: number): number {
  let rest = value;
  let position = at;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) target[position++] = (rest & 0x7f) | 0x80;
  target[position++] = rest;
  return position;
}

/** Reads the number that `writeVarint` wrote. `varintBytes` tells how many bytes it takes. */
export function readVarint(bytes: Uint8Array, at: number): number {
  let value = 0;
  let factor = 1;
  for (let position = at; ; position++) {
    const byte = bytes[position]!;
    value += (byte & 0x7f) * factor;
    if (!(byte >= 0x80)) return value;
    factor *= 0x80;
  }
}
