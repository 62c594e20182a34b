// The files of one snapshot, and which delete files apply to which data file.
//
// A delete file names deleted rows of data files: by position, or as an equality delete by the values of key columns.
// Its sequence number, that of the commit that added it, says which data files are old enough for it to apply.
import { assert, groupBy } from "@blumfeld/core/base";
import { type ByColumn, type ContentFile, contents, type Entry, type Partition } from "../files/manifest.ts";
import type { StructType } from "../format/index.ts";
import { identityOf } from "../format/values.ts";

/** The field id that Iceberg reserves for `file_path` in position delete files. That of `pos` is one lower. */
const pathId = 2_147_483_546;
export const positionDeleteSchema: StructType = {
  type: "struct",
  fields: [
    { id: pathId, name: "file_path", required: true, type: "string" },
    { id: pathId - 1, name: "pos", required: true, type: "long" },
  ],
};

/** A file without its counts and bounds, which would take most of the memory. */
export interface LiveFile extends ContentFile {
  readonly sequence: number;
  /** The location of the manifest that lists it. */
  readonly manifest: string;
}

/** Reduces a manifest's entry to what is kept in memory. */
export function liveFileOf({ data_file: file, sequence_number }: Entry, manifest: string): LiveFile {
  const { content, file_format, file_path, file_size_in_bytes, partition, record_count, specId } = file;
  assert(sequence_number !== null, "an entry that was read has its own or its manifest's sequence number");
  const pathIn = (bounds?: ByColumn<Uint8Array> | null): string =>
    Buffer.from(bounds?.find(({ key }) => key === pathId)?.value ?? []).toString();
  // If the lowest and the highest path in a delete file are equal, it is about that one data file.
  const onlyPath = pathIn(file.lower_bounds) === pathIn(file.upper_bounds) ? pathIn(file.lower_bounds) : "";
  const referenced_data_file = file.referenced_data_file ?? (onlyPath || null);
  return {
    content,
    file_format,
    file_path,
    file_size_in_bytes,
    partition,
    record_count,
    specId,
    referenced_data_file,
    manifest,
    sequence: sequence_number,
    ...(file.equality_ids && { equality_ids: file.equality_ids }),
  };
}

export const partitionKey = ({ partition, specId }: Partition): string => identityOf([specId, ...partition]);

/** Some files, such as those of one manifest, and how to find them. */
export class FileIndex {
  readonly all: readonly LiveFile[];
  /** The data files by their locations. */
  readonly data: ReadonlyMap<string, LiveFile>;
  /** The position delete files, by their data file if they have only one, and otherwise by their partition. */
  readonly deletes: ReadonlyMap<string, readonly LiveFile[]>;
  /** The highest sequence number of an equality delete file, or 0. */
  readonly equalitySequence: number;
  #locations: ReadonlySet<string> | null = null;

  /**
   * Sorts the files for lookups: data files by location, and position deletes by their data file or, if they may
   * concern several, by their partition. Of the equality deletes, only the highest sequence number is kept.
   */
  constructor(all: readonly LiveFile[]) {
    const byContent = groupBy(all, ({ content }) => content);
    this.all = all;
    this.data = new Map(byContent.get(contents.rows)?.map((file) => [file.file_path, file]));
    this.deletes = groupBy(
      byContent.get(contents.positionDeletes) ?? [],
      (file) => file.referenced_data_file ?? partitionKey(file),
    );
    this.equalitySequence = (byContent.get(contents.equalityDeletes) ?? []).reduce(
      (most, { sequence }) => Math.max(most, sequence),
      0,
    );
  }

  get locations(): ReadonlySet<string> {
    this.#locations ??= new Set(this.all.map((file) => file.file_path));
    return this.#locations;
  }
}

/**
 * All files of a snapshot. A commit asks for a few files, and finds them in the indexes of the manifests, which outlast
 * it. Only `all` and `data` cost as much as the table has files.
 */
export class LiveFiles {
  #parts: readonly FileIndex[];
  readonly #found = new Map<string, LiveFile | undefined>();

  constructor(parts: readonly FileIndex[]) {
    this.#parts = parts;
  }

  get all(): readonly LiveFile[] {
    return this.#whole.all;
  }

  /** The data files by their locations. */
  get data(): ReadonlyMap<string, LiveFile> {
    return this.#whole.data;
  }

  /** Finds one data file by its location in the indexes of the manifests, and caches the result. */
  dataFile(location: string): LiveFile | undefined {
    if (!this.#found.has(location))
      this.#found.set(location, this.#parts.findLast(({ data }) => data.has(location))?.data.get(location));
    return this.#found.get(location);
  }

  /** The delete files that are about this data file alone. */
  ownDeletes(file: ContentFile): readonly LiveFile[] {
    return this.#deletesOf(file.file_path);
  }

  /** All position delete files that may name rows of this data file. */
  deletes(file: LiveFile): readonly LiveFile[] {
    const all = [...this.ownDeletes(file), ...this.#deletesOf(partitionKey(file))];
    return all.filter(({ sequence }) => sequence >= file.sequence);
  }

  /** Whether the snapshot has an equality delete file that is newer than this data file. */
  mayHaveEqualityDeletes({ sequence }: LiveFile): boolean {
    return this.#parts.some(({ equalitySequence }) => sequence < equalitySequence);
  }

  /** The delete files whose data file somebody has removed. */
  get dangling(): readonly LiveFile[] {
    return this.all.filter(({ referenced_data_file: path }) => typeof path === "string" && !this.data.has(path));
  }

  /**
   * Returns one index of all files. It is built at the first call, and then replaces the manifests' separate indexes,
   * because a caller that lists all files usually looks each of them up too.
   */
  get #whole(): FileIndex {
    if (this.#parts.length !== 1) this.#parts = [new FileIndex(this.#parts.flatMap(({ all }) => all))];
    return this.#parts[0]!;
  }

  #deletesOf(key: string): readonly LiveFile[] {
    return this.#parts.flatMap(({ deletes }) => deletes.get(key) ?? []);
  }
}
