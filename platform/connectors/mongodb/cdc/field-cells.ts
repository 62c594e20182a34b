// Makes the columns and cells of `blum verify` from the fields of documents. Does no I/O.
//
// A *cell* is a canonical string for a value, which is compared between a collection and its copy in a sink.
import { type Cell, type ComparedColumn, type Schema, schemaOf, timestamp } from "@blumfeld/connect";
import { parseDocument, plainDocument } from "@blumfeld/connect/documents";
import { BSONType, Decimal128 } from "mongodb";
import { documentSchema, kindOf, recordCellOf, showCell } from "../../compare/cells.ts";
import type { JsonStyle, RawBson } from "../base/raw-document.ts";

const strict: JsonStyle = { mode: "strict", comma: "," };
const text = schemaOf("string");
const number = schemaOf("float64");
const json = schemaOf("string", { name: "io.debezium.data.Json" });

/** The types whose values a copy holds exactly, by their numbers in BSON. `name` is what `$type` calls them. */
const types = new Map<number, { readonly name: string; readonly schema: Schema }>([
  [BSONType.double, { name: "double", schema: number }],
  [BSONType.string, { name: "string", schema: text }],
  [BSONType.object, { name: "object", schema: documentSchema }],
  [BSONType.array, { name: "array", schema: documentSchema }],
  [BSONType.binData, { name: "binData", schema: schemaOf("bytes") }],
  [BSONType.objectId, { name: "objectId", schema: text }],
  [BSONType.bool, { name: "bool", schema: schemaOf("boolean") }],
  [BSONType.date, { name: "date", schema: timestamp() }],
  [BSONType.int, { name: "int", schema: number }],
  [BSONType.long, { name: "long", schema: number }],
  [BSONType.decimal, { name: "decimal", schema: number }],
]);

/**
 * Returns the column for a field that has these BSON types in the documents. If the types do not map to one schema, the
 * column gets `documentSchema`, under which each value is compared as canonical JSON.
 */
export function fieldColumn(name: string, typeNames: readonly string[]): ComparedColumn {
  const schemas = new Set(
    [...types.values()].filter((type) => typeNames.includes(type.name)).map(({ schema }) => schema),
  );
  const common = schemas.size === 1 ? [...schemas][0]! : documentSchema;
  // A key column cannot be a struct, so an id that is a document stays JSON.
  const schema = name === "_id" && typeNames.join() === "object" ? json : common;
  return { name, field: name, schema, exactSchema: schema, show: (cell) => showCell(kindOf(schema), cell) };
}

/**
 * Returns the function that makes the cells of a column. It calls `onSkip` with the reason if a value shows that the
 * column cannot be compared.
 */
export function fieldCellOf({ schema }: ComparedColumn, onSkip: (reason: string) => void): (raw: RawBson) => Cell {
  const cellOf = recordCellOf(schema);
  return (raw) => {
    // Only an `_id` that is a document has this schema. It is compared as JSON.
    if (schema === json) return cellOf(raw.json(strict));
    const value = plainOf(raw, onSkip);
    if (value === null) return null;
    // A column with `documentSchema` may have values of any type. The others were seen to have only one schema.
    if (schema !== documentSchema && types.get(raw.type)?.schema !== schema)
      onSkip("it got a value of another type during the comparison");
    return cellOf(value);
  };
}

/**
 * Decodes a value into the form that cells of the kind `document` take: objects are Maps, and times are milliseconds.
 */
function plainOf(raw: RawBson, onSkip: (reason: string) => void): unknown {
  switch (raw.type) {
    case BSONType.double:
      return raw.bytes.readDoubleLE();
    case BSONType.string:
      return raw.text;
    case BSONType.object:
      return new Map(raw.map((value, name) => [name, plainOf(value, onSkip)]));
    case BSONType.array:
      return raw.map((value) => plainOf(value, onSkip));
    case BSONType.binData:
      return raw.binary;
    case BSONType.objectId:
      return raw.bytes.toString("hex");
    case BSONType.bool:
      return raw.bytes[0] !== 0;
    case BSONType.date:
    case BSONType.long:
      return raw.int64;
    case BSONType.int:
      return raw.int32;
    case BSONType.decimal:
      return new Decimal128(raw.bytes).toString();
    case BSONType.null:
      return null;
    default: {
      onSkip(`it has values of the BSON type ${raw.type}, which copies do not hold exactly`);
      // The value is converted as the sinks convert it, so that its row is not reported as different.
      const sent = plainDocument(parseDocument(raw.json(strict)));
      return sent instanceof Date ? sent.getTime() : sent;
    }
  }
}
