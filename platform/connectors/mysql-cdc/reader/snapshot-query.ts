// Reads the rows of one table for a snapshot. The columns of a query that the user has written
// (`snapshot.select.statement.overrides`) are matched with the table's by their names.
import { columnTypes } from "../binlog/event-types.ts";
import type { ResultColumn, ServerConnection, TextRow } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { sameName, type TableDefinition } from "../tables/definitions.ts";
import type { SnapshotOptions } from "./snapshot.ts";
import { columnList, quoteName, quoteTable } from "./sql-text.ts";

type Options = Pick<SnapshotOptions, "columns" | "formats" | "queryOf" | "records">;

/** Streams the table's rows, each with the values in the order of the table's columns. */
export async function* tableRows(
  connection: ServerConnection,
  definition: TableDefinition,
  options: Options,
): AsyncGenerator<TextRow[]> {
  const query = options.queryOf(`${definition.database}.${definition.name}`);
  if (query === undefined)
    return yield* connection.rows(`SELECT ${columnList(definition)} FROM ${quoteTable(definition)}`);
  const hasFloats = definition.columns.some(({ typeName }) => typeName.startsWith("FLOAT"));
  const found: ResultColumn[] = [];
  let places: readonly number[] | undefined;
  const sql = hasFloats ? await withExactFloats(connection, query) : query;
  for await (const batch of connection.rows(sql, (column) => found.push(column))) {
    places ??= placesOf(found, definition, options);
    yield batch.map((row) => places!.map((place) => row[place] ?? null));
  }
}

/** The server prints only six digits of a FLOAT, so the query is wrapped in one that reads such columns as DOUBLE. */
async function withExactFloats(connection: ServerConnection, query: string): Promise<string> {
  const from = `FROM (${query.replace(/;\s*$/, "")}\n) AS chosen`;
  const found: ResultColumn[] = [];
  try {
    await connection.rows(`SELECT * ${from} LIMIT 0`, (column) => found.push(column)).next();
  } catch (error) {
    // Not every query can be a subquery, such as one with two columns of the same name.
    if (error instanceof ServerError) return query;
    throw error;
  }
  const list = found.map(({ name, type }) =>
    type === columnTypes.float ? `${quoteName(name)} + 0e0 AS ${quoteName(name)}` : quoteName(name),
  );
  return `SELECT ${list.join(", ")} ${from}`;
}

/** For each column of the table, its place in the result; -1 if records do not need it and the result lacks it. */
function placesOf(found: readonly ResultColumn[], definition: TableDefinition, options: Options): number[] {
  const { columns, database, name } = definition;
  const named = columns.map((column) => {
    const candidates = found.filter((each) => sameName(each.name, column.name));
    return found.indexOf(candidates.find(({ table }) => sameName(table, name)) ?? candidates[0]!);
  });
  // An expression without a column's name stands for the column in its place, if all other columns are in theirs.
  const isInOrder = found.length === columns.length && named.every((place, index) => place === index || place < 0);
  const places = named.map((place, index) => (place < 0 && isInOrder ? index : place));
  const { table } = options.formats.of(definition);
  const { keyColumns } = options.records.formats.of(table);
  const missing = table.columns.filter(
    (column, index) =>
      places[index]! < 0 && (keyColumns.includes(column.name) || options.columns.of(table.id, column).isIncluded),
  );
  if (missing.length === 0) return places;
  throw new Error(
    `snapshot.select.statement.overrides.${database}.${name} does not return the columns ${missing.map((column) => column.name).join(", ")}; select them under these names, or exclude them from the records with column.exclude.list`,
  );
}
