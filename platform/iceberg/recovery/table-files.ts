// Finds the files that a table's snapshots need.
import { sideBySide } from "@blumfeld/core/base";
import { readAvro } from "../files/avro-file.ts";
import { type Entry, statuses } from "../files/manifest.ts";
import { type Manifest, manifestBounds } from "../files/manifest-list.ts";
import {
  FileMissing,
  type FileSource,
  headOf,
  parseMetadataFile,
  readMetadata,
  type Snapshot,
  type TableMetadata,
  TableProblem,
} from "../format/index.ts";

export interface ListedManifest {
  readonly location: string;
  /** The sizes of its data files and delete files, by location. */
  readonly files: ReadonlyMap<string, number>;
}

/** Resolves with null if the work lacks a file. */
export const orMissing = <Result>(work: Promise<Result>): Promise<Result | null> =>
  work.catch((error: unknown) => (error instanceof FileMissing ? null : Promise.reject(error)));

export const readMetadataAt = async (source: FileSource, location: string): Promise<TableMetadata> =>
  readMetadata(parseMetadataFile(location, await source.read(location)));

/** The current snapshot, and then the others from the newest on. The oldest may expire while they are read. */
export function snapshotsByNeed(metadata: TableMetadata): Snapshot[] {
  const head = headOf(metadata);
  return [...new Set([...(head === undefined ? [] : [head]), ...metadata.snapshots.toReversed()])];
}

/**
 * Returns a file's name below its table's folder. Any other file is refused: whoever may write a table chooses the
 * locations in it, and must not get a copy of a file that only this process may read.
 */
export function nameIn(folder: string, location: string): string {
  const plain = (text: string): string => text.replace(/^file:\/+/, "/").replace(/^s3[an]:/, "s3:");
  const start = plain(folder).replace(/\/?$/, "/");
  if (plain(location).startsWith(start) && !location.split(/[/\\]/).includes(".."))
    return plain(location).slice(start.length);
  throw new TableProblem(`the file ${location} is outside the table's folder ${folder}`);
}

/** Reads each manifest list and manifest of one table only once. */
export class TableFiles {
  readonly #source: FileSource;
  readonly #folder: string;
  readonly #lists = new Map<string, readonly ListedManifest[]>();
  readonly #manifests = new Map<string, Promise<ListedManifest>>();

  constructor(source: FileSource, folder: string) {
    this.#source = source;
    this.#folder = folder;
  }

  async manifestsOf({ "manifest-list": list }: Snapshot): Promise<readonly ListedManifest[]> {
    const known = this.#lists.get(list);
    if (known !== undefined) return known;
    const listed = await readAvro<Manifest>(this.#source, this.#checked(list));
    const manifests = await sideBySide(listed, ({ manifest_path }) => this.#manifestAt(manifest_path), manifestBounds);
    this.#lists.set(list, manifests);
    return manifests;
  }

  /** Forgets what was read of all other files. */
  keepOnly(locations: ReadonlySet<string>): void {
    for (const known of [this.#lists, this.#manifests])
      for (const location of known.keys()) if (!locations.has(location)) known.delete(location);
  }

  /** Snapshots that are read side by side share most of their manifests. */
  #manifestAt(location: string): Promise<ListedManifest> {
    const manifest =
      this.#manifests.get(location) ??
      this.#read(location).catch((error: unknown) => {
        this.#manifests.delete(location);
        throw error;
      });
    this.#manifests.set(location, manifest);
    return manifest;
  }

  async #read(location: string): Promise<ListedManifest> {
    const files = new Map<string, number>();
    for (const { data_file: file, status } of await readAvro<Entry>(this.#source, this.#checked(location)))
      if (status !== statuses.deleted) files.set(this.#checked(file.file_path), file.file_size_in_bytes);
    return { location, files };
  }

  #checked(location: string): string {
    nameIn(this.#folder, location);
    return location;
  }
}
