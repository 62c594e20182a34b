// io.confluent.connect.avro.AvroConverter: data as Avro, with schemas in a Schema Registry.
import { bool, low, medium, otherOptions } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import { defineConverter } from "../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { registryConverter } from "./registry-converter.ts";
import { registrySettings } from "./settings.ts";

const settings = definePluginSettings({
  ...registrySettings,
  "connect.meta.data": pluginSetting(
    bool(true, low),
    "Whether the Avro schema keeps what only Connect's schemas have, such as versions and parameters.",
  ),
  "enhanced.avro.schema.support": pluginSetting(
    bool(false, medium),
    "Whether enums stay enums, and the types of a union are named with their namespaces.",
  ),
  "scrub.invalid.names": pluginSetting(
    bool(false, medium),
    "Whether characters that a name cannot have in Avro are replaced. If not, such a name is an error.",
  ),
  "allow.optional.map.keys": pluginSetting(
    bool(false, low),
    "Whether a map whose keys are optional strings becomes an Avro map. If not, it becomes a list of entries.",
  ),
  ...otherOptions({
    refused: {
      "generalized.sum.type.support": ["remove it: unions and enums keep the parameters of Avro's converter", "false"],
      "discard.type.doc.default": ["set connect.meta.data=false for a schema without Connect's attributes", "false"],
    },
    withoutEffect: {
      "flatten.singleton.unions": "a union of one type is always read as that type",
      "avro.*": "Connect's data has no Java classes",
      "specific.avro.*": "Connect's data has no Java classes",
    },
  }),
});

export const avroConverter = defineConverter({
  kind: "converter",
  name: "AvroConverter",
  otherNames: ["io.confluent.connect.avro.AvroConverter"],
  parts: ["key", "value"],
  version: builtInVersion,
  settings,
  create(given, use) {
    const options = {
      hasMetaData: given.get("connect.meta.data"),
      isEnhanced: given.get("enhanced.avro.schema.support"),
      changesNames: given.get("scrub.invalid.names") ? ("scrub" as const) : false,
      takesOptionalKeys: given.get("allow.optional.map.keys"),
    };
    return registryConverter(given, use, {
      type: "AVRO",
      load: async () => (await import("./avro-format.ts")).avroMapping(options),
    });
  },
});
