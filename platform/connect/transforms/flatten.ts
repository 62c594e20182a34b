// Flatten: moves the fields of nested structs into the outermost struct. They get names such as `address.city`.

import { Decimal } from "@blumfeld/core/java";
import { medium, string } from "@blumfeld/core/model/settings";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { isCaptured } from "../data/changed-schema.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type Fields, fieldOf, isFields, setField } from "../data/fields.ts";
import { perSchema } from "../data/per-schema.ts";
import type { Field, Schema } from "../data/schema.ts";
import { fieldCopier, fieldsIn, fieldsOfSchema, forKeyAndValue, structLike } from "./base.ts";

const settings = definePluginSettings({
  delimiter: pluginSetting(string(".", medium), "What stands between the names of the outer and the inner field."),
});

const purpose = "flattening";
const depthMax = 1000;

interface Leaf {
  readonly name: string;
  readonly schema: Schema;
  readonly read: (struct: Readonly<Fields>) => unknown;
}

export const flatten = forKeyAndValue("Flatten", settings, (given) => {
  const delimiter = given.get("delimiter");
  const planOf = perSchema((schema) => {
    const fields = fieldsOfSchema(schema, purpose);
    const outer = { delimiter, isOptional: schema.isOptional, isNullReplaced: !isCaptured(schema) };
    const leaves = leavesOf(fields, "", { ...outer, defaults: null, depth: 0 });
    return { schema: structLike(schema, leaves), leaves };
  });
  return (data) => {
    const { schema, value } = data;
    if (value === null) return null;
    const flat: Fields = {};
    if (schema === null) {
      flattenPlain(fieldsIn(data, purpose), "", delimiter, flat, 0);
      return { schema, value: flat };
    }
    const plan = planOf(schema);
    const struct = fieldsIn(data, purpose);
    for (const { name, read } of plan.leaves) setField(flat, name, read(struct));
    return { schema: plan.schema, value: flat };
  };
});

interface Nesting {
  readonly delimiter: string;
  /** Whether a struct around the fields may be null: then the fields may be null too. */
  readonly isOptional: boolean;
  readonly isNullReplaced: boolean;
  /** The default value of the struct that contains these fields. Fields without a default of their own get theirs from it. Null: the struct has no default. */
  readonly defaults: Readonly<Fields> | null;
  readonly depth: number;
}

function leavesOf(fields: readonly Field[], prefix: string, nesting: Nesting): readonly Leaf[] {
  const { defaults, delimiter, depth } = nesting;
  if (depth > depthMax) throw new DataError(`the schema is nested in more than ${depthMax} levels`);
  return fields.flatMap((field): readonly Leaf[] => {
    const { name, schema } = field;
    const fullName = prefix + name;
    const isOptional = nesting.isOptional || schema.isOptional;
    const defaultValue =
      schema.defaultValue ?? (defaults === null ? undefined : (fieldOf(defaults, name) ?? undefined));
    const read = fieldCopier(field, nesting.isNullReplaced);
    if (schema.type === "map") throw new DataError(`Flatten cannot handle the field ${fullName}, which is a map`);
    if (schema.type !== "struct") {
      const { defaultValue: _, ...rest } = schema;
      const own = { ...rest, isOptional, ...(defaultValue === undefined ? {} : { defaultValue }) };
      return [{ name: fullName, schema: own, read }];
    }
    const inner = { ...nesting, isOptional, defaults: (defaultValue as Fields | undefined) ?? null, depth: depth + 1 };
    return leavesOf(schema.fields!, fullName + delimiter, inner).map((leaf) => ({
      ...leaf,
      read: (struct) => {
        const value = read(struct);
        return value === null ? null : leaf.read(value as Fields);
      },
    }));
  });
}

function flattenPlain(fields: Readonly<Fields>, prefix: string, delimiter: string, flat: Fields, depth: number): void {
  if (depth > depthMax) throw new DataError(`the value is nested in more than ${depthMax} levels`);
  for (const [name, value] of Object.entries(fields)) {
    if (value instanceof Decimal || value instanceof Date || value instanceof Map)
      throw new DataError(`Flatten cannot handle the field ${prefix}${name}, which is ${typeOfValue(value)}`);
    if (isFields(value)) flattenPlain(value, prefix + name + delimiter, delimiter, flat, depth + 1);
    else setField(flat, prefix + name, value);
  }
}
