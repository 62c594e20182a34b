// Makes the next snapshot of a branch: writes its manifests and their list, and returns the commit for the catalog.
//
// An Iceberg snapshot names a manifest list, that names manifests, and these name the data files and delete files.
import { readAhead, sum } from "@blumfeld/core/base";
import { type ContentFile, contents, type Entry, type NewManifest, readManifest, statuses } from "../files/manifest.ts";
import { type Manifest, manifestBounds, writeManifestList } from "../files/manifest-list.ts";
import {
  type Commit,
  marksPrefix,
  numberProperty,
  offsetsPrefix,
  type Properties,
  refOf,
  type Schema,
  type Snapshot,
  type SnapshotId,
  schemaCommit,
  unchangedRefs,
} from "../format/index.ts";
import type { LiveFile } from "./live-files.ts";
import { manifestEntriesMax, type TableView } from "./table-view.ts";

export interface Change {
  /** Whether the table has the same rows afterwards. */
  readonly isRewrite: boolean;
  /** New data files and the manifests that list them. Every attempt of a commit has the same. */
  readonly files: readonly ContentFile[];
  readonly manifests: readonly NewManifest[];
  /** New delete files, which were written for this attempt. */
  readonly deletes: readonly ContentFile[];
  readonly removed: readonly LiveFile[];
  /** Whether all files of the parent are removed without being listed, because some of its manifests are missing. */
  readonly isRebuild?: boolean;
  readonly summary?: Properties;
  readonly properties?: Properties;
  /** The schema of the new files, if it is not the table's yet. */
  readonly schema?: Schema;
}

export const engineName = "blumfeld";

/**
 * Writes the manifests and the manifest list of a snapshot with this change. Returns its commit, and in `written` the
 * files that are of no use if that fails.
 */
export async function nextSnapshot(
  view: TableView,
  id: SnapshotId,
  change: Change,
): Promise<{ commit: Commit; written: string[] }> {
  const { head, metadata, use } = view;
  const sequence = metadata["last-sequence-number"] + 1;
  const { kept, rewritten } = change.isRebuild
    ? { kept: [], rewritten: [] }
    : await carryOver(view, id, change.removed);
  const writtenNow = [...(await view.writeManifestsFor(change.deletes)), ...rewritten];
  const snapshot: Snapshot = {
    "snapshot-id": id,
    "parent-snapshot-id": head?.["snapshot-id"],
    "sequence-number": sequence,
    "timestamp-ms": Math.max(Math.floor(view.ports.clock.wallMs()), metadata["last-updated-ms"]),
    "manifest-list": view.newLocation("metadata", "-list.avro"),
    "schema-id": change.schema?.["schema-id"] ?? metadata["current-schema-id"],
    summary: summaryOf(change.isRebuild ? undefined : head, change),
  };
  const added = [...change.manifests, ...writtenNow].map((manifest) => ({
    ...manifest,
    sequence_number: sequence,
    min_sequence_number: Math.min(manifest.min_sequence_number, sequence),
    added_snapshot_id: id,
  }));
  await writeManifestList(view.store, snapshot, [...added, ...kept]);
  const schemaChange = change.schema && schemaCommit(metadata, change.schema);
  const commit: Commit = {
    requirements: [...unchangedRefs(metadata, [use.branch]), ...(schemaChange?.requirements ?? [])],
    updates: [
      ...(schemaChange?.updates ?? []),
      { action: "add-snapshot", snapshot },
      {
        ...refOf(metadata, use.branch),
        action: "set-snapshot-ref",
        "ref-name": use.branch,
        type: "branch",
        "snapshot-id": id,
      },
      ...(change.properties === undefined ? [] : [{ action: "set-properties", updates: change.properties } as const]),
    ],
  };
  return {
    commit,
    written: [
      snapshot["manifest-list"],
      ...writtenNow.map((one) => one.manifest_path),
      ...change.deletes.map((one) => one.file_path),
    ],
  };
}

/**
 * Takes the parent's manifests into the next snapshot. It rewrites those that list a removed file, and the small ones
 * if there are too many, and keeps the others.
 */
