// Copies a table to another folder. Iceberg's paths are absolute, so manifest lists, manifests and position deletes are
// written anew. Snapshots keep their ids and sequence numbers, and data files their bytes.
import { mebibyte } from "@blumfeld/core/base";
import { changedAvro } from "../files/avro-file.ts";
import { readRows } from "../files/file-reader.ts";
import { FileWriter } from "../files/file-writer.ts";
import { type ContentFile, contents, type Entry, statuses } from "../files/manifest.ts";
import type { Manifest } from "../files/manifest-list.ts";
import { type FileSource, headOf, type Snapshot, type Store, type TableMetadata, writeWhole } from "../format/index.ts";
import { positionDeleteSchema } from "../table/live-files.ts";
import { keepingSnapshots } from "./stored-states.ts";
import { nameIn, orMissing, snapshotsByNeed } from "./table-files.ts";

const pieceBytes = 8 * mebibyte;

/**
 * Returns the metadata of the copy, without the snapshots that lack a file. Null if the current one does. Statistics
 * files are omitted, because engines can compute them again.
 */
export async function relocate(
  metadata: TableMetadata,
  source: FileSource,
  target: Store,
  location: string,
): Promise<TableMetadata | null> {
  const relocation = new Relocation(source, metadata.location, target, location);
  const lists = new Map<Snapshot, string>();
  for (const snapshot of snapshotsByNeed(metadata)) {
    const list = await orMissing(relocation.copyList(snapshot["manifest-list"]));
    if (list !== null) lists.set(snapshot, list);
    else if (snapshot === headOf(metadata)) return null;
  }
  const kept = keepingSnapshots(metadata, (snapshot) => lists.has(snapshot));
  const { "write.data.path": _data, "write.metadata.path": _metadata, ...properties } = kept.properties;
  return {
    ...kept,
    location,
    properties,
    snapshots: kept.snapshots.map((snapshot) => ({ ...snapshot, "manifest-list": lists.get(snapshot)! })),
    statistics: [],
    "partition-statistics": [],
    "metadata-log": [],
  };
}

class Relocation {
  readonly #source: FileSource;
  readonly #target: Store;
  readonly #moved: (location: string) => string;
  /** The new lengths of the manifests that are copied. */
  readonly #manifests = new Map<string, number>();
  /** For the data files and delete files that are copied: what has changed in their entries. */
  readonly #files = new Map<string, object>();

  constructor(source: FileSource, from: string, target: Store, to: string) {
    this.#source = source;
    this.#target = target;
    this.#moved = (location) => `${to}/${nameIn(from, location)}`;
  }

  async copyList(list: string): Promise<string> {
    await this.#copyAvro<Manifest>(list, async (manifest) => {
      const path = manifest.manifest_path;
      const length = this.#manifests.get(path) ?? (await this.#copyAvro<Entry>(path, (one) => this.#copyEntry(one)));
      this.#manifests.set(path, length);
      return { ...manifest, manifest_path: this.#moved(path), manifest_length: length };
    });
    return this.#moved(list);
  }

  async #copyAvro<Value extends object>(path: string, change: (value: Value) => Promise<Value>): Promise<number> {
    const location = this.#moved(path);
    const bytes = await changedAvro(this.#source, path, change);
    await writeWhole(this.#target, location, bytes);
    return bytes.length;
  }

  async #copyEntry(entry: Entry): Promise<Entry> {
    const { data_file: file } = entry;
    const location = this.#moved(file.file_path);
    if (entry.status !== statuses.deleted && !this.#files.has(location)) {
      const hasPaths = file.content === contents.positionDeletes;
      this.#files.set(location, await (hasPaths ? this.#copyDeletes(file, location) : this.#copyBytes(file, location)));
    }
    const referenced = file.referenced_data_file && { referenced_data_file: this.#moved(file.referenced_data_file) };
    return { ...entry, data_file: { ...file, ...this.#files.get(location), ...referenced, file_path: location } };
  }

  async #copyBytes({ file_path: path, file_size_in_bytes: size }: ContentFile, location: string): Promise<object> {
    const upload = await this.#target.create(location);
    try {
      for (let start = 0; start < size; start += pieceBytes)
        await upload.write([await this.#source.read(path, { start, end: Math.min(size, start + pieceBytes) })]);
    } catch (error) {
      await upload.abort();
      throw error;
    }
    await upload.finish();
    return {};
  }

  async #copyDeletes(file: ContentFile, location: string): Promise<object> {
    const schema = positionDeleteSchema;
    const properties = { "write.metadata.metrics.default": "full" };
    const writer = await FileWriter.open(this.#target, { location, schema, properties, partition: [], specId: 0 });
    try {
      for await (const { rows } of readRows(this.#source, file, schema))
        await writer.write(rows.map(([path, position]) => [this.#moved(String(path)), position]));
    } catch (error) {
      await writer.abort();
      throw error;
    }
    const { file_size_in_bytes, lower_bounds, upper_bounds } = await writer.finish();
    return { file_size_in_bytes, lower_bounds, upper_bounds, column_sizes: null, split_offsets: null };
  }
}
