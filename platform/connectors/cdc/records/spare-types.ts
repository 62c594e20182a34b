// A type's schema may be unable to hold some of its values, as a Decimal cannot hold NaN. A change with such a value is
// sent as that of a variant of its table, in which the column has its type's `spare`.
import { RecentMap } from "@blumfeld/core/base";
import type { Column, Row, Table } from "../table.ts";

const variantsPerTableMax = 16;
/** Formats and converters prepare their work once for each table object, so the variants are kept. */
const variantsByTable = new WeakMap<Table, RecentMap<string, Table>>();

/** Returns the variant that these rows need, or null if they need none. The key's schema never changes. */
export function withSpareTypes(
  table: Table,
  keyColumns: readonly string[],
  rows: readonly (Row | null)[],
): Table | null {
  const needsSpare = ({ name, type }: Column, at: number): boolean =>
    !keyColumns.includes(name) && rows.some((row) => type.spare?.isNeeded(row?.[at]));
  const needs = table.columns.map(needsSpare);
  if (!needs.includes(true)) return null;
  const variants = variantsByTable.get(table) ?? new RecentMap<string, Table>(variantsPerTableMax);
  variantsByTable.set(table, variants);
  const columnOf = (column: Column, at: number): Column =>
    needs[at] ? { ...column, type: column.type.spare!.type, defaultValue: undefined } : column;
  const variant = variants.get(String(needs)) ?? { ...table, columns: table.columns.map(columnOf) };
  variants.set(String(needs), variant);
  return variant;
}
