// Encodes the values that operators keep in their state. Each value begins with a byte that says what kind it is, so no column types are needed to decode it.
// Checkpoints contain these bytes: a number in `tags` must never get another meaning.
import { type ByteReader, type ByteWriter, MalformedMessage } from "@blumfeld/core/base";
import { ObjectGraph, valueOfGraph } from "./storable.ts";

/** Encodes objects of classes that this package does not know, such as a VARIANT of SQL. The package that has the class provides this. */
export interface ObjectForms {
  /** Returns plain values from which `load` can make the object again. Null: the object itself is plain, and is encoded by its properties. */
  save(value: object): { readonly form: number; readonly content: unknown } | null;
  load(form: number, content: unknown): unknown;
}

export const plainOnly: ObjectForms = {
  save: () => null,
  load(form) {
    throw new MalformedMessage(`a stored object of the unknown form ${form}`);
  },
};

/** Is encoded as a list, but its elements need not all be in memory at once. */
export class LazyList {
  readonly length: number;
  readonly elements: Iterable<unknown>;

  constructor(length: number, elements: Iterable<unknown>) {
    this.length = length;
    this.elements = elements;
  }
}

/**
 * Stands for a part of a record that has grown large, and has moved into the records of another table. Releases up to
 * 0.5 do not know these tables, and refuse a checkpoint with this value instead of ignoring them.
 */
export class Detached {
  readonly number: number;

  constructor(number: number) {
    this.number = number;
  }
}

const tags = {
  null: 0,
  false: 1,
  true: 2,
  /** An integer that fits into 31 bits. */
  small: 3,
  /** An integer that fits into 53 bits. */
  integer: 4,
  float: 5,
  /** A bigint: its sign, then its digits in hexadecimal. */
  big: 6,
  text: 7,
  /** A string with half of a surrogate pair, which UTF-8 cannot express. */
  brokenText: 8,
  bytes: 9,
  list: 10,
  map: 11,
  object: 12,
  form: 13,
  detached: 14,
  graph: 15,
} as const;

export function writeValue(writer: ByteWriter, value: unknown, forms: ObjectForms): void {
  switch (typeof value) {
    case "number":
      return writeNumber(writer, value);
    case "string":
      return writeText(writer, value);
    case "boolean":
      return writer.int8(value ? tags.true : tags.false);
    case "bigint": {
      writer.int8(tags.big);
      writer.bool(value < 0n);
      return writeBytes(writer, Buffer.from((value < 0n ? -value : value).toString(16), "latin1"));
    }
  }
  if (value === null || value === undefined) return writer.int8(tags.null);
  if (Array.isArray(value)) {
    writer.int8(tags.list);
    writer.unsignedVarint(value.length);
    for (const element of value) writeValue(writer, element, forms);
  } else if (value instanceof Uint8Array) {
    writer.int8(tags.bytes);
    writeBytes(writer, value);
  } else if (value instanceof Map) {
    writer.int8(tags.map);
    writer.unsignedVarint(value.size);
    for (const [key, each] of value) {
      writeValue(writer, key, forms);
      writeValue(writer, each, forms);
    }
  } else if (value instanceof LazyList) {
    writer.int8(tags.list);
    writer.unsignedVarint(value.length);
    for (const element of value.elements) writeValue(writer, element, forms);
  } else if (value instanceof Detached) {
    writer.int8(tags.detached);
    writeNumber(writer, value.number);
  } else if (value instanceof ObjectGraph) {
    writer.int8(tags.graph);
    writeValue(writer, value.nodes, forms);
  } else writeObject(writer, value as object, forms);
}

function writeObject(writer: ByteWriter, value: object, forms: ObjectForms): void {
  const saved = forms.save(value);
  if (saved !== null) {
    writer.int8(tags.form);
    writer.unsignedVarint(saved.form);
    writeValue(writer, saved.content, forms);
  } else {
    const properties = Object.entries(value);
    writer.int8(tags.object);
    writer.unsignedVarint(properties.length);
    for (const [name, each] of properties) {
      writeText(writer, name);
      writeValue(writer, each, forms);
    }
  }
}

