// Makes cells of the JSON in which a sink has written values of Connect. Does no I/O.
//
// A *cell* is a canonical string for a value, which `blum verify` compares between a table and its copy. A value that
// is invalid for its column gets a marked cell, which differs from that of every valid value.
import type { Schema } from "@blumfeld/connect";
import { isIntegerText, isJsonArray, isJsonObject, JsonNumber, JsonProblem, parseJson } from "@blumfeld/core/json";
import {
  arrayCellOf,
  type CellOf,
  invalidCell,
  type Kind,
  kindOf,
  mapCellOf,
  plainCellOf,
  structCellOf,
  unitOf,
} from "./cells.ts";

/**
 * Returns the function that makes a cell from a value as `parseJson` returns it. `exact` is the schema that represents
 * the database's column without loss, and decides the form of the cell. `sent` is the schema that the records had, and
 * tells how the sink got the value, such as the unit of a time.
 */
export function jsonCellOf(exact: Schema, sent: Schema): CellOf {
  const kind = kindOf(exact);
  // The schema of an array, a map or a struct always has the schemas of its parts.
  if (kind === "array") return arrayCellOf(jsonCellOf(exact.valueSchema!, sent.valueSchema!));
  if (kind === "map") {
    const keyCellOf = jsonCellOf(exact.keySchema!, sent.keySchema!);
    const valueCellOf = jsonCellOf(exact.valueSchema!, sent.valueSchema!);
    return jsonMapCellOf(mapCellOf(keyCellOf, valueCellOf));
  }
  if (kind === "struct") {
    // The fields of a struct are assumed to have been sent with their exact schemas, so `sent` is not consulted.
    const cellOf = structCellOf(exact.fields!.map(({ name, schema }) => [name, jsonCellOf(schema, schema)]));
    return (json) => (isJsonObject(json) ? cellOf(Object.fromEntries(json)) : invalidCell(json));
  }
  return jsonScalarCellOf(kind, sent);
}

/**
 * Adapts a cell function for maps to both forms that a map has in JSON: an object, or a list of objects with the
 * members `key` and `value`.
 */
function jsonMapCellOf(cellOf: CellOf): CellOf {
  return (json) => {
    if (isJsonObject(json)) return cellOf(json);
    if (!isJsonArray(json) || !json.every(isJsonObject)) return invalidCell(json);
    return cellOf(json.map((entry) => [entry.get("key") ?? null, entry.get("value")]));
  };
}

/**
 * Returns the function that makes a cell from JSON for any kind other than array, map and struct. `sent` is the schema
 * that the value had in the records, which gives the unit of a time and tells whether a number was a float.
 */
function jsonScalarCellOf(kind: Kind, sent: Schema): CellOf {
  const cellOf = plainCellOf(kind, { unitNanos: unitOf(sent) });
  const isFloat = sent.type.startsWith("float");
  return (json) => {
    if (json instanceof JsonNumber) {
      if (isIntegerText(json.text)) return cellOf(BigInt(json.text));
      // Java prints some doubles with other digits than JavaScript, such as 9.500000000000001E21 for 9.5e+21.
      return cellOf(isFloat ? Number(json.text) : json);
    }
    if (kind === "document" || typeof json !== "object") return cellOf(json);
    // The only valid object is Debezium's decimal without a fixed scale: `{"scale": 2, "value": BASE64}`.
    if (kind !== "number" || !isJsonObject(json)) return invalidCell(json);
    const scale = json.get("scale");
    const bytes = json.get("value");
    if (!(scale instanceof JsonNumber) || typeof bytes !== "string") return invalidCell(json);
    return cellOf({ scale: Number(scale.text), value: Buffer.from(bytes, "base64") });
  };
}

/**
 * Returns the cell function for a column that has JSON as text. `otherwise` makes the cell of a value that is not valid
 * JSON.
 */
export function parsing(cellOf: CellOf, otherwise: CellOf = invalidCell): CellOf {
  return (text) => {
    try {
      return typeof text === "string" ? cellOf(parseJson(text)) : otherwise(text);
    } catch (error) {
      if (error instanceof JsonProblem) return otherwise(text);
      throw error;
    }
  };
}
