// Cast: changes the type of the whole key or value (`int64`), or of some fields (`id:string,count:int32`).
import { high, list, required, type Validator } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { type Fields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import { type Field, type Schema, schemaOf } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, nullReplaced, nullRule, structLike } from "./base.ts";
import { type CastType, castTypes, castValue } from "./cast-value.ts";

const specValidator: Validator = {
  text: "list of colon-delimited pairs, e.g. foo:bar,abc:xyz",
  meaning: `a type, or FIELD:TYPE for each field; the types are ${castTypes.join(", ")}`,
  check(value) {
    const items = value as readonly string[];
    const nextStep = "write a single type such as int64, or fields such as id:int64,name:string";
    if (items.length === 0) return { complaint: "names nothing to cast", nextStep };
    for (const item of items) {
      const parts = item.split(":");
      const type = parts.at(-1)!.trim().toLowerCase();
      if (parts.length > 2) return { complaint: `contains ${item}, which has more than one colon`, nextStep };
      if (!castTypes.includes(type as CastType))
        return { complaint: `contains the type ${type}, which is not one of ${castTypes.join(", ")}`, nextStep };
      if (parts.length === 1 && items.length > 1)
        return { complaint: `has a type for the whole value, ${item}, and others besides`, nextStep };
    }
    return null;
  },
};

const settings = definePluginSettings({
  spec: pluginSetting(
    list(required, high, specValidator),
    `The new type of the whole value, such as \`int64\`, or the types of fields, as \`FIELD:TYPE,FIELD:TYPE\`. Types: ${castTypes.join(", ")}.`,
  ),
  "replace.null.with.default": nullReplaced,
});

const purpose = "casting fields";

export const cast = forKeyAndValue("Cast", settings, (given) => {
  const replacesNulls = nullRule(given);
  const types = new Map<string, CastType>();
  let whole: CastType | null = null;
  for (const item of given.get("spec")) {
    const [left = "", right] = item.split(":").map((part) => part.trim());
    if (right === undefined) whole = left.toLowerCase() as CastType;
    else types.set(left, right.toLowerCase() as CastType);
  }
  if (whole !== null) {
    const target = whole;
    const schemaAs = perSchema((schema) => castSchema(schema, target));
    return ({ schema, value }) => {
      if (value === null) return null;
      return { schema: schema === null ? null : schemaAs(schema), value: castValue(schema, value, target) };
    };
  }
  const planOf = perSchema((schema) => structPlan(schema, types, replacesNulls(schema)));
  return (data) => {
    const { schema, value } = data;
    if (value === null) return null;
    if (schema === null) {
      const fields: Fields = { ...fieldsIn(data, purpose) };
      for (const [name, type] of types)
        setField(fields, name, castValue(null, Object.hasOwn(fields, name) ? fields[name] : null, type));
      return { schema, value: fields };
    }
    const plan = planOf(schema);
    const struct = fieldsIn(data, purpose);
    const changed: Fields = {};
    for (const { copy, name } of plan.fields) setField(changed, name, copy(struct));
    return { schema: plan.schema, value: changed };
  };
});

/** When the whole key or value is cast, its new schema keeps the name, the parameters and the documentation of the old one, as in Java. */
function castSchema(schema: Schema, type: CastType): Schema {
  const { doc, isOptional, name, parameters, version } = schema;
  const kept = { name, version, doc, parameters, isOptional };
  return { ...schemaOf(type, kept), ...castDefault(schema, type) };
}

function castDefault(schema: Schema, type: CastType): Partial<Schema> {
  const { defaultValue } = schema;
  return defaultValue === undefined ? {} : { defaultValue: castValue(schema, defaultValue, type) };
}

function structPlan(schema: Schema, types: ReadonlyMap<string, CastType>, isNullReplaced: boolean) {
  const fields = fieldsOfSchema(schema, purpose);
  const newFields: Field[] = fields.map((field) => {
    const type = types.get(field.name);
    if (type === undefined) return field;
    const own = { ...schemaOf(type, { isOptional: field.schema.isOptional }), ...castDefault(field.schema, type) };
    return { name: field.name, schema: own };
  });
  return {
    schema: { ...structLike(schema, newFields), isOptional: schema.isOptional },
    fields: fields.map((field) => {
      const read = fieldCopier(field, isNullReplaced);
      const type = types.get(field.name);
      const copy =
        type === undefined ? read : (struct: Readonly<Fields>) => castValue(field.schema, read(struct), type);
      return { name: field.name, copy };
    }),
  };
}
