// Finds out which rows a snapshot has, whichever engine has written it: those of its data files, without the ones that
// its position deletes and equality deletes name.
//
// A position delete names a row by its file and its number there, and an equality delete by the values of key columns.
import { sideBySide } from "@blumfeld/core/base";
import { readRows } from "../files/file-reader.ts";
import { contents, readManifest } from "../files/manifest.ts";
import { type Manifest, manifestBounds, readManifestList } from "../files/manifest-list.ts";
import {
  columnsOf,
  currentSchema,
  type LoadedTable,
  type Schema,
  type Snapshot,
  selected,
  sequenceOf,
  TableProblem,
} from "../format/index.ts";
import { identityOf } from "../format/values.ts";
import { deletedRows } from "../table/deleted-rows.ts";
import { FileIndex, type LiveFile, LiveFiles, liveFileOf, partitionKey } from "../table/live-files.ts";
import { reshapedProperty } from "../table/table-view.ts";

/** The keys of equality deletes are in memory while a snapshot is read. */
const equalityKeysMax = 5_000_000;

export class SnapshotRows {
  /** The schema in which the snapshot's files are read: today's, unless the table's types were changed since. */
  readonly schema: Schema;
  readonly #table: LoadedTable;
  readonly #snapshot: Snapshot | undefined;
  readonly #manifests: ReadonlyMap<string, FileIndex>;
  readonly #files: LiveFiles;
  readonly #equalityDeletes: readonly LiveFile[];
  readonly #deletedKeys = new Map<LiveFile, Promise<ReadonlySet<string>>>();
  #deletedKeyCount = 0;

  /**
   * Indexes the snapshot's files, and chooses the schema for reading them. That is the current one, unless the table
   * was rewritten with other column types (reshaped) after this snapshot, which then needs its own.
   */
  private constructor(table: LoadedTable, snapshot: Snapshot | undefined, manifests: ReadonlyMap<string, FileIndex>) {
    const { metadata } = table;
    const isBeforeReshape = sequenceOf(snapshot) < Number(metadata.properties[reshapedProperty] ?? 0);
    const own = metadata.schemas.find((schema) => schema["schema-id"] === snapshot?.["schema-id"]);
    this.schema = (isBeforeReshape ? own : undefined) ?? currentSchema(metadata);
    this.#table = table;
    this.#snapshot = snapshot;
    this.#manifests = manifests;
    this.#files = new LiveFiles([...manifests.values()]);
    this.#equalityDeletes = this.#files.all.filter(({ content }) => content === contents.equalityDeletes);
  }

  /**
   * Reads a snapshot's manifests, which list its files. Without a snapshot, there are no rows. The manifests that
   * `former` has read are not read again.
   */
  static async open(table: LoadedTable, snapshot: Snapshot | undefined, former?: SnapshotRows): Promise<SnapshotRows> {
    const read = async (manifest: Manifest): Promise<[string, FileIndex]> => {
      const path = manifest.manifest_path;
      const cached = former === undefined ? undefined : former.#manifests.get(path);
      const files = cached ?? new FileIndex((await readManifest(table, manifest)).map((one) => liveFileOf(one, path)));
      return [path, files];
    };
    const manifests = snapshot === undefined ? [] : await readManifestList(table.store, snapshot);
    return new SnapshotRows(table, snapshot, new Map(await sideBySide(manifests, read, manifestBounds)));
  }

  /**
   * The rows without the files of the commit with this sequence number and of later ones. If the commit only appended,
   * these are the rows of its parent.
   */
  before(sequence: number): SnapshotRows {
    const earlier = new FileIndex(this.#files.all.filter((file) => file.sequence < sequence));
    return new SnapshotRows(this.#table, this.#snapshot, new Map([["", earlier]]));
  }

  /** The data files by their locations. */
  get files(): ReadonlyMap<string, LiveFile> {
    return this.#files.data;
  }

  /**
   * The delete files that may name rows of a data file. An equality delete applies only to older data files, and only
   * in its own partition if it has one.
   */
  deletesOf(file: LiveFile): readonly LiveFile[] {
    const applies = (deletes: LiveFile): boolean =>
      deletes.sequence > file.sequence &&
      (deletes.partition.length === 0 || partitionKey(deletes) === partitionKey(file));
    return [...this.#files.deletes(file), ...this.#equalityDeletes.filter(applies)];
  }

  /** Returns a 1 for each row of the data file that the snapshot does not have. */
  async missingRows({ file_path: path, record_count: count }: LiveFile): Promise<Uint8Array> {
    const file = this.files.get(path);
    if (file === undefined) return new Uint8Array(count).fill(1);
    const flags = await deletedRows(this.#table.store, file, this.#files.deletes(file));
    const equalityDeletes = this.deletesOf(file).filter(({ content }) => content === contents.equalityDeletes);
    // The data file is read once for each set of key columns that its equality deletes use.
    for (const ids of new Set(equalityDeletes.map(({ equality_ids }) => String(equality_ids)))) {
      const withTheseColumns = equalityDeletes.filter(({ equality_ids }) => String(equality_ids) === ids);
      const keySets = await sideBySide(withTheseColumns, (deletes) => this.#keysIn(deletes));
      for await (const { keys, start } of this.#readKeys(file, withTheseColumns[0]?.equality_ids ?? []))
        for (const [at, key] of keys.entries()) if (keySets.some((set) => set.has(key))) flags[start + at] = 1;
    }
    return flags;
  }

  /** The keys that an equality delete file names. They are read once, and then kept in memory. */
  #keysIn(deletes: LiveFile): Promise<ReadonlySet<string>> {
    const keys =
      this.#deletedKeys.get(deletes) ??
      this.#readDeletedKeys(deletes).catch((error: unknown) => {
        this.#deletedKeys.delete(deletes);
        this.#deletedKeyCount -= deletes.record_count;
        throw error;
      });
    this.#deletedKeys.set(deletes, keys);
    return keys;
  }

  async #readDeletedKeys(deletes: LiveFile): Promise<ReadonlySet<string>> {
    this.#deletedKeyCount += deletes.record_count;
    if (this.#deletedKeyCount > equalityKeysMax)
      throw new TableProblem(
        `the table has more than ${equalityKeysMax} equality deletes; rewrite its data files, for example with Spark's rewrite_data_files`,
      );
    const all = new Set<string>();
    for await (const { keys } of this.#readKeys(deletes, deletes.equality_ids ?? []))
      for (const key of keys) all.add(key);
    return all;
  }

  /** Reads the columns with these ids from a file, and yields each row's values as one string. */
  async *#readKeys(file: LiveFile, ids: readonly number[]): AsyncGenerator<{ start: number; keys: string[] }> {
    // Equality deletes may name a column that has since been dropped, so the earlier schemas are searched too.
    const schemas = [this.schema, ...this.#table.metadata.schemas.toReversed()];
    const type = schemas.map((schema) => selected(schema, ids)).find((one) => columnsOf(one).length === ids.length);
    if (type === undefined || ids.length === 0)
      throw new TableProblem(`an equality delete file names the columns with the ids ${ids}, which no schema has`);
    const columns = columnsOf(type);
    for await (const { rows, start } of readRows(this.#table.store, file, type))
      yield { start, keys: rows.map((row) => identityOf(columns.map((column) => column.read(row)))) };
  }
}
