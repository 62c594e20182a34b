// Decodes Protobuf without its schema, as far as that is possible: the fields have numbers instead of names, and their types are guessed from the bytes.
import { isUtf8 } from "node:buffer";
import { listText, objectText, ValueReader } from "./value-reader.ts";
import { valueText } from "./value-text.ts";

const varintBytesMax = 10;
// biome-ignore lint/suspicious/noControlCharactersInRegex: a text with one of these is rather bytes
const controlCharacter = /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/;

/** Returns the fields as JSON. A field that occurs several times is a list. Throws if the bytes are no message. */
export function protobufText(bytes: Buffer): string {
  if (bytes.length === 0) throw new RangeError("a message without fields has no bytes");
  const reader = new ValueReader(bytes);
  const fields = new Map<string, string[]>();
  while (!reader.isAtEnd) {
    const tag = varint(reader);
    const number = String(tag >> 3n);
    if (number === "0") throw new RangeError("no field has the number 0");
    const values = fields.get(number) ?? [];
    fields.set(number, values);
    values.push(fieldText(reader, Number(tag & 7n)));
  }
  return objectText(
    [...fields].map(([number, values]) => [number, values.length === 1 ? values[0]! : listText(values)]),
  );
}

function fieldText(reader: ValueReader, type: number): string {
  switch (type) {
    case 0:
      return String(varint(reader));
    case 1:
      return valueText(reader.view(8).readDoubleLE(0));
    case 2:
      return partText(reader.view(Number(varint(reader))));
    case 5:
      return valueText(reader.view(4).readFloatLE(0));
    default:
      throw new RangeError(`no field has the type ${type}`);
  }
}

/** Protobuf writes texts, nested messages and plain bytes in the same way. Bytes that can be read as text most likely are text. */
function partText(bytes: Buffer): string {
  if (isUtf8(bytes)) {
    const text = bytes.toString("utf8");
    if (!controlCharacter.test(text)) return valueText(text);
  }
  try {
    return protobufText(bytes);
  } catch {
    return valueText(bytes);
  }
}

/** Reads an integer that is written in pieces of seven bits, the lowest first. */
function varint(reader: ValueReader): bigint {
  let value = 0n;
  for (let at = 0; at < varintBytesMax; at++) {
    const byte = reader.uint8();
    value |= BigInt(byte & 0x7f) << BigInt(at * 7);
    if (byte < 0x80) return BigInt.asUintN(64, value);
  }
  throw new RangeError("it has a number that is too long");
}
