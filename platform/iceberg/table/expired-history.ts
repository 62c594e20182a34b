// Follows a branch's history beyond its expired snapshots, in the table's earlier metadata files. Without that, a
// rollback whose snapshots another engine has expired would look as if the table still had the writer's last commit.
import { rareBranch } from "@blumfeld/core/base";
import {
  type LoadedTable,
  parseMetadataFile,
  readMetadata,
  type Snapshot,
  type Store,
  snapshotOf,
  type TableMetadata,
} from "../format/index.ts";

/**
 * Follows the parents of `snapshot` through the earlier metadata files. Returns the newest ancestor that `isWanted`, or
 * else the oldest that the files still have.
 */
export async function expiredAncestor(
  { metadata, store }: LoadedTable,
  snapshot: Snapshot,
  isWanted: (ancestor: Snapshot) => boolean,
): Promise<Snapshot> {
  let oldest = snapshot;
  for (const { "metadata-file": location } of metadata["metadata-log"].toReversed()) {
    const earlier = await metadataAt(store, location);
    if (earlier === null) continue;
    // The count of steps keeps damaged metadata from making an endless loop.
    for (let steps = earlier.snapshots.length; steps > 0 && !isWanted(oldest); steps--) {
      const parent = snapshotOf(earlier, oldest["parent-snapshot-id"] ?? undefined);
      if (parent === undefined) break;
      rareBranch("sim-lake", "an expired snapshot is read from an earlier metadata file");
      oldest = parent;
    }
    if (isWanted(oldest)) break;
  }
  return oldest;
}

/** Reads an earlier metadata file. Null if it was removed. Rejects if it exists and cannot be read. */
async function metadataAt(store: Store, location: string): Promise<TableMetadata | null> {
  try {
    return readMetadata(parseMetadataFile(location, await store.read(location)));
  } catch (error) {
    // A store has no special error for a missing file. So the file's name is listed, and the error is thrown if that
    // finds anything.
    const cut = location.lastIndexOf("/");
    for await (const _ of store.list(location.slice(0, cut), location.slice(cut + 1))) throw error;
    return null;
  }
}
