// Notices that a database's table was altered, from the fields of its rows. The change records show neither an ALTER
// TABLE nor what it does to the existing rows. So this finds the columns in which the older rows may now be wrong.
import { currentSchema, type Field, recordNameOf, type TableMetadata, type Type, widened } from "@blumfeld/iceberg";
import { meaningOf } from "../../base/meanings.ts";
import type { Change } from "../records/change.ts";
import { typeOfSchema } from "../records/column-types.ts";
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
}

export interface SchemaChanges {
  /** The marks for the table as it is now. */
  readonly marks: Pick<ShapeMarks, "odd" | "order">;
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
 * required column or one with a default.
 */
function fieldsOf({ schema, value }: Change, rules: TableRules): RowField[] {
  if (schema === null)
    return Object.keys(value as object).map((name) => ({ name, type: null, text: null, mayBeFilled: true }));
  return (schema.fields ?? []).map(({ name, schema: inner }) => {
    const type = typeOfSchema(inner, rules);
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
function movedBack(names: readonly string[], former: readonly string[]): string[] {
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
 * Compares the fields of a row with the table's columns. Returns warnings about older rows, the columns that need
 * another type, and the marks to store for the next call. A late row (`isLate`) may be from before an ALTER TABLE, so
 * only its fields that were never seen count.
 *
 * In the marks, `odd` has the differences that were seen already, so that each is reported once: "gone" for a column
 * that the rows lack, "unstored" for a field without a column, or else the field's differing type. `columnId` is the
 * highest id among the known columns. It is undefined at the topic's first row, when all columns count as known.
 * `isEvolving` says that the sink may add columns.
 */
export function detectSchemaChanges(
  metadata: TableMetadata,
  { columnId, odd: known = {}, order }: ShapeMarks,
  change: Change,
  rules: TableRules,
  isLate: boolean,
): SchemaChanges {
  const { isEvolving, nameKey } = rules;
  const isFirst = columnId === undefined;
  const former = new Map(Object.entries(known));
  const odd = new Map(isLate ? former : []);
  const columns = new Map(currentSchema(metadata).fields.map((one) => [nameKey(recordNameOf(one)), one]));
  /** Whether an earlier row has had the field, or the table has had its column before the uncommitted records. */
  const isKnown = (key: string): boolean =>
    former.has(key) || (columns.get(key)?.id ?? Infinity) <= (columnId ?? 2 ** 31);
  const fields = new Map(fieldsOf(change, rules).map((one) => [nameKey(one.name), one]));
  const gone = isLate ? [] : [...columns].filter(([key]) => !fields.has(key) && isKnown(key));
  const lost = gone.filter(([key]) => former.get(key) !== "gone" && (isEvolving || !isFirst));
  const warnings = lost.map(
    ([, { name }]) => `the column ${name} was dropped or renamed, and older rows still have it`,
  );
  const retyped: SchemaChanges["retyped"] = [];
  for (const [key] of gone) odd.set(key, "gone");
  for (const [key, { mayBeFilled, name, text, type }] of fields) {
    if (isLate && isKnown(key)) continue;
    const column = columns.get(key);
    const knownDifference = former.get(key);
    const stored = column === undefined ? type && typeText(type) : typeText(column.type);
    const getsNoColumn = type === null || !isEvolving;
    if (column === undefined && getsNoColumn) odd.set(key, "unstored");
    else if (text !== null && text !== stored) odd.set(key, text);
    if (!isKnown(key)) {
      if (isFirst && getsNoColumn) continue;
      if (!isEvolving)
        warnings.push(`the new column ${name} is not stored without iceberg.tables.evolve-schema-enabled`);
      else if (mayBeFilled || lost.length > 0)
        warnings.push(`the column ${name} is new, and older rows have null where the database may have a value`);
      continue;
    }
    if (knownDifference === "gone") {
      warnings.push(`the column ${name} was added again, and older rows have its former values`);
      continue;
    }
    const hasSameType = text === (knownDifference ?? stored);
    if (column === undefined || type === null || isFirst || hasSameType) continue;
    // The field's type has changed. If the column still holds it, older rows are wrong only if the unit of a time has
    // changed, which `text` shows in parentheses. Otherwise the column needs another type.
    if (text === stored || isWidening(column.type, type)) {
      const hadUnit = knownDifference?.includes(" (");
      if (hadUnit) warnings.push(`the column ${name} has another type, and older rows have the former unit`);
    } else if (typeText(type) === stored)
      warnings.push(`the column ${name} has the new type ${text}, and older rows have the former unit`);
    else retyped.push({ column, type });
  }
  // A column that is dropped and added again between two changes shows only by its new place, at the end.
  const names = change.schema === null || isLate ? [] : [...fields.keys()];
  const moved = isFirst ? [] : movedBack(names.filter(isKnown), order ?? [...columns.keys()]);
  for (const key of moved)
    if (!former.has(key)) warnings.push(`the column ${fields.get(key)!.name} has moved, and may have been added again`);
  const isInOrder = movedBack(names, [...new Set([...columns.keys(), ...names])]).length === 0;
  const newOrder = isInOrder ? undefined : names;
  const marks = { odd: odd.size === 0 ? undefined : Object.fromEntries(odd), order: isLate ? order : newOrder };
  return { marks, warnings, retyped };
}
