// Reads Iceberg's position delete files, in which each row names a deleted row by its data file's path and its position
// there.
import { openColumns } from "../files/column-reader.ts";
import type { ContentFile } from "../files/manifest.ts";
import type { Store } from "../format/index.ts";
import { positionDeleteSchema } from "./live-files.ts";

/** Returns a 1 for each row of the data file that one of these delete files names. */
export async function deletedRows(
  store: Store,
  file: ContentFile,
  deletes: readonly ContentFile[],
): Promise<Uint8Array> {
  const flags = new Uint8Array(file.record_count);
  for (const deleteFile of deletes) {
    const { columns, parts } = await openColumns(store, deleteFile, positionDeleteSchema);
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
