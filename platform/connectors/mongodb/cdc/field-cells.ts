// Makes the columns and cells of `blum verify` from the fields of documents. Does no I/O.
import { type Cell, type ComparedColumn, type Schema, schemaOf, timestamp } from "@blumfeld/connect";
import { parseDocument, plainDocument } from "@blumfeld/connect/documents";
import { Decimal128 } from "mongodb";
import { documentSchema, kindOf, recordCellOf, showCell } from "../../compare/cells.ts";
import type { JsonStyle, Raw } from "../base/raw-document.ts";

const strict: JsonStyle = { mode: "strict", comma: "," };
const [text, number] = [schemaOf("string"), schemaOf("float64")];
const json = schemaOf("string", { name: "io.debezium.data.Json" });

/** The types whose values a copy holds exactly, by their numbers in BSON. `name` is what `$type` calls them. */
const types = new Map<number, { readonly name: string; readonly schema: Schema }>([
  [1, { name: "double", schema: number }],
  [2, { name: "string", schema: text }],
  [3, { name: "object", schema: documentSchema }],
  [4, { name: "array", schema: documentSchema }],
  [5, { name: "binData", schema: schemaOf("bytes") }],
  [7, { name: "objectId", schema: text }],
  [8, { name: "bool", schema: schemaOf("boolean") }],
  [9, { name: "date", schema: timestamp() }],
  [16, { name: "int", schema: number }],
  [18, { name: "long", schema: number }],
  [19, { name: "decimal", schema: text }],
]);
export const nullType = 10;

/** `typeNames`: the types that the field has in the documents. */
export function fieldColumn(name: string, typeNames: readonly string[]): ComparedColumn {
  const schemas = new Set(
    [...types.values()].filter((type) => typeNames.includes(type.name)).map(({ schema }) => schema),
  );
  const [only = documentSchema] = schemas.size === 1 ? schemas : [];
  // A key column cannot be a struct, so an id that is a document stays JSON.
  const schema = name === "_id" && typeNames.join() === "object" ? json : only;
  return { name, field: name, schema, exactSchema: schema, show: (cell) => showCell(kindOf(schema), cell) };
}

/** `onLoss` is called with the reason for which the column cannot be compared. */
export function fieldCellOf({ schema }: ComparedColumn, onLoss: (reason: string) => void): (raw: Raw) => Cell {
  const cellOf = recordCellOf(schema);
  return (raw) => {
    if (schema === json) return cellOf(raw.json(strict));
    const value = plainOf(raw, onLoss);
    if (value === null) return null;
    if (schema !== documentSchema && types.get(raw.type)?.schema !== schema)
      onLoss("it got a value of another type during the comparison");
    return cellOf(value);
  };
}

/** A value in the form that the kind `document` takes. */
function plainOf(raw: Raw, onLoss: (reason: string) => void): unknown {
  switch (raw.type) {
    case 1:
      return raw.bytes.readDoubleLE();
    case 2:
      return raw.text;
    case 3:
      return new Map(raw.map((value, name) => [name, plainOf(value, onLoss)]));
    case 4:
      return raw.map((value) => plainOf(value, onLoss));
    case 5:
      // The old subtype 2 has its length twice.
      return raw.bytes.subarray(raw.bytes[4] === 2 ? 9 : 5);
    case 7:
      return raw.bytes.toString("hex");
    case 8:
      return raw.bytes[0] !== 0;
    case 9:
    case 18:
      return raw.int64;
    case 16:
      return raw.int32;
    case 19:
      return new Decimal128(raw.bytes).toString();
    case nullType:
      return null;
    default: {
      onLoss(`it has values of the BSON type ${raw.type}, which copies do not hold exactly`);
      // As the sinks have it, so that the row does not count as changed.
      const sent = plainDocument(parseDocument(raw.json(strict)));
      return sent instanceof Date ? sent.getTime() : sent;
    }
  }
}
