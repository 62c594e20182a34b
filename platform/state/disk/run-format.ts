// A run is a file with sorted entries that never changes. It consists of blocks, and after them an index that is read when the store opens.
//
// | part | bytes |
// | --- | --- |
// | block | its entries ‖ where each begins (2 each) ‖ their number (2) ‖ checksum (4) |
// | entry | length of key ‖ length of value plus 1, or 0 if the key is deleted ‖ key ‖ value; lengths are varints |
// | index | position of each block (8 each, and the end) ‖ end of each first key (4 each) ‖ the first keys ‖ the last key ‖ the Bloom filter |
// | trailer | the numbers of `RunTrailer` (8 each) ‖ checksum of the index (4) ‖ checksum of the trailer before it (4) ‖ mark (8) |
//
// A block has up to 4 KiB, or a single larger entry. Numbers are little-endian.
import { crc32c } from "@blumfeld/core/model";

export const blockBytes = 4096;
export const checksumBytes = 4;
/** How many bytes stand at the end of a block: the number of its entries, and its checksum. */
export const blockEndBytes = 2 + checksumBytes;
const runMark = Buffer.from("blumrun1");

export interface RunTrailer {
  readonly blockCount: number;
  readonly entryCount: number;
  readonly deletedCount: number;
  /** The position in the file at which the index begins, after the blocks. */
  readonly indexAt: number;
  readonly firstKeysBytes: number;
  readonly lastKeyBytes: number;
  readonly filterWords: number;
}

const trailerFields = [
  "blockCount",
  "entryCount",
  "deletedCount",
  "indexAt",
  "firstKeysBytes",
  "lastKeyBytes",
  "filterWords",
] as const satisfies readonly (keyof RunTrailer)[];
export const trailerBytes = trailerFields.length * 8 + 2 * checksumBytes + runMark.length;

export function encodeTrailer(trailer: RunTrailer, indexChecksum: number): Buffer {
  const bytes = Buffer.alloc(trailerBytes);
  for (const [index, field] of trailerFields.entries()) bytes.writeDoubleLE(trailer[field], index * 8);
  const end = trailerFields.length * 8;
  bytes.writeUInt32LE(indexChecksum, end);
  bytes.writeUInt32LE(crc32c(bytes.subarray(0, end + checksumBytes)), end + checksumBytes);
  runMark.copy(bytes, end + 2 * checksumBytes);
  return bytes;
}

/** Decodes the trailer of a run (a file of sorted entries). Null if the bytes are not a trailer, or if they are damaged. */
export function decodeTrailer(bytes: Buffer): { trailer: RunTrailer; indexChecksum: number } | null {
  const end = trailerFields.length * 8;
  if (bytes.length !== trailerBytes || !bytes.subarray(end + 2 * checksumBytes).equals(runMark)) return null;
  if (bytes.readUInt32LE(end + checksumBytes) !== crc32c(bytes.subarray(0, end + checksumBytes))) return null;
  const numbers = trailerFields.map((field, index) => [field, bytes.readDoubleLE(index * 8)]);
  return { trailer: Object.fromEntries(numbers) as unknown as RunTrailer, indexChecksum: bytes.readUInt32LE(end) };
}
