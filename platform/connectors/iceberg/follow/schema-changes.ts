// Notices that a database's table was altered, from the fields of its rows. The change records show neither an ALTER
// TABLE nor what it does to the existing rows. So this finds the columns in which the older rows may now be wrong.
import { currentSchema, type Field, recordNameOf, type TableMetadata, type Type, widened } from "@blumfeld/iceberg";
import { meaningOf } from "../../base/meanings.ts";
import type { Change } from "../records/change.ts";
import { typeOfSchema } from "../records/column-types.ts";
import { isFittable, mayBeFitted } from "../records/fitted-types.ts";
import { typeText } from "../records/retypes.ts";
import type { TableRules } from "../records/table-rows.ts";

/** What is stored with the table's offsets, under these names. */
export interface ShapeMarks {
  /**
   * The highest id among the known columns. A column with a higher id was added for records that are not committed yet,
   * and counts as new when these are read again.
   */
  readonly columnId?: number | undefined;
  /** Where the rows differ from the table as it is known: `gone`, `unstored`, or the field's type. */
  readonly odd?: Readonly<Record<string, string>> | undefined;
  /** The order of the rows' fields, if it is not that of the columns. */
  readonly order?: readonly string[] | undefined;
  /** The rows' decimals and times, if columns are fitted. A double or a string that is not among them was one at the source. */
  readonly fittable?: readonly string[] | undefined;
}

/** A row and the table that it is compared with. The keys of the maps are names as `nameKey` normalizes them. */
interface Comparison {
  readonly fields: ReadonlyMap<string, RowField>;
  readonly columns: ReadonlyMap<string, Field>;
  /** The differences that earlier rows have shown: the mark `odd`. */
  readonly earlierDifferences: ReadonlyMap<string, string>;
  /** Whether this is the first row of the topic that is compared with the table. */
  readonly isFirstRow: boolean;
  /** Whether the sink may add columns. */
  readonly isEvolving: boolean;
  /** Whether an earlier row has had the field, or the table has had its column before the uncommitted records. */
  readonly isKnown: (key: string) => boolean;
}

export interface SchemaChanges {
  /** The marks for the table as it is now. */
  readonly marks: Pick<ShapeMarks, "fittable" | "odd" | "order">;
  /** What may be wrong in the older rows, a sentence for each column. */
  readonly warnings: string[];
  readonly retyped: { readonly column: Field; readonly type: Type }[];
}

interface RowField {
  readonly name: string;
  /** Null without a schema. */
  readonly type: Type | null;
  /** The type as a string that can be compared, with the unit of a time that is stored as a number. */
  readonly text: string | null;
  /** Whether the database may have given the older rows a value when the field was added. */
  readonly mayBeFilled: boolean;
}

/**
 * Describes the fields of a row for comparison with the table's columns. Without a schema, only their names are known.
 * `mayBeFilled` says that adding such a column may have given the database's older rows a value, as it does for a
 * required column or one with a default. `text` is the type as a string, such as `long (io.debezium.time.MicroTime)`.
 */
function fieldsOf(
  { schema, value }: Change,
  columns: Comparison["columns"],
  rules: TableRules,
  fittable: ShapeMarks["fittable"],
): RowField[] {
  if (schema === null)
    return Object.keys(value as object).map((name) => ({ name, type: null, text: null, mayBeFilled: true }));
  return (schema.fields ?? []).map(({ name, schema: inner }) => {
    const stored = columns.get(rules.nameKey(name))?.type;
    const isFitted =
      rules.isFitting && (fittable?.includes(name) ?? true) && stored !== undefined && mayBeFitted(stored, inner);
    const type = isFitted ? stored : typeOfSchema(inner, rules);
    // A time that is stored as a number may change its unit and keep its type.
    const unit = (type === "int" || type === "long") && meaningOf(inner) !== null ? ` (${inner.name})` : "";
    const mayBeFilled = !inner.isOptional || (inner.defaultValue ?? null) !== null;
    return { name, type, text: type && typeText(type) + unit, mayBeFilled };
  });
}

