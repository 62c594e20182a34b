// How the rows of a table appear in records: the schemas of key and value, and the conversion of rows. Prepared once for each table, and again after a change
// of its columns.

import { type Config, DataError, type Field, type Schema, schemaOf, struct } from "@blumfeld/connect";
import { setMember } from "@blumfeld/core/json";
import { ColumnRules } from "../choice/column-rules.ts";
import { KeyChoice } from "../choice/key-choice.ts";
import { type Column, type Row, type Table, tableText, unavailable } from "../table.ts";
import { Notices } from "../task/notices.ts";
import { placeholderOf, zeroOf } from "../types/stand-ins.ts";
import type { Fields } from "./fields.ts";
import { adjustedName, fieldNameAdjustment, type NameAdjustment, TopicNames } from "./names.ts";

export interface TableFormat {
  readonly topic: string;
  /** The columns that make up a record's key, in order. */
  readonly keyColumns: readonly string[];
  /** The columns whose values appear in the key or the value of a record. */
  readonly usedColumns: ReadonlySet<string>;
  /** The indexes of those of them whose types cannot hold `unavailable.value.placeholder`. */
  readonly unmarkable: readonly number[];
  /** The schema of a record's key. Null if the table has no key. */
  readonly keySchema: Schema | null;
  readonly envelopeSchema: Schema;
  key(row: Row): Fields | null;
  row(row: Row): Fields;
  /** Whether two rows are equal in all columns that appear in records. */
  isSame(one: Row, other: Row): boolean;
}

export const transactionBlockSchema = struct(
  { id: schemaOf("string"), total_order: schemaOf("int64"), data_collection_order: schemaOf("int64") },
  { name: "event.block", version: 1, isOptional: true },
);

export class TableFormats {
  readonly #names: TopicNames;
  readonly #rules: ColumnRules;
  readonly #keys: KeyChoice;
  readonly #sourceSchema: Schema;
  readonly #placeholder: Buffer;
  readonly #schemaNames: NameAdjustment;
  readonly #fieldNames: NameAdjustment;
  readonly #notices: Notices;
  /** `event.converting.failure.handling.mode`. */
  readonly #convertingMode: string;
  readonly #known = new WeakMap<Table, TableFormat>();

  constructor(config: Config, sourceSchema: Schema, names = new TopicNames(config), notices = new Notices()) {
    const lower = (name: string, fallback: string): string => config[name]?.trim().toLowerCase() || fallback;
    this.#names = names;
    this.#notices = notices;
    this.#convertingMode = lower("event.converting.failure.handling.mode", "fail");
    this.#rules = new ColumnRules(config);
    this.#keys = new KeyChoice(config["message.key.columns"]);
    this.#sourceSchema = sourceSchema;
    this.#placeholder = placeholderBytes(config["unavailable.value.placeholder"] ?? "__debezium_unavailable_value");
    this.#schemaNames = lower("schema.name.adjustment.mode", "none") as NameAdjustment;
    this.#fieldNames = fieldNameAdjustment(config);
  }

  of(table: Table): TableFormat {
    let format = this.#known.get(table);
    if (format === undefined) {
      format = this.#make(table);
      this.#known.set(table, format);
    }
    return format;
  }

