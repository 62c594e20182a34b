// io.confluent.connect.protobuf.ProtobufConverter: data as Protobuf, with .proto files in a Schema Registry.
import { bool, low, medium, oneOfAnyCase, otherOptions, string } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import { defineConverter } from "../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import type { UnsignedMode } from "./protobuf-names.ts";
import { registryConverter } from "./registry-converter.ts";
import { registrySettings } from "./settings.ts";

const settings = definePluginSettings({
  ...registrySettings,
  "enhanced.protobuf.schema.support": pluginSetting(
    bool(false, medium),
    "Whether the names of Connect's schemas begin with the package.",
  ),
  "scrub.invalid.names": pluginSetting(
    bool(false, medium),
    "Whether characters that a name cannot have in Protobuf are replaced. If not, such a name is an error.",
  ),
  "int.for.enums": pluginSetting(bool(false, medium), "Whether an enum's values are read as numbers, not as names."),
  "optional.for.nullables": pluginSetting(
    bool(false, medium),
    "True: fields that may be null are written as `optional`. False: a null is written as 0, false or an empty value. Not set: they become `optional` with the first null.",
  ),
  "wrapper.for.nullables": pluginSetting(
    bool(false, medium),
    "Whether fields that may be null are written with types such as `google.protobuf.Int32Value`.",
  ),
  "wrapper.for.raw.primitives": pluginSetting(
    bool(true, medium),
    "Whether a record with the type `google.protobuf.Int32Value` is read as a number, not as a struct; the same for the other such types.",
  ),
  "generate.index.for.unions": pluginSetting(
    bool(true, low),
    "Whether the field for a oneof has a number after its name.",
  ),
  "connect.meta.data": pluginSetting(
    bool(true, low),
    "Whether a field keeps the name of its type, such as `io.debezium.time.MicroTimestamp`, as an option.",
  ),
  "unsigned.handling.mode": pluginSetting(
    string("fail", medium, oneOfAnyCase("fail", "precise", "long")),
    "How `uint64` and `fixed64` are read. fail: as an int64, and a record with a value from 2^63 on is refused. precise: as a Decimal. long: as an int64, in which such a value is negative.",
  ),
  ...otherOptions({
    refused: {
      "flatten.unions": ["remove it, and flatten the struct of a oneof with the transform Flatten", "false"],
      "generalized.sum.type.support": [
        "remove it: oneofs and enums keep the parameters of Protobuf's converter",
        "false",
      ],
      "generate.struct.for.nulls": ["remove it, and a message that is absent is read as null", "false"],
      "optional.for.proto2": ["remove it, and a field of proto2 that is absent is read as null", "true"],
      "skip.known.types": ["remove it: the well-known types of Google and Confluent are never registered", "true"],
    },
    withoutEffect: {
      "reference.*": "the converter's schemas refer to no others",
      "derive.type": "Connect's data has no classes",
      "specific.protobuf.*": "Connect's data has no classes",
    },
  }),
});

export const protobufConverter = defineConverter({
  kind: "converter",
  name: "ProtobufConverter",
  otherNames: ["io.confluent.connect.protobuf.ProtobufConverter"],
  parts: ["key", "value"],
  version: builtInVersion,
  settings,
  create(given, use) {
    const options = {
      isEnhanced: given.get("enhanced.protobuf.schema.support"),
      isScrubbed: given.get("scrub.invalid.names"),
      hasNumbersForEnums: given.get("int.for.enums"),
      hasOptionalFields: given.get("optional.for.nullables"),
      hasWrappers: given.get("wrapper.for.nullables"),
      isUnwrapped: given.get("wrapper.for.raw.primitives"),
      omitsUnionIndex: !given.get("generate.index.for.unions"),
      omitsTypeNames: !given.get("connect.meta.data"),
      unsignedMode: given.get("unsigned.handling.mode").toLowerCase() as UnsignedMode,
      writesZeros:
        given.isGiven("optional.for.nullables") &&
        !given.get("optional.for.nullables") &&
        !given.get("wrapper.for.nullables"),
    };
    return registryConverter(given, use, {
      type: "PROTOBUF",
      load: async () => (await import("./protobuf-format.ts")).protobufMapping(options),
    });
  },
});
