// Tells a batch with one flipped bit from a torn write. The bit is never corrected: a large batch can match by chance.
import { type DiskFile, mebibyte } from "../../base/index.ts";
import { batchAt, batchBaseOffset, batchHeaderBytes, batchLastOffset, batchMagic, crc32c } from "../../model/index.ts";

const emptySector = Buffer.alloc(512);
const batchBytesMax = 16 * mebibyte;
const castagnoliPolynomial = 0x82f6_3b78;

export const isOneBit = (bits: bigint): boolean => bits > 0n && (bits & (bits - 1n)) === 0n;

export const sectorEndOf = (position: number): number =>
  position + emptySector.length - (position % emptySector.length);

/** Whether there are only zeros from `position` to the end of its sector, or to `endMax`. A torn write leaves that. */
export function endsInZeros(file: DiskFile, position: number, endMax: number): boolean {
  const bytes = Buffer.alloc(Math.min(sectorEndOf(position), endMax) - position);
  file.read(bytes, position);
  return !bytes.some(Boolean);
}

/** The true size of the batch at `position`, which should begin with `offset`; null unless exactly one of its bits is wrong. */
export function flippedBatchSize(file: DiskFile, position: number, offset: number): number | null {
  const restBytes = file.sizeBytes() - position;
  const fits = (size: number): boolean => size >= batchHeaderBytes && size <= Math.min(restBytes, batchBytesMax);
  const read = (start: number, size: number): Buffer => {
    const bytes = Buffer.alloc(size);
    file.read(bytes, position + start);
    return bytes;
  };
  const header = read(0, batchHeaderBytes);
  const sizeWith = (mask: number): number =>
    (header.readInt32BE(batchAt.batchLength) ^ mask) + batchAt.partitionLeaderEpoch;
  const size = sizeWith(0);
  const unlessTorn = (wrongByte: number, trueSize: number): number | null =>
    endsInZeros(file, position + wrongByte, position + trueSize) ? null : trueSize;
  const offsetBits = header.readBigUInt64BE(batchAt.baseOffset) ^ BigInt(offset);
  const wrongBits = (offsetBits << 8n) | BigInt(header[batchAt.magic]! ^ batchMagic);
  if (wrongBits !== 0n) {
    // The sector with the offset's first bytes may not have been written again.
    const firstBytes = Math.min(emptySector.length - (position % emptySector.length), batchHeaderBytes);
    const lostBits = BigInt(offset) >> BigInt(64 - 8 * firstBytes);
    if (lostBits !== 0n && !header.subarray(0, firstBytes).some(Boolean)) return null;
    if (!isOneBit(wrongBits) || !fits(size) || syndromeOf(read(0, size)) !== 0) return null;
    const offsetByte = batchAt.batchLength - Math.ceil(offsetBits.toString(2).length / 8);
    return unlessTorn(offsetBits === 0n ? batchAt.magic : offsetByte, size);
  }
  for (let bit = 0; bit < 32; bit++) {
    const other = sizeWith(1 << bit);
    if (!fits(other)) continue;
    const isFollowed = batchBaseOffset(read(other, batchHeaderBytes), 0) === batchLastOffset(header, 0) + 1;
    if ((isFollowed || other === restBytes) && syndromeOf(read(0, other)) === 0)
      return unlessTorn(batchAt.batchLength + 3 - (bit >> 3), other);
  }
  const wrongByte = fits(size) ? flippedByteOf(read(0, size)) : null;
  return wrongByte === null ? null : unlessTorn(wrongByte, size);
}

/** Whether a batch that claims to reach beyond the file is whole, up to its successor or the file's end. */
export function hasWrongLength(file: DiskFile, position: number): boolean {
  const rest = Buffer.alloc(Math.min(file.sizeBytes() - position, batchBytesMax));
  if (file.read(rest, position) < batchHeaderBytes) return false;
  const nextOffset = Buffer.alloc(8);
  const offsetCount = BigInt(rest.readInt32BE(batchAt.lastOffsetDelta) + 1);
  nextOffset.writeBigUInt64BE(BigInt.asUintN(64, rest.readBigUInt64BE(batchAt.baseOffset) + offsetCount));
  const ends = [rest.indexOf(nextOffset, batchHeaderBytes), rest.length];
  return ends.some((end) => end > 0 && syndromeOf(rest.subarray(0, end)) === 0);
}

function syndromeOf(batch: Buffer): number {
  return crc32c(batch.subarray(batchAt.attributes)) ^ batch.readInt32BE(batchAt.crc);
}

/** A CRC is linear, so what a flip does to it depends only on the bit's distance from the end. */
function flippedByteOf(batch: Buffer): number | null {
  if (batch.includes(emptySector)) return null;
  const syndrome = syndromeOf(batch);
  let effect = 1;
  for (let bits = 8 * (batch.length - batchAt.attributes); bits > 0; bits--) {
    effect = (effect >>> 1) ^ (-(effect & 1) & castagnoliPolynomial);
    if (effect === syndrome) return batchAt.attributes + ((bits - 1) >> 3);
  }
  return isOneBit(BigInt(syndrome >>> 0)) ? batchAt.crc + (Math.clz32(syndrome) >> 3) : null;
}
