// The state stores on disk that hold the key indexes. They outlast their tasks, so that a restart reads no table again.
import { readdirSync, rmSync } from "node:fs";
import { join, sep } from "node:path";
import { mebibyte } from "@blumfeld/core/base";
import { dayMs } from "@blumfeld/core/java";
import { FileDisk } from "@blumfeld/host/disk";
import { temporaryDirectory } from "@blumfeld/host/process";
import { BlockCache, MemtableRoom, openDiskStore, StateDamagedError, type StateStore } from "@blumfeld/state";

export interface IndexStore {
  readonly store: StateStore;
  /** Closes the store. Pass false after a failure that may have come from the store, to delete it too. */
  close(isTrusted: boolean): Promise<void>;
}

const unusedMsMax = 7 * dayMs;
const holderSilentMs = 60_000;
/** The search for unused stores skips these, so that opening hundreds does not look at each again and again. */
const openPaths = new Set<string>();
/** All indexes of a process share their memory. */
let shared: { readonly disk: FileDisk; readonly cache: BlockCache; readonly memtableBytes: MemtableRoom } | undefined;

/**
 * Opens the first of the stores `NAME0`, `NAME1` and so on that nobody has locked, and removes those that were not used
 * for a week. Without `folder`, they are in the temporary directory. The returned `close(false)` also deletes the
 * store, for when a failure may have come from it.
 */
export function openIndexStore(folder: string | null, name: string): IndexStore {
  shared ??= {
    disk: new FileDisk(),
    cache: new BlockCache(16 * mebibyte),
    memtableBytes: new MemtableRoom(32 * mebibyte),
  };
  const { disk } = shared;
  const root = join(folder ?? temporaryDirectory(), `blumfeld-lake-keys-${process.getuid?.() ?? 0}`);
  disk.makeDirectory(root);
  disk.makePrivate(root);
  const lockOf = (path: string) => disk.lock(`${path}.lock`, holderSilentMs);
  const remove = (path: string): void => rmSync(path, { recursive: true, force: true });
  for (const entry of readdirSync(root)) {
    if (entry.endsWith(".lock")) continue;
    const path = `${root}${sep}${entry}`;
    if (openPaths.has(path)) continue;
    const status = disk.status(path);
    const isUnused = status?.isDirectory === true && status.modifiedMs < Date.now() - unusedMsMax;
    const lock = isUnused ? lockOf(path) : null;
    if (lock === null) continue;
    remove(path);
    lock.release();
  }
  // A task that was replaced may still have the first folder.
  for (let number = 0; ; number++) {
    const path = join(root, `${name}${number}`);
    const lock = lockOf(path);
    if (lock === null) continue;
    try {
      const store = openOrRebuild(path);
      openPaths.add(path);
      const release = (isTrusted: boolean): void => {
        openPaths.delete(path);
        if (!isTrusted) remove(path);
        lock.release();
      };
      return { store, close: (isTrusted) => store.close().finally(() => release(isTrusted)) };
    } catch (error) {
      lock.release();
      throw error;
    }
  }
}

/** Opens a store. A damaged one is emptied, because it is only a cache. */
function openOrRebuild(path: string): StateStore {
  try {
    return openDiskStore(path, shared);
  } catch (error) {
    if (!(error instanceof StateDamagedError)) throw error;
    return openDiskStore(path, { ...shared, isRebuilt: true });
  }
}