/** Whether Iceberg can widen either of the two types to the other. */
const isWidening = (have: Type, want: Type): boolean =>
  typeof have === "string" &&
  typeof want === "string" &&
  (widened(have, want) !== have || widened(want, have) !== want);

/**
 * Returns the names that have moved toward the end, compared with their order in `former`. From `a, b, c` to `a, c, b`,
 * that is `b`. A column that was dropped and added again shows in this way. Names that `former` lacks are ignored.
 */
function movedTowardEnd(names: readonly string[], former: readonly string[]): string[] {
  const places = new Map(former.map((name, at) => [name, at]));
  const moved: string[] = [];
  let highest = -1;
  for (const name of names) {
    const place = places.get(name) ?? highest;
    if (place < highest) moved.push(name);
    else highest = place;
  }
  return moved;
}

/**
 * Indexes the row's fields and the table's columns by name, and reads what the stored marks say of earlier rows.
 * `columnId` is the highest id among the columns that those rows have known. At the first row it is undefined, and all
 * columns count as known.
 */
function comparisonOf(
  metadata: TableMetadata,
  { columnId, fittable, odd = {} }: ShapeMarks,
  change: Change,
  rules: TableRules,
): Comparison {
  const { isEvolving, nameKey } = rules;
  const columns = new Map(currentSchema(metadata).fields.map((column) => [nameKey(recordNameOf(column)), column]));
  const fields = new Map(fieldsOf(change, columns, rules, fittable).map((field) => [nameKey(field.name), field]));
  const earlierDifferences = new Map(Object.entries(odd));
  const isKnown = (key: string): boolean => {
    if (earlierDifferences.has(key)) return true;
    const column = columns.get(key);
    return column !== undefined && (columnId === undefined || column.id <= columnId);
  };
  return { fields, columns, earlierDifferences, isFirstRow: columnId === undefined, isEvolving, isKnown };
}

/**
 * Says how a field differs from its column: "unstored" if it has no column and gets none, or else the field's type as
 * a string (`text`) if that is not the column's. Null if there is no difference.
 */
function differenceOf({ text, type }: RowField, column: Field | undefined, isEvolving: boolean): string | null {
  if (column !== undefined) return text === typeText(column.type) ? null : text;
  if (type === null || !isEvolving) return "unstored";
  // The field is about to get a column of its type. `text` differs from that only if it has the unit of a time.
  return text === typeText(type) ? null : text;
}

/**
 * Returns the warning for a field that is seen for the first time, or null if the older rows are right without it.
 * `hasDroppedColumn` says that the same row lacks a former column, which may have been renamed to this field.
 */
function newFieldWarning(
  { mayBeFilled, name, type }: RowField,
  { isEvolving, isFirstRow }: Comparison,
  hasDroppedColumn: boolean,
): string | null {
  const getsColumn = type !== null && isEvolving;
  if (isFirstRow && !getsColumn) return null;
  if (!isEvolving) return `the new column ${name} is not stored without iceberg.tables.evolve-schema-enabled`;
  if (!mayBeFilled && !hasDroppedColumn) return null;
  return `the column ${name} is new, and older rows have null where the database may have a value`;
}

/**
 * Finds what has happened to a field that was seen before. Returns a warning about the older rows, or the type that
 * its column needs now, or neither. `text` is the field's type as a string. For a time that is stored as a number, it
 * ends with the unit in parentheses.
 */
function knownFieldChange(
  key: string,
  { name, text, type }: RowField,
  { columns, earlierDifferences, isFirstRow }: Comparison,
): { readonly warning?: string; readonly retype?: SchemaChanges["retyped"][number] } {
  // This is "gone" if the last row has lacked the field, and that row's type of it if that was not the column's.
  const earlierDifference = earlierDifferences.get(key);
  if (earlierDifference === "gone")
    return { warning: `the column ${name} was added again, and older rows have its former values` };
  const column = columns.get(key);
  if (column === undefined || type === null || isFirstRow) return {};
  const columnText = typeText(column.type);
  const earlierText = earlierDifference ?? columnText;
  if (text === earlierText) return {};
  const fitsColumn = text === columnText || isWidening(column.type, type);
  if (fitsColumn) {
    const hadUnit = earlierDifference?.includes(" (");
    return hadUnit ? { warning: `the column ${name} has another type, and older rows have the former unit` } : {};
  }
  const differsOnlyInUnit = typeText(type) === columnText;
  if (differsOnlyInUnit)
    return { warning: `the column ${name} has the new type ${text}, and older rows have the former unit` };
  return { retype: { column, type } };
}

