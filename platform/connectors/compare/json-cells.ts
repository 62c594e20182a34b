// Makes cells of the JSON in which a sink has written values of Connect. Does no I/O.
import type { Schema } from "@blumfeld/connect";
import { isIntegerText, isJsonArray, isJsonObject, JsonNumber, JsonProblem, parseJson } from "@blumfeld/core/json";
import { arrayCellOf, type CellOf, foreign, kindOf, mapCellOf, plainCellOf, structCellOf, unitOf } from "./cells.ts";

/** For what `parseJson` returns. `exact` says what the values mean, and `sent` how records had them. */
export function jsonCellOf(exact: Schema, sent: Schema): CellOf {
  const kind = kindOf(exact);
  if (kind === "array") return arrayCellOf(jsonCellOf(exact.valueSchema!, sent.valueSchema!));
  if (kind === "map") {
    const [key, item] = [
      jsonCellOf(exact.keySchema!, sent.keySchema!),
      jsonCellOf(exact.valueSchema!, sent.valueSchema!),
    ];
    const cellOf = mapCellOf(key, item);
    return (json) => {
      if (isJsonObject(json)) return cellOf(json);
      if (!isJsonArray(json) || !json.every(isJsonObject)) return foreign(json);
      return cellOf(json.map((entry) => [entry.get("key") ?? null, entry.get("value")]));
    };
  }
  if (kind === "struct") {
    const cellOf = structCellOf(exact.fields!.map(({ name, schema }) => [name, jsonCellOf(schema, schema)]));
    return (json) => (isJsonObject(json) ? cellOf(Object.fromEntries(json)) : foreign(json));
  }
  const cellOf = plainCellOf(kind, { unitNanos: unitOf(sent) });
  // Java prints some doubles with other digits than JavaScript, such as 9.500000000000001E21 for 9.5e+21.
  const isFloat = sent.type.startsWith("float");
  return (json) => {
    if (json instanceof JsonNumber)
      return cellOf(isIntegerText(json.text) ? BigInt(json.text) : isFloat ? Number(json.text) : json);
    if (kind === "document" || typeof json !== "object") return cellOf(json);
    // A decimal without a fixed scale, as the records have it.
    const [scale, bytes] = isJsonObject(json) ? [json.get("scale"), json.get("value")] : [];
    if (kind !== "number" || !(scale instanceof JsonNumber) || typeof bytes !== "string") return foreign(json);
    return cellOf({ scale: Number(scale.text), value: Buffer.from(bytes, "base64") });
  };
}

/** For a column that has JSON as text. `otherwise` makes the cell of a value that is not valid JSON. */
export function parsing(cellOf: CellOf, otherwise: CellOf = foreign): CellOf {
  return (text) => {
    try {
      return typeof text === "string" ? cellOf(parseJson(text)) : otherwise(text);
    } catch (error) {
      if (error instanceof JsonProblem) return otherwise(text);
      throw error;
    }
  };
}
