// Finds out what has changed since this browser was last here. For this, the browser stores a picture of the cluster's names and settings for each day. That
// needs no special right and works with any cluster.
import type { ChangeRow, Changes, Picture } from "../../contract/index.ts";
import { get, post } from "./api.ts";

const database = "blumfeld-pictures";
const keptMax = 30;

/**
 * Opens the browser's database. It stores which topics, groups and settings the cluster had on earlier days. This is too much for `localStorage`. If the
 * browser refuses to open the database, only the changes that the service itself remembers are known.
 */
function open(): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(database, 1);
    request.onupgradeneeded = () => request.result.createObjectStore("pictures");
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function done<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

const dayOf = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

async function store(mode: IDBTransactionMode): Promise<IDBObjectStore> {
  return (await open()).transaction("pictures", mode).objectStore("pictures");
}

/**
 * The keys of the stored pictures of the cluster, the oldest first. A picture contains the names and settings that the cluster had on one day, and its key ends
 * with that day.
 */
async function keysOf(clusterId: string): Promise<string[]> {
  const range = IDBKeyRange.bound(`${clusterId} `, `${clusterId} ~`);
  return (await done((await store("readonly")).getAllKeys(range))) as string[];
}

/**
 * Returns the picture of the cluster (its names and settings on one day) with which the page compares the present state: the last one from before `sinceMs` or,
 * if `sinceMs` is null, from before today. If there is none, returns the oldest picture. Returns null if the browser has no pictures, or refuses access to its
 * database, as in private windows.
 */
async function pictureBefore(clusterId: string, sinceMs: number | null): Promise<Picture | null> {
  try {
    const keys = await keysOf(clusterId);
    const isBefore = ({ atMs }: Picture): boolean =>
      sinceMs === null ? dayOf(atMs) < dayOf(Date.now()) : atMs <= sinceMs;
    for (const key of [...keys].reverse()) {
      const picture = (await done((await store("readonly")).get(key))) as Picture;
      if (isBefore(picture) || key === keys[0]) return picture;
    }
  } catch {
    // If the browser's database fails, only the changes since the service was started are known.
  }
  return null;
}

/**
 * Stores the cluster's names and settings in the browser at the first visit of each day. Later visits on that day do not replace them. So a later comparison
 * with that day also shows what was changed after the first visit.
 */
async function keepToday(clusterId: string, signal: AbortSignal): Promise<void> {
  try {
    const keys = await keysOf(clusterId);
    const today = `${clusterId} ${dayOf(Date.now())}`;
    if (keys.includes(today)) return;
    const picture = await get("api/picture", {}, signal);
    const pictures = await store("readwrite");
    await done(pictures.put(picture, today));
    for (const old of keys.slice(0, Math.max(0, keys.length + 1 - keptMax))) pictures.delete(old);
  } catch {
    // If the cluster's present names and settings cannot be stored in the browser now, this is tried again the next time somebody looks at the changes.
  }
}

export interface ChangesSince extends Changes {
  /**
   * True if this browser has not stored an earlier state of the cluster. Then there is nothing to compare with, and only the changes that the service has
   * noticed itself are known.
   */
  readonly isFirstVisit: boolean;
}

/**
 * The last comparison of the cluster with a picture: the names and settings that the cluster had at an earlier time, as this browser has stored them. A picture
 * may be large, so it is sent to the service only once. Later changes come from the service, which notices them itself.
 */
let compared: { readonly picture: Picture; readonly answer: Changes } | null = null;

/** Returns the changes since the time `since`. If it is null: since the last day before today on which the changes were viewed in this browser. */
export async function changesSince(
  clusterId: string,
  since: number | null,
  signal: AbortSignal,
): Promise<ChangesSince> {
  const old = await pictureBefore(clusterId, since);
  void keepToday(clusterId, signal);
  if (old === null) return { ...(await get("api/changes", { since: since ?? 0 }, signal)), isFirstVisit: true };
  if (compared?.picture.atMs !== old.atMs || compared.picture.clusterId !== old.clusterId)
    compared = { picture: old, answer: await post("api/changes", old, signal) };
  const { answer } = compared;
  const seen = await get("api/changes", { since: old.atMs }, signal);
  if (seen.sinceMs > answer.atMs) {
    // The console's service was restarted after it had compared the cluster with the earlier state that this browser has stored. It may have missed changes
    // since then, so let it compare them again.
    compared = null;
    return changesSince(clusterId, since, signal);
  }
  // `seen` has the changes that the service has noticed, with their times. `answer` has the differences between the cluster and the earlier state that this
  // browser has stored. A change that is in both is shown only once, with its time.
  const keyOf = (row: ChangeRow): string => `${row.about.kind} ${row.about.name} ${row.what} ${row.field} ${row.to}`;
  const timed = new Map(seen.changes.map((row) => [keyOf(row), row]));
  const later = seen.changes.filter(({ atMs }) => atMs !== null && atMs > answer.atMs);
  const changes = [...later, ...answer.changes.map((row) => timed.get(keyOf(row)) ?? row)];
  return { ...answer, changes: [...new Set(changes)], isFirstVisit: false };
}
