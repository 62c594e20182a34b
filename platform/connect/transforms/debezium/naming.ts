// The transforms that come with Debezium's JDBC sink. They give fields and topics the names that columns and tables
// should have.
import { low, oneOfAnyCase, string } from "@blumfeld/core/model/settings";
import type { Transform } from "../../api/conversion.ts";
import { definePluginSettings, type PluginSettings, pluginSetting, type SettingsOf } from "../../api/settings.ts";
import { type Fields, setField } from "../../data/fields.ts";
import { perSchema } from "../../data/per-schema.ts";
import type { Schema } from "../../data/schema.ts";
import { debeziumTransform } from "./envelope.ts";

type Rename = (name: string) => string;

const styles: Readonly<Record<string, Rename>> = {
  default: (name) => name,
  upper_case: (name) => name.toUpperCase(),
  lower_case: (name) => name.toLowerCase(),
  snake_case: (name) =>
    name.replace(/\.|(?<=[a-z])(?=[A-Z])|(?<=[a-zA-Z])(?=\d)|(?<=\d)(?=[a-zA-Z])/g, "_").toLowerCase(),
  camel_case: (name) => name.toLowerCase().replace(/[._]+(.?)/g, (_, letter: string) => letter.toUpperCase()),
};

function settingsFor(subject: string): PluginSettings {
  return definePluginSettings({
    [`${subject}.naming.prefix`]: pluginSetting(string("", low), "What is put before each name."),
    [`${subject}.naming.suffix`]: pluginSetting(string("", low), "What is put after each name."),
    [`${subject}.naming.style`]: pluginSetting(
      string("default", low, oneOfAnyCase(...Object.keys(styles))),
      "How names are spelled; default leaves them as they are.",
    ),
  });
}

function naming(name: string, subject: string, create: (rename: Rename) => ReturnType<Transform["create"]>): Transform {
  const plugin = debeziumTransform(name, settingsFor(subject), (settings: SettingsOf<PluginSettings>) => {
    const [prefix, style, suffix] = ["prefix", "style", "suffix"].map((part) =>
      String(settings.get(`${subject}.naming.${part}`)),
    );
    return create((given) => `${prefix}${styles[style!.toLowerCase()]!(given)}${suffix}`);
  });
  return { ...plugin, otherNames: [`io.debezium.connector.jdbc.transforms.${name}`] };
}

interface Plan {
  readonly schema: Schema;
  readonly convert: (value: unknown) => unknown;
}

/** Plans how the fields of a struct are renamed. In an envelope, these are the fields of the rows before and after. */
function planOf(schema: Schema, rename: Rename): Plan {
  if (schema.fields === undefined) return { schema, convert: (value) => value };
  const isEnvelope = schema.name?.endsWith(".Envelope") === true;
  const fields = schema.fields.map((field) => {
    const inner = isEnvelope && /^(before|after)$/.test(field.name) ? planOf(field.schema, rename) : null;
    return {
      old: field.name,
      name: isEnvelope ? field.name : rename(field.name),
      schema: inner?.schema ?? field.schema,
      inner,
    };
  });
  const twin = fields.find(({ name }, index) => fields.findIndex((other) => other.name === name) !== index);
  if (twin !== undefined)
    throw new TypeError(`${twin.old} and another field both become ${twin.name}; choose another column.naming.style`);
  return {
    schema: { ...schema, fields: fields.map((field) => ({ name: field.name, schema: field.schema })) },
    convert(value) {
      if (value === null) return null;
      const renamed: Fields = {};
      for (const { inner, name, old } of fields) {
        const item = (value as Fields)[old] ?? null;
        setField(renamed, name, inner === null ? item : inner.convert(item));
      }
      return renamed;
    },
  };
}

const fieldNames = naming("FieldNameTransformation", "column", (rename) => {
  const planFor = perSchema((schema) => planOf(schema, rename));
  // The key of a tombstone is renamed too, or its delete would name columns that do not exist.
  return (record) => {
    const [key, value] = [record.keySchema, record.valueSchema].map((schema) =>
      schema === null ? null : planFor(schema),
    );
    return {
      ...record,
      ...(key ? { keySchema: key.schema, key: key.convert(record.key) } : {}),
      ...(value ? { valueSchema: value.schema, value: value.convert(record.value) } : {}),
    };
  };
});

const collectionNames = naming("CollectionNameTransformation", "collection", (rename) => (record) => ({
  ...record,
  topic: rename(record.topic),
}));

export const namingTransforms: readonly Transform[] = [fieldNames, collectionNames];
