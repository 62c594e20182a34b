// What a record does to a table.
import { DataError, type Schema, type SchemaAndValue, type SinkRecord } from "@blumfeld/connect";
import { fieldOf, isFields, perSchema } from "@blumfeld/connect/data";

/** For a deletion, the value is the deleted row, or null if only the record's key names it. */
export interface Change extends SchemaAndValue {
  readonly operation: "write" | "delete" | "truncate";
}

const operations = new Map<string, Change["operation"]>([
  ...["i", "u", "c", "r", "insert", "update"].map((word) => [word, "write"] as const),
  ["d", "delete"],
  ["delete", "delete"],
  ["t", "truncate"],
]);

/** The value of a field whose path has dots. Null if it is missing. */
export const valueAt = (value: unknown, path: string): unknown =>
  path
    .split(".")
    .reduce(
      (inner, name) =>
        isFields(inner) ? fieldOf(inner, name) : inner instanceof Map ? (inner.get(name) ?? null) : null,
      value,
    );

const rowSchemaOf = perSchema(
  (envelope): Schema | null => envelope.fields?.find(({ name }) => name === "after")?.schema ?? null,
);

/** By its fields, because the schema's name does not survive every converter. */
const isEnvelope = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isFields(value) && typeof value.op === "string" && isFields(value.source) && "after" in value && "before" in value;

function operationAt(value: unknown, path: string): Change["operation"] {
  const operation = operations.get(String(valueAt(value, path)).toLowerCase());
  if (operation !== undefined) return operation;
  throw new DataError(`the field ${path} has no operation; it must be I, U, D or T, or Debezium's c, r, u, d or t`);
}

export const appended = ({ value, valueSchema: schema }: SinkRecord): Change | null =>
  value === null ? null : { operation: "write", schema, value };

export function keyedChange({ value, valueSchema: schema }: SinkRecord, cdcField: string): Change {
  if (value === null) return { operation: "delete", schema: null, value };
  if (!isEnvelope(value)) return { operation: cdcField === "" ? "write" : operationAt(value, cdcField), schema, value };
  const operation = operationAt(value, "op");
  return {
    operation,
    schema: schema && rowSchemaOf(schema),
    value: operation === "delete" ? value.before : value.after,
  };
}
