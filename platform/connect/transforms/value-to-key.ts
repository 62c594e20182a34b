// ValueToKey: makes the record's key of some fields of its value.
import { distinctSome, high, list, required } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { DataError } from "../data/data-error.ts";
import { type Fields, fieldOf, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, nullReplaced, nullRule, structLike, transform } from "./base.ts";

const settings = definePluginSettings({
  fields: pluginSetting(list(required, high, distinctSome), "The fields of the value that the key gets."),
  "replace.null.with.default": nullReplaced,
});

const purpose = "making a key of the value's fields";

export const valueToKey = transform("ValueToKey", settings, (given) => {
  const names = given.get("fields");
  const replacesNulls = nullRule(given);
  const planOf = perSchema((schema) => {
    const fields = fieldsOfSchema(schema, purpose);
    const chosen = names.map((name) => {
      const field = fields.find((each) => each.name === name);
      if (field !== undefined) return field;
      throw new DataError(
        `the value has no field ${name}; it has ${fields.map((each) => each.name).join(", ") || "none"}`,
      );
    });
    return {
      schema: structLike({ type: "struct", isOptional: false }, chosen),
      fields: chosen.map((field) => ({ name: field.name, copy: fieldCopier(field, replacesNulls(schema)) })),
    };
  });
  return (record) => {
    const value = fieldsIn({ schema: record.valueSchema, value: record.value }, purpose);
    const key: Fields = {};
    if (record.valueSchema === null) {
      for (const name of names) setField(key, name, fieldOf(value, name));
      return { ...record, keySchema: null, key };
    }
    const plan = planOf(record.valueSchema);
    for (const { copy, name } of plan.fields) setField(key, name, copy(value));
    return { ...record, keySchema: plan.schema, key };
  };
});
