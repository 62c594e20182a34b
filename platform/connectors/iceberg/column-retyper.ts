// Gives an Iceberg table's columns other types when records no longer fit them, and converts the rows that it has.
// Unlike Iceberg's own schema evolution, this rewrites the whole table. `samples` are the values of the records around
// the present one, which help to infer types.
import type { SchemaAndValue } from "@blumfeld/connect";
import {
  allFields,
  currentSchema,
  type Field,
  type Reshaping,
  recordNameOf,
  type TableMetadata,
  type Type,
} from "@blumfeld/iceberg";
import { childSchemaOf, fittedMemberTypes, fittingConverter } from "./records/fitted-types.ts";
import { isPinned, retypedSchema } from "./records/new-schemas.ts";
import {
  commonType,
  isNumber,
  nullsTest,
  storedConverter,
  typeText,
  widerType,
  withWantedElements,
} from "./records/retypes.ts";
import { fits, type TableRules, wantedType } from "./records/table-rows.ts";

export interface RetypedTable {
  readonly metadata: TableMetadata;
  readonly keyIds: readonly number[];
  /** Whether the type of a key column may change. In a database it does so for all rows at once. */
  readonly mayChangeKey: boolean;
  /**
   * Commits the waiting records, and then rewrites the table as `plan` says. Resolves with whether that has happened.
   */
  reshape(plan: (metadata: TableMetadata) => Reshaping | null): Promise<boolean>;
  /** Called before values are converted in a way that a database may have done otherwise. */
  onGuess(column: string, from: Type, to: Type): void;
}

export class ColumnRetyper {
  readonly #rules: TableRules;
  /**
   * The attempts that have failed, each as a column's id and a type. An attempt may read the whole table, so it is not
   * repeated for every record.
   */
  readonly #failedAttempts = new Set<string>();

  constructor(rules: TableRules) {
    this.#rules = rules;
  }

  /** Call this after a truncate. The rows that could not be converted may be gone, so retyping is worth another try. */
  forgetFailures(): void {
    this.#failedAttempts.clear();
  }

  /**
   * Gives the columns of numbers and times types that hold both this value and the stored ones. `tableNow` returns the
   * table as it is after each rewrite.
   */
  async fitTo(tableNow: () => RetypedTable, data: SchemaAndValue): Promise<void> {
    const table = tableNow();
    for (const column of currentSchema(table.metadata).fields)
      for (const type of fittedMemberTypes(column.type, recordNameOf(column), data.schema, [data.value])) {
        const fit = fittingConverter(column.type, type, childSchemaOf(data.schema, column));
        const isRetyped = await this.retype(table, column, type, { fit });
        if (isRetyped) return this.fitTo(tableNow, data);
      }
  }

  /**
   * Widens each column that cannot hold its field of this value, to the first type that fits. For example, a `long`
   * column becomes a `double` for the value 1.5. With `mayUseStrings`, the last resort is a string, which holds
   * everything.
   */
  async widenFor(
    table: RetypedTable,
    data: SchemaAndValue,
    samples: readonly unknown[],
    mayUseStrings: boolean,
  ): Promise<void> {
    const rules = { ...this.#rules, keepsEmptyLists: false };
    for (const { column, want } of this.#misfits(table, data, samples, rules)) {
      // A transform that derives schemas from values gives a null the type string. So a string column may be only a
      // guess. If it has nothing but nulls, it gets the type that this value shows.
      const mayBeGuessed = mayUseStrings && data.schema !== null && column.type === "string";
      if (mayBeGuessed) {
        const isRetyped = await this.retype(table, column, want, { onlyIfNull: true });
        if (isRetyped) continue;
      }
      const types = [widerType(column.type, want), ...(mayUseStrings ? [commonType(column.type, want), "string"] : [])];
      // Lenient rules let a column take values of another kind, such as a number as a string.
      const lenient = { ...rules, isLenient: true };
      for (const type of types) {
        if (typeText(type) === typeText(column.type) || !fits({ ...column, type }, data, lenient)) continue;
        const isRetyped = await this.retype(table, column, type);
        if (isRetyped) break;
      }
    }
  }

  /**
   * Corrects the columns that became lists of strings only because their first lists were empty. Each gets the element
   * type that this value shows, provided that no stored row has an element in it.
   */
  async typeEmptyLists(table: RetypedTable, data: SchemaAndValue, samples: readonly unknown[]): Promise<void> {
    for (const { column, want } of this.#misfits(table, data, samples, this.#rules)) {
      const type = withWantedElements(column.type, want);
      if (typeText(type) !== typeText(column.type)) await this.retype(table, column, type, { onlyIfNull: true });
    }
  }

  /** Returns the columns that cannot hold their fields of this value, each with the type that its field needs. */
  #misfits({ metadata }: RetypedTable, data: SchemaAndValue, samples: readonly unknown[], rules: TableRules) {
    const { fields } = wantedType(data, rules, samples);
    const wanted = new Map(fields.map(({ name, type }) => [rules.nameKey(name), type]));
    return currentSchema(metadata).fields.flatMap((column) => {
      const want = wanted.get(rules.nameKey(recordNameOf(column)));
      return want === undefined || fits(column, data, rules) ? [] : [{ column, want }];
    });
  }

  /**
   * Gives a column another type, and converts its values in all rows. With `onlyIfNull`, it does so only if the column
   * has nothing but nulls where the two types differ. `fit` converts the values if the type is one of `fittedTypes`, where
   * the database has converted nothing. Resolves with false if the column stays as it is.
   */
  async retype(
    table: RetypedTable,
    column: Field,
    type: Type,
    { fit, onlyIfNull = false }: { fit?: (stored: unknown) => unknown; onlyIfNull?: boolean } = {},
  ): Promise<boolean> {
    const attempt = `${column.id} ${typeText(type)}`;
    const isKey = [column, ...allFields(column.type)].some(({ id }) => table.keyIds.includes(id));
    const areBothPrimitive = typeof column.type === "string" && typeof type === "string";
    const canBeKey = areBothPrimitive && type !== "float" && type !== "double";
    // A pinned column is one that the table is partitioned or sorted by, so it cannot be replaced.
    if (this.#failedAttempts.has(attempt) || isPinned(table.metadata, column)) return false;
    if (isKey && !(table.mayChangeKey && canBeKey)) return false;
    // Except between numbers, the source's database may have converted the values differently, so the caller is told.
    if (!onlyIfNull && fit === undefined && !(isNumber(column.type) && isNumber(type)))
      table.onGuess(column.name, column.type, type);
    let wasRetypedByOther = false;
    const isDone = await table.reshape((metadata) => {
      const { fields } = currentSchema(metadata);
      const at = fields.findIndex(({ id }) => id === column.id);
      const current = fields[at];
      // A retyped column gets a new id. If the old id is gone, another task has retyped the column first, which counts
      // as success.
      wasRetypedByOther = current === undefined;
      if (current === undefined) return null;
      const schema = retypedSchema(metadata, column.id, type);
      const convert = fit ?? storedConverter(current.type, schema.fields[at]!);
      const hasOnlyNulls = nullsTest(current.type, type);
      return {
        schema,
        // A result of undefined says that the row cannot be converted, and then the table stays as it is.
        convert(row) {
          const value = onlyIfNull && !hasOnlyNulls(row[at]) ? undefined : convert(row[at]);
          return value === undefined ? undefined : row.with(at, value);
        },
      };
    });
    if (!isDone && !wasRetypedByOther) this.#failedAttempts.add(attempt);
    return isDone || wasRetypedByOther;
  }
}