function writeNumber(writer: ByteWriter, value: number): void {
  if (value === (value | 0) && !Object.is(value, -0)) {
    writer.int8(tags.small);
    writer.varint(value);
  } else if (Number.isSafeInteger(value) && value !== 0) {
    writer.int8(tags.integer);
    writer.int64(value);
  } else {
    writer.int8(tags.float);
    writer.float64(value);
  }
}

/** Texts up to this length are encoded by a loop if they are ASCII, which is faster than a call of native code. */
const loopLengthMax = 16;
/** Longer ASCII texts are encoded here, if they fit, because a new buffer for each would cost more than its encoding. */
const scratch = Buffer.allocUnsafeSlow(1024);
/** For each length, the view of so many bytes of `scratch`. */
const scratchViews = new Array<Buffer | undefined>(scratch.length).fill(undefined);

function isAscii(text: string): boolean {
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) >= 0x80) return false;
  return true;
}

function writeText(writer: ByteWriter, text: string): void {
  if (text.length <= loopLengthMax && isAscii(text)) {
    writer.int8(tags.text);
    writer.unsignedVarint(text.length);
    for (let at = 0; at < text.length; at++) writer.int8(text.charCodeAt(at));
    return;
  }
  // With room for the longest character after them, as many bytes as characters can only be ASCII.
  if (text.length + 4 <= scratch.length && scratch.write(text) === text.length) {
    writer.int8(tags.text);
    scratchViews[text.length] ??= scratch.subarray(0, text.length);
    return writeBytes(writer, scratchViews[text.length]!);
  }
  // V8 answers the first test at once for a string in Latin-1.
  const isWellFormed = !/[\ud800-\udfff]/.test(text) || !/\p{Surrogate}/u.test(text);
  writer.int8(isWellFormed ? tags.text : tags.brokenText);
  writeBytes(writer, Buffer.from(text, isWellFormed ? "utf8" : "utf16le"));
}

function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.unsignedVarint(bytes.length);
  writer.raw(bytes);
}

export function readValue(reader: ByteReader, forms: ObjectForms): unknown {
  const tag = reader.int8();
  switch (tag) {
    case tags.null:
      return null;
    case tags.false:
      return false;
    case tags.true:
      return true;
    case tags.small:
      return reader.varint();
    case tags.integer:
      return Number(reader.int64());
    case tags.float:
      return reader.float64();
    case tags.big: {
      const isNegative = reader.bool();
      const value = BigInt(`0x${readBytes(reader).toString("latin1")}`);
      return isNegative ? -value : value;
    }
    case tags.text:
      return readBytes(reader).toString("utf8");
    case tags.brokenText:
      return readBytes(reader).toString("utf16le");
    case tags.bytes:
      return new Uint8Array(readBytes(reader));
    case tags.list: {
      const list = new Array<unknown>(reader.unsignedVarint());
      for (let at = 0; at < list.length; at++) list[at] = readValue(reader, forms);
      return list;
    }
    case tags.map: {
      const map = new Map<unknown, unknown>();
      for (let left = reader.unsignedVarint(); left > 0; left--)
        map.set(readValue(reader, forms), readValue(reader, forms));
      return map;
    }
    case tags.object: {
      const object: Record<string, unknown> = {};
      for (let left = reader.unsignedVarint(); left > 0; left--) {
        const name = readValue(reader, forms) as string;
        object[name] = readValue(reader, forms);
      }
      return object;
    }
    case tags.detached:
      return new Detached(readValue(reader, forms) as number);
    case tags.graph:
      return valueOfGraph(readValue(reader, forms) as ObjectGraph["nodes"]);
    case tags.form: {
      const form = reader.unsignedVarint();
      return forms.load(form, readValue(reader, forms));
    }
  }
  throw new MalformedMessage(`a stored value of the unknown kind ${tag}`);
}

function readBytes(reader: ByteReader): Buffer {
  return reader.view(reader.unsignedVarint());
}
