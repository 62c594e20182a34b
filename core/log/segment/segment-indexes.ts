// The three indexes of a segment, kept in memory in the same format as in their files:
//   .index      relative offset int32, position int32        one about every index.interval.bytes
//   .timeindex  timestamp int64, relative offset int32       "all records with a later timestamp are after this offset"
//   .txnindex   version int16, producer id, first, last, last stable offset int64     one per aborted transaction
// New entries gather in memory and are written in larger steps. An unclean shutdown loses the entries that are not written yet, but they are all after the
// recovery point, where the indexes are rebuilt from the log. Indexes of closed segments are read on demand and kept in a cache of limited size.

import type { DiskFile } from "../../base/index.ts";
import { type Offset, readInt64, writeInt32, writeInt64 } from "../../model/index.ts";
import type { LogEnvironment } from "../base/environment.ts";
import type { CachedIndex } from "../base/index-cache.ts";
import { fileSuffix } from "../files/file-names.ts";
import { readIfThere } from "../files/sealed-file.ts";
import { type AbortedEntry, abortedEntryBytes, readAborted, writeAborted } from "./aborted-entries.ts";
import { DamagedSegment } from "./damaged-segment.ts";
import { EntryTable } from "./entry-table.ts";

export const offsetEntryBytes = 8;
export const timeEntryBytes = 12;

export { type AbortedEntry, abortedEntryBytes };

export interface OffsetEntry {
  readonly offset: number;
  readonly position: number;
}

/** The content of the three index files. */
export interface IndexImage {
  readonly offsets: Buffer;
  readonly times: Buffer;
  readonly aborted: Buffer;
}

const suffixes = { offsets: fileSuffix.offsetIndex, times: fileSuffix.timeIndex, aborted: fileSuffix.transactionIndex };
const kinds = ["offsets", "times", "aborted"] as const;

const noBytes = Buffer.alloc(0);
/** New entries stay in memory until there are this many. So most writes to a busy log need no second write for the indexes. */
const unwrittenEntriesMax = 1024;

export class SegmentIndexes implements CachedIndex {
  /** Whether a read has rebuilt the entries, which the files of an active segment would get only at its roll. */
  hasWrongFile = false;
  /** The limit of size under which `isFull` has last found room; -1 if an entry was added since. */
  private roomyBytes = -1;
  /** Whether an entry was added since `isWriteDue` has last counted them. */
  private hasNewEntries = false;
  private readonly environment: LogEnvironment;
  private readonly baseOffset: Offset;
  /** The path of the segment's files, without their suffixes. */
  private prefix: string;
  /** The suffix of the segment's files, such as `.cleaned`. */
  private suffix: string;
  /** Whether the segment is closed. The index cache may then remove its indexes from memory; those of the active segment always stay there. */
  private isClosed = false;
  private offsets: EntryTable | null = null;
  private times: EntryTable | null = null;
  private aborted: EntryTable | null = null;
  /** True if the segment has index files, from an earlier run of the process or written since. */
  private isFileMade: boolean;
  private hasAbortedFile: boolean;
  /** True if entries were removed from the indexes in memory, but are still in the index files. The files must then be truncated too. */
  private isFileLonger = false;
  /** True if the last changes of the transaction index may not be on the device. */
  private isAbortedUnsynced = false;

  constructor(
    environment: LogEnvironment,
    prefix: string,
    baseOffset: Offset,
    files: { readonly isMade: boolean; readonly hasAborted: boolean; readonly suffix?: string },
  ) {
    this.suffix = files.suffix ?? "";
    this.environment = environment;
    this.prefix = prefix;
    this.baseOffset = baseOffset;
    this.isFileMade = files.isMade;
    this.hasAbortedFile = files.hasAborted;
  }

  get offsetCount(): number {
    return this.offsetTable().count;
  }

  get timeCount(): number {
    return this.timeTable().count;
  }

