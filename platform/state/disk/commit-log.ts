// The file with the commits that are not in a run (a file with sorted entries) yet. A commit is one record, so it is there as a whole or not at all.
//
// A record is: its length (4) ‖ checksum (4) ‖ number of the commit (8) ‖ deleted ranges ‖ offsets ‖ entries up to its end. The numbers of commits follow each
// other without a gap. So if the end of a log was lost in a power failure, the commits of the next log do not fit, and are not applied.

import { type Disk, type DiskFile, mebibyte, unsignedVarintBytes } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import type { KeyRange } from "../base/store.ts";
import { copyBytes, readVarint, writeVarint } from "./bytes.ts";
import type { Cursor } from "./cursor.ts";

const headBytes = 8;
const commitNumberBytes = 8;
/** If the buffer is larger than this after a commit, its memory is freed, and the next commit gets a new buffer. */
const keptBytesMax = 4 * mebibyte;

export class CommitLog {
  readonly number: number;
  sizeBytes: number;
  readonly #file: DiskFile;
  /** It begins small, because a process may have hundreds of stores that hardly change. */
  #buffer = Buffer.allocUnsafeSlow(1024);
  #at = 0;

  constructor(disk: Disk, path: string, number: number) {
    this.number = number;
    this.#file = disk.open(path, "append");
    this.sizeBytes = this.#file.sizeBytes();
  }

  /** Begins a record. Call `add` for each of its entries, and then `end`. */
  begin(commitNumber: number, deletedRanges: readonly KeyRange[], offsets: ReadonlyMap<string, number>): void {
    this.#at = headBytes;
    this.#double(commitNumber);
    this.#number(deletedRanges.length);
    for (const { from, to } of deletedRanges) {
      this.#bound(from);
      this.#bound(to);
    }
    this.#number(offsets.size);
    for (const [input, offset] of offsets) {
      const name = Buffer.from(input);
      this.#number(name.length);
      this.#piece(name, 0, name.length);
      this.#double(offset);
    }
  }

  add({ bytes, end, isDeleted, start, valueEnd, valueStart }: Cursor): void {
    this.#number(end - start);
    this.#number(isDeleted ? 0 : valueEnd - valueStart + 1);
    this.#piece(bytes, start, valueEnd);
  }

  /** Writes the commit to the file, as one record. */
  end(): void {
    const record = this.#buffer.subarray(0, this.#at);
    record.writeUInt32LE(record.length - headBytes, 0);
    record.writeUInt32LE(crc32c(record.subarray(headBytes)), 4);
    this.#file.write([record], this.sizeBytes);
    this.sizeBytes += record.length;
    if (this.#buffer.length > keptBytesMax) this.#buffer = Buffer.allocUnsafeSlow(keptBytesMax);
  }

  sync(): Promise<void> {
    return this.#file.syncAsync();
  }

  close(): void {
    this.#file.close();
  }

  #room(length: number): number {
    const at = this.#at;
    this.#at = at + length;
    if (this.#at > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(this.#at * 2);
      this.#buffer.copy(larger, 0, 0, at);
      this.#buffer = larger;
    }
    return at;
  }

  #number(value: number): void {
    const at = this.#room(unsignedVarintBytes(value));
    writeVarint(this.#buffer, value, at);
  }

  #double(value: number): void {
    const at = this.#room(8);
    this.#buffer.writeDoubleLE(value, at);
  }

  #piece(bytes: Uint8Array, start: number, end: number): void {
    const at = this.#room(end - start);
    copyBytes(bytes, start, end, this.#buffer, at);
  }

  #bound(key: Uint8Array | undefined): void {
    this.#number(key === undefined ? 0 : key.length + 1);
    if (key !== undefined) this.#piece(key, 0, key.length);
  }
}

/** A commit as it is read from a log. */
export interface LoggedCommit {
  readonly number: number;
  readonly deletedRanges: readonly KeyRange[];
  readonly offsets: ReadonlyMap<string, number>;
  readonly entries: Iterable<{ readonly key: Buffer; readonly value: Buffer | null }>;
}

/**
 * Passes the commits of a log to `apply`, one after another. `apply` returns false for a commit that does not follow the last one. Returns the position after
 * the last good commit. Whatever comes after it in the log cannot be used.
 */
export function replayLog(bytes: Buffer, apply: (commit: LoggedCommit) => boolean): number {
  let at = 0;
  while (at + headBytes <= bytes.length) {
    const end = at + headBytes + bytes.readUInt32LE(at);
    if (end > bytes.length || end < at + headBytes + commitNumberBytes) break;
    const record = bytes.subarray(at + headBytes, end);
    if (bytes.readUInt32LE(at + 4) !== crc32c(record) || !apply(readCommit(record))) break;
    at = end;
  }
  return at;
}

/**
 * Whether the log has an intact record of a commit after `commitNumber`, at `from` or later. Every position is tried,
 * because the length of a damaged record may be wrong too.
 */
export function hasLaterCommit(bytes: Buffer, from: number, commitNumber: number): boolean {
  for (let at = from; at + headBytes + commitNumberBytes <= bytes.length; at++) {
    const number = bytes.readDoubleLE(at + headBytes);
    if (!Number.isSafeInteger(number) || number <= commitNumber || number > commitNumber + bytes.length) continue;
    const end = at + headBytes + bytes.readUInt32LE(at);
    if (end > bytes.length || end < at + headBytes + commitNumberBytes) continue;
    if (bytes.readUInt32LE(at + 4) === crc32c(bytes.subarray(at + headBytes, end))) return true;
  }
  return false;
}

/** Decodes a record. Its checksum was right, so it needs no further checks. */
function readCommit(record: Buffer): LoggedCommit {
  let at = commitNumberBytes;
  const number = (): number => {
    const value = readVarint(record, at);
    at += unsignedVarintBytes(value);
    return value;
  };
  const piece = (length: number): Buffer => {
    at += length;
    return record.subarray(at - length, at);
  };
  const range = (): KeyRange => {
    const [from, to] = [number, number].map((next) => {
      const length = next();
      return length === 0 ? undefined : piece(length - 1);
    });
    return { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
  };
  const deletedRanges = Array.from({ length: number() }, range);
  const offsets = Array.from(
    { length: number() },
    () => [piece(number()).toString(), piece(8).readDoubleLE()] as const,
  );
  function* entries(): Iterable<{ key: Buffer; value: Buffer | null }> {
    while (at < record.length) {
      const keyLength = number();
      const valueNumber = number();
      yield { key: piece(keyLength), value: valueNumber === 0 ? null : piece(valueNumber - 1) };
    }
  }
  return { number: record.readDoubleLE(0), deletedRanges, offsets: new Map(offsets), entries: entries() };
}
