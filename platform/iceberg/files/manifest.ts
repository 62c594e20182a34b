// Manifests: lists of data files or of delete files, with each file's partition and bounds.
import { assert, sum } from "@blumfeld/core/base";
import { bytesOfInteger } from "@blumfeld/core/java";
import { writeExact } from "@blumfeld/core/json";
import {
  currentSchema,
  decimalBytes,
  kindOf,
  type LoadedTable,
  parametersOf,
  partitionTypes,
  type Row,
  type SnapshotId,
  specOf,
  type TableMetadata,
  writeWhole,
} from "../format/index.ts";
import { storedValueReader, ValueRange, valueBytes } from "../format/values.ts";
import { encodeAvro, field, list, optional, readAvro, record } from "./avro-file.ts";
import type { Manifest } from "./manifest-list.ts";

export const contents = { rows: 0, positionDeletes: 1, equalityDeletes: 2 } as const;
export const statuses = { existing: 0, added: 1, deleted: 2 } as const;

export type ByColumn<Value> = readonly { readonly key: number; readonly value: Value }[];

/** A partition of a table. */
export interface Partition {
  readonly specId: number;
  readonly partition: Row;
}

/** A data file or a delete file. */
export interface ContentFile extends Partition {
  readonly content: number;
  readonly file_path: string;
  readonly file_format: string;
  readonly record_count: number;
  readonly file_size_in_bytes: number;
  readonly value_counts?: ByColumn<number> | null;
  readonly null_value_counts?: ByColumn<number> | null;
  readonly nan_value_counts?: ByColumn<number> | null;
  readonly lower_bounds?: ByColumn<Uint8Array> | null;
  readonly upper_bounds?: ByColumn<Uint8Array> | null;
  /** The data file whose rows a delete file deletes, if there is only one. */
  readonly referenced_data_file?: string | null;
  /** The columns by whose values an equality delete file names its rows. */
  readonly equality_ids?: readonly number[] | null;
}

/**
 * One file in a manifest. A null snapshot id or sequence number stands for that of the snapshot which adds the
 * manifest. So a commit that is tried again can reuse the manifest.
 */
export interface Entry {
  readonly status: number;
  readonly snapshot_id: SnapshotId | null;
  readonly sequence_number: number | null;
  readonly file_sequence_number: number | null;
  readonly data_file: ContentFile;
}

/** A manifest that no snapshot has yet. Its lowest sequence number is infinite if all its files are new. */
export type NewManifest = Omit<Manifest, "sequence_number" | "added_snapshot_id">;

/** The Avro field of a map from column ids to values. Avro's maps have only string keys, so it is a list of pairs. */
const byColumn = (id: number, name: string, keyId: number, type: string) =>
  optional(id, name, {
    type: "array",
    logicalType: "map",
    items: record(`k${keyId}_v${keyId + 1}`, [field(keyId, "key", "int"), field(keyId + 1, "value", type)]),
  });

const entrySchema = (partition: readonly object[]) =>
  record("manifest_entry", [
    field(0, "status", "int"),
    optional(1, "snapshot_id", "long"),
    optional(3, "sequence_number", "long"),
    optional(4, "file_sequence_number", "long"),
    field(
      2,
      "data_file",
      record("r2", [
        field(134, "content", "int"),
        field(100, "file_path", "string"),
        field(101, "file_format", "string"),
        field(102, "partition", record("r102", partition)),
        field(103, "record_count", "long"),
        field(104, "file_size_in_bytes", "long"),
        byColumn(108, "column_sizes", 117, "long"),
        byColumn(109, "value_counts", 119, "long"),
        byColumn(110, "null_value_counts", 121, "long"),
        byColumn(137, "nan_value_counts", 138, "long"),
        byColumn(125, "lower_bounds", 126, "bytes"),
        byColumn(128, "upper_bounds", 129, "bytes"),
        optional(131, "key_metadata", "bytes"),
        optional(132, "split_offsets", list(133, "long")),
        optional(135, "equality_ids", list(136, "int")),
        optional(140, "sort_order_id", "int"),
        optional(143, "referenced_data_file", "string"),
      ]),
    ),
  ]);

/** The Avro type of a partition value. `name` is for the types that Avro requires to have one. */
function avroType(type: string, name: string): unknown {
  // `size` is the length of a `fixed`, or the precision of a decimal. A UUID has no parameters, and is 16 bytes long.
  const [size = 16, scale] = parametersOf(type);
  const types: Readonly<Record<string, unknown>> = {
    binary: "bytes",
    date: { type: "int", logicalType: "date" },
    time: { type: "long", logicalType: "time-micros" },
    timestamp: { type: "long", logicalType: "timestamp-micros", "adjust-to-utc": false },
    timestamptz: { type: "long", logicalType: "timestamp-micros", "adjust-to-utc": true },
    fixed: { type: "fixed", name, size },
    uuid: { type: "fixed", name, size, logicalType: "uuid" },
    decimal: { type: "fixed", name, size: decimalBytes(size), logicalType: "decimal", precision: size, scale },
  };
  return types[kindOf(type)] ?? type;
}

