// The fields of Debezium's envelope that transforms add to rows or headers (`add.fields`, `add.headers`). Users write them as `op`, `source.table` or, to give
// the field another name, `op:kind`.
import type { Header } from "../../api/record.ts";
import { DataError } from "../../data/data-error.ts";
import { type Fields, fieldOf } from "../../data/fields.ts";
import { type Field, type Schema, schemaOf } from "../../data/schema.ts";
import type { Envelope } from "./envelope.ts";

export interface AddedField {
  /** The name under which the field is added to the row or the headers. */
  readonly name: string;
  /** The struct in the envelope that contains the field, such as `source`. Null if the field is in the envelope itself. */
  readonly struct: string | null;
  readonly field: string;
}

/** The fields that are in the envelope itself. Any other field without a struct is taken from `transaction` or `source`. */
const ofEnvelope = new Set(["op", "ts_ms", "ts_us", "ts_ns"]);
const ofTransaction = new Set(["id", "total_order", "data_collection_order"]);

export function parseAddedFields(list: readonly string[], prefix: string): readonly AddedField[] {
  return list
    .map((entry) => entry.trim())
    .filter((entry) => entry !== "")
    .map((entry) => {
      const [path = "", alias] = entry.split(":");
      const dot = path.indexOf(".");
      const struct = dot < 0 ? null : path.slice(0, dot);
      const field = path.slice(dot + 1);
      const name = prefix + (alias ?? (struct === null ? field : `${struct}_${field}`));
      return {
        name,
        field,
        struct: struct ?? (ofEnvelope.has(field) ? null : ofTransaction.has(field) ? "transaction" : "source"),
      };
    });
}

/** Returns the schema of an added field. The field may always be null, because not every record has every part of an envelope. */
export function addedSchema(envelope: Schema, { field, name, struct }: AddedField): Field {
  const parent = struct === null ? envelope : envelope.fields!.find((each) => each.name === struct)?.schema;
  const found = parent?.fields?.find((each) => each.name === field)?.schema;
  if (found === undefined)
    throw new DataError(
      `there is no field ${struct === null ? "" : `${struct}.`}${field} in the record; correct add.fields or add.headers`,
    );
  const { defaultValue: _, ...schema } = found;
  return { name, schema: { ...schema, isOptional: true } };
}

export function addedValue(envelope: Envelope, { field, struct }: AddedField): unknown {
  const parent = struct === null ? envelope : (fieldOf(envelope, struct) as Fields | null);
  return parent === null ? null : fieldOf(parent, field);
}

export function addedHeaders(fields: readonly AddedField[], schema: Schema, envelope: Envelope): readonly Header[] {
  return fields.map((field) => ({ ...addedSchema(schema, field), value: addedValue(envelope, field) }));
}

/** The headers for a tombstone. It has no envelope, so only its operation is known. */
export function tombstoneHeaders(fields: readonly AddedField[]): readonly Header[] {
  return fields
    .filter(({ field }) => field === "op")
    .map(({ name }) => ({ name, schema: schemaOf("string"), value: "d" }));
}
