// Encodes the keys and values of a v2 produce request in the format that its media type names: binary, json, avro, jsonschema or protobuf.
import { refusal, restCodes } from "../base/errors.ts";
import type { DataFormat } from "../base/media-types.ts";
import type { JsonPlace, JsonReader } from "../json/json-reader.ts";
import type { SchemaStore } from "../schemas/schema-store.ts";
import { schemaTypes } from "../schemas/wanted-schema.ts";
import { decodeBase64 } from "./base64.ts";
import type { V2Schema } from "./v2-produce-request.ts";

export interface V2Encoder {
  /** The id of the schema, which the answer tells the client. Null if there is no schema. */
  readonly schemaId: number | null;
  encode(place: JsonPlace): Buffer;
}

export interface V2EncoderParts {
  readonly reader: JsonReader;
  readonly format: DataFormat;
  readonly topic: string;
  readonly schemas: SchemaStore;
  readonly mayWrite: (subject: string) => Promise<void>;
}

/** Returns the encoder for the keys or the values of a request. `isUsed`: whether the request has any that are not null. */
export async function v2EncoderFor(
  part: "key" | "value",
  { id, text }: V2Schema,
  isUsed: boolean,
  { format, mayWrite, reader, schemas, topic }: V2EncoderParts,
): Promise<V2Encoder> {
  if (format === "binary") return { schemaId: null, encode: (place) => binaryAt(reader, place) };
  if (format === "json") return { schemaId: null, encode: (place) => reader.compact(place) };
  if (text === null && id === null) {
    const code = part === "key" ? restCodes.keySchemaMissing : restCodes.valueSchemaMissing;
    if (isUsed) throw refusal(code, `The request has ${part}s but neither ${part}_schema nor ${part}_schema_id`);
    return { schemaId: null, encode: () => Buffer.alloc(0) };
  }
  const wanted = {
    topic,
    part,
    type: schemaTypes[format]!,
    version: null,
    subject: null,
    strategy: "TOPIC_NAME",
  } as const;
  const writer = await schemas.writerFor({ ...wanted, text, id: text === null ? id : null }, mayWrite);
  return { schemaId: writer.id, encode: (place) => writer.encode(reader.compact(place).toString("utf8")) };
}

function binaryAt(reader: JsonReader, place: JsonPlace): Buffer {
  const bytes = decodeBase64(reader, place);
  if (bytes === null)
    throw refusal(
      restCodes.dataConversion,
      "Binary data is a base64 string; for other JSON send the type application/vnd.kafka.json.v2+json",
    );
  return bytes;
}
