// Reads elements and fields of VARIANT values: `v['name']`, `v[1]`.
import { isJsonArray, isJsonObject, type Json, type JsonObject } from "@blumfeld/core/json";
import { SqlError } from "../../errors.ts";
import type { Value, Whole } from "../../values/value.ts";
import { Variant } from "../../values/variant.ts";

/**
 * The field with this name, or the element at this position, which counts from 1. Null if there is none. Throws an SqlError if the value is no JSON object for
 * a name, or no JSON array for a position.
 */
export function itemOfVariant({ json }: Variant, index: string | Whole): Value {
  const isName = typeof index === "string";
  if (!(isName ? isJsonObject(json) : isJsonArray(json)))
    throw new SqlError(
      "run",
      `a VARIANT that is not a JSON ${isName ? "object has no fields" : "array has no elements"}`,
    );
  const found = isName ? (json as JsonObject).get(index) : (json as readonly Json[])[Number(index) - 1];
  return found === undefined ? null : new Variant(found);
}
