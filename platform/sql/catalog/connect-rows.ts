// Describes the rows of topics that Kafka Connect has written.
import type { Schema } from "@blumfeld/connect";
import { withoutByteOrderMark } from "@blumfeld/core/base";
import { connectJson, debeziumConnectJson, schemaFinder } from "../formats/debezium/connect-json.ts";
import { rowSchemaOf } from "../formats/debezium/debezium-confluent.ts";
import { sqlTypeOf } from "../formats/debezium/meanings.ts";
import { withNullable } from "../types/index.ts";
import { columnsOfObjects } from "./columns-of-objects.ts";
import type { RowsFormat } from "./topic-tables.ts";

/** The names of the fields in a key that JsonConverter has written, with or without its schema. */
export function jsonKeyNames(key: Buffer): readonly string[] {
  const names = columnsOfObjects([key.toString()])?.map(({ name }) => name) ?? [];
  if (names.join() !== "schema,payload") return names;
  return Object.keys(
    (JSON.parse(withoutByteOrderMark(key.toString())) as { readonly payload: object | null }).payload ?? {},
  );
}

/** The columns for a struct's fields. The fields of the records' keys are the primary key, if the struct has them all. */
export function keyedColumns(
  fields: NonNullable<Schema["fields"]>,
  keyNames: readonly string[],
): Omit<RowsFormat, "options"> {
  const key = keyNames.every((name) => fields.some((field) => field.name === name)) ? keyNames : [];
  const columns = fields.map(({ name, schema }) => ({
    name,
    type: withNullable(sqlTypeOf(schema), !key.includes(name)),
  }));
  return { columns, key };
}

export interface SampledRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestamp: number;
}

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** The rows of records that contain their schemas, by the newest schema. Null unless all these records have one. */
export function embeddedRows(records: readonly SampledRecord[]): RowsFormat | null {
  const schemaOf = schemaFinder();
  const byTime = records.toSorted((one, other) => one.timestamp - other.timestamp);
  let newest: Schema | null = null;
  for (const { value } of byTime) {
    newest = value && schemaOf(bufferOf(value));
    if (newest === null) return null;
  }
  const row = newest && rowSchemaOf(newest);
  const fields = (row ?? newest)?.fields ?? [];
  if (fields.length === 0) return null;
  if (row === null) return { ...keyedColumns(fields, []), options: [["format", connectJson.name]] };
  // The record of a truncation has no key.
  const key = byTime.findLast((record) => record.key !== null)?.key;
  const keyNames = key == null ? [] : jsonKeyNames(bufferOf(key));
  return { ...keyedColumns(fields, keyNames), options: [["format", debeziumConnectJson.name]] };
}
