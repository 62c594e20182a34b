// org.apache.kafka.connect.json.JsonConverter: data as JSON, with its schema before it unless `schemas.enable` is false.
import { atLeast, bool, high, int, low, oneOfAnyCase, string } from "@blumfeld/core/model/settings";
import { builtInVersion } from "../api/built-in-version.ts";
import {
  type ConverterContext,
  defineConverter,
  type RunningConverter,
  type SchemaAndValue,
} from "../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { checkValue } from "../data/check-value.ts";
import { DataError } from "../data/data-error.ts";
import { NormalJson } from "../data/json/normal-json.ts";
import type { JsonOptions } from "../data/json/options.ts";
import { mayRoundToInteger, parseExactly, parseLoosely } from "../data/json/parse-json.ts";
import { plainToJson, readPlain } from "../data/json/plain-json.ts";
import { inexactNumber, type JsonReader, jsonReader } from "../data/json/read-plan.ts";
import { schemaFromText, schemaToJson } from "../data/json/schema-json.ts";
import { UnparsedJson } from "../data/json/unparsed-json.ts";
import { jsonWriter } from "../data/json/write-plan.ts";
import { perSchema } from "../data/per-schema.ts";
import type { Schema } from "../data/schema.ts";
import { EnvelopeReader } from "./json-envelope.ts";
import { decodeUtf8 } from "./json-text.ts";
import { converterType } from "./settings.ts";
import { weakPlan } from "./weak-plan.ts";

const settings = definePluginSettings({
  "converter.type": converterType,
  "schemas.enable": pluginSetting(
    bool(true, high),
    "Whether each record has its schema: as an object with the fields `schema` and `payload`.",
    { group: "Schemas", width: "MEDIUM", displayName: "Enable Schemas" },
  ),
  "schemas.cache.size": pluginSetting(int(1000, high, atLeast(0)), "How many schemas are kept after they were read.", {
    group: "Schemas",
    width: "MEDIUM",
    displayName: "Schema Cache Size",
  }),
  "schema.content": pluginSetting(
    string(null, high),
    "A schema in JSON for all records that are read; they then hold only the payload.",
    { group: "Schemas", width: "MEDIUM", displayName: "Schema Content" },
  ),
  "decimal.format": pluginSetting(
    string("BASE64", low, oneOfAnyCase("BASE64", "NUMERIC")),
    "How Decimals are written: as bytes in base64, or as numbers. Both are read.",
    { group: "Serialization", width: "MEDIUM", displayName: "Decimal Format" },
  ),
  "replace.null.with.default": pluginSetting(
    bool(true, low),
    "Whether a null is replaced by the default of its schema.",
    { group: "Serialization", width: "MEDIUM", displayName: "Replace null with default" },
  ),
  "blumfeld.coercion.enabled": pluginSetting(
    bool(false, low),
    "Whether a value that does not fit its type is changed as in Kafka, such as 300 to 44 as an int8. Otherwise it is refused.",
    { group: "Serialization", width: "MEDIUM", displayName: "Coerce values" },
  ),
});

export const jsonConverter = defineConverter({
  kind: "converter",
  name: "JsonConverter",
  otherNames: ["org.apache.kafka.connect.json.JsonConverter"],
  version: builtInVersion,
  settings,
  create(given) {
    const options: JsonOptions = {
      decimalFormat: given.get("decimal.format").toUpperCase() === "NUMERIC" ? "NUMERIC" : "BASE64",
      isNullReplaced: given.get("replace.null.with.default"),
      isStrict: !given.get("blumfeld.coercion.enabled"),
      keepsCapturedNulls: !given.isGiven("replace.null.with.default"),
    };
    if (!given.get("schemas.enable")) return withoutSchemas(options);
    const content = given.get("schema.content");
    const schema = content === null || content === "" ? null : schemaFromText(content);
    return withSchemas(options, schema, given.get("schemas.cache.size"));
  },
});

function withSchemas(options: JsonOptions, fixedSchema: Schema | null, cacheSize: number): RunningConverter {
  const planOf = perSchema((schema) =>
    weakPlan(() => ({
      start: `{"schema":${schemaToJson(schema, options)},"payload":`,
      write: jsonWriter(schema, options),
    })),
  );
  const envelopes = new EnvelopeReader(options, cacheSize);
  const fixed = fixedSchema === null ? null : { schema: fixedSchema, read: jsonReader(fixedSchema, options) };
  return {
    fromData({ schema, value }) {
      if (schema === null) return value === null ? null : `{"schema":null,"payload":${plainToJson(value)}}`;
      const { start, write } = planOf(schema)();
      return `${start}${written(schema, value, write)}}`;
    },
    toData(bytes) {
      if (bytes === null) return { schema: null, value: null };
      if (fixed === null) return envelopes.read(bytes);
      return { schema: fixed.schema, value: readWith(fixed.read, decodeUtf8(bytes), options.isStrict) };
    },
  };
}

function withoutSchemas(options: JsonOptions): RunningConverter {
  const writerOf = perSchema((schema) => jsonWriter(schema, options));
  const normalJson = new NormalJson();
  return {
    fromData({ schema, value }: SchemaAndValue, _context: ConverterContext) {
      if (schema === null) return value === null ? null : plainToJson(value);
      return written(schema, value, writerOf(schema));
    },
    toData(bytes) {
      const text = bytes === null ? "" : decodeUtf8(bytes);
      return { schema: null, value: text.trim() === "" ? null : readPlain(text, options.isStrict) };
    },
    readsPlainJson: true,
    toUnparsedJson(bytes) {
      const length = normalJson.lengthOf(bytes);
      return length < 0 ? null : new UnparsedJson(bytes, length);
    },
  };
}

function written(schema: Schema, value: unknown, write: (value: unknown) => string): string {
  try {
    return write(value);
  } catch (error) {
    // The error from `write` does not say where in the value the problem is. `checkValue` throws an error that names the field.
    if (error instanceof DataError) checkValue(schema, value);
    throw error;
  }
}

/** Parses JSON with the fast parser, which rounds long numbers. If the schema needs all digits of a number, parses the text again with the exact parser. */
function readWith(read: JsonReader, text: string, isStrict = false): unknown {
  if (isStrict && mayRoundToInteger(text)) return read(parseExactly(text, isStrict));
  try {
    return read(parseLoosely(text, isStrict));
  } catch (error) {
    if (error !== inexactNumber) throw error;
    return read(parseExactly(text));
  }
}
