// The formats `connect-json` and `debezium-connect-json`: what Kafka Connect's JsonConverter writes by default, a
// `schema` and a `payload` in each record. The schema says which strings are decimals, and which numbers are dates.
import { DataError, type Schema } from "@blumfeld/connect";
import { EnvelopeReader } from "@blumfeld/connect/json-envelope";
import { TableOptions } from "../../connectors/table-options.ts";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Field } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import type { Format, FormatTable, RowReader, RowTaker } from "../format.ts";
import { refuse } from "./debezium-confluent.ts";
import { keyReader, messageReader, type RowTarget, type StructReader, structReader } from "./message-rows.ts";
import { missingAsNull } from "./values.ts";

const schemasMax = 100;

const newEnvelopeReader = (): EnvelopeReader =>
  new EnvelopeReader({ decimalFormat: "BASE64", isNullReplaced: false, isStrict: true }, schemasMax);

/** Returns the function that finds the schema in a record. That returns null for anything but a struct with its schema. */
export function schemaFinder(): (bytes: Buffer) => Schema | null {
  const envelopes = newEnvelopeReader();
  return (bytes) => {
    try {
      const { schema } = envelopes.read(bytes);
      return schema?.type === "struct" ? schema : null;
    } catch (error) {
      if (error instanceof DataError) return null;
      throw error;
    }
  };
}

class EnvelopeRows implements RowReader {
  readonly #format: string;
  readonly #target: RowTarget;
  readonly #readerOf: typeof structReader;
  readonly #envelopes = newEnvelopeReader();
  readonly #readers = new WeakMap<Schema, StructReader>();

  constructor(format: string, target: RowTarget, readerOf: typeof structReader) {
    this.#format = format;
    this.#target = target;
    this.#readerOf = readerOf;
  }

  read(bytes: Buffer | null, take: RowTaker): void {
    if (bytes === null) return;
    // The rows are passed on afterwards, so that an error of the query is not reported as one of the record.
    const changes: Parameters<RowTaker>[] = [];
    try {
      const { schema, value } = this.#envelopes.read(bytes);
      if (value === null) return;
      if (schema?.type !== "struct") throw new Error("its schema is not that of a struct");
      if (!this.#readers.has(schema)) this.#readers.set(schema, this.#readerFor(schema));
      this.#readers.get(schema)!(value, (kind, row) => changes.push([kind, row]));
    } catch (error) {
      const advice = `\`${this.#target.table.topic}$records\` reads the records as plain JSON`;
      throw new SqlError("run", `a record cannot be read as ${this.#format}: ${(error as Error).message}; ${advice}`);
    }
    for (const [kind, row] of changes) take(kind, row);
  }

  /** Nothing tells whether a missing column was added later or has been dropped, so its values count as changed. */
  #readerFor(schema: Schema): StructReader {
    const missing = new Set<string>();
    const asNull = (column: Field): Value => {
      missing.add(column.name);
      return missingAsNull(column);
    };
    const read = this.#readerOf(schema, this.#target, asNull);
    const reasons = Array.from(missing, (name) => `a record's schema lacks the column ${name}, which was read as null`);
    return (struct, take) => {
      for (const reason of reasons) this.#target.table.changed?.(reason, "");
      read(struct, take);
    };
  }

  protected decoded(bytes: Buffer): unknown {
    try {
      return this.#envelopes.read(bytes).value;
    } catch (error) {
      // `read` reports such a record.
      if (error instanceof DataError) return null;
      throw error;
    }
  }
}

class ChangeRows extends EnvelopeRows {
  readonly tombstones: RowReader;

  constructor(format: string, target: RowTarget) {
    super(format, target, messageReader);
    const keys = new EnvelopeRows(format, target, keyReader);
    const schemaOf = schemaFinder();
    this.tombstones = {
      fieldNamesOf: (key) => schemaOf(key)?.fields?.map(({ name }) => name) ?? null,
      // With another converter for the keys, the message before the tombstone has deleted the row.
      read: (key, take) => (key === null || schemaOf(key) === null ? undefined : keys.read(key, take)),
    };
  }

  sourceOf(bytes: Buffer): unknown {
    return (this.decoded(bytes) as { readonly source?: unknown } | null)?.source;
  }
}

const targetOf = (table: FormatTable, wanted: readonly number[]): RowTarget => ({
  table,
  columns: wanted.map((place) => table.columns[place]!),
  onMisfit: refuse,
});

const readOnly = (name: string) => ({
  name,
  metadata: new Map(),
  check: (table: FormatTable) => new TableOptions(name, table.options, "format").finish(),
  writer: null,
});

export const connectJson: Format = {
  ...readOnly("connect-json"),
  kinds: [rowKinds.insert],
  reader: (table, wanted) => new EnvelopeRows(connectJson.name, targetOf(table, wanted), structReader),
};

export const debeziumConnectJson: Format = {
  ...readOnly("debezium-connect-json"),
  kinds: [rowKinds.insert, rowKinds.updateBefore, rowKinds.updateAfter, rowKinds.delete],
  mayRepeat: true,
  reader: (table, wanted) => new ChangeRows(debeziumConnectJson.name, targetOf(table, wanted)),
};
