// Compacts an Iceberg table while it is being written: rewrites small files, and files with many deleted rows. Data
// files never change, so a row is deleted by a delete file that names its data file and its position there.
import { assert, rareBranch } from "@blumfeld/core/base";
import { type FileColumn, openColumns } from "../files/column-reader.ts";
import type { FileWriter } from "../files/file-writer.ts";
import type { ContentFile } from "../files/manifest.ts";
import { StoredRow } from "../files/stored-row.ts";
import { TableProblem } from "../format/index.ts";
import type { MovedFile } from "../table/file-moves.ts";
import type { LiveFile } from "../table/live-files.ts";
import type { Table } from "../table/table.ts";
import type { TableView } from "../table/table-view.ts";
import { mergePlan } from "./merge-plan.ts";

interface Input extends MovedFile {
  readonly file: LiveFile;
  readonly deletes: readonly LiveFile[];
}

interface Merged {
  readonly inputs: readonly Input[];
  /** Null if no row is left. */
  readonly output: ContentFile | null;
}

/**
 * Makes one round of compaction: copies each planned group of data files into one new file, and commits a snapshot that
 * swaps them. Resolves with whether it has changed the table. `unreadable` has the files that earlier rounds could not
 * read, which are skipped.
 */
export async function mergeFiles(table: Table, unreadable: Set<string>, signal: AbortSignal): Promise<boolean> {
  const { view } = table;
  // After a rollback to before a change of column types, the schema cannot read the files until it is restored too.
  if (view.isBeforeReshape) return false;
  const live = await view.files();
  const groups = mergePlan(
    live,
    view.targetFileBytes,
    (file) => /^parquet$/i.test(file.file_format) && !unreadable.has(file.file_path),
  );
  // Dangling delete files are those whose data file is gone. Removing them is worth a commit even without a merge.
  if (groups.length === 0 && live.dangling.length === 0) return false;
  // The intent has the new snapshot's id, and records whether a commit got no clear response and so is in doubt.
  const intent = table.newIntent();
  const merges: Merged[] = [];
  const outputs = (): ContentFile[] => merges.flatMap(({ output }) => output ?? []);
  let isCommitted = false;
  try {
    for (const group of groups) merges.push(await copy(view, group, unreadable, signal));
    const manifests = await view.writeManifestsFor(outputs());
    const committed = await table.commit(intent, async (latestView) => {
      // These are the files to remove, and the rows that were deleted during the copy. Null: the merge is outdated.
      const deletions = await deletionsFor(latestView, merges);
      return deletions && { isRewrite: true, files: outputs(), manifests, ...deletions };
    });
    isCommitted = committed !== null;
    for (const { inputs, output } of merges)
      if (output !== null) committed?.moves.add({ inputs, outputPath: output.file_path });
    return isCommitted;
  } finally {
    // A commit that is in doubt may have been applied, so its files must stay.
    if (!isCommitted && !intent.isInDoubt) await view.discard(outputs().map((file) => file.file_path));
  }
}

/**
 * Writes the rows of a group of files that are not deleted into one new file. A file that cannot be read is added to
 * `unreadable`. For each input, the result has which rows were omitted and where its rows begin in the output, so that
 * rows deleted in the meantime can be found there. The output is null if no row is left.
 */
async function copy(
  view: TableView,
  group: readonly LiveFile[],
  unreadable: Set<string>,
  signal: AbortSignal,
): Promise<Merged> {
  const live = await view.files();
  const inputs: Input[] = [];
  let writer = null as FileWriter | null;
  let former: readonly FileColumn[] = [];
  try {
    for await (const { deleted: omitted, deletes, file, source: fileSource } of view.filesAhead(live, group)) {
      const start = writer?.rowCount ?? 0;
      const hasRows = (from: number, to: number): boolean => omitted.subarray(from, to).includes(0);
      const { columns, parts } = await openColumns(fileSource, file, view.schema, former, hasRows);
      const source = new StoredRow(columns);
      for await (const part of parts) {
        signal.throwIfAborted();
        writer ??= await view.openDataFile(file);
        for (source.row = 0; source.row < part.count; source.row++) {
          if (omitted[part.start + source.row] === 1) continue;
          const isFull = writer.addFrom(source);
          if (isFull) await writer.flush();
        }
      }
      // The next file's reader reuses the memory of these columns.
      former = columns;
      inputs.push({ file, path: file.file_path, deletes, omitted, start });
    }
    return { inputs, output: (await writer?.finish()) ?? null };
  } catch (error) {
    const failed = group[inputs.length];
    if (error instanceof TableProblem && failed !== undefined) unreadable.add(failed.file_path);
    await writer?.abort();
    throw error;
  }
}

/**
 * Finds the files that the merges remove from the table as it is now, and writes delete files for the outputs' rows
 * that were deleted in the meantime. Null if an input is gone, or a rollback has brought back a row that was not
 * copied.
 */
async function deletionsFor(view: TableView, merges: readonly Merged[]) {
  const live = await view.files();
  // Delete files whose data file is gone, the dangling ones, are removed along with the inputs.
  const removed = [...live.dangling];
  const newlyDeleted = new Map<ContentFile, number[]>();
  const pathsText = (files: readonly LiveFile[]): string =>
    files
      .map((file) => file.file_path)
      .sort()
      .join();
  for (const { inputs, output } of merges) {
    const positions: number[] = [];
    for (const input of inputs) {
      const file = live.data.get(input.file.file_path);
      if (file === undefined || live.mayHaveEqualityDeletes(file)) return null;
      removed.push(file, ...live.ownDeletes(file));
      if (pathsText(live.deletes(file)) === pathsText(input.deletes)) continue;
      rareBranch("sim-lake", "rows are deleted while their file is merged");
      const deleted = await view.deletedRows(file, live.deletes(file));
      // `at` is a row's position in the input, and `outputPosition` the one that it has in the output if it was copied.
      let outputPosition = input.start;
      for (let at = 0; at < deleted.length; at++) {
        const isDeleted = deleted[at] === 1;
        const isCopied = input.omitted[at] === 0;
        // The row was deleted when the file was copied, and a rollback has brought it back, so the output lacks it.
        if (!isCopied && deleted[at] === 0) return null;
        if (isCopied && isDeleted) positions.push(outputPosition);
        if (isCopied) outputPosition++;
      }
    }
    if (positions.length === 0) continue;
    assert(output !== null, "a merge that has copied rows has an output");
    newlyDeleted.set(output, positions);
  }
  const deletes: ContentFile[] = [];
  for (const [output, positions] of newlyDeleted) deletes.push(await view.writeDeletes(output, positions));
  return removed.length === 0 ? null : { deletes, removed };
}
