// MaskField: replaces fields by an empty value of their type, or by a given one.

import { Decimal } from "@blumfeld/core/java";
import { distinctSome, high, list, low, nonEmptyString, required, string } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type Fields, isFields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import type { Schema } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule } from "./base.ts";
import { castValue } from "./cast-value.ts";

const settings = definePluginSettings({
  fields: pluginSetting(list(required, high, distinctSome), "The fields to mask."),
  replacement: pluginSetting(
    string(null, low, nonEmptyString),
    "The string or number for these fields. Default: an empty string, 0, false, or an empty list.",
  ),
  "replace.null.with.default": nullReplaced,
});

const purpose = "masking fields";

export const maskField = forKeyAndValue("MaskField", settings, (given) => {
  const masked = new Set(given.get("fields"));
  const replacement = given.get("replacement");
  const mask = (schema: Schema | null, name: string, value: unknown): unknown => {
    if (value === null) return null;
    const found = replacement === null ? emptyLike(schema, value) : replaced(schema, value, replacement);
    if (found !== undefined) return found;
    const hint = replacement === null ? "omit it with ReplaceField" : "remove `replacement`";
    throw new DataError(`the field ${name} is ${typeOfValue(value)}, which cannot be masked; ${hint}`);
  };
  const replacesNulls = nullRule(given);
  const planOf = perSchema((schema) =>
    fieldsOfSchema(schema, purpose).map((field) => {
      const read = fieldCopier(field, replacesNulls(schema));
      const copy = masked.has(field.name)
        ? (struct: Readonly<Fields>) => mask(field.schema, field.name, read(struct))
        : read;
      return { name: field.name, copy };
    }),
  );
  return (data) => {
    const { schema } = data;
    const given = fieldsIn(data, purpose);
    const fields: Fields = {};
    if (schema === null) {
      for (const [name, value] of Object.entries(given))
        setField(fields, name, masked.has(name) ? mask(null, name, value) : value);
      // If a field to be masked is missing in data without a schema, it is added with the value null, as in Kafka's transform.
      for (const name of masked) if (!Object.hasOwn(fields, name)) setField(fields, name, null);
    } else for (const { copy, name } of planOf(schema)) setField(fields, name, copy(given));
    return { schema, value: fields };
  };
});

/** Returns the value that replaces a masked one of this type, such as an empty string or 0. Undefined if the type has none. */
function emptyLike(schema: Schema | null, value: unknown): unknown {
  switch (typeof value) {
    case "string":
      return "";
    case "number":
      return 0;
    case "bigint":
      return 0n;
    case "boolean":
      return false;
  }
  if (value instanceof Decimal) return new Decimal(0n, 0);
  if (value instanceof Date) return new Date(0);
  if (Array.isArray(value)) return [];
  if (value instanceof Map) return new Map();
  return schema === null && isFields(value) ? {} : undefined;
}

/**
 * Returns what replaces the field's value: for text, `replacement` itself; for a number, the number that `replacement` contains. Returns undefined for values
 * of other types.
 */
function replaced(schema: Schema | null, value: unknown, replacement: string): unknown {
  if (typeof value === "string") return replacement;
  const isNumber = typeof value === "number" || typeof value === "bigint" || value instanceof Decimal;
  if (!isNumber) return undefined;
  let number: Decimal;
  try {
    number = Decimal.parse(replacement);
  } catch {
    throw new DataError(`replacement=${replacement} is not a valid number, and the field is one`);
  }
  if (value instanceof Decimal) return number;
  const type = schema?.type ?? (typeof value === "bigint" ? "int64" : "float64");
  return castValue({ type: "bytes", isOptional: false }, number, type as "int64");
}
