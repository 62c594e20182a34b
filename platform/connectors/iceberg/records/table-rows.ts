// Makes the rows and keys of one table schema from records, and says when the schema has to change for a record.

import { DataError, type Schema, type SchemaAndValue } from "@blumfeld/connect";
import { isFields, perSchema } from "@blumfeld/connect/data";
import { unchanged } from "@blumfeld/iceberg";
import {
  allFields,
  type Column,
  columnsOf,
  currentSchema,
  evolvedSchema,
  type Field,
  kindOf,
  type Row,
  recordNameOf,
  type StructType,
  selected,
  type TableMetadata,
  type Schema as TableSchema,
  type Type,
} from "@blumfeld/iceberg/format";
import type { Change } from "./change.ts";
import { type TypeRules, typeOfSchema, typeOfValue } from "./column-types.ts";
import { fittedTo } from "./fitted-types.ts";
import { type RowRules, refuseValue, rowConverter } from "./row-converter.ts";

export type TableRules = RowRules & TypeRules;

const fieldsMax = 2000;

/** Returns the struct. Throws a DataError if it has too many fields. */
function bounded<Struct extends StructType>(struct: Struct): Struct {
  const count = allFields(struct).length;
  if (count <= fieldsMax) return struct;
  throw new DataError(
    `the table would have ${count} fields, and ${fieldsMax} are allowed; if the names are data, use JsonToMapTransform`,
  );
}

/** The columns that a value needs. `samples` are the values of the records around it, which help to infer types. */
export function wantedType(
  { kind = "plain", schema, value }: SchemaAndValue & Partial<Pick<Change, "kind">>,
  rules: TypeRules & Pick<RowRules, "isFitting">,
  samples: readonly unknown[],
): StructType {
  // A string of a database is a string, whatever it looks like.
  const inference = { ...rules, hasIsoTimes: rules.hasIsoTimes && kind === "plain" };
  const type: Type | null = schema === null ? typeOfValue(value, samples, inference) : typeOfSchema(schema, rules);
  if (type === null || kindOf(type) !== "struct") return refuseValue(value);
  return bounded((rules.isFitting ? fittedTo(type, schema, value) : type) as StructType);
}

/** Whether the column can hold its field of this value. */
export function fits(column: Field, { schema, value }: SchemaAndValue, rules: RowRules): boolean {
  const type: StructType = { type: "struct", fields: [{ ...column, required: false }] };
  try {
    const convert = rowConverter(type, schema, { ...rules, onUnknown() {} });
    convert(value);
    return true;
  } catch (error) {
    if (error instanceof DataError) return false;
    throw error;
  }
}

/** Returns a function that calls `prepare` once for each schema and caches the result, also for no schema (null). */
function cachedBySchema<Prepared>(prepare: (schema: Schema | null) => Prepared): (schema: Schema | null) => Prepared {
  const forSchema = perSchema(prepare);
  const forNoSchema = prepare(null);
  return (schema) => (schema === null ? forNoSchema : forSchema(schema));
}

/** Whether a key has only the field `id`, as the keys of MongoDB's records do. The document calls that field `_id`. */
export const isDocumentKey = (key: unknown): key is { readonly id: unknown } =>
  isFields(key) && Object.keys(key).join() === "id";

export class TableRows {
  readonly #metadata: TableMetadata;
  readonly #rules: TableRules;
  readonly #rowConverterFor: (schema: Schema | null) => (value: unknown) => Row;
  readonly #keyConverterFor: (schema: Schema | null) => (value: unknown) => Row;
  /** The records' schemas that are known to need no change of the table. */
  readonly #fittingSchemas = new WeakSet<Schema>();
  /** The key columns in a row, and in a key by itself. */
  readonly #keyInRow: readonly Column[];
  readonly #keyColumns: readonly Column[];
  readonly #keyNames: readonly string[];
  #hasNewField = false;

