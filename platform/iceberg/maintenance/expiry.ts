// Removes an Iceberg table's old snapshots, and the files that no snapshot has. A snapshot names a manifest list, that
// names manifests, and these name the data files and delete files.

import { readAhead, sideBySide } from "@blumfeld/core/base";
import { dayMs } from "@blumfeld/core/java";
import { type Manifest, manifestBounds, readManifestList } from "../files/manifest-list.ts";
import {
  historyOf,
  numberProperty,
  type Properties,
  removalBounds,
  type Snapshot,
  sequenceOf,
  type TableMetadata,
  unchangedRefs,
} from "../format/index.ts";
import { beganWithWriter } from "../table/progress.ts";
import { engineName } from "../table/snapshot.ts";
import type { Table } from "../table/table.ts";
import type { TableView } from "../table/table-view.ts";

const expiredAtOnceMax = 1000;
/**
 * A file that no snapshot has counts as an orphan at this age. A writer gives up uncommitted files after a third of
 * that time, so none is still needed.
 */
const orphanAgeMs = 3 * dayMs;

export const snapshotAgeMsMax = (properties: Properties): number =>
  numberProperty(properties, "history.expire.max-snapshot-age-ms", 5 * dayMs);

/** Every commit reads and writes all snapshots, so only a limit on their number bounds its work. */
export const snapshotsMaxProperty = "blumfeld.snapshots-max";
/** The most snapshots that the table keeps. Without the property, there is no limit. */
export const snapshotsMax = (properties: Properties): number =>
  numberProperty(properties, snapshotsMaxProperty, Number.MAX_SAFE_INTEGER);

/** The sink and SQL give this to the tables that they create. */
export const expiryProperty = "blumfeld.expire-snapshots";

/**
 * Whether the writer may expire snapshots. `expiryProperty` decides if it is set. Otherwise it may if the table is one
 * of ours, or if the writer's settings or a limit on snapshots ask for expiry. `use.properties` are the writer's
 * overrides of the table's properties, and `isAsked` says that its user has turned maintenance on explicitly.
 */
export function mayExpire({ metadata: { properties }, use }: TableView, isAsked = false): boolean {
  const explicit = use.properties[expiryProperty] ?? properties[expiryProperty];
  if (explicit !== undefined) return explicit.toLowerCase() === "true";
  const hasRules = Object.keys(use.properties).some((name) => name.startsWith("history.expire."));
  return isAsked || hasRules || snapshotsMaxProperty in { ...properties, ...use.properties } || isOwnTable(properties);
}

/**
 * Whether Blumfeld has created the table. Older releases did not set `expiryProperty`, so this goes by two other signs:
 * a writer of ours has made the first commit, and the table has a property that all of ours get.
 */
export const isOwnTable = (properties: Properties): boolean =>
  beganWithWriter(properties) && properties["write.metadata.delete-after-commit.enabled"] === "true";

/** The snapshots that are too old or too many, and that no tag or branch keeps. */
export function expiredSnapshots(metadata: TableMetadata, properties: Properties, nowMs: number): Snapshot[] {
  const isYoung = (snapshot: Snapshot, ageMs: number): boolean => snapshot["timestamp-ms"] >= nowMs - ageMs;
  const newest = metadata.snapshots.toSorted((one, other) => sequenceOf(other) - sequenceOf(one));
  // The table's own limits on number and age decide first. Each tag and branch then keeps its head, and a branch also
  // as many ancestors as its own rules ask for.
  const kept = new Set(
    newest.slice(0, snapshotsMax(properties)).filter((snapshot) => isYoung(snapshot, snapshotAgeMsMax(properties))),
  );
  for (const [name, ref] of Object.entries(metadata.refs)) {
    const countMin =
      ref["min-snapshots-to-keep"] ?? numberProperty(properties, "history.expire.min-snapshots-to-keep", 1);
    const ageMs = ref["max-snapshot-age-ms"] ?? null;
    for (const [at, snapshot] of historyOf(metadata, name).entries()) {
      const isHead = at === 0;
      const isRecent = at < countMin || (ageMs !== null && isYoung(snapshot, ageMs));
      if (isHead || (ref.type === "branch" && isRecent)) kept.add(snapshot);
    }
  }
  return metadata.snapshots.filter((snapshot) => !kept.has(snapshot)).slice(0, expiredAtOnceMax);
}

/** The manifests of these snapshots, by their locations. */
async function manifestsOf(
  view: TableView,
  snapshots: readonly Snapshot[],
  signal: AbortSignal,
): Promise<Map<string, Manifest>> {
  const found = new Map<string, Manifest>();
  for await (const list of readAhead(snapshots, (snapshot) => readManifestList(view.store, snapshot))) {
    signal.throwIfAborted();
    for (const manifest of list) found.set(manifest.manifest_path, manifest);
  }
  return found;
}

