// io.confluent.connect.json.JsonSchemaConverter: data as JSON, with JSON Schemas in a Schema Registry. Attributes such as `connect.type` keep what JSON Schema
// has no word for.
import { bool, low, medium, oneOfAnyCase, otherOptions, string } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import { defineConverter } from "../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { registryConverter } from "./registry-converter.ts";
import { registrySettings } from "./settings.ts";

const settings = definePluginSettings({
  ...registrySettings,
  "decimal.format": pluginSetting(
    string("BASE64", low, oneOfAnyCase("BASE64", "NUMERIC")),
    "How Decimals are written: as bytes in base64, or as numbers. Both are read.",
  ),
  "object.additional.properties": pluginSetting(
    bool(true, medium),
    "Whether the schema of a struct allows other properties.",
  ),
  "use.optional.for.nonrequired": pluginSetting(
    bool(false, medium),
    "Whether every property that is not `required` is read as optional. If not, only those that no converter has described.",
  ),
  "json.fail.invalid.schema": pluginSetting(
    bool(false, medium),
    "Whether each record is validated against its schema.",
  ),
  ...otherOptions({
    refused: {
      "generalized.sum.type.support": ["remove it: a choice of several types is refused either way", "false"],
      "json.write.dates.iso8601": ["convert dates to strings with the transform TimestampConverter", "false"],
      "json.oneof.for.nullables": ["remove it: a field that may be null is described with oneOf", "true"],
      "json.default.property.inclusion": ["remove it: every field is written, also one that is null", "ALWAYS"],
    },
    withoutEffect: {
      "flatten.singleton.unions": "a choice of one type is always read as that type",
      "ignore.modern.dialects": "schemas of every draft are read",
      "json.schema.spec.version": "the converter's schemas mean the same in every draft",
      "json.indent.output": "white space has no meaning in JSON",
      "json.envelope.detection": "a record's schema always comes from Connect",
      "json.fail.unknown.properties": "it is about Java classes, which Connect's data does not have",
      "json.key.type": "Connect's data has no classes",
      "json.value.type": "Connect's data has no classes",
      "json.schema.scan.packages": "Connect's data has no classes",
      "type.property": "Connect's data has no classes",
    },
  }),
});

export const jsonSchemaConverter = defineConverter({
  kind: "converter",
  name: "JsonSchemaConverter",
  otherNames: ["io.confluent.connect.json.JsonSchemaConverter"],
  parts: ["key", "value"],
  version: builtInVersion,
  settings,
  create(given, use) {
    const options = {
      decimalFormat: given.get("decimal.format").toUpperCase() === "NUMERIC" ? "NUMERIC" : "BASE64",
      isNullReplaced: !given.get("ignore.default.for.nullables"),
      isExact: true,
      isClosed: !given.get("object.additional.properties"),
      hasOptionalNonRequired: given.get("use.optional.for.nonrequired"),
      isValidated: given.get("json.fail.invalid.schema"),
    } as const;
    return registryConverter(given, use, {
      type: "JSON",
      load: async () => (await import("./json-schema-format.ts")).jsonSchemaFormatMapping(options),
    });
  },
});