  /**
   * Prepares the converters for rows and for keys, each made once for every schema of the records. If the table's
   * schema may evolve, a field without a column sets `#hasNewField`, by which `rowOf` learns that a column has to be
   * added.
   */
  constructor(metadata: TableMetadata, rules: TableRules, keyIds: readonly number[]) {
    const type = currentSchema(metadata);
    const keyType = selected(type, keyIds);
    const onUnknown = (path: string, value: unknown): void => {
      if (rules.isEvolving) this.#hasNewField ||= typeOfValue(value, [], rules) !== null;
      else rules.onUnknown(path, value);
    };
    this.#metadata = metadata;
    this.#rules = rules;
    this.#rowConverterFor = cachedBySchema((schema) => rowConverter(type, schema, { ...rules, onUnknown }));
    this.#keyConverterFor = cachedBySchema((schema) =>
      rowConverter(keyType, schema, {
        nameKey: rules.nameKey,
        isFitting: rules.isFitting,
        isEvolving: false,
        onUnknown() {},
      }),
    );
    this.#keyInRow = columnsOf(type).filter(({ id }) => keyIds.includes(id));
    this.#keyColumns = columnsOf(keyType);
    this.#keyNames = keyType.fields.map(recordNameOf);
  }

  /** A copy that also takes values of other kinds than their columns, such as a number for a string. */
  lenient(): TableRows {
    const keyIds = this.#keyInRow.map(({ id }) => id);
    return new TableRows(this.#metadata, { ...this.#rules, isLenient: true }, keyIds);
  }

  /**
   * Converts a value to a row. Null if the table's schema has to change first. A record's schema is compared with the
   * table only the first time. Without a schema, the need shows during the conversion: it fails, or it meets a field
   * without a column and sets `#hasNewField`.
   */
  rowOf(data: SchemaAndValue): Row | null {
    const { schema, value } = data;
    const needsChange = (): boolean => this.#rules.isEvolving && this.evolved(this.#metadata, data, []) !== null;
    if (schema !== null && !this.#fittingSchemas.has(schema)) {
      if (needsChange()) return null;
      this.#fittingSchemas.add(schema);
    }
    this.#hasNewField = false;
    let row: Row;
    try {
      row = this.#rowConverterFor(schema)(value);
    } catch (error) {
      if (schema === null && needsChange()) return null;
      throw error;
    }
    return this.#hasNewField ? null : this.withKey(row);
  }

  /** Throws a DataError if a key column of the row has no value. */
  withKey(row: Row): Row {
    return withKey(row, this.#keyInRow);
  }

  /**
   * The schema that this metadata needs for the value, or null if it needs no change. Throws if the value would not fit
   * that either.
   */
  evolved(metadata: TableMetadata, data: SchemaAndValue, samples: readonly unknown[]): TableSchema | null {
    const rules = { ...this.#rules, isInferred: data.schema === null, onUnknown() {} };
    const schema = evolvedSchema(metadata, wantedType(data, rules, samples), rules);
    // The value is converted only so that this throws if it does not fit.
    if (schema !== null) rowConverter(bounded(schema), data.schema, rules)(data.value);
    return schema;
  }

  /** The key in a row or in a record's key. A key that is not a struct is the value of the only key column. */
  keyOf({ schema, value }: SchemaAndValue): Row {
    // The key of a MongoDB record has the field `id`, which is the value of the document's column `_id`.
    if (this.#keyNames.join() === "_id" && isDocumentKey(value)) return this.keyOf({ schema: null, value: value.id });
    if (isFields(value) || value instanceof Map) return withKey(this.#keyConverterFor(schema)(value), this.#keyColumns);
    return withKey(this.#keyConverterFor(null)({ [this.#keyNames[0]!]: value }), this.#keyColumns);
  }
}

/** Returns the row. Throws a DataError if one of these key columns has no value in it. */
function withKey(row: Row, columns: readonly Column[]): Row {
  for (const { name, read } of columns) {
    const value = read(row);
    if (value === null || value === undefined || value === unchanged)
      throw new DataError(`the key column ${name} has no value, so the record names no row`);
  }
  return row;
}
