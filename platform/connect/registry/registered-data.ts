// Reads records that a converter with a Schema Registry has written, for programs that fetch the schemas themselves.
import { readIndexes } from "@blumfeld/registry/framing";
import type { AvroSchema, ProtobufSchema, SchemaFormat } from "@blumfeld/schemas";
import type { SchemaAndValue } from "../api/conversion.ts";
import type { Schema } from "../data/schema.ts";
import { avroMapping } from "./avro-format.ts";
import { avroReading } from "./avro-read.ts";
import { jsonSchemaFormatMapping } from "./json-schema-format.ts";
import { connectSchemaOf } from "./json-schema-mapping.ts";
import { protobufMapping } from "./protobuf-format.ts";
import type { ProtobufMappingOptions } from "./protobuf-names.ts";
import { protobufReading } from "./protobuf-read.ts";

const avroOptions = { hasMetaData: true, isEnhanced: false };
const protobufOptions = {
  isEnhanced: false,
  isScrubbed: false,
  hasNumbersForEnums: false,
  hasOptionalFields: true,
  hasWrappers: true,
  isUnwrapped: true,
};
const mappings = {
  AVRO: avroMapping(avroOptions),
  JSON: jsonSchemaFormatMapping({ decimalFormat: "BASE64", isNullReplaced: false }),
};

export interface RegisteredData {
  /** The Connect schema of a payload. Null stands for any payload; in Protobuf, for one of the first message type. */
  schemaOf(payload: Buffer | null): Schema;
  /** Decodes a payload, which is what follows the schema's id in a record. */
  read(payload: Buffer): SchemaAndValue;
}

/**
 * Prepares reading the records of a registered schema. Throws a DataError if Connect has no type for a part of it.
 * With `unsignedMode: "precise"`, Protobuf's `uint64` and `fixed64` are decimals and not int64s that may be negative.
 */
export function registeredData(
  type: SchemaFormat["type"],
  text: string,
  references: Parameters<SchemaFormat["parse"]>[1],
  { unsignedMode }: Pick<ProtobufMappingOptions, "unsignedMode"> = {},
): RegisteredData {
  const ownOptions = unsignedMode === undefined ? protobufOptions : { ...protobufOptions, unsignedMode };
  const { format, reader } = type === "PROTOBUF" ? protobufMapping(ownOptions) : mappings[type];
  const parsed = format.parse(text, references, { isNew: false });
  return {
    read: reader(parsed),
    schemaOf(payload) {
      if (type === "AVRO") return avroReading((parsed as AvroSchema).root, avroOptions).schema;
      if (type === "JSON") return connectSchemaOf(JSON.parse(text));
      const file = parsed as ProtobufSchema;
      const name = file.messageName(payload === null ? [0] : readIndexes(payload).indexes);
      return protobufReading(file, file.messageType(name), ownOptions).schema;
    },
  };
}
