// Remembers how far compaction has removed tombstones and transaction markers from a log, or from the log of which it is
// a copy. A replica that ends below that offset cannot catch up, because it would keep the records that they cancelled.
import type { LogEnvironment } from "./base/environment.ts";
import { removalsFileName } from "./files/file-names.ts";
import { encodeSealed, readSealed } from "./files/sealed-file.ts";

interface Owner {
  readonly environment: LogEnvironment;
  readonly folder: string;
}

export class PastRemovals {
  /** The offset behind the last removed tombstone or marker; 0 if none is known. */
  endOffset = 0;
  private readonly owner: Owner;

  constructor(owner: Owner) {
    this.owner = owner;
  }

  load(): void {
    const { disk, logger } = this.owner.environment;
    const stored = readSealed<number>(disk, this.path);
    if (stored === null)
      logger.warn({ path: this.path }, "the record of removed tombstones is damaged, and is ignored");
    this.endOffset = stored ?? 0;
  }

  /** Like `lowerTo`, this returns when the offset is on the device, and throws DiskError if the disk fails. */
  raiseTo(endOffset: number): void {
    if (endOffset > this.endOffset) this.save(endOffset);
  }

  lowerTo(endOffset: number): void {
    if (endOffset < this.endOffset) this.save(endOffset);
  }

  private save(endOffset: number): void {
    this.owner.environment.disk.writeFileAtomic(this.path, encodeSealed(endOffset));
    this.endOffset = endOffset;
  }

  private get path(): string {
    return `${this.owner.folder}/${removalsFileName}`;
  }
}
