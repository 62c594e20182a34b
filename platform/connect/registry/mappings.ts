// How Connect's schemas and data look in the formats of a Schema Registry, for programs that ask the registry themselves.
export { avroMapping } from "./avro-format.ts";
export type { Encode, FormatMapping } from "./format-mapping.ts";
export { jsonSchemaFormatMapping } from "./json-schema-format.ts";
export { protobufMapping } from "./protobuf-format.ts";
export { protobufParameters } from "./protobuf-names.ts";
