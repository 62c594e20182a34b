// How Connect's schemas and data look in Avro.
import { type AvroSchema, avroFormat } from "@blumfeld/schemas";
import { changedSchema, keepingNulls } from "../data/changed-schema.ts";
import type { Schema } from "../data/schema.ts";
import { avroReading } from "./avro-read.ts";
import { type AvroMappingOptions, avroTextOf } from "./avro-schema.ts";
import { avroForm } from "./avro-write.ts";
import { distinctForms, type Encode, type FormatMapping } from "./format-mapping.ts";
import { projection } from "./projection.ts";

export interface AvroOptions extends AvroMappingOptions {
  /** `allow.optional.map.keys`: whether a map whose keys are optional strings is an Avro map, not a list of entries. */
  readonly takesOptionalKeys?: boolean;
}

export function avroMapping(options: AvroOptions): FormatMapping {
  const shaped = (schema: Schema): Schema =>
    options.takesOptionalKeys === true ? changedSchema(schema, withRequiredKeys) : schema;
  return {
    format: avroFormat,
    formsOf: (schema) =>
      distinctForms([false, true], (isOlder) => ({
        text: avroTextOf(isOlder ? schema : shaped(schema), { ...options, isOlder }),
        recordName: schema.type === "struct" ? (schema.name ?? null) : null,
        isOlder,
      })),
    writer: (schema, written, { isOlder }) =>
      encoder(written as AvroSchema, avroForm(isOlder ? schema : shaped(schema), options)),
    writerFor(schema, registered, fitting) {
      const marks = { namesUnits: true, marksBranches: true };
      const wanted = avroReading((registered as AvroSchema).root, { ...options, ...marks }).schema;
      const { project } = projection(schema, wanted, fitting);
      const form = avroForm(keepingNulls(wanted), { changesNames: true });
      return encoder(registered as AvroSchema, (value) => form(project(value)));
    },
    reader(written) {
      const codec = (written as AvroSchema).codec({ logicalTypes: false });
      const { read, schema } = avroReading((written as AvroSchema).root, options);
      return (payload) => ({ schema, value: read(codec.decode(payload)) });
    },
    schemaOf: (registered) => avroReading((registered as AvroSchema).root, options).schema,
  };
}

function encoder(written: AvroSchema, form: (value: unknown) => unknown): Encode {
  const codec = written.codec({ logicalTypes: false });
  return (value) => codec.encode(form(value));
}

const withRequiredKeys = (part: Schema): Schema =>
  part.keySchema?.type === "string" ? { ...part, keySchema: { ...part.keySchema, isOptional: false } } : part;
