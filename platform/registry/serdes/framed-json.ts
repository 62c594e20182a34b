// Converts between the JSON text of a value and the bytes of a Kafka message, which begin with the id of the value's
// schema, as Confluent's serializers write it.
import { AvroSchema, type JsonForm, jsonFormOf, ProtobufSchema, type Schema, ValueError } from "@blumfeld/schemas";
import { payloadPrefix, readIndexes, writeIndexes } from "../client/framing.ts";

export interface WriteOptions {
  /** For Protobuf: the full name of the message type. Default: the first one. */
  readonly message?: string | undefined;
  readonly areFormatsChecked?: boolean;
}

/** Returns the function that writes values with this schema. It throws a ValueError for a value that does not fit. */
export function framedWriter(schema: Schema, id: number, options: WriteOptions = {}): (text: string) => Buffer {
  const form = jsonFormOf(schema, options.message, options.areFormatsChecked);
  const indexes = schema instanceof ProtobufSchema ? writeIndexes(schema.messageIndexes(options.message)) : Buffer.of();
  const prefix = payloadPrefix(id, indexes);
  return (text) => Buffer.concat([prefix, isBytes(schema) ? rawBytes(text) : form.encode(text)]);
}

/** `payload`: what follows the schema's id. `isPlain`: whether Avro is written as plain JSON. */
export type FramedReader = (payload: Buffer, isPlain?: boolean) => string;

/**
 * Returns the function that reads values which were written with this schema. Avro ignores bytes after a value, unless
 * `mustEnd` returns true for the payload. The text of a JSON Schema's value is returned unchecked.
 */
export function framedReader(schema: Schema, mustEnd: (payload: Buffer) => boolean): FramedReader {
  if (schema instanceof ProtobufSchema) {
    const forms = new Map<string, JsonForm>();
    return (payload) => {
      const { end, indexes } = readIndexes(payload);
      const message = schema.messageName(indexes);
      const form = forms.get(message) ?? jsonFormOf(schema, message);
      forms.set(message, form);
      return form.decode(payload.subarray(end));
    };
  }
  if (isBytes(schema)) return (payload) => JSON.stringify(payload.toString("latin1"));
  const form = jsonFormOf(schema);
  if (!(schema instanceof AvroSchema)) return (payload) => form.decode(payload);
  const codec = schema.codec({ logicalTypes: false });
  return (payload, isPlain) => {
    if (mustEnd(payload)) codec.check(payload);
    return isPlain === true ? form.decodePlain!(payload) : form.decode(payload);
  };
}

/** If the whole schema is just `bytes`, Confluent's serializers leave out the length that Avro puts before them. */
const isBytes = (schema: Schema): boolean => schema instanceof AvroSchema && schema.root.kind === "bytes";

function rawBytes(text: string): Buffer {
  const value: unknown = JSON.parse(text);
  if (typeof value === "string" && !/[\u0100-\uffff]/.test(value)) return Buffer.from(value, "latin1");
  throw new ValueError("a string with one character up to U+00FF for each byte is expected");
}
