// ExtractField: puts one field in the place of the whole key or value.
import { bool, high, medium, oneOfAnyCase, required, string } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { DataError } from "../data/data-error.ts";
import type { Fields } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import type { Schema } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullRule } from "./base.ts";
import { parseFieldPath, valueAt } from "./field-path.ts";

const settings = definePluginSettings({
  field: pluginSetting(string(required, medium), "The field to extract."),
  "replace.null.with.default": pluginSetting(
    bool(true, medium),
    "Whether a field that is null gives the default of its schema.",
  ),
  "field.syntax.version": pluginSetting(
    string("V1", high, oneOfAnyCase("V1", "V2")),
    "V1: `field` is a name. V2: it is a path, such as `address.city`; names with dots stand in backticks.",
  ),
});

const purpose = "extracting a field";

export const extractField = forKeyAndValue("ExtractField", settings, (given) => {
  const version = given.get("field.syntax.version").toUpperCase() as "V1" | "V2";
  const path = parseFieldPath(given.get("field"), version);
  const planOf = perSchema((schema) => planFor(schema, path, nullRule(given)(schema)));
  return (data) => {
    const { schema, value } = data;
    if (schema === null) return value === null ? null : { schema, value: valueAt(fieldsIn(data, purpose), path) };
    const plan = planOf(schema);
    if (value === null) return { schema: plan.schema, value: null };
    return { schema: plan.schema, value: plan.read(fieldsIn(data, purpose)) };
  };
});

function planFor(schema: Schema, path: readonly string[], isNullReplaced: boolean) {
  let found = schema;
  const steps = path.map((name, index) => {
    const fields = fieldsOfSchema(found, purpose);
    const field = fields.find((each) => each.name === name);
    if (field === undefined) {
      const names = fields.map((each) => each.name).join(", ");
      throw new DataError(`there is no field ${path.slice(0, index + 1).join(".")}; there are ${names || "none"}`);
    }
    found = field.schema;
    return fieldCopier(field, isNullReplaced);
  });
  const read = (struct: Readonly<Fields>): unknown => {
    let value: unknown = struct;
    for (const step of steps) {
      if (value === null) return null;
      value = step(value as Readonly<Fields>);
    }
    return value;
  };
  return { schema: found, read };
}
