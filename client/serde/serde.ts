// Serdes turn a program's values into bytes and back. The ones here (text, JSON, bytes, numbers, UUIDs) use the formats of Kafka's own serializers, so that
// Java programs can read the records. The serdes for a schema registry (platform/registry) have the same interface.
//
// Serializing and deserializing are synchronous, so a record needs no promise. If something has to be fetched first, such as a schema, `prepareWrite` and
// `prepareRead` return a promise that resolves when it is there. They return null if nothing is missing.

import { withoutByteOrderMark } from "@blumfeld/core/base";
import type { HeadersInput } from "../base/records.ts";
import { checkedJson } from "./checked-json.ts";
import { type SchemaWithInput, type StandardSchema, type Takes, validated, type Writable } from "./standard-schema.ts";

/** What a serde is told about the bytes that it writes or reads: their topic, and whether they are a key or a value. */
export interface SerdeContext {
  readonly topic: string;
  readonly part: "key" | "value";
}

/** A message's headers, for deserializers that need them: a schema's id may be there. */
export interface MessageHeaders {
  /** The last header with this name; undefined if there is none. */
  header(name: string): Buffer | null | undefined;
}

/** Turns values of one type into bytes and back. */
export interface Serde<Value> {
  /** The serde's name in error messages. */
  readonly name: string;
  /** Turns the value into bytes, or into text that is written as UTF-8. Throws if the value has the wrong type. */
  serialize(value: Value, context: SerdeContext): Uint8Array | string;
  /** Turns the bytes back into a value. `bytes` are a view of the fetched batch: copy what you keep. Throws if they cannot be decoded. */
  deserialize(bytes: Buffer, context: SerdeContext, message: MessageHeaders): Value;
  /** Headers for the record, which come before the program's own. */
  headers?(value: Value, context: SerdeContext): HeadersInput | undefined;
  /** Fetches what `serialize` needs for this value, such as a schema. Returns null if nothing is missing. */
  prepareWrite?(value: Value, context: SerdeContext): Promise<void> | null;
  /** Fetches what `deserialize` needs for these bytes, such as a schema. Returns null if nothing is missing. */
  prepareRead?(bytes: Buffer, context: SerdeContext, message: MessageHeaders): Promise<void> | null;
  /** Whether null (a tombstone) is a valid value. Default: null is refused. */
  readonly isNullable?: boolean;
  /** The schema of `json(schema)`. `blum apply` registers it, so that SQL knows the topic's columns. */
  readonly schema?: StandardSchema<unknown> | undefined;
}

/** Text as UTF-8, like Kafka's StringSerializer. */
export function string(): Serde<string> {
  return { name: "string", serialize: writeText, deserialize: readText };
}

const writeText = (value: string): string => (typeof value === "string" ? value : refuse("text", value));
/**
 * All serdes for text have this same function. So code that reads messages can recognise such a serde, and call `keyText()` and `valueText()` of the message
 * instead, which are faster.
 */
const readText = (bytes: Buffer): string => bytes.toString("utf8");

/** Bytes without conversion. Bytes that are read are a view of the fetched batch. */
export function bytes(): Serde<Uint8Array> {
  return { name: "bytes", serialize: (value) => value, deserialize: (value) => value };
}

/**
 * JSON. Without `check`, nothing checks at run time that a record's value has the type `Value`. `check` is a Standard
 * Schema, such as one of Zod, or a function that gets the parsed value and returns it or throws.
 * A schema also checks writes, and its output is what is stored. A function runs only on reads, because it may ask what
 * only a reader can know.
 */
export function json<Value, Input>(check: SchemaWithInput<Value, Input>): Serde<Value> & Takes<Writable<Value, Input>>;
/** JSON, with or without a check. */
export function json<Value>(check?: StandardSchema<Value> | ((parsed: unknown) => Value)): Serde<Value>;
export function json<Value>(check?: StandardSchema<Value> | ((parsed: unknown) => Value)): Serde<Value> {
  const parse = (text: string): Value => {
    const parsed: unknown = JSON.parse(text);
    if (check === undefined) return parsed as Value;
    // The schemas of some libraries are functions too.
    return "~standard" in check ? validated(check, parsed) : check(parsed);
  };
  const schema = check !== undefined && "~standard" in check ? check : undefined;
  return {
    name: "json",
    ...(schema && { schema }),
    serialize: (value) => (schema ? checkedJson(schema, value) : JSON.stringify(value)) ?? refuse("JSON", value),
    deserialize: (value) => parse(withoutByteOrderMark(value.toString("utf8"))),
  };
}

interface NumberForm<Value> {
  readonly name: string;
  readonly byteLength: number;
  readonly isValid: (value: Value) => boolean;
  readonly write: (buffer: Buffer, value: Value) => void;
  readonly read: (buffer: Buffer) => Value;
}

