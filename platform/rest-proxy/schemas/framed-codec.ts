// Converts between the JSON text of a value and the bytes of a Kafka message, which begin with the id of the value's schema, as Confluent's serializers write
// it.
import { payloadPrefix, readIndexes, writeIndexes } from "@blumfeld/registry/framing";
import { recordName } from "@blumfeld/registry/record-names";
import { AvroSchema, type JsonForm, jsonFormOf, ProtobufSchema, type Schema, ValueError } from "@blumfeld/schemas";
import { refusal } from "../base/errors.ts";
import { restLimits } from "../base/limits.ts";
import { jsonIn } from "../json/json-reader.ts";

/** Returns the function that writes values with this schema. */
export function framedWriter(schema: Schema, id: number, areFormatsChecked: boolean): (text: string) => Buffer {
  const form = jsonFormOf(schema, undefined, areFormatsChecked);
  const prefix = payloadPrefix(
    id,
    schema instanceof ProtobufSchema ? writeIndexes(schema.messageIndexes()) : Buffer.alloc(0),
  );
  return (text) => {
    if (text.length > restLimits.schemaDataWeightMax / 8) checkWeight(text);
    const payload = isBytes(schema) ? rawBytes(text) : form.encode(text);
    const bytes = Buffer.allocUnsafe(prefix.length + payload.length);
    bytes.set(prefix);
    bytes.set(payload, prefix.length);
    return bytes;
  };
}

/** Refuses valid JSON that would take too much memory as objects, before they are made. */
function checkWeight(text: string): void {
  let weight = 0;
  let isString = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') isString = !isString;
    else if (character === "\\") at++;
    else if (!isString) weight += character === "," ? 1 : character === "{" || character === "[" ? 7 : 0;
  }
  const bound = restLimits.schemaDataWeightMax;
  if (weight > bound)
    throw refusal(413, `The data has more than ${bound} JSON values, where an object or array counts 8; split it up`);
}

/** Returns the function that reads values which were written with this schema. `payload`: what follows the schema's id. */
export function framedReader(schema: Schema, part: "key" | "value"): (payload: Buffer, isPlain?: boolean) => string {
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
  // The text becomes part of a response or of an event's line, which it must not break.
  if (schema.type === "JSON")
    return (payload) => {
      const json = jsonIn(payload);
      if (json === null) throw new ValueError("the data is not JSON");
      return json.toString("utf8");
    };
  if (isBytes(schema)) return (payload) => JSON.stringify(payload.toString("latin1"));
  const codec = part === "key" && schema instanceof AvroSchema ? schema.codec({ logicalTypes: false }) : null;
  return (payload, isPlain) => {
    // Avro ignores bytes after a value. But a key of eight bytes that has some is a number, and has no schema.
    if (payload.length === 3) codec?.check(payload);
    return isPlain === true ? form.decodePlain!(payload) : form.decode(payload);
  };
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
