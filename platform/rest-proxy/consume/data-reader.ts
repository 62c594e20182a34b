// Writes the keys and values of fetched records as JSON, in the format of a v2 consumer instance.
import { isUtf8 } from "node:buffer";
import type { RecordCursor } from "@blumfeld/core/model";
import { RegistryCallError } from "@blumfeld/registry/client";
import { refusal, restCodes } from "../base/errors.ts";
import type { DataFormat } from "../base/media-types.ts";
import { jsonIn } from "../json/json-reader.ts";
import type { SchemaReader, SchemaStore } from "../schemas/schema-store.ts";
import { schemaTypes } from "../schemas/wanted-schema.ts";
import type { ChunkWriter } from "./chunk-writer.ts";

/** How many bytes stand before data with a schema: a zero byte, and the id of the schema. */
const frameBytes = 5;

/** The record's topic and partition, for error messages. */
export interface RecordPlace {
  readonly topic: string;
  readonly partition: number;
}

export class DataReader {
  readonly #format: DataFormat;
  readonly #schemas: SchemaStore;
  /** For each topic, the text with which its records begin in JSON. It is the same for all records of the topic. */
  readonly #starts = new Map<string, string>();

  constructor(format: DataFormat, schemas: SchemaStore) {
    this.#format = format;
    this.#schemas = schemas;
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
    writer.ascii(endOf(cursor, place));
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

  #part(writer: ChunkWriter, cursor: RecordCursor, place: RecordPlace, start: number, length: number): void {
    if (length < 0) return writer.ascii("null");
    if (this.#format === "binary") {
      writer.ascii('"');
      writer.base64(cursor.buffer, start, start + length);
      return writer.ascii('"');
    }
    const bytes = cursor.buffer.subarray(start, start + length);
    const json = jsonIn(bytes);
    if (json === null) throw unreadable(place, cursor, "is not valid JSON");
    writer.bytes(json, 0, json.length);
  }

  #writeWithSchemas(writer: ChunkWriter, cursor: RecordCursor, place: RecordPlace): Promise<void> | null {
    const key = this.#encodePart("key", cursor, place);
    // If the value is refused immediately, nobody waits for the key's schema. If the request for this schema then fails, the unhandled error would end the
    // process. This line prevents that.
    if (key instanceof Promise) key.catch(() => {});
    const value = this.#encodePart("value", cursor, place);
    const write = (keyText: string, valueText: string): void => {
      writer.ascii(this.#startOf(place.topic));
      writer.text(keyText);
      writer.ascii(',"value":');
      writer.text(valueText);
      writer.ascii(endOf(cursor, place));
    };
    if (key instanceof Promise || value instanceof Promise)
      return Promise.all([key, value]).then(([first, second]) => write(first, second));
    write(key, value);
    return null;
  }

  /** A record's key or value as JSON. */
  #encodePart(part: "key" | "value", cursor: RecordCursor, place: RecordPlace): string | Promise<string> {
    const own = cursor[part];
    if (own === null) return "null";
    const refuse = (error: unknown): never => {
      // The record is not at fault if the registry is away or refuses the proxy's login.
      if (error instanceof RegistryCallError && error.status !== 404) throw error;
      throw unreadable(place, cursor, `has a ${part} whose schema cannot be used (${(error as Error).message})`);
    };
    const decode = (bytes: Buffer): string | Promise<string> => {
      if (bytes[0] !== 0 || bytes.length < frameBytes) {
        if (part === "key") return plainKey(own);
        throw unreadable(place, cursor, "has no schema id");
      }
      const id = bytes.readInt32BE(1);
      // A key that is a long, a double or a UUID may begin like one with a schema.
      const isGuess = part === "key" && bytes === own && (id <= 0 || own.length === 8 || own.length === 16);
      const decodeWith = (reader: SchemaReader | null): string => {
        const isOfFormat = reader?.type === schemaTypes[this.#format];
        try {
          if (isOfFormat) return reader!.decode(bytes.subarray(frameBytes));
        } catch (error) {
          if (!isGuess) throw unreadable(place, cursor, `does not fit its schema: ${(error as Error).message}`);
        }
        if (isGuess) return plainKey(own);
        throw unreadable(place, cursor, `has a schema of the type ${reader!.type}`);
      };
      const reader = isGuess
        ? this.#schemas.guessedReader(id, place.topic, part, refuse)
        : this.#schemas.readerFor(id, place.topic, part);
      return reader instanceof Promise ? reader.then(decodeWith, refuse) : decodeWith(reader);
    };
    const framed = cursor.headerCount > 0 ? this.#schemas.framed(own, cursor, place.topic, part) : own;
    return framed instanceof Promise ? framed.then(decode, refuse) : decode(framed);
  }
}

const endOf = ({ offset }: RecordCursor, { partition }: RecordPlace): string =>
  `,"partition":${partition},"offset":${offset}}`;

/** Many programs write keys without a schema. Text is returned as it is, and other bytes as one character each. */
const plainKey = (bytes: Buffer): string =>
  JSON.stringify(bytes.toString(bytes[0] !== 0 && isUtf8(bytes) ? "utf8" : "latin1"));

function unreadable({ partition, topic }: RecordPlace, { offset }: RecordCursor, complaint: string): Error {
  const skip = `POST …/positions with the offset ${offset + 1} skips it, and an instance with another format reads it`;
  return refusal(restCodes.kafka, `The record at offset ${offset} of ${topic}-${partition} ${complaint}: ${skip}`);
}
