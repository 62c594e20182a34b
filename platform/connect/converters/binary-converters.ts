// Converters for a single value in Kafka's binary forms: bytes, numbers and booleans.
import { builtInVersion } from "../api/built-in-version.ts";
import { type Converter, defineConverter } from "../api/conversion.ts";
import { definePluginSettings } from "../api/settings.ts";
import { formOf, isOfType } from "../data/check-value.ts";
import { DataError, typeOfValue } from "../data/data-error.ts";
import { type SchemaType, schemaOf } from "../data/schema.ts";
import { converterType } from "./settings.ts";

interface BinaryForm {
  readonly name: string;
  readonly type: Exclude<SchemaType, "array" | "map" | "struct">;
  /** How many bytes a serialized value must have. Undefined if any number of bytes is valid. */
  readonly byteLength?: number;
  readonly write: (value: never) => Buffer;
  readonly read: (bytes: Buffer) => unknown;
}

const settings = definePluginSettings({ "converter.type": converterType });

function binaryConverter({ byteLength, name, read, type, write }: BinaryForm): Converter {
  const schema = schemaOf(type, { isOptional: true });
  const isWhole = type.startsWith("int") && type !== "int64";
  return defineConverter({
    kind: "converter",
    name,
    otherNames: [`org.apache.kafka.connect.converters.${name}`],
    version: builtInVersion,
    settings,
    create: () => ({
      fromData({ schema: own, value }) {
        if (own !== null && own.type !== type)
          throw new DataError(`${name} writes only data of type ${type}, and this has a schema of type ${own.type}`);
        if (value === null || value === undefined) return null;
        // Without a schema, every integer is a bigint. Integers of up to 32 bits are written from a JavaScript number, so the bigint is converted to one.
        const converted = isWhole && own === null && typeof value === "bigint" ? Number(value) : value;
        if (!isOfType(schema, converted))
          throw new DataError(`${name} writes only ${formOf(schema)}, and got ${typeOfValue(value)}`);
        return write(converted as never);
      },
      toData(bytes) {
        if (bytes === null) return { schema, value: null };
        if (byteLength !== undefined && bytes.length !== byteLength)
          throw new DataError(`${name} reads ${byteLength} bytes, and there are ${bytes.length}`);
        return { schema, value: read(bytes) };
      },
    }),
  }) as Converter;
}

function numberWriter<Value>(byteLength: number, write: (buffer: Buffer, value: Value) => void) {
  return (value: Value): Buffer => {
    const buffer = Buffer.allocUnsafe(byteLength);
    write(buffer, value);
    return buffer;
  };
}

export const binaryConverters: readonly Converter[] = [
  binaryConverter({
    name: "ByteArrayConverter",
    type: "bytes",
    write: (value: Buffer) => value,
    read: (bytes) => bytes,
  }),
  binaryConverter({
    name: "BooleanConverter",
    type: "boolean",
    byteLength: 1,
    write: (value: boolean) => Buffer.from([value ? 1 : 0]),
    read: (bytes) => {
      if (bytes[0]! > 1) throw new DataError(`BooleanConverter reads the bytes 0 and 1, and this is ${bytes[0]}`);
      return bytes[0] === 1;
    },
  }),
  binaryConverter({
    name: "ShortConverter",
    type: "int16",
    byteLength: 2,
    write: numberWriter(2, (buffer, value: number) => buffer.writeInt16BE(value)),
    read: (bytes) => bytes.readInt16BE(),
  }),
  binaryConverter({
    name: "IntegerConverter",
    type: "int32",
    byteLength: 4,
    write: numberWriter(4, (buffer, value: number) => buffer.writeInt32BE(value)),
    read: (bytes) => bytes.readInt32BE(),
  }),
  binaryConverter({
    name: "LongConverter",
    type: "int64",
    byteLength: 8,
    write: numberWriter(8, (buffer, value: bigint) => buffer.writeBigInt64BE(value)),
    read: (bytes) => bytes.readBigInt64BE(),
  }),
  binaryConverter({
    name: "FloatConverter",
    type: "float32",
    byteLength: 4,
    write: numberWriter(4, (buffer, value: number) => buffer.writeFloatBE(value)),
    read: (bytes) => bytes.readFloatBE(),
  }),
  binaryConverter({
    name: "DoubleConverter",
    type: "float64",
    byteLength: 8,
    write: numberWriter(8, (buffer, value: number) => buffer.writeDoubleBE(value)),
    read: (bytes) => bytes.readDoubleBE(),
  }),
];
