// Notices that a database's table was altered, from the fields of its rows. The log has no ALTER TABLE, and none of the
// changes that it makes to the rows that exist. So this finds the columns in which the older rows may now be wrong.
import { currentSchema, type Field, recordNameOf, type TableMetadata, type Type, widened } from "@blumfeld/iceberg";
import { meaningOf } from "../../base/meanings.ts";
import type { Change } from "../records/change.ts";
import { typeOfSchema } from "../records/column-types.ts";
import { typeText } from "../records/retypes.ts";
import type { TableRules } from "../records/table-rows.ts";

export interface ShapeMarks {
  /** Columns with a higher id were added for records that the table's offsets have not passed. */
  readonly columnId?: number | undefined;
  /** Where the rows differ from the table as it is known: `gone`, `unstored`, or the field's type. */
  readonly odd?: Readonly<Record<string, string>> | undefined;
  /** The order of the rows' fields, if it is not that of the columns. */
  readonly order?: readonly string[] | undefined;
}

export interface ShapeNews {
  /** The marks for the table as it is now. */
  readonly marks: Pick<ShapeMarks, "odd" | "order">;
  /** What may be wrong in the older rows, a sentence for each column. */
  readonly doubts: string[];
  readonly retyped: { readonly column: Field; readonly type: Type }[];
}

interface RowField {
  readonly name: string;
  /** Null without a schema. */
  readonly type: Type | null;
  readonly text: string | null;
  /** Whether the database may have given the older rows a value when the field was added. */
  readonly mayBeFilled: boolean;
}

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

const isWidening = (have: Type, want: Type): boolean =>
  typeof have === "string" &&
  typeof want === "string" &&
  (widened(have, want) !== have || widened(want, have) !== want);

/** The names that now stand behind one that they stood before. */
function movedBack(names: readonly string[], former: readonly string[]): string[] {
  const places = new Map(former.map((name, at) => [name, at]));
  let last = -1;
  return names.filter((name) => {
    last = Math.max(last, places.get(name) ?? last);
    return (places.get(name) ?? last) < last;
  });
}

/** `isLate`: the row may have a shape of the past, which says nothing about what the database has now. */
export function shapeNews(
  metadata: TableMetadata,
  { columnId, odd: known = {}, order }: ShapeMarks,
  change: Change,
  rules: TableRules,
  isLate: boolean,
): ShapeNews {
  const { isEvolving, nameKey } = rules;
  const isFirst = columnId === undefined;
  const former = new Map(Object.entries(known));
  const odd = new Map(isLate ? former : []);
  const columns = new Map(currentSchema(metadata).fields.map((one) => [nameKey(recordNameOf(one)), one]));
  const isKnown = (key: string): boolean =>
    former.has(key) || (columns.get(key)?.id ?? Infinity) <= (columnId ?? 2 ** 31);
  const fields = new Map(fieldsOf(change, rules).map((one) => [nameKey(one.name), one]));
  const gone = isLate ? [] : [...columns].filter(([key]) => !fields.has(key) && isKnown(key));
  const lost = gone.filter(([key]) => former.get(key) !== "gone" && (isEvolving || !isFirst));
  const doubts = lost.map(([, { name }]) => `the column ${name} was dropped or renamed, and older rows still have it`);
  const retyped: ShapeNews["retyped"] = [];
  for (const [key] of gone) odd.set(key, "gone");
  for (const [key, { mayBeFilled, name, text, type }] of fields) {
    const [column, was] = [columns.get(key), former.get(key)];
    if (isLate && isKnown(key)) continue;
    const stored = column === undefined ? type && typeText(type) : typeText(column.type);
    if (column === undefined && (type === null || !isEvolving)) odd.set(key, "unstored");
    else if (text !== null && text !== stored) odd.set(key, text);
    if (!isKnown(key)) {
      if (isFirst && (type === null || !isEvolving)) continue;
      if (!isEvolving) doubts.push(`the new column ${name} is not stored without iceberg.tables.evolve-schema-enabled`);
      else if (mayBeFilled || lost.length > 0)
        doubts.push(`the column ${name} is new, and older rows have null where the database may have a value`);
    } else if (was === "gone") doubts.push(`the column ${name} was added again, and older rows have its former values`);
    else if (column === undefined || type === null || isFirst || text === (was ?? stored)) continue;
    else if (text === stored || isWidening(column.type, type)) {
      if (was?.includes(" (")) doubts.push(`the column ${name} has another type, and older rows have the former unit`);
    } else if (typeText(type) === stored)
      doubts.push(`the column ${name} has the new type ${text}, and older rows have the former unit`);
    else retyped.push({ column, type });
  }
  // A column that is dropped and added again between two changes shows only by its new place, at the end.
  const names = change.schema === null || isLate ? [] : [...fields.keys()];
  for (const key of isFirst ? [] : movedBack(names.filter(isKnown), order ?? [...columns.keys()]))
    if (!former.has(key)) doubts.push(`the column ${fields.get(key)!.name} has moved, and may have been added again`);
  const isInOrder = movedBack(names, [...new Set([...columns.keys(), ...names])]).length === 0;
  const marks = {
    odd: odd.size === 0 ? undefined : Object.fromEntries(odd),
    order: isLate ? order : isInOrder ? undefined : names,
  };
  return { marks, doubts, retyped };
}
