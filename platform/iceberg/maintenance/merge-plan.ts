// Decides which data files are merged. Each group becomes one file.
import { groupBy, sum } from "@blumfeld/core/base";
import { type LiveFile, type LiveFiles, partitionKey } from "../table/live-files.ts";

const filesMin = 10;
const filesMax = 1000;
/**
 * A merged file must have at least this many times the rows of its largest input, so that no row is rewritten often.
 */
const growthMin = 8;
const deletedShareMax = 0.2;
/** Bounds the time for which a merge holds up the index of keys, and the footer that its file has in memory. */
const rowsMax = 5_000_000;

/**
 * Chooses the groups of files for one round of merges. In each partition, it makes one group of the smallest files if
 * there are enough of them, and one of the files with many deleted rows. Files that may have equality deletes, which
 * name rows by value, are skipped. Small files are merged only if together they have at least `growthMin` times as many
 * rows as the largest of them, so that no row is rewritten often.
 */
export function mergePlan(live: LiveFiles, targetBytes: number, isReadable: (file: LiveFile) => boolean): LiveFile[][] {
  // Counts a file's rows that are not deleted. `ownDeletes` are the delete files that refer to this file alone, and
  // they have one record for each deleted row.
  const liveRowsOf = (file: LiveFile): number =>
    live.ownDeletes(file).reduce((rows, deletes) => rows - deletes.record_count, file.record_count);
  const hasManyDeletes = (file: LiveFile): boolean => liveRowsOf(file) <= file.record_count * (1 - deletedShareMax);
  /** Returns the most files from the front of the list that fit into one file together, and are worth a merge. */
  const groupIn = (
    files: readonly LiveFile[],
    isWorthMerging: (count: number, rows: number, last: LiveFile) => boolean,
  ): LiveFile[] => {
    let bytes = 0;
    let rows = 0;
    let bestCount = 0;
    for (const [at, file] of files.slice(0, filesMax).entries()) {
      bytes += file.file_size_in_bytes;
      rows += liveRowsOf(file);
      if (at > 0 && (bytes > targetBytes || rows > rowsMax)) break;
      if (isWorthMerging(at + 1, rows, file)) bestCount = at + 1;
    }
    // Rows stay in the order of their arrival, which keeps the bounds of row groups narrow.
    return files.slice(0, bestCount).sort((one, other) => one.sequence - other.sequence);
  };
  const candidates = [...live.data.values()].filter((file) => isReadable(file) && !live.mayHaveEqualityDeletes(file));
  const groups = [...groupBy(candidates, partitionKey).values()].flatMap((files) => {
    files.sort((one, other) => liveRowsOf(one) - liveRowsOf(other));
    const small = groupIn(
      files,
      (count, rows, largest) => count >= filesMin && rows >= growthMin * liveRowsOf(largest),
    );
    const withManyDeletes = groupIn(files.slice(small.length).filter(hasManyDeletes), () => true);
    return [small, withManyDeletes].filter((group) => group.length > 0);
  });
  // One snapshot has about one file's worth of work, so that a conflict or a stop loses little.
  const planned: LiveFile[][] = [];
  let bytes = 0;
  let count = 0;
  for (const group of groups) {
    if (bytes >= targetBytes || count >= filesMax) break;
    planned.push(group);
    bytes += sum(group, (file) => file.file_size_in_bytes);
    count += group.length;
  }
  return planned;
}
