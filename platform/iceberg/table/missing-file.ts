// Finds out whether the newest snapshot of a table names a file that the store does not have.
import { readManifest } from "../files/manifest.ts";
import { readManifestList } from "../files/manifest-list.ts";
import { FileMissing } from "../format/index.ts";
import type { TableView } from "./table-view.ts";

/**
 * Returns the location of a missing file, or null. It reads the manifests past the view's cache. Of the data files and
 * delete files, which may be millions, it tries only `suspect`.
 */
export async function missingFileOf(view: TableView, suspect: string | null = null): Promise<string | null> {
  if (view.head === undefined) return null;
  try {
    for (const manifest of await readManifestList(view.store, view.head))
      for (const { data_file: file } of await readManifest(view, manifest))
        if (file.file_path === suspect) await view.store.read(suspect, { start: 0, end: 1 });
    return null;
  } catch (error) {
    if (error instanceof FileMissing) return error.location;
    throw error;
  }
}
