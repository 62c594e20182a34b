// Decodes JSON without a schema straight into the columns of one table schema (decision 0077). It takes only a record
// that the converter would parse and that `TableRows` would turn into the same row. All others are left to these two,
// so it refuses nothing and changes no schema.
//
// This is a fast path that makes no JavaScript objects. The decoder writes each record into the next of
// `decodedRowsMax` rows of typed arrays, its cells, and reuses these rows in turn.
import { DataError } from "@blumfeld/connect";
import { isFields, plainFromJson } from "@blumfeld/connect/data";
import {
  type ColumnField,
  type ColumnType,
  cellStates,
  compileJsonDecoder,
  type JsonDecoder,
  textAt,
} from "@blumfeld/core/columns";
import { type Field, recordNameOf, type StructType } from "@blumfeld/iceberg/format";
import { typeOfValue } from "./column-types.ts";
import { DecodedJson, type JsonCells } from "./decoded-json.ts";
import { fieldConverter, type RowRules } from "./row-converter.ts";

/**
 * The worker decodes all records of a `put` before the task gets them. By default a `put` has fewer than this, so none
 * is overwritten before it is read.
 */
export const decodedRowsMax = 1024;
/** Each name without a column makes the decoder be compiled again. */
const otherNamesMax = 32;

const anyJson: ColumnType = { kind: "json" };
/** Values of the other types are parsed and converted one by one. */
const cellTypes: Readonly<Record<string, ColumnType>> = {
  boolean: { kind: "boolean" },
  int: { kind: "integer", min: -(2 ** 31), max: 2 ** 31 - 1 },
  long: { kind: "integer", min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER },
  double: { kind: "double" },
  string: { kind: "text" },
};

/**
 * Whether the fast path may store this number in a double column. It may not store one above 2^53, which could be an
 * integer that the usual path refuses to round. Nor may it store `-0`, which the usual path reads as 0.
 */
const isPlainDouble = (value: number): boolean => Math.abs(value) <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0);

export class JsonRows {
  readonly schema: StructType;
  readonly #rules: RowRules;
  readonly #isKeyed: boolean;
  /** Those of the table's columns, and then those of the names that records have had beside them. */
  #fields: readonly ColumnField[];
  readonly #columnKeys: ReadonlySet<string>;
  readonly #otherNames = new Set<string>();
  readonly #converters: readonly ((value: unknown) => unknown)[];
  /** Null if no decoder can be compiled for the schema, so that every record is parsed. */
  #cells: JsonCells | null;
  #hasNewField = false;

  /**
   * Compiles a decoder for the schema's columns, and a converter for the values that it cannot store itself. There is
   * no decoder if two columns have names that count as equal. A field without a column sets `#hasNewField` if the
   * schema may evolve, which leaves its record to the usual path.
   */
  constructor(schema: StructType, rules: RowRules, isKeyed: boolean) {
    const onUnknown = (path: string, value: unknown): void => {
      if (rules.isEvolving) this.#hasNewField ||= typeOfValue(value, [], rules) !== null;
      else rules.onUnknown(path, value);
    };
    this.schema = schema;
    this.#rules = { ...rules, onUnknown };
    this.#isKeyed = isKeyed;
    this.#fields = schema.fields.map((field) => this.#fieldOf(field));
    this.#columnKeys = new Set(this.#fields.map(({ name }) => rules.nameKey(name)));
    this.#converters = schema.fields.map((field) => fieldConverter(field, null, recordNameOf(field), this.#rules));
    this.#cells = this.#columnKeys.size === schema.fields.length ? this.#compile(this.#fields) : null;
  }

