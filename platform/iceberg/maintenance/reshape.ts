// Gives a table a schema that Iceberg's evolution does not allow, such as a string where an integer was. Such a column
// gets a new id, and all rows are written again. One commit has the schema and the files, so nobody sees half of it.
import { assert, sideBySide } from "@blumfeld/core/base";
import { readRows } from "../files/file-reader.ts";
import { FileWriter } from "../files/file-writer.ts";
import type { ContentFile } from "../files/manifest.ts";
import {
  LakeUnavailable,
  type Row,
  type Schema,
  sequenceOf,
  type TableMetadata,
  totalsOf,
  unchangedRefs,
} from "../format/index.ts";
import type { LiveFile } from "../table/live-files.ts";
import type { Table } from "../table/table.ts";
import { reshapedProperty, type TableView } from "../table/table-view.ts";

export interface Reshaping {
  readonly schema: Schema;
  /** Makes a row of the new schema from one of the current. Undefined if its values would not survive that. */
  convert(row: Row): Row | undefined;
}

/**
 * The largest table that is reshaped. The writer takes no records meanwhile, and copying this many rows takes minutes.
 */
export const reshapedRowsMax = 20_000_000;

/**
 * Whether `main` is the writer's branch and the table's only one. A reshape needs that, because it changes the schema
 * of all branches but rewrites the files of just one.
 */
const hasOnlyMain = ({ metadata, use }: TableView): boolean =>
  use.branch === "main" && Object.entries(metadata.refs).every(([name, { type }]) => name === "main" || type === "tag");

/**
 * Rewrites all data files in the schema that `plan` returns, and commits both. Resolves with false if the table is
 * unchanged: `plan` has returned null, the table is too large or has other branches, or the rows cannot be converted.
 */
export async function reshape(table: Table, plan: (metadata: TableMetadata) => Reshaping | null): Promise<boolean> {
  // The intent has the new snapshot's id, and records whether a commit got no clear response. Its files must stay then.
  const intent = table.newIntent();
  /** The new files by what they were made from, so that a conflict costs only the files that have changed. */
  const copies = new Map<string, ContentFile | null>();
  // `commit` repeats its callback after a conflict. In the end, the files that only earlier attempts used are removed.
  const written: string[] = [];
  let usedByLastAttempt = new Set<string>();
  try {
    const committed = await table.commit(intent, async (view) => {
      usedByLastAttempt = new Set();
      // Somebody has rolled the table back to before an earlier reshape, so its schema cannot read its files.
      if (view.isBeforeReshape) throw new LakeUnavailable(`the table ${view.use.name} was rolled back`);
      const reshaping = plan(view.metadata);
      if (reshaping === null || !hasOnlyMain(view) || totalsOf(view.metadata).rows > reshapedRowsMax) return null;
      const live = await view.files();
      const inputs = [...live.data.values()];
      if (inputs.some((file) => live.mayHaveEqualityDeletes(file))) return null;
      let isConvertible = true;
      const copyOnce = async (file: LiveFile): Promise<ContentFile[]> => {
        if (!isConvertible) return [];
        const deletes = live.deletes(file);
        // A copy from an earlier attempt is still right if the schema, the file and its delete files are the same.
        const copyKey = [view.schema["schema-id"], ...[file, ...deletes].map((one) => one.file_path)].join();
        const copy = copies.has(copyKey) ? copies.get(copyKey) : await copyOf(view, file, deletes, reshaping);
        // Undefined means that a row cannot be converted, and null that the file has no rows left.
        if (copy === undefined) isConvertible = false;
        else copies.set(copyKey, copy);
        return copy ? [copy] : [];
      };
      const files = (await sideBySide(inputs, copyOnce, { bytesOf: decodedBytesOf })).flat();
      if (!isConvertible) return null;
      // The table notes this snapshot's sequence number, so that a rollback to before it can be recognized.
      const properties = { [reshapedProperty]: String(view.metadata["last-sequence-number"] + 1) };
      const { schema } = reshaping;
      const manifests = await view.writeManifestsFor(files);
      const manifestPaths = manifests.map((one) => one.manifest_path);
      written.push(...manifestPaths);
      usedByLastAttempt = new Set([...manifestPaths, ...files.map((file) => file.file_path)]);
      return { isRewrite: true, files, manifests, deletes: [], removed: live.all, schema, properties };
    });
    return committed !== null;
  } finally {
    for (const copy of copies.values()) if (copy !== null) written.push(copy.file_path);
    if (!intent.isInDoubt) await table.view.discard(written.filter((location) => !usedByLastAttempt.has(location)));
  }
}

/** About how much memory a file's rows take as JavaScript values. A column of one value compresses to almost nothing. */
const decodedBytesOf = (file: LiveFile): number => 20 * file.file_size_in_bytes + 200 * file.record_count;

/**
 * Writes a file's rows in the new schema. Resolves with null if it has no rows left, and with undefined if one cannot
 * be converted.
 */
async function copyOf(
  view: TableView,
  file: LiveFile,
  deletes: readonly LiveFile[],
  { convert, schema }: Reshaping,
): Promise<ContentFile | null | undefined> {
  const { properties, store } = view;
  const { partition, specId } = file;
  const deleted = await view.deletedRows(file, deletes);
  let writer = null as FileWriter | null;
  try {
    for await (const { rows, start } of readRows(store, file, view.schema)) {
      const converted = rows.filter((_, at) => deleted[start + at] !== 1).map(convert);
      if (converted.includes(undefined)) {
        await writer?.abort();
        return undefined;
      }
      if (converted.length === 0) continue;
      const location = view.newLocation("data", ".parquet");
      writer ??= await FileWriter.open(store, { location, schema, properties, partition, specId });
      await writer.write(converted as Row[]);
    }
    return (await writer?.finish()) ?? null;
  } catch (error) {
    await writer?.abort();
    throw error;
  }
}

/**
 * Restores the former schema if somebody has rolled the table back to before a reshape. Iceberg's rollback leaves the
 * schema as it is, and the new one cannot read the old files. `reshapedProperty` has the sequence number of the last
 * reshape, and is lowered so that the head no longer counts as before it.
 */
export async function followRollback(table: Table): Promise<void> {
  if (!table.view.isBeforeReshape) return;
  await table.update(({ head, isBeforeReshape, metadata }) => {
    if (!isBeforeReshape) return null;
    assert(head?.["schema-id"] !== undefined, "a head from before a reshape names its schema");
    return {
      requirements: unchangedRefs(metadata, ["main"]),
      updates: [
        { action: "set-current-schema", "schema-id": head["schema-id"] },
        { action: "set-properties", updates: { [reshapedProperty]: String(sequenceOf(head)) } },
      ],
    };
  });
}

/** Whether every row has a value in these columns, as those of a key need. */
export async function areFilled(view: TableView, columns: Schema): Promise<boolean> {
  const live = await view.files();
  for await (const { deleted, file, source } of view.filesAhead(live, live.data.values())) {
    for await (const { rows, start } of readRows(source, file, columns))
      if (rows.some((row, at) => deleted[start + at] !== 1 && row.includes(null))) return false;
  }
  return true;
}
