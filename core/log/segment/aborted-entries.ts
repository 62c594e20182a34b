// The entries of a transaction index, one for each aborted transaction.
import { readInt64, writeInt64 } from "../../model/index.ts";

export const abortedEntryBytes = 34;

export interface AbortedEntry {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

export function readAborted(bytes: Buffer, at: number): AbortedEntry {
  return {
    producerId: readInt64(bytes, at + 2),
    firstOffset: readInt64(bytes, at + 10),
    lastOffset: readInt64(bytes, at + 18),
    lastStableOffset: readInt64(bytes, at + 26),
  };
}

export function writeAborted(bytes: Buffer, at: number, entry: AbortedEntry): void {
  bytes.writeInt16BE(0, at);
  writeInt64(bytes, at + 2, entry.producerId);
  writeInt64(bytes, at + 10, entry.firstOffset);
  writeInt64(bytes, at + 18, entry.lastOffset);
  writeInt64(bytes, at + 26, entry.lastStableOffset);
}

export function decodeAborted(bytes: Buffer): AbortedEntry[] {
  const length = Math.floor(bytes.length / abortedEntryBytes);
  return Array.from({ length }, (_, index) => readAborted(bytes, index * abortedEntryBytes));
}

export function encodeAborted(entries: readonly AbortedEntry[]): Buffer {
  const bytes = Buffer.alloc(entries.length * abortedEntryBytes);
  for (const [index, entry] of entries.entries()) writeAborted(bytes, index * abortedEntryBytes, entry);
  return bytes;
}
