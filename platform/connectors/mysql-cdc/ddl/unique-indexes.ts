// The primary key and the unique indexes of a table, and which of them identifies its rows.
import { sameName, type TableDefinition, type UniqueIndex } from "../tables/definitions.ts";

export interface IndexDefinition {
  readonly kind: "primary" | "unique";
  /** Null if the statement leaves the name to the server. */
  readonly name: string | null;
  readonly columns: readonly string[];
  /** IF NOT EXISTS. */
  readonly isConditional?: boolean;
}

export const primaryName = "PRIMARY";

/** All indexes that may identify a row. The primary key has the name PRIMARY, as in the server. */
export function indexesOf({ hasPrimaryKey, keyColumns, uniqueIndexes }: TableDefinition): UniqueIndex[] {
  if (keyColumns.length === 0) return [...(uniqueIndexes ?? [])];
  if (hasPrimaryKey !== false) return [{ name: primaryName, columns: keyColumns }, ...(uniqueIndexes ?? [])];
  // An older schema history does not have the index's name. By default it is that of the first column.
  return [...(uniqueIndexes ?? [{ name: keyColumns[0]!, columns: keyColumns }])];
}

/** Gives a table the indexes `kept` and `added`. Its key is the primary key, else the first unique index without nulls. */
export function withIndexes(
  table: Omit<TableDefinition, "keyColumns">,
  kept: readonly UniqueIndex[],
  added: readonly IndexDefinition[],
): TableDefinition {
  const columnOf = (name: string) => table.columns.find((column) => sameName(column.name, name));
  let indexes = [...kept];
  const has = (name: string): boolean => indexes.some((index) => sameName(index.name, name));
  for (const { columns, isConditional, kind, name } of added) {
    let own = kind === "primary" ? primaryName : (name ?? columns[0]!);
    if (isConditional === true && has(own)) continue;
    if (kind === "unique" && name === null) for (let count = 2; has(own); count++) own = `${columns[0]}_${count}`;
    indexes = [...indexes.filter((index) => !sameName(index.name, own)), { name: own, columns }];
  }
  indexes = indexes.map(({ columns, name }) => ({
    name,
    columns: columns.map((each) => columnOf(each)?.name ?? each),
  }));
  const primary = indexes.find(({ name }) => name === primaryName);
  // The columns of a primary key are never null, whatever their own definition says.
  const columns = table.columns.map((column) =>
    column.isOptional && primary?.columns.includes(column.name) ? { ...column, isOptional: false } : column,
  );
  const isNeverNull = (index: UniqueIndex): boolean =>
    index.columns.every((name) => columns.find((column) => column.name === name)?.isOptional === false);
  const others = indexes.filter((index) => index !== primary);
  const uniqueIndexes = [...others.filter(isNeverNull), ...others.filter((index) => !isNeverNull(index))];
  const keyColumns = (primary ?? uniqueIndexes.find(isNeverNull))?.columns ?? [];
  const { uniqueIndexes: _, ...rest } = table;
  return {
    ...rest,
    columns,
    keyColumns,
    hasPrimaryKey: primary !== undefined,
    ...(others.length === 0 ? {} : { uniqueIndexes }),
  };
}
