// A table as it was loaded, for one writer: reads the files of its branch, and writes new ones beside them.

import { createHash } from "node:crypto";
import {
  type Clock,
  groupBy,
  type Logger,
  type Random,
  readAhead,
  sideBySide,
  sum,
  type Timers,
} from "@blumfeld/core/base";
import { FileWriter } from "../files/file-writer.ts";
import { preloadedBytesOf, sourceFor } from "../files/files-ahead.ts";
import {
  type ContentFile,
  contents,
  type Entry,
  type NewManifest,
  type Partition,
  readManifest,
  statuses,
  writeManifest,
} from "../files/manifest.ts";
import { type Manifest, manifestBounds, readManifestList } from "../files/manifest-list.ts";
import {
  type Catalog,
  currentSchema,
  headOf,
  type LoadedTable,
  numberProperty,
  type Properties,
  removalBounds,
  type Schema,
  type Snapshot,
  type Store,
  sequenceOf,
  type TableMetadata,
} from "../format/index.ts";
import { deletedRows, writePositions } from "./deleted-rows.ts";
import { FileMoves } from "./file-moves.ts";
import { FileIndex, type LiveFile, LiveFiles, liveFileOf, positionDeleteSchema } from "./live-files.ts";
import { type Progress, progressOf } from "./progress.ts";

export interface TablePorts {
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

export interface TableUse {
  readonly name: string;
  readonly branch: string;
  /** The name under which the table keeps the offsets, such as that of a connector. */
  readonly writer: string;
  /** For this writer, these replace the table's properties. */
  readonly properties: Properties;
}

/** The files of the manifests that were read last. Manifests never change, so the views of a table share this. */
export type ManifestCache = Map<string, FileIndex>;

/** The views that share a cache are those of one opened table, and share its moves too. */
const movesByCache = new WeakMap<ManifestCache, FileMoves>();

export interface TracedTable extends LoadedTable {
  /** If no snapshot of the branch has the writer's offsets: what was found of the expired ones. */
  readonly expired?: Snapshot | undefined;
}

export const manifestEntriesMax = 2000;
/** The sequence number of the last snapshot whose schema does not read the files of the earlier ones. */
export const reshapedProperty = "blumfeld.reshaped-at";

export class TableView implements LoadedTable {
  readonly metadata: TableMetadata;
  readonly store: Store;
  readonly use: TableUse;
  readonly ports: TablePorts;
  readonly schema: Schema;
  readonly head: Snapshot | undefined;
  readonly properties: Properties;
  /** What the names of this writer's files begin with. The time of their making follows. */
  readonly filePrefix: string;
  readonly moves: FileMoves;
  readonly #cache: ManifestCache;
  readonly #expired: Snapshot | undefined;
  #manifests: readonly Manifest[] | null = null;
  #files: LiveFiles | null = null;

  /**
   * Wraps one loaded version of the table. `use` names the writer, its branch and its overrides of the table's
   * properties. `expired` is an ancestor that the metadata no longer lists, in which the writer's offsets may be. All
   * files of this writer begin with `filePrefix`, so that it can find its orphans among the files of others.
   */
  constructor({ expired, metadata, store }: TracedTable, use: TableUse, ports: TablePorts, cache: ManifestCache) {
    this.#expired = expired;
    this.metadata = metadata;
    this.store = store;
    this.use = use;
    this.ports = ports;
    this.#cache = cache;
    this.moves = movesByCache.get(cache) ?? new FileMoves();
    movesByCache.set(cache, this.moves);
    this.schema = currentSchema(metadata);
    this.head = headOf(metadata, use.branch);
    this.properties = { ...metadata.properties, ...use.properties };
    const writerHash = createHash("sha256").update(metadata["table-uuid"] + use.writer);
    this.filePrefix = `blum-${writerHash.digest("hex").slice(0, 12)}-`;
  }

