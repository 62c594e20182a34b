// Rewrites chosen fields of encoded values in each format.
import { AvroSchema } from "../avro/index.ts";
import type { JsonSchema } from "../json-schema/index.ts";
import { ProtobufSchema } from "../protobuf/index.ts";
import type { Schema } from "../schema.ts";
import { avroRewriter } from "./avro.ts";
import { jsonRewriter } from "./json.ts";
import { protobufRewriter } from "./protobuf.ts";
import type { FieldChoice, FieldRewriter } from "./rewriter.ts";

export type { FieldChange, FieldChoice, FieldRewriter } from "./rewriter.ts";

export function fieldRewriter(schema: Schema, choice: FieldChoice): FieldRewriter {
  if (schema instanceof AvroSchema) return avroRewriter(schema.root, choice);
  if (schema instanceof ProtobufSchema) return protobufRewriter(schema, choice);
  return jsonRewriter((schema as JsonSchema).resources, choice);
}
