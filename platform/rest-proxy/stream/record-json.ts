// Writes a record for a stream, in the form in which the v3 API takes records: `{"partition_id","offset","timestamp","headers","key":DATA,"value":DATA}`.
import { isUtf8 } from "node:buffer";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import { timeText } from "../base/time-text.ts";
import type { ChunkWriter } from "../consume/chunk-writer.ts";
import { jsonIn } from "../json/json-reader.ts";
import type { SchemaReader, SchemaStore } from "../schemas/schema-store.ts";
import { v3NameOf } from "../schemas/wanted-schema.ts";

/**
 * `auto`: a key or value that begins with the id of a schema is decoded. Any other is written as it is if it is valid JSON, as text if it is text, and
 * otherwise in base64. `plain`: the same, with Avro as plain JSON. `binary`: always base64.
 */
export type StreamFormat = "auto" | "plain" | "binary";

const frameBytes = 5;
type Part = "key" | "value";

export class RecordJson {
  readonly #format: StreamFormat;
  readonly #schemas: SchemaStore;
  readonly #topic: string;

  constructor(format: StreamFormat, schemas: SchemaStore, topic: string) {
    this.#format = format;
    this.#schemas = schemas;
    this.#topic = topic;
  }

  /** Writes the record. Returns a promise if one of its schemas has to be fetched first. */
  write(writer: ChunkWriter, cursor: RecordCursor, partition: number): Promise<void> | null {
    const key = this.#decoded(cursor, "key");
    const value = this.#decoded(cursor, "value");
    if (!(key instanceof Promise) && !(value instanceof Promise)) {
      this.#write(writer, cursor, partition, key, value);
      return null;
    }
    return Promise.all([key, value]).then(([first, second]) => this.#write(writer, cursor, partition, first, second));
  }

  #write(writer: ChunkWriter, cursor: RecordCursor, partition: number, key: string | null, value: string | null): void {
    writer.ascii(`{"partition_id":${partition},"offset":${cursor.offset},"timestamp":"${timeText(cursor.timestamp)}"`);
    if (cursor.headerCount > 0) {
      const headers = cursorHeaders(cursor).map((header) => ({
        name: header.key,
        value: header.value?.toString("base64") ?? null,
      }));
      writer.text(`,"headers":${JSON.stringify(headers)}`);
    }
    writer.ascii(',"key":');
    this.#part(writer, cursor.buffer, cursor.keyPosition, cursor.keyLength, key);
    writer.ascii(',"value":');
    this.#part(writer, cursor.buffer, cursor.valuePosition, cursor.valueLength, value);
    writer.ascii("}");
  }

  #part(writer: ChunkWriter, buffer: Buffer, start: number, length: number, decoded: string | null): void {
    if (length < 0) return writer.ascii("null");
    const end = start + length;
    if (this.#format !== "binary") {
      if (decoded !== null) return writer.text(decoded);
      const bytes = buffer.subarray(start, end);
      const json = jsonIn(bytes);
      if (json !== null) {
        writer.ascii('{"type":"JSON","data":');
        writer.bytes(json, 0, json.length);
        return writer.ascii("}");
      }
      if (isUtf8(bytes)) return writer.text(`{"type":"STRING","data":${JSON.stringify(bytes.toString("utf8"))}}`);
    }
    writer.ascii('{"type":"BINARY","data":"');
    writer.base64(buffer, start, end);
    writer.ascii('"}');
  }

  /** The JSON for a key or value that has a schema. Null if it names none, or if the schema is not found. */
  #decoded(cursor: RecordCursor, part: Part): string | null | Promise<string | null> {
    const own = this.#format !== "binary" && this.#schemas.isNamed ? cursor[part] : null;
    if (own === null) return null;
    const decode = (bytes: Buffer): string | null | Promise<string | null> => {
      if (bytes.length < frameBytes || bytes[0] !== 0) return null;
      const reader = this.#schemas.guessedReader(bytes.readInt32BE(1), this.#topic, part);
      if (reader instanceof Promise) return reader.then((found) => found && decodedBy(found, bytes, this.#format));
      return reader && decodedBy(reader, bytes, this.#format);
    };
    const framed = cursor.headerCount > 0 ? this.#schemas.framed(own, cursor, this.#topic, part) : own;
    return framed instanceof Promise ? framed.then(decode, () => null) : decode(framed);
  }
}

function decodedBy({ decode, type }: SchemaReader, bytes: Buffer, format: StreamFormat): string | null {
  try {
    return `{"type":"${v3NameOf[type]}","schema_id":${bytes.readInt32BE(1)},"data":${decode(bytes.subarray(frameBytes), format === "plain")}}`;
  } catch {
    // The bytes only look like data with a schema. They are written as JSON, as text or in base64 instead.
    return null;
  }
}