/**
 * Warns of the fields that have moved toward the end of the row. A column that is dropped and added again between two
 * changes shows only in this way. `earlierOrder` is the order of the last row's fields, if that was not the columns'
 * order. The returned `order` says the same of this row.
 */
function compareOrder(
  { columns, earlierDifferences, fields, isFirstRow, isKnown }: Comparison,
  earlierOrder: ShapeMarks["order"],
): { readonly warnings: string[]; readonly order: ShapeMarks["order"] } {
  const keys = [...fields.keys()];
  const moved = isFirstRow ? [] : movedTowardEnd(keys.filter(isKnown), earlierOrder ?? [...columns.keys()]);
  const warnings = moved
    .filter((key) => !earlierDifferences.has(key))
    .map((key) => `the column ${fields.get(key)!.name} has moved, and may have been added again`);
  const columnsThenNewFields = [...new Set([...columns.keys(), ...keys])];
  const isInColumnOrder = movedTowardEnd(keys, columnsThenNewFields).length === 0;
  return { warnings, order: isInColumnOrder ? undefined : keys };
}

/**
 * Compares the fields of a row with the table's columns. Returns warnings about older rows, the columns that need
 * another type, and the *marks* to pass to the next call. These remember how the row differs from the table (`odd`) and
 * the order of its fields (`order`), so that each change is reported once.
 *
 * A late row, which arrives after newer ones, may be from before an ALTER TABLE. So only those of its fields count that
 * were never seen.
 */
export function detectSchemaChanges(
  metadata: TableMetadata,
  marks: ShapeMarks,
  change: Change,
  rules: TableRules,
  isLate: boolean,
): SchemaChanges {
  const comparison = comparisonOf(metadata, marks, change, rules);
  const { columns, earlierDifferences, fields, isEvolving, isFirstRow, isKnown } = comparison;
  const differences = new Map(isLate ? earlierDifferences : []);
  const warnings: string[] = [];
  const retyped: SchemaChanges["retyped"] = [];

  const absentColumns = isLate ? [] : [...columns].filter(([key]) => !fields.has(key) && isKnown(key));
  for (const [key, { name }] of absentColumns) {
    differences.set(key, "gone");
    const isNewlyDropped = earlierDifferences.get(key) !== "gone" && (isEvolving || !isFirstRow);
    if (isNewlyDropped) warnings.push(`the column ${name} was dropped or renamed, and older rows still have it`);
  }
  const hasDroppedColumn = warnings.length > 0;

  for (const [key, field] of fields) {
    if (isLate && isKnown(key)) continue;
    const difference = differenceOf(field, columns.get(key), isEvolving);
    if (difference !== null) differences.set(key, difference);
    if (isKnown(key)) {
      const { retype, warning } = knownFieldChange(key, field, comparison);
      if (warning !== undefined) warnings.push(warning);
      if (retype !== undefined) retyped.push(retype);
    } else {
      const warning = newFieldWarning(field, comparison, hasDroppedColumn);
      if (warning !== null) warnings.push(warning);
    }
  }

  const odd = differences.size === 0 ? undefined : Object.fromEntries(differences);
  if (isLate) return { marks: { odd, order: marks.order }, warnings, retyped };
  if (change.schema === null) return { marks: { odd, order: undefined }, warnings, retyped };
  const { order, warnings: orderWarnings } = compareOrder(comparison, marks.order);
  const fittable = rules.isFitting
    ? change.schema.fields?.filter(({ schema }) => isFittable(schema)).map(({ name }) => name)
    : undefined;
  return { marks: { fittable, odd, order }, warnings: [...warnings, ...orderWarnings], retyped };
}
