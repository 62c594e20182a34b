// Types and functions that the built-in transforms have in common.
import { bool, medium } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import type { SchemaAndValue, Transform, TransformFunction } from "../api/conversion.ts";
import type { ConnectRecord } from "../api/record.ts";
import { type PluginSettings, pluginSetting, type SettingsOf } from "../api/settings.ts";
import { isCaptured } from "../data/changed-schema.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type Fields, fieldReader, isFields } from "../data/fields.ts";
import type { Field, Schema } from "../data/schema.ts";

/** Changes the key or the value of a record. Returns null if the key or value stays as it is. */
export type PartTransform = (data: SchemaAndValue, record: ConnectRecord) => SchemaAndValue | null;

const javaPackage = "org.apache.kafka.connect.transforms.";

export function transform<const S extends PluginSettings>(
  name: string,
  settings: S,
  create: (settings: SettingsOf<S>) => TransformFunction,
): Transform {
  const plugin: Transform<S> = {
    kind: "transformation",
    name,
    otherNames: [javaPackage + name],
    version: builtInVersion,
    settings,
    create,
  };
  return plugin as unknown as Transform;
}

/** Creates the two variants of a transform: `NAME$Key` changes the key of a record, `NAME$Value` the value. */
export function forKeyAndValue<const S extends PluginSettings>(
  name: string,
  settings: S,
  create: (settings: SettingsOf<S>) => PartTransform,
): readonly Transform[] {
  return [
    transform(`${name}$Key`, settings, (given) => {
      const change = create(given);
      return (record) => {
        const changed = change({ schema: record.keySchema, value: record.key }, record);
        return changed === null ? record : { ...record, keySchema: changed.schema, key: changed.value };
      };
    }),
    transform(`${name}$Value`, settings, (given) => {
      const change = create(given);
      return (record) => {
        const changed = change({ schema: record.valueSchema, value: record.value }, record);
        return changed === null ? record : { ...record, valueSchema: changed.schema, value: changed.value };
      };
    }),
  ];
}

export const nullReplaced = pluginSetting(
  bool(true, medium),
  "Whether a field that is null gets the default of its schema when the transform copies it.",
);

/**
 * Returns the function that says whether the nulls in a struct get their fields' defaults. The rows of change data
 * capture keep their nulls unless the user has set `replace.null.with.default`.
 */
export function nullRule(given: {
  get(name: "replace.null.with.default"): boolean;
  isGiven(name: string): boolean;
}): (struct: Schema) => boolean {
  const name = "replace.null.with.default";
  return (struct) => given.get(name) && (given.isGiven(name) || !isCaptured(struct));
}

/** The value as fields: a struct, or a map without a schema. Throws a DataError for everything else. */
export function fieldsIn({ schema, value }: SchemaAndValue, purpose: string): Readonly<Fields> {
  if ((schema === null || schema.type === "struct") && isFields(value)) return value;
  throw new DataError(
    `${purpose} needs ${schema === null ? "a map with strings as keys" : "a struct"}, and this is ${typeOfValue(value)}`,
  );
}

/** Returns the fields of a struct's schema. Throws a DataError if the schema is not a struct. */
export function fieldsOfSchema(schema: Schema, purpose: string): readonly Field[] {
  if (schema.type === "struct") return schema.fields!;
  throw new DataError(`${purpose} needs a struct, and this has a schema of type ${schema.type}`);
}

/** Returns a function that reads this field from a struct. With `isNullReplaced` it returns the default of the field's schema instead of null. */
export function fieldCopier({ name, schema }: Field, isNullReplaced: boolean): (struct: Readonly<Fields>) => unknown {
  const read = fieldReader(name);
  const { defaultValue } = schema;
  return isNullReplaced && defaultValue !== undefined ? (struct) => read(struct) ?? defaultValue : read;
}

/**
 * Returns the schema of a struct with these fields, and with the name, version, documentation and parameters of `schema`. It is not optional, and has no
 * default.
 */
export function structLike(schema: Schema, fields: readonly Field[]): Schema {
  const names = new Set<string>();
  for (const { name } of fields) {
    if (names.has(name)) throw new DataError(`the struct would have two fields with the name ${name}`);
    if (name === "") throw new DataError("the struct would have a field without a name");
    names.add(name);
  }
  const { isOptional: _, defaultValue: __, ...rest } = schema;
  return { ...rest, type: "struct", isOptional: false, fields };
}
