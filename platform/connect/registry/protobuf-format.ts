// How Connect's schemas and data look in Protobuf. A Protobuf schema may have several message types. So in a record, numbers (indexes) before the data say to
// which message type the data belongs.
import { readIndexes, writeIndexes } from "@blumfeld/registry/framing";
import { type ProtobufSchema, protobufFormat } from "@blumfeld/schemas";
import type { SchemaAndValue } from "../api/conversion.ts";
import { changedSchema } from "../data/changed-schema.ts";
import type { Schema } from "../data/schema.ts";
import { distinctForms, type Encode, type FormatMapping } from "./format-mapping.ts";
import { projection } from "./projection.ts";
import { demands, nullDemand } from "./protobuf-nulls.ts";
import { protobufReading } from "./protobuf-read.ts";
import { protoTextOf } from "./protobuf-schema.ts";
import { protobufForm } from "./protobuf-write.ts";

export type ProtobufOptions = Parameters<typeof protobufReading>[2] & {
  /** `optional.for.nullables=false`: a null becomes 0, false or something empty, as with Confluent's converter. */
  readonly writesZeros?: boolean;
  /** `connect.meta.data=false`: fields do not keep the names of their types. */
  readonly omitsTypeNames?: boolean;
};

export function protobufMapping(options: ProtobufOptions): FormatMapping {
  const { writesZeros = false } = options;
  const encoder = (schema: Schema, file: ProtobufSchema, message: string): Encode => {
    const indexes = writeIndexes(file.messageIndexes(message));
    const codec = file.codec({ message });
    const form = protobufForm(schema, { message: file.messageType(message), writesZeros });
    return (value) => Buffer.concat([indexes, codec.encode(form(value))]);
  };
  return {
    format: protobufFormat,
    formsOf(schema, demand) {
      const variants = [];
      // A subject may have only a schema that cannot hold the value. The writer then refuses the value by name.
      for (let met = demand; met >= 0; met--)
        for (const isOlder of [false, true])
          for (const hasTypeNames of options.omitsTypeNames === true ? [false] : [true, false])
            variants.push({
              ...options,
              hasOptionalFields: options.hasOptionalFields || met >= demands.optionalFields,
              hasNullFlags: met >= demands.nullFlags,
              hasTypeNames,
              isOlder,
            });
      return distinctForms(variants, (variant) => {
        const { message, text } = protoTextOf(schema, variant);
        return { text, recordName: message, isOlder: variant.isOlder };
      });
    },
    demandOf: (schema, met) => (writesZeros ? null : nullDemand(schema, options, met)),
    writer: (schema, written, { recordName }) => encoder(schema, written as ProtobufSchema, recordName!),
    writerFor(schema, registered) {
      const file = registered as ProtobufSchema;
      const message = messageFor(file, schema.name);
      const wanted = protobufReading(file, message, {
        ...options,
        hasWrappers: true,
        isUnwrapped: true,
        unsignedMode: "long",
      }).schema;
      // Whether a field can be null is for the encoder to say.
      const nullable = changedSchema(wanted, (part) => ({ ...part, isOptional: true }));
      const fitted = projection(schema, nullable, { omitsMissing: true });
      const encode = encoder(fitted.schema, file, message.typeName);
      return (value) => encode(fitted.project(value));
    },
    schemaOf: (registered, name) =>
      protobufReading(registered as ProtobufSchema, messageFor(registered as ProtobufSchema, name), options).schema,
    reader(written) {
      const file = written as ProtobufSchema;
      /**
       * The functions that read records, one for each message type of the file that has appeared so far. The keys are the message indexes that stand for the
       * type.
       */
      const readers = new Map<string, (payload: Buffer) => SchemaAndValue>();
      return (payload) => {
        const { end, indexes } = readIndexes(payload);
        const key = indexes.join();
        let read = readers.get(key);
        if (read === undefined) {
          read = messageReader(file, file.messageName(indexes), options);
          readers.set(key, read);
        }
        return read(payload.subarray(end));
      };
    },
  };
}

/** The message type with the name of a Connect schema, or else the file's first one. */
function messageFor({ file }: ProtobufSchema, name = ""): ProtobufSchema["file"]["messages"][number] {
  return file.messages.find((each) => each.name === name.replace(/^.*\./, "")) ?? file.messages[0]!;
}

function messageReader(
  file: ProtobufSchema,
  name: string,
  options: ProtobufOptions,
): (payload: Buffer) => SchemaAndValue {
  const codec = file.codec({ message: name });
  const { read, schema } = protobufReading(file, file.messageType(name), options);
  return (payload) => ({ schema, value: read(codec.decode(payload)) });
}
