// Chooses the key columns of a table with upserts.

import { isFields } from "@blumfeld/connect/data";
import { commaList } from "@blumfeld/core/base";
import { type Column, columnNamed, columnsOf, recordNameOf, type Schema, TableProblem } from "@blumfeld/iceberg";
import type { Change } from "./records/change.ts";
import { isDocumentKey } from "./records/table-rows.ts";

export class TableKey {
  /** The key columns of the configuration. */
  readonly named: readonly string[];
  /** The sets of column ids that cannot become the key, because some rows have a null in them. */
  readonly refused = new Set<string>();
  readonly #table: string;
  readonly #nameKey: (name: string) => string;

  constructor(table: string, idColumns: string, nameKey: (name: string) => string) {
    this.named = commaList(idColumns);
    this.#table = table;
    this.#nameKey = nameKey;
  }

  get isNamed(): boolean {
    return this.named.length > 0;
  }

  /** Finds a column by the name that its field has in the records, or else by the column's own name. */
  columnOf(schema: Schema, name: string): Column | undefined {
    const isWanted = (one: string): boolean => this.#nameKey(one) === this.#nameKey(name);
    const field = schema.fields.find((one) => isWanted(recordNameOf(one)));
    const columns = columnsOf(schema);
    return columns.find(({ id }) => id === field?.id) ?? columns.find((one) => isWanted(one.name));
  }

  /** The names of the schema's identifier fields. */
  identifiers(schema: Schema): string[] {
    return columnsOf(schema).flatMap(({ id, name }) => (schema["identifier-field-ids"]?.includes(id) ? name : []));
  }

  /**
   * Returns the ids of the key columns. They come from the first of these that has any: the configuration, the
   * identifier fields, `former`, and the fields of the record's key. `former` has the fields that the records' key has
   * had until now. It takes precedence over this record's key, because the table's rows were written under it.
   */
  idsIn(schema: Schema, change: Change, former: readonly string[] = []): readonly number[] {
    if (!this.isNamed && schema["identifier-field-ids"]?.length) return schema["identifier-field-ids"];
    const names = [this.named, former, this.#fieldsOfKey(schema, change)].find((some) => some.length > 0);
    // If `columnOf` finds no column, `columnNamed` throws the error that lists the table's columns.
    if (names !== undefined)
      return names.map((name) => (this.columnOf(schema, name) ?? columnNamed(schema, name, "key")).id);
    throw new TableProblem(
      `upserts into ${this.#table} need key columns, but the table has no identifier fields and the record's key has no fields; set iceberg.tables.default-id-columns`,
    );
  }

  /**
   * The names of the columns that the record's key stands for, which usually are its fields. But a key of MongoDB,
   * which is `{ id }`, stands for the column `_id`, unless the row has a field `id` with the key's value.
   */
  #fieldsOfKey(schema: Schema, { key: { value: key }, value: row }: Change): string[] {
    if (!isDocumentKey(key) || this.columnOf(schema, "_id") === undefined) return isFields(key) ? Object.keys(key) : [];
    // Without a row, as in a deletion, it is enough that the table has a column `id`.
    const isColumnId = isFields(row) ? String(row.id) === String(key.id) : this.columnOf(schema, "id") !== undefined;
    return [isColumnId ? "id" : "_id"];
  }
}
