// Reads a run, which is a file of sorted entries that never changes. The run's index and its Bloom filter are in memory, its blocks come through the cache.
import { type Disk, DiskError, type DiskFile, unsignedVarintBytes } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import { StateDamagedError } from "../base/damaged.ts";
import type { BlockCache, BlockOwner } from "./block-cache.ts";
import { BloomFilter } from "./bloom-filter.ts";
import { compareKey, ownBytes, readVarint } from "./bytes.ts";
import type { Cursor } from "./cursor.ts";
import { CachedBlocks, ScannedBlocks } from "./run-blocks.ts";
import { RunCursor } from "./run-cursor.ts";
import {
  blockBytes,
  blockEndBytes,
  checksumBytes,
  decodeTrailer,
  type RunTrailer,
  trailerBytes,
} from "./run-format.ts";

/** What the manifest says of a run, which is a file of sorted entries. The manifest is the file that says which files belong to the store. */
export interface RunFacts {
  /** The number in the file's name. */
  readonly file: number;
  /**
   * How new the entries are: the number of the memtable from which the file was written. A file that was merged from several others has the number of the
   * newest of them.
   */
  readonly number: number;
  /** How many merges the entries of this run (a file of sorted entries) have gone through. */
  readonly level: number;
}

export class Run implements BlockOwner {
  readonly path: string;
  readonly facts: RunFacts;
  readonly cachedAt: Int32Array;
  readonly #disk: Disk;
  readonly #file: DiskFile;
  readonly #cache: BlockCache;
  readonly #trailer: RunTrailer;
  readonly #positions: Float64Array;
  readonly #keyEnds: Uint32Array;
  readonly #firstKeys: Buffer;
  readonly #lastKey: Buffer;
  readonly #filter: BloomFilter;
  /** How many users this run (a file of sorted entries) has: the store itself, and each snapshot that reads the file. */
  #users = 1;
  #isSynced = false;
  /** Whether the store no longer needs this run (a file of sorted entries), because it was merged into another one or all its keys are deleted. */
  #isObsolete = false;

