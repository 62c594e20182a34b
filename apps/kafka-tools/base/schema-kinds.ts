// The schema formats for which Confluent has console tools.

/** `tool` stands in the names of the tools, and `prefix` begins the names of the Java classes. */
export const schemaKinds = [
  { type: "AVRO", label: "Avro", tool: "avro", prefix: "io.confluent.kafka.formatter.Avro" },
  { type: "PROTOBUF", label: "Protobuf", tool: "protobuf", prefix: "io.confluent.kafka.formatter.protobuf.Protobuf" },
  { type: "JSON", label: "JSON Schema", tool: "json-schema", prefix: "io.confluent.kafka.formatter.json.JsonSchema" },
] as const;
export type SchemaKind = (typeof schemaKinds)[number];
