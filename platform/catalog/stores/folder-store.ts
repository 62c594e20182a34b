// Tables in a folder. No reader looks for a file before a commit names it, so a file can be written under its final
// name.
import { dirname } from "node:path";
import { assert, type Disk } from "@blumfeld/core/base";
import type { Store } from "@blumfeld/iceberg/format";
import { localPath } from "./locations.ts";

function pathOf(location: string): string {
  const path = localPath(location);
  assert(path !== null, "only locations on this machine reach the store of folders");
  return path;
}

/**
 * The store for files on this machine's disk. A finished file is synced together with its folder. With a `draftSuffix`,
 * it is written under a temporary name and renamed at the end, so that it appears whole.
 */
export function folderStore(disk: Disk, readBytesMax: number): Store {
  /** Creates a folder and those above it, and makes each durable. */
  const makeFolder = async (path: string): Promise<void> => {
    if (disk.status(path) !== null) return;
    // A drive that does not exist is its own parent.
    if (dirname(path) !== path) await makeFolder(dirname(path));
    disk.makeDirectory(path);
    await disk.syncDirectoryAsync(dirname(path));
  };
  const store: Store = {
    async create(location, draftSuffix = "") {
      const path = pathOf(location);
      await makeFolder(dirname(path));
      const file = disk.open(path + draftSuffix, "create");
      let size = 0;
      return {
        async write(pieces) {
          await file.writeAsync(pieces, size);
          for (const piece of pieces) size += piece.length;
        },
        async finish() {
          await file.syncAsync().finally(() => file.close());
          if (draftSuffix !== "") await disk.renameAsync(path + draftSuffix, path);
          await disk.syncDirectoryAsync(dirname(path));
        },
        abort() {
          file.close();
          return store.remove(location + draftSuffix);
        },
      };
    },
    async read(location, range) {
      const file = disk.open(pathOf(location), "read");
      try {
        const { end = file.sizeBytes(), start = 0 } = range ?? {};
        if (end - start > readBytesMax) throw new Error(`${location} has more than ${readBytesMax} bytes in one part`);
        const bytes = Buffer.allocUnsafe(end - start);
        return bytes.subarray(0, await file.readAsync(bytes, start));
      } finally {
        file.close();
      }
    },
    async remove(location) {
      const path = pathOf(location);
      if (disk.status(path)?.isDirectory === false) await disk.removeAsync(path);
    },
    /** Yields the folder's files whose names begin with `prefix`, and all files below its subfolders whose names do. */
    async *list(folder, prefix) {
      const path = pathOf(folder);
      const entries = disk.status(path) === null ? [] : await disk.listDirectoryAsync(path);
      for (const { isDirectory, name } of entries) {
        if (!name.startsWith(prefix)) continue;
        if (isDirectory) yield* store.list(`${folder}/${name}`, "");
        else yield `${folder}/${name}`;
      }
    },
  };
  return store;
}