  constructor(disk: Disk, path: string, facts: RunFacts, cache: BlockCache) {
    this.path = path;
    this.facts = facts;
    this.#disk = disk;
    this.#cache = cache;
    this.#file = openRun(disk, path);
    const { indexChecksum, trailer } = closedIfDamaged(this.#file, readTrailer);
    this.#trailer = trailer;
    const { blockCount, filterWords, firstKeysBytes, lastKeyBytes } = trailer;
    this.#positions = new Float64Array(blockCount + 1);
    this.#keyEnds = new Uint32Array(blockCount);
    this.#firstKeys = Buffer.allocUnsafeSlow(firstKeysBytes);
    this.#lastKey = Buffer.allocUnsafeSlow(lastKeyBytes);
    const filter = new Int32Array(filterWords);
    this.#filter = new BloomFilter(filter);
    // Each part of the index is read straight into its own buffer, without a copy, because the index of a large file takes more memory than everything else.
    const parts = [this.#positions, this.#keyEnds, this.#firstKeys, this.#lastKey, filter];
    closedIfDamaged(this.#file, (file) => {
      if (readParts(file, parts, trailer.indexAt) === indexChecksum) return;
      throw new StateDamagedError(path, "its index does not match its checksum");
    });
    this.cachedAt = new Int32Array(blockCount);
  }

  get blockCount(): number {
    return this.#trailer.blockCount;
  }

  get entryCount(): number {
    return this.#trailer.entryCount;
  }

  get deletedCount(): number {
    return this.#trailer.deletedCount;
  }

  get sizeBytes(): number {
    return this.#trailer.indexAt;
  }

  /** Whether all keys of the run lie in this range. */
  isWithin(from: Uint8Array | undefined, to: Uint8Array | undefined): boolean {
    const isAfterStart = from === undefined || compareKey(from, this.#firstKeys, 0, this.#keyEnds[0] ?? 0) <= 0;
    return isAfterStart && (to === undefined || compareKey(to, this.#lastKey, 0, this.#lastKey.length) > 0);
  }

  /** The value of a key. Null if the key is deleted in this run, undefined if the run does not have it. */
  get(key: Uint8Array, hash: number): Buffer | null | undefined {
    if (!this.#filter.mayHave(hash)) return undefined;
    const block = this.blockOf(key);
    const bytes = this.cachedBlock(block);
    const end = this.blockLength(block) - blockEndBytes;
    const count = bytes[end]! | (bytes[end + 1]! << 8);
    const table = end - count * 2;
    let low = 0;
    let high = count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      const entryAt = bytes[table + middle * 2]! | (bytes[table + middle * 2 + 1]! << 8);
      const keyLength = readVarint(bytes, entryAt);
      const valueNumberAt = entryAt + unsignedVarintBytes(keyLength);
      const valueNumber = readVarint(bytes, valueNumberAt);
      const keyAt = valueNumberAt + unsignedVarintBytes(valueNumber);
      const order = compareKey(key, bytes, keyAt, keyAt + keyLength);
      if (order === 0)
        return valueNumber === 0 ? null : ownBytes(bytes, keyAt + keyLength, keyAt + keyLength + valueNumber - 1);
      if (order > 0) low = middle + 1;
      else high = middle - 1;
    }
    return undefined;
  }

  cursor(from: Uint8Array | undefined, to: Uint8Array | undefined, isReverse: boolean): Cursor {
    return new RunCursor(this, new CachedBlocks(this, this.#cache), isReverse ? to : from, isReverse);
  }

  /** A cursor over all entries. It reads the file in large pieces and not through the cache, so that the cache keeps the blocks of other readers. */
  scan(): Cursor {
    return new RunCursor(this, new ScannedBlocks(this), undefined, false);
  }

  /** Returns the last block whose first key is not greater than `key`. If there is none, returns the first block. */
  blockOf(key: Uint8Array): number {
    const ends = this.#keyEnds;
    let low = 1;
    let high = ends.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKey(key, this.#firstKeys, ends[middle - 1]!, ends[middle]!) >= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  blockLength(block: number): number {
    return this.#positions[block + 1]! - this.#positions[block]!;
  }

  /** Reads blocks one after another, as many as fit into the target. Returns how many. */
  readBlocks(first: number, target: Buffer): number {
    let count = 1;
    const start = this.#positions[first]!;
    while (first + count < this.blockCount && this.#positions[first + count + 1]! - start <= target.length) count++;
    const length = this.#positions[first + count]! - start;
    this.#read(target.subarray(0, length), start);
    for (let block = first; block < first + count; block++) {
      const at = this.#positions[block]! - start;
      this.#check(block, target.subarray(at, at + this.blockLength(block)));
    }
    return count;
  }

  /** The bytes of a block. They are valid until the next block is read. */
  cachedBlock(block: number): Buffer {
    const place = this.placeOf(block);
    if (place >= 0) return this.#cache.bufferAt(place);
    const bytes = Buffer.allocUnsafe(this.blockLength(block));
    this.readBlocks(block, bytes);
    return bytes;
  }

  /** The place of a block in the cache. If the block is not there yet, it is read first. -1: the block is too large for the cache. */
  placeOf(block: number): number {
    const cached = this.cachedAt[block]! - 1;
    if (cached >= 0) return cached;
    const length = this.blockLength(block);
    if (length > blockBytes) return -1;
    const place = this.#cache.take(this, block);
    try {
      const bytes = this.#cache.bufferAt(place).subarray(0, length);
      this.#read(bytes, this.#positions[block]!);
      this.#check(block, bytes);
    } catch (error) {
      this.#cache.forget(place);
      throw error;
    }
    return place;
  }

  async sync(): Promise<void> {
    if (this.#isSynced) return;
    await this.#file.syncAsync();
    this.#isSynced = true;
  }

  retain(): void {
    this.#users++;
  }

  /**
   * Call this when one of the users of this run (a file of sorted entries) is done with it. After the last user, closes the file, and removes it if the store
   * does not need it any more. `isObsolete`: the store does not need the run any more.
   */
  release(isObsolete: boolean): void {
    this.#isObsolete ||= isObsolete;
    if (--this.#users > 0) return;
    for (const place of this.cachedAt) if (place > 0) this.#cache.forget(place - 1);
    this.#file.close();
    if (this.#isObsolete) this.#disk.removeFile(this.path);
  }

  /** Keeps the file on the disk even if the store does not need this run (a file of sorted entries) any more. */
  keepFile(): void {
    this.#isObsolete = false;
  }

  #read(target: Buffer, position: number): void {
    const count = this.#file.read(target, position);
    if (count < target.length)
      throw new StateDamagedError(this.path, `${target.length - count} bytes are missing at ${position}`);
  }

  #check(block: number, bytes: Buffer): void {
    const end = bytes.length - checksumBytes;
    if (bytes.readUInt32LE(end) === crc32c(bytes.subarray(0, end))) return;
    throw new StateDamagedError(this.path, `block ${block} does not match its checksum`);
  }
}

function openRun(disk: Disk, path: string): DiskFile {
  try {
    return disk.open(path, "read");
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") throw new StateDamagedError(path, "the file is missing");
    throw error;
  }
}

/** Runs `read` on the file, and closes the file if that fails. */
function closedIfDamaged<Result>(file: DiskFile, read: (file: DiskFile) => Result): Result {
  try {
    return read(file);
  } catch (error) {
    file.close();
    throw error;
  }
}

function readTrailer(file: DiskFile): NonNullable<ReturnType<typeof decodeTrailer>> {
  const sizeBytes = file.sizeBytes();
  const end = Buffer.alloc(Math.min(trailerBytes, sizeBytes));
  file.read(end, sizeBytes - end.length);
  const found = decodeTrailer(end);
  if (found === null) throw new StateDamagedError(file.path, "its end is damaged");
  return found;
}

/** Fills `parts` with the bytes of the file from `position` on, one part after another. Returns the checksum of all these bytes. */
function readParts(file: DiskFile, parts: readonly ArrayBufferView[], position: number): number {
  let at = position;
  let checksum = 0;
  for (const { buffer, byteLength, byteOffset } of parts) {
    const bytes = new Uint8Array(buffer, byteOffset, byteLength);
    file.read(bytes, at);
    checksum = crc32c(bytes, checksum);
    at += byteLength;
  }
  return checksum;
}