async function carryOver(view: TableView, id: SnapshotId, removed: readonly LiveFile[]) {
  const fileCount = (manifest: Manifest): number => manifest.added_files_count + manifest.existing_files_count;
  // A manifest that only records removed files has done its job, and is dropped.
  const manifests = (await view.manifests()).filter((manifest) => fileCount(manifest) !== 0);
  const small = manifests.filter((manifest) => fileCount(manifest) < manifestEntriesMax / 2);
  const isMerging =
    view.properties["commit.manifest-merge.enabled"] !== "false" &&
    small.length >= numberProperty(view.properties, "commit.manifest.min-count-to-merge", 100);
  const replaced = new Set([
    ...removed.map((file) => file.manifest),
    ...(isMerging ? small : []).map((one) => one.manifest_path),
  ]);
  const gone = new Set(removed.map((file) => file.file_path));
  const rewritten: NewManifest[] = [];
  const entries: Entry[] = [];
  const outdated = manifests.filter((one) => replaced.has(one.manifest_path));
  for await (const ofManifest of readAhead(outdated, (manifest) => readManifest(view, manifest), manifestBounds)) {
    for (const entry of ofManifest)
      entries.push(
        gone.has(entry.data_file.file_path)
          ? { ...entry, status: statuses.deleted, snapshot_id: id }
          : { ...entry, status: statuses.existing },
      );
    if (entries.length >= manifestEntriesMax) rewritten.push(...(await view.writeManifests(entries.splice(0))));
  }
  rewritten.push(...(await view.writeManifests(entries)));
  return { rewritten, kept: manifests.filter((one) => !replaced.has(one.manifest_path)) };
}

const rowsOf = (content: number) => (file: ContentFile) => (file.content === content ? file.record_count : 0);
/**
 * The counters of a snapshot's summary: the name, the word that Iceberg uses for a decrease, and what a file counts.
 */
const measures: readonly (readonly [name: string, removal: string, of: (file: ContentFile) => number])[] = [
  ["data-files", "deleted", ({ content }) => Number(content === contents.rows)],
  ["records", "deleted", rowsOf(contents.rows)],
  ["delete-files", "removed", ({ content }) => Number(content !== contents.rows)],
  ["position-deletes", "removed", rowsOf(contents.positionDeletes)],
  ["equality-deletes", "removed", rowsOf(contents.equalityDeletes)],
  ["files-size", "removed", (file) => file.file_size_in_bytes],
];

/** Iceberg's name for what a snapshot does. "replace" means that files were rewritten and the rows are the same. */
function operationOf({ deletes, files, isRebuild, isRewrite, removed }: Change): string {
  if (isRewrite) return "replace";
  if (deletes.length + removed.length === 0 && !isRebuild) return "append";
  return files.length > 0 ? "overwrite" : "delete";
}

/**
 * Returns a snapshot's summary: its operation, what it adds and removes, and the totals. A rewrite, which is a
 * compaction or a change of column types, adds no rows. So it copies from its parent the writers' offsets and marks
 * (the further state that they commit).
 */
function summaryOf(parent: Snapshot | undefined, change: Change): Properties {
  const { deletes, files, isRewrite, removed, summary } = change;
  const computed: Record<string, string> = {
    operation: operationOf(change),
    "engine-name": engineName,
  };
  for (const [name, removalWord, amountOf] of measures) {
    const added = sum([...files, ...deletes], (file) => amountOf(file));
    const subtracted = sum(removed, (file) => amountOf(file));
    if (added > 0) computed[`added-${name}`] = String(added);
    if (subtracted > 0) computed[`${removalWord}-${name}`] = String(subtracted);
    const total = (parent === undefined ? 0 : Number(parent.summary?.[`total-${name}`])) + added - subtracted;
    // If the parent has no such total, this is NaN, and the snapshot has none either.
    if (total >= 0) computed[`total-${name}`] = String(total);
  }
  const inherited = Object.entries(parent?.summary ?? {}).filter(
    ([name]) => isRewrite && (name.startsWith(offsetsPrefix) || name.startsWith(marksPrefix)),
  );
  return { ...computed, ...Object.fromEntries(inherited), ...summary };
}
