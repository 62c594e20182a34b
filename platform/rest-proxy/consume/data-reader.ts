// Writes the keys and values of fetched records as JSON, in the format of a v2 consumer instance.
import type { RecordCursor } from "@blumfeld/core/model";
import { refusal, restCodes } from "../base/errors.ts";
import { JsonProblem } from "../base/json-problem.ts";
import type { DataFormat } from "../base/media-types.ts";
import { JsonReader } from "../json/json-reader.ts";
import type { SchemaStore } from "../schemas/schema-store.ts";
import { schemaTypes } from "../schemas/wanted-schema.ts";
import type { ChunkWriter } from "./chunk-writer.ts";

/** How many bytes stand before data with a schema: a zero byte, and the id of the schema. */
const frameBytes = 5;

/** The record's topic and partition, for error messages. */
export interface RecordPlace {
  readonly topic: string;
  readonly partition: number;
}

/** Converts the bytes that follow a schema's id to JSON. */
type Decode = (payload: Buffer) => string;

export class DataReader {
  readonly #format: DataFormat;
  readonly #schemas: SchemaStore;
  /** For each topic, the text with which its records begin in JSON. It is the same for all records of the topic. */
  readonly #starts = new Map<string, string>();

  constructor(format: DataFormat, schemas: SchemaStore) {
    this.#format = format;
    this.#schemas = schemas;
  }

  get isBinary(): boolean {
    return this.#format === "binary";
  }

  /**
   * Writes a record. Returns a promise if one of its schemas has to be fetched first. Throws or rejects with an HttpError if the record's data does not have
   * the format that the consumer instance was created with.
   */
  write(writer: ChunkWriter, cursor: RecordCursor, place: RecordPlace): Promise<void> | null {
    if (this.#format !== "binary" && this.#format !== "json") return this.#writeWithSchemas(writer, cursor, place);
    writer.ascii(this.#startOf(place.topic));
    this.#part(writer, cursor, place, cursor.keyPosition, cursor.keyLength);
    writer.ascii(',"value":');
    this.#part(writer, cursor, place, cursor.valuePosition, cursor.valueLength);
    this.#end(writer, cursor, place);
    return null;
  }

  #startOf(topic: string): string {
    let start = this.#starts.get(topic);
    if (start === undefined) {
      start = `{"topic":${JSON.stringify(topic)},"key":`;
      this.#starts.set(topic, start);
    }
    return start;
  }

  #end(writer: ChunkWriter, { offset }: RecordCursor, { partition }: RecordPlace): void {
    writer.ascii(`,"partition":${partition},"offset":${offset}}`);
  }

  #part(writer: ChunkWriter, cursor: RecordCursor, place: RecordPlace, start: number, length: number): void {
    if (length < 0) return writer.ascii("null");
    if (this.#format === "binary") {
      writer.ascii('"');
      writer.base64(cursor.buffer, start, start + length);
      return writer.ascii('"');
    }
    const bytes = cursor.buffer.subarray(start, start + length);
    const json = jsonIn(bytes);
    if (json === null) throw unreadable(place, cursor, "is no JSON");
    writer.bytes(json, 0, json.length);
  }

  #writeWithSchemas(writer: ChunkWriter, cursor: RecordCursor, place: RecordPlace): Promise<void> | null {
    const key = this.#decoderFor(cursor.key, "key", cursor, place);
    // If the value is refused immediately, nobody waits for the key's schema. If the request for this schema then fails, the unhandled error would end the
    // process. This line prevents that.
    if (key instanceof Promise) key.catch(() => {});
    const value = this.#decoderFor(cursor.value, "value", cursor, place);
    const write = (decodeKey: Decode | null, decodeValue: Decode | null): void => {
      writer.ascii(this.#startOf(place.topic));
      writer.text(decoded(cursor.key, decodeKey, cursor, place));
      writer.ascii(',"value":');
      writer.text(decoded(cursor.value, decodeValue, cursor, place));
      this.#end(writer, cursor, place);
    };
    if (key instanceof Promise || value instanceof Promise)
      return Promise.all([key, value]).then(([first, second]) => write(first, second));
    write(key, value);
    return null;
  }

  /** Finds the function that decodes a key or a value. Null if the key or the value is null, or if it is a key without a schema. */
  #decoderFor(
    bytes: Buffer | null,
    part: "key" | "value",
    cursor: RecordCursor,
    place: RecordPlace,
  ): Decode | null | Promise<Decode | null> {
    if (bytes === null) return null;
    if (bytes[0] !== 0 || bytes.length < frameBytes) {
      if (part === "key") return null;
      throw unreadable(place, cursor, "has no schema id");
    }
    const wanted = schemaTypes[this.#format];
    const check = ({ decode, type }: { readonly decode: Decode; readonly type: string }): Decode => {
      if (type !== wanted) throw unreadable(place, cursor, `has a schema of the type ${type}`);
      return decode;
    };
    const reader = this.#schemas.readerFor(bytes.readInt32BE(1), place.topic, part);
    return reader instanceof Promise ? reader.then(check) : check(reader);
  }
}

/** Returns the JSON in these bytes, without white space between its parts. Null if the bytes are not valid JSON. */
export function jsonIn(bytes: Buffer): Buffer | null {
  try {
    const reader = new JsonReader(bytes);
    const json = reader.compact(reader.skip());
    return reader.isAtEnd() ? json : null;
  } catch (error) {
    if (error instanceof JsonProblem) return null;
    throw error;
  }
}

function decoded(bytes: Buffer | null, decode: Decode | null, cursor: RecordCursor, place: RecordPlace): string {
  if (bytes === null) return "null";
  // Many programs write keys as plain text, even if the values have schemas. So a key without a schema is returned as text.
  if (decode === null) return JSON.stringify(bytes.toString("utf8"));
  try {
    return decode(bytes.subarray(frameBytes));
  } catch (error) {
    throw unreadable(place, cursor, `does not fit its schema: ${(error as Error).message}`);
  }
}

function unreadable({ partition, topic }: RecordPlace, { offset }: RecordCursor, complaint: string): Error {
  const skip = `POST …/positions with the offset ${offset + 1} skips it, and an instance with another format reads it`;
  return refusal(restCodes.kafka, `The record at offset ${offset} of ${topic}-${partition} ${complaint}: ${skip}`);
}
