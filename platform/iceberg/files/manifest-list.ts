// The manifest list of an Iceberg snapshot: the Avro file that names its manifests, which in turn name its files.
import type { CallBounds } from "@blumfeld/core/base";
import { type Snapshot, type SnapshotId, type Store, sequenceOf, writeWhole } from "../format/index.ts";
import { encodeAvro, field, list, optional, readAvro, record } from "./avro-file.ts";

type Count = `${"added" | "existing" | "deleted"}_${"files" | "rows"}_count`;

export interface Manifest extends Readonly<Record<Count, number>> {
  readonly manifest_path: string;
  readonly manifest_length: number;
  readonly partition_spec_id: number;
  /** 0: it lists data files. 1: delete files. */
  readonly content: number;
  readonly sequence_number: number;
  readonly min_sequence_number: number;
  readonly added_snapshot_id: SnapshotId;
  readonly partitions: readonly object[] | null;
}

const partitionSummary = record("r508", [
  field(509, "contains_null", "boolean"),
  optional(518, "contains_nan", "boolean"),
  optional(510, "lower_bound", "bytes"),
  optional(511, "upper_bound", "bytes"),
]);
const statuses = ["added", "existing", "deleted"];
const schema = record("manifest_file", [
  field(500, "manifest_path", "string"),
  field(501, "manifest_length", "long"),
  field(502, "partition_spec_id", "int"),
  field(517, "content", "int"),
  field(515, "sequence_number", "long"),
  field(516, "min_sequence_number", "long"),
  field(503, "added_snapshot_id", "long"),
  ...statuses.map((status, at) => field(504 + at, `${status}_files_count`, "int")),
  ...statuses.map((status, at) => field(512 + at, `${status}_rows_count`, "long")),
  optional(507, "partitions", list(508, partitionSummary)),
  optional(519, "key_metadata", "bytes"),
]);

/** For reading manifests side by side. Their entries take about this many times the bytes of their compressed form. */
const inflation = 20;
export const manifestBounds: CallBounds<Manifest> = { bytesOf: (one) => inflation * Number(one.manifest_length) };

/** Writes the list of these manifests to the location that the snapshot names. */
export async function writeManifestList(
  store: Store,
  snapshot: Snapshot,
  manifests: readonly Manifest[],
): Promise<void> {
  const location = snapshot["manifest-list"];
  const bytes = await encodeAvro(schema, manifests, location, {
    "format-version": "2",
    "snapshot-id": String(snapshot["snapshot-id"]),
    "parent-snapshot-id": String(snapshot["parent-snapshot-id"] ?? null),
    "sequence-number": String(sequenceOf(snapshot)),
  });
  await writeWhole(store, location, bytes);
}

/**
 * Reads the manifests that a snapshot lists. It also reads the lists of format version 1, which lack some fields, and
 * those of older writers, which have other names for the counts.
 */
export async function readManifestList(store: Store, snapshot: Snapshot): Promise<Manifest[]> {
  return (await readAvro<object>(store, snapshot["manifest-list"])).map((stored) => {
    const members = Object.entries(stored).map(([name, value]) => [name.replace("_data_files", "_files"), value]);
    return { content: 0, sequence_number: 0, min_sequence_number: 0, ...Object.fromEntries(members) };
  });
}