  get abortedCount(): number {
    return this.mayHaveAborted ? this.abortedTable().count : 0;
  }

  /** Whether the offset index or the time index has reached this size. The time index keeps room for its last entry. */
  isFull(bytesMax: number): boolean {
    if (this.roomyBytes === bytesMax) return false;
    const isFull =
      this.offsetCount >= Math.floor(bytesMax / offsetEntryBytes) ||
      this.timeCount >= Math.floor(bytesMax / timeEntryBytes) - 1;
    if (!isFull) this.roomyBytes = bytesMax;
    return isFull;
  }

  /** Whether so many entries are only in memory that they should be written. Ask this once after each append. */
  isWriteDue(): boolean {
    if (!this.hasNewEntries) return false;
    this.hasNewEntries = false;
    return this.unwrittenCount >= unwrittenEntriesMax;
  }

  /** Whether the transaction index has entries, or may have some. Reads no file. */
  get mayHaveAborted(): boolean {
    return this.aborted === null ? this.hasAbortedFile : this.aborted.count > 0;
  }

  addOffset(offset: number, position: number): void {
    const table = this.offsetTable();
    const at = this.addEntry(table);
    writeInt32(table.bytes, at, offset - this.baseOffset);
    writeInt32(table.bytes, at + 4, position);
  }

  /** Adds an entry to the time index if `timestamp` is later than that of the last entry. */
  addTime(timestamp: number, offset: number): void {
    const table = this.timeTable();
    if (timestamp <= this.lastTimestamp()) return;
    const at = this.addEntry(table);
    writeInt64(table.bytes, at, timestamp);
    writeInt32(table.bytes, at + 8, offset - this.baseOffset);
  }

  addAborted(entry: AbortedEntry): void {
    const table = this.abortedTable();
    const at = this.addEntry(table);
    writeAborted(table.bytes, at, entry);
  }

  private addEntry(table: EntryTable): number {
    this.roomyBytes = -1;
    this.hasNewEntries = true;
    return table.add();
  }

  /** The highest offset in any entry of the offset index and the time index; -1 if they have no entries. */
  get lastOffset(): number {
    const last = this.entryFor(Number.MAX_SAFE_INTEGER)?.offset ?? -1;
    return this.timeTable().count === 0 ? last : Math.max(last, this.lastTimeOffset());
  }

  /** A copy of all entries of the offset index. */
  offsetEntries(): OffsetEntry[] {
    const { bytes, count } = this.offsetTable();
    return Array.from({ length: count }, (_, index) => ({
      offset: this.baseOffset + bytes.readInt32BE(index * offsetEntryBytes),
      position: bytes.readInt32BE(index * offsetEntryBytes + 4),
    }));
  }

  /** The last entry of the offset index at or before `offset`; null if there is none. */
  entryFor(offset: number): OffsetEntry | null {
    return this.lastEntry(0, offset - this.baseOffset);
  }

  /** The last entry of the offset index at or before `position`; null if there is none. */
  entryAtPosition(position: number): OffsetEntry | null {
    return this.lastEntry(4, position);
  }

