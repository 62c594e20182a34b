// Finds out whether the newest snapshot of a table names a file that the store does not have.
import { readAhead, sideBySide, sum } from "@blumfeld/core/base";
import { readManifest } from "../files/manifest.ts";
import { type Manifest, manifestBounds, readManifestList } from "../files/manifest-list.ts";
import { FileMissing } from "../format/index.ts";
import type { TableView } from "./table-view.ts";

const entriesOf = (view: TableView, manifests: readonly Manifest[]) =>
  readAhead(manifests, (manifest) => readManifest(view, manifest), manifestBounds);

/**
 * Returns the location of a missing file, or null. It reads the manifests past the view's cache. Of the data files and
 * delete files, which may be millions, it tries only `suspect`.
 */
export async function missingFileOf(view: TableView, suspect: string | null = null): Promise<string | null> {
  if (view.head === undefined) return null;
  try {
    for await (const entries of entriesOf(view, await readManifestList(view.store, view.head)))
      for (const { data_file: file } of entries)
        if (file.file_path === suspect) await view.store.read(suspect, { start: 0, end: 1 });
    return null;
  } catch (error) {
    if (error instanceof FileMissing) return error.location;
    throw error;
  }
}

/**
 * Like `missingFileOf` for the newest snapshot. While a snapshot is checked, another engine may replace and expire it.
 * So a file counts as missing only if the table still needs it after it was missed, as `suspect` already was.
 */
export async function confirmedMissingFile(
  table: { load(): Promise<TableView> },
  suspect: string | null,
): Promise<string | null> {
  for (let missed = suspect; ;) {
    const location = await missingFileOf(await table.load(), suspect);
    if (location === null || location === missed) return location;
    missed = location;
  }
}

const shareFilesMax = 200;

/**
 * Like `missingFileOf`, but tries a share of the data files and delete files. Consecutive values of `turn` get
 * different shares, until each file has been tried.
 */
export async function missingFileInShare(view: TableView, turn: number): Promise<string | null> {
  if (view.head === undefined) return null;
  try {
    const manifests = await readManifestList(view.store, view.head);
    const fileCount = sum(manifests, (one) => Number(one.added_files_count) + Number(one.existing_files_count));
    const first = (turn % Math.ceil(fileCount / shareFilesMax)) * shareFilesMax;
    const share: string[] = [];
    let index = 0;
    for await (const entries of entriesOf(view, manifests))
      for (const { data_file: file } of entries) {
        if (index >= first && share.length < shareFilesMax) share.push(file.file_path);
        index++;
      }
    await sideBySide(share, (path) => view.store.read(path, { start: 0, end: 1 }));
    return null;
  } catch (error) {
    if (error instanceof FileMissing) return error.location;
    throw error;
  }
}
