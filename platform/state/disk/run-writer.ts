// Writes a run, which is a file of sorted entries that never changes. The entries must come in the order of their keys.

import type { DiskFile } from "@blumfeld/core/base";
import { unsignedVarintBytes } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import { BloomFilter } from "./bloom-filter.ts";
import { copyBytes, hashBytes, readVarint, writeVarint } from "./bytes.ts";
import type { Cursor } from "./cursor.ts";
import { blockBytes, blockEndBytes, encodeTrailer } from "./run-format.ts";

/** Blocks are collected up to this size, and written with one call. */
const outputBytes = 256 * 1024;

function copiedInto<Numbers extends Float64Array | Uint32Array>(larger: Numbers, numbers: Numbers): Numbers {
  larger.set(numbers);
  return larger;
}

export class RunWriter {
  readonly #file: DiskFile;
  #filter: BloomFilter;
  #output = Buffer.allocUnsafeSlow(outputBytes);
  /** The positions in `#output` at which the current block begins and at which its next entry will begin. */
  #blockStart = 0;
  #at = 0;
  /** Where each entry of the current block begins, counted from the beginning of the block. */
  readonly #starts = new Uint16Array(blockBytes);
  #startCount = 0;
  /** The position in the file of the first byte of `#output`. */
  #position = 0;
  /** A run of several gigabytes has millions of blocks, so these two are outside of the heap. Both keep room for one more. */
  #blockPositions = new Float64Array(16);
  #keyEnds = new Uint32Array(16);
  #blockCount = 0;
  #keys = Buffer.allocUnsafeSlow(16 * 1024);
  #keysEnd = 0;
  #lastKey: Buffer = Buffer.alloc(0);
  #entryCount = 0;
  #deletedCount = 0;

  /** `keyCount`: how many entries will be added. It may be a little too high. */
  constructor(file: DiskFile, keyCount: number) {
    this.#file = file;
    this.#filter = BloomFilter.forKeys(keyCount);
  }

  get entryCount(): number {
    return this.#entryCount;
  }

  add({ bytes, end, isDeleted, start, valueEnd, valueStart }: Cursor): void {
    const keyLength = end - start;
    const valueNumber = isDeleted ? 0 : valueEnd - valueStart + 1;
    const length = unsignedVarintBytes(keyLength) + unsignedVarintBytes(valueNumber) + valueEnd - start;
    const used = this.#at - this.#blockStart + this.#startCount * 2 + blockEndBytes;
    if (this.#startCount > 0 && used + length + 2 > blockBytes) this.#endBlock();
    if (this.#startCount === 0) this.#beginBlock(bytes, start, end, length + 2 + blockEndBytes);
    const entryAt = this.#at;
    this.#starts[this.#startCount++] = entryAt - this.#blockStart;
    const output = this.#output;
    const keyAt = writeVarint(output, valueNumber, writeVarint(output, keyLength, entryAt));
    // The value directly follows its key, in the source as in the new file, so one call copies both.
    copyBytes(bytes, start, valueEnd, output, keyAt);
    this.#filter.add(hashBytes(output, keyAt, keyAt + keyLength));
    this.#at = entryAt + length;
    this.#entryCount++;
    if (isDeleted) this.#deletedCount++;
  }

  /** Writes the remaining blocks and the index. */
  finish(): void {
    this.#endBlock();
    this.#write();
    const index = this.#index();
    let checksum = 0;
    for (const part of index) checksum = crc32c(part, checksum);
    const trailer = encodeTrailer(
      {
        blockCount: this.#blockCount,
        entryCount: this.#entryCount,
        deletedCount: this.#deletedCount,
        indexAt: this.#position,
        firstKeysBytes: this.#keysEnd,
        lastKeyBytes: this.#lastKey.length,
        filterWords: this.#filter.words.length,
      },
      checksum,
    );
    this.#file.write([...index, trailer], this.#position);
    // Frees the memory of the Bloom filter. The filter of a large run (a file of sorted entries) takes more memory than everything else. It is read from the
    // file again when the run is opened.
    this.#filter = BloomFilter.forKeys(0);
  }

  #index(): Buffer[] {
    this.#blockPositions[this.#blockCount] = this.#position;
    const positions = this.#blockPositions.slice(0, this.#blockCount + 1);
    const keyEnds = this.#keyEnds.slice(0, this.#blockCount);
    const { words } = this.#filter;
    return [
      ...[positions, keyEnds].map(({ buffer }) => Buffer.from(buffer)),
      this.#keys.subarray(0, this.#keysEnd),
      this.#lastKey,
      Buffer.from(words.buffer, words.byteOffset, words.byteLength),
    ];
  }

  #beginBlock(key: Uint8Array, start: number, end: number, bytesNeeded: number): void {
    if (this.#at + Math.max(blockBytes, bytesNeeded) > this.#output.length) this.#write();
    if (bytesNeeded > this.#output.length) this.#output = Buffer.allocUnsafeSlow(bytesNeeded);
    this.#blockPositions[this.#blockCount] = this.#position + this.#at;
    const keysEnd = this.#keysEnd + end - start;
    if (keysEnd > this.#keys.length) {
      const larger = Buffer.allocUnsafeSlow(keysEnd * 2);
      this.#keys.copy(larger, 0, 0, this.#keysEnd);
      this.#keys = larger;
    }
    copyBytes(key, start, end, this.#keys, this.#keysEnd);
    this.#keysEnd = keysEnd;
    this.#keyEnds[this.#blockCount++] = keysEnd;
    if (this.#blockCount < this.#keyEnds.length) return;
    this.#blockPositions = copiedInto(new Float64Array(2 * this.#blockCount), this.#blockPositions);
    this.#keyEnds = copiedInto(new Uint32Array(2 * this.#blockCount), this.#keyEnds);
  }

  #endBlock(): void {
    if (this.#startCount === 0) return;
    const output = this.#output;
    this.#lastKey = this.#keyAt(this.#blockStart + this.#starts[this.#startCount - 1]!);
    let at = this.#at;
    for (let index = 0; index < this.#startCount; index++, at += 2) {
      const start = this.#starts[index]!;
      output[at] = start;
      output[at + 1] = start >>> 8;
    }
    at = output.writeUInt16LE(this.#startCount, at);
    this.#at = output.writeUInt32LE(crc32c(output.subarray(this.#blockStart, at)), at);
    this.#blockStart = this.#at;
    this.#startCount = 0;
  }

  #keyAt(entryAt: number): Buffer {
    const length = readVarint(this.#output, entryAt);
    const valueNumber = readVarint(this.#output, entryAt + unsignedVarintBytes(length));
    const start = entryAt + unsignedVarintBytes(length) + unsignedVarintBytes(valueNumber);
    return Buffer.from(this.#output.subarray(start, start + length));
  }

  #write(): void {
    if (this.#at === 0) return;
    this.#file.write([this.#output.subarray(0, this.#at)], this.#position);
    this.#position += this.#at;
    this.#at = 0;
    this.#blockStart = 0;
  }
}