/** Converts a partition value for Avro, which stores a decimal's digits in a fixed number of bytes. */
const avroValue = (type: string, value: unknown): unknown =>
  value !== null && kindOf(type) === "decimal"
    ? bytesOfInteger(value as bigint, decimalBytes(parametersOf(type)[0]!))
    : value;

/** Escapes the characters that Avro does not allow in a name: `a.b` becomes `a_x2Eb`, and `1st` becomes `_1st`. */
const avroName = (name: string): string =>
  name.replace(/\W/g, (unit) => `_x${unit.charCodeAt(0).toString(16).toUpperCase()}`).replace(/^\d/, "_$&");

/** The types of a partition spec's values. */
const typesOf = (metadata: TableMetadata, specId: number): string[] =>
  partitionTypes(specOf(metadata, specId), [currentSchema(metadata), ...metadata.schemas.toReversed()]);

/** What a manifest list says about one partition field of a manifest, so that readers can skip the manifest. */
function summaryOf(type: string, values: readonly unknown[]): object {
  const range = new ValueRange();
  for (const value of values) range.add(value);
  const bound = (value: unknown) => (value === null ? null : valueBytes(type, value));
  return {
    contains_null: range.nulls > 0,
    contains_nan: range.nans > 0,
    lower_bound: bound(range.lowest),
    upper_bound: bound(range.highest),
  };
}

/**
 * Writes a manifest, and returns its entry for a manifest list. The entries must have one partition spec, and be all of
 * data files or all of delete files.
 */
export async function writeManifest(
  { metadata, store }: LoadedTable,
  location: string,
  entries: readonly Entry[],
): Promise<NewManifest> {
  const [first] = entries;
  assert(first !== undefined, "a manifest has entries");
  const { content, specId } = first.data_file;
  const { fields } = specOf(metadata, specId);
  const types = typesOf(metadata, specId);
  const partition = fields.map(({ "field-id": id, name }, at) =>
    optional(id, avroName(name), avroType(types[at]!, `f${id}`)),
  );
  const stored = entries.map(({ data_file: file, ...entry }) => {
    const values = partition.map(({ name }, at) => [name, avroValue(types[at]!, file.partition[at])]);
    return { ...entry, data_file: { ...file, partition: Object.fromEntries(values) } };
  });
  const bytes = await encodeAvro(entrySchema(partition), stored, location, {
    schema: writeExact(currentSchema(metadata)),
    "schema-id": String(metadata["current-schema-id"]),
    "partition-spec": JSON.stringify(fields),
    "partition-spec-id": String(specId),
    "format-version": "2",
    content: content === contents.rows ? "data" : "deletes",
  });
  await writeWhole(store, location, bytes);
  const withStatus = (wanted: number): Entry[] => entries.filter(({ status }) => status === wanted);
  const existing = withStatus(statuses.existing);
  const added = withStatus(statuses.added);
  const deleted = withStatus(statuses.deleted);
  const rows = (some: readonly Entry[]): number => sum(some, (entry) => entry.data_file.record_count);
  return {
    manifest_path: location,
    manifest_length: bytes.length,
    partition_spec_id: specId,
    // A manifest list has 0 for data files, and 1 for both kinds of delete files.
    content: Math.min(content, 1),
    // An existing entry was read from another manifest, which has filled in its sequence number.
    min_sequence_number: Math.min(...existing.map((entry) => entry.sequence_number!)),
    added_files_count: added.length,
    existing_files_count: existing.length,
    deleted_files_count: deleted.length,
    added_rows_count: rows(added),
    existing_rows_count: rows(existing),
    deleted_rows_count: rows(deleted),
    partitions: types.map((type, at) =>
      summaryOf(
        type,
        entries.map((entry) => entry.data_file.partition[at]),
      ),
    ),
  };
}

/**
 * Reads a manifest's entries, without those that record a file's removal. An entry without a snapshot id or a sequence
 * number inherits that of the manifest, as Iceberg specifies. Partition values become a row in their present types.
 */
export async function readManifest({ metadata, store }: LoadedTable, manifest: Manifest): Promise<Entry[]> {
  const specId = manifest.partition_spec_id;
  const readers = typesOf(metadata, specId).map(storedValueReader);
  const entries = await readAvro<Entry>(store, manifest.manifest_path);
  return entries
    .filter(({ status }) => status !== statuses.deleted)
    .map(({ data_file: file, ...entry }) => ({
      status: entry.status,
      snapshot_id: entry.snapshot_id ?? manifest.added_snapshot_id,
      sequence_number: entry.sequence_number ?? manifest.sequence_number,
      file_sequence_number: entry.file_sequence_number ?? manifest.sequence_number,
      data_file: {
        ...file,
        specId,
        content: file.content ?? contents.rows,
        partition: Object.values(file.partition).map((value, at) => (value === null ? null : readers[at]!(value))),
      },
    }));
}
