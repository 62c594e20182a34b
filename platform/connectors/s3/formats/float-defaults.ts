// Writes the default of a float or double field with a fraction, as Java does. fastavro refuses a whole file whose
// schema has the default `1` instead of `1.0` for such a type with attributes.
import {
  isIntegerText,
  isJsonArray,
  isJsonObject,
  type Json,
  JsonNumber,
  parseJson,
  writeJson,
} from "@blumfeld/core/json";

/** The default of a union has the union's first type. */
function isFloating(type: Json | undefined): boolean {
  if (isJsonArray(type)) return isFloating(type[0]);
  if (isJsonObject(type)) return isFloating(type.get("type"));
  return type === "float" || type === "double";
}

function rewritten(json: Json): Json {
  if (isJsonArray(json)) return json.map(rewritten);
  if (!isJsonObject(json)) return json;
  const members = new Map([...json].map(([key, member]) => [key, rewritten(member)]));
  const value = json.get("default");
  if (value instanceof JsonNumber && isIntegerText(value.text) && isFloating(json.get("type")))
    members.set("default", new JsonNumber(`${value.text}.0`));
  return members;
}

export const withFloatDefaults = (schemaText: string): string => writeJson(rewritten(parseJson(schemaText)));
