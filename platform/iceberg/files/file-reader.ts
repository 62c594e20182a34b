// Reads a table's Parquet files, whoever wrote them. Columns are found by their ids, and arrive in today's types.
import { codecByName } from "@blumfeld/core/compression";
import {
  type Compressors,
  type FileMetaData,
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
  type SchemaTree,
} from "hyparquet";
import {
  childrenOf,
  type Field,
  type FileSource,
  type Row,
  type StructType,
  TableProblem,
  type Type,
} from "../format/index.ts";
import { storedValueReader } from "../format/values.ts";
import type { ContentFile } from "./manifest.ts";

/** Other writers' row groups have millions of rows, which are decoded in parts. */
export const partRowsMax = 100_000;

const inflater = (name: "gzip" | "zstd") => (input: Uint8Array, outputBytesMax: number) => {
  const bytes = outputBytesMax === 0 ? Buffer.alloc(0) : codecByName(name)!.decompress(input, { outputBytesMax });
  if (bytes instanceof Uint8Array) return new Uint8Array(bytes);
  throw new TableProblem(`a page of a Parquet file cannot be read: ${bytes}`);
};
const compressors: Compressors = { GZIP: inflater("gzip"), ZSTD: inflater("zstd") };
/** This decoder keeps a byte order mark at the start of a string, which the Parquet library's own would drop. */
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const parsers = { stringFromBytes: (bytes: Uint8Array) => decoder.decode(bytes) };

/**
 * Rewrites the file's metadata so that the Parquet library returns values as they are stored, and returns the new
 * schema. With the logical types, the library would make doubles of decimals, milliseconds of microseconds and strings
 * of a map's keys. It also fails on names with dots, so each element is named by a number.
 */
function stripLogicalTypes(metadata: FileMetaData): SchemaTree {
  const paths = new Map<string, string[]>();
  const schema: FileMetaData["schema"] = [];
  const visit = ({ children, element, path }: SchemaTree, newParentPath: readonly string[]): void => {
    const { converted_type: converted, logical_type: logical, ...physical } = element;
    const name = `c${schema.length}`;
    schema.push({
      ...physical,
      name,
      ...((converted === "UTF8" || logical?.type === "STRING") && { converted_type: "UTF8" }),
    });
    // The root has no path. `paths` maps the former path of each other element to its new one.
    const newPath = path.length === 0 ? [] : [...newParentPath, name];
    paths.set(JSON.stringify(path), newPath);
    for (const child of children) visit(child, newPath);
  };
  visit(parquetSchema(metadata), []);
  metadata.schema = schema;
  for (const { meta_data: column } of metadata.row_groups.flatMap(({ columns }) => columns))
    column!.path_in_schema = paths.get(JSON.stringify(column!.path_in_schema))!;
  return parquetSchema({ schema });
}

type Reader = (stored: unknown) => unknown;
type Members = Readonly<Record<string, unknown>>;

/** Returns the function that reads one field from a stored struct. A field that the file lacks is null. */
function memberReader({ id, type }: Field, parent: SchemaTree): Reader {
  const node = parent.children.find(({ element }) => element.field_id === id);
  if (node === undefined) return () => null;
  const read = valueReader(type, node);
  const { name } = node.element;
  return (members) => {
    const stored = (members as Members)[name] ?? null;
    return stored === null ? null : read(stored);
  };
}

/** Returns the function that turns what the Parquet library has read into a value of this type. */
function valueReader(type: Type, node: SchemaTree): Reader {
  if (typeof type === "string") return storedValueReader(type);
  // Parquet wraps the items of a list or a map in one repeated group.
  const group = type.type === "struct" ? node : node.children[0]!;
  const members = childrenOf(type).map((field) => memberReader(field, group));
  const readAllMembers: Reader = (stored) => members.map((read) => read(stored));
  if (type.type === "struct") return readAllMembers;
  // A list's item is its only member, and a map's item is the pair of its key and value.
  const readItem = type.type === "list" ? members[0]! : readAllMembers;
  return (stored) => ((stored as Members)[group.element.name] as unknown[]).map(readItem);
}

/**
 * Whether a column is stored in a way that Iceberg's specification does not have, as in imported files: as an INT96
 * timestamp, without a field id, in milliseconds or nanoseconds, or as an unsigned integer of 32 or 64 bits.
 */
const isForeign = ({ converted_type, field_id, logical_type, num_children, type }: SchemaTree["element"]): boolean =>
  type === "INT96" ||
  (!num_children && field_id === undefined) ||
  /MILLIS|NANOS|UINT_(32|64)/.test(`${converted_type} ${JSON.stringify(logical_type)}`);

export type OpenedFile = Awaited<ReturnType<typeof openFile>>;
type Parts = AsyncGenerator<{ readonly start: number; readonly rows: readonly Row[] }>;
export type IsWanted = (start: number, end: number) => boolean;

/** Reads a file's footer. Throws a TableProblem unless it is a Parquet file with Iceberg's column ids and types. */
export async function openFile(
  store: FileSource,
  { file_format: format, file_path: path, file_size_in_bytes: byteLength }: ContentFile,
) {
  const unreadable = (why: string) =>
    new TableProblem(`${path} ${why}; rewrite it as Parquet, for example with Spark's rewrite_data_files`);
  if (format.toUpperCase() !== "PARQUET") throw unreadable(`has the format ${format}`);
  const slice = async (start: number, end = byteLength) =>
    new Uint8Array(await store.read(path, { start, end })).buffer;
  const file = { byteLength, slice };
  const metadata = await parquetMetadataAsync(file, { initialFetchSize: 64 * 1024 });
  if (metadata.schema.some(isForeign)) throw unreadable("has columns without ids, or of types that are not Iceberg's");
  return { file, metadata, root: stripLogicalTypes(metadata), unreadable };
}

/** Yields the rows in parts, each with the position of its first row. `isWanted` lets it skip parts. */
export async function* readRows(store: FileSource, file: ContentFile, schema: StructType, isWanted?: IsWanted): Parts {
  yield* readParts(await openFile(store, file), schema, isWanted);
}

/**
 * Reads the fields of `schema` from an open file, in parts of at most `partRowsMax` rows. A part never spans two row
 * groups, and is skipped unless `isWanted` accepts its range of rows.
 */
export async function* readParts(
  { file, metadata, root, unreadable }: OpenedFile,
  schema: StructType,
  isWanted: IsWanted = () => true,
): Parts {
  const read = valueReader(schema, root);
  const used = root.children.filter(({ element }) => schema.fields.some(({ id }) => id === element.field_id));
  const options = {
    file,
    metadata,
    compressors,
    parsers,
    utf8: false,
    useOffsetIndex: true,
    columns: used.map(({ element }) => element.name),
  };
  let groupEnd = 0;
  for (const group of metadata.row_groups) {
    const groupStart = groupEnd;
    groupEnd += Number(group.num_rows);
    for (let start = groupStart; start < groupEnd; start += partRowsMax) {
      const rowEnd = Math.min(start + partRowsMax, groupEnd);
      if (!isWanted(start, rowEnd)) continue;
      let rows: Row[] = [];
      const onComplete = (stored: unknown[]): void => {
        rows = stored.map(read) as Row[];
      };
      await parquetRead({ ...options, rowStart: start, rowEnd, rowFormat: "object", onComplete });
      if (rows.length !== rowEnd - start)
        throw unreadable(`has ${rows.length} rows where it announces ${rowEnd - start}`);
      yield { start, rows };
    }
  }
}