  /**
   * Decodes a record's value into the next row of the cells. Null if the record has to be parsed. The result refers to
   * `bytes`.
   */
  decode(bytes: Buffer): DecodedJson | null {
    const cells = this.#cells;
    if (cells === null) return null;
    const recordNumber = cells.decodedCount++;
    const row = recordNumber % decodedRowsMax;
    if (!cells.decoder.decode(bytes, 0, bytes.length, row)) return null;
    const { columns } = cells.decoder;
    const { fields } = this.schema;
    let converted: unknown[] | null = null;
    // This loop runs for each cell. The decoder has filled the row in all of its columns.
    for (let at = 0; at < columns.length; at++) {
      const { numbers, states, type } = columns[at]!;
      const state = states[row]!;
      const isNullOrMissing = state < cellStates.value;
      if (isNullOrMissing) {
        // The decoder's columns after those of the schema are for fields that the table does not store.
        if (at < fields.length && fields[at]!.required) return null;
      } else if (type.kind === "double") {
        if (!isPlainDouble(numbers[row]!)) return null;
      } else if (
        type.kind === "json" ||
        (type.kind === "text" && (this.#isKeyed || state === cellStates.escapedText))
      ) {
        // Nested JSON and a string with escapes cannot be stored as they are. In a table with keys, every string is
        // looked at, because it may be a source's placeholder for an unchanged value.
        converted ??= new Array(columns.length);
        converted[at] = this.#convert(cells.decoder, at, row, bytes);
        if (converted[at] === undefined) return null;
      }
    }
    return new DecodedJson(bytes, cells, recordNumber, row, converted);
  }

  /**
   * Makes sure that a decoded record can still be read. It is decoded again if the schema has changed or its row of the
   * cells was reused meanwhile. Null if it has to be parsed.
   */
  renewed(json: DecodedJson): DecodedJson | null {
    const { cells, number } = json;
    const isValid = cells.schema === this.schema && cells.decodedCount - number <= decodedRowsMax;
    return isValid ? json : this.decode(json.bytes);
  }

  /**
   * Tells the decoder about those fields of a parsed value that have no column. It gives up on a record with a field
   * that it does not know, so this lets later records with these fields take the fast path.
   */
  learn(value: unknown): void {
    if (this.#cells === null || !isFields(value)) return;
    for (const name in value) {
      if (this.#otherNames.size === otherNamesMax) return;
      if (this.#columnKeys.has(this.#rules.nameKey(name)) || this.#otherNames.has(name)) continue;
      this.#otherNames.add(name);
      const fields = [...this.#fields, { name, type: anyJson }];
      const cells = this.#compile(fields);
      if (cells === null) continue;
      this.#fields = fields;
      this.#cells = cells;
    }
  }

  /** Describes a column of the table to the decoder. */
  #fieldOf(field: Field): ColumnField {
    const { nameKey } = this.#rules;
    const name = recordNameOf(field);
    const type = (typeof field.type === "string" && cellTypes[field.type]) || anyJson;
    const tableIgnoresCase = nameKey("A") === nameKey("a");
    // The decoder can ignore case only in names of printable ASCII without quotes and backslashes. If a record spells
    // any other name in another case, the decoder does not know the field, and the record is parsed.
    const isPlainAscii = /^[ !#-[\]-~]*$/.test(name);
    return { name, type, ignoresCase: tableIgnoresCase && isPlainAscii };
  }

  #compile(fields: readonly ColumnField[]): JsonCells | null {
    const decoder = compileJsonDecoder(fields, { rowsMax: decodedRowsMax, undeclared: "handOver" });
    return decoder && { decoder, schema: this.schema, decodedCount: 0, memory: null };
  }

  /**
   * Parses one cell, and converts it for its column. Null if the field has no column, and undefined if the whole record
   * has to be parsed.
   */
  #convert({ columns }: JsonDecoder, at: number, row: number, bytes: Buffer): unknown {
    const column = columns[at]!;
    const { name } = this.#fields[at]!;
    const text = textAt(column, row, bytes);
    const convert = this.#converters[at];
    this.#hasNewField = false;
    try {
      const value = column.type.kind === "json" ? plainFromJson(text) : text;
      // A record with an object in the field `source` may be Debezium's envelope, which only the usual path applies.
      if (this.#isKeyed && typeof value === "object" && name.toLowerCase() === "source") return undefined;
      // A placeholder stands for an unchanged value that the source has not sent, and needs the key's former row.
      if (this.#rules.isPlaceholder?.(value)) return undefined;
      if (convert === undefined) this.#rules.onUnknown(name, value);
      const converted = convert === undefined ? null : convert(value);
      // Both calls above set `#hasNewField` if they meet a field for which the table is to get a column.
      return this.#hasNewField ? undefined : converted;
    } catch (error) {
      // The usual path meets the same error again, and reports it as the converter's or the sink's.
      if (error instanceof DataError) return undefined;
      throw error;
    }
  }
}
