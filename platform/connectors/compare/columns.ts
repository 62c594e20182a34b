// Decides which columns and rows of a captured table `blum verify` reads, and when it has to wait. Does no I/O.
import type { ComparedColumn, Config, Position, RowsRequest } from "@blumfeld/connect";
import { adjustedName, ColumnRules, type NameAdjustment, type Table, type TableId, tableText } from "../cdc/index.ts";
import { CaptureState } from "../cdc/resync/capture-state.ts";
import { kindOf, showCell } from "./cells.ts";

/**
 * Returns the columns of a table that can be compared. `table` has the types of the records, and `exact` has the same
 * columns with types that lose nothing. The other columns are added to `skipped`, each with the reason.
 */
export function comparedColumns(config: Config, table: Table, exact: Table, skipped: Map<string, string>) {
  const rules = new ColumnRules(config);
  const lowerCaseSetting = (name: string): string | undefined => config[name]?.trim().toLowerCase();
  const legacyAdjustment = lowerCaseSetting("sanitize.field.names") === "true" ? "avro" : "none";
  const adjustment = (lowerCaseSetting("field.name.adjustment.mode") || legacyAdjustment) as NameAdjustment;
  return table.columns.flatMap((column, at): ComparedColumn[] => {
    const { isIncluded, texts: maskingRules } = rules.of(table.id, column);
    const { name, type } = column;
    if (!isIncluded) skipped.set(name, "the source connector's settings exclude it");
    else if (maskingRules.length > 0 && column.isText) skipped.set(name, "the source connector masks or truncates it");
    else if (column.isHidden && !skipped.has(name)) skipped.set(name, "records have no type for it");
    if (skipped.has(name)) return [];
    const exactSchema = exact.columns[at]!.type.schema;
    const show = (cell: string): string => showCell(kindOf(exactSchema), cell);
    return [{ name, field: adjustedName(name, adjustment, true), schema: type.schema, exactSchema, show }];
  });
}

/** With more keys, reading the whole table is no slower. */
const lookupsMax = 20_000;

/**
 * Returns the wanted values of the first key column (`firstCells`) as a list for SQL's `IN`.
 * Returns null if the whole table has to be read, because no values are named, there are too many, or they are not all
 * integers.
 */
export function integersOf({ firstCells: cells = [] }: RowsRequest): string | null {
  const isLookup =
    cells.length > 0 && cells.length <= lookupsMax && cells.every((cell) => /^-?\d{1,18}$/.test(cell ?? ""));
  return isLookup ? cells.join(",") : null;
}

/**
 * Whether the connector's offset has a resync of this table. It has one from before the resync's first record until
 * after its last.
 */
export const isReadAgain = (id: TableId, offset: Position): boolean =>
  new CaptureState(offset).planned.some(({ table }) => tableText(table) === tableText(id));