  /**
   * The last entry of the offset index whose value in `field` is at most `limit`; null if there is none. `field` is the value's byte position in an entry: 0
   * for the offset, 4 for the position in the segment. Both rise with each entry.
   */
  private lastEntry(field: 0 | 4, limit: number): OffsetEntry | null {
    const table = this.offsetTable();
    let low = 0;
    let high = table.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (table.bytes.readInt32BE(middle * offsetEntryBytes + field) <= limit) low = middle + 1;
      else high = middle;
    }
    if (low === 0) return null;
    const at = (low - 1) * offsetEntryBytes;
    return { offset: this.baseOffset + table.bytes.readInt32BE(at), position: table.bytes.readInt32BE(at + 4) };
  }

  /** The offset in the last time index entry whose timestamp is `timestamp` or earlier. If there is none, the segment's base offset. */
  offsetForTime(timestamp: number): number {
    const table = this.timeTable();
    let low = 0;
    let high = table.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (readInt64(table.bytes, middle * timeEntryBytes) <= timestamp) low = middle + 1;
      else high = middle;
    }
    return low === 0 ? this.baseOffset : this.baseOffset + table.bytes.readInt32BE((low - 1) * timeEntryBytes + 8);
  }

  /** The timestamp of the last entry in the time index; -1 if there is no entry. */
  lastTimestamp(): number {
    const table = this.timeTable();
    return table.count === 0 ? -1 : readInt64(table.bytes, (table.count - 1) * timeEntryBytes);
  }

  lastTimeOffset(): number {
    const table = this.timeTable();
    return table.count === 0
      ? this.baseOffset
      : this.baseOffset + table.bytes.readInt32BE((table.count - 1) * timeEntryBytes + 8);
  }

  abortedEntry(index: number): AbortedEntry {
    return readAborted(this.abortedTable().bytes, index * abortedEntryBytes);
  }

  /** The content that each index file will have once all entries are written. The buffers are views, not copies. */
  image(): IndexImage {
    const view = (table: EntryTable): Buffer => table.bytes.subarray(0, table.count * table.entryBytes);
    return { offsets: view(this.offsetTable()), times: view(this.timeTable()), aborted: view(this.abortedTable()) };
  }

  /**
   * A copy of the entries that readers would get, without the last ones from `endOffset` on, and whether the files have what was written to them. Leaves the
   * index cache alone.
   */
  inspect(endOffset = Number.POSITIVE_INFINITY): { image: IndexImage; areFilesRight: boolean } {
    const { disk } = this.environment;
    let areFilesRight = !this.hasWrongFile;
    const entriesOf = (kind: keyof IndexImage, offsetAt: (bytes: Buffer, at: number) => number): Buffer => {
      const file = readIfThere(disk, this.pathOf(kind));
      if (this[kind] === null) return file;
      const { bytes, count, entryBytes, written } = this[kind];
      areFilesRight &&= file.subarray(0, written * entryBytes).equals(bytes.subarray(0, written * entryBytes));
      let end = count * entryBytes;
      while (end > 0 && offsetAt(bytes, end - entryBytes) >= endOffset) end -= entryBytes;
      return Buffer.from(bytes.subarray(0, end));
    };
    const offsets = entriesOf("offsets", (bytes, at) => this.baseOffset + bytes.readInt32BE(at));
    const times = entriesOf("times", (bytes, at) => this.baseOffset + bytes.readInt32BE(at + 8));
    const aborted = entriesOf("aborted", (bytes, at) => readAborted(bytes, at).lastOffset);
    return { image: { offsets, times, aborted }, areFilesRight };
  }

  /** Replaces the files that differ from `image`, each as a whole and durably, and returns their paths. */
  replace(image: IndexImage): string[] {
    const { disk } = this.environment;
    const changed = kinds.filter((kind) => {
      const isMissing = disk.status(this.pathOf(kind)) === null;
      return (isMissing && kind !== "aborted") || !readIfThere(disk, this.pathOf(kind)).equals(image[kind]);
    });
    for (const kind of changed) disk.writeFileAtomic(this.pathOf(kind), image[kind]);
    this.forget();
    this.hasWrongFile = false;
    this.isFileMade = true;
    this.isFileLonger = false;
    this.hasAbortedFile = disk.status(this.pathOf("aborted")) !== null;
    return changed.map((kind) => this.pathOf(kind));
  }

  private pathOf(kind: keyof IndexImage): string {
    return this.prefix + suffixes[kind] + this.suffix;
  }

  /** Removes all entries, for a rebuild. */
  reset(): void {
    this.offsets = new EntryTable(offsetEntryBytes, noBytes, 0);
    this.times = new EntryTable(timeEntryBytes, noBytes, 0);
    this.aborted = new EntryTable(abortedEntryBytes, noBytes, 0);
    this.isFileLonger = true;
    this.environment.indexCache.forget(this);
    this.isClosed = false;
  }

  /** Removes all entries of the offset index, for a rebuild. */
  clearOffsets(): void {
    this.truncateTable(this.offsetTable(), 0);
  }

  /** Removes the entries from `offset` on. */
  truncate(offset: number): void {
    const relative = offset - this.baseOffset;
    const offsets = this.offsetTable();
    let count = offsets.count;
    while (count > 0 && offsets.bytes.readInt32BE((count - 1) * offsetEntryBytes) >= relative) count--;
    this.truncateTable(offsets, count);
    const times = this.timeTable();
    count = times.count;
    while (count > 0 && times.bytes.readInt32BE((count - 1) * timeEntryBytes + 8) >= relative) count--;
    this.truncateTable(times, count);
    if (!this.mayHaveAborted) return;
    const aborted = this.abortedTable();
    count = aborted.count;
    while (count > 0 && readInt64(aborted.bytes, (count - 1) * abortedEntryBytes + 18) >= offset) count--;
    this.truncateTable(aborted, count);
  }

  /**
   * Removes truncated entries from the files of the offset index and the time index, where they would name the wrong batches until the next write. This needs
   * no free space. The transaction index waits for `write`, because the log's truncation may not be durable yet.
   */
  shortenFiles(): void {
    const { disk } = this.environment;
    for (const kind of ["offsets", "times"] as const) {
      const table = this[kind];
      if (table === null || !this.isFileLonger) continue;
      const keptBytes = table.written * table.entryBytes;
      if ((disk.status(this.pathOf(kind))?.sizeBytes ?? 0) <= keptBytes) continue;
      const file = disk.open(this.pathOf(kind), "append");
      try {
        file.truncate(keptBytes);
      } finally {
        file.close();
      }
    }
  }

  get unwrittenCount(): number {
    return unwritten(this.offsets) + unwritten(this.times) + unwritten(this.aborted);
  }

  get needsWrite(): boolean {
    return !this.isFileMade || this.isFileLonger || this.unwrittenCount > 0;
  }

  /** Writes the changes to the files. Kafka expects an `.index` and a `.timeindex` file beside every segment, even if they are empty. */
  write(): void {
    if (!this.needsWrite) return;
    this.writeTable(this.offsetTable(), fileSuffix.offsetIndex, true);
    this.writeTable(this.timeTable(), fileSuffix.timeIndex, true);
    const aborted = this.abortedTable();
    if (aborted.count > 0 || this.hasAbortedFile) {
      this.isAbortedUnsynced ||= this.isFileLonger || unwritten(aborted) > 0;
      this.writeTable(aborted, fileSuffix.transactionIndex, aborted.count > 0);
    }
    this.isFileMade = true;
    this.hasAbortedFile = aborted.count > 0;
    this.isFileLonger = false;
  }

  /**
   * Writes the new entries of a closed segment on the thread pool, so that `write` finds no file to change. The log must
   * not be truncated meanwhile. Stops when `isWanted` becomes false.
   */
  async writeAsync(isWanted: () => boolean): Promise<void> {
    const mayGoOn = (): boolean => isWanted() && this.needsWrite && !this.isFileLonger;
    if (mayGoOn()) await this.writeTableAsync(this.offsetTable(), fileSuffix.offsetIndex, mayGoOn);
    if (mayGoOn()) await this.writeTableAsync(this.timeTable(), fileSuffix.timeIndex, mayGoOn);
    if (!mayGoOn() || unwritten(this.aborted) === 0) return;
    this.isAbortedUnsynced = true;
    if (await this.writeTableAsync(this.abortedTable(), fileSuffix.transactionIndex, mayGoOn))
      this.hasAbortedFile = true;
  }

  /** Writes the changes to the files and syncs these. */
  sync(): void {
    this.write();
    for (const path of this.filePaths()) {
      const file = this.environment.disk.open(path, "append");
      try {
        file.sync();
      } finally {
        file.close();
      }
    }
    this.isAbortedUnsynced = false;
  }

  /** Does the same as `sync`, but waits for the device on the thread pool. */
  async syncAsync(): Promise<void> {
    this.write();
    const wasUnsynced = this.isAbortedUnsynced;
    // `write` makes this true again if the transaction index gets another entry while the files are being synced.
    this.isAbortedUnsynced = false;
    const files: DiskFile[] = [];
    try {
      // Open all files before the first wait: while the device works, the folder may be renamed and the files deleted.
      for (const path of this.filePaths()) files.push(this.environment.disk.open(path, "append"));
      await Promise.all(files.map((file) => file.syncAsync()));
    } catch (error) {
      this.isAbortedUnsynced ||= wasUnsynced;
      throw error;
    } finally {
      for (const file of files) file.close();
    }
  }

  /**
   * Syncs the transaction index at a clean shutdown, because the next start does not check it. An index without its last entries would look complete, and
   * consumers would get aborted records. The other two indexes need no sync, because they are checked against the batches.
   */
  async syncAborted(): Promise<void> {
    if (!this.isAbortedUnsynced) return;
    if (!this.hasAbortedFile)
      return this.environment.disk.syncDirectoryAsync(this.prefix.slice(0, this.prefix.lastIndexOf("/")));
    const file = this.environment.disk.open(this.prefix + fileSuffix.transactionIndex + this.suffix, "append");
    try {
      await file.syncAsync();
    } finally {
      file.close();
    }
    this.isAbortedUnsynced = false;
  }

  /** The paths of the index files that exist. */
  filePaths(): string[] {
    if (!this.isFileMade) return [];
    const made: string[] = [fileSuffix.offsetIndex, fileSuffix.timeIndex];
    if (this.hasAbortedFile) made.push(fileSuffix.transactionIndex);
    return made.map((suffix) => this.prefix + suffix + this.suffix);
  }

  /** Call this for a segment that was already closed at start-up. Its indexes are not in memory yet. */
  markClosed(): void {
    this.isClosed = true;
  }

  /** Call this when the segment is closed and gets no more entries. From now on the cache decides whether its indexes stay in memory. */
  close(): void {
    this.isClosed = true;
    this.touch();
  }

  /** Call this when the segment has become the active one again. */
  reopen(): void {
    this.isClosed = false;
    this.environment.indexCache.forget(this);
  }

  unload(): void {
    if (this.needsWrite) return;
    this.offsets = null;
    this.times = null;
    this.aborted = null;
  }

  /** Removes these indexes from the index cache. Call this when they will not be used any more. */
  forget(): void {
    this.environment.indexCache.forget(this);
    this.offsets = this.times = this.aborted = null;
  }

  moveTo(prefix: string): void {
    this.prefix = prefix;
  }

  /** Call this when the segment's files have been renamed. `suffix` is the end of their new names. */
  changeSuffix(suffix: string): void {
    this.suffix = suffix;
  }

  private truncateTable(table: EntryTable, count: number): void {
    if (count < table.written) this.isFileLonger = true;
    table.truncate(count);
  }

  private offsetTable(): EntryTable {
    if (this.offsets === null) {
      const bytes = this.load(fileSuffix.offsetIndex, this.isFileMade, offsetEntryBytes);
      this.offsets = new EntryTable(offsetEntryBytes, bytes, risingCount(bytes, offsetEntryBytes, 0, readInt32));
    }
    if (this.isClosed) this.touch();
    return this.offsets;
  }

  private timeTable(): EntryTable {
    if (this.times === null) {
      const bytes = this.load(fileSuffix.timeIndex, this.isFileMade, timeEntryBytes);
      this.times = new EntryTable(timeEntryBytes, bytes, risingCount(bytes, timeEntryBytes, 0, readInt64));
    }
    if (this.isClosed) this.touch();
    return this.times;
  }

  private abortedTable(): EntryTable {
    if (this.aborted === null) {
      const bytes = this.load(fileSuffix.transactionIndex, this.hasAbortedFile, abortedEntryBytes);
      this.aborted = new EntryTable(abortedEntryBytes, bytes, bytes.length / abortedEntryBytes);
    }
    return this.aborted;
  }

  private load(suffix: string, isThere: boolean, entryBytes: number): Buffer {
    if (!isThere) return noBytes;
    const { disk } = this.environment;
    const path = this.prefix + suffix + this.suffix;
    // Without the other indexes, searches are only slower. Without this one, consumers would get aborted records.
    if (suffix === fileSuffix.transactionIndex && disk.status(path) === null)
      throw new DamagedSegment(path, 0, this.baseOffset);
    const bytes = readIfThere(disk, path);
    return bytes.subarray(0, bytes.length - (bytes.length % entryBytes));
  }

  private touch(): void {
    const bytes =
      (this.offsets?.bytes.length ?? 0) + (this.times?.bytes.length ?? 0) + (this.aborted?.bytes.length ?? 0);
    this.environment.indexCache.touch(this, bytes);
  }

  private writeTable(table: EntryTable, suffix: string, isNeeded: boolean): void {
    const { disk } = this.environment;
    const path = this.prefix + suffix + this.suffix;
    if (!isNeeded) {
      if (disk.status(path) !== null) disk.removeFile(path);
      return;
    }
    const from = table.written * table.entryBytes;
    const to = table.count * table.entryBytes;
    if (from === to && this.isFileMade && !this.isFileLonger) return;
    const file = disk.open(path, "append");
    try {
      this.writeRange(file, table, from, to);
    } finally {
      file.close();
    }
    table.written = table.count;
  }

  /** Resolves with whether the file has the table's entries. */
  private async writeTableAsync(table: EntryTable, suffix: string, mayGoOn: () => boolean): Promise<boolean> {
    const file = await this.environment.disk.openAsync(this.prefix + suffix + this.suffix, "append");
    try {
      const { bytes, count, entryBytes, written } = table;
      // If the log was deleted while the file was opened, the file may be that of a new log.
      if (!mayGoOn() || file.sizeBytes() > count * entryBytes) return false;
      const from = written * entryBytes;
      if (count > written) await file.writeAsync([bytes.subarray(from, count * entryBytes)], from);
    } finally {
      await file.closeAsync();
    }
    if (!mayGoOn()) return false;
    table.written = table.count;
    return true;
  }

  private writeRange(file: DiskFile, table: EntryTable, from: number, to: number): void {
    if (to > from) file.write([table.bytes.subarray(from, to)], from);
    if (file.sizeBytes() > to) file.truncate(to);
  }
}

function unwritten(table: EntryTable | null): number {
  return table === null ? 0 : table.count - table.written;
}

function readInt32(bytes: Buffer, position: number): number {
  return bytes.readInt32BE(position);
}

/**
 * The number of entries at the beginning of an index file in which each value is higher than the one before. These are all the real entries: after them there
 * can only be the zeros of a preallocated file.
 */
function risingCount(
  bytes: Buffer,
  entryBytes: number,
  at: number,
  read: (bytes: Buffer, position: number) => number,
): number {
  const count = Math.floor(bytes.length / entryBytes);
  // If the last entry is higher than the one before it, the file does not end in preallocated zeros, so all entries count. This is the usual case, and needs no
  // search.
  if (count >= 2 && read(bytes, (count - 1) * entryBytes + at) > read(bytes, (count - 2) * entryBytes + at))
    return count;
  let rising = Math.min(count, 1);
  while (rising < count && read(bytes, rising * entryBytes + at) > read(bytes, (rising - 1) * entryBytes + at))
    rising++;
  const isPadding = rising === 1 && count > 1 && read(bytes, at) === 0;
  return isPadding ? 0 : rising;
}