function numberSerde<Value>({ byteLength, isValid, name, read, write }: NumberForm<Value>): Serde<Value> {
  return {
    name,
    serialize(value) {
      if (!isValid(value)) refuseNumber(name, value);
      const buffer = Buffer.allocUnsafe(byteLength);
      write(buffer, value);
      return buffer;
    },
    deserialize(buffer) {
      if (buffer.length !== byteLength) throw new Error(`${buffer.length} bytes, but ${name} needs ${byteLength}`);
      return read(buffer);
    },
  };
}

const isWhole =
  (bits: number) =>
  (value: number): boolean =>
    Number.isInteger(value) && value >= -(2 ** (bits - 1)) && value < 2 ** (bits - 1);
const isNumber = (value: number): boolean => typeof value === "number";

/** A 16-bit integer, like Kafka's ShortSerializer. */
export function int16(): Serde<number> {
  return numberSerde({
    name: "int16",
    byteLength: 2,
    isValid: isWhole(16),
    write: (buffer, value) => buffer.writeInt16BE(value),
    read: (buffer) => buffer.readInt16BE(),
  });
}

/** A 32-bit integer, like Kafka's IntegerSerializer. */
export function int32(): Serde<number> {
  return numberSerde({
    name: "int32",
    byteLength: 4,
    isValid: isWhole(32),
    write: (buffer, value) => buffer.writeInt32BE(value),
    read: (buffer) => buffer.readInt32BE(),
  });
}

/** A 64-bit integer as a bigint, like Kafka's LongSerializer. Convert it with `Number` if all your values are safe integers. */
export function int64(): Serde<bigint> {
  return numberSerde({
    name: "int64",
    byteLength: 8,
    isValid: (value) => BigInt.asIntN(64, value) === value,
    write: (buffer, value) => buffer.writeBigInt64BE(value),
    read: (buffer) => buffer.readBigInt64BE(),
  });
}

/** A 64-bit integer as a number, in the same bytes as `int64`. Throws for numbers beyond 2^53, which a JavaScript number cannot hold exactly. */
export function int64Number(): Serde<number> {
  return numberSerde({
    name: "int64",
    byteLength: 8,
    isValid: (value: number) => Number.isSafeInteger(value),
    write: (buffer, value) => {
      buffer.writeInt32BE(Math.floor(value / 0x1_0000_0000), 0);
      buffer.writeUInt32BE(value >>> 0, 4);
    },
    read: (buffer) => {
      const value = buffer.readInt32BE(0) * 0x1_0000_0000 + buffer.readUInt32BE(4);
      if (Number.isSafeInteger(value)) return value;
      throw new Error(`${buffer.readBigInt64BE()} is beyond 2^53: read it with int64()`);
    },
  });
}

/** A 32-bit floating-point number, like Kafka's FloatSerializer. */
export function float32(): Serde<number> {
  return numberSerde({
    name: "float32",
    byteLength: 4,
    isValid: isNumber,
    write: (buffer, value) => buffer.writeFloatBE(value),
    read: (buffer) => buffer.readFloatBE(),
  });
}

/** A 64-bit floating-point number, like Kafka's DoubleSerializer. */
export function float64(): Serde<number> {
  return numberSerde({
    name: "float64",
    byteLength: 8,
    isValid: isNumber,
    write: (buffer, value) => buffer.writeDoubleBE(value),
    read: (buffer) => buffer.readDoubleBE(),
  });
}

const uuidForm = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** A UUID as 36 characters of text (not as 16 bytes), like Kafka's UUIDSerializer. */
export function uuid(): Serde<string> {
  return {
    name: "uuid",
    serialize: (value) => (uuidForm.test(value) ? value : refuse("a UUID", value)),
    deserialize(value) {
      const text = value.toString("latin1");
      return uuidForm.test(text) ? text : refuse("a UUID", text);
    },
  };
}

/** Returns the same serde with null as a further valid value, which is a tombstone in a compacted topic. */
export function nullable<Value, Written = Value>(
  serde: Serde<Value> & Takes<Written>,
): Serde<Value | null> & Takes<Written | null> {
  return { ...(serde as Serde<Value | null>), name: `nullable ${serde.name}`, isNullable: true };
}

/** A number is refused for its fraction or its size, so its type alone would explain nothing. */
function refuseNumber(name: string, value: unknown): never {
  if (typeof value !== "number" && typeof value !== "bigint") refuse(`a number of ${name}`, value);
  const isFraction = typeof value === "number" && !Number.isInteger(value);
  const reason =
    typeof value === "bigint" ? "n" : isFraction ? ", which is not an integer" : ", which is out of its range";
  throw new TypeError(`not a number of ${name} but ${value}${reason}`);
}

/** Throws the error for a value of the wrong type. Its message names the value's type, not the value, which may be a secret. */
function refuse(wanted: string, value: unknown): never {
  throw new TypeError(`not ${wanted} but ${value === null ? "null" : typeof value}`);
}
