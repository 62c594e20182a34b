// Converts between the JSON text of a value and the bytes of a Kafka message, which begin with the id of the value's schema, as Confluent's serializers write
// it.
import { payloadPrefix, readIndexes, writeIndexes } from "@blumfeld/registry/framing";
import { recordName } from "@blumfeld/registry/record-names";
import { AvroSchema, type JsonForm, jsonFormOf, ProtobufSchema, type Schema, ValueError } from "@blumfeld/schemas";

/** Returns the function that writes values with this schema. */
export function framedWriter(schema: Schema, id: number): (text: string) => Buffer {
  const form = jsonFormOf(schema);
  const prefix = payloadPrefix(
    id,
    schema instanceof ProtobufSchema ? writeIndexes(schema.messageIndexes()) : Buffer.alloc(0),
  );
  return (text) => {
    const payload = isBytes(schema) ? rawBytes(text) : form.encode(text);
    const bytes = Buffer.allocUnsafe(prefix.length + payload.length);
    bytes.set(prefix);
    bytes.set(payload, prefix.length);
    return bytes;
  };
}

/** Returns the function that reads values which were written with this schema. `payload`: what follows the schema's id. */
export function framedReader(schema: Schema): (payload: Buffer) => string {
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
  const form = jsonFormOf(schema);
  if (isBytes(schema)) return (payload) => JSON.stringify(payload.toString("latin1"));
  return (payload) => form.decode(payload);
}

/**
 * The name of the schema's record or message type. With some strategies, the name of the schema's subject contains it. Throws a ValueError if the schema has no
 * such name.
 */
export function nameOf(schema: Schema): string {
  try {
    return recordName(schema, schema instanceof ProtobufSchema ? schema.messageIndexes() : []);
  } catch (error) {
    throw new ValueError((error as Error).message);
  }
}

/** If the whole schema is just `bytes`, Confluent's serializers leave out the length that Avro puts before them. */
const isBytes = (schema: Schema): boolean => schema instanceof AvroSchema && schema.root.kind === "bytes";

function rawBytes(text: string): Buffer {
  const value: unknown = JSON.parse(text);
  if (typeof value === "string" && !/[\u0100-\uffff]/.test(value)) return Buffer.from(value, "latin1");
  throw new ValueError("a string with one character up to U+00FF for each byte is expected");
}
