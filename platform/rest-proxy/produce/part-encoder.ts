// Encodes the keys and values of one topic's records, as a v3 request describes them. Data with a schema may have to wait for the registry; all else is encoded
// immediately.
import type { Bytes } from "@blumfeld/client";
import { refusal, restCodes } from "../base/errors.ts";
import type { JsonPlace, JsonReader } from "../json/json-reader.ts";
import type { SchemaStore, SchemaWriter } from "../schemas/schema-store.ts";
import { type SubjectStrategy, schemaTypes, subjectStrategies, v3NameOf } from "../schemas/wanted-schema.ts";
import { decodeBase64 } from "./base64.ts";

/** What a request says about a record's key or value: where its data is, and how to encode it. */
export interface PartRequest {
  type: string | null;
  subject: string | null;
  strategy: string | null;
  schemaId: number | null;
  schemaVersion: number | null;
  schema: string | null;
  /** Where the data of the key or the value is in the request's body. Null if the data is missing or `null`. */
  data: JsonPlace | null;
}

export interface EncodedPart {
  readonly bytes: Bytes;
  /** What the response says about the key or the value, as JSON. Null: the response does not mention it. */
  readonly report: string | null;
}

export interface EncoderParts {
  readonly topic: string;
  readonly schemas: SchemaStore;
  /** Rejects if the user may not register schemas of this subject. */
  readonly mayWrite: (subject: string) => Promise<void>;
}

/** The encoded form of a key or value that is null. */
export const nothing: EncodedPart = { bytes: null, report: null };

export class PartEncoder {
  readonly #parts: EncoderParts;

  constructor(parts: EncoderParts) {
    this.#parts = parts;
  }

  /** Throws or rejects with an HttpError, a ValueError or a RegistryCallError if the data cannot be encoded. */
  encode(reader: JsonReader, request: PartRequest | null, part: "key" | "value"): EncodedPart | Promise<EncodedPart> {
    if (request === null) return nothing;
    switch (request.type) {
      case "BINARY":
        return this.#binary(reader, request);
      case "STRING":
        return this.#text(reader, request);
      case "JSON":
        return this.#json(reader, request);
      default:
        return this.#withSchema(reader, request, part);
    }
  }

  #binary(reader: JsonReader, request: PartRequest): EncodedPart {
    refuseSchema(request);
    const { data } = request;
    if (data === null) return { bytes: null, report: report("BINARY", 0) };
    const bytes = decodeBase64(reader, data);
    if (bytes === null) throw refusal(restCodes.dataConversion, "Data of the type BINARY is a base64 string");
    return { bytes, report: report("BINARY", bytes.length) };
  }

  #text(reader: JsonReader, request: PartRequest): EncodedPart {
    refuseSchema(request);
    const { data } = request;
    if (data === null) return { bytes: null, report: report("STRING", 0) };
    if (reader.bytes[data.start] !== 0x22)
      throw refusal(restCodes.dataConversion, "Data of the type STRING is a string");
    const bytes = reader.stringBytes(data);
    return { bytes, report: report("STRING", bytes.length) };
  }

  #json(reader: JsonReader, request: PartRequest): EncodedPart {
    refuseSchema(request);
    if (request.data === null) return { bytes: null, report: report("JSON", 0) };
    const bytes = reader.compact(request.data);
    return { bytes, report: report("JSON", bytes.length) };
  }

  #withSchema(reader: JsonReader, request: PartRequest, part: "key" | "value"): EncodedPart | Promise<EncodedPart> {
    const { type } = request;
    const schemaType = type === null ? null : schemaTypes[type];
    if (schemaType === undefined || (type !== null && type !== type.toUpperCase()))
      throw refusal(
        restCodes.invalidPayload,
        `The type is ${type}; it may be BINARY, STRING, JSON, AVRO, JSONSCHEMA or PROTOBUF`,
      );
    if (request.schema !== null && type === null)
      throw refusal(restCodes.invalidPayload, "A schema needs a type: AVRO, JSONSCHEMA or PROTOBUF");
    if ([request.schema, request.schemaId, request.schemaVersion].filter((one) => one !== null).length > 1)
      throw refusal(restCodes.invalidPayload, "Only one of schema, schema_id and schema_version may be given");
    if (type !== null && (request.schemaId !== null || request.schemaVersion !== null))
      throw refusal(restCodes.invalidPayload, "schema_id and schema_version tell the type: omit type");
    if (request.subject !== null && request.strategy !== null)
      throw refusal(restCodes.invalidPayload, "Only one of subject and subject_name_strategy may be given");
    const { mayWrite, schemas, topic } = this.#parts;
    const isBare = type === null && hasNoSchema(request);
    const wanted = {
      topic,
      part,
      type: schemaType,
      text: request.schema,
      id: request.schemaId,
      version: request.schemaVersion,
      subject: request.subject,
      strategy: strategyOf(request.strategy),
    };
    const writer = isBare ? schemas.newestWriter(wanted) : schemas.writerFor(wanted, mayWrite);
    const encode = (found: SchemaWriter | null): EncodedPart =>
      found === null ? this.#binary(reader, request) : encodeWith(found, reader, request.data);
    return writer instanceof Promise ? writer.then(encode) : encode(writer);
  }
}

function encodeWith(writer: SchemaWriter, reader: JsonReader, data: JsonPlace | null): EncodedPart {
  const bytes = data === null ? null : writer.encode(reader.compact(data).toString("utf8"));
  const { id, subject, type, version } = writer;
  const more = { type: v3NameOf[type], subject, schema_id: id, schema_version: version, size: bytes?.length ?? 0 };
  return { bytes, report: JSON.stringify(more) };
}

/** What the response says about a key or value without a schema. */
const report = (type: string, size: number): string => `{"type":"${type}","size":${size}}`;

const hasNoSchema = ({ schema, schemaId, schemaVersion, strategy, subject }: PartRequest): boolean =>
  schema === null && schemaId === null && schemaVersion === null && subject === null && strategy === null;

function refuseSchema(request: PartRequest): void {
  if (!hasNoSchema(request))
    throw refusal(
      restCodes.invalidPayload,
      `Data of the type ${request.type ?? "BINARY"} has no schema and no subject`,
    );
}

function strategyOf(name: string | null): SubjectStrategy {
  if (name === null) return "TOPIC_NAME";
  const found = subjectStrategies.find((one) => one === name);
  if (found === undefined)
    throw refusal(
      restCodes.invalidPayload,
      `The subject_name_strategy is ${name}; it may be ${subjectStrategies.join(", ")}`,
    );
  return found;
}
