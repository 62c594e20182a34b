// Copies the files of one lake table that a target lacks. Files never change, so their locations tell what is new.

import type { SizedFile } from "@blumfeld/catalog/delivery";
import { mebibyte, sideBySide } from "@blumfeld/core/base";
import { FileMissing, type FileSource, parseMetadataFile, readMetadata, type Snapshot } from "@blumfeld/iceberg/format";
import { type ListedManifest, snapshotsByNeed, TableFiles } from "@blumfeld/iceberg/recovery";

export interface FileTarget {
  has(location: string): boolean;
  /** Throws if the target takes no more files, so that none is read in vain. */
  requireOpen?(): void;
  /** It is called for several files at once. */
  put(file: SizedFile): Promise<void>;
}

export interface CopiedTable {
  readonly metadataFile: string;
  /** How many snapshots are whole, in the order of `snapshotsByNeed`. */
  readonly snapshotCount: number;
  readonly locations: ReadonlySet<string>;
}

/** A file up to this size is read before the target's turn. A larger one is read in chunks of this size at most. */
const wholeBytesMax = 8 * mebibyte;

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
    const wanted = snapshots.slice(0, snapshotCount);
    let count = wanted.length;
    /** Does work for the snapshot at this index, unless the copy ends before it. */
    const forSnapshot = async <Result>(index: number, work: () => Promise<Result>): Promise<Result | null> => {
      try {
        return index < count ? await work() : null;
      } catch (error) {
        if (!(error instanceof FileMissing) || index < (snapshotCount ?? 1)) throw error;
        count = Math.min(count, index);
        return null;
      }
    };
    const lists = await sideBySide(wanted.entries(), ([index, snapshot]) =>
      forSnapshot(index, () => this.#files.manifestsOf(snapshot)),
    );
    const needed = neededFiles(wanted.slice(0, count), lists);
    await sideBySide(
      [...needed].filter(([location]) => !target.has(location)),
      ([location, { index, size }]) => forSnapshot(index, () => this.#copyFile(location, size, target)),
      { bytesOf: ([, { size = 0 }]) => Math.min(size, wholeBytesMax) },
    );
    if (!target.has(metadataFile)) await target.put(fileOf(metadataFile, bytes));
    const locations = new Set([metadataFile, ...needed.keys()]);
    this.#files.keepOnly(locations);
    this.copied = { metadataFile, snapshotCount: count, locations };
    return this.copied;
  }

  async #copyFile(location: string, size: number | undefined, target: FileTarget): Promise<void> {
    target.requireOpen?.();
    const read = (start: number, end: number) => this.#source.read(location, { start, end });
    if (size !== undefined && size > wholeBytesMax) return target.put({ location, size, read });
    return target.put(fileOf(location, await (size === undefined ? this.#source.read(location) : read(0, size))));
  }
}

/** The files of the snapshots, each with the index of the first that needs it. `lists` has their manifests. */
function neededFiles(snapshots: readonly Snapshot[], lists: readonly (readonly ListedManifest[] | null)[]) {
  const needed = new Map<string, { readonly index: number; readonly size?: number }>();
  for (const [index, snapshot] of snapshots.entries()) {
    for (const manifest of lists[index]!) {
      if (needed.has(manifest.location)) continue;
      for (const [location, size] of manifest.files) if (!needed.has(location)) needed.set(location, { index, size });
      needed.set(manifest.location, { index });
    }
    if (!needed.has(snapshot["manifest-list"])) needed.set(snapshot["manifest-list"], { index });
  }
  return needed;
}
