// ReplaceField: leaves fields out and gives others new names.
import { list, medium, otherOptions, type Validator } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { type Fields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule, structLike } from "./base.ts";

const pairs: Validator = {
  text: "list of colon-delimited pairs, e.g. foo:bar,abc:xyz",
  meaning: "OLD:NEW for each field",
  check(value) {
    const strange = (value as readonly string[]).find((item) => item.split(":").length !== 2);
    if (strange === undefined) return null;
    return { complaint: `contains ${JSON.stringify(strange)}`, nextStep: "write each entry as OLD:NEW" };
  },
};

const settings = definePluginSettings({
  exclude: pluginSetting(list([], medium), "The fields to omit, also where `include` names them."),
  include: pluginSetting(list([], medium), "The fields to keep. Default: all."),
  renames: pluginSetting(list([], medium, pairs), "New names for fields, as `OLD:NEW,OLD:NEW`."),
  "replace.null.with.default": nullReplaced,
  ...otherOptions({ renamed: { blacklist: "exclude", whitelist: "include" } }),
});

const purpose = "replacing fields";

export const replaceField = forKeyAndValue("ReplaceField", settings, (given) => {
  const excluded = new Set(given.get("exclude"));
  const included = new Set(given.get("include"));
  const renames = new Map(given.get("renames").map((item) => item.split(":") as [string, string]));
  const isKept = (name: string): boolean => !excluded.has(name) && (included.size === 0 || included.has(name));
  const nameFor = (name: string): string => renames.get(name) ?? name;
  const replacesNulls = nullRule(given);
  const planOf = perSchema((schema) => {
    const kept = fieldsOfSchema(schema, purpose).filter(({ name }) => isKept(name));
    return {
      schema: structLike(
        schema,
        kept.map((field) => ({ ...field, name: nameFor(field.name) })),
      ),
      fields: kept.map((field) => ({ name: nameFor(field.name), copy: fieldCopier(field, replacesNulls(schema)) })),
    };
  });
  return (data) => {
    const { schema, value } = data;
    if (value === null) return null;
    const given = fieldsIn(data, purpose);
    const fields: Fields = {};
    if (schema === null) {
      for (const [name, each] of Object.entries(given)) if (isKept(name)) setField(fields, nameFor(name), each);
      return { schema, value: fields };
    }
    const plan = planOf(schema);
    for (const { copy, name } of plan.fields) setField(fields, name, copy(given));
    return { schema: plan.schema, value: fields };
  };
});