/** The locations of these snapshots' manifest lists, of these manifests, and of their files. */
async function locationsOf(
  view: TableView,
  snapshots: readonly Snapshot[],
  manifests: Iterable<Manifest>,
  signal: AbortSignal,
): Promise<Set<string>> {
  const found = new Set(snapshots.map((snapshot) => snapshot["manifest-list"]));
  const read = async (manifest: Manifest) => ({ manifest, files: await view.filesIn(manifest) });
  for await (const { files, manifest } of readAhead(manifests, read, manifestBounds)) {
    signal.throwIfAborted();
    found.add(manifest.manifest_path);
    for (const file of files.all) found.add(file.file_path);
  }
  return found;
}

/** The files that only the expired snapshots have. The work depends on their changes, and not on the table's size. */
async function unusedFiles(
  view: TableView,
  expired: readonly Snapshot[],
  kept: readonly Snapshot[],
  signal: AbortSignal,
): Promise<Set<string>> {
  const neededManifests = await manifestsOf(view, kept, signal);
  const ofExpired = await manifestsOf(view, expired, signal);
  const unusedManifests = [...ofExpired.values()].filter((one) => !neededManifests.has(one.manifest_path));
  const unused = await locationsOf(view, expired, unusedManifests, signal);
  for (const snapshot of kept) unused.delete(snapshot["manifest-list"]);
  for await (const { locations } of readAhead(neededManifests.values(), (one) => view.filesIn(one), manifestBounds)) {
    signal.throwIfAborted();
    // The files that are still needed are taken out of `unused`. Going through the smaller set finds the same ones
    // faster.
    const smaller = locations.size < unused.size ? locations : unused;
    for (const location of smaller) if (locations.has(location)) unused.delete(location);
  }
  return unused;
}

/**
 * Removes old snapshots from the table, and then the files that only they had. Resolves with whether more snapshots are
 * waiting to expire.
 */
export async function expireSnapshots(table: Table, signal: AbortSignal): Promise<boolean> {
  let expired: readonly Snapshot[] = [];
  const view = await table.update(({ metadata, ports, properties }) => {
    expired = expiredSnapshots(metadata, properties, ports.clock.wallMs());
    // Some catalogs take only one id in an update.
    const updates = expired.map(
      (snapshot) => ({ action: "remove-snapshots", "snapshot-ids": [snapshot["snapshot-id"]] }) as const,
    );
    return updates.length === 0 ? null : { requirements: unchangedRefs(metadata, Object.keys(metadata.refs)), updates };
  });
  if (expired.length === 0) return false;
  const { snapshots } = view.metadata;
  const remainingIds = new Set(snapshots.map((snapshot) => snapshot["snapshot-id"]));
  const lastExpiredSequence = Math.max(...expired.map(sequenceOf));
  // To find the files that are still needed, a snapshot need not be read if we wrote it after the expired ones and its
  // parent is kept. It has only its parent's files and new ones. That saves reading thousands of them.
  const addsOnlyNew = (snapshot: Snapshot): boolean =>
    sequenceOf(snapshot) > lastExpiredSequence &&
    remainingIds.has(snapshot["parent-snapshot-id"] ?? -1) &&
    snapshot.summary?.["engine-name"] === engineName;
  const snapshotsToRead = snapshots.filter((snapshot) => !addsOnlyNew(snapshot));
  await view.discard(await unusedFiles(view, expired, snapshotsToRead, signal));
  return expired.length === expiredAtOnceMax;
}

/** Removes the old files of this writer that no snapshot has, such as those of a killed task. */
export async function removeOrphans(table: Table, signal: AbortSignal): Promise<void> {
  const beforeMs = table.view.ports.clock.wallMs() - orphanAgeMs;
  // An update that changes nothing serves to load the table, because it is queued with the writer's commits. A plain
  // `load` could overlap with one, and then replace the writer's view with an older one.
  const view = await table.update(() => null);
  const nameOf = (location: string): string => location.slice(location.lastIndexOf("/") + 1);
  const { snapshots } = view.metadata;
  const manifests = await manifestsOf(view, snapshots, signal);
  // Only names are compared, because one file has several locations, such as s3://… and s3a://….
  const locations = await locationsOf(view, snapshots, manifests.values(), signal);
  const needed = new Set([...locations].map(nameOf));
  const removeIfOrphan = async (location: string): Promise<void> => {
    signal.throwIfAborted();
    // A file's name has the time of its making after the writer's prefix. A young file may belong to a commit in
    // progress.
    const madeMs = Number.parseInt(nameOf(location).slice(view.filePrefix.length), 10);
    if (madeMs < beforeMs && !needed.has(nameOf(location))) await view.store.remove(location);
  };
  for (const kind of ["data", "metadata"] as const)
    await sideBySide(view.store.list(view.folder(kind), view.filePrefix), removeIfOrphan, removalBounds);
}
