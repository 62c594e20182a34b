// Decodes keys and values that need no schema: text, JSON, MessagePack, CBOR, the fields of Protobuf, numbers, UUIDs and bytes.
import { isUtf8 } from "node:buffer";
import { hyphenated, withoutByteOrderMark } from "@blumfeld/core/base";
import { JsonCursor } from "@blumfeld/core/json";
import type { Interpreter } from "@blumfeld/operations/records/typed-values";
import type { Decoding, ShownForm } from "../../contract/index.ts";
import { cborText } from "./cbor.ts";
import { messagePackText } from "./messagepack.ts";
import { protobufText } from "./protobuf-fields.ts";

/** A key, value or header that was decoded. `text` is shown; `value` returns what filters work with, such as a number instead of its digits. */
export interface Decoded {
  readonly text: string;
  readonly form: ShownForm;
  readonly value: () => unknown;
  /** For JSON that was decoded by a schema: what the schema says about its fields. */
  readonly interpret?: Interpreter;
}

/** Control characters that do not occur in text for people. Bytes with one of them are not shown as text. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to find
const controlCharacter = /[\u0000-\u0008\u000b\u000e-\u001a\u001c-\u001f]/;

export const bytesText = (bytes: Buffer): string => bytes.toString("hex").replace(/..(?=.)/g, "$& ");

export const asBytes = (bytes: Buffer): Decoded => {
  const text = bytesText(bytes);
  return { text, form: bytes.length === 0 ? "empty" : "bytes", value: () => text };
};

export function asText(bytes: Buffer): Decoded {
  const text = bytes.toString("utf8");
  return { text, form: bytes.length === 0 ? "empty" : "text", value: () => text };
}

const asJson = (text: string): Decoded => ({ text, form: "json", value: () => text });

const number = (value: number | bigint): Decoded => ({ text: String(value), form: "number", value: () => value });

const sized = (length: number, read: (bytes: Buffer) => Decoded): ((bytes: Buffer) => Decoded) => {
  return (bytes) => {
    if (bytes.length === length) return read(bytes);
    throw new RangeError(`these are ${bytes.length} bytes, and ${length} are needed`);
  };
};

/** The decodings that a user can choose, apart from those that need a schema or the topic. Each throws if the bytes do not fit. */
export const plainDecodings: Partial<Readonly<Record<Decoding, (bytes: Buffer) => Decoded>>> = {
  text: asText,
  bytes: asBytes,
  json: (bytes) => {
    const text = withoutByteOrderMark(bytes.toString("utf8"));
    JSON.parse(text);
    return asJson(text);
  },
  messagepack: (bytes) => asJson(messagePackText(bytes)),
  cbor: (bytes) => asJson(cborText(bytes)),
  protobuf: (bytes) => asJson(protobufText(bytes)),
  int16: sized(2, (bytes) => number(bytes.readInt16BE(0))),
  int32: sized(4, (bytes) => number(bytes.readInt32BE(0))),
  int64: sized(8, (bytes) => number(exactInt64(bytes))),
  float32: sized(4, (bytes) => number(bytes.readFloatBE(0))),
  float64: sized(8, (bytes) => number(bytes.readDoubleBE(0))),
  uuid: sized(16, (bytes) => {
    const text = hyphenated(bytes.toString("hex"));
    return { text, form: "uuid", value: () => text };
  }),
};

function exactInt64(bytes: Buffer): number | bigint {
  const value = bytes.readBigInt64BE(0);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

/** Finds out the format of bytes that have no schema. `isWhole`: false if they are only the beginning of the value. */
export function guessed(bytes: Buffer, part: "key" | "value" | "header", isWhole: boolean): Decoded {
  if (bytes.length === 0) return asText(bytes);
  if (isTextLike(bytes, isWhole)) {
    const { text, value } = asText(bytes);
    const json = withoutByteOrderMark(text);
    return isJsonLike(json, isWhole) ? asJson(json) : { text, form: "text", value };
  }
  if (part === "key" && bytes.length === 4) return plainDecodings.int32!(bytes);
  if (part === "key" && bytes.length === 8) return plainDecodings.int64!(bytes);
  return asBytes(bytes);
}

function isTextLike(bytes: Buffer, isWhole: boolean): boolean {
  // If the value was cut, its last character may be incomplete. So up to 3 bytes at the end are left out.
  for (let cut = 0; cut <= (isWhole ? 0 : 3); cut++)
    if (isUtf8(bytes.subarray(0, bytes.length - cut)))
      return !controlCharacter.test(bytes.toString("latin1", 0, Math.min(bytes.length, 65_536)));
  return false;
}

/** Only objects and lists count as JSON, since a number or a word could just as well be text. */
function isJsonLike(text: string, isWhole: boolean): boolean {
  if (!/^\s*[{[]/.test(text)) return false;
  if (!isWhole) return true;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** What is wrong with a text that begins like JSON and is none. Null for other texts. */
export function jsonTrouble(text: string): string | null {
  if (!/^\s*(\[\s*)?\{\s*"|^\s*\[\s*("|-?[\d.]+\s*,)/.test(text)) return null;
  try {
    const cursor = new JsonCursor(text);
    cursor.skip();
    cursor.end();
    return null;
  } catch {
    const outside = text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?/gs, "");
    const isOpen = outside.split(/[{[]/).length > outside.split(/[}\]]/).length;
    return isOpen ? "invalid JSON: it is cut off before its end" : "invalid JSON";
  }
}
