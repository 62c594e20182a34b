// Writes a record for a stream, in the form in which the v3 API takes records: `{"partition_id","offset","timestamp","headers","key":DATA,"value":DATA}`. So
// what is read can be produced again.
import { isUtf8 } from "node:buffer";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import { timeText } from "../base/time-text.ts";
import type { ChunkWriter } from "../consume/chunk-writer.ts";
import { jsonIn } from "../consume/data-reader.ts";
import type { SchemaReader, SchemaStore } from "../schemas/schema-store.ts";
import { v3NameOf } from "../schemas/wanted-schema.ts";

/**
 * `auto`: a key or value that begins with the id of a schema is decoded. Any other is written as it is if it is valid JSON, as text if it is text, and
 * otherwise in base64. `binary`: always base64.
 */
export type StreamFormat = "auto" | "binary";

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
    const key = this.#schemaOf(cursor.buffer, cursor.keyPosition, cursor.keyLength, "key");
    const value = this.#schemaOf(cursor.buffer, cursor.valuePosition, cursor.valueLength, "value");
    if (!(key instanceof Promise) && !(value instanceof Promise)) {
      this.#write(writer, cursor, partition, key, value);
      return null;
    }
    return Promise.all([key, value]).then(([first, second]) => this.#write(writer, cursor, partition, first, second));
  }

  #write(
    writer: ChunkWriter,
    cursor: RecordCursor,
    partition: number,
    key: SchemaReader | null,
    value: SchemaReader | null,
  ): void {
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

  #part(writer: ChunkWriter, buffer: Buffer, start: number, length: number, schema: SchemaReader | null): void {
    if (length < 0) return writer.ascii("null");
    const end = start + length;
    if (this.#format === "auto") {
      const bytes = buffer.subarray(start, end);
      const decoded = schema === null ? null : decodedBy(schema, bytes);
      if (decoded !== null) return writer.text(decoded);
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

  /** If a key or value begins with the id of a schema, returns the reader for this schema. Null if there is no such id, or if the schema is not found. */
  #schemaOf(
    buffer: Buffer,
    start: number,
    length: number,
    part: Part,
  ): SchemaReader | null | Promise<SchemaReader | null> {
    if (this.#format !== "auto" || length < frameBytes || buffer[start] !== 0 || !this.#schemas.isNamed) return null;
    return this.#schemas.guessedReader(buffer.readInt32BE(start + 1), this.#topic, part);
  }
}

function decodedBy({ decode, type }: SchemaReader, bytes: Buffer): string | null {
  try {
    return `{"type":"${v3NameOf[type]}","schema_id":${bytes.readInt32BE(1)},"data":${decode(bytes.subarray(frameBytes))}}`;
  } catch {
    // The bytes only look like data with a schema. They are written as JSON, as text or in base64 instead.
    return null;
  }
}
