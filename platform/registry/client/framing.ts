// How messages carry the id of their schema. It can stand before the payload, as a zero byte and the id. Or it can be in a header, as a byte with the value 1
// and the schema's GUID. With Protobuf, indexes follow the id or the GUID; they say which message type of the schema the payload has.
import type { SerdeContext } from "@blumfeld/client";
import { hyphenated } from "@blumfeld/core/base";

export const headerName = (part: SerdeContext["part"]): string =>
  part === "key" ? "__key_schema_id" : "__value_schema_id";

/** How a message identifies its schema: by the schema's id (a number) or its GUID (a string). */
export type SchemaKey = number | string;

export interface Framed {
  readonly key: SchemaKey;
  /** The position in the message where the payload begins. If Protobuf's indexes stand before the payload, this is the position of the indexes. */
  readonly start: number;
  /**
   * The bytes after the schema's GUID in the record's header. For Protobuf they contain the message indexes. Null if the schema's id is not in a header, but in
   * the message.
   */
  readonly headerRest: Buffer | null;
}

/** The length of the zero byte and the id before a payload. */
export const prefixBytes = 5;

/** A JSON Schema with this keyword set to `none` is for records that do not begin with its id, as typed topics write them. */
export const framingKeyword = "x-blumfeld-framing";

export const isForPlainJson = ({ text, type }: { readonly text: string; readonly type: string }): boolean =>
  type === "JSON" && text.includes(framingKeyword) && Object(JSON.parse(text))[framingKeyword] === "none";

/** Returns the bytes that stand before the payload of a message: a zero byte, the schema's id and the indexes. */
export function payloadPrefix(id: number, indexes: Buffer): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeInt32BE(id, 1);
  return Buffer.concat([prefix, indexes]);
}

export function headerValue(guid: string, indexes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(1), Buffer.from(guid.replaceAll("-", ""), "hex"), indexes]);
}

export const headerBytesMin = 17;

export function readFrame(message: Buffer, header: Buffer | null | undefined): Framed {
  if (header !== null && header !== undefined) {
    if (header[0] !== 1 || header.length < headerBytesMin)
      throw new Error(`a header of ${header.length} bytes stands where the schema's GUID should be`);
    const guid = hyphenated(header.toString("hex", 1, headerBytesMin));
    return { key: guid, start: 0, headerRest: header.subarray(headerBytesMin) };
  }
  if (message[0] !== 0 || message.length < 5)
    throw new Error("the message has no schema id: it does not come from a serializer with a Schema Registry");
  return { key: message.readInt32BE(1), start: 5, headerRest: null };
}

/** Writes the number of indexes and then each index. The first message type of a file is so common that a single zero byte is written for it instead. */
export function writeIndexes(indexes: readonly number[]): Buffer {
  if (indexes.length === 1 && indexes[0] === 0) return Buffer.of(0);
  return Buffer.from([indexes.length, ...indexes].flatMap(varint));
}

function varint(value: number): readonly number[] {
  const bytes: number[] = [];
  let rest = value * 2;
  for (; rest > 0x7f; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 0x80);
  return [...bytes, rest];
}

const indexCountMax = 100;

/** Reads the message indexes in front of a Protobuf message, which tell its type within the .proto file. `end`: the position after them. */
export function readIndexes(bytes: Buffer): { readonly indexes: readonly number[]; readonly end: number } {
  let position = 0;
  const next = (): number => {
    let value = 0;
    for (let scale = 1; scale <= 128 ** 4; scale *= 128) {
      const byte = bytes[position++];
      if (byte === undefined) break;
      value += (byte & 0x7f) * scale;
      if (byte <= 0x7f && value % 2 === 0) return value / 2;
      if (byte <= 0x7f) break;
    }
    throw new Error("the message's indexes are damaged");
  };
  const count = next();
  if (count > indexCountMax) throw new Error(`the message has ${count} indexes, ${indexCountMax} are allowed`);
  const indexes = count === 0 ? [0] : Array.from({ length: count }, next);
  return { indexes, end: position };
}
