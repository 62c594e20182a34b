// Replaces segments by the cleaned segment that was made from them. A crash at any step leaves either the old segments or the cleaned one:
//
//   1. The files of the cleaned segment are written with the suffix `.cleaned`, and synced.
//      After a crash, the next start removes them.
//   2. They are renamed to `.swap`, the one with the batches first, and the folder is synced.
//      After a crash, the next start removes them if one still has the suffix `.cleaned`. Otherwise it completes the swap.
//   3. The old segments are renamed to `.deleted`, and the folder is synced.
//      After a crash, the next start removes the old segments and the suffix `.swap`.
//   4. The suffix `.swap` is removed, and the folder is synced.
//
// The sync between 3 and 4 is needed if there are several old segments: without it, a crash could leave the cleaned segment under its final name beside an old
// one with the same offsets. It is also needed if the cleaned segment is empty, because that one has no indexes that would replace the old ones.
import { assert, DiskError } from "../../base/index.ts";
import { fileSuffix } from "../files/file-names.ts";
import type { LogState } from "../log-state.ts";
import type { Segment } from "../segment/segment.ts";
import { noteFailure } from "./pending-writes.ts";

/**
 * Replaces the segments `originals` by their compacted copy `cleaned`, which must be written, closed and synced. If this function rejects with DiskError, the
 * old segments are still in use, or the directory is offline. It rejects with the error of `checkStill` if the log has changed while it waited for the device.
 */
export async function swapSegments(
  state: LogState,
  cleaned: Segment,
  originals: readonly Segment[],
  checkStill: () => void,
): Promise<void> {
  try {
    cleaned.changeSuffix(fileSuffix.swap);
    await syncFolder(state);
    checkStill();
  } catch (error) {
    // The log's folder may have been renamed during the compaction. The segments in the log then have the new path, but `cleaned` is not in the log yet. Give
    // it the new path here, so that its files can be removed.
    cleaned.moveTo(state.folder);
    discardSegment(state, cleaned);
    throw error;
  }
  try {
    await finishSwap(state, cleaned, originals);
  } catch (error) {
    throw halfSwapped(state, error);
  }
}

/** Like `swapSegments`, for one segment, and without letting other work run in between. */
export function swapSegmentNow(state: LogState, replacement: Segment, original: Segment): void {
  const { disk } = state.environment;
  // With the index -1, the last segment would be replaced.
  assert(state.segments.includes(original), "only a segment of the log is replaced");
  assert(replacement.baseOffset === original.baseOffset, "a repaired segment begins where the damaged one did");
  try {
    replacement.changeSuffix(fileSuffix.swap);
    disk.syncDirectory(state.folder);
    state.segments = state.segments.with(state.segments.indexOf(original), replacement);
    const paths = original.renameDeleted();
    disk.syncDirectory(state.folder);
    replacement.changeSuffix("");
    disk.syncDirectory(state.folder);
    replacement.indexes.close();
    // The old file may have been removed, but its descriptor must still be closed.
    state.removeAfterDelay([...new Set([original.pathOf(fileSuffix.log), ...paths])], [original]);
  } catch (error) {
    throw halfSwapped(state, error);
  }
}

/** The old segments are only partly replaced, so the directory goes offline, even if the device is only full. The next start completes the replacement. */
export function halfSwapped(state: LogState, error: unknown): unknown {
  if (!(error instanceof DiskError)) return error;
  noteFailure(state, error);
  if (!state.isOffline) {
    state.isOffline = true;
    state.environment.onStorageFailure(state.directory, error);
  }
  return error;
}

async function finishSwap(state: LogState, cleaned: Segment, originals: readonly Segment[]): Promise<void> {
  const first = state.segments.indexOf(originals[0]!);
  state.segments = state.segments.toSpliced(first, originals.length, cleaned);
  const { folder } = state;
  const paths: string[] = [];
  for (const original of originals) {
    paths.push(...original.renameDeleted());
    const snapshot = original.baseOffset === cleaned.baseOffset ? -1 : state.snapshots.indexOf(original.baseOffset);
    if (snapshot >= 0) paths.push(state.renameSnapshotDeleted(state.snapshots.splice(snapshot, 1)[0]!));
  }
  if (originals.length > 1 || cleaned.sizeBytes === 0) await syncFolder(state);
  // If retention has deleted the cleaned segment while the folder was synced, there is nothing to rename.
  if (state.segments.includes(cleaned) && isThere(state)) cleaned.changeSuffix("");
  await syncFolder(state);
  const isMoved = state.folder !== folder;
  state.removeAfterDelay(isMoved ? paths.map((path) => state.folder + path.slice(folder.length)) : paths, originals);
}

/** Syncs the folder on the thread pool, so that a slow device does not block the event loop. */
async function syncFolder(state: LogState): Promise<void> {
  const { folder } = state;
  try {
    await state.environment.disk.syncDirectoryAsync(folder);
  } catch (error) {
    // If the folder was renamed while it was being opened, it is synced at its new path. If it was removed, there is nothing to sync.
    if (state.folder !== folder) return syncFolder(state);
    if (isThere(state)) throw error;
  }
}

function isThere({ environment, folder }: LogState): boolean {
  return environment.disk.status(folder) !== null;
}

/** Removes the files of a segment that is not needed any more. */
export function discardSegment(state: LogState, cleaned: Segment): void {
  const { disk } = state.environment;
  try {
    const paths = cleaned.filePaths();
    cleaned.release();
    cleaned.indexes.forget();
    for (const path of paths) disk.removeFile(path);
  } catch (error) {
    // A DiskError is ignored here, because the next start removes the remaining files.
    if (!(error instanceof DiskError)) throw error;
  }
}
