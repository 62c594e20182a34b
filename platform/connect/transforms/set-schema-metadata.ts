// SetSchemaMetadata: gives the schema of a struct another name or version.
import { high, int, string } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { DataError } from "../data/data-error.ts";
import { type Fields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule } from "./base.ts";

const settings = definePluginSettings({
  "schema.name": pluginSetting(string(null, high), "The new name."),
  "schema.version": pluginSetting(int(null, high), "The new version."),
  "replace.null.with.default": nullReplaced,
});

const purpose = "setting a schema's name or version";

export const setSchemaMetadata = forKeyAndValue("SetSchemaMetadata", settings, (given) => {
  const name = given.get("schema.name");
  const version = given.get("schema.version");
  if (name === null && version === null) throw new Error("there is nothing to set; set schema.name or schema.version");
  const replacesNulls = nullRule(given);
  const planOf = perSchema((schema) => {
    const copiers = fieldsOfSchema(schema, purpose).map((field) => ({
      name: field.name,
      copy: fieldCopier(field, replacesNulls(schema)),
    }));
    const named = { ...schema, ...(name === null ? {} : { name }), ...(version === null ? {} : { version }) };
    return { schema: named, copiers };
  });
  return (data) => {
    const { schema, value } = data;
    if (schema === null) {
      if (value === null) return null;
      throw new DataError(`${purpose} needs data with a schema`);
    }
    const plan = planOf(schema);
    if (value === null) return { schema: plan.schema, value };
    const struct = fieldsIn(data, purpose);
    const fields: Fields = {};
    for (const { copy, name: field } of plan.copiers) setField(fields, field, copy(struct));
    return { schema: plan.schema, value: fields };
  };
});
