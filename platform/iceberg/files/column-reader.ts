// Reads a table's Parquet file by columns, for a caller that looks at each value once and keeps none. Columns with
// nesting or rare encodings, and large row groups, are left to the reader of rows.
import { assert } from "@blumfeld/core/base";
import type { ColumnMetaData, RowGroup, SchemaElement } from "hyparquet";
import type { Field, FileSource, Row, StructType } from "../format/index.ts";
import { storedValueReader } from "../format/values.ts";
import { type IsWanted, type OpenedFile, openFile, partRowsMax, readParts } from "./file-reader.ts";
import type { ContentFile } from "./manifest.ts";
import { hasKnownEncodings, StoredColumn } from "./stored-column.ts";

/** One field in the present part of a file. Rows are counted from the part's beginning. */
export interface FileColumn {
  /** The value as `readRows` has it. Its bytes are valid until the next part. */
  value(row: number): unknown;
  /** Null if the file's values are not available as they are stored. */
  readonly stored: StoredColumn | null;
}

export interface FileColumns {
  /** In the order of the schema's fields. */
  readonly columns: readonly FileColumn[];
  /** Fills the columns with one part after another. `start`: the position of the part's first row in the file. */
  readonly parts: AsyncIterable<{ readonly start: number; readonly count: number }>;
}

/** The metadata of a top-level column in a row group. Every row group has a chunk for each column of its file. */
const chunkOf = ({ columns }: RowGroup, { name }: SchemaElement): ColumnMetaData =>
  columns.find(({ meta_data }) => meta_data!.path_in_schema[0] === name)!.meta_data!;

/**
 * The file's column for a field, if `StoredColumn` can read it in all row groups. Null if the field is left to the
 * reader of rows.
 */
function flatElementOf({ metadata, root }: OpenedFile, { id, type }: Field): SchemaElement | null {
  const element = root.children.find((child) => child.element.field_id === id)?.element;
  if (typeof type !== "string" || element?.type === undefined || element.repetition_type === "REPEATED") return null;
  const fits = (group: RowGroup) => group.num_rows <= partRowsMax && hasKnownEncodings(chunkOf(group, element));
  return metadata.row_groups.every(fits) ? element : null;
}

/**
 * Opens a data file for reading the fields of `schema` by columns. Iterating over `parts` fills the columns with one
 * run of rows after another, and skips the runs for which `isWanted` is false. Flat columns are read in place from
 * their pages, and the others through the slower reader of rows.
 *
 * `former` has the columns of a file that was read to its end. They become invalid, because the new ones reuse their
 * memory.
 */
export async function openColumns(
  store: FileSource,
  file: ContentFile,
  schema: StructType,
  former: readonly FileColumn[] = [],
  isWanted: IsWanted = () => true,
): Promise<FileColumns> {
  const opened = await openFile(store, file);
  const flat: { readonly element: SchemaElement; readonly stored: StoredColumn }[] = [];
  const rowReadFields: Field[] = [];
  let rows: readonly Row[] = [];
  const columns = schema.fields.map((field, at): FileColumn => {
    const element = flatElementOf(opened, field);
    if (element === null) {
      const place = rowReadFields.length;
      rowReadFields.push(field);
      return { stored: null, value: (row) => rows[row]![place] };
    }
    const stored = new StoredColumn(element, file.file_path);
    const read = storedValueReader(field.type as string);
    if (former[at]?.stored) stored.inherit(former[at].stored);
    flat.push({ element, stored });
    return { stored, value: (row) => (stored.starts[row]! < 0 ? null : read(stored.value(row))) };
  });

  /** Reads the chunks of all flat columns of a row group in one request, and loads them. */
  async function loadFlatColumns(group: RowGroup): Promise<void> {
    const chunks = flat.map(({ element, stored }) => {
      const { codec, data_page_offset, dictionary_page_offset, total_compressed_size } = chunkOf(group, element);
      // A chunk begins with its dictionary page if it has one.
      const start = Number(dictionary_page_offset || data_page_offset);
      return { codec, stored, start, end: start + Number(total_compressed_size) };
    });
    const rangeStart = Math.min(...chunks.map(({ start }) => start));
    const rangeEnd = Math.max(...chunks.map(({ end }) => end));
    const bytes = await store.read(file.file_path, { start: rangeStart, end: rangeEnd });
    for (const { codec, end, start, stored } of chunks)
      stored.load(bytes.subarray(start - rangeStart, end - rangeStart), codec, Number(group.num_rows));
  }

  /**
   * Fills the columns with one wanted part (a run of rows) after another, and yields where it is in the file. The
   * columns in `flat` are loaded a row group at a time. The fields in `rowReadFields` need the reader of rows, whose
   * result is left in `rows`.
   */
  async function* parts() {
    const groupsByFirstRow = new Map<number, RowGroup>();
    let end = 0;
    for (const group of opened.metadata.row_groups) {
      if (group.num_rows > 0) groupsByFirstRow.set(end, group);
      end += Number(group.num_rows);
    }
    if (rowReadFields.length === 0) {
      for (const [start, group] of groupsByFirstRow) {
        const count = Number(group.num_rows);
        if (!isWanted(start, start + count)) continue;
        if (flat.length > 0) await loadFlatColumns(group);
        yield { start, count };
      }
      return;
    }
    for await (const part of readParts(opened, { type: "struct", fields: rowReadFields }, isWanted)) {
      // Columns count as flat only if each row group fits into one part, so this part is then a whole row group.
      if (flat.length > 0) {
        const group = groupsByFirstRow.get(part.start);
        assert(group !== undefined, "each part begins a row group");
        await loadFlatColumns(group);
      }
      rows = part.rows;
      yield { start: part.start, count: rows.length };
    }
  }

  return { columns, parts: parts() };
}
