// The entries of one index of a segment, in memory.

/** A growing buffer of entries of equal size. */
export class EntryTable {
  bytes: Buffer;
  count: number;
  /** How many of the entries have already been written to the index file. */
  written: number;
  readonly entryBytes: number;

  constructor(entryBytes: number, bytes: Buffer, count: number) {
    this.entryBytes = entryBytes;
    this.bytes = bytes;
    this.count = count;
    this.written = count;
  }

  /** Adds an entry at the end and returns its position. */
  add(): number {
    const at = this.count * this.entryBytes;
    if (at + this.entryBytes > this.bytes.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(this.bytes.length * 2, 16 * this.entryBytes));
      this.bytes.copy(larger, 0, 0, at);
      this.bytes = larger;
    }
    this.count++;
    return at;
  }

  /** Keeps the first `count` entries. */
  truncate(count: number): void {
    this.count = Math.min(this.count, count);
    this.written = Math.min(this.written, count);
  }
}
