// Removes old snapshots, and the files that no snapshot has.

import { dayMs } from "@blumfeld/core/java";
import { readManifestList } from "../files/manifest-list.ts";
import {
  historyOf,
  numberProperty,
  type Properties,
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
/** A writer gives up files that it could not commit within a third of this. */
const orphanAgeMs = 3 * dayMs;

export const snapshotAgeMsMax = (properties: Properties): number =>
  numberProperty(properties, "history.expire.max-snapshot-age-ms", 5 * dayMs);

/** Every commit reads and writes all snapshots, so only a limit on their number bounds its work. */
export const snapshotsMaxProperty = "blumfeld.snapshots-max";
export const snapshotsMax = (properties: Properties): number =>
  numberProperty(properties, snapshotsMaxProperty, Number.MAX_SAFE_INTEGER);

/** The sink and SQL give this to the tables that they create. */
export const expiryProperty = "blumfeld.expire-snapshots";

/** Whether the table is one of ours, or its owner or the writer's settings ask for expiry. */
export function mayExpire({ metadata: { properties }, use }: TableView, isAsked = false): boolean {
  const said = use.properties[expiryProperty] ?? properties[expiryProperty];
  if (said !== undefined) return said.toLowerCase() === "true";
  const hasRules = Object.keys(use.properties).some((name) => name.startsWith("history.expire."));
  return isAsked || hasRules || snapshotsMaxProperty in { ...properties, ...use.properties } || isOwnTable(properties);
}

/** Our tables from before `expiryProperty` are known by their first commit, and by a property that all of them got. */
export const isOwnTable = (properties: Properties): boolean =>
  beganWithWriter(properties) && properties["write.metadata.delete-after-commit.enabled"] === "true";

/** The snapshots that are too old or too many, and that no tag or branch keeps. */
export function expiredSnapshots(metadata: TableMetadata, properties: Properties, nowMs: number): Snapshot[] {
  const isYoung = (snapshot: Snapshot, ageMs: number): boolean => snapshot["timestamp-ms"] >= nowMs - ageMs;
  const newest = metadata.snapshots.toSorted((one, other) => sequenceOf(other) - sequenceOf(one));
  const kept = new Set(
    newest.slice(0, snapshotsMax(properties)).filter((snapshot) => isYoung(snapshot, snapshotAgeMsMax(properties))),
  );
  for (const [name, ref] of Object.entries(metadata.refs)) {
    const countMin =
      ref["min-snapshots-to-keep"] ?? numberProperty(properties, "history.expire.min-snapshots-to-keep", 1);
    const ageMs = ref["max-snapshot-age-ms"] ?? null;
    for (const [at, snapshot] of historyOf(metadata, name).entries())
      if (at === 0 || (ref.type === "branch" && (at < countMin || (ageMs !== null && isYoung(snapshot, ageMs)))))
        kept.add(snapshot);
  }
  return metadata.snapshots.filter((snapshot) => !kept.has(snapshot)).slice(0, expiredAtOnceMax);
}

/** The locations of all files of these snapshots, without those in `known` and in the manifests there. */
async function filesOf(
  view: TableView,
  snapshots: readonly Snapshot[],
  signal: AbortSignal,
  known: ReadonlySet<string> = new Set(),
): Promise<Set<string>> {
  const found = new Set<string>();
  const isSeen = (location: string): boolean => known.has(location) || found.has(location);
  for (const snapshot of snapshots) {
    if (isSeen(snapshot["manifest-list"])) continue;
    found.add(snapshot["manifest-list"]);
    signal.throwIfAborted();
    for (const manifest of await readManifestList(view.store, snapshot)) {
      if (isSeen(manifest.manifest_path)) continue;
      found.add(manifest.manifest_path);
      for (const file of await view.filesIn(manifest)) if (!known.has(file.file_path)) found.add(file.file_path);
    }
  }
  return found;
}

/** Resolves with whether more snapshots are waiting to expire. */
export async function expireSnapshots(table: Table, signal: AbortSignal): Promise<boolean> {
  let expired: readonly Snapshot[] = [];
  const view = await table.update(({ metadata, ports, properties }) => {
    expired = expiredSnapshots(metadata, properties, ports.clock.wallMs());
    // Some catalogs take only one id in an update.
    const updates = expired.map(
      (one) => ({ action: "remove-snapshots", "snapshot-ids": [one["snapshot-id"]] }) as const,
    );
    return updates.length === 0 ? null : { requirements: unchangedRefs(metadata, Object.keys(metadata.refs)), updates };
  });
  if (expired.length === 0) return false;
  const { snapshots } = view.metadata;
  const ids = new Set(snapshots.map((one) => one["snapshot-id"]));
  const newest = Math.max(...expired.map(sequenceOf));
  // A later snapshot of ours has only its parent's files and new ones. So thousands of them need not be read.
  const addsOnlyNew = (one: Snapshot): boolean =>
    sequenceOf(one) > newest && ids.has(one["parent-snapshot-id"] ?? -1) && one.summary?.["engine-name"] === engineName;
  const needed = await filesOf(
    view,
    snapshots.filter((one) => !addsOnlyNew(one)),
    signal,
  );
  await view.discard(await filesOf(view, expired, signal, needed));
  return expired.length === expiredAtOnceMax;
}

/** Removes the old files of this writer that no snapshot has, such as those of a killed task. */
export async function removeOrphans(table: Table, signal: AbortSignal): Promise<void> {
  const beforeMs = table.view.ports.clock.wallMs() - orphanAgeMs;
  // This waits for its turn among the commits. A slow `load` could replace the writer's view with an older one.
  const view = await table.update(() => null);
  const nameOf = (location: string): string => location.slice(location.lastIndexOf("/") + 1);
  // Only names are compared, because one file has several locations, such as s3://… and s3a://….
  const needed = new Set([...(await filesOf(view, view.metadata.snapshots, signal))].map(nameOf));
  for (const kind of ["data", "metadata"] as const)
    for await (const location of view.store.list(view.folder(kind), view.filePrefix)) {
      signal.throwIfAborted();
      const madeMs = Number.parseInt(nameOf(location).slice(view.filePrefix.length), 10);
      if (madeMs < beforeMs && !needed.has(nameOf(location))) await view.store.remove(location);
    }
}
