// What a record does to a table.
import { DataError, type Schema, type SchemaAndValue, type SinkRecord } from "@blumfeld/connect";
import { fieldOf, isFields, perSchema } from "@blumfeld/connect/data";
import { parseDocument, plainDocument } from "@blumfeld/connect/documents";
import { isJsonObject } from "@blumfeld/core/json";
import { memberOf } from "../../base/log-position.ts";
import { DecodedJson } from "./decoded-json.ts";
import { decimalOf } from "./primitives.ts";

/** For a deletion, the value is the deleted row, or null if only the record's key names it. */
export interface Change extends SchemaAndValue {
  /** `unknown`: an update of a document, which lacks the document. */
  readonly operation: "write" | "delete" | "truncate" | "unknown";
  /** `row`: from a database's table, whose rows all have the same fields. `document`: from MongoDB. */
  readonly kind: "plain" | "row" | "document";
  readonly key: SchemaAndValue;
  /** Set if the value is not parsed yet. Reading `value` does that. */
  readonly json?: DecodedJson;
  /** The fields of a document that have a Decimal128 which should get a decimal column. */
  readonly decimals?: readonly string[] | undefined;
}

class DecodedChange implements Change {
  readonly operation = "write";
  readonly kind: Change["kind"];
  readonly key: SchemaAndValue;
  readonly schema = null;
  readonly json: DecodedJson;

  constructor(kind: Change["kind"], key: SchemaAndValue, json: DecodedJson) {
    this.kind = kind;
    this.key = key;
    this.json = json;
  }

  get value(): unknown {
    return this.json.parsed;
  }
}

const operations = new Map<string, Change["operation"]>([
  ...["i", "u", "c", "r", "insert", "update"].map((word) => [word, "write"] as const),
  ["d", "delete"],
  ["delete", "delete"],
  ["t", "truncate"],
]);

const noKey: SchemaAndValue = { schema: null, value: null };

/** The value of a field whose path has dots. Null if it is missing. */
export function valueAt(value: unknown, path: string): unknown {
  let inner = value;
  for (const name of path.split(".")) {
    if (isFields(inner)) inner = fieldOf(inner, name);
    else inner = inner instanceof Map ? (inner.get(name) ?? null) : null;
  }
  return inner;
}

/** Returns the schema of the rows in Debezium's envelope, which is that of its field `after`. */
const rowSchemaOf = perSchema(
  (envelope): Schema | null => envelope.fields?.find(({ name }) => name === "after")?.schema ?? null,
);

/**
 * Whether a value is Debezium's envelope of a change. Its fields decide, because the schema's name does not survive
 * every converter.
 */
export const isEnvelope = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isFields(value) &&
  typeof value.op === "string" &&
  isFields(value.source) &&
  (value.op === "t" || ("after" in value && ("before" in value || isOfMongodb(value))));

const isOfMongodb = ({ source }: Readonly<Record<string, unknown>>): boolean =>
  memberOf(source, "connector") === "mongodb";

/** Reads what a record does from its field at `path`. Throws a DataError if that names no known operation. */
function operationAt(value: unknown, path: string): Change["operation"] {
  const operation = operations.get(String(valueAt(value, path)).toLowerCase());
  if (operation !== undefined) return operation;
  throw new DataError(`the field ${path} has no operation; it must be I, U, D or T, or Debezium's c, r, u, d or t`);
}

/** Whether the field at `path` names a deletion or a truncate. */
export function namesRemoval(value: unknown, path: string): boolean {
  const operation = operations.get(String(valueAt(value, path)).toLowerCase());
  return operation === "delete" || operation === "truncate";
}

/** A Decimal128 as a number. One whose exponent is beyond all numeric columns stays a string. */
const numberOfDecimal128 = (text: string): unknown => (/\d/.test(text) ? (decimalOf(text) ?? text) : Number(text));

/**
 * Parses a document in MongoDB's JSON into plain values. `place` says in the error where the text came from. With
 * `decimals`, a top-level Decimal128 is a number and not a string, and its name is added to that list.
 */
function documentIn(text: string, place: string, decimals?: string[]): unknown {
  try {
    const json = parseDocument(text);
    const document = plainDocument(json) as Record<string, unknown>;
    if (decimals !== undefined && isJsonObject(json))
      for (const [name, field] of json) {
        const digits = isJsonObject(field) && field.get("$numberDecimal");
        if (typeof digits !== "string" || name === "_id") continue;
        document[name] = numberOfDecimal128(digits);
        decimals.push(name);
      }
    return document;
  } catch (cause) {
    throw new DataError(`${place} is not a valid document of MongoDB: ${(cause as Error).message}`, { cause });
  }
}

/**
 * Converts the key of a MongoDB record, `{ id: JSON }`, to the table's key `{ _id: VALUE }`. An id that is itself a
 * document stays a JSON string, because a key column cannot be a struct.
 */
export function documentKey(key: unknown): SchemaAndValue {
  const text = memberOf(key, "id");
  if (typeof text !== "string") return noKey;
  const id = documentIn(text, "the key");
  return { schema: null, value: { _id: isFields(id) ? text : id } };
}

/**
 * The change for an envelope of MongoDB, which has the document as JSON in `after`. A write without a document becomes
 * the operation "unknown": the document has changed, but the record does not say how.
 */
function documentChange(
  operation: Change["operation"],
  after: unknown,
  givenKey: unknown,
  hasDecimals: boolean,
): Change {
  const key = documentKey(givenKey);
  if (operation !== "write" || typeof after !== "string")
    return { operation: operation === "write" ? "unknown" : operation, kind: "document", key, ...noKey };
  const decimals: string[] | undefined = hasDecimals ? [] : undefined;
  const value = Object.assign(documentIn(after, "the field after", decimals) as object, key.value);
  return { operation, kind: "document", key, schema: null, value, decimals };
}

/** The change for a table without keys: each value is a new row. Null for a tombstone. */
export function appended({ value, valueSchema: schema }: SinkRecord): Change | null {
  if (value instanceof DecodedJson) return new DecodedChange("plain", noKey, value);
  return value === null ? null : { operation: "write", kind: "plain", key: noKey, schema, value };
}

/**
 * The change for a table with keys. An envelope names its operation, and so does the field `cdcField` unless that is
 * empty. Otherwise a value replaces its key's row, and a tombstone deletes it. The change's `kind` is "row" if it comes
 * from a database's table, and "plain" if its origin is unknown. A `DecodedJson` is a value that was decoded straight
 * into the table's columns, and is parsed only on demand.
 */
export function keyedChange(record: SinkRecord, cdcField: string, hasDecimals = false): Change {
  const { keySchema, value, valueSchema: schema } = record;
  const key = { schema: keySchema, value: record.key };
  if (!isEnvelope(value)) {
    // Debezium's key schemas are named `TOPIC.Key`. That name still shows a database's row after a transform has
    // unwrapped the envelope.
    const kind = keySchema?.name?.endsWith(".Key") ? "row" : "plain";
    if (value === null) return { operation: "delete", kind, key, schema: null, value };
    if (value instanceof DecodedJson) return new DecodedChange(kind, key, value);
    return { operation: cdcField === "" ? "write" : operationAt(value, cdcField), kind, key, schema, value };
  }
  const operation = operationAt(value, "op");
  if (isOfMongodb(value)) return documentChange(operation, value.after, record.key, hasDecimals);
  const row = operation === "delete" ? value.before : value.after;
  return { operation, kind: "row", key, schema: schema && rowSchemaOf(schema), value: row ?? null };
}
