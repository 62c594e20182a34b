// Copies the files of one lake table that a target lacks. Files never change, so their locations tell what is new.
import type { SizedFile } from "@blumfeld/catalog/delivery";
import { FileMissing, type FileSource, parseMetadataFile, readMetadata, type Snapshot } from "@blumfeld/iceberg/format";
import { snapshotsByNeed, TableFiles } from "@blumfeld/iceberg/recovery";

export interface FileTarget {
  has(location: string): boolean;
  put(file: SizedFile): Promise<void>;
}

export interface CopiedTable {
  readonly metadataFile: string;
  /** How many snapshots are whole, in the order of `snapshotsByNeed`. */
  readonly snapshotCount: number;
  readonly locations: ReadonlySet<string>;
}

const fileOf = (location: string, bytes: Buffer): SizedFile => ({
  location,
  size: bytes.length,
  read: async (start, end) => bytes.subarray(start, end),
});

export class TableCopier {
  /** The last copy that has succeeded. */
  copied: CopiedTable | null = null;
  readonly #source: FileSource;
  readonly #files: TableFiles;

  constructor(source: FileSource, folder: string) {
    this.#source = source;
    this.#files = new TableFiles(source, folder);
  }

  /**
   * Copies exactly `snapshotCount` snapshots. Without it, the copy ends before an old snapshot that lacks a file, as one
   * does that has just expired. The metadata file comes last, so a target that has it has the table.
   */
  async copy(metadataFile: string, target: FileTarget, snapshotCount?: number): Promise<CopiedTable> {
    if (this.copied?.metadataFile === metadataFile && target.has(metadataFile)) return this.copied;
    const bytes = await this.#source.read(metadataFile);
    const snapshots = snapshotsByNeed(readMetadata(parseMetadataFile(metadataFile, bytes)));
    const locations = new Set([metadataFile]);
    let count = 0;
    try {
      for (const snapshot of snapshots.slice(0, snapshotCount)) {
        await this.#copySnapshot(snapshot, target, locations);
        count++;
      }
    } catch (error) {
      if (!(error instanceof FileMissing) || count < (snapshotCount ?? 1)) throw error;
    }
    if (!target.has(metadataFile)) await target.put(fileOf(metadataFile, bytes));
    this.#files.keepOnly(locations);
    this.copied = { metadataFile, snapshotCount: count, locations };
    return this.copied;
  }

  async #copySnapshot(snapshot: Snapshot, target: FileTarget, done: Set<string>): Promise<void> {
    const source = this.#source;
    const copyFile = async (location: string, size?: number): Promise<void> => {
      done.add(location);
      if (target.has(location)) return;
      const read = (start: number, end: number) => source.read(location, { start, end });
      await target.put(size === undefined ? fileOf(location, await source.read(location)) : { location, size, read });
    };
    for (const manifest of await this.#files.manifestsOf(snapshot)) {
      if (done.has(manifest.location)) continue;
      for (const [location, size] of manifest.files) await copyFile(location, size);
      await copyFile(manifest.location);
    }
    await copyFile(snapshot["manifest-list"]);
  }
}
