// Reads and writes Iceberg's position delete files, in which each row names a deleted row by its data file's path and
// its position there.
import { type FlatColumn, groupRowsMax } from "@blumfeld/file-formats/parquet-writer";
import { openColumns } from "../files/column-reader.ts";
import type { FileWriter } from "../files/file-writer.ts";
import { filesAhead } from "../files/files-ahead.ts";
import type { ContentFile } from "../files/manifest.ts";
import { rowGroupOf } from "../files/parquet-schema.ts";
import type { Store } from "../format/index.ts";
import { positionDeleteSchema } from "./live-files.ts";

/** Writes the distinct positions in their order. The path is far longer than they are, so it is not copied for each. */
export async function writePositions(file: FileWriter, path: string, positions: readonly number[]): Promise<void> {
  const distinct = Float64Array.from(positions)
    .sort()
    .filter((position, at, sorted) => position !== sorted[at - 1]);
  const group = rowGroupOf(positionDeleteSchema);
  const [pathColumn, positionColumn] = group.columns as readonly [FlatColumn, FlatColumn];
  for (let start = 0; start < distinct.length; start += groupRowsMax) {
    const part = distinct.subarray(start, start + groupRowsMax);
    pathColumn.fill(path, part.length);
    for (const position of part) positionColumn.addNumber(position);
    group.rowCount = part.length;
    await file.writeGroup(group);
  }
}

/** Returns a 1 for each row of the data file that one of these delete files names. */
export async function deletedRows(
  store: Store,
  file: ContentFile,
  deletes: readonly ContentFile[],
): Promise<Uint8Array> {
  const flags = new Uint8Array(file.record_count);
  for await (const { file: deleteFile, source } of filesAhead(store, deletes)) {
    const { columns, parts } = await openColumns(source, deleteFile, positionDeleteSchema);
    const paths = columns[0]!;
    const positions = columns[1]!;
    for await (const { count } of parts) {
      const starts = paths.stored?.starts;
      let namesThisFile = false;
      for (let row = 0; row < count; row++) {
        // `starts` has the position of each row's path in the column's bytes. With dictionary encoding, equal paths
        // have the same position, so a run of them is decoded and compared only once.
        const isRepeated = row > 0 && starts !== undefined && starts[row] === starts[row - 1];
        if (!isRepeated) namesThisFile = paths.value(row) === file.file_path;
        if (namesThisFile) flags[Number(positions.value(row))] = 1;
      }
    }
  }
  return flags;
}