  #make(table: Table): TableFormat {
    const topic = this.#names.ofTable(table.id);
    const schemaName = (end: string): string => adjustedName(`${topic}.${end}`, this.#schemaNames);
    // A table that is gone has no columns, and only a truncate record.
    const keyNames = table.columns.length === 0 ? [] : this.#keys.of(table);
    const keys = keyNames.map((name) => this.#keyPart(table, name));
    const values = table.columns.flatMap((column, index) => this.#valuePart(table, column, index) ?? []);
    checkFieldNames(table, keys);
    checkFieldNames(table, values);
    const used = [...keys, ...values];
    const rowSchema = structOf(values, { isOptional: true, name: schemaName("Value") });
    const optionalInt64 = schemaOf("int64", { isOptional: true });
    return {
      topic,
      keyColumns: keyNames,
      usedColumns: new Set(used.map(({ index }) => table.columns[index]!.name)),
      unmarkable: values.filter(({ leftOut, nothing }) => leftOut === nothing).map(({ index }) => index),
      keySchema: keys.length === 0 ? null : structOf(keys, { isOptional: false, name: schemaName("Key") }),
      envelopeSchema: struct(
        {
          before: rowSchema,
          after: rowSchema,
          source: this.#sourceSchema,
          transaction: transactionBlockSchema,
          op: schemaOf("string"),
          ts_ms: optionalInt64,
          ts_us: optionalInt64,
          ts_ns: optionalInt64,
        },
        { name: schemaName("Envelope"), version: 2 },
      ),
      key: (row) => (keys.length === 0 ? null : convert(keys, row, table)),
      row: (row) => convert(values, row, table),
      isSame: (one, other) =>
        values.every(({ index }) => other[index] === unavailable || sameRaw(one[index], other[index])),
    };
  }

  #keyPart(table: Table, name: string): Part {
    const index = table.columns.findIndex((column) => column.name === name);
    const column = table.columns[index]!;
    return partOf(
      column,
      index,
      adjustedName(name, this.#fieldNames, true),
      schemaOfColumn(column, {}),
      this.#placeholder,
    );
  }

  #valuePart(table: Table, column: Column, index: number): Part | null {
    const { isIncluded, parameters, texts } = this.#rules.of(table.id, column);
    if (!isIncluded || column.isHidden === true) return null;
    const name = adjustedName(column.name, this.#fieldNames, true);
    const strict = partOf(column, index, name, schemaOfColumn(column, parameters), this.#placeholder);
    const part = this.#convertingMode === "fail" || !column.isOptional ? strict : this.#lenient(table, column, strict);
    if (texts.length === 0 || column.isText !== true) return part;
    const change = (value: unknown): unknown =>
      texts.reduce<unknown>((text, rule) => rule.change(text as string | null), value);
    return { ...part, nothing: change(part.nothing), convert: (value) => change(part.convert(value)) };
  }

  /** Makes null of a value that cannot be converted. */
  #lenient(table: Table, column: Column, part: Part): Part {
    const name = `${tableText(table.id)}.${column.name}`;
    const convert = (value: unknown): unknown => {
      try {
        return part.convert(value);
      } catch (error) {
        if (this.#convertingMode === "warn")
          this.#notices.loseValues(
            tableText(table.id),
            `conversion of ${column.name}`,
            `A value of ${name} was sent as null (event.converting.failure.handling.mode=warn): ${(error as Error).message}.`,
          );
        return null;
      }
    };
    return { ...part, convert };
  }
}

/** Throws if two columns get the same field, because one value would replace the other. */
function checkFieldNames({ columns, id }: Table, parts: readonly Part[]): void {
  const owners = new Map<string, number>();
  for (const { index, name } of parts) {
    const owner = owners.get(name) ?? index;
    if (owner !== index)
      throw new Error(
        `the columns ${columns[owner]!.name} and ${columns[index]!.name} of ${tableText(id)} would both become the field ${name}; set field.name.adjustment.mode=avro_unicode`,
      );
    owners.set(name, index);
  }
}

/** How one column becomes a field of a record's key or value. */
interface Part {
  readonly name: string;
  readonly schema: Schema;
  readonly index: number;
  /** The value that the field has in a record if the column is NULL. */
  readonly nothing: unknown;
  /** The field's value if the database has left the column out of its log because the change did not touch it. */
  readonly leftOut: unknown;
  convert(value: unknown): unknown;
}

function partOf(column: Column, index: number, name: string, schema: Schema, placeholder: Buffer): Part {
  const nothing = schema.isOptional ? null : zeroOf(schema);
  const leftOut = placeholderOf(schema, placeholder) ?? nothing;
  return { name, schema, index, nothing, leftOut, convert: (value) => column.type.convert(value) ?? nothing };
}

function schemaOfColumn(
  { defaultValue, isOptional, type }: Column,
  parameters: Readonly<Record<string, string>>,
): Schema {
  const { schema } = type;
  return {
    ...schema,
    isOptional,
    ...(defaultValue === undefined || defaultValue === null ? {} : { defaultValue }),
    ...(Object.keys(parameters).length === 0 ? {} : { parameters: { ...schema.parameters, ...parameters } }),
  };
}

function structOf(parts: readonly Part[], details: { readonly isOptional: boolean; readonly name: string }): Schema {
  const fields: Field[] = parts.map(({ name, schema }) => ({ name, schema }));
  return { type: "struct", fields, ...details };
}

function convert(parts: readonly Part[], row: Row, table: Table): Fields {
  const fields: Fields = {};
  let column = "";
  try {
    for (const part of parts) {
      column = part.name;
      const value = row[part.index];
      if (value === null || value === undefined) setMember(fields, column, part.nothing);
      else setMember(fields, column, value === unavailable ? part.leftOut : part.convert(value));
    }
  } catch (error) {
    const place = `the column ${column} of ${tableText(table.id)}`;
    throw new DataError(`${place} has a value that cannot be converted: ${(error as Error).message}`, { cause: error });
  }
  return fields;
}

function sameRaw(one: unknown, other: unknown): boolean {
  return one === other || (Buffer.isBuffer(one) && Buffer.isBuffer(other) && one.equals(other));
}

/** The bytes of `unavailable.value.placeholder`. Its value is a text, or bytes in hexadecimal digits after `hex:`. */
function placeholderBytes(text: string): Buffer {
  return text.startsWith("hex:") ? Buffer.from(text.slice(4), "hex") : Buffer.from(text);
}