  /** The writer's offsets. */
  get progress(): Progress {
    return progressOf(this.metadata, this.use.branch, this.use.writer, this.#expired);
  }

  /** Whether a rollback has brought back files that the schema does not read. `followRollback` corrects that. */
  get isBeforeReshape(): boolean {
    const { head, metadata } = this;
    return head?.["schema-id"] !== undefined && sequenceOf(head) < Number(metadata.properties[reshapedProperty] ?? 0);
  }

  get targetFileBytes(): number {
    return numberProperty(this.properties, "write.target-file-size-bytes", 512 * 2 ** 20);
  }

  /** Where new files of this kind are written, without a slash at the end. */
  folder(kind: "data" | "metadata"): string {
    const usual = `${this.metadata.location.replace(/\/$/, "")}/${kind}`;
    return (this.properties[`write.${kind}.path`] ?? usual).replace(/\/$/, "");
  }

  /**
   * A location for a new file. Its name has the writer's prefix and the time, by which `removeOrphans` recognizes it.
   */
  newLocation(kind: "data" | "metadata", ending: string): string {
    const { clock, random } = this.ports;
    return `${this.folder(kind)}/${this.filePrefix}${Math.floor(clock.wallMs())}-${random.bytes(8).toString("hex")}${ending}`;
  }

  async manifests(): Promise<readonly Manifest[]> {
    this.#manifests ??= this.head === undefined ? [] : await readManifestList(this.store, this.head);
    return this.#manifests;
  }

  /** The files that a manifest lists, from the cache if it has them. */
  async filesIn(manifest: Manifest): Promise<FileIndex> {
    const path = manifest.manifest_path;
    const cached = this.#cache.get(path);
    return cached ?? new FileIndex((await readManifest(this, manifest)).map((entry) => liveFileOf(entry, path)));
  }

  /** All files of the branch's head. Afterwards, the shared cache has only the manifests of this snapshot. */
  async files(): Promise<LiveFiles> {
    if (this.#files !== null) return this.#files;
    const manifests = await this.manifests();
    const indexes = await sideBySide(manifests, (manifest) => this.filesIn(manifest), manifestBounds);
    const read: ManifestCache = new Map(manifests.map(({ manifest_path }, at) => [manifest_path, indexes[at]!]));
    this.#cache.clear();
    for (const [path, files] of read) this.#cache.set(path, files);
    this.#files = new LiveFiles([...read.values()]);
    return this.#files;
  }

  /** Returns a 1 for each row of the data file that one of these delete files names. */
  deletedRows(file: ContentFile, deletes: readonly ContentFile[]): Promise<Uint8Array> {
    return deletedRows(this.store, file, deletes);
  }

  /**
   * Yields data files in their order, each with its deleted rows and the source from which to read it. The next ones are
   * downloaded meanwhile.
   */
  filesAhead(live: LiveFiles, files: Iterable<LiveFile>) {
    const prepare = async (file: LiveFile) => {
      const deletes = live.deletes(file);
      const [deleted, source] = await Promise.all([this.deletedRows(file, deletes), sourceFor(this.store, file)]);
      return { file, deletes, deleted, source };
    };
    const bytesOf = (file: LiveFile): number =>
      file.record_count + sum([file, ...live.deletes(file)], preloadedBytesOf);
    return readAhead(files, prepare, { bytesOf });
  }

  /** Starts a new Parquet file in the table's current schema, for rows of this partition. */
  openDataFile({ partition, specId }: Partition): Promise<FileWriter> {
    const { properties, schema } = this;
    return FileWriter.open(this.store, {
      location: this.newLocation("data", ".parquet"),
      schema,
      properties,
      partition,
      specId,
    });
  }

  /**
   * Writes the delete file for these rows of a data file. The positions are sorted, as Iceberg requires, and each is
   * written once. The path's bounds are kept in full, so that readers can tell from the manifest which data file is
   * meant.
   */
  async writeDeletes(
    { file_path: path, partition, specId }: ContentFile,
    positions: readonly number[],
  ): Promise<ContentFile> {
    const file = await FileWriter.open(this.store, {
      location: this.newLocation("data", "-deletes.parquet"),
      schema: positionDeleteSchema,
      properties: { ...this.properties, "write.metadata.metrics.column.file_path": "full" },
      partition,
      specId,
    });
    await writePositions(file, path, positions);
    return { ...(await file.finish()), content: contents.positionDeletes, referenced_data_file: path };
  }

  /**
   * Writes the entries into as many manifests as needed. One manifest has one partition spec, and either data files or
   * delete files.
   */
  async writeManifests(entries: readonly Entry[]): Promise<NewManifest[]> {
    const manifests: NewManifest[] = [];
    for (const group of groupBy(entries, ({ data_file: file }) => `${file.specId} ${file.content > 0}`).values())
      for (let at = 0; at < group.length; at += manifestEntriesMax)
        manifests.push(
          await writeManifest(this, this.newLocation("metadata", "-m.avro"), group.slice(at, at + manifestEntriesMax)),
        );
    return manifests;
  }

  /** Writes the manifests with which a snapshot adds these files. */
  writeManifestsFor(files: readonly ContentFile[]): Promise<NewManifest[]> {
    // With nulls, an entry takes these values from the snapshot that adds its manifest, so a repeated commit can reuse
    // it.
    const inherited = { status: statuses.added, snapshot_id: null, sequence_number: null, file_sequence_number: null };
    return this.writeManifests(files.map((data_file) => ({ ...inherited, data_file })));
  }

  /** Removes files that no snapshot has. If that fails, they are removed as orphans later. */
  async discard(locations: Iterable<string>): Promise<void> {
    try {
      await sideBySide(locations, (location) => this.store.remove(location), removalBounds);
    } catch (error) {
      this.ports.logger.warn({ table: this.use.name, error: String(error) }, "unused files were not removed");
    }
  }
}
